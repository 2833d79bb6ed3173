# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A real RabbitMQ with the quorum queue of message-queue.md. Clients use its HTTP API, which needs no library."""
import base64
import contextlib
import json
import shutil
from pathlib import Path
from typing import Any

from .daemon import Daemon
from .machine import Machine
from .results import Unavailable
from .waiting import until

SERVER = Path('/usr/lib/rabbitmq/bin/rabbitmq-server')
USER, PASSWORD = 'bp', 'for tests only'
QUEUE, REPLIES = 'trx', 'replies'
MANAGEMENT_PORT = 15672
START_SECONDS = 240


class Broker(Daemon):
    """Its machine must be in a network, because it takes the usual ports."""

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine, 'broker')
        self.folder = machine.folder / 'broker'
        self.folder.mkdir()
        self.password_file = self.folder / 'password'
        self.password_file.write_text(PASSWORD + '\n')
        # One that the broker starts would never end.
        self.epmd = Daemon(machine, 'epmd')

    def setup_options(self) -> list[str]:
        return ['--queue', f'amqp://{USER}@{self.machine.address}', '--queue-password', str(self.password_file)]

    def start(self) -> None:
        if not SERVER.exists() or not shutil.which('epmd'):
            raise Unavailable('needs rabbitmq-server')
        (self.folder / 'rabbitmq.conf').write_text(f'default_user = {USER}\ndefault_pass = {PASSWORD}\n')
        (self.folder / 'plugins').write_text('[rabbitmq_management].\n')
        (self.folder / 'env.conf').touch()
        files = {'CONFIG_FILE': 'rabbitmq.conf', 'ENABLED_PLUGINS_FILE': 'plugins', 'CONF_ENV_FILE': 'env.conf', 'MNESIA_BASE': 'data',
                 'LOG_BASE': 'log'}
        self.epmd.launch('epmd')
        # Erlang's schedulers would otherwise spin while they wait.
        self.launch(SERVER, '-noinput', '-start_epmd', 'false', HOME=str(self.folder), RABBITMQ_NODENAME='broker@localhost',
                    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+S 1 +sbwt none +sbwtdcpu none +sbwtdio none', RABBITMQ_LOGS='-',
                    **{f'RABBITMQ_{name}': str(self.folder / file) for name, file in files.items()})

        def declare() -> bool:
            self.require_running()
            self.call('PUT', f'queues/%2F/{REPLIES}', {'durable': True})
            self.call('PUT', f'queues/%2F/{QUEUE}', {'durable': True, 'arguments': {'x-queue-type': 'quorum', 'x-single-active-consumer': True}})
            return True
        until('the broker has its queues', declare, START_SECONDS, every=1)

    def call(self, method: str, path: str, body: object) -> Any:
        login = base64.b64encode(f'{USER}:{PASSWORD}'.encode()).decode()
        with contextlib.closing(self.machine.connect(MANAGEMENT_PORT, 30)) as connection:
            connection.request(method, f'/api/{path}', json.dumps(body), {'authorization': f'Basic {login}', 'content-type': 'application/json'})
            response = connection.getresponse()
            text = response.read()
        if response.status >= 300:
            raise ValueError(f'the broker answers {path} with {response.status}: {text[:300]!r}')
        return json.loads(text or 'null')

    def publish(self, message: bytes, correlation_id: str) -> None:
        self.call('POST', 'exchanges/%2F/amq.default/publish', {
            'routing_key': QUEUE, 'payload': base64.b64encode(message).decode(), 'payload_encoding': 'base64',
            'properties': {'delivery_mode': 2, 'reply_to': REPLIES, 'correlation_id': correlation_id}})

    def take_replies(self) -> list[tuple[str, Any]]:
        """Each with its correlation id."""
        replies = self.call('POST', f'queues/%2F/{REPLIES}/get', {'count': 100, 'ackmode': 'ack_requeue_false', 'encoding': 'auto'})
        return [(reply['properties']['correlation_id'], json.loads(reply['payload'])) for reply in replies]
