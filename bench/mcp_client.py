"""An MCP client on the standard input and output of `coalition mcp`."""
import json
import os
import subprocess
from typing import Any

META = {'io.modelcontextprotocol/protocolVersion': '2026-07-28', 'io.modelcontextprotocol/clientCapabilities': {}}


def call(client: subprocess.Popen[Any], tool: str, **arguments: object) -> Any:
    assert client.stdin and client.stdout
    params = {'name': 'coalition_' + tool, 'arguments': arguments, '_meta': META}
    os.write(client.stdin.fileno(), json.dumps({'jsonrpc': '2.0', 'id': 1, 'method': 'tools/call', 'params': params}).encode() + b'\n')
    if not (line := client.stdout.readline()):
        raise RuntimeError(f'{tool}: `coalition mcp` has ended')
    answer = json.loads(line)['result']['structuredContent']
    if 'error' in answer:
        raise RuntimeError(f'{tool}: {answer["error"]}')
    return answer
