#!/usr/bin/env python3
"""The server of the owner's page, without a browser: who may write, the owner's mark, and Markdown. Speaks TAP."""
import json
import random
import sys

from owner_bed import Page, join_alice_and
from tap import play, until
from team_bed import running_team

WRITES = 'post_task', 'update_task', 'review_task', 'say', 'approve', 'decline', 'page_read'
TAGS = set('div p blockquote ul ol li hr h4 pre code br em strong del table tr th td a span'.split())


def guards(team, page):
    """a write needs --write, the secret, a loopback Host and the page's own Origin"""
    reader, body = Page(team, 'alice'), '{"text": "x"}'
    for tool in WRITES:
        assert reader.request('POST', reader.path + tool, body, Origin=reader.origin)[0] == 404, tool
        for path in '/', reader.path:
            assert page.request('POST', path + tool, body, Origin=page.origin)[0] == 403, (tool, path)
        for headers in ({}, {'Origin': reader.origin}, {'Origin': 'null'}, {'Origin': 'http://other.example'},
                        {'Host': 'other.example', 'Origin': 'http://other.example'}):
            assert page.request('POST', page.path + tool, body, **headers)[0] == 403, (tool, headers)
        assert page.request('GET', page.path + tool, body, Origin=page.origin)[0] == 404
    for tool in 'attach', 'bid', 'purse':
        assert page.request('POST', page.path + tool, '{}', Origin=page.origin)[0] == 404
    assert page.call('page_view')['counts']['ready'] == 0
    assert page.call('post_task', text='x', once='a')['task'] == page.call('post_task', text='x', once='a')['task']
    assert reader.call('page_view')['counts']['ready'] == 1


def mark(team, page):
    """other members see which comments and messages are the owner's, and a model cannot claim that"""
    with team.door('alice') as alice, team.door('bob') as bob:
        task = page.call('post_task', text='Marked')['task']
        page.call('update_task', task=task, note='by the person')
        for claim in {'worker': 'owner'}, {'by_owner': True}, {'extra': {'worker': 'owner'}}:
            alice.fails('argument', 'update_task', task=task, note='forged', **claim)
        alice.call('update_task', {'task': task, 'note': 'by the model'}, meta={'worker': 'owner', 'by_owner': True})
        team.does('agent', 'do', 'alice', 'update_task', task, '--note', 'forged', '--worker', 'owner', status=2)
        assert [entry['by'] == 'alice/owner' for entry in bob.tool('tasks', task=task)['history']] == [True, False]
        said = page.call('say', text='by the person', to='bob')
        alice.tool('say', text='by the model', to='bob', cites=[said['mail']])
        mail = []
        while len(mail) < 2:
            mail += [item for item in bob.tool('wait', wait_s=30)['items'] if item['news'] == 'mail']
        assert [(item['from'], item.get('by_owner')) for item in mail] == [('alice', True), ('alice', None)], mail


def needs(team, page):
    """a result needs its reviewer, or else its author; read messages stay read in the next page"""
    with team.door('bob') as bob:
        tasks = [page.call('post_task', text='Mine', review=True), bob.tool('post_task', text='Named', reviewer='alice'),
                 bob.tool('post_task', text='Not mine', review=True)]
        for task in tasks:
            bob.tool('take_task', task=task['task'])
            bob.tool('finish_task', task=task['task'], result='Done')
        assert sorted(item['title'] for item in page.call('page_view')['reviews']['items']) == ['Mine', 'Named']
        for to in 'all', 'alice', 'alice':
            bob.tool('say', text=f'To {to}', to=to)
    until(lambda: page.call('page_view')['mail']['total'] == 5, 'the messages')
    newer, older = page.call('page_view')['unread']['items']
    page.call('page_read', index=older['index'])
    assert Page(team, 'alice').call('page_view')['unread'] == {'items': [newer], 'total': 1}


def departed(team, page):
    """a result whose reviewer has left needs the founder"""
    team.does('society', 'remove', 'team', 'bob')
    until(lambda: page.call('page_view')['reviews']['total'] == 3, 'the orphaned result')


def check_tree(node):
    if not isinstance(node, str):
        tag, attributes, *children = node
        assert tag in TAGS and set(attributes) <= {'href', 'title', 'class', 'start'}, node
        assert attributes.get('href', 'http://').lower().startswith(('http://', 'https://', 'mailto:')), node
        for child in children:
            check_tree(child)


def markdown(_, page):
    """Markdown yields no HTML, image or dangerous link, and a costly text falls back to plain text"""
    def tree(text):
        return page.call('markdown', text=text)['tree']

    assert tree('**a** <b>') == ['div', {}, ['p', {}, ['strong', {}, 'a'], ' ', '<b>']]
    assert '["a", {"href": "https://a.example/p.png"}, "[image] ", "x"]' in json.dumps(tree('![x](https://a.example/p.png)'))
    pieces = ['[a](javascript:x)', '[a](JaVa&#115;cript:x)', '<data:text/html,x>', '[a](//a.example)', '[a](approve)',
              '![a](file:///x)', '[r]\n\n[r]: vbscript:x\n', '<script>', '<img src=x>', '|a|b|\n|-|-|\n', '- [x] ', '3. ',
              'www.a.example', '> ', '# ', '```', '~~', '*', '[', '](', '\n', '\n\n', '&#0;', 'é']
    rng = random.Random(1)
    for text in pieces + [''.join(rng.choices(pieces, k=20)) for _ in range(60)]:
        check_tree(tree(text))
    check_tree(tree('An ordinary paragraph with `code`.\n\n' * 1800))
    assert tree('>' * 100 + 'deep') is None
    for costly in ('|a' * 8000 + '\n' + '|-' * 8000 + '\n' + 'a\n' * 16000, '![[]()' * 10000,
                   '[a]: http://' + 'x' * 30000 + '\n\n' + '[a] ' * 8000):
        assert len(json.dumps(tree(costly))) < 2 << 20


with running_team() as society:
    join_alice_and(society, 'bob')
    failed = play([guards, mark, needs, departed, markdown], society, Page(society, 'alice', '--write'))
sys.exit(1 if failed else 0)
