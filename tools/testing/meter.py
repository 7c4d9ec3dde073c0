"""Runs a test, and then prints its CPU seconds to standard error. It also counts the processes that detach themselves."""
import ctypes
import os
import resource
import signal
import sys

PR_SET_CHILD_SUBREAPER = 36
MARK = 'CPU seconds:'

if __name__ == '__main__':
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    test = os.posix_spawnp(sys.argv[1], sys.argv[1:], os.environ, setsigdef=[signal.SIGPIPE, signal.SIGXFSZ])
    signal.signal(signal.SIGTERM, signal.SIG_IGN)  # meson signals the whole group, and must wait while the test cleans up
    while (ended := os.wait())[0] != test:
        pass
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f'\n{MARK} {used.ru_utime + used.ru_stime:.2f}', file=sys.stderr)
    sys.exit(os.waitstatus_to_exitcode(ended[1]) % 256)
