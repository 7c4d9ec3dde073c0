"""The files of `make dist`, and a bare system on which an ordinary user installs them."""
import os
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

from tap import Missing

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
DIST = ROOT / 'dist'
sys.path.append(str(ROOT / 'tools'))
from packages.project import NAME, STEM, VERSION

NPM = f'{NAME}-{VERSION}.tgz'
HOME = '/home/a user'
COMPLETE = 'The example is complete.'


def must(*command, **options):
    ran = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, **options)
    assert ran.returncode == 0, f'{ran.stdout[-2000:]}\n{ran.stderr[-3000:]}\nstatus {ran.returncode}'
    return ran.stdout


def tool(name):
    if not (path := shutil.which(name)):
        raise Missing(f'{name} is not installed (tools/setup emulation)')
    return path


def outside(name):
    if not (ROOT / 'build-deps/outside/dist/installed').exists():
        raise Missing('needs `tools/outside install dist`')
    return (ROOT / 'build-deps/outside/dist' / name).resolve()


def released(name):
    if not (DIST / name).exists():
        raise Missing(f'needs {name} of `make dist`')
    return DIST / name


def archive(system):
    return released(f'coalition-{VERSION}-{system}.tar.gz')


def wheel(platform):
    return released(f'{STEM}-py3-none-{platform}.whl')


def contents(path):
    """The files of a tar archive, by their path below its top folder."""
    with tarfile.open(path) as tar:
        return {entry.name.partition('/')[2]: tar.extractfile(entry).read() for entry in tar if entry.isfile()}


def unpacked(system, folder):
    path = Path(folder, system)
    path.write_bytes(contents(archive(system))['coalition'])
    path.chmod(0o755)
    return path


def as_user(home, script, *options, before=(), timeout=600):
    """Runs a script as user 1000, who can write only to home and /tmp, and has only loopback. Whatever it starts ends with it."""
    return must(*before, tool('bwrap'), '--unshare-all', '--unshare-user', '--uid', '1000', '--gid', '1000', '--cap-drop', 'ALL',
                '--die-with-parent', '--clearenv', '--proc', '/proc', '--dev', '/dev', '--tmpfs', '/tmp',
                '--bind', home, HOME, '--setenv', 'HOME', HOME, '--chdir', HOME, '--ro-bind', DIST, '/dist',
                '--ro-bind', HERE / 'example.sh', '/example.sh', *options, '--remount-ro', '/',
                '/bin/sh', '-euxc', script, timeout=timeout)


def busybox():
    """Options for a system that has a shell, and not even a C library."""
    links = [word for name in must(tool('busybox'), '--list').split() if name != 'busybox'
             for word in ('--symlink', 'busybox', f'/bin/{name}')]
    return ['--ro-bind', tool('busybox'), '/bin/busybox', *links, '--symlink', '/bin', '/usr/bin',
            '--setenv', 'PATH', f'{HOME}/.local/bin:/bin']


def interpreters():
    """Options that add Python 3.15, pipx, Node.js and npm."""
    bare = outside('bare')
    return ['--ro-bind', bare, bare, '--setenv', 'PATH', f'{HOME}/.local/bin:{bare}/bin:/bin',
            '--setenv', 'PIP_NO_INDEX', '1', '--setenv', 'PIP_FIND_LINKS', bare / 'wheels',
            '--setenv', 'npm_config_offline', 'true']


def old_system():
    """Options for a system with glibc 2.17 and the interpreters, but no compiler."""
    return [*busybox(), *interpreters(), '--ro-bind', outside('bare/x86_64-conda-linux-gnu/sysroot/lib64'), '/lib64']


def this_system():
    """Options for this machine's libraries and the interpreters."""
    folders = [path for path in ('/usr', '/bin', '/lib', '/lib64') if os.path.exists(path)]
    return [*(word for path in folders for word in ('--ro-bind', path, path)), *interpreters()]
