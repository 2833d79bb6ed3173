# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A real RabbitMQ with the quorum queue of message-queue.md. Clients use its HTTP API, which needs no library."""
import base64
import contextlib
import json
import os
import shutil
import socket
import threading
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from .daemon import Daemon
from .machine import Machine
from .results import Unavailable
from .waiting import until

SERVER = Path(os.environ.get('PRODHA_RABBITMQ', '/usr/lib/rabbitmq/bin')) / 'rabbitmq-server'
USER, PASSWORD = 'bp', 'for tests only'
QUEUE, REPLIES = 'trx', 'replies'
AMQP_PORT, MANAGEMENT_PORT = 5672, 15672
# Those of epmd and of Erlang's links between the nodes.
CLUSTER_PORTS = (4369, 25672)
START_SECONDS = 240


class Broker(Daemon):
    """Its machine must be in a network, because it takes the usual ports."""

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine, 'broker')
        self.folder = machine.folder / 'broker'
        self.folder.mkdir()
        self.password_file = self.folder / 'password'
        self.password_file.touch(0o600)
        self.password_file.write_text(PASSWORD + '\n')
        # What the peers are given.
        self.host, self.port = machine.host, AMQP_PORT
        # One that the broker starts would never end.
        self.epmd = Daemon(machine, 'epmd')

    @property
    def address(self) -> str:
        return f'amqp://{USER}@{self.host}:{self.port}'

    def setup_options(self) -> list[str]:
        return ['--queue', self.address, '--queue-password', str(self.password_file), '--accept', 'plain-queue']

    def start(self, cluster: Sequence['Broker'] = ()) -> None:
        """`cluster` has all nodes, in the order of their starts. The last one declares the queues, so that each has a replica."""
        if not SERVER.exists() or not shutil.which('epmd'):
            raise Unavailable('needs rabbitmq-server')
        settings = f'default_user = {USER}\ndefault_pass = {PASSWORD}\n'
        self.machine.open_ports(self.port)
        if cluster:
            self.machine.open_ports(*CLUSTER_PORTS)
            settings += 'cluster_formation.peer_discovery_backend = classic_config\n' + ''.join(
                f'cluster_formation.classic_config.nodes.{number} = broker@{node.machine.address}\n'
                for number, node in enumerate(cluster[:cluster.index(self) + 1], 1))
        (self.folder / '.erlang.cookie').touch(0o600)
        (self.folder / '.erlang.cookie').write_text('fortestsonly')
        (self.folder / 'rabbitmq.conf').write_text(settings)
        (self.folder / 'plugins').write_text('[rabbitmq_management].\n')
        (self.folder / 'env.conf').touch()
        files = {'CONFIG_FILE': 'rabbitmq.conf', 'ENABLED_PLUGINS_FILE': 'plugins', 'CONF_ENV_FILE': 'env.conf', 'MNESIA_BASE': 'data',
                 'LOG_BASE': 'log'}
        self.epmd.launch('epmd')
        # Erlang's schedulers would otherwise spin while they wait.
        self.launch(SERVER, '-noinput', '-start_epmd', 'false', HOME=str(self.folder), RABBITMQ_USE_LONGNAME='true',
                    RABBITMQ_NODENAME=f'broker@{self.machine.address}',
                    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+S 1 +sbwt none +sbwtdcpu none +sbwtdio none', RABBITMQ_LOGS='-',
                    **{f'RABBITMQ_{name}': str(self.folder / file) for name, file in files.items()})

        def declare() -> bool:
            self.require_running()
            is_version_3 = self.call('GET', 'overview', {})['rabbitmq_version'].startswith('3.')
            if self in cluster[:-1]:
                return True
            arguments = {'x-queue-type': 'quorum', 'x-single-active-consumer': True} | ({} if is_version_3 else {'x-delivery-limit': -1})
            self.call('PUT', f'queues/%2F/{REPLIES}', {'durable': True})
            self.call('PUT', f'queues/%2F/{QUEUE}', {'durable': True, 'arguments': arguments})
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


class AcknowledgementFilter:
    """Stands between the peers and a broker, and drops their acknowledgements, as a quorum queue can when a connection ends."""
    BASIC_ACK = bytes([0, 60, 0, 80])

    def __init__(self, broker: Broker) -> None:
        self.machine = broker.machine
        with self.machine.entered():
            self.listener = self.machine.workspace.enter_context(socket.create_server((self.machine.address, 0)))
        broker.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.pass_frames, args=[self.listener.accept()[0]], daemon=True).start()

    def pass_frames(self, peer: socket.socket) -> None:
        with contextlib.suppress(OSError), peer, self.machine.entered(), socket.socket() as broker, peer.makefile('rb') as stream:
            broker.connect((self.machine.address, AMQP_PORT))
            threading.Thread(target=self.pass_answers, args=[broker, peer], daemon=True).start()
            try:
                broker.sendall(stream.read(8))
                while head := stream.read(7):
                    rest = stream.read(int.from_bytes(head[3:], 'big') + 1)
                    if head[0] != 1 or not rest.startswith(self.BASIC_ACK):
                        broker.sendall(head + rest)
            finally:
                broker.shutdown(socket.SHUT_RDWR)

    @staticmethod
    def pass_answers(broker: socket.socket, peer: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := broker.recv(1 << 16):
                peer.sendall(data)
            peer.shutdown(socket.SHUT_RDWR)
