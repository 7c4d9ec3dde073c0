"""A model service on loopback that makes a fixed list of tool calls, in the protocols of three clients.

It is also the clients' proxy and package registry, and refuses every such request."""
import http.server
import json
import threading


def offered(tools, namespace=None):
    """The namespace and name of each function in a request."""
    for tool in tools:
        if 'functionDeclarations' in tool or 'tools' in tool:
            yield from offered(tool.get('functionDeclarations', tool.get('tools')), tool.get('name'))
        else:
            yield namespace, tool.get('function', tool).get('name', '')


def responses(number, namespace, name, arguments):
    item = {'type': 'message', 'role': 'assistant', 'content': [{'type': 'output_text', 'text': 'Done.'}]}
    if name:
        item = {'type': 'function_call', 'call_id': f'call{number}', 'namespace': namespace, 'name': name, 'arguments': json.dumps(arguments)}
    return [{'type': 'response.output_item.done', 'item': item}, {'type': 'response.completed', 'response': {'id': f'r{number}'}}]


def chat(number, _, name, arguments):
    call = {'index': 0, 'id': f'call{number}', 'type': 'function', 'function': {'name': name, 'arguments': json.dumps(arguments)}}
    return [{'choices': [{'index': 0, 'delta': {'role': 'assistant', **({'tool_calls': [call]} if name else {'content': 'Done.'})},
                          'finish_reason': 'tool_calls' if name else 'stop'}]}]


def gemini(_number, _namespace, name, arguments):
    part = {'functionCall': {'name': name, 'args': arguments}} if name else {'text': 'Done.'}
    return [{'candidates': [{'content': {'role': 'model', 'parts': [part]}, 'finishReason': 'STOP'}]}]


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        self.send_error(404)

    do_CONNECT = do_GET

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        protocols = {'/responses': responses, '/chat/completions': chat, ':streamGenerateContent': gemini}
        protocol = next((protocol for path, protocol in protocols.items() if path in self.path), None)
        if protocol is None:
            return self.send_error(404)
        events = protocol(len(self.server.requests), *self.server.next_call(json.loads(body)))
        self.send_response(200)
        self.send_header('Content-Type', 'text/event-stream')
        self.end_headers()
        self.wfile.write(''.join(f'data: {json.dumps(event)}\n\n' for event in events).encode())


class Model(http.server.ThreadingHTTPServer):
    """`script` yields (tool, arguments), or None to end a turn. `requests` are those that offered our tools."""

    def __init__(self, script):
        super().__init__(('127.0.0.1', 0), Handler)
        self.script, self.requests, self.url = script, [], f'http://127.0.0.1:{self.server_port}'
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def next_call(self, request):
        tools = {name.rpartition('coalition_')[2]: (space, name) for space, name in offered(request.get('tools', ())) if 'coalition_' in name}
        if tools:
            self.requests.append(json.dumps(request))
            if step := next(self.script, None):
                return *tools[step[0]], step[1]
        return None, None, None
