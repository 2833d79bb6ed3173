# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""An instance of prodha@.service, as systemd shows it and as its journal records it."""
import contextlib
import json
import re
from pathlib import Path

# The ids of systemd's messages, from its catalog.
JOBS = {'de5b426a63be47a7b6ac3eaac82e2f6f': 'stop', '7d4958e842da4a758f6c1cdc7b36dcc5': 'start',
        '39f53479d3a045ac8e11786248231fbf': 'ready'}
PROCESS_EXIT = '98e322203f7a4ed290d09fe03c09fe15'
NOTIFICATION = re.compile(r'Got notification message from PID \d+ \((.*)\)$')


def record_events(machine):
    """systemd logs notifications and successful exits only at its debug level."""
    machine.write('/etc/systemd/journald.conf.d/test.conf', '[Journal]\nRateLimitBurst=0\n')
    machine.write('/etc/systemd/system.conf.d/test.conf', '[Manager]\nLogLevel=debug\nLogTarget=journal\n')
    machine.run('systemctl restart systemd-journald; systemctl daemon-reload')


def events(machine):
    """What has happened to all instances, in order, as (unit, kind, value)."""
    found = []
    for line in machine.run('journalctl --sync; journalctl -q -o json -u "prodha@*" _PID=1').splitlines():
        entry = json.loads(line)
        unit, kind = entry['UNIT'], entry.get('MESSAGE_ID')
        if kind in JOBS:
            found.append((unit, 'job', JOBS[kind]))
        elif kind == PROCESS_EXIT:
            # As in `subprocess`, a signal is negative.
            found.append((unit, 'exit', int(entry['EXIT_STATUS']) * (1 if entry['EXIT_CODE'] == 'exited' else -1)))
        elif 'UNIT_RESULT' in entry:
            found.append((unit, 'failure', entry['UNIT_RESULT']))
        elif notification := NOTIFICATION.search(entry['MESSAGE']):
            found += [(unit, 'notification', text) for text in re.split(r', (?=[A-Z_]+=)', notification[1])]
    return found


class Service:
    def __init__(self, peer):
        self.id, self.machine, self.name = peer.id, peer.machine, f'prodha@{peer.id}.service'

    def __getitem__(self, name):
        return self.machine.unit_property(self.name, name)

    def start(self):
        self.machine.run(f'systemctl enable --now {self.name}', must=False)
        return self['ActiveState'] == 'active'

    def is_ready(self):
        return self['ActiveState'] == 'active' and self['StatusText'].startswith('ready')

    def pid(self):
        """Of its main process, as this process knows it. None if there is none."""
        inner = self['MainPID']
        for status in Path('/proc').glob('[0-9]*/status'):
            with contextlib.suppress(OSError):
                if re.search(rf'^NSpid:\t\d+\t{inner}$', status.read_text(), re.M):
                    return int(status.parent.name)
        return None

    def is_back(self, old_pid):
        return self.pid() not in (None, old_pid) and self.is_ready()

    def events(self, wanted):
        return [value for unit, kind, value in events(self.machine) if unit == self.name and kind == wanted]

    def log(self):
        """The lines of all its runs."""
        return self.machine.run(f'journalctl --sync; journalctl -q -o cat -u {self.name} _TRANSPORT=stdout').splitlines()
