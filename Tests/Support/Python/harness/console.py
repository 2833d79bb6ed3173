# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""An operator's tools: `prodha console` on a terminal, and a laptop with a tunnel to one peer's API."""
import contextlib
import fcntl
import os
import re
import select
import socket
import struct
import termios
import threading

from .machine import Machine
from .networks import Switch
from .peer import Peer
from .waiting import PATIENCE, eventually
from .workspace import LOOPBACK

SEQUENCE = re.compile(r'\x1b(\[[0-9;?]*[@-~]|[=>])|[\x01\x02\x07]')
PROMPT = re.compile(r'^\S+[/:]\d+( [^>]*)?> $')
# What a terminal puts around pasted text.
PASTE = '\x1b[200~{}\x1b[201~'
COLUMNS = 80


class Console:
    program: tuple[str, ...] = ('prodha', 'console')

    def __init__(self, machine: Machine, *arguments: str, rows: int = 200, **variables: str) -> None:
        self.keyboard, device = os.openpty()
        fcntl.ioctl(device, termios.TIOCSWINSZ, struct.pack('4H', rows, COLUMNS, 0, 0))
        self.state = machine.folder / 'console'
        variables = {'TERM': 'xterm', 'INPUTRC': os.devnull, 'XDG_STATE_HOME': str(self.state), 'PAGER': 'less', 'LESS': 'FRX'} | variables
        # The terminal must be the controlling one, for ^C and for a pager.
        self.process = machine.spawn(
            'setsid', '--ctty', '--wait', *self.program, *arguments, variables=variables, stdin=device, stdout=device)
        os.close(device)
        self.received = b''
        threading.Thread(target=self.receive, daemon=True).start()
        machine.workspace.callback(self.hang_up)

    def receive(self) -> None:
        # Reading fails when the session has ended.
        with contextlib.suppress(OSError):
            while part := os.read(self.keyboard, 65536):
                self.received += part

    def hang_up(self) -> None:
        """Also ends a pager, and a session that `setsid` had to fork."""
        with contextlib.suppress(OSError):
            # Once the session has ended this is 0, which would mean the test's own group.
            if group := os.tcgetpgrp(self.keyboard):
                os.killpg(group, 9)
        self.process.kill()
        self.process.wait()

    def lines(self, start: int = 0) -> list[str]:
        """What was shown after that many bytes. Of a line that was drawn several times, the last form counts."""
        text = SEQUENCE.sub('', self.received[start:].decode(errors='replace'))
        return [line.rstrip('\r').rpartition('\r')[2] for line in text.split('\n')]

    def type(self, keys: str) -> None:
        os.write(self.keyboard, keys.encode())

    def shows(self, pattern: str, start: int = 0, within: float = PATIENCE) -> re.Match[str]:
        def look() -> tuple[re.Match[str] | None, str]:
            text = '\n'.join(self.lines(start))
            return re.search(pattern, text, re.M), text[-3000:]
        return eventually(f'the console shows {pattern}', look, within, every=0.05)

    def prompt(self, pattern: str = '', start: int = 0, within: float = PATIENCE) -> str:
        """Waits for a prompt with nothing typed behind it."""
        def look() -> tuple[str | None, str]:
            lines = self.lines(start)
            is_wanted = PROMPT.match(lines[-1]) and re.search(pattern, lines[-1]) and (not start or len(lines) > 1)
            return lines[-1] if is_wanted else None, '\n'.join(lines)[-3000:]
        return eventually(f'there is a prompt with "{pattern}"', look, within, every=0.05)

    def paste(self, text: str) -> int:
        """Pastes the text at a prompt, and presses Enter. Returns the position of that moment in the output."""
        self.prompt()
        start = len(self.received)
        self.type(PASTE.format(text) + '\r')
        return start

    def answer(self, question: str, text: str, start: int) -> None:
        """Types it again if the console has discarded it, as it does with keys that arrive together with its question."""
        def is_answered() -> tuple[bool, str]:
            shown = ''.join(self.lines(start))
            if not (done := re.search(rf'{question}.*?[:\]] {text}', shown)) and re.search(question + r'.*[:\]] $', shown):
                self.type(text + '\r')
            return bool(done), shown[-3000:]
        eventually(f'the console takes the answer to "{question}"', is_answered, every=1)

    def output(self, start: int, within: float = PATIENCE) -> str:
        """Waits for the end of the command that was pasted at `start`."""
        def look() -> tuple[str | None, str]:
            # Readline switches bracketed paste off when it takes a line, and on again for the next one.
            taken = self.received.find(b'\x1b[?2004l', start)
            lines = self.lines(taken) if taken >= 0 else ['']
            return '\n'.join(lines) if PROMPT.match(lines[-1]) else None, '\n'.join(self.lines(start))[-3000:]
        return eventually('the command ends', look, within, every=0.05)

    def run(self, text: str) -> str:
        return self.output(self.paste(text))


def printed_command(text: str, beginning: str) -> str | None:
    """What a double click and a drag to the end of the line would copy."""
    found = re.search(re.escape(beginning) + r'(.*\\\n)*.*', text)
    return found.group().strip() if found else None


class Laptop(Machine):
    """It reaches no peer but through its tunnels, and has the token and the CA of the group."""

    def __init__(self, network: Switch, peer: Peer) -> None:
        super().__init__(peer.machine.workspace, 20, network, 'away', name='laptop')
        network.set_link(self.space, False)
        self.variables = {'PRODHA_TOKEN': peer.token(), 'PRODHA_CACERT': str(peer.file.with_name('tls') / 'ca.pem')}

    def tunnel(self, peer: Peer) -> str:
        """Like `ssh -L`. Returns the address of its near end."""
        with self.entered():
            listener = self.workspace.enter_context(socket.create_server((LOOPBACK, 0)))

        def carry(near: socket.socket) -> None:
            with contextlib.suppress(OSError), near:
                with peer.machine.entered():
                    far = socket.create_connection((LOOPBACK, peer.api))
                with far:
                    while data := (source := select.select([near, far], [], [])[0][0]).recv(65536):
                        (far if source is near else near).sendall(data)

        def accept() -> None:
            with contextlib.suppress(OSError):
                while True:
                    threading.Thread(target=carry, args=(listener.accept()[0],), daemon=True).start()
        threading.Thread(target=accept, daemon=True).start()
        return f'https://{LOOPBACK}:{listener.getsockname()[1]}'
