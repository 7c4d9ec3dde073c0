"""A WebAssembly module in Python, with the CPython 3.13 for which it was built.

  stored_module.py PROGRAM
"""
import tarfile

from archive_bed import SRV, WAIT, ask, call, calling, entries, hosts, main, pick, refusal, replayed, same, stored, today, verdict
from tap import Missing
from wasm_bed import ENGINE, MISSING


@stored('module', today)
def module(_):
    """the host runs the stored module with its own interpreter, by its earlier consent"""
    if not ENGINE:
        raise Missing(MISSING)
    with tarfile.open('north.tar.xz') as packed:  # it has each module twice, which gzip would not notice
        packed.extractall(filter='data')
    (SRV / 'bin/libwasmtime.so').symlink_to(ENGINE)
    same('the proof', verdict('tea.proof', 'site'))
    same('the replay', replayed('north'))
    with hosts('north'):
        same('the modules', pick(ask('code', 'site', *WAIT)['modules'], 'module', 'revision', 'interpreter'))
        same('the votes', sorted(entries('site', 'votes')))
        assert refusal(*calling('site', 'vote', 'ann.key', option='tea'))['words'] == 'you have already voted'
        assert call('site', 'vote', 'bob.key', option='tea') == 2


main(module)
