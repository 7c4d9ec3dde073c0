"""The rules of accounts, on one replica in this process. With the argument `module`, they also run as a WebAssembly module."""
import collections
import contextlib
import dataclasses
import random
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Annotated, Any, Optional

from build_bed import build, use_python
from club import Club, Content, Page
from coalition.organism import Id, Map, OrderedMap, Organism, Peer, Refusal, Replica, Since, Stream, command
from coalition.organism.accounts import Accounts, GrantId, OwnAccount, Purpose
from tap import note, play

MINUTE, DAY = 60_000, 86_400_000
peer = Replica.peer
module: Optional[str] = None


@contextlib.contextmanager
def refused(words: str, kind: type[Exception] = Refusal) -> Iterator[None]:
    try:
        yield
    except kind as e:
        assert words in str(e), e
    else:
        raise AssertionError(f'not refused with "{words}"')


class World:
    """world.ann is the client with the key `ann`. Ann and Eve have accounts, and may invite."""

    def __init__(self, is_open: bool = False) -> None:
        self.replica = Replica(Club, Content(is_open), module=module)
        self.anns, self.eves = self.enter('ann'), self.enter('eve')

    def __getattr__(self, name: str) -> Club:
        return self.replica.client(name)

    def enter(self, device: str, inviter: str = 'operator') -> str:
        getattr(self, inviter).invite(peer(f'for {device}'))
        getattr(self, f'for {device}').use_invitation(peer(device))
        return getattr(self, device).join(device.title(), device, peer(f'for {device}'))

    def add(self, old: str, new: str) -> None:
        getattr(self, old).link_device(peer('link'))
        self.link.use_link(peer(new))
        getattr(self, new).accept_link(peer('link'), getattr(self, old).whoami(), new)

    def print_key(self, device: str, paper: str) -> None:
        getattr(self, device).propose_recovery_key(peer(paper))
        getattr(self, paper).confirm_recovery_key(getattr(self, device).whoami())

    def recover(self, paper: str, device: str, keep_others: bool = False) -> None:
        getattr(self, device).recover(getattr(self, paper).use_recovery_key(peer(device)), device, keep_others)

    def admits(self, *names: str) -> list[bool]:
        return [peer(name) in self.operator.account_keys for name in names]


def built() -> None:
    """the module is built"""
    global module
    use_python()
    module = build(Path(__file__).with_name('club.py'), '-o', 'club.wasm')['file']


def inviting() -> None:
    """only the operator and whom the author allows may invite, within the caps"""
    w = World()
    w.enter('bob', inviter='ann')
    for sender, words in (w.bob, 'may not invite'), (w.stranger, 'not a device'), (w.member, 'not a device'):
        with refused(words):
            sender.invite(peer('i'))
    for days in 0, 91:
        with refused('days'):
            w.ann.invite(peer('i'), days=days)
    with refused('note'):
        w.ann.invite(peer('i'), 'é' * 51)
    for n in range(3):
        w.ann.invite(peer(f'i{n}'))
    with refused('withdraw one first'):
        w.ann.invite(peer('i'))
    with refused('in use'):
        w.eve.invite(peer('i0'))
    for n in range(256):
        w.operator.invite(peer(f'o{n}'), 'x' * 100)
    with refused('withdraw one first, or after a handover'):
        w.operator.invite(peer('i'))
    assert [len(client.my_invitations()) for client in (w.ann, w.eve, w.operator, w.stranger)] == [3, 0, 256, 0]
    w.i0.use_invitation(peer('cat'))
    w.ann.step_down()
    with refused('may no longer invite'):
        w.cat.join('Cat', 'phone', peer('i0'))


def defaults() -> None:
    """by default no account invites, and nobody joins without an invitation"""
    class Plain(Organism, Accounts):
        pass
    client = Replica(Plain).client
    with refused('you need one'):
        client('ann').join('Ann', 'laptop')
    client('operator').invite(peer('i'))
    client('i').use_invitation(peer('ann'))
    client('ann').join('Ann', 'laptop', peer('i'))
    with refused('may not invite'):
        client('ann').invite(peer('j'))


def once() -> None:
    """an invitation works once, for the device that it has named last, and a refused join leaves it unused"""
    w = World()
    w.ann.invite(peer('i'))
    assert (w.i.my_offers().invitation.name, w.i.my_offers().invitation.device_name) == ('Ann', '')
    with refused('has not named'):
        w.host.join('Host', 'server', peer('i'))  # it has read the key in the log
    with refused('whoever made the link'):
        w.i.use_invitation(peer('i'))
    for device in 'bob', 'cat':
        w.i.use_invitation(peer(device))
    assert w.admits('i', 'bob', 'cat') == [True, False, True]
    with refused('has not named'):
        w.bob.join('Bob', 'phone', peer('i'))
    for name, device, words in ('nobody', 'phone', 'choose another'), ('', 'phone', 'name'), ('Cat', 'x' * 101, 'device_name'):
        with refused(words):
            w.cat.join(name, device, peer('i'))
    with refused('not a device'):
        w.i.post('an invitation is no account')
    assert w.cat.join('Cat', 'phone', peer('i')) not in (peer('cat'), w.anns, w.eves)
    with refused('was used'):
        w.i.use_invitation(peer('bob'))
    assert w.admits('i', 'bob', 'cat') == [False, False, True]


def withdrawing() -> None:
    """an invitation is withdrawn only by its account or the operator, and a link only by its account"""
    w = World()
    for name in 'ij':
        w.ann.invite(peer(name))
    w.ann.link_device(peer('link'))
    with refused('no unused one'):
        w.eve.withdraw_invitation(peer('i'))
    with refused('no unused one'):
        w.eve.withdraw_link(peer('link'))
    w.ann.withdraw_invitation(peer('i'))
    w.operator.withdraw_invitation(peer('j'))
    w.ann.withdraw_link(peer('link'))
    assert not any(w.admits('i', 'j', 'link'))


def expiry() -> None:
    """what has expired is refused and deleted, also many at once, beside the author's timers"""
    w = World()
    for n in range(200):
        w.operator.invite(peer(f'i{n}'), days=1)
    for n in range(5):
        w.replica.advance(1)
        w.ann.link_device(peer(f'l{n}'))
    assert w.admits('l0', 'l1', 'l4') == [False, True, True]
    w.l4.use_link(peer('phone'))
    w.ann.alarm('mine')
    w.replica.advance(10 * MINUTE - 1)
    assert w.admits('l3', 'l4', 'phone') == [False, True, True] and list(w.ann.alarms) == ['mine']
    w.replica.advance(1)
    assert w.admits('l4', 'phone') == [False, False]
    w.print_key('ann', 'paper')
    w.replica.advance(DAY - 15 * MINUTE)
    w.paper.use_recovery_key(peer('phone'))
    w.replica.advance(15 * MINUTE)
    with refused('none has begun'):
        w.phone.recover(w.anns, 'phone')
    late = next(f'i{n}' for n in range(200) if w.admits(f'i{n}')[0])  # the timer has not reached it
    assert getattr(w, late).my_offers().invitation is None
    with refused('has expired'):
        getattr(w, late).use_invitation(peer('bob'))
    for _ in range(7):
        w.replica.advance(1)
    assert len(w.ann.account_grants) == 0 and len(w.ann.account_keys) == 3


def open_joining() -> None:
    """may_join() lets anybody join once, up to max_accounts"""
    w = World(is_open=True)
    with refused('already belongs'):
        w.ann.join('Again', 'laptop')
    assert len({getattr(w, f'u{n}').join('Same', 'same') for n in range(10)}) == 10
    with refused('full'):
        w.late.join('Late', 'phone')


def consent() -> None:
    """naming another's key neither attaches it nor keeps it from joining, being linked or recovering"""
    w = World()
    w.print_key('ann', 'paper')
    for victim in 'bob', 'paper', 'phone':
        w.eve.invite(peer(victim))
        w.eve.link_device(peer(victim))
        w.eve.propose_recovery_key(peer(victim))
    w.eve.link_device(peer('trap'))
    w.trap.use_link(peer('phone'))
    assert w.phone.my_account() is None and w.phone.my_offers().recovers is None and w.eve.my_account().account.recovery_key is None
    w.enter('bob')
    w.add('ann', 'phone')
    w.recover('paper', 'tablet', keep_others=True)
    assert w.phone.whoami() == w.tablet.whoami() == w.anns != w.bob.whoami()


def linking() -> None:
    """a link adds one device, which it has named, to the account that this device names; it moves nobody"""
    w = World()
    w.ann.link_device(peer('link'))
    with refused('has not named'):
        w.host.accept_link(peer('link'), w.anns, 'server')
    with refused('invitation: it was used'):
        w.link.use_invitation(peer('phone'))
    w.link.use_link(peer('eve'))
    with refused('already belongs'):
        w.eve.accept_link(peer('link'), w.anns, 'laptop')
    w.replica.advance(10 * MINUTE)
    w.eve.link_device(peer('link'))  # the same key, from the log
    w.link.use_link(peer('phone'))
    with refused('link: it was used'):
        w.phone.accept_link(peer('link'), w.anns, 'phone')
    w.eve.withdraw_link(peer('link'))
    for device in 'phone', 'tablet':
        w.add('ann', device)
        assert w.admits('link') == [False]
    with refused('remove one first'):
        w.add('ann', 'fourth')
    assert [device.name for device in w.phone.my_account().account.devices] == ['ann', 'phone', 'tablet']


def removing() -> None:
    """a removed device loses the account and all that it has prepared; no other account can remove it"""
    w = World()
    with refused('only way'):
        w.ann.remove_device(peer('ann'))
    w.add('ann', 'phone')
    w.print_key('ann', 'paper')
    w.ann.note('mine')
    w.ann.invite(peer('ann'))  # each of these would keep a key in the ACL
    w.ann.link_device(peer('spare'))
    w.spare.use_link(peer('second'))
    w.print_key('ann', 'forged')
    w.phone.invite(peer('kept'))
    with refused('has none with this key'):
        w.eve.remove_device(peer('ann'))
    w.phone.remove_device(peer('ann'))
    assert w.admits('ann', 'spare', 'second', 'forged', 'kept', 'paper') == [False] * 4 + [True] * 2
    for call in w.ann.own_notes, w.ann.own_diary, w.ann.own_by_author, w.ann.cancel_recovery_key, lambda: w.ann.post('x'):
        with refused('not a device'):
            call()
    assert w.phone.own_notes().entries[0].value == 'mine' and w.ann.my_account() is None


def thief() -> None:
    """a thief with one device cannot replace the printed key, and recovery undoes all that they did"""
    w = World()
    w.print_key('ann', 'paper')
    w.add('ann', 'stolen')
    w.stolen.remove_device(peer('ann'))
    w.add('stolen', 'second')
    w.add('stolen', 'third')
    w.stolen.link_device(peer('spare'))
    w.stolen.invite(peer('friend'))
    w.print_key('stolen', 'forged')
    w.print_key('eve', 'eves paper')
    w.replica.advance(MINUTE)
    for call in lambda: w.forged.use_recovery_key(peer('stolen')), lambda: w.stolen.approve_recovery_key(peer('forged')):
        with refused('recovers no account'):
            call()
    with refused('not waiting'):
        getattr(w, 'eves paper').approve_recovery_key(peer('forged'))
    w.paper.use_recovery_key(peer('new'))
    for device in w.stolen, w.host:
        with refused('none has begun'):
            device.recover(w.anns, 'first')
    w.new.recover(w.anns, 'new')
    assert not any(w.admits('stolen', 'second', 'third', 'spare', 'friend', 'forged'))
    with refused('none has begun'):
        w.new.recover(w.anns, 'new')
    w.replica.advance(8 * DAY)
    w.add('new', 'phone')
    w.recover('paper', 'phone')  # on a device of the account
    assert [device.name for device in w.phone.my_account().account.devices] == ['phone']
    with refused('already belongs'):
        w.recover('paper', 'eve')
    assert w.phone.whoami() == w.anns


def replacing() -> None:
    """a new recovery key needs its own consent, and then a week or the old key"""
    w = World()
    w.print_key('ann', 'first')
    w.ann.propose_recovery_key(peer('second'))
    with refused('not waiting'):
        w.first.approve_recovery_key(peer('second'))
    with refused('no device has proposed'):
        w.second.confirm_recovery_key(w.eves)
    w.replica.advance(8 * DAY)
    assert w.admits('first', 'second') == [True, False]
    w.print_key('ann', 'second')
    w.replica.advance(7 * DAY - 1)
    assert w.ann.my_account().new_recovery_key.key == peer('second') and w.first.use_recovery_key(peer('late')) == w.anns
    w.replica.advance(1)
    assert w.admits('first', 'late') == [False, False]
    w.print_key('ann', 'third')
    w.second.approve_recovery_key(peer('third'))
    assert w.admits('second') == [False] and w.third.my_offers().recovers == w.anns
    for stop in w.ann.cancel_recovery_key, lambda: w.recover('third', 'ann', keep_others=True), lambda: w.print_key('ann', 'fifth'):
        w.print_key('ann', 'fourth')
        stop()
        assert w.admits('fourth') == [False]
    for key in 'eve', 'third':
        with refused('a device or a recovery key already'):
            w.print_key('eve', key)
    for key in 'third', 'fifth':
        w.eve.link_device(peer(f'for {key}'))
        getattr(w, f'for {key}').use_link(peer(key))
        with refused('cannot be a device'):
            getattr(w, key).accept_link(peer(f'for {key}'), w.eves, 'paper')


def closing() -> None:
    """close_account() leaves no key of the account"""
    w = World()
    w.print_key('ann', 'paper')
    w.ann.invite(peer('i'))
    with refused('none with this id'):
        w.operator.expel('00' * 32)
    w.operator.expel(w.anns)
    assert list(w.eve.account_keys) == [peer('eve')]


def own_entries() -> None:
    """own_NAME gives an account its entries in pages, and none of another's"""
    w = World()
    for client in w.ann, w.eve:
        for first in range(0, 2100, 300):
            client.write(first, 300, '')
        client.post(client.whoami())
    w.ann.note('mine')
    w.ann.write(2100, 3, 'x' * 30_000)
    pages = [w.ann.own_diary()]
    while pages[-1].more:
        pages.append(w.ann.own_diary(pages[-1].entries[-1].key))
    assert [entry.key for page in pages for entry in page.entries] == [Page(w.anns, n) for n in range(2103)] and len(pages) == 5
    for client, other in (w.ann, w.eves), (w.eve, w.anns):
        assert {entry.key.account for entry in client.own_diary(Page(other, 0)).entries} <= {client.whoami()}
        assert [entry.value for entry in client.own_by_author().entries] == [client.whoami()]
    assert w.eve.own_notes().entries == w.eve.own_notes(w.anns).entries == w.ann.own_notes(w.anns).entries == ()


def mistakes() -> None:
    """a mistake in the class says what to change"""
    def made(*bases: type, hints: Any = None, **members: Any) -> None:
        type('Made', bases or (Accounts, Organism), {'__annotations__': hints or {}, **members})
    with refused('write class Made(Accounts, Organism)', TypeError):
        made(Organism, hints={'notes': Annotated[Map[Id, str], OwnAccount]})
    for hint, words in (Map[Peer, str], 'is an Id'), (Map[Page, str], 'is an Id'), (OrderedMap[str, str], 'is an Id'), (Stream[str], 'goes on'):
        with refused(words, TypeError):
            made(hints={'notes': Annotated[hint, OwnAccount]})
    with refused('another name', TypeError):
        made(hints={'notes': Annotated[Map[Id, str], OwnAccount]}, own_notes=lambda self: None)
    for clash in {'hints': {'accounts': Map[str, str]}}, {'join': Club.join}, {'account': 1}:
        with refused('Accounts uses this name', TypeError):
            made(**clash)
    with refused('put that class first', TypeError):
        made(Accounts, type('Policy', (), {'may_invite': lambda self, account: False}), Organism)


def added_later() -> None:
    """a revision adds the mixin, and the older calls and maps keep their numbers"""
    class Old(Organism, type='shop'):
        stock: Map[str, int]

        @command
        def put(self, name: str) -> None:
            self.stock[name] = 1

    class New(Accounts, Organism, type='shop', revision=1):
        accounts_since = 1
        stock: Map[str, int]
        carts: Annotated[Map[Id, str], OwnAccount, Since(1)]
        put = Old.put

    old, new = Replica(Old), Replica(New, revision=0)
    for replica in old, new:
        replica.client().put('tea')
    assert old.state_hash() == new.state_hash()
    with refused('revision', Exception):
        new.client('operator').invite(peer('i'))
    new.upgrade()
    new.client('operator').invite(peer('i'))
    new.client('i').use_invitation(peer('ann'))
    new.client('ann').join('Ann', 'laptop', peer('i'))
    assert new.client('ann').own_carts().entries == ()


# --- random commands -------------------------------------------------------------------------------

NAMES = [f'k{n}' for n in range(24)]
NAME_OF = {peer(name): name for name in (*NAMES, 'operator')}


def random_step(chance: random.Random, club: Club) -> tuple[str, str, tuple[Any, ...]]:
    """Mostly a step that the state invites; then its sender or an argument may be replaced."""
    def key() -> str:
        return peer(chance.choice(NAMES))
    accounts, uses = dict(club.accounts), dict(club.account_keys)
    steps: list[tuple[str, str, tuple[Any, ...]]] = [(peer('operator'), 'invite', (key(), '', 1))]
    for account in accounts.values():
        if account.devices:
            device, other = (chance.choice(account.devices).key for _ in range(2))
            steps.append((device, *chance.choice([
                ('invite', (key(), '', 1)), ('link_device', (key(),)), ('link_device', (key(),)), ('remove_device', (other,)),
                ('propose_recovery_key', (key(),)), ('propose_recovery_key', (key(),)), ('cancel_recovery_key', ()), ('note', (device,))])))
    steps += [(holder, 'use_recovery_key', (key(),)) for holder, use in uses.items() if use.recovers and chance.random() < .3]
    for which, grant in club.account_grants.items():
        if which.purpose is Purpose.INVITATION:
            steps.append(chance.choice([(which.key, 'use_invitation', (key(),)), (grant.device or key(), 'join', ('n', 'd', which.key)),
                                        (grant.made_by, 'withdraw_invitation', (which.key,))]))
        elif which.purpose is Purpose.LINK:
            steps += 2 * [chance.choice([(which.key, 'use_link', (key(),)), (grant.made_by, 'withdraw_link', (which.key,)),
                                         *3 * [(grant.device, 'accept_link', (which.key, grant.account, 'd'))] * bool(grant.device)])]
        elif which.purpose is Purpose.RECOVERY:
            steps.append((grant.device, 'recover', (grant.account, 'd', chance.random() < .5)))
        else:
            steps.append((accounts[grant.account].recovery_key, 'approve_recovery_key', (which.key,)) if grant.confirmed else
                         (which.key, 'confirm_recovery_key', (grant.account,)))
    sender, name, arguments = chance.choice(steps)
    if chance.random() < .2:
        arguments = tuple(key() if a in NAME_OF else chance.choice(list(accounts)) if a in accounts else a for a in arguments)
    return NAME_OF[key() if chance.random() < .2 else sender], name, arguments


def check_state(club: Club) -> None:
    """The ACL's map has exactly the keys that something names, and the caps hold."""
    devices = [(device.key, id) for id, account in club.accounts.items() for device in account.devices]
    papers = [(account.recovery_key, id) for id, account in club.accounts.items() if account.recovery_key]
    named = collections.Counter(key for which, grant in club.account_grants.items() for key in (which.key, grant.device) if key)
    assert len(dict(devices + papers)) == len(devices + papers)
    assert {key: dataclasses.astuple(use) for key, use in club.account_keys.items()} == {
        key: (dict(devices).get(key), dict(papers).get(key), named[key]) for key in {*dict(devices + papers), *named}}
    assert all((account.devices or account.recovery_key) and len(account.devices) <= 3 for account in club.accounts.values())
    for (account, purpose), count in collections.Counter((g.account, w.purpose) for w, g in club.account_grants.items()).items():
        assert account not in club.accounts or count <= {Purpose.INVITATION: 3, Purpose.LINK: 4}.get(purpose, 1)
    for grant in club.account_grants.values():
        assert grant.account not in club.accounts or (grant.made_by, grant.account) in devices + papers


def check_step(sender: str, name: str, arguments: tuple[Any, ...], uses: dict[str, Any], grants: dict[GrantId, Any], club: Club) -> None:
    """Who may have gained or lost an account by this accepted command? uses and grants are from before it."""
    def device_of(state: Any, key: str) -> Optional[str]:
        return state[key].device_of if key in state else None
    for key in NAME_OF:
        before, after = device_of(uses, key), device_of(club.account_keys, key)
        if after and after != before:
            assert key == sender and before is None and name in ('join', 'accept_link', 'recover')
            spent = [which for which, grant in grants.items() if grant.device == key and which not in club.account_grants]
            assert any(which.purpose is Purpose.INVITATION if name == 'join' else grants[which].account == after for which in spent)
        if before and not after:
            assert (name, before) in (('remove_device', device_of(uses, sender)), ('recover', arguments[0]))
        if key in club.account_keys and club.account_keys[key].recovers and not (key in uses and uses[key].recovers):
            account = club.account_keys[key].recovers
            old = [holder for holder, use in uses.items() if use.recovers == account]
            assert (name, sender) == (('approve_recovery_key', old[0]) if old else ('confirm_recovery_key', key))


def random_run(seed: int, steps: int, path: Optional[str], accepted: collections.Counter[str]) -> tuple[list[Any], str]:
    replica, chance, outcomes = Replica(Club, module=path), random.Random(seed), []
    club = replica.client()
    for _ in range(steps):
        if chance.random() < .03:
            replica.advance(chance.choice([MINUTE, 10 * MINUTE, DAY, 7 * DAY]))
        sender, name, arguments = random_step(chance, club)
        uses, grants = dict(club.account_keys), dict(club.account_grants)
        try:
            outcomes.append(getattr(replica.client(sender), name)(*arguments))
            check_step(peer(sender), name, arguments, uses, grants, club)
            accepted[name] += 1
        except Refusal as e:
            outcomes.append(str(e))
        outcomes += [replica.client(sender).my_account(), replica.client(sender).my_offers()]
        check_state(club)
    outcomes.append([dict(getattr(club, name)) for name in ('accounts', 'account_keys', 'account_grants', 'notes')])
    for _ in range(3):
        replica.advance(7 * DAY)
    assert len(club.account_grants) == 0
    check_state(club)
    return outcomes, replica.state_hash()


def properties() -> None:
    """under random commands, a key gains or loses an account only with the right consent, and nothing is left over"""
    accepted = collections.Counter[str]()
    hashes = [random_run(seed, 300, None, accepted)[1] for seed in range(6)]
    note(str(dict(accepted)))
    assert len(accepted) == 16, accepted
    # Running committees depend on these rules, so a released hash must never change.
    assert hashes[0] == '6568fc107f64a632ff29f2d10adc265d3a312bd89d690d47f6b7a731b72958a0', hashes[0]


def same_results() -> None:
    """the module and the native rules give the same answers, refusals and maps"""
    for seed in range(3):
        assert random_run(seed, 300, module, collections.Counter())[0] == random_run(seed, 300, None, collections.Counter())[0]


RULES = [inviting, once, withdrawing, expiry, open_joining, consent, linking, removing, thief, replacing, closing, own_entries]
if __name__ == '__main__':
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        sys.exit(play([built, *RULES, same_results], go_on=False) if 'module' in sys.argv else
                 play([*RULES, defaults, mistakes, added_later, properties]))
