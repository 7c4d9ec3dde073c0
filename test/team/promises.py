"""Members do their work through this, and it remembers what they were told. It reads nothing of the hosts' state."""
import json
import time
from pathlib import Path
from typing import NamedTuple

from machines import Machine
from tap import PATIENCE, note, until


class Agent(NamedTuple):
    machine: Machine
    folder: str

    def call(self, *words):
        return self.machine.run('coalition', 'agent', 'do', self.folder, *words, '--json')


class Promises:
    def __init__(self, random):
        self.random = random
        self.tasks, self.imported, self.notes, self.files = {}, {}, {}, {}
        self.former = []  # agents whose membership has ended
        self.calls, self.failures, self.slowest = 0, 0, 0

    def do(self, agent, *words):
        """A call may fail, if repeating it soon succeeds."""
        def attempt():
            ran = agent.call(*words)
            if ran.status != 0 and ran.err not in errors:
                errors.add(ran.err)
                note(f'{agent.folder} repeats {words[0]}: {(ran.out or ran.err).strip()}')
            return ran.status == 0 and json.loads(ran.out)
        began, errors = time.monotonic(), set()
        answer = until(attempt, f'{words[0]} of {agent.folder}', PATIENCE)
        if (seconds := time.monotonic() - began) > 3:
            note(f'{agent.folder} waited {seconds:.0f} s for {words[0]}')
        self.calls, self.slowest = self.calls + 1, max(self.slowest, seconds)
        self.failures += bool(errors)
        return answer

    def act(self, agent, *words):
        return self.do(agent, *words, '--once', f'call-{self.calls}')

    def text(self):
        return f'Caf\xe9 "{self.random.getrandbits(64):x}" <b>'

    # --- work ---

    def post(self, agent, *options):
        text = self.text()
        task = self.act(agent, 'post_task', '--text', text, *options)['task']
        self.tasks[task] = {'title': text, 'state': 'ready', 'close_reason': None}

    def finish(self, agent):
        if ready := [task for task, told in self.tasks.items() if told['state'] == 'ready']:
            task, result = self.random.choice(ready), self.text()
            self.act(agent, 'take_task', '--task', task)
            self.act(agent, 'finish_task', task, '--result', result)
            self.tasks[task].update(state='done', close_reason=result)

    def attach(self, agent):
        content = self.random.randbytes(self.random.randrange(1, 100_000))
        agent.machine.must('mkdir', '-p', f'{agent.folder}/outbox')
        agent.machine.write(f'{agent.folder}/outbox/report.bin', content)
        artifact = self.do(agent, 'attach', '--path', 'report.bin')['artifact']
        self.files[artifact] = content
        self.post(agent, '--attachments', artifact)

    def write_note(self, agent):
        key, text = f'topic/{self.random.randrange(40)}', self.text()
        self.act(agent, 'write', '--key', key, '--value', text)
        self.notes[key] = text

    def work(self, agent):
        self.random.choices((self.post, self.finish, self.write_note, self.attach), (4, 3, 3, 1))[0](agent)

    def import_backlog(self, agent, size):
        rows = [{'id': f'app-{i}', 'title': self.text(), 'description': self.text() * 30, 'status': self.random.choice(('open', 'closed'))}
                for i in range(size)]
        agent.machine.write('issues.jsonl', '\n'.join(map(json.dumps, rows)).encode())
        agent.machine.coalition('agent', 'import', agent.folder, 'issues.jsonl', '--yes')
        self.imported = {row['id']: row for row in rows}

    # --- checks ---

    def check_tasks(self, agent):
        self.do(agent, 'tasks')
        lines = agent.machine.coalition('agent', 'export', agent.folder).splitlines()
        found = {record['id']: {**record['coalition'], **record} for record in map(json.loads, lines)}
        expected = {**self.tasks, **self.imported}
        assert found.keys() == expected.keys(), ('lost', expected.keys() - found.keys(), 'never acknowledged', found.keys() - expected.keys())
        for task, told in expected.items():
            assert {key: found[task].get(key) for key in told} == told, (found[task], told)

    def check_refused(self, agent):
        for words in ('post_task', 'Back again'), ('write', '--key', 'topic/0', '--value', 'Back again'), ('tasks',):
            ran = agent.call(*words)
            assert ran.status != 0, (agent.folder, ran)

    def check(self, agent):
        for former in self.former:
            self.check_refused(former)
            former.machine.run('coalition', 'agent', 'stop', former.folder)
        self.check_tasks(agent)
        for key, text in self.notes.items():
            assert [item['untrusted']['value'] for item in self.do(agent, 'read', 'memory:notes', '--key', key)['items']] == [text], key
        agent.machine.must('rm', '-rf', f'{agent.folder}/inbox')
        for artifact, content in self.files.items():
            assert Path(agent.machine.home, self.do(agent, 'fetch', artifact)['path']).read_bytes() == content

    def summary(self):
        return (f'{len(self.tasks) + len(self.imported)} tasks, {len(self.notes)} notes, {len(self.files)} attachments, {len(self.former)} former members; '
                f'{self.calls} calls, {self.failures} repeated, the slowest {self.slowest:.0f} s')
