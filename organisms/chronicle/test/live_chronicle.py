#!/usr/bin/env python3
"""A Chronicle with real processes: the commands, Python, Go's verifier, and a successor on anvil.

  live_chronicle.py PROGRAM
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from chain_bed import fresh_chain
from evm_bed import RpcError
from frame import facts, refused, write
from live_bed import GATED, ask, checked, run
from service_bed import Running, example
from tap import PATIENCE, Missing, play, until

import coalition
from coalition.chronicle import Chronicle

AUDIT = Path(__file__).resolve().with_name('audit.go')
GOPATH = '/usr/share/gocode'  # where Debian's Go libraries are
SIZE = 270  # more than one tile
WAIT = ('--timeout', str(PATIENCE))
raises = unittest.TestCase().assertRaisesRegex


def append(up, kind, payload, *more):
    return ask('chronicle', 'append', up.file, kind, payload, '--key', up.key, *WAIT, *more)['seq']


def verify(up, *more, status=0):
    return facts('chronicle', 'verify', up.file, *WAIT, *map(str, more), status=status)


def lines(*args):
    return [json.loads(line) for line in checked('chronicle', *args, *WAIT, '--json').splitlines()]


def kept(up, member, what):
    """A member's own archive (`chronicle`) or anchor file (`anchors`)."""
    return next(Path(up.dir, member, 'state', what).glob('?' * 64))


def fetch(up, path):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(up.members['chronicle-1']['http'] + path, timeout=PATIENCE) as answer:
        return answer.headers['Content-Type'], answer.read()


def appends(up):
    """typed entries are appended once, and only the operator's are authoritative"""
    member = {'stable_id': '11' * 32, 'kind': 1, 'role': 'feed'}
    assert append(up, 'member-added', json.dumps(member), '--nonce', '7') == 2
    again = ('chronicle', 'append', up.file, '--key', up.key, *WAIT)
    refused(1, 'in entry 2', *again, 'advisory', 'x', '--nonce', '7')
    refused(2, 'member-added', *again, 'memberadd', 'x')
    refused(2, '8192', *again, 'other:big', 'x' * 8193)
    with coalition.Agent(key=coalition.new_key()) as agent:
        assert Chronicle(agent, up.file, timeout=PATIENCE).append('member-removed', member) == 3
    first, *listed = lines('list', up.file)
    assert (first['kind'], first['authoritative'], first['witnessed']) == ('Published', False, True)
    assert [(e['value'], e['authoritative']) for e in listed] == [(member, True), (member, False)]
    assert lines('tail', up.file, '--oldest', '-n', '3') == [first, *listed]


def challenges(up):
    """anybody challenges a beacon's provider, and the evidence is read back"""
    pointer = {'member': '22' * 20, 'surface': '33' * 32, 'clock': 9, 'commit': '44' * 32}
    challenge = {'round': 9, 'provider': '55' * 20, 'evidence': [pointer], 'reason': 'It withheld its value.'}
    ask('key', 'new', 'challenger.key')
    command = ('chronicle', 'append', up.file, '--key', 'challenger.key', *WAIT, 'beacon-challenge')
    refused(2, 'provider', *command, json.dumps({**challenge, 'provider': '55'}))
    checked(*command, json.dumps(challenge))
    entry = lines('list', up.file)[-1]
    assert (entry['kind'], entry['value'], entry['authoritative']) == ('BeaconChallenge', challenge, False)


def proves(up):
    """Python fills a tile, archives, and gets a proof that holds offline"""
    with coalition.Agent(key=coalition.new_key()) as agent:
        log = Chronicle(agent, up.file, timeout=PATIENCE)
        assert log.archive('kept') == 4
        for seq in range(5, SIZE):
            assert log.append('other:n', f'<b>{seq:100}') == seq
        proof = log.prove(100)
        assert log.check(proof) == log.entries()[99]
        with raises(coalition.BadSignature, 'does not put'):
            log.check(proof.replace('index 99', 'index 98'))
        with raises(coalition.NotFound, 'no entry'):
            log.prove(SIZE)
        assert log.verify(archives=['kept'], proofs=[write('.', 'proof', proof)])['verdict'] == 'ok'
    assert facts('chronicle', 'check', up.file, 'proof')['seq'] == 100
    altered = write('.', 'altered', proof.replace('index 99', 'index 98'))
    refused(2, 'does not put', 'chronicle', 'verify', up.file, '--proof', altered)
    status, out, _ = run('chronicle', 'verify', up.file, '--from', 'kept', '--proof', 'proof')
    assert status == 1 and out.startswith('behind: entries 4,'), out


def survives(up):
    """after kill -9 of all members the log agrees with its archives, anchors, proofs and HTTP"""
    with Path(up.dir, 'chronicle-1', 'node.toml').open('a') as node:
        node.write('[anchor]\npath = "../../moved.anchors"\n')
    up.kill(list(up.members))
    assert append(up, 'advisory', 'back again') == SIZE
    until(lambda: {(d['archived'], d['anchored']) for d in up.drivers('chronicle')} == {(SIZE, 256)}, 'archives')
    url = up.members['chronicle-1']['http'] + '/chronicle'
    report = verify(up, '--archive', url, '--archive', kept(up, 'chronicle-2', 'chronicle'), '--proof', 'proof',
                    '--anchors', kept(up, 'chronicle-3', 'anchors'), '--anchors', 'moved.anchors',
                    '--anchors', 'moved.anchors.77.new')  # a member's draft, gone by now
    assert (report['size'], report['anchors']) == (SIZE, 8), report
    assert fetch(up, '/chronicle/tile/entries/000')[0] == 'application/octet-stream'
    assert lines('archive', up.file, 'kept', '--from', url) == [{'entries': SIZE}]
    assert sorted(os.listdir('kept/tile/entries')) == ['000', '001.p']


def foreign(up):
    """Go's sumdb packages accept the checkpoint, the tiles, the entries and the proof"""
    if not shutil.which('go') or not Path(GOPATH, 'src/golang.org/x/mod/sumdb').exists():
        raise Missing('needs `tools/setup go`')
    keys = [line['vkey'] for line in lines('keys', up.file)]
    size = subprocess.check_output(['go', 'run', AUDIT, 'kept', 'proof', *keys],
                                   env=dict(os.environ, GO111MODULE='off', GOPATH=GOPATH))
    assert int(size) == SIZE
    assert sum(run('check', 'note', 'kept/checkpoint', '--key', key)[0] == 0 for key in keys) >= 2


def convicts(up):
    """an edited archive is convicted, and convicts nobody"""
    bundle = Path(shutil.copytree('kept', 'edited'), 'tile/entries/000')
    bundle.write_bytes(bundle.read_bytes().replace(b'     42', b'     24'))
    status, out, _ = run('chronicle', 'verify', up.file, '--from', 'edited')
    assert status == 1 and 'entry 42 changed' in out, out
    refused(2, 'forged', 'chronicle', 'verify', up.file, '--from', 'kept', '--archive', 'edited')


def rotates(up):
    """the next roster cosigns, and the archive of the member that left is a witness"""
    checked('committee', up.file, '-c', 'chronicle', '--key', up.key, '--remove', up.members['chronicle-3']['peer'])
    seq = append(up, 'advisory', 'two are left')
    assert len(lines('keys', up.file)) == 2
    assert verify(up, '--archive', kept(up, 'chronicle-3', 'chronicle'))['size'] == seq
    write('.', 'later', checked('chronicle', 'prove', up.file, str(seq), *WAIT))
    bare = write('.', 'bare.toml', re.sub(r'committee *= *\[.*?\]', '', Path(up.file).read_text(), flags=re.S))
    refused(2, '--deployment', 'chronicle', 'check', bare, 'later')
    refused(2, 'is empty', 'chronicle', 'check', bare, 'later', '--deployment', '/dev/null')
    refused(2, 'later: the deployment is not', 'chronicle', 'check', bare, 'later', '--deployment', 'later')
    assert facts('chronicle', 'check', bare, 'later', '--deployment', up.dir + '/chronicle.deployment')['seq'] == seq


def successor(up, chain):
    """Seals the log for one that anchors on the chain. Returns its file, the contract and the writer."""
    os.mkdir('next')
    owner, (_, writer) = chain.account('next', 'owner')[0], chain.account('next', 'writer', 0)
    anchor = ask('chronicle', 'contract', '--rpc', chain.url, '--account', owner, '--writer', writer)['anchor']
    text = Path('chronicle.toml').read_text().replace('"file"', f'"{anchor}"\nanchor_every = 2')
    text += checked('chronicle', 'seal', up.file, write('next', 'next.toml', text), '--key', up.key, *WAIT)
    lines('archive', up.file, 'kept')
    write('next', 'chronicle.settings.toml', f'rpc_url = "{chain.url}"\nkey = "writer.account"\n')
    return write('next', 'next.toml', text), anchor.split(':')[2], writer


def continues(up):
    """a successor continues the log, and makes up for the anchors that it could not pay at first"""
    with fresh_chain() as chain:
        file, contract, writer = successor(up, chain)
        with Running('next', file, '--http') as new:
            assert [append(new, 'other:n', 'x') for _ in range(6)] == list(range(SIZE + 3, SIZE + 9))
            until(lambda: any('anchoring_error' in d for d in new.drivers('chronicle')), 'a failure')
            chain.rpc('anvil_setBalance', writer, hex(10**18))
            until(lambda: re.search(rb'stage="anchored"} 6', fetch(new, '/metrics')[1]), 'three anchors')
            report = verify(new, '--rpc', chain.url, '--earlier', 'kept')
            assert (report['segments'], report['anchors']) == (2, 3), report
            assert all('operator' in w for w in report['warnings']), report  # `up` made a new one
            module = kept(new, 'chronicle-1', 'chronicle').name
            function = 'append(bytes32,uint256,(uint64,bytes32,bytes32)[])'
            for sender, index, error in ((None, 3, 'not a writer'), (writer, 2, 'not the next')):
                with raises(RpcError, error):
                    chain.call(contract, function, module, index, 96, 0, sender=sender)
        shutil.rmtree(new.dir)
        with Running('next', file) as forked:  # the same log, begun again with other entries
            for _ in range(2):
                append(forked, 'other:n', 'y')
            [found] = verify(forked, '--rpc', chain.url, status=1)['findings']
            assert (found['seq'], found['what'], found['by']) == (SIZE + 3, 'rewritten', 'anchor'), found


def batches(_):
    """the command and Python append in batches, and each entry has its own proof"""
    os.mkdir('batches')
    with Running('batches', example('batches', 'chronicle')) as up, coalition.Agent(key=coalition.new_key()) as agent:
        log, author = Chronicle(agent, up.file, timeout=PATIENCE), agent.peer
        assert log.append_batch('other:n', [b'a', 'b', {'c': 1}], nonce=5) == range(2, 5)
        with raises(coalition.Refused, 'in entry 4'):
            log.append_batch('other:n', ['x', 'y'], nonce=7)
        with raises(coalition.MosaikError, 'send the first 128'):
            log.append_batch('other:n', [''] * 129)
        with raises(coalition.MosaikError, 'append this one alone'):
            log.append_batch('advisory', ['x'])
        command = ('chronicle', 'append', up.file, '--key', up.key, '--lines', '--nonce', '1')
        text = '\ufeff' + ''.join(f'line {i}\r\n' for i in range(130))
        assert lines(*command[1:], 'other:line', text) == [{'seq': 5, 'last': 132}, {'seq': 133, 'last': 134}]
        refused(1, 'in entry 5; if lines 1 to 128 are there, go on from line 129 with --nonce 129', *command, *WAIT, 'other:line', text)
        refused(2, 'line 2', *command, 'other:line', 'short\n' + 'x' * 8000)
        refused(2, 'only other:TAG', *command, 'advisory', 'x')
        until(lambda: log.verify()['size'] == 134, 'a checkpoint')
        listed = lines('list', up.file)
        assert listed == log.entries() == lines('tail', up.file, '--oldest', '-n', '134')
        assert [e['value'] for e in listed[1:]] == ['a', 'b', '{"c": 1}', *(f'line {i}' for i in range(130))]
        proof = write('batches', 'proof', log.prove(3))
        assert log.verify(proofs=[proof])['verdict'] == 'ok'
    entry = facts('chronicle', 'check', up.file, proof)
    assert entry == listed[2] and (entry['author'], entry['author_nonce'], entry['batched']) == (author, 6, True)


def gated(_):
    """HTTP serves no file of a log whose readers are gated"""
    os.mkdir('gated')
    with Running('gated', write('gated', 'x.toml', GATED.replace('[atlas]', '[chronicle]')), '--http') as up:
        until(lambda: b'chronicle_entries' in fetch(up, '/metrics')[1], 'the driver')
        with raises(urllib.error.HTTPError, '404'):
            fetch(up, '/chronicle/size')


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    os.chdir(folder)
    with Running(folder, example(folder, 'chronicle'), '--http') as running:
        sys.exit(1 if play([appends, challenges, proves, survives, foreign, convicts, rotates, continues, batches, gated],
                           running) else 0)
