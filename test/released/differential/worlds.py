"""Societies, boards, collections and an Atlas: how each is set up, and which effects are compared."""
import json
from collections import Counter

from tap import PATIENCE, free_port, until

from .compare import REF, Table
from .installation import WAIT, Installation
from .steps import Caller

AGENTS = 'ann', 'bob'
ADMIN = 'ann'  # from 0.5.0 on
OBSERVER = Caller('observer', 'mcp')  # its calls extend nobody's claim, and read nobody's news
TICK_MS = 2000  # a board takes a step of over 2.5 s for an outage, during which claims do not run out


def by_content(rows):
    return sorted(rows, key=lambda row: json.dumps(row.get('key', row) if isinstance(row, dict) else row, sort_keys=True))


class WithAgents(Installation):
    reach = ()  # the words by which a gateway finds its coalition

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.reached = Counter()  # the highest index of each surface in any answer

    def client(self, caller):
        worker = () if caller.worker is None else ('--worker', caller.worker)
        return self.connect(caller, *self.reach, '--home', self.root / caller.agent, *worker)

    def prepare(self, agent):
        mandate = self.root / agent / 'mandate.toml'
        if self.setting:
            mandate.write_text(f'compatibility = "{self.setting}"\n{mandate.read_text()}')
        peer = json.loads(self.run('key', 'show', f'{agent}/peer.key', '--json'))['peer']
        self.names.add(peer, agent)
        self.names.add(peer[:8], f'{agent}, short')
        self.names.add(peer[:40], f'{agent}, as an address')

    def schemas(self):
        tools = self.client(OBSERVER).request('tools/list')['result']['tools']
        return {tool['name'].removeprefix('coalition_'): tool['inputSchema'] for tool in tools}

    def shell_words(self, step, arguments):
        words = ['agent', 'do', self.root / step.caller.agent, step.name, '--json', *WAIT]
        words += [word for file in self.reach for word in ('--file', file)]
        words += [] if step.caller.worker is None else ['--worker', step.caller.worker]
        for name, value in arguments.items():
            for one in value if isinstance(value, list) else [value]:
                words += [] if one is False else [f'--{name}'] if one is True else [f'--{name}', one]
        return words

    def tool(self, step):
        arguments = self.names.resolve(step.arguments)
        if 'worktree' in arguments:
            arguments['worktree'] = str(self.directory(arguments['worktree']))
        if step.caller.via == 'mcp':
            return self.client(step.caller).call(step.name, **arguments)
        ran = self.attempt(*self.shell_words(step, arguments), place=step.caller.place)
        return ran.returncode, json.loads(ran.stdout or '{}')

    def learn(self, step, answer):
        if step.name == 'say' and 'ref' in answer:
            self.names.number('message', answer.get('mail', answer['ref']))
        for surface, index in REF.findall(json.dumps(answer)):
            self.reached[surface] = max(self.reached[surface], int(index))
        return answer

    def observe(self, tool, **arguments):
        """All items. The observer's copy of a surface may be behind, so it must first have what the agents have seen."""
        def page():
            failed, answer = self.client(OBSERVER).call(tool, **arguments)
            awaited = ('starting', 'unreachable') + (('not_found',) if 'key' in arguments else ())
            assert not failed or answer['error']['code'] in awaited, answer
            reached = self.reached[arguments.get('surface')]
            return not failed and (not reached or answer['more'] or int(REF.match(answer['next'])[2]) >= reached) and answer

        answer = until(page, 'the observer')
        return answer['items'] + (self.observe(tool, **arguments | {'after': answer['next']}) if answer['more'] else [])

    def hang_up(self, agent):
        """An event: the agent's MCP clients end."""
        self.disconnect(agent)


class Society(WithAgents):
    """The README's society. Its gateways keep running, since one that starts on demand ends after real seconds."""
    has_worked = False  # so claims may have lapsed

    def set_up(self):
        self.run('society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
        self.spawn('host', 'ready:', 'society', 'run', 'team')
        for name in *AGENTS, OBSERVER.agent:
            self.run('society', 'invite', 'team', '--name', name)
            self.run('agent', 'join', f'{name}.invite', '--yes', *WAIT)
            self.prepare(name)
            (self.root / name / 'outbox').mkdir(exist_ok=True)
            for file in 'report.txt', 'patch.diff':
                (self.root / name / 'outbox' / file).write_text(f'{file} of {name}\n')
            (self.root / name / 'outbox/shared.txt').write_text('Everybody has this file.\n')
            self.names.add(str(self.root / name / 'outbox/shared.txt'), f'shared file of {name}')
            self.start_gateway(name)
        if self.version >= (0, 5):
            self.run('society', 'admin', 'team', ADMIN, '--yes', *WAIT)
            until(lambda: self.observe('read', surface='board:admins', key=self.names.resolve(f'<{ADMIN}>')), 'the board to know the admin')
        self.names.add(str(self.root / 'team'), 'society')
        for name in AGENTS:
            self.names.add(str(self.root / name), f'home of {name}')

    def start_gateway(self, name):
        self.spawn(name, 'running', 'agent', 'run', name)

    def start(self):
        self.spawn('host', 'ready:', 'society', 'run', 'team')
        for name in *AGENTS, OBSERVER.agent:
            self.start_gateway(name)

    def restart_gateway(self, agent):
        """An event."""
        self.disconnect(agent)
        self.end(agent)
        self.start_gateway(agent)

    def sleep(self, minutes, how):
        """Also waits for the committees' clocks, which stand still until somebody reads. 0.3.0 dates a reservation by them."""
        super().sleep(minutes, how)
        woke_ms = self.wall_ms()

        def has_caught_up():
            self.advance(2)
            self.effects()
            components = json.loads(self.attempt('status', 'team/coalition.toml', '--json', *WAIT).stdout)['nodes'][0]['components']
            return all(c['time_ms'] > woke_ms for c in components if c['component'] in ('team.board', 'team.workspace'))

        until(has_caught_up, "the committees' clocks")

    def work(self, minutes):
        """An event: time passes while everything runs. Each call wakes the host, which then logs the time."""
        end_ms = self.wall_ms() + 60_000 * minutes
        while (began_ms := self.wall_ms()) < end_ms:
            self.observe('tasks', state='held')
            self.advance(max(0, began_ms + TICK_MS - self.wall_ms()) / 1000)
        self.has_worked = True

    def tool(self, step):
        """From 0.4.0 on, a worker's call renews its lapsed claim in the background. That call's own list shows the task
        before or after the renewal, by chance, so the second list is compared."""
        if self.has_worked and self.version >= (0, 4) and step.name in ('tasks', 'overview'):
            super().tool(step)
            self.advance(1)
            self.run('agent', 'status', step.caller.agent)
            self.settled_effects()
        return super().tool(step)

    def stir(self):
        """A gateway looks after its agent's claims and reservations once a second, and a request wakes it."""
        busy = self.seen and {*self.seen['holds'].values(), *(row['worker'] for row in self.seen['tasks'].values() if row['state'] == 'held')}
        if busy:
            self.advance(1)
            for name in sorted(busy):
                self.run('agent', 'status', name)

    def learn(self, step, answer):
        if step.name == 'read' and 'items' in answer and step.arguments['surface'] != 'workspace:mail' and 'history' not in step.arguments:
            answer['items'] = by_content(answer['items'])
        if step.name == 'overview' and 'you' in answer:  # these lists are in the order of random ids
            answer['team']['members'].sort(key=lambda member: member['name'])
            for owner in answer['you'], *answer['team']['members']:
                owner.get('tasks', []).sort(key=lambda task: str(self.names.normalize(task)))
        return super().learn(step, answer)

    def effects(self):
        tasks = self.names.normalize(self.observe('tasks', state='all'))
        holds, notes = ([row['untrusted'] for row in self.observe('read', surface=name, limit=50)] for name in ('workspace:holds', 'memory:notes'))
        return {'tasks': Table({row['task']: {key: row.get(key) for key in ('state', 'by', 'worker')} |
                                {key: row[key] for key in row.keys() & {'withheld'}} for row in tasks}),
                'holds': Table({row['key']: self.names.normalize(row['value']['holder']) for row in holds if row['value']['until_ms'] > self.wall_ms()}),
                'notes': Table({row['key']: row['value'] for row in notes}),
                **({'copies': Table(self.copies())} if self.version >= (0, 5) else {})}

    def copies(self):
        """Who has attached which file."""
        rows = [row['untrusted'] for row in self.observe('read', surface='workspace:artifacts', limit=50)]
        return {self.names.normalize('blake3:{artifact} of {owner}'.format(**row['key'])): row['value']['bytes'] for row in rows}


class Served(Installation):
    """Three members under `coalition up`."""

    def set_up(self):
        (self.root / 'file.toml').write_text(self.text)
        self.start()
        self.names.add(str(self.root / 'run/local.toml'), 'file')
        self.names.add(str(self.root / 'run/operator.key'), 'operator key')
        for name in AGENTS:
            self.names.add(json.loads(self.run('key', 'new', f'{name}.key', '--json'))['peer'], f'peer of {name}')
            self.names.add(str(self.root / f'{name}.key'), f'key of {name}')

    def start(self):
        self.spawn('up', '"event":"ready"', 'up', 'file.toml', '--dir', 'run', '--json')

    def look(self, *words):
        return self.names.normalize(json.loads(self.run(*self.names.resolve(words), '--json', *WAIT)))


class Atlas(Served):
    """All that 0.1.0 serves without a program of one's own."""
    text = ('schema_version = 1\ninstance_name = "differential"\n[atlas]\ninstance = "default"\n' +
            ''.join(f'[[lattice]]\nname = "chain-{n}"\nstable_id = "{str(n) * 64}"\n' for n in (1, 2)))

    def set_up(self):
        super().set_up()
        for name, text in ('first', self.text), ('renamed', self.text.replace('differential', 'other')), ('bad', 'colour = 1\n' + self.text):
            (self.root / f'{name}.toml').write_text(text)
            self.names.add(str(self.root / f'{name}.toml'), f'{name} file')

    def effects(self):
        return {'cards': self.look('atlas', 'list', '<file>')['cards']}


class Collections(Served):
    SHAPES = {'map': 'str>str', 'queue': 'str>str', 'vec': 'str', 'set': 'str', 'cell': 'str', 'once': 'str'}
    text = 'schema_version = 1\nkind = "organism"\nname = "store"\n' + ''.join(
        f'[[surface]]\nkind = "{shape}"\nname = "{shape}"\nlayout = "{layout}"\n' for shape, layout in SHAPES.items())

    def learn(self, step, answer):
        if step.name == 'collection lease grant' and answer:
            self.names.number('lease', str(answer[0]['id']))
        if step.name.startswith('collection lease') and answer and 'id' in answer[0]:
            answer[0]['id'] = str(answer[0]['id'])
        return answer

    def sleep(self, minutes, how):
        """A lease that ran out meanwhile gets about ten seconds more, which then pass."""
        def leases():
            self.advance(1)
            self.effects()  # the committee's clock stands still until somebody reads
            return json.loads(self.run('collection', 'lease', 'list', 'run/local.toml', 'store', '--json', *WAIT))['leases']

        def none_is_about_to_end():
            return all(lease['remaining_ms'] > 60_000 for lease in leases())

        # A lease starts at the clock reading after its grant, so a very new one would outlast the sleep.
        until(lambda: all(lease['remaining_ms'] < lease['ttl_ms'] for lease in leases()), 'the leases to start')
        super().sleep(minutes, how)
        self.run('put', 'run/local.toml', '--map', 'map', 'slept', f'{minutes} minutes', *WAIT)
        until(none_is_about_to_end, 'the leases to end', 2 * PATIENCE)

    def effects(self):
        return {'map': Table({row['key']: row['value'] for row in self.look('get', '<file>', '--map', 'map')['entries']})}


class Board(WithAgents, Served):
    """Agents outside a society, with a mandate that names only tools of 0.2.0."""
    text = 'schema_version = 1\nkind = "organism"\nname = "board"\n[content]\ntype = "board"\nlease = "30m"\n'
    MANDATE = '[may]\nsay = "99/h"\npost_task = "99/h"\ntake_task = "99/h"\nfinish_task = "99/h"\n'

    def set_up(self):
        super().set_up()
        self.reach = (self.root / 'run/local.toml',)
        for name in *AGENTS, OBSERVER.agent:
            self.run('agent', 'new', name, '-o', name)
            (self.root / name / 'mandate.toml').write_text(self.MANDATE)
            self.prepare(name)

    def client(self, caller):
        """In 0.2.0 the client is the gateway, and an agent has one at a time."""
        if caller not in self.clients:
            self.disconnect(caller.agent)
        return super().client(caller)

    def stop(self):
        self.disconnect()
        for name in *AGENTS, OBSERVER.agent:
            self.attempt('agent', 'stop', name)
        super().stop()

    def learn(self, step, answer):
        if step.name == 'post_task' and 'ref' in answer:
            self.names.number('post', answer['ref'])
        return super().learn(step, answer)

    def effects(self):
        self.observe('read', surface='board:traces', limit=1)
        rows = self.names.normalize([row['untrusted'] for row in self.observe('read', surface='board:tasks', limit=50)])
        return {'rows': by_content(rows)}
