#!/usr/bin/env python3
"""An organism in its own project, and who may name the program that runs.

  test_projects.py PROGRAM BUILD SANITIZERS CC...

The cases share one project, and one node that has run it. Speaks TAP.
"""
import contextlib
import json
import os
import shlex
import shutil
import subprocess
import tempfile
import tomllib
from pathlib import Path

import frame
from frame import PROGRAM, facts, refused, run, until, write
from installation import BUILD, CC, SANITIZE, must
from program import Up

SCRATCH = tempfile.TemporaryDirectory(prefix='with space ')
TOP = Path(SCRATCH.name).resolve()
PROJECT, NODE, SITE, FILE = TOP / 'tip-jar', TOP / 'node', TOP / 'site', TOP / 'jar.toml'
OWN = str(PROJECT / 'tip-jar')
RAN = TOP / 'ran'
OTHER = write(TOP, 'other', f'#!/bin/sh\ntouch "{RAN}"\nexit 42\n', 0o755)  # stands for a stranger's code
os.environ['HOME'] = str(TOP / 'home')


def ran_other():
    ran = RAN.exists()
    RAN.unlink(missing_ok=True)
    return ran


def program_of(node):
    return tomllib.loads(Path(node, 'node.toml').read_text(encoding='utf-8-sig')).get('program')


def has_copy(node):
    copy, = program_of(node)
    return copy.startswith('programs/') and Path(node, copy).read_bytes() == Path(OWN).read_bytes()


def node_naming(folder, line=f'program = "{OTHER}"\n'):
    """A copy of the node, with another line for its program."""
    ran_other()  # forget what an earlier case has run
    copy = Path(shutil.copytree(NODE, Path(folder, 'node')))
    kept = [s for s in (NODE / 'node.toml').read_text().splitlines(True) if not s.startswith('program')]
    write(copy, 'node.toml', line + ''.join(kept))
    return copy


@contextlib.contextmanager
def running(node):
    with subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', node], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as process:
        try:
            until(lambda: process.poll() is not None or run('call', SITE, 'total', '{"name": "ann"}')[0] == 0, 'the node to answer')
            yield
        finally:
            process.terminate()
    assert process.returncode == 0


def create(folder):
    """`new organism` makes a project that builds, also with names that the program uses internally"""
    refused(2, 'built-in service', 'new', 'organism', 'market', cwd=TOP)
    refused(2, 'c, python or rust', 'new', 'organism', 'x', '--lang', 'go', cwd=TOP)
    assert facts('new', 'organism', 'tip-jar', cwd=TOP) == {'folder': 'tip-jar', 'program': 'tip-jar'}
    refused(1, 'already exists', 'new', 'organism', 'tip-jar', cwd=TOP)
    assert 'build the project first' in frame.program.run('up', 'example.toml', cwd=PROJECT).err
    with open(PROJECT / 'main.c', 'a') as source:
        source.write('int complain, read_file;\n')
    must('make', 'CC=' + shlex.join(CC), 'CFLAGS=' + ('' if SANITIZE == 'none' else '-fsanitize=' + SANITIZE), cwd=PROJECT,
         env={**os.environ, 'PKG_CONFIG_PATH': BUILD + '/meson-uninstalled'})
    assert facts('organism', PROJECT / 'example.toml', cwd=folder) == facts('organism', 'example.toml', cwd=PROJECT)
    assert 'limit' in run('services', 'tip-jar', cwd=PROJECT)[1]


def host(folder):
    """`host configure --program` writes a node that the stock `host start`, `status` and `backup` work with"""
    NODE.mkdir()
    address = f'127.0.0.1:{frame.free_port()}'
    contact = facts('host', 'init', address, '--dir', NODE)['contact']
    FILE.write_text(f'schema_version = 1\nkind = "organism"\nname = "jar"\ncommittee = ["{contact}"]\n[content]\ntype = "tip-jar"\n')
    configure = ('host', 'configure', FILE, '--found', '--dir', NODE, '--listen', address, '--http', '127.0.0.1:0')
    refused(2, '--program', *configure)
    facts(*configure, '--program', 'tip-jar/tip-jar', cwd=TOP)
    assert has_copy(NODE)
    facts('handshake', FILE, '-o', SITE, '--program', OWN)
    assert OWN not in (SITE / 'handshake.json').read_text()
    with running(NODE):
        facts('call', SITE, 'add', '{"name": "ann", "amount": 5}')
        facts('status', SITE)
        facts('backup', NODE, '-o', folder + '/saved')
    facts('restore', folder + '/saved', '--check')


def diagnosis(folder):
    """the stock `doctor` and `status` examine another user's node without running its program, and all advice works"""
    with running(NODE):
        report = frame.program.run('doctor', NODE, '--json', env={**os.environ, 'HOME': folder})
        assert report.status == 0, report
        findings = {f['check']: f for f in json.loads(report.out)['findings']}
        assert [findings[check]['verdict'] for check in ('reachability', 'committees')] == ['ok', 'skipped'], findings
        must(*shlex.split(findings['files']['next'].split('`')[1]))
        assert facts('status', NODE)['nodes'][0]['components']
        for advice in 'in place of `coalition`', '`coalition handshake FILE':
            refused(2, advice, 'get', FILE, 'ann')
        for words in ('committee', FILE), ('status', FILE), ('call', FILE, 'total', '{"name": "ann"}'):
            refused(2, 'add `--program', *words)
            facts(*words, '--program', OWN)
            must(OWN, *words)
    node = node_naming(folder)
    for command, status in ('doctor', 1), ('status', 3):
        assert run(command, node, '--timeout', '200ms')[0] == status and not ran_other()


def own_node(folder):
    """once the user has run a node, commands that are given its directory need no --program"""
    with running(NODE):
        assert {f['verdict'] for f in facts('doctor', NODE)['findings']} <= {'ok', 'warning'}
        assert facts('status', NODE)['spanned'][0]['available'] and facts('committee', NODE)['healthy']
        facts('call', NODE, 'total', '{"name": "ann"}')
        assert 'unconfirmed' not in facts('handshake', NODE, '-o', folder + '/site')
        facts('get', folder + '/site', 'ann', '--map', 'totals')
    assert facts('organism', NODE) == facts('organism', FILE, '--program', OWN)


def node_record(folder):
    """a node's record works only for the program that was run, in its own folder, and for its own user"""
    node = node_naming(folder)
    assert run('handshake', node, cwd=folder)[0] == 2 and not ran_other()
    assert run('host', 'start', '--unsupervised', node)[0] == 42 and ran_other()
    for words in ('handshake', node), ('atlas', 'list', node):
        assert run(*words, cwd=folder)[0] == 42 and ran_other()
    assert run('page', node)[0] != 42
    run('handshake', shutil.copytree(node, folder + '/copy'), cwd=folder)
    frame.program.run('handshake', node, cwd=folder, env={**os.environ, 'HOME': folder})
    write(node, 'node.toml', (node / 'node.toml').read_text().replace(OTHER, shutil.copy(OTHER, folder)))
    run('handshake', node, cwd=folder)
    assert not ran_other()


def own_settings(folder):
    """the node's own file names the program, and the command line overrides it"""
    node = node_naming(folder, 'program = "../relative"\n')
    refused(2, 'cannot run', 'host', 'start', '--unsupervised', node)
    shutil.copy(OTHER, folder + '/relative')
    assert run('host', 'start', '--unsupervised', node)[0] == 42 and ran_other()
    facts('backup', node, '-o', folder + '/a', '--program', OWN)
    must(OWN, 'backup', node, '-o', folder + '/b')
    assert not ran_other()


def wrong_settings(folder):
    """a malformed `program` is an error, and one that names the stock program does not loop"""
    for n, value in enumerate(('[]', '""', '7', '["a", 1]', '"a\\u0000b"', json.dumps(['a'] * 9))):
        refused(2, 'program must be', 'host', 'start', '--unsupervised', node_naming(f'{folder}/{n}', f'program = {value}\n'))
    refused(2, 'unknown content type', 'backup', node_naming(folder, f'program = "{PROGRAM}"\n'), '-o', folder + '/saved')


def foreign_settings(folder):
    """a node file that others can write names no code"""
    node = node_naming(folder)
    os.chmod(node / 'node.toml', 0o666)
    refused(2, 'writable by everybody', 'host', 'start', '--unsupervised', node)
    os.chmod(node / 'node.toml', 0o644)
    try:
        os.chown(node / 'node.toml', os.getuid() + 1, -1)
    except OSError:
        raise frame.Missing('a file of another user needs root') from None
    refused(2, 'another user', 'backup', node, '-o', folder + '/saved')


def shared_files(folder):
    """an organism file, a coalition file and a handshake name no code"""
    ran_other()
    line = f'program = "{OTHER}"\n'
    for text in line + FILE.read_text(), FILE.read_text() + line, line + 'schema_version = 1\ninstance_name = "c"\n':
        for command in 'up', 'host start --unsupervised', 'handshake', 'status':
            assert run(*command.split(), write(folder, 'shared.toml', text), cwd=folder)[0] == 2
    # Nodes give out their config in the same neutral form.
    form = '# neutral-form: {'
    text = (SITE / 'handshake.json').read_text()
    assert form in text
    changed = json.loads(text.replace(form, form + f'\\"program\\":\\"{OTHER}\\",')) | {'program': OTHER}
    fetched = write(folder, 'handshake.json', json.dumps(changed))
    assert 'add {' in run('call', fetched, 'jar')[1]
    assert run('up', fetched, cwd=folder)[0] in (1, 2)
    assert not ran_other()


def shared_project(folder):
    """a project's record works only unchanged, in its own folder, and for its own user"""
    facts('new', 'organism', 'gift', cwd=folder)
    gift = Path(folder, 'gift')
    for name in 'gift', 'lift':
        shutil.copy(OTHER, gift / name)
    assert run('up', gift / 'example.toml')[0] == 42 and ran_other()
    copied = frame.program.run('up', 'example.toml', cwd=shutil.copytree(gift, folder + '/copy'))
    assert copied.status == 2 and 'was moved, copied' in copied.err and '--program' in copied.err
    stranger = {**os.environ, 'HOME': folder}
    must(PROGRAM, 'new', 'organism', 'unrelated', cwd=folder, env=stranger)
    assert frame.program.run('up', 'example.toml', cwd=gift, env=stranger).status == 2
    write(gift, '.coalition-program', (gift / '.coalition-program').read_text().replace('gift', 'lift'))
    edited = frame.program.run('up', 'example.toml', cwd=gift)
    assert edited.status == 2 and '--program' in edited.err


def shared_directory(folder):
    """`up` and `replay` do not run what the node files in a directory name"""
    node = node_naming(folder)
    assert run('replay', node)[0] != 0 and not ran_other()
    assert facts('replay', node, '--program', OWN)['ok']
    file = write(folder, 'set.toml', FILE.read_text().split('[content]')[0] + '[[surface]]\nkind = "set"\nname = "s"\nlayout = "str"\n')
    with Up(folder, file) as up:
        config, = Path(up.dir).glob('*/node.toml')
    config.write_text(f'program = "{OTHER}"\n' + config.read_text())
    with Up(folder, file):
        assert not ran_other()


def backups(folder):
    """a backup names no code, neither for `restore` nor for the restored node"""
    lines = (f'\ufeffprogram = "{OTHER}"\r\n', f'# ü\n"progr\\u0061m" = [ # ]\n  """{OTHER}""",\n]\n')
    for n, line in enumerate(lines):
        place = Path(folder, str(n))
        node = node_naming(place / 'nodes', line)
        for source, inside in (node, '.'), (node.parent, 'node'):
            saved, restored = place / f'{source.name}-saved', place / f'{source.name}-restored'
            facts('backup', source, '-o', saved, '--with-key', '--program', OWN)
            facts('restore', saved, '--check')
            refused(2, 'part of a backup', 'host', 'start', '--unsupervised', saved / 'files' / inside)
            refused(2, '--program', 'restore', saved, restored, '--accept-loss')
            assert not restored.exists()
            facts('restore', saved, restored, '--accept-loss', '--program', OWN)
            assert (has_copy(restored) if inside == '.' else program_of(restored / inside) == [OWN]) and not ran_other()
    with running(place / 'node-restored'):
        assert facts('call', SITE, 'total', '{"name": "ann"}')['answer'] == 5


def encrypted_backup(folder):
    """the same holds for an encrypted backup"""
    key = folder + '/store.key'
    facts('key', 'new', key)
    node = node_naming(folder, f'program = "{OWN}"\nstore_key = "{key}"\n')
    shutil.rmtree(node / 'state')
    (node / 'state').mkdir()
    (node / 'state/found-once').touch()
    with running(node):
        write(node, 'node.toml', (node / 'node.toml').read_text().replace(OWN, OTHER))
    facts('backup', node, '-o', folder + '/saved', '--with-key', '--program', OWN)
    restore = ('restore', folder + '/saved', folder + '/restored', '--store-key', key, '--accept-loss')
    refused(2, '--program', *restore)
    facts(*restore, '--program', OWN)
    assert has_copy(folder + '/restored') and not ran_other()


frame.main(create, host, own_settings, wrong_settings, foreign_settings, shared_files, shared_project, shared_directory, backups,
           encrypted_backup, diagnosis, own_node, node_record)
