"""Runs a Python snippet of docs/how-to/frameworks.md, in its framework's environment and folder.

  scripted.py NAME [ARGUMENT...]
"""
import asyncio
import importlib
import json
import os
import sys
import uuid

import jsonschema

GOAL, LAST_WORD = 'Work off the board.', 'All done.'


class Script:
    """A model that makes two mistakes, and then posts, takes and finishes a task."""

    def __init__(self):
        self.steps = self._steps()

    def _steps(self):
        for _ in range(2):
            refusal = yield 'take_task', {'task': 't-00000000'}
            assert 'not_found' in refusal, refusal
        yield 'read', {'surface': 'board:traces'}
        yield 'post_task', {'text': 'Add 2 and 2'}
        taken = json.loads((yield 'take_task', {}))
        assert taken['untrusted'] == 'Add 2 and 2', taken
        finished = yield 'finish_task', {'task': taken['task'], 'result': '4'}
        assert 'error' not in finished, finished

    def after(self, seen):
        """The next call's id, name and arguments, given the text of the last result; None at the end."""
        try:
            tool, arguments = self.steps.send(seen)
        except StopIteration:
            return None
        return uuid.uuid4().hex, 'coalition_' + tool, arguments


def langgraph(snippet):
    from langchain_core.language_models import BaseChatModel
    from langchain_core.messages import AIMessage
    from langchain_core.outputs import ChatGeneration, ChatResult
    script = Script()

    class Model(BaseChatModel):
        _llm_type = 'scripted'

        def bind_tools(self, tools, **_):
            return self

        def _generate(self, messages, *_, **__):
            call = script.after(messages[-1].text if messages[-1].type == 'tool' else None)
            said = AIMessage('', tool_calls=[dict(zip(('id', 'name', 'args'), call))]) if call else AIMessage(LAST_WORD)
            return ChatResult(generations=[ChatGeneration(message=said)])

    assert asyncio.run(snippet.work(Model(), GOAL)) == LAST_WORD


def left_out(schema):
    """How a model that must give every argument leaves this one out."""
    if 'default' in schema:
        return schema['default']
    return None if 'anyOf' in schema else {'string': '', 'array': [], 'boolean': False}[schema['type']]


def openai(snippet):
    from agents.testing.model import ModelStep, ScriptedModel, assistant_message, function_call
    script = Script()

    def respond(asked):
        assert asked.tracing.is_disabled() and all(tool.strict_json_schema for tool in asked.tools)
        seen = asked.input[-1].get('output')
        call = script.after(seen[0]['text'] if isinstance(seen, list) else seen)
        if not call:
            return [assistant_message(LAST_WORD)]
        call_id, name, given = call
        schema, = (tool.params_json_schema for tool in asked.tools if tool.name == name)
        arguments = {key: given[key] if key in given else left_out(schema['properties'][key]) for key in schema['required']}
        jsonschema.validate(arguments, schema)
        assert arguments.keys() == schema['properties'].keys()
        return [function_call(name, arguments, call_id=call_id)]

    assert asyncio.run(snippet.work(ScriptedModel([ModelStep.respond(respond)] * 7), GOAL)) == LAST_WORD


def pydantic_ai(snippet):
    from pydantic_ai.messages import ModelResponse, TextPart, ToolCallPart, ToolReturnPart
    from pydantic_ai.models.function import FunctionModel
    script = Script()

    def respond(messages, _):
        last = messages[-1].parts[-1]
        call = script.after(last.model_response_str() if isinstance(last, ToolReturnPart) else None)
        return ModelResponse([ToolCallPart(call[1], call[2], call[0]) if call else TextPart(LAST_WORD)])

    assert asyncio.run(snippet.work(FunctionModel(respond), GOAL)) == LAST_WORD


def mcp(snippet):
    asyncio.run(snippet.work())


def a2a(snippet, url):
    """Prints the parts of the result of a task that another does."""
    from a2a import types
    from a2a.utils import errors

    async def refused(error, call):
        try:
            await call
        except error:
            return
        raise AssertionError(error)

    async def visit():
        async with await snippet.connect(url, os.environ['DOOR_TOKEN']) as door:
            done = await snippet.delegate(door, 'count these three')
            assert done.status.state == types.TaskState.TASK_STATE_COMPLETED and await door.get_task(types.GetTaskRequest(id=done.id)) == done
            listed = await door.list_tasks(types.ListTasksRequest(context_id=done.context_id, include_artifacts=True))
            assert list(listed.tasks) == [done] and listed.total_size == 1, listed
            await refused(errors.TaskNotCancelableError, door.cancel_task(types.CancelTaskRequest(id=done.id)))
            await refused(errors.TaskNotFoundError, door.get_task(types.GetTaskRequest(id='none')))
            print(done.artifacts[0].parts[0].text)

    asyncio.run(visit())


if __name__ == '__main__':
    sys.path.insert(0, os.getcwd())
    globals()[sys.argv[1]](importlib.import_module('with_' + sys.argv[1]), *sys.argv[2:])
