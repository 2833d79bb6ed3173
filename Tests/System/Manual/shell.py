# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""An interactive Bash of a login without root, on a machine that has the installed program and samples."""
import contextlib
import os
import re
import subprocess

from harness.console import Console
from harness.results import require
from harness.workspace import PROJECT

NOBODY = 65534
HOME = '/tmp/alice'
# The prompt shows the exit code of the last command.
PROMPT = r'\[exit (\d+)\] \Z'


class Shell(Console):
    program = ('setpriv', f'--reuid={NOBODY}', f'--regid={NOBODY}', '--clear-groups', 'env', f'--chdir={HOME}', 'bash', '--norc')

    def __init__(self, machine):
        self.machine = machine
        root = machine.folder / 'installed'
        subprocess.run(['make', 'install', f'DESTDIR={root}', 'PREFIX=/usr', f'PROGRAM={machine.workspace.prodha}'],
                       cwd=PROJECT, check=True, stdout=subprocess.DEVNULL)
        # The workspace is closed to the login. Only this machine sees these mounts.
        machine.run(f'install -d -o {NOBODY} {HOME} /tmp/bin; mount --bind installed/usr/bin /tmp/bin; '
                    'mount --bind installed/usr/share/doc /usr/share/doc')
        # Each job has a process group of its own, which would outlive the shell.
        machine.workspace.callback(self.kill_processes)
        super().__init__(machine, HOME=HOME, XDG_STATE_HOME=HOME, USER='alice', PATH='/tmp/bin:/usr/bin:/bin', PS1='[exit $?] ',
                         NO_COLOR='1', LC_ALL='C')
        self.shows(PROMPT)

    def enter(self, command, answers=()):
        """What the terminal shows until the next prompt. Each answer is typed at a prompt of the console."""
        start = position = len(self.received)
        self.type(command + '\r')
        for answer in answers:
            # Until the first status has arrived, the prompt ends with a question mark.
            self.prompt('[^?]> $', position)
            position = len(self.received)
            self.type(answer + '\r')
        self.shows(rf'\n{PROMPT}', position)
        # Readline switches bracketed paste off when it has taken the line, after the echo.
        lines = self.lines(self.received.index(b'\x1b[?2004l', start))
        return ''.join(line.rstrip() + '\n' for line in lines[:-1])

    def succeeds(self, command):
        output = self.enter(command)
        code = re.search(PROMPT, self.lines()[-1])[1]
        require(f'{command} exits with {code}', code == '0', output)

    def processes(self):
        """The ids of the machine's processes, apart from the one that keeps the machine."""
        found = subprocess.run(['ip', 'netns', 'pids', self.machine.space], check=True, stdout=subprocess.PIPE, text=True)
        return set(map(int, found.stdout.split())) - {self.machine.holder.pid}

    def kill_processes(self):
        for pid in self.processes():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, 9)
