"""Types that gain fields, variants and arguments, on one replica in this process."""
import enum
import sys
import unittest
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Optional, Union

from coalition import MosaikError, type_of
from coalition._library import after_call
from coalition.organism import AddedIn, Map, Organism, Refusal, Replica, Since, Stream, added, command, observe, query, u8, u64
from coalition.organism._hints import shape_of

sys.path.append(str(Path(__file__).resolve().parents[2] / 'lib/organism/test'))
import bank
import bank_first


@dataclass(frozen=True)
class Opened:
    by: str


@dataclass(frozen=True)
class Closed:
    why: Annotated[Optional[str], AddedIn(2)] = None


@dataclass(frozen=True)
class Moved:
    to: str


class Revisions(unittest.TestCase):
    def test_until_its_revision_the_new_class_has_the_old_state_and_refusals(self):
        old, new = Replica(bank_first.Bank), Replica(bank.Bank, revision=0)
        for replica, module in (old, bank_first), (new, bank):
            replica.client().deposit('ann', 5)
            replica.client().set_status('bob', module.Status.Closed)
        with_memo = type_of('Deposit{name:str,amount:u32,memo@1:?str}').encode({'name': 'ann', 'amount': 1, 'memo': 'x'})
        for index, data in (0, with_memo), (1, b'\1a\2'):
            for replica in old, new:
                with self.assertRaisesRegex(Refusal, '^command: the arguments do not fit its layout$'):
                    replica._test.send(bytes(32), 0, index, data)
        self.assertEqual(old.state_hash(), new.state_hash())
        new.upgrade()
        self.assertEqual(new.client().deposit('ann', 1, memo='x').recent, (bank.Payment(5), bank.Payment(1, 'x')))
        self.assertEqual(list(new.client().payments), [bank.Payment(5), bank.Payment(1, 'x')])

    def test_the_codec_that_rules_use_runs_no_work_that_an_agent_has_deferred(self):
        codec = type_of('Payment{amount:u32,memo@1:?str}')
        after_call.steps.append(self.fail)
        self.addCleanup(after_call.steps.clear)
        self.assertEqual(codec.decode(codec.encode({'amount': 1, 'memo': 'x'})), {'amount': 1, 'memo': 'x'})

    def test_a_rule_fails_if_it_stores_or_answers_something_too_early(self):
        class Early(Organism, revision=1):
            by_status: Map[bank.Status, bank.Payment]
            log: Stream[bank.Payment]

            @command
            def store(self, step: u8) -> None:
                if step == 0:
                    self.by_status[bank.Status.Open] = bank.Payment(1, 'x')
                elif step == 1:
                    self.log.append(bank.Payment(1, 'x'))
                elif bank.Status.Frozen not in self.by_status:
                    self.by_status[bank.Status.Frozen] = bank.Payment(1)

            @query
            def newest(self) -> bank.Status:
                return bank.Status.Frozen
        replica = Replica(Early, revision=0)
        client = replica.client()
        calls = [('memo', client.store, 0), ('memo', client.store, 1), ('Frozen', client.store, 2), ('Frozen', client.newest)]
        for name, call, *arguments in calls:
            with self.assertRaisesRegex(MosaikError, f'{name} came with revision 1, but is used at revision 0'):
                call(*arguments)
        self.assertEqual((len(client.by_status), len(client.log)), (0, 0))
        replica.upgrade()
        for _, call, *arguments in calls:
            call(*arguments)
        self.assertEqual((len(client.by_status), len(client.log)), (2, 1))

    def test_an_observer_sees_additions_from_the_revision_that_adopts_them(self):
        class Copy(Organism, revision=2):
            copies: Map[str, str]

            @observe('bank', 'accounts', adopts={1: 2})
            def account(self, name: str, account: bank.Account) -> None:
                self.copies[name] = f'{account.status.name} {account.recent[0].memo}'
        replica = Replica(Copy, revision=1)
        client, paid = replica.client(), (bank.Payment(1, 'x'),)
        client.account('ann', bank.Account(bank.Status.Open, paid, 1))
        with self.assertRaisesRegex(Refusal, 'does not fit'):
            client.account('bob', bank.Account(bank.Status.Frozen, paid, 1))
        replica.upgrade()
        client.account('cy', bank.Account(bank.Status.Frozen, paid, 1))
        self.assertEqual(client.copies, {'ann': 'Open None', 'cy': 'Frozen x'})


class Definitions(unittest.TestCase):
    def test_a_union_keeps_its_name_and_a_variant_can_gain_its_first_field(self):
        layout = shape_of(Optional[Union[Opened, Closed, Annotated[Moved, AddedIn(1)]]], 'it').layout
        self.assertEqual(layout, '?OpenedOrClosed(Opened=0{by:str},Closed=1{why@2:?str},Moved@1=2{to:str})')
        self.assertEqual(type_of(layout).encode('Closed'), b'\1\1')
        self.assertEqual(type_of(layout).decode(b'\1\1'), {'Closed': {'why': None}})

    def test_marks_in_the_content_keep_their_meaning_where_it_is_an_answer(self):
        @dataclass(frozen=True)
        class Terms:
            fee: u64 = 1
            cap: Annotated[u64, Since(1)] = 9

        class Shop(Organism, revision=1):
            content: Terms
            stock: Map[str, u64]

            @query
            def terms(self) -> Terms:
                return self.content
        self.assertEqual(Replica(Shop, revision=0).client().terms(), Terms())

    def test_since_on_a_field_leaves_the_layout_as_it_was_released(self):
        @dataclass(frozen=True)
        class Note:
            memo: Annotated[Optional[str], Since(1)]
            fee: Annotated[u64, Since(1)]
        self.assertEqual(shape_of(Note, 'it').layout, 'Note{memo:?str,fee:u64}')

    def test_mistakes_name_the_place_and_the_reason(self):
        @dataclass(frozen=True)
        class Required:
            n: u8
            fee: Annotated[u64, AddedIn(1)] = 0

        @dataclass(frozen=True)
        class Nested:
            payment: bank.Payment = bank.Payment(1)

        def define(revision, **hints):
            Replica(type('Mine', (Organism,), {'__annotations__': {'other': Map[u8, u8], **hints}}, revision=revision))
        for words, revision, hints in [
                ('Required.fee: older values lack it', 1, {'things': Map[str, Required]}),
                ('memo cannot be added: keys', 1, {'things': Map[bank.Payment, str]}),
                ('Mine.content: AddedIn.. does not apply here', 1, {'content': Nested}),
                ('the item of things: memo has since = 1; raise the revision', 0, {'things': Stream[bank.Payment]})]:
            with self.assertRaisesRegex(TypeError, words):
                define(revision, **hints)
        with self.assertRaisesRegex(TypeError, "has no 'BLUE'"):
            added('BLUE', since=1)(enum.Enum('Colour', 'RED'))

    def test_an_observer_must_say_when_it_adopts_additions(self):
        for words, adopts in ('gained Frozen .* `adopts`', None), ('raise the revision', {1: 2}), ('in order', {1: 1, 2: 0}):
            with self.assertRaisesRegex(TypeError, words):
                class Copy(Organism, revision=1):
                    seen: Map[u8, u8]

                    @observe('bank', 'accounts', adopts=adopts)
                    def account(self, name: str, account: bank.Account) -> None:
                        pass
                Replica(Copy)
