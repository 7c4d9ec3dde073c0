#!/usr/bin/env python3
"""Three agents work while three hosts and their gateways sleep, crash and return, and one member is removed.

  OFFLINE_SEEDS=1-8 live_queue_seeded.py COALITION

A seed fixes the choices, but not the processes' timing. Each change carries a token, which is counted on the board and
in the mail at the end. Speaks TAP.
"""
import collections
import contextlib
import dataclasses
import itertools
import json
import os
import random
import re
import signal
import sys
import time

from door_bed import door_pid
from queue_bed import client, crash_gateway, drained, entries, is_open, news, pages, set_mandate
from tap import PATIENCE, note, play, until
from team_bed import running_team

AGENTS, ROUNDS, REMOVAL_ROUND = ('ann', 'bob', 'cat'), 4, 2
TOKEN = re.compile(r'token-[a-z]+-\d+')


@dataclasses.dataclass
class Change:
    token: str
    answer: dict
    forbidden: bool = False  # its member was removed, or its task was changed, before it was first sent


class Agent:
    def __init__(self, world, name):
        self.world, self.name = world, name
        self.door = world.team.stack.enter_context(client(world.team, name, 1))
        self.changes, self.posted, self.held, self.sleeper = [], [], [], None
        self.numbers = itertools.count()

    def choose(self):
        pick, token = self.world.random.choice, f'token-{self.name}-{next(self.numbers)}'
        calls = [('post_task', {'text': token}), ('say', {'text': token}), ('say', {'text': token, 'to': 'admin', 'private': True}),
                 ('update_task', {'task': pick(self.world.shared + self.posted), 'note': token})]
        if self.posted:
            calls += [('post_task', {'text': token, 'after': [pick(self.posted)]})]
            calls += [('update_task', {'task': pick(self.posted), 'tags': [token]})] * 2
        if self.held:
            calls += [('finish_task', {'task': self.held[0], 'result': token, 'outcome': outcome}) for outcome in ('done', 'give_back')]
        return token, *pick(calls)

    def work(self, meanwhile=lambda: None):
        token, tool, arguments = self.choose()
        request = self.door.send(self.door.calling(tool, arguments))
        meanwhile()
        while (message := self.door.receive()).get('id') != request['id']:
            continue
        answer = message['result']['structuredContent']
        self.changes.append(Change(token, answer))
        assert 'error' not in answer or answer['error']['code'] in ('stale', 'not_found', 'starting'), (tool, arguments, answer)
        if tool == 'post_task' and 'error' not in answer:
            self.posted.append(answer['task'])
        if tool == 'finish_task' and answer.get('error', {}).get('code') != 'starting':
            self.held.pop(0)

    def take(self):
        answer = self.door.value('take_task', tags=['shared'], minutes=480)
        assert 'queued' not in answer, answer
        if 'error' not in answer and answer['task'] not in self.held:
            assert not any(answer['task'] in other.held for other in self.world.agents), f'{answer["task"]} is held twice'
            self.held.append(answer['task'])

    def sleep(self):
        self.sleeper = until(lambda: door_pid(self.world.team.folder / self.name), 'a gateway')
        os.kill(self.sleeper, signal.SIGSTOP)
        until(lambda: process_state(self.sleeper) == 'T', 'the gateway to stop')

    def wake(self):
        if self.sleeper:
            os.kill(self.sleeper, signal.SIGCONT)
        self.sleeper = None

    def unsent(self):
        """The queued changes for which no command has left, with their entries."""
        by_id = {change.answer.get('change'): change for change in self.changes}
        return [(by_id[entry['change']], entry) for entry in entries(self.world.team, self.name).values()
                if is_open(entry) and 'record' not in entry]

    def deliver_and_crash(self):
        """Wakes the gateway, and kills it either as it sends an entry, or before its deletions have reached the disk."""
        team, pid, deadline = self.world.team, self.sleeper, time.monotonic() + PATIENCE
        early = self.world.random.random() < 0.5
        targets, sent = {entry['change'] for _, entry in self.unsent()[self.world.random.randrange(2):]}, {}
        self.wake()
        while queue := {path: entry for path, entry in entries(team, self.name).items() if is_open(entry) and entry['change'] in targets}:
            sent |= {path: entry for path, entry in queue.items() if 'record' in entry}
            if sent and early:
                break
            assert time.monotonic() < deadline, queue
            time.sleep(0.001)
        if sent:
            self.sleep()
            for path, entry in sent.items():
                if not path.exists():
                    path.write_text(json.dumps(entry))
            crash_gateway(team, self.name, pid)
            self.sleeper = None
            self.world.counts['outcomes lost'] += len(sent)
            self.door.value('overview')


def process_state(pid):
    with open(f'/proc/{pid}/stat', encoding='utf-8') as file:
        return file.read().rpartition(')')[2].split()[0]


class World:
    def __init__(self, team, seed):
        self.team, self.random, self.counts = team, random.Random(seed), collections.Counter()
        self.hosts = [team.founder, team.host('two'), team.host('three')]
        team.founder.says('has taken trust')
        team.ask('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'admin', '--yes', '--timeout', PATIENCE)
        set_mandate(team, 'admin', offline=False)
        for name in AGENTS:
            team.join(name)
            set_mandate(team, name)
        self.admin = team.stack.enter_context(client(team, 'admin', PATIENCE))
        self.shared = [self.admin.tool('post_task', text=f'Shared {i}', tags=['shared'])['task'] for i in range(12)]
        self.agents = [Agent(self, name) for name in AGENTS]
        self.members, self.asleep, self.crashed = list(self.agents), [], []
        team.stack.callback(self.wake_all)

    def wake_all(self):
        for host in self.asleep:
            host.process.send_signal(signal.SIGCONT)
        self.asleep = []
        for agent in self.agents:
            agent.wake()

    def lose_hosts(self):
        for host in self.random.sample(self.hosts, self.random.choice((2, 3))):
            if self.random.random() < 0.5:
                host.process.send_signal(signal.SIGSTOP)
                self.asleep.append(host)
            else:
                host.kill()
                self.crashed.append(host)

    def return_hosts(self):
        for host in self.asleep:
            host.process.send_signal(signal.SIGCONT)
        for host in self.crashed:
            host.start()
        self.asleep, self.crashed = [], []
        self.admin_does('say', text='The hosts are back')

    def admin_does(self, tool, **arguments):
        once = f'{self.random.random()}'
        return until(lambda: (answer := self.admin.value(tool, once=once, **arguments)).get('error', {}).get('code')
                     not in ('unreachable', 'unknown', 'starting') and answer, tool, 3 * PATIENCE)

    def interfere(self, agent):
        """Edits or cancels the tasks for which that agent has queued an edit or a result."""
        for change, entry in agent.unsent():
            task = entry['arguments']['task'] if entry['tool'] in ('update_task', 'finish_task') else None
            if entry['tool'] == 'finish_task':
                change.forbidden = 'error' not in self.admin_does('review_task', task=task, verdict='cancel')
            elif task and 'tags' in entry['arguments']:
                change.forbidden = 'error' not in self.admin_does('update_task', task=task, tags=[f'admin-{self.random.random():.6}'])

    def remove(self, agent):
        unsent = agent.unsent()
        assert unsent, 'the member has queued nothing'
        for change, _ in unsent:
            change.forbidden = True
        self.team.does('society', 'remove', 'team', agent.name, '--timeout', PATIENCE)
        self.members.remove(agent)
        agent.held.clear()

    def play_round(self, number):
        for agent in self.members:
            agent.take()
            agent.work()
        self.random.choice(self.members).work(meanwhile=self.lose_hosts)
        for agent in self.random.choices(self.members, k=6) + self.members * 3:
            crashes = self.random.random() < 0.1
            agent.work(meanwhile=lambda: crashes and crash_gateway(self.team, agent.name))  # noqa: B023
        self.random.choice(self.members).take()
        sleeper, *others = self.random.sample(self.members, len(self.members))
        for agent in self.members:
            agent.sleep()
        self.return_hosts()
        if number == REMOVAL_ROUND:
            self.remove(sleeper)
        else:
            self.interfere(sleeper)
        for agent in (*others, sleeper):
            agent.deliver_and_crash()
            if agent in self.members:
                agent.work()
        for agent in self.agents:
            drained(self.team, agent.name)

    def read(self, surface):
        return [item for page in pages(self.admin, 'read', surface=surface, limit=50) for item in page['items']]

    def find_tokens(self):
        """{token: its places on the board or in the mail}, and how often each is in a note about a conflict."""
        places, noted, timelines = collections.defaultdict(list), collections.Counter(), collections.defaultdict(list)
        for page in pages(self.admin, 'tasks', state='all'):
            for row in page['items']:
                if TOKEN.fullmatch(title := row['untrusted']['title']):
                    ref = self.admin.tool('tasks', task=row['task'])['ref']
                    places[title].append(('board', int(re.search(r'#(\d+)', ref)[1])))
        for item in self.read('board:timeline'):
            key, record = item['untrusted']['key'], item['untrusted']['value']
            timelines[key['task']].append((key['index'], record))
            text = record['kind']['Edited']['to']['tags'][0] if 'Edited' in record['kind'] else record['text']
            if isinstance(text, str) and TOKEN.fullmatch(text):
                places[text].append(('board', record['seq']))
            elif isinstance(text, str):
                noted.update(TOKEN.findall(text))
        for index, row in enumerate(news(self.admin)):
            if row['news'] == 'mail':
                places[row['untrusted']].append(('mail', index))
        return places, noted, timelines

    def check_claims(self, timelines):
        for task, records in timelines.items():
            holder = None
            for _, record in sorted(records, key=lambda pair: pair[0]):
                if 'Claimed' in record['kind']:
                    assert holder in (None, record['by']), f'{task} is held twice: {records}'
                    holder = record['by']
                elif 'Result' in record['kind'] or 'Outcome' in record['kind']:
                    assert 'Outcome' in record['kind'] or holder == record['by'], f'{task} has a result of another: {records}'
                    holder = None

    def check_agent(self, agent, places, noted):
        with client(self.team, agent.name, PATIENCE) as door:
            rows = news(door) if agent in self.members else door.value('wait', wait_s=0).get('items', [])
        told = {row['change']: row['news'] for row in rows if 'change' in row}
        kept = {row['change']: row for row in self.team.ask('agent', 'queue', agent.name)['items']}
        order = collections.defaultdict(list)
        for change in agent.changes:
            found, name = (len(places[change.token]), noted[change.token]), change.answer.get('change')
            fate = 'refused' if 'error' in change.answer else told.get(name, 'arrived' if name else 'sent at once')
            self.counts[fate] += 1
            if fate == 'undelivered':
                assert change.token in str(kept[name]['untrusted']), kept[name]
                assert agent not in self.members, kept[name]
            if fate == 'undelivered' and kept[name].get('may_have_arrived') and not change.forbidden:
                assert sum(found) <= 1, (change, found)
            else:
                assert found == {'arrived': (1, 0), 'sent at once': (1, 0), 'conflict': (0, 1)}.get(fate, (0, 0)), (change, fate, found)
            assert not change.forbidden or fate in ('conflict', 'undelivered'), (change, fate)
            for where, position in places[change.token]:
                order[where].append(position)
        assert all(positions == sorted(positions) for positions in order.values()), f'{agent.name}: out of order: {order}'

    def check(self):
        places, noted, timelines = self.find_tokens()
        self.check_claims(timelines)
        for agent in self.agents:
            self.check_agent(agent, places, noted)
        note(', '.join(f'{what}: {n}' for what, n in sorted(self.counts.items())))
        assert self.counts['arrived'] and self.counts['undelivered'] and self.counts['outcomes lost']


def case(seed):
    def run():
        with contextlib.ExitStack() as stack:
            world = World(stack.enter_context(running_team()), seed)
            for number in range(ROUNDS):
                world.play_round(number)
            world.check()
    run.__doc__ = f'seed {seed}: each change arrives once and in order or is reported, and no task is held twice'
    return run


first, _, last = os.environ.get('OFFLINE_SEEDS', '1').partition('-')
sys.exit(1 if play([case(seed) for seed in range(int(first), int(last or first) + 1)]) else 0)
