# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""What every machine in a network has in common with a rented, hardened server: its names, firewall, umask and /tmp."""
import functools
import socket

UMASK = 0o027
TMP_OPTIONS = 'mode=1777,size=64M,noexec,nosuid,nodev'
# The machines that have a name.
NUMBERS = range(1, 100)
# As Documentation/guides/getting-started.md lists them.
PEER_PORT, P2P_PORT, API_PORT = 8988, 9876, 9988
# Like ufw's default, it drops a packet for a closed port, so the caller gets no refusal.
FIREWALL = '''table inet firewall {
    chain opened {
    }
    chain input {
        type filter hook input priority filter; policy drop
        iif lo accept
        ct state established,related accept
        meta l4proto { icmp, icmpv6 } accept
        jump opened
    }
}'''


@functools.cache
def has_ipv6() -> bool:
    try:
        with socket.socket(socket.AF_INET6) as probe:
            probe.bind(('::1', 0))
    except OSError:
        return False
    return True


def host_name(number: int) -> str:
    return f'bp{number}.example.net'


def addresses(number: int) -> list[str]:
    """The one of IPv4 comes first."""
    return [f'10.0.0.{number}', *([f'2001:db8::{number}'] if has_ipv6() else [])]


def hosts_file(own: int) -> str:
    """As Debian's installer writes it. The lines for the other machines stand in for DNS."""
    return '127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n' + ''.join(
        f'{address} {host_name(number)} bp{number}\n'
        for number in NUMBERS for address in (['127.0.1.1'] if number == own else addresses(number)))
