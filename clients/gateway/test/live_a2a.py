#!/usr/bin/env python3
"""A2A 1.0 on the board and the workspace of examples/team.

  live_a2a.py PROGRAM
"""
import concurrent.futures
import json
import pathlib
import random
import sys
import tempfile
import uuid

from door_bed import Door, WebDoor
from live_bed import ask
from service_bed import Running, team_example
from tap import PATIENCE, play, until

import coalition
from coalition.board import Board

MANDATE = 'answers = "agent"\n[may]\n' + ''.join(
    f'{tool} = "999/h"\n' for tool in ('post_task', 'take_task', 'finish_task', 'review_task', 'attach', 'fetch', 'update_task'))


class Sender(WebDoor):
    def a2a(self, method, path='/a2a/', headers={}, **params):
        """The result, or the error's code."""
        answer = json.load(self.open(path, {'jsonrpc': '2.0', 'id': 1, 'method': method, 'params': params}, **headers))
        if 'error' in answer:
            assert answer['error']['data'][0]['@type'].endswith('/google.rpc.ErrorInfo'), answer
        return answer.get('result') or answer['error']['code']

    def send(self, text='add', wait=False, **more):
        sent = self.a2a('SendMessage', message={'messageId': uuid.uuid4().hex, 'parts': [{'text': text}], **more},
                        configuration={'returnImmediately': not wait})
        return sent if isinstance(sent, int) else sent['task']


def state(task):
    return task['status']['state'].removeprefix('TASK_STATE_')


def errors(door, worker, folder):
    """each refusal has the code that the specification names"""
    task, unknown = door.send(contextId='errors'), '0' * 64
    assert [door.send(taskId=unknown), door.a2a('CancelTask', id=unknown), door.a2a('GetTask', id='x')] == [-32001] * 3
    assert [door.send(taskId=task['id']), door.a2a('SubscribeToTask', id=task['id'])] == [-32004] * 2
    assert [door.a2a('ListTaskPushNotificationConfigs'), door.a2a('message/send')] == [-32003, -32601]
    assert [door.send(parts=[{'url': 'https://files.example/a'}]), door.a2a('ListTasks', headers={'Content-Type': 'text/plain'})] == [-32005] * 2
    assert [door.send(contextId='c' * 65), door.send(parts=[]), door.a2a('GetTask')] == [-32602] * 3
    for wrong in {'pageSize': 0}, {'pageSize': 101}, {'pageToken': 'x'}, {'status': 'x'}, {'historyLength': -1}, {'statusTimestampAfter': '1'}:
        assert door.a2a('ListTasks', **wrong) == -32602, wrong
    assert door.a2a('GetTask', headers={'A2A-Version': '0.3'}) == door.a2a('GetTask', headers={'A2A-Version': ''}) == -32009
    assert door.a2a('GetTask', '/a2a?x=1&A2A-Version=1.0', {'A2A-Version': ''}, id=task['id']) == task


def endings(door, worker, folder):
    """a sender that waits hears of a cancellation, and of a failure with its reason"""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        cancelled, failed = (pool.submit(door.send, wait=True, contextId=context) for context in ('cancelled', 'failed'))
        task, = until(lambda: door.a2a('ListTasks', contextId='cancelled')['tasks'], 'the task')
        assert state(door.a2a('CancelTask', id=task['id'])) == state(cancelled.result()) == 'CANCELED'
        assert door.a2a('CancelTask', id=task['id']) == cancelled.result()
        ended = {}
        while ended.get('state') != 'failed':
            taken = worker.tool('take_task', tags=['failed'], wait_s=50)
            ended = worker.tool('finish_task', task=taken['task'], outcome='failed', result='It cannot be done.')
        assert state(failed.result()) == 'FAILED' and failed.result()['status']['message']['parts'] == [{'text': 'It cannot be done.'}]
    anothers = worker.tool('post_task', text='mine')['id']
    assert [door.a2a('CancelTask', id=id) for id in (failed.result()['id'], anothers)] == [-32002] * 2


def lists(door, worker, folder):
    """ListTasks pages newest first, and filters by context, state and time with true counts"""
    tasks = [door.send(str(i), contextId='lists') for i in range(7)]
    for task in tasks[:4]:
        worker.tool('take_task', task=task['id'])
    for task in tasks[:3]:
        worker.tool('finish_task', task=task['id'], result=task['id'])

    def listed(**filters):
        found, page = [], {'nextPageToken': ''}
        while not found or page['nextPageToken']:
            page = door.a2a('ListTasks', pageSize=2, pageToken=page['nextPageToken'], **filters)
            found += page['tasks']
        times = [task['status']['timestamp'] for task in found]
        assert len({task['id'] for task in found}) == len(found) == page['totalSize'] and times == sorted(times, reverse=True), found
        return found

    everything, ours = listed(), listed(contextId='lists')
    assert ours == [task for task in everything if task['contextId'] == 'lists'] and not any('artifacts' in task for task in ours)
    assert sorted(map(state, ours)) == ['COMPLETED'] * 3 + ['SUBMITTED'] * 3 + ['WORKING']
    done = listed(status='TASK_STATE_COMPLETED', includeArtifacts=True)
    assert [task['artifacts'][0]['parts'] for task in done] == [[{'text': task['id']}] for task in done] and len(done) == 3
    since = everything[4]['status']['timestamp']
    assert listed(statusTimestampAfter=since) == [task for task in everything if task['status']['timestamp'] >= since]


def files(door, worker, folder):
    """an attachment is a file part, whose URL gives its bytes to a token, and can be sent on"""
    data = random.Random(1).randbytes(5_000_000)
    (folder / 'out/data.bin').write_bytes(data)
    task, artifact = door.send(contextId='files'), worker.tool('attach', path=str(folder / 'out/data.bin'))['artifact']
    worker.tool('take_task', task=task['id'])
    worker.tool('finish_task', task=task['id'], result='See the file.', attachments=[artifact])
    text, file = door.a2a('GetTask', id=task['id'])['artifacts'][0]['parts']
    path = file['url'].removeprefix(door.url)
    assert door.open(path).read() == data and text == {'text': 'See the file.'}
    assert [door.open(path, Authorization='').status, door.open('/artifacts/..%2ftoken').status] == [401, 404]
    again = door.send(parts=[{'text': 'Check this.'}, file], contextId='files')
    assert worker.tool('take_task', task=again['id'])['attachments'] == [artifact]


def timestamps(door, worker, folder):
    """each change of state moves the timestamp, so polling finds it; a note or an edit does not"""
    task = door.send()['id']

    def stamp(of=task):
        return door.a2a('GetTask', id=of)['status']['timestamp']

    def later_time():
        return (now := stamp(door.send()['id'])) > stamp() and now

    for client, tool, arguments, expected in (
            (worker, 'take_task', {}, ['WORKING']), (door, 'update_task', {'note': 'Soon', 'priority': 1}, []),
            (worker, 'finish_task', {}, ['SUBMITTED']), (worker, 'take_task', {}, ['WORKING']),
            (worker, 'update_task', {'question': 'Which?'}, ['INPUT_REQUIRED']), (door, 'update_task', {'answer': 'This'}, ['SUBMITTED']),
            (worker, 'take_task', {}, ['WORKING']), (worker, 'finish_task', {'result': 'Done'}, ['COMPLETED']),
            (door, 'review_task', {'verdict': 'redo', 'text': 'Again'}, ['SUBMITTED']), (door, 'review_task', {'verdict': 'cancel'}, ['CANCELED'])):
        since = until(later_time, "the board's clock")
        client.tool(tool, task=task, **arguments)
        polled = door.a2a('ListTasks', statusTimestampAfter=since)['tasks']
        assert [state(t) for t in polled if t['id'] == task] == expected and (stamp() >= since) == bool(expected), (tool, arguments, polled)


def unrecorded(door, worker, folder):
    """the timestamp also follows a lapse, a late extension and a plain reopening, which the history lacks"""
    with coalition.Agent() as agent:
        board = Board(agent.bind_file(door.file, 'board').wait(PATIENCE), PATIENCE)
        task = board.post(b'add')

        def stamp(expected):
            return until(lambda: state(t := door.a2a('GetTask', id=task)) == expected and t['status']['timestamp'], expected)

        def time_after(before):
            return until(lambda: (now := door.send()['status']['timestamp']) > before and now, "the board's clock")

        posted, claim = stamp('SUBMITTED'), board.claim(task, seconds=1)
        assert (lapsed := stamp('SUBMITTED')) > posted
        since = time_after(lapsed)
        claim.extend(60)
        assert stamp('WORKING') >= since
        claim.fail()
        while state(door.a2a('GetTask', id=task)) != 'FAILED':
            board.claim(task).fail()
        since = time_after(stamp('FAILED'))
        board.reopen(task)
        assert stamp('SUBMITTED') >= since


def contexts(door, worker, folder):
    """a task keeps its context whatever happens to its tags, also for a gateway that starts later"""
    tasks = door.send(), door.send(contextId='kept')
    kept = door.tool('post_task', text='add', tags=['kept:2099-01-01T00Z'])['id']
    assert door.a2a('GetTask', id=kept)['contextId'] == kept
    for task in tasks:
        for change in {'priority': 1}, {'postpone': '2099-01-01'}, {'tags': ['finance']}, {'tags': []}, {'tags': ['finance']}:
            door.tool('update_task', task=task['id'], **change)
            assert door.a2a('GetTask', id=task['id'])['contextId'] == task['contextId'], change
    with Sender(door.file, token=str(folder / 'token')) as guest:
        for task in tasks:
            assert [t['id'] for t in guest.a2a('ListTasks', contextId=task['contextId'])['tasks']] == [task['id']]
        assert guest.a2a('ListTasks', contextId='finance')['totalSize'] == 0


def questions(door, worker, folder):
    """a question ends the sender's wait with INPUT_REQUIRED, and its next message is the answer"""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        sender, question = pool.submit(door.send, wait=True, contextId='asks'), 'Which currency?\n' + 'Details. ' * 400 + 'End'
        worker.tool('update_task', task=worker.tool('take_task', tags=['asks'], wait_s=50)['task'], question=question)
        task = sender.result()
        assert (state(task), task['contextId'], task['status']['message']['parts']) == ('INPUT_REQUIRED', 'asks', [{'text': question}]), task
        listed = door.a2a('ListTasks', status='TASK_STATE_INPUT_REQUIRED')
        assert [t['id'] for t in listed['tasks']] == [task['id']] and listed['totalSize'] == 1
        assert door.a2a('ListTasks', status='TASK_STATE_SUBMITTED', contextId='asks')['tasks'] == []
        answer = {'text': 'Euros', 'taskId': task['id'], 'role': 'ROLE_USER'}
        for wrong in {'role': None}, {'role': 'ROLE_AGENT'}, {'contextId': 'other'}, {'text': ''}:
            assert door.send(**{**answer, **wrong}) == -32602, wrong
        assert door.send(**answer, parts=[{'data': {}}]) == -32005
        sender = pool.submit(door.send, wait=True, contextId='asks', messageId='reply', **answer)
        assert 'Euros' in json.dumps(worker.tool('take_task', tags=['asks'], wait_s=50))
        worker.tool('finish_task', task=task['id'], result='12')
        assert state(sender.result()) == 'COMPLETED' and door.send(**answer) == -32004
        assert door.send(messageId='reply', **answer) == sender.result()
        assert door.send(messageId='reply', **{**answer, 'text': 'Pounds'}) == -32602


def crowd(door, worker, folder):
    """more senders that wait than there may be short calls keep no worker out"""
    with concurrent.futures.ThreadPoolExecutor(65) as pool:
        senders = [pool.submit(door.send, wait=True, contextId='crowd') for _ in range(65)]
        until(lambda: door.a2a('ListTasks', contextId='crowd', pageSize=1)['totalSize'] == 65, 'the tasks')
        for _ in senders:
            door.tool('finish_task', task=door.tool('take_task', tags=['crowd'])['task'], result='ok')
        assert {state(sender.result()) for sender in senders} == {'COMPLETED'}


def main(folder):
    (folder / 'out').mkdir()
    for name in 'ann', 'ben':
        ask('agent', 'new', name, '-o', folder / name)
        (folder / name / 'mandate.toml').write_text(f'folders = ["{folder}/out"]\n' + MANDATE)
    with Running(str(folder), team_example(folder)) as up, Door(up.file, '--home', folder / 'ben') as worker, \
            Sender(up.file, '--home', folder / 'ann', token=str(folder / 'token')) as door:
        door.file = up.file
        return play([errors, endings, lists, files, timestamps, unrecorded, contexts, questions, crowd], door, worker, folder)


with tempfile.TemporaryDirectory(prefix='coalition-live-') as temporary:
    sys.exit(1 if main(pathlib.Path(temporary)) else 0)
