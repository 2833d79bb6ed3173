# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The program with which a `Container` powers on. It runs in a mount namespace of its own, and becomes systemd-nspawn."""
import os
import shutil
import stat
import subprocess
import sys
import uuid
from pathlib import Path


def control_groups(name: str) -> list[Path]:
    """Without groups of its own, a machine's systemd would share this computer's with the other machines."""
    roots = (Path('/sys/fs/cgroup', part) for part in ('systemd', 'unified', '.'))
    return [root / name for root in roots if (root / 'cgroup.procs').exists()]


def mount_overlays(root: Path) -> None:
    for part in ('usr', 'etc', 'var'):
        upper, work = root.with_name('upper') / part, root.with_name('work') / part
        for path in (root / part, upper, work):
            path.mkdir(parents=True, exist_ok=True)
        if part == 'etc' and not (upper / 'prodha').exists():
            # A whiteout. Another run may make and remove this computer's /etc/prodha, and a folder merged with it would then seem empty.
            os.mknod(upper / 'prodha', stat.S_IFCHR)
        options = f'lowerdir=/{part},upperdir={upper},workdir={work}'
        subprocess.run(['mount', '-t', 'overlay', 'overlay', '-o', options, root / part], check=True)


def prepare_first_boot(root: Path) -> None:
    for part in ('root', 'home', 'opt', 'srv'):
        (root / part).mkdir()
    for part in ('bin', 'sbin', 'lib', 'lib64'):
        (root / part).symlink_to(f'usr/{part}')
    # Nothing of this computer's services and prodha.
    for folder in [*root.glob('etc/systemd/system/*.wants'), root / 'etc/prodha', root / 'var/lib/prodha']:
        shutil.rmtree(folder, ignore_errors=True)
    # Indexing the manual pages would take most of a core at each installation.
    for file in ('usr/sbin/policy-rc.d', 'etc/machine-id', 'var/lib/man-db/auto-update'):
        (root / file).unlink(missing_ok=True)
    (root / 'etc/machine-id').write_text(uuid.uuid4().hex + '\n')
    scripts = [script.name for script in root.glob('etc/init.d/*') if script.name not in ('dbus', 'procps')]
    for service in ['console-getty', *scripts]:
        unit = root / f'etc/systemd/system/{service}.service'
        unit.unlink(missing_ok=True)
        unit.symlink_to('/dev/null')


def main(nspawn: str, space: str, folder: str, name: str, hosts: str, tmp_options: str, home: str, *shared: str) -> None:
    # The system's own folders and files are for all users.
    os.umask(0o022)
    root = Path(folder)
    is_new, has_own_system = not root.exists(), (root / 'usr/bin').exists()
    for group in control_groups(space):
        group.mkdir(exist_ok=True)
        (group / 'cgroup.procs').write_text(str(os.getpid()))
    if not has_own_system:
        mount_overlays(root)
        # The overlay has these already. A read-only /usr/bin, shared for a nodeos there, would keep packages from being installed.
        shared = tuple(path for path in shared if not Path(path).is_relative_to('/usr'))
    if is_new:
        prepare_first_boot(root)
    (root / home.lstrip('/')).mkdir(exist_ok=True)
    for file, text in ((root / 'etc/hostname', name + '\n'), (root / 'etc/hosts', Path(hosts).read_text())):
        # A link could lead to a file of this computer.
        file.unlink(missing_ok=True)
        file.write_text(text)
    os.execve(nspawn, [
        nspawn, '--quiet', '--boot', f'--directory={root}', f'--machine={space}', '--register=no', '--keep-unit',
        '--link-journal=no', '--resolv-conf=off', '--timezone=off', '--console=passive', f'--hostname={name}', f'--tmpfs=/tmp:{tmp_options}',
        f'--network-namespace-path=/run/netns/{space}', *(f'--bind={path}' if ':' in path else f'--bind-ro={path}' for path in shared),
        'systemd.unit=multi-user.target'], {'PATH': '/usr/sbin:/usr/bin'})


if __name__ == '__main__':
    main(*sys.argv[1:])
