"""A validator's signer on the hosts of four owners, who replace them: live_hosts.py PROGRAM. Speaks TAP."""
import contextlib
import itertools
import re
import shlex
import shutil
from pathlib import Path

from four_hosts_bed import draft, four_hosts
from frame import main
from hosts_bed import Hosts, ask, must
from node_bed import fetch
from program import run
from remote_api import CHAIN, FORK_INFO, HEAD, vote_data
from shares import combine, held, share_file
from signer_bed import WAIT, served, sign
from tap import free_ports, until

FIRST = ['a', 'b', 'c', 'd']
VALIDATOR = f'threshold = 3\nscheme = "bls-aggregate-g2"\ntype_tag = "eth2-validator.v1"\nchain = "{CHAIN}"\n'
ED25519 = 'threshold = 3\nscheme = "frost-schnorr-ed25519"\n'
OPERATOR = '--key', 'operator.key'
OTHER_HEAD = '0x' + '77' * 32


def compose(name, content, contacts, head=''):
    Path('draft.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = "{name}"\n{head}[content]\ntype = "signer"\n'
                                  f'committee_size = 4\n{content}')
    must('compose', 'organism', name, 'draft.toml', *OPERATOR, '--public', '--hosts', *contacts, '-o', f'{name}.toml')


@contextlib.contextmanager
def owners(folder, content, coalition, writers=''):
    """The hosts start from keyless.toml. hosts.key is the key that they make, and vault.toml states it."""
    hosts = Hosts()
    with contextlib.chdir(folder):
        try:
            operator = ask('key', 'new', 'operator.key')['peer']
            hosts.contacts = []
            for host in FIRST:
                hosts.port[host] = free_ports(2)
                made = ask('host', 'init', f'127.0.0.1:{hosts.port[host]}', '--name', host, '--dir', host)
                hosts.peer[host] = made['peer']
                hosts.contacts.append(made['contact'])
            acl = f'acl = [{{ require = "peers", peers = {[operator, *(hosts.peer[host] for host in writers)]} }}]\n'
            compose('vault', content, hosts.contacts, acl if writers else '')
            file = shutil.copy('vault.toml', 'keyless.toml')
            if coalition:
                file = 'quay.toml'
                must('compose', 'coalition', 'quay', 'keyless.toml', '--module', 'atlas', *OPERATOR,
                     '--hosts', *hosts.contacts, '-o', file)
            for host in FIRST:
                must('host', 'configure', file, '--found', *hosts.place(host))
            hosts.start(*FIRST)
            hosts.key = ask('signer', 'create', 'vault.toml', *WAIT)['key']
            for host in FIRST:
                until(lambda host=host: any(Path(host).rglob('successor-*')), f'{host} to record the keyed signer')
            yield hosts
        finally:
            hosts.kill(*hosts.nodes)


def publish(host):
    shutil.rmtree('site', ignore_errors=True)
    must('handshake', host, '-o', 'site')


def agree(said, *hosts):
    """What the last of them is told."""
    return [run('host', 'agree', host, said.split()[-1], *WAIT) for host in hosts][-1]


def assert_done(told):
    assert told.status == 0 and 'done in every committee' in told.out, told


def proposal_at(host, said):
    return ask('host', 'agree', host, said.split()[-1], '--list')['proposals'][0]


def vote(url, key, target, head=HEAD):
    body = {'type': 'ATTESTATION', 'fork_info': FORK_INFO, 'attestation': vote_data(32 * target, head, target - 1, target)}
    return fetch(f'{url}/api/v1/eth2/sign/0x{key}', body)


def replace_with_a_kill(hosts, old, new, down, *others):
    """A resharing needs every member, so it is under way for as long as one is down."""
    hosts.kill(down)
    said = hosts.join(new, '--replaces', old)
    for host in (old, *others):
        run('host', 'agree', host, said.split()[-1], '--timeout', 1)
    until(lambda: 'and 3 take part' in proposal_at(others[0], said)['note'], 'three members to begin the resharing')
    assert not proposal_at(others[0], said)['ended'] and not proposal_at(old, said)['ended']
    until(lambda: 'the key is not reshared yet' in run('status', '-v', others[0]).out, 'status to say so')
    hosts.kill(others[0], old)
    hosts.start(others[0], down)
    until(lambda: all(proposal_at(host, said)['ended'] for host in (new, *others)), 'the resharing')
    assert_done(agree(said, others[0]))


def all_replaced(folder):
    """all four hosts are replaced and wiped: the key and its guard stay, and the old shares do not combine"""
    with owners(folder, VALIDATOR, coalition=True) as hosts:
        present, removed = list(FIRST), []
        secret = combine([held(host)[0] for host in 'abc'])
        assert secret == combine([held(host)[0] for host in 'bcd'])
        publish('a')
        with served('site', options=OPERATOR) as url:
            first = vote(url, hosts.key, 5)
        assert first[0] == 200, first
        for old, new in zip(FIRST, 'efgh'):
            present.remove(old)
            if old == 'b':
                replace_with_a_kill(hosts, old, new, *present)
            else:
                hosts.kill(old)
                said = hosts.join(new, '--replaces', old)
                assert 'The new host gets a share' in said, said
                assert_done(agree(said, *present))
            assert held(new), 'it is done, so the new host has a share'
            removed.append(held(old))
            shutil.rmtree(old)
            present.append(new)
            publish(present[0])
            if old == 'c':  # its twin has no majority any more
                hosts.kill('d')
                hosts.start('d')
                until(lambda: run('doctor', 'd').status == 0, 'the last first host to be healthy')
        until(lambda: all(len(held(host)) == 1 for host in present), 'the members to erase their old shares')
        assert combine([held(host)[0] for host in 'efg']) == secret
        assert all(removed)
        for three in itertools.combinations(removed, 3):
            assert secret not in map(combine, itertools.product(*three))
        hosts.kill('e')
        with served('site', options=OPERATOR) as url:
            refused = vote(url, hosts.key, 5, OTHER_HEAD)
            assert refused[0] == 412, refused
            assert vote(url, hosts.key, 5)[:2] == first[:2]  # a BLS signature is unique
            assert vote(url, hosts.key, 6)[0] == 200
        partial = must('host', 'remove', 'f', 'e', '--component', 'atlas', '--yes')
        assert 'does NOT cover vault' in must('host', 'agree', 'f', re.search('agree NODE (.*)', partial)[1], '--list')


def assert_refused(text, *words):
    told = run(*words)
    assert told.status == 1 and text in told.err, told


def half_replaced(folder):
    """a change that the key cannot follow is refused; doctor finds one of the twin alone, and its remedy works"""
    with owners(folder, ED25519, coalition=False) as hosts:
        publish('a')
        hosts.port['e'] = free_ports(2)
        joining = '--at', f'127.0.0.1:{hosts.port["e"]}', '--name', 'e', *hosts.place('e')
        assert_refused('without its key', 'host', 'join', 'keyless.toml', '--replaces', 'd', *joining)
        assert_refused('exactly 4 members', 'host', 'join', 'site', *joining)
        assert_refused('exactly 4 members', 'host', 'remove', 'a', 'd', '--yes')
        until(lambda: run('doctor', 'a').status == 0, 'doctor to pass')
        must('committee', 'keyless.toml', '--wait', *WAIT)

        # What a proposal did in release 0.6.0.
        new = f'{ask("key", "show", "e/node.key")["peer"]}@127.0.0.1:{hosts.port["e"]}'
        Path('e/node.toml').write_text(f'key = "node.key"\nlisten = "127.0.0.1:{hosts.port["e"]}"\ndir = "data"\n'
                                       'components = [{ file = "../keyless.toml" }]\n')
        Path('e/join.proposal').touch()
        hosts.start('e')
        hosts.kill('d')
        must('committee', 'keyless.toml', '--add', new, '--remove', hosts.peer['d'], *(f'--key={host}/node.key' for host in 'abc'), *WAIT)
        until(lambda: 'still has its seat and share' in run('doctor', 'a').out, 'doctor to find it')
        found = run('doctor', 'a')
        assert found.status == 1, found

        publish('a')
        remedy = re.search(r'`coalition (host join HANDSHAKE [^`]*)`', ' '.join(found.out.split()))[1]
        said = must(*remedy.replace('HANDSHAKE', 'site').split(), *joining)
        hosts.kill('e')
        hosts.start('e')
        assert_done(agree(said, 'a', 'b', 'c'))
        until(lambda: run('doctor', 'a').status == 0, 'doctor to pass again')
        hosts.kill('b')
        assert sign('site', b'saved', *OPERATOR)['key'] == hosts.key

        hosts.kill('c')
        until(lambda: 'it cannot sign: 2 running members have a share' in run('doctor', 'a').out, 'doctor to count the holders')
        for host in 'bc':
            share_file(host).unlink()
        hosts.start('b', 'c')
        until(lambda: re.search('problem .* a member has no share', run('doctor', 'a').out), 'doctor to miss the shares')


def all_needed(folder):
    """where all four sign, a host is replaced only if the ACL lets it deal its share"""
    with owners(folder, ED25519.replace('3', '4', 1), coalition=False, writers='d') as hosts:
        publish('a')
        assert_refused('does not let the host', 'host', 'join', 'site', '--replaces', 'c', '--at', '127.0.0.1', '--name', 'e', '--dir', 'e')
        said = hosts.join('e', '--replaces', 'd')
        assert 'it must keep running' in said, said
        assert_done(agree(said, *'abd'))
        hosts.kill('d')
        signed = sign('site', b'dealt', *OPERATOR)
        assert signed['key'] == hosts.key
        must('signer', 'verify', 'site', '--text', 'dealt', '--signature', signed['signature'])
        assert_refused('give a listed one with --key', 'signer', 'request', 'site', '--text', 'x', *WAIT)


def wrong_size(_folder):
    """a signer with more hosts than its committee_size makes no key, and doctor says why"""
    with four_hosts() as hosts:
        content = {'threshold': 2, 'scheme': 'frost-schnorr-ed25519', 'committee_size': 3}
        hosts.compose('organism', 'vault', draft('vault', 'signer', **content), '-o', 'vault.toml')
        hosts.run_all('vault.toml')
        assert 'needs exactly its `committee_size` of 3' in run('signer', 'create', 'vault.toml', '--timeout', 1).err
        until(lambda: any(f['verdict'] == 'problem' and 'can make no key' in f['what'] for f in hosts.findings('north')), 'the problem')


def retire_as_told(*command):
    """Runs the command, then the two that it prints, and then the first again."""
    told = run(*command)
    assert told.status == 1, told
    each, last = (shlex.split(line)[1:] for line in re.findall(r'  (coalition retire .*)', told.err))
    for host in 'abc':
        Path(f'{host}.sig').write_text(run(*(word.replace('NODE', host) for word in each[:-2])).out)
    must(*last[:-2], *(f'--signature={host}.sig' for host in 'abc'), '--yes')
    return ask(*command)


def rotation(folder):
    """under majority trust and after a replacement, `signer rotate` and `signer carry` print commands that work"""
    with owners(folder, ED25519, coalition=False) as hosts:
        def restart(*files, joins=()):
            hosts.kill(*'abce')
            for host in 'abce':
                must('host', 'configure', *files, '--found', '--force', *hosts.place(host), *(joins if host == 'e' else ()))
            hosts.start(*'abce')

        publish('a')
        assert_done(agree(hosts.join('e', '--replaces', 'd'), *'abd'))
        assert ask('signer', 'share', 'show', share_file('d'), '--key', 'd/node.key')['epochs'] == []
        rotate = 'signer', 'rotate', 'vault.toml', *OPERATOR, '--overlap', '1s'
        assert run(*rotate, '--timeout', 5).status == 3
        restart('vault.toml', 'vault.2.toml', joins=('--join', 'vault'))
        key = retire_as_told(*rotate, *WAIT)['key']
        assert sign('vault.2.toml', b'next', *OPERATOR)['key'] == key != hosts.key

        compose('moved', ED25519 + f'key = "{key}"\n', [*hosts.contacts[:3], f'e={hosts.peer["e"]}@127.0.0.1:{hosts.port["e"]}'])
        Path('vault.2.settings.toml').write_text('successor = "moved.toml"\n')
        restart('vault.2.toml', 'moved.toml')
        assert retire_as_told('signer', 'carry', 'vault.2.toml', 'moved.toml', *OPERATOR, *WAIT)['key'] == key
        assert sign('moved.toml', b'moved', *OPERATOR)['key'] == key


main(all_replaced, half_replaced, all_needed, wrong_size, rotation)
