# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Machines that boot a real systemd, each on an overlay of this computer's system, in a network without a way out."""
import contextlib
import json
import os
import pty
import shutil
import signal
import subprocess
import sys
import termios
import time
import uuid
from pathlib import Path

NSPAWN = os.environ.get('PRODHA_NSPAWN') or shutil.which('systemd-nspawn')
PREFIX = f'runbook{os.getpid()}'
SYSTEM = ('usr', 'etc', 'var')
# Seconds, for a command and for whatever must come about.
PATIENCE = 240


def until(what, look):
    """`look` returns whether it holds, and the facts."""
    end = time.monotonic() + PATIENCE
    while not (seen := look())[0]:
        if time.monotonic() > end:
            raise SystemExit(f'FAIL never came: {what}\n{seen[1]}')
        time.sleep(0.5)


def ip(*words):
    subprocess.run(['ip', *words], check=True)


@contextlib.contextmanager
def network():
    ip('netns', 'add', PREFIX)
    try:
        ip('-n', PREFIX, 'link', 'add', 'switch', 'up', 'type', 'bridge')
        yield
    finally:
        ip('netns', 'del', PREFIX)


def control_groups(name):
    """Without groups of its own, a machine's systemd would share this computer's with the other machines."""
    roots = (Path('/sys/fs/cgroup', part) for part in ('systemd', 'unified', '.'))
    return [root / name for root in roots if (root / 'cgroup.procs').exists()]


class Container:
    """Machine N has the address 10.0.0.N. Its disk outlasts a power failure."""

    def __init__(self, number, folder, shared):
        """`shared` are folders of this computer that the machine can read at the same paths."""
        self.number, self.address, self.name = number, f'10.0.0.{number}', f'{PREFIX}-{number}'
        self.folder, self.shared, self.process = Path(folder, str(number)), shared, None
        self.home = self.folder / 'root/root'
        self.home.mkdir(parents=True)
        ip('netns', 'add', self.name)
        ip('-n', PREFIX, 'link', 'add', f'port{number}', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', self.name)
        ip('-n', PREFIX, 'link', 'set', f'port{number}', 'master', 'switch', 'up')
        ip('-n', self.name, 'address', 'add', f'{self.address}/24', 'dev', 'eth0')
        for device in ('lo', 'eth0'):
            ip('-n', self.name, 'link', 'set', device, 'up')

    def power_on(self):
        ip('-n', PREFIX, 'link', 'set', f'port{self.number}', 'up')
        with open(self.folder / 'console.log', 'a') as log:
            self.process = subprocess.Popen(
                ['unshare', '--mount', '--propagation', 'slave', sys.executable, __file__, self.name, self.folder, *self.shared],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

        def has_booted():
            if self.process.poll() is not None:
                raise SystemExit(f'FAIL machine {self.number} does not boot\n{(self.folder / "console.log").read_text()}')
            state = self.init() and self.run('systemctl is-system-running', must=False)
            return bool(state) and state.strip() in ('running', 'degraded'), state
        until(f'machine {self.number} boots', has_booted)

    def init(self):
        """The process id of its systemd."""
        if not self.process:
            return None
        found = subprocess.run(['pgrep', '-P', str(self.process.pid), '-x', 'systemd'], capture_output=True, text=True)
        return found.stdout.strip() or None

    def power_off(self):
        # A machine without power neither closes nor refuses connections.
        ip('-n', PREFIX, 'link', 'set', f'port{self.number}', 'down')
        if init := self.init():
            os.kill(int(init), signal.SIGKILL)
        elif self.process:
            self.process.kill()
        if self.process:
            self.process.wait()
        self.process = None
        for group in control_groups(self.name):
            for path, _, _ in os.walk(group, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(path)

    def lose_disk(self):
        """The next boot is that of a new machine."""
        self.power_off()
        shutil.rmtree(self.folder)
        self.home.mkdir(parents=True)

    def remove(self):
        self.power_off()
        ip('netns', 'del', self.name)

    def start(self, command, output=subprocess.PIPE, **variables):
        environment = {'HOME': '/root', 'LANG': 'C.UTF-8', 'PATH': '/usr/sbin:/usr/bin:/usr/local/bin', **variables}
        return subprocess.Popen(
            ['nsenter', '--target', self.init(), '--all', '--root', '--wd', 'bash', '-euc', f'cd; {command}'],
            env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT, text=True)

    def finish(self, process, must=True):
        output = process.communicate(timeout=PATIENCE)[0]
        if must and process.returncode:
            raise SystemExit(f'FAIL on machine {self.number}, exit {process.returncode}: {process.args[-1]}\n{output}')
        return output

    def run(self, command, must=True, **variables):
        return self.finish(self.start(command, **variables), must)

    def screen(self, command):
        """What the command shows on a terminal of 80 columns, however it ends."""
        reader, terminal = pty.openpty()
        termios.tcsetwinsize(terminal, (1000, 80))
        process = self.start(f'timeout --foreground {PATIENCE} {command}', terminal, TERM='dumb')
        os.close(terminal)
        text = b''
        # Reading fails when the command has closed the terminal.
        with contextlib.suppress(OSError):
            while more := os.read(reader, 4096):
                text += more
        os.close(reader)
        process.wait()
        return text.decode().replace('\r', '')

    def write(self, path, text):
        self.run(f'printf %s "$TEXT" > {path}', TEXT=text)

    def ask(self, route, body=None, port=None):
        """What its nodeos answers below /v1; empty without an answer."""
        done = subprocess.run(
            ['ip', 'netns', 'exec', self.name, 'curl', '-s', '-m', '10', '-d', '@-', f'http://127.0.0.1:8888/v1/{route}'],
            input=body if isinstance(body, bytes) else json.dumps(body or {}).encode(), capture_output=True)
        return json.loads(done.stdout or '{}')

    def nodeos_log(self):
        """Since nodeos last started."""
        return self.run('journalctl -o cat _SYSTEMD_INVOCATION_ID=$(systemctl show --value -p InvocationID nodeos)')

    def block(self):
        return self.ask('chain/get_info').get('head_block_num', 0)


def boot(name, folder, *shared):
    """Runs in a mount namespace of its own, and becomes systemd-nspawn."""
    root = Path(folder, 'root')
    is_new = not (root / 'usr').exists()
    for group in control_groups(name):
        group.mkdir(exist_ok=True)
        (group / 'cgroup.procs').write_text(str(os.getpid()))
    for part in SYSTEM:
        upper, work = Path(folder, 'upper', part), Path(folder, 'work', part)
        for path in (root / part, upper, work):
            path.mkdir(parents=True, exist_ok=True)
        options = f'lowerdir=/{part},upperdir={upper},workdir={work}'
        subprocess.run(['mount', '-t', 'overlay', 'overlay', '-o', options, root / part], check=True)
    if is_new:
        for part in ('bin', 'sbin', 'lib', 'lib64'):
            (root / part).symlink_to(f'usr/{part}')
        # Nothing of this computer's services and prodha.
        for path in [*root.glob('etc/systemd/system/*.wants'), root / 'etc/prodha', root / 'var/lib/prodha']:
            shutil.rmtree(path, ignore_errors=True)
        # Indexing the manual pages would take most of a core at each installation.
        for path in ('usr/sbin/policy-rc.d', 'etc/machine-id', 'var/lib/man-db/auto-update'):
            (root / path).unlink(missing_ok=True)
        (root / 'etc/machine-id').write_text(uuid.uuid4().hex + '\n')
        scripts = [script.name for script in root.glob('etc/init.d/*') if script.name not in ('dbus', 'procps')]
        for service in ['console-getty', *scripts]:
            unit = root / f'etc/systemd/system/{service}.service'
            unit.unlink(missing_ok=True)
            unit.symlink_to('/dev/null')
    os.execve(NSPAWN, [
        NSPAWN, '--quiet', '--boot', f'--directory={root}', f'--machine={name}', '--register=no', '--keep-unit',
        '--link-journal=no', '--resolv-conf=off', '--timezone=off', '--console=passive',
        f'--network-namespace-path=/run/netns/{name}', *(f'--bind-ro={path}' for path in shared),
        'systemd.unit=multi-user.target'], {'PATH': '/usr/sbin:/usr/bin'})


if __name__ == '__main__':
    boot(*sys.argv[1:])
