# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""HAProxy in the place of a peer. It only passes requests on, so it shows what any hop costs on these cores."""
import socket

from harness.daemon import Daemon
from harness.machine import Machine
from harness.waiting import until
from harness.workspace import LOOPBACK, Address, written

from .load import Target

PROGRAM = 'haproxy'
# One thread and as many connections to the server as a peer has for reads.
CONFIGURATION = '''global
  nbthread 1
  maxconn 2000
listen hop
  mode http
  bind :{port}
  timeout connect 60s
  timeout client 60s
  timeout server 60s
  http-reuse always
  http-request set-header host {host}
  server next {server} maxconn 32
'''


class Proxy(Daemon):
    def __init__(self, machine: Machine, port: int, server: Address) -> None:
        super().__init__(machine, f'{PROGRAM}-{port}')
        self.target = Target(machine, port)
        file = self.log_file.with_suffix('.cfg')
        file.write_text(CONFIGURATION.format(port=port, server=written(server), host=written(server)))
        machine.open_ports(port)
        self.launch(PROGRAM, '-db', '-f', file)
        until(f'{self.title} listens', self.is_listening, every=0.1)

    def is_listening(self) -> bool:
        self.require_running()
        with self.machine.entered(), socket.create_connection((LOOPBACK, self.target.port)):
            return True
