# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A machine on which an operator follows a guide: a login with sudo, and an SSH server that does not admit root."""
import os
import shutil
import subprocess
from pathlib import Path

from .results import Unavailable
from .systemd import Container
from .waiting import until
from .workspace import PROJECT

USER = 'oncall'
SSH_PORT = 22
# Unlike OpenSSH's server, the package dropbear-bin starts no service on the computer that installs it. -w refuses root.
SSH_UNIT = '''[Service]
ExecStart=/usr/sbin/dropbear -F -E -s -w -r /etc/ssh-host.key
UMask=0027
[Install]
WantedBy=multi-user.target
'''
# A machine that is reinstalled has a new host key.
SSH_CONFIG = 'BatchMode yes\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel ERROR\n'


class LoginMachine(Container):
    """The operator uses `type`. `run` remains root's, for a test's own preparations and checks, and begins in the same folder."""

    home = Path('/home', USER)

    def install(self, package: Path) -> None:
        """Boots a new disk, and adds the login and the package."""
        if not all(shutil.which(name, path='/usr/sbin:/usr/bin') for name in ('sudo', 'ssh', 'dropbear')):
            raise Unavailable('needs the packages sudo, openssh-client and dropbear-bin')
        key = self.workspace.folder / 'login.key'
        if not key.exists():
            subprocess.run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', key], check=True)
        self.power_on()
        self.write('.ssh/id_ed25519', key.read_text())
        self.write('.ssh/authorized_keys', key.with_suffix('.key.pub').read_text())
        self.write('.ssh/config', SSH_CONFIG)
        self.write(f'/etc/sudoers.d/{USER}', f'{USER} ALL=(ALL) NOPASSWD:ALL\n')
        self.write('/etc/systemd/system/login-ssh.service', SSH_UNIT)
        shutil.copy(PROJECT / 'Tests/Support/Python/ufw', self.path('/usr/local/sbin'))
        self.run(f'useradd -M -s /bin/bash {USER}; chown -R {USER}: {self.home}; chmod -R go= {self.home}; '
                 'dropbearkey -t ed25519 -f /etc/ssh-host.key; systemctl enable --now login-ssh')
        self.open_ports(SSH_PORT)
        until(f'{self.name} serves SSH', lambda: self.run(f'ss -Hltn sport {SSH_PORT}'))
        self.finish(self.type(f'sudo dpkg -i {package}'))

    def write(self, path: str, text: str) -> None:
        """A file with a relative path belongs to the login."""
        super().write(path, text)
        if not Path(path).is_absolute():
            home = self.path('.').stat()
            for part in (path, *Path(path).parents):
                os.chown(self.path(str(part)), home.st_uid, home.st_gid)

    def as_login(self, command: str) -> list[str]:
        """The words for `spawn` or `screen`. With pipefail, a refused half of a pipe is noticed."""
        return ['setpriv', f'--reuid={USER}', f'--regid={USER}', '--init-groups', 'env', f'HOME={self.home}', f'USER={USER}',
                f'LOGNAME={USER}', 'PATH=/usr/local/bin:/usr/bin:/bin', 'bash', '-o', 'pipefail', '-euc', command]

    def type(self, command: str, **variables: str) -> subprocess.Popen[str]:
        return self.spawn(*self.as_login(command), variables=variables)
