#!/usr/bin/env python3
"""The broker with a real language model: SmolLM2-135M-Instruct, which each worker gets from an Ollama of its own.

  interop_ollama.py PROGRAM

Speaks TAP.
"""
import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

from broker_bed import PATIENCE, Broker, edit
from stock import outside
from tap import Missing, free_ports, note, play, until

ANSWER_BYTES = 965  # the default of `broker new`
TEMPLATE = '<|im_start|>user\n{{ .Prompt }}<|im_end|>\n<|im_start|>assistant\n'


@contextlib.contextmanager
def ollama(folder, port):
    """A server whose home is the folder. Gives a function that runs Ollama's commands against it."""
    program = outside('ollama') / 'env/bin/ollama'
    env = dict(os.environ, HOME=str(folder), OLLAMA_HOST=f'127.0.0.1:{port}', OLLAMA_NO_CLOUD='1', OLLAMA_NOPRUNE='1')
    with open(folder / f'ollama-{port}.log', 'w') as log:
        server = subprocess.Popen([program, 'serve'], env=env, stdout=log, stderr=log)
    try:
        def command(*args):
            return subprocess.run([program, *args], env=env, capture_output=True, text=True)
        until(lambda: command('list').returncode == 0, 'Ollama', PATIENCE)
        yield command
    finally:
        server.terminate()
        server.wait()


def direct(port, text):
    """The server's own answer, within the limits that the README of the broker's worker states."""
    body = {'model': 'smollm2', 'messages': [{'role': 'user', 'content': text}], 'temperature': 0, 'seed': 0,
            'max_tokens': ANSWER_BYTES // 4 + 1}
    request = urllib.request.Request(f'http://127.0.0.1:{port}/v1/chat/completions', json.dumps(body).encode())
    with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
        choice = json.load(answer)['choices'][0]
    text = choice['message']['content'].encode()
    mark = '\n[truncated]' if choice['finish_reason'] == 'length' or len(text) > ANSWER_BYTES else ''
    return text[:ANSWER_BYTES - len(mark)].decode(errors='ignore') + mark


def real_model(folder):
    """three workers with a server each agree on the model's answer, and the smoke test passes"""
    if [name for _, name in socket.if_nameindex()] != ['lo']:
        raise Missing('needs a network namespace, since Ollama may call out')
    weights, first = outside('ollama').resolve() / 'model', free_ports(4)
    ports = range(first, first + 4)  # the last is no worker's: a server that has cached a prompt may answer it otherwise
    urls = [f'openai:smollm2@http://127.0.0.1:{port}/v1' for port in ports]
    (folder / 'Modelfile').write_text(f'FROM {weights}\nTEMPLATE """{TEMPLATE}"""\nPARAMETER num_thread 1\n')

    def a_server_each(made):
        for i in 1, 2:
            edit(made / f'worker-{i}.settings.toml', urls[0], urls[i])
        return ()

    with contextlib.ExitStack() as stack:
        command, *_ = [stack.enter_context(ollama(folder, port)) for port in ports]
        made = command('create', 'smollm2', '-f', folder / 'Modelfile')
        assert made.returncode == 0, made.stderr
        b = stack.enter_context(Broker(folder, '--model', urls[0], '--file', weights / 'model.safetensors', '--slot', '4s',
                                       '--window', '5m', faulty=False, prepare=a_server_each))
        b.buy(1)
        question = 'What is the capital of France?'
        answer = b.do('ask', question, '--wallet', b.wallet)
        note(repr(answer['text']))
        expected = direct(ports[-1], question)
        assert 'Paris' in expected and answer['text'] == expected, (answer, expected)
        assert b.end(b.smoke(4, 2, '--no-timing'))['answered'] == 4
        note('dissent by worker: %s' % [account['dissent'] for account in b.books(5)['accounts']])
        b.search()


with tempfile.TemporaryDirectory() as top:
    sys.exit(1 if play([real_model], Path(top)) else 0)
