#!/usr/bin/env python3
"""Workers whose model is a server of OpenAI's API, played here with its faults. interop_ollama.py has a real one.

  live_endpoint.py PROGRAM

Speaks TAP.
"""
import http.server
import json
import sys
import tempfile
import threading
from pathlib import Path

from broker_bed import SECRET, WORKERS, Broker, run
from frame import write
from tap import play

KEY = 'sk-not-for-any-log'
asked = []
CUT = '\n[truncated]'


def completion(content, reason='stop'):
    return 200, {'choices': [{'finish_reason': reason, 'message': {'content': content}}]}


def reasoning_model(request):
    """It is busy at first, refuses two parameters, and thinks for 600 tokens."""
    if sum(r['messages'] == request['messages'] for _, r in asked) <= len(WORKERS):
        return 429, {}
    for name in {'max_tokens', 'temperature'} & set(request):
        return 400, {'error': {'param': name, 'code': 'unsupported_parameter'}}
    return completion('<think>Well', 'length') if request['max_completion_tokens'] < 600 else completion('<think>Well</think>\n\nYes')


ODD = {'blank': completion(' \n'), 'endless': completion(None, 'length'), 'filtered': completion('It', 'content_filter'),
       'poor': (429, {'error': {'code': 'insufficient_quota'}}), 'cut': completion([{'type': 'text', 'text': 'It'}], 'length')}


class Endpoint(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers['Content-Length'])))
        asked.append((self.path, request))
        text = request['messages'][0]['content']
        content = '€' * 1000 if text.startswith('long') else text.upper()
        status, answer = 200, {'choices': [{'message': {'role': 'assistant', 'content': content}}]}
        if self.headers['Authorization'] != f'Bearer {KEY}':
            status = 401
        if text.startswith('fail'):
            status, answer = 500, {'error': {'message': f'cannot answer {text} for {KEY}'}}
        status, answer = reasoning_model(request) if text.startswith('think') else ODD.get(text.split()[0], (status, answer))
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *_):
        pass


def answers(b):
    """the server is asked for a greedy completion; a long one is cut alike; its errors reach no log and cost nothing"""
    b.buy(6)
    children = b.ask('say "it"\n'), b.ask('long'), b.ask('fail')
    plain, long, failed = (b.end(child, status) for child, status in zip(children, (0, 0, 1)))
    assert plain['text'] == f'SAY "IT"\n {SECRET.upper()}' and long['text'] == '€' * ((965 - len(CUT)) // 3) + CUT
    assert long['truncated'] and not plain['truncated']
    assert failed['result']['outcome'] == {'Declined': {'rule': 'model'}} and len(b.coupons()) == 4
    assert {(path, r['model'], r['temperature'], r['stream']) for path, r in asked} == {
        ('/v1/chat/completions?version=1', '@org/small:1b', 0, False)}
    logs = ''.join(Path(b.dir, worker, 'log').read_text() for worker in WORKERS)
    assert 'status 500' in logs and KEY not in logs
    b.search()


def reasoning(b):
    """a non-answer costs nothing, the token limit is reported, and a busy reasoning model answers"""
    before = len(b.coupons())
    for child in [b.ask(text) for text in ('blank', 'endless', 'filtered', 'poor')]:
        assert b.end(child, 1)['result']['outcome'] == {'Declined': {'rule': 'model'}}
    assert len(b.coupons()) == before
    assert [b.end(child)['text'] for child in (b.ask('cut'), b.ask('think'))] == ['It' + CUT, 'Yes']
    logs = ''.join(Path(b.dir, worker, 'log').read_text() for worker in WORKERS)
    assert 'insufficient_quota' in logs and 'raise `reasoning_tokens`' in logs


def mistakes(b):
    """a missing or readable key, and a model without a URL, are named"""
    assert 'check the API key' in b.end(b.smoke(1, 1), 2)
    for options, cause in (
            (['--model', 'openai:small'], 'MODEL@URL'), (['--model', 'openai:@http://127.0.0.1/v1'], 'MODEL@URL'),
            (['--model', b.model, '--api-key', write(b.folder, 'open', KEY, 0o644)], '0600'),
            (['--model', b.model, '--api-key', write(b.folder, 'two', f'{KEY}\n{KEY}', 0o600)], 'one line'),
            (['--model', 'toy.v1', '--api-key', 'key'], '--api-key needs')):
        status, _, err = run('broker', 'new', 'other', '-o', b.folder / 'other', *options)
        assert status != 0 and cause in err and KEY not in err and not (b.folder / 'other').exists(), (options, err)


with tempfile.TemporaryDirectory() as folder, http.server.ThreadingHTTPServer(('127.0.0.1', 0), Endpoint) as server:
    threading.Thread(target=server.serve_forever, daemon=True).start()
    model = f'openai:@org/small:1b@http://127.0.0.1:{server.server_port}/v1/?version=1'
    key = write(folder, 'key', f'\ufeff{KEY}\r\n'.encode(), 0o600)
    with Broker(folder, '--model', model, '--api-key', key, '--slot', '3s', faulty=False) as broker:
        sys.exit(1 if play([answers, reasoning, mistakes], broker) else 0)
