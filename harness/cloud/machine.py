"""Machines as namespaces of network, mounts and processes, in a network that leads nowhere else."""
import ctypes
import itertools
import os
import subprocess
from pathlib import Path

from tap import PATIENCE, until

GATEWAY, DENIED = '192.0.2.1', '192.0.2.2'  # both are addresses of this process's own namespace
NEW_NETWORK = 0x40000000
CONTROLLERS = {'cpu', 'cpuacct', 'memory', 'pids'}
NUMBERS = itertools.count(10)
isolated = False

# Process 1 is this shell. It ends, and the machine with it, when its input closes.
INIT = '''set -e
mount -t tmpfs -o mode=755,noexec run /run
mkdir -p /run/systemd/resolve /run/sshd
echo nameserver {gateway} >/run/systemd/resolve/resolv.conf
echo; read -r _
printf 'link set lo up\\naddress add {address} peer {gateway} dev eth0\\nlink set eth0 up\\nroute add default via {gateway}\\n' |
    ip -batch -
echo {forwards:d} >/proc/sys/net/ipv4/ip_forward
sh -c "$1" >/run/console 2>&1 </dev/null &
cat; exit'''


def ip(*commands):
    subprocess.run(['ip', '-batch', '-'], input='\n'.join(commands) + '\n', text=True, check=True)


def isolate():
    """Moves this process into a network of its own. Returns why machines cannot run here, or None."""
    global isolated
    if os.geteuid() != 0:
        return 'machines need root'
    if os.path.exists('/sys/fs/cgroup/cgroup.controllers'):
        return 'cgroup v2 needs systemd, which these namespaces hide'
    if not all(os.access(c, os.W_OK) for c in own_cgroups()):
        return 'machines need writable cgroups'
    if ctypes.CDLL(None).unshare(NEW_NETWORK) != 0:  # last, so that a caller who is refused keeps its network
        return 'machines need network namespaces'
    ip('link set lo up', f'address add {GATEWAY}/32 dev lo', f'address add {DENIED}/32 dev lo')
    isolated = True


def own_cgroups():
    lines = [line.split(':', 2) for line in Path('/proc/self/cgroup').read_text().splitlines()]
    return [Path(f'/sys/fs/cgroup/{names}{path}') for _, names, path in lines if CONTROLLERS & set(names.split(','))]


class Machine:
    def __init__(self):
        assert isolated, 'call isolate() first'
        self.number, self.process, self.boots = next(NUMBERS), None, 0
        self.address = f'192.0.2.{self.number}'
        self.cgroups = [c / f'machine-{os.getpid()}-{self.number}' for c in own_cgroups()]

    def boot(self, script, forwards=True):
        for cgroup in self.cgroups:
            cgroup.mkdir()
        join = ''.join(f'echo 0 >{c}/cgroup.procs\n' for c in self.cgroups)
        self.process = subprocess.Popen(
            ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc', 'sh', '-c',
             join + INIT.format(address=self.address, gateway=GATEWAY, forwards=forwards), 'init', script],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, env={'PATH': os.environ['PATH']})
        assert self.process.stdout.readline() == b'\n'
        self.boots += 1
        link = f'm{self.number}-{self.boots}'
        ip(f'link add name {link} type veth peer name eth0 netns {self.process.pid}', f'link set {link} up',
           f'route replace {self.address} dev {link} src {GATEWAY}')
        self.process.stdin.write(b'\n')

    def run(self, script):
        """What a script prints on the machine."""
        spaces = f'/proc/{self.process.pid}/ns'
        return subprocess.check_output(['nsenter', f'--net={spaces}/net', f'--mount={spaces}/mnt',
                                        f'--pid={spaces}/pid_for_children', 'sh', '-ec', script], text=True, timeout=PATIENCE)

    def halt(self):
        """Pulls its plug."""
        process, self.process = self.process, None
        if process is None:
            return
        process.communicate(timeout=PATIENCE)
        for cgroup in self.cgroups:
            for folder, _, _ in os.walk(cgroup, topdown=False):
                until(lambda: os.rmdir(folder) or True, f'{folder} to be empty')
