#!/usr/bin/env python3
"""Runs a test in a network of its own: no port that it, or a program it starts, may choose is anybody
else's, so tests run side by side. The test can import the modules of this folder, and is told of no proxy.

  apart.py TEST.py ARGS...

Where this user may have no such namespace the test runs in the network of all. Those ports that tests
choose are kept apart there by names (tap.free_ports).
"""
import ctypes
import fcntl
import os
import socket
import struct
import sys

CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
SIOCGIFFLAGS, SIOCSIFFLAGS, IFF_UP = 0x8913, 0x8914, 1


def loopback_up() -> None:
    """In a network namespace that is new, loopback is down."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        name = struct.pack('16sh22x', b'lo', 0)
        flags = struct.unpack('16sh22x', fcntl.ioctl(s, SIOCGIFFLAGS, name))[1]
        fcntl.ioctl(s, SIOCSIFFLAGS, struct.pack('16sh22x', b'lo', flags | IFF_UP))


def leave() -> bool:
    """This process is in a network namespace of its own from now on; False: it may not be."""
    libc, user, group = ctypes.CDLL(None), os.geteuid(), os.getegid()
    if libc.unshare(CLONE_NEWNET) == 0:
        return True
    if libc.unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0:
        return False
    for name, text in (('setgroups', 'deny'), ('uid_map', f'{user} {user} 1'),
                       ('gid_map', f'{group} {group} 1')):  # who it is outside
        with open(f'/proc/self/{name}', 'w', encoding='ascii') as f:
            f.write(text)
    return True


if __name__ == '__main__':
    if leave():
        loopback_up()
    paths = os.path.dirname(os.path.abspath(__file__)), os.environ.get('PYTHONPATH')
    os.environ.update(PYTHONPATH=os.pathsep.join(filter(None, paths)), PYTHONDONTWRITEBYTECODE='1')
    unproxied = {name: value for name, value in os.environ.items() if not name.lower().endswith('_proxy')}
    os.execve(sys.executable, [sys.executable, *sys.argv[1:]], unproxied)
