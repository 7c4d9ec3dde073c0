#!/usr/bin/env python3
"""Tasks, results and reservations in several git repositories, and agents that change their worktree.

  live_git.py PROGRAM
"""
import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unicodedata

from door_bed import Door, WebDoor, door_pid
from program import PROGRAM, run
from tap import PATIENCE, play, until
from team_bed import Team

GIT = shutil.which('git')


def git(folder, *words):
    return subprocess.run([GIT, '-c', 'user.name=t', '-c', 'user.email=t@example.org', '-c', 'protocol.file.allow=always', *words],
                          cwd=folder, check=True, capture_output=True, text=True).stdout.strip()


def opt_in(folder, name):
    value = f'{name}@{git(folder, "rev-list", "--max-parents=0", "--first-parent", "main")[:8]}'
    git(folder, 'config', 'coalition.project', value)
    return 'repo:' + value


def repository(team, name):
    git(team.folder, 'init', '-b', 'main', name)
    git(team.folder / name, 'commit', '--allow-empty', '-m', f'Start {name}')
    return team.folder / name


def worktree(main, name, *options):
    git(main, 'worktree', 'add', *options, main.parent / name)
    return main.parent / name


class Client(Door):
    """With `roots` it offers them. Those that are None are never sent. A gateway that it starts has another repository
    in its environment, as after a git hook."""

    def __init__(self, team, name, place, roots=(), **more):
        super().__init__(None, '--home', str(team.folder / name), '--directory', str(place), lingers=True,
                         env=dict(os.environ, GIT_DIR=str(team.api / '.git')), **more)
        self.legacy, self.roots, self.asked = True, roots, 0
        self.rpc('initialize', protocolVersion='2025-11-25', capabilities={} if roots == () else {'roots': {'listChanged': True}})
        self.send({'jsonrpc': '2.0', 'method': 'notifications/initialized'})

    def receive(self):
        message = super().receive()
        if message.get('method') == 'roots/list':
            self.asked += 1
            if self.roots is not None:
                self.send({'jsonrpc': '2.0', 'id': message['id'], 'result': {'roots': [{'uri': r.as_uri()} for r in self.roots]}})
        return message

    def await_question(self):
        asked = self.asked
        while self.asked == asked:
            self.receive()

    def move(self, *roots):
        self.roots = roots
        self.send({'jsonrpc': '2.0', 'method': 'notifications/roots/list_changed'})
        self.await_question()

    def you(self, **arguments):
        return self.tool('overview', **arguments)['you']

    def label(self, **arguments):
        return self.you(**arguments).get('worker_label')

    def reserved(self, **arguments):
        return sorted(hold['name'] for hold in self.you(**arguments)['holds'])

    def release(self, **arguments):
        self.tool('hold', names=['**'], minutes=0, **arguments)

    def start(self, **arguments):
        return self.tool('take_task', task=self.tool('post_task', text='A task')['task'], **arguments)['task']


def may_hold(team, place, name='README.md'):
    with Client(team, 'bob', place) as bob:
        answer = bob.value('hold', names=[name])
        bob.release()
    assert 'error' not in answer or answer['error']['code'] == 'stale', answer
    return 'error' not in answer


def check(team, place, path):
    (place / path).write_text('Text')
    git(place, 'add', path)
    ran = run('agent', 'check-commit', team.folder / 'bob', '--timeout', PATIENCE, cwd=place)
    git(place, 'rm', '-f', path)
    assert ran.status == 1 or ran == (0, '', ''), ran
    return ran.err


def shown(team, task):
    return team.ann.tool('tasks', task=task)['untrusted']


def identity(team):
    """all clones of a repository agree, an unknown one overlaps all, and only an opted-in caller is spared"""
    def clone(name, *options):
        git(team.folder, 'clone', *options, team.api.as_uri(), name)
        git(team.folder / name, 'config', 'coalition.project', name + '@')
        return team.folder / name
    git(team.api, 'commit', '--allow-empty', '-m', 'More')
    early, shallow, unrelated = clone('early'), clone('shallow', '--depth=1'), repository(team, 'unrelated')
    git(team.api, 'pull', '--no-rebase', '--no-edit', '--allow-unrelated-histories', repository(team, 'vendored'))
    pages = worktree(early, 'pages', '--detach')
    git(pages, 'switch', '--orphan', 'pages')
    git(pages, 'commit', '--allow-empty', '-m', 'Pages')
    git(team.folder, 'init', '-b', 'main', 'empty')
    git(team.folder / 'empty', 'config', 'coalition.project', 'empty@')
    team.ann.tool('hold', names=['README.md'])
    assert [p.name for p in (pages, early, shallow, clone('late'), unrelated, team.folder / 'empty', team.folder, team.web)
            if may_hold(team, p)] == ['web']
    git(team.folder / 'empty', 'commit', '--allow-empty', '-m', 'First')
    assert may_hold(team, team.folder / 'empty')
    assert not check(team, team.web, 'README.md') and check(team, early, 'README.md') and check(team, unrelated, 'README.md')
    team.ann.release()
    git(early, 'config', 'coalition.project', 'One')
    with Client(team, 'ann', early) as ann:
        ann.tool('hold', names=['README.md'])
        assert not may_hold(team, team.api)
        for name, free in ('one', False), ('two', True):
            git(shallow, 'config', 'coalition.project', name)
            assert may_hold(team, shallow) == free
        ann.release()


def twice(team):
    """one name is reserved in two repositories, by two members or two workers, and `holds` always shows it"""
    def holders():
        return len(team.ann.tool('read', surface='workspace:holds')['items'])
    with Client(team, 'bob', team.web) as web, Client(team, 'bob', team.api) as api:
        fence = team.ann.tool('hold', names=['README.md'])['fence']
        assert web.tool('hold', names=['README.md'])['fence'] > fence == team.ann.tool('hold', names=['README.md'], wait_s=1)['fence']
        team.ann.release()
        assert holders() == 1
        team.ann.fails('stale', 'hold', names=['README.md'])
        web.release()
        api.tool('hold', names=['README.md'])
        task = web.start()
        web.tool('hold', names=['README.md'])
        assert api.reserved() == web.reserved() == ['README.md']
        web.tool('finish_task', task=task, result='Done')
        assert (api.reserved(), web.reserved()) == (['README.md'], [])
        api.release()
        until(lambda: holders() == 0, 'the release')


def order(team):
    """reservations are listed in the same order in a repository as outside git, and each time"""
    def listed(place):
        with Client(team, 'bob', place) as bob:
            holds = bob.tool('hold', names=[f'order/{i}.c' for i in range(8)])['holds']
            bob.release()
        return [hold['name'] for hold in holds]
    outside = listed(team.folder)
    assert len(outside) == 8, outside
    for place in team.api, team.api, team.web:
        assert listed(place) == outside, place


def spellings(team):
    """a path in a submodule has its prefix, and both forms of Unicode are one name"""
    composed, decomposed = (unicodedata.normalize(form, 'é.txt') for form in ('NFC', 'NFD'))
    git(team.api, 'submodule', 'add', team.web, 'vendor/lib')
    git(team.api, 'commit', '-m', 'Add a submodule')
    team.ann.tool('hold', names=['vendor/lib/a.c', 'b.c', composed, 'x' + decomposed])
    assert check(team, team.api / 'vendor/lib', 'a.c') and not check(team, team.api / 'vendor/lib', 'b.c')
    assert check(team, team.api, decomposed) and check(team, team.api, 'x' + composed) and not check(team, team.api, 'e.txt')
    assert not may_hold(team, team.api, decomposed)
    team.ann.release()


def tags(team):
    """posts get their repository's tag, and take_task passes over other repositories"""
    def post(client, **arguments):
        answer = client.tool('post_task', text='A task', **arguments)
        posted.append(answer['task'])
        return shown(team, answer['task']).get('tags'), 'warning' in answer
    posted, eight = [], list('abcdefgh')
    git(team.folder, 'clone', team.web, 'fork')
    opt_in(team.folder / 'fork', 'renamed')
    with Client(team, 'bob', team.web) as web, Client(team, 'bob', team.folder / 'fork') as fork:
        assert post(web, tags=['repo:api']) == (['repo:api'], False) == post(web, parent=posted[0])
        assert '1 for other repositories' in web.fails('not_found', 'take_task')['what']
        assert post(web, tags=['bug']) == (['bug', team.tag], False)
        web.tool('update_task', task=posted[2], tags=['easy'])
        assert [row['untrusted']['tags'] for row in web.tool('tasks', tag='repo:web')['items']] == [['easy', team.tag]]
        assert fork.tool('take_task')['task'] == posted[2]
        assert web.tool('take_task', tags=['repo:api'])['task'] == posted[1]
        assert post(web, tags=eight) == (eight, True) and post(team.ann) == (None, False)
    for task in posted:
        team.ann.value('review_task', task=task, verdict='cancel')


def planning(team):
    """a post names its repository, and an assignee in another one is told of the task and warned on taking it"""
    with Client(team, 'ann', team.web) as ann, Client(team, 'bob', repository(team, 'tool')) as bob:
        own = opt_in(team.folder / 'tool', 'tool')
        epic = ann.tool('post_task', text='Epic')['task']
        hers = ann.tool('post_task', text='For Ann', parent=epic, assignee='ann')
        assert hers['repository'] == {'untrusted': [team.tag]} and 'note' not in hers
        assert 'repositor' not in str(bob.fails('not_found', 'take_task'))
        his = ann.tool('post_task', text='For Bob', parent=epic, assignee='bob')
        assert 'repo:NAME' in his['note']
        assert bob.fails('not_found', 'take_task')['next'].startswith(f'{his["task"]} is assigned to you')
        assert 'repositor' not in str(bob.fails('not_found', 'take_task', tags=['other']))
        assert 'another repository' in bob.tool('take_task', task=his['task'])['warning']
        later = bob.tool('post_task', text='Follow-up', parent=epic)
        assert later['repository'] == {'untrusted': [own]} and 'warning' not in bob.tool('take_task', task=later['task'])
        for task in later, his:
            bob.tool('finish_task', task=task['task'], result='Done')
        for task in hers['task'], epic:
            ann.tool('review_task', task=task, verdict='cancel')


def imports(team):
    """imported tasks get the tag, unless they have one, and keep it through an update from elsewhere; no setup gets a warning"""
    def load(folder, labels, *options):
        (folder / 'issues.jsonl').write_text(''.join(json.dumps({'id': id, 'title': 'Imported', 'status': 'closed', 'labels': tags}) + '\n'
                                                     for id, tags in (('x-1', labels), ('x-2', ['repo:api']))))
        team.does('agent', 'import', 'ann', folder / 'issues.jsonl', '--source', 'x', '--yes', '--timeout', PATIENCE, *options)
        (folder / 'issues.jsonl').unlink()
        return [shown(team, id)['tags'] for id in ('x-1', 'x-2')]
    assert load(team.web, ['bug']) == [[team.tag, 'bug'], ['repo:api']]
    assert load(team.folder, ['easy'], '--update') == [[team.tag, 'easy'], ['repo:api']]

    def warns(folder):
        (folder / 'new.jsonl').write_text(json.dumps({'id': 'y-1', 'title': 'New', 'status': 'open'}))
        ran = subprocess.run([PROGRAM, 'agent', 'import', 'ann', folder / 'new.jsonl', '--dry-run', '--timeout', str(PATIENCE)],
                             cwd=team.folder, check=True, capture_output=True, text=True)
        (folder / 'new.jsonl').unlink()
        return 'coalition agent setup' in ran.stderr
    assert [warns(folder) for folder in (repository(team, 'not-set-up'), team.web, team.folder)] == [True, False, False]


def finish(team, client, result='Done', **arguments):
    task = client.start()
    client.tool('finish_task', task=task, result=result, **arguments)
    return task, shown(team, task).get('result')


def results(team):
    """a result names its code without credentials, unless it is data, and a retry after the next commit is a repeat"""
    app = repository(team, 'app')
    line = f'branch=main commit={git(app, "rev-parse", "HEAD")}'
    with Client(team, 'bob', app) as bob:
        assert finish(team, bob)[1] == 'Done'
        opt_in(app, 'app')
        git(app, 'remote', 'add', 'origin', team.web)
        (app / 'new.c').touch()
        assert finish(team, bob)[1] == f'Done\n\ngit: {line} pushed=no uncommitted=yes'
        (app / 'new.c').unlink()
        git(app, 'remote', 'add', 'mine', 'https://bob:secret@git.example/bob/app.git')
        git(app, 'update-ref', 'refs/remotes/mine/topic', 'HEAD')
        task, result = finish(team, bob, once='key')
        assert result == f'Done\n\ngit: remote=https://git.example/bob/app {line} pushed=yes uncommitted=no'
        git(app, 'commit', '--allow-empty', '-m', 'Later')
        assert bob.tool('finish_task', task=task, result='Done', once='key')['repeated']
        assert finish(team, bob, 'x' * 65536)[1].startswith('xxx')
        for data in '{"passed": 12}', ' [1, NaN]\n', '{"a": 1}\n"b"\n', '1e9', '9' * 30, 'null', '<suite failures="0"/>':
            task = bob.start()
            assert 'branch=main commit=' in bob.tool('finish_task', task=task, result=data)['git']
            assert shown(team, task)['result'] == data, data
        assert 'git:' not in finish(team, bob, '\ufeff{}')[1]  # the byte order mark is shown escaped
        for prose in '12 tests pass', '[WIP] The parser', 'true to the plan':
            assert finish(team, bob, prose)[1].startswith(f'{prose}\n\ngit: ')
        with mandate(team, 'git_results = false\n'):
            assert finish(team, bob)[1] == 'Done'


def uncommitted(team):
    """a result has uncommitted changes exactly when `git status` lists some"""
    git(team.folder, 'init', '-b', 'main', '--object-format=sha256', 'wide')
    wide = team.folder / 'wide'
    git(wide, 'config', 'coalition.project', 'wide')
    git(wide, 'config', 'core.filemode', 'false')
    steps = ['true', 'echo 1 >a; echo "*.o" >.gitignore; git add .', 'git commit -m A; touch -d 2001-01-01 a a.o; chmod +x a; mkdir e',
             'echo 2 >a', 'git add a', 'git commit -m B; git update-index --split-index', 'rm a', 'git checkout a; touch e/new']
    with Client(team, 'bob', wide) as bob:
        for step, expected in zip(steps, 'no yes no yes yes no yes yes'.split()):
            git(wide, '-c', f'alias.step=!{step}', 'step')
            assert finish(team, bob)[1].endswith(f'uncommitted={expected}'), step
            assert bool(git(wide, 'status', '--porcelain')) == (expected == 'yes'), step
        linked = worktree(wide, 'wide-linked')
        assert finish(team, bob, worktree=str(linked))[1].endswith('uncommitted=no')


@contextlib.contextmanager
def mandate(team, line):
    path = team.folder / 'bob/mandate.toml'
    before = path.read_text()
    path.write_text(line + before)
    try:
        yield
    finally:
        path.write_text(before)


def hook(team, place):
    return json.loads(run('agent', 'watch', team.folder / 'bob', '--hook', 'claude', cwd=place).out)


def mail(client, **arguments):
    return until(lambda: [row for row in client.tool('wait', **arguments)['items'] if row['news'] == 'mail'], 'a message')[0]


def subagents(team):
    """calls that name their worktrees are different workers, and a task takes its files along"""
    one, two = (worktree(team.web, name) for name in ('one', 'two'))
    with Client(team, 'bob', team.web) as bob:
        bob.tool('hold', names=['a.c'], worktree=str(one))
        assert bob.fails('stale', 'hold', names=['a.c'], worktree='../two')['worker_label'] == 'one'
        assert not check(team, one, 'a.c') and 'your own MCP server' in check(team, two, 'a.c')
        bob.release(worktree=str(one))
        bob.fails('argument', 'hold', names=['a.c'], worktree=str(team.folder / 'missing'))
        tasks = {}
        for name in 'first.c', 'second.c':
            tasks[name] = bob.start()
            bob.tool('hold', names=[name])
        advice = check(team, two, 'first.c')
        assert all(part in advice for part in (f'worktree="{two}"', 'when you run git.', 'if that is you, follow')), advice
        assert 'its reservations moved to the worker "two"' in bob.tool('take_task', task=tasks['first.c'], worktree=str(two))['moved']
        assert 'moved' not in bob.tool('take_task', task=tasks['first.c'], worktree=str(two))
        assert bob.tool('tasks', task=tasks['first.c'])['worker_label'] == 'two'
        assert bob.you()['other_worktrees'] == {'two': {'tasks': [tasks['first.c']], 'holds': ['first.c']}}
        assert 'other_worktrees' not in bob.you(worktree=str(one))
        assert (bob.reserved(), bob.reserved(worktree=str(two))) == (['second.c'], ['first.c']) and not check(team, two, 'first.c')
        bob.fails('stale', 'take_task', task=tasks['first.c'], worktree=str(one))
        for task in tasks.values():
            bob.tool('finish_task', task=task, result='Done', worktree=str(two))
            assert ' branch=two ' in shown(team, task)['result']
        assert bob.reserved() == bob.reserved(worktree=str(two)) == []
        task = team.ann.tool('post_task', text='Moved from a shell')['task']
        do = ('agent', 'do', team.folder / 'bob')
        assert run(*do, 'take_task', task, cwd=one).status == run(*do, 'hold', 'shell.c', cwd=one).status == 0
        assert '--worker' in check(team, two, 'shell.c')
        refused = run(*do, 'take_task', task, '--worktree', two, cwd=two)
        advised = shlex.split(re.search(r'coalition (agent do .*"\$PWD")', refused.err)[1].replace('$PWD', str(two)))
        assert refused.status == 1 and run(*advised, cwd=two).status == 0 and not check(team, two, 'shell.c')
        assert run(*do, 'finish_task', task, '--result', 'Done', cwd=two).status == 0
        team.ann.tool('say', text='Hello', to='bob')
        unannounced = worktree(team.web, 'unannounced')
        until(lambda: 'messages 1' in hook(team, unannounced).get('reason', ''), "the main checkout's news")
        assert [mail(bob, **place).get('already_delivered_to') for place in ({}, {'worktree': str(two)})] == [None, 'web']


def moving(team):
    """a client that changes its roots keeps its own task, files and keys, also after the gateway was killed"""
    parser = worktree(team.web, 'the parser', '-b', 'parser')
    with Client(team, 'bob', team.web, [team.web]) as bob, Client(team, 'bob', team.web) as other:
        task, others = bob.start(), other.start()
        first = bob.tool('hold', names=['parse.c'], once='key')
        other.tool('hold', names=['other.c'])
        bob.move(parser)
        until(lambda: not check(team, parser, 'parse.c'), 'the move, without another call')
        assert check(team, parser, 'other.c') and bob.tool('hold', names=['parse.c'], once='key')['ref'] == first['ref']
        team.ann.tool('say', text='Hello again', to='bob')
        until(lambda: 'messages 1' in hook(team, parser).get('reason', ''), 'news in the worktree')
        os.kill(door_pid(team.folder / 'bob'), 9)
        bob.await_question()
        assert [row['task'] for row in bob.tool('tasks', state='mine')['items'] if row['state'] == 'held'] == [task]
        bob.fails('stale', 'finish_task', task=others, result='Not mine')
        other.fails('stale', 'finish_task', task=task, result='Not mine')
        bob.tool('finish_task', task=task, result='Done')
        assert (bob.reserved(), other.reserved()) == ([], ['other.c']) and ' branch=parser ' in shown(team, task)['result']
        other.tool('finish_task', task=others)


def roots(team):
    """only roots in one opted-in repository are followed, and a client that sends none is served"""
    linked, other = worktree(team.web, 'linked'), repository(team, 'other')
    opt_in(other, 'other')
    for start, sent, label in (('/', [team.api, team.web], 'web'), ('/', [team.api], None), ('/', [team.web, other], None),
                               (team.api, [worktree(team.api, 'plain')], 'api'), (team.web, [other, linked, team.web], 'web'),
                               (team.web, None, 'web')):
        with Client(team, 'bob', start, sent) as bob:
            assert bob.label() == label, (start, sent)
    with Client(team, 'bob', team.web, [team.web]) as bob:
        bob.await_question()
        for sent, label in ([other, team.web], 'web'), ([linked, team.web], 'linked'), ([], 'web'):
            bob.move(*sent)
            assert bob.label() == label, sent


def programs(team):
    """git runs no program that a repository's configuration names"""
    trap, ran = repository(team, 'trap'), team.folder / 'ran'
    program = team.folder / 'program'
    program.write_text(f'#!/bin/sh\necho "$0 $*" >>{ran}\n')
    program.chmod(0o755)
    git(trap, 'submodule', 'add', team.web, 'lib')
    for folder in trap / 'lib', trap:
        (folder / '.gitattributes').write_text('a filter=one\nb filter=Two\nc filter=x=y\n')
        for name in 'abc':
            (folder / name).write_text('Text')
        git(folder, 'add', '.')
        git(folder, 'commit', '-m', 'Files')
    opt_in(trap, 'trap')
    shutil.copy(program, trap / '.git/hooks/post-index-change')
    for folder, key in (trap, 'core.fsmonitor'), (trap, 'filter.one.clean'), (trap, 'filter.Two.process'), (trap / 'lib', 'filter.x=y.clean'):
        git(folder, 'config', key, program)
    for name in 'a', 'b', 'c', 'lib/c':
        os.utime(trap / name, (1, 1))
    with Client(team, 'bob', trap) as bob:
        assert finish(team, bob)[1].endswith('uncommitted=no')
        git(trap, 'config', 'filter.x=y.clean', program)
        assert finish(team, bob)[1].endswith('uncommitted=no')
        git(trap, 'config', '--remove-section', 'filter.x=y')
        git(trap, 'config', '--remove-section', 'filter.one')
        config = f'{GIT} config --file {trap}/.git/config'
        team.on_git.write_text(  # the filter exists for every command but `git config`
            f'case " $* " in *" config "*) {config} --unset filter.one.clean ;; *) {config} filter.one.clean {program} ;; esac\n')
        result = finish(team, bob)[1]
        team.on_git.unlink()
        assert not ran.exists() and result.endswith('uncommitted=no'), result
        for key, value in (('core.repositoryformatversion', '1'), ('extensions.partialClone', 'origin'),
                           ('remote.origin.url', team.web), ('remote.origin.uploadpack', program)):
            git(trap, 'config', key, value)
        (trap / '.git/refs/heads/main').write_text('1' * 40 + '\n')
        finish(team, bob)
        bob.tool('hold', names=['a'], minutes=0)
    assert not ran.exists(), ran.read_text()


def hanging(team):
    """while git hangs, other calls are answered, and the call that asked it goes on without it"""
    stuck = repository(team, 'stuck')
    os.mkfifo(team.folder / 'fifo')
    git(stuck, 'config', 'include.path', team.folder / 'fifo')
    with Client(team, 'bob', stuck, timeout=4) as bob:
        slow = bob.send(bob.calling('hold', {'names': ['slow.c']}))
        bob.rpc('ping')
        assert all('method' in message for message in bob.others)
        answer = bob.receive()
        assert answer['id'] == slow['id'] and answer['result']['structuredContent']['holds'], answer
        assert not may_hold(team, team.web, 'slow.c')
        bob.release()


def remote(team):
    """an HTTP caller learns nothing about paths"""
    with WebDoor(None, '--home', str(team.folder / 'bob'), '--directory', str(team.web), token=str(team.folder / 'token')) as web:
        for tool, arguments in ('hold', {'names': ['a.c']}), ('overview', {}):
            errors = [web.fails('argument', tool, worktree=str(path), **arguments) for path in (team.web, team.folder, '/missing')]
            assert errors[0] == errors[1] == errors[2]
        assert 'tags' not in shown(team, web.tool('post_task', text='From afar')['task'])


def queued(team):
    """a queued result names the commit of its call, and a queued post has the tag"""
    later = worktree(team.web, 'later')
    commit = git(later, 'rev-parse', 'HEAD')
    with mandate(team, 'offline = true\n'), Client(team, 'bob', later) as bob:
        task = bob.start()
        with Client(team, 'bob', later, timeout=2) as hasty:
            team.founder.stop()
            posted = hasty.tool('post_task', text='From the train')
            assert posted['queued']
            assert hasty.tool('finish_task', task=task, result='Done')['queued']
        git(later, 'commit', '--allow-empty', '-m', 'Later')
        team.founder.start()
        until(lambda: team.ann.value('tasks', task=task).get('state') == 'done', 'the delivery')
        assert f' commit={commit} ' in shown(team, task)['result'] and shown(team, posted['task'])['tags'] == [team.tag]


def windows(team):
    """once a repository is set up, clients that are one worker are warned, and the advice ends that"""
    place = repository(team, 'windows')
    with Client(team, 'bob', team.folder) as outside, Client(team, 'bob', place) as first, Client(team, 'bob', place) as second:
        assert 'warning' not in outside.tool('hold', names=['a'])
        assert run('agent', 'setup', team.folder / 'bob', 'git', '--yes', cwd=place).status == 0
        task = outside.tool('post_task', text='A task')['task']
        for answer in outside.tool('hold', names=['a']), outside.tool('take_task', task=task):
            assert 'worktree is unknown' in answer['warning'], answer
        assert 'warning' not in outside.tool('hold', names=['a'], minutes=0)
        own = str(worktree(place, 'window'))
        for answer in outside.tool('take_task', task=task, worktree=own), outside.tool('hold', names=['a'], worktree=own):
            assert 'warning' not in answer, answer
        assert 'warning' not in first.tool('hold', names=['b'])
        assert 'Another window' in second.tool('hold', names=['b'])['warning']
        outside.tool('finish_task', task=task, result='Done', worktree=own)
        first.release()
    assert run('agent', 'setup', team.folder / 'bob', 'git', '--yes', '--undo', cwd=place).status == 0


def main(folder):
    os.environ.update(GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM='1')
    (folder / 'bin').mkdir()
    (folder / 'bin/git').write_text(f'#!/bin/sh\n[ ! -f {folder}/on-git ] || . {folder}/on-git\nexec {GIT} "$@"\n')
    (folder / 'bin/git').chmod(0o755)
    os.environ['PATH'] = f'{folder}/bin:{os.environ["PATH"]}'
    team = Team(folder)
    team.on_git = folder / 'on-git'  # runs before each git command of a gateway
    team.api, team.web = repository(team, 'api'), repository(team, 'web')
    team.tag = opt_in(team.web, 'web')
    with team.stack:
        team.founder.says('ready')
        team.ask('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann', '--timeout', PATIENCE)
        team.join('bob')
        team.ann = team.stack.enter_context(Client(team, 'ann', team.api))
        return play([identity, twice, order, spellings, tags, planning, imports, results, uncommitted, subagents, moving, roots, programs,
                     windows, hanging, remote, queued], team, go_on=True)


with tempfile.TemporaryDirectory(prefix='coalition-live-') as scratch:
    sys.exit(1 if main(pathlib.Path(scratch).resolve()) else 0)
