"""What differs between Linux and macOS. src/os is the C library's counterpart."""
from __future__ import annotations

import errno
import fcntl
import os
import socket
import sys
import tempfile

LIBRARY = 'libmosaik_ffi.dylib' if sys.platform == 'darwin' else 'libmosaik_ffi.so'
_SOCKET_PATH_MAX = 103  # bytes on macOS; Linux allows four more


def sync(fd: int) -> None:
    """Makes a file or directory survive a power cut, which fsync() does not do on macOS."""
    full = getattr(fcntl, 'F_FULLFSYNC', None)
    if full is not None:
        try:
            fcntl.fcntl(fd, full)
            return
        except OSError as error:
            if error.errno not in (errno.ENOTSUP, errno.ENOTTY, errno.EINVAL):
                raise
    os.fsync(fd)


def connect_unix(connection: socket.socket, directory: str, name: str) -> None:
    """Connects to directory/name, even if that is too long for a socket's address."""
    path = os.path.join(directory, name)
    if len(os.fsencode(path)) <= _SOCKET_PATH_MAX:
        connection.connect(path)
    elif os.path.isdir('/proc/self/fd'):
        fd = os.open(directory, os.O_PATH | os.O_DIRECTORY)
        try:
            connection.connect(f'/proc/self/fd/{fd}/{name}')
        finally:
            os.close(fd)
    else:
        with tempfile.TemporaryDirectory(prefix='coalition-', dir='/tmp') as private:  # $TMPDIR may be long too
            os.symlink(os.path.realpath(directory), f'{private}/d')
            connection.connect(f'{private}/d/{name}')
