"""Reads an author's class: its surfaces, rules and parameters. Each mistake is a TypeError that names its place."""
from __future__ import annotations

import collections.abc
import dataclasses
import dis
import enum
import functools
import inspect
import itertools
import json
import re
from typing import (Annotated, Any, Callable, ClassVar, Final, NamedTuple, Optional, TypeVar, get_args, get_origin,
                    overload)

from .._growth import has_added_fields
from .._logical import DECIMAL, as_text
from ..layout import _Codec, _outermost, _put_at, type_of
from ._defaults import constant
from ._hints import (Closed, Fields, OwnAccount, Shape, additions, closure_of, defaults_of, hints_of, outermost, shape_of,
                     since_of)
from ._indexes import Index, IndexedMap, IndexedOrderedMap, On, Plan
from ._kinds import COMMAND, GAP, QUERY, SOURCE
from ._state import Context, Map, OrderedMap, Stream

F = TypeVar('F', bound=Callable[..., Any])
E = TypeVar('E', bound=type[enum.Enum])
HOOKS = {'on_start': ['self'], 'on_timer': ['self', 'name'], 'on_upgrade': ['self'], 'drive': ['self', 'io']}
_OVERRIDABLE = ('caller', 'deployment')  # names that Organism gained after authors could already use them
_MUTABLE = (collections.abc.MutableMapping, collections.abc.MutableSequence, collections.abc.MutableSet)
_NOT_REPLICATED = 'is neither replicated nor saved; keep state in a Map'


class _Mark(NamedTuple):
    kind: int
    since: int = 0
    role: str = ''
    surface: str = ''
    adopts: tuple[tuple[int, int], ...] = ()
    ordered: bool = False

    def put_on(self, method: Any) -> Any:
        if not inspect.isfunction(method) or hasattr(method, '_rule'):
            raise TypeError('one @command, @query or @observe goes on a plain method; a revision is given as since=N')
        setattr(method, '_rule', self)
        return method


@overload
def command(method: F, /) -> F:
    ...


@overload
def command(*, since: int) -> Callable[[F], F]:
    ...


def command(method: Any = None, /, *, since: int = 0) -> Any:
    """Makes a method a command, which may change the state. since: the revision that added it."""
    mark = _Mark(COMMAND, since).put_on
    return mark if method is None else mark(method)


@overload
def query(method: F, /) -> F:
    ...


@overload
def query(*, since: int) -> Callable[[F], F]:
    ...


def query(method: Any = None, /, *, since: int = 0) -> Any:
    """Makes a method a query, which only reads. since: the revision that added it."""
    mark = _Mark(QUERY, since).put_on
    return mark if method is None else mark(method)


def observe(role: str, surface: str, *, since: int = 0, adopts: Optional[dict[int, int]] = None,
            ordered: bool = False) -> Callable[[F], F]:
    """The method gets each certified item of a stream, or each key and value written to a map, of
    the members that are listed or enrolled in this role. since: the revision that added it.
    adopts={1: 2}: it sees what the source's revision 1 added from this organism's revision 2 on.
    ordered: the source is an ordered map."""
    return _Mark(SOURCE, since, role, surface, tuple(sorted((adopts or {}).items())), ordered).put_on


def observe_gap(role: str, surface: str) -> Callable[[F], F]:
    """The method gets (first: u64, last: u64): items of an observed stream, or changes of a map, that
    the member no longer retained. They count from 1. It runs just before the observer gets the next one."""
    return _Mark(GAP, 0, role, surface).put_on


def added(*names: str, since: int) -> Callable[[E], E]:
    """Marks the last members of an Enum as added by a revision: @added('FROZEN', since=1)."""
    def mark(cls: E) -> E:
        for name in names:
            if name not in getattr(cls, '__members__', ()):
                raise TypeError(f'@added goes on an Enum, and names its members; {cls.__name__} has no {name!r}')
        setattr(cls, '__added__', {**getattr(cls, '__added__', {}), **dict.fromkeys(names, since)})
        return cls
    return mark


def _check_synchronous(method: Any, path: str) -> None:
    if inspect.iscoroutinefunction(method) or inspect.isgeneratorfunction(method) or inspect.isasyncgenfunction(method):
        raise TypeError(f'{path}: it cannot be async or yield; I/O belongs in drive(), which may call asyncio.run()')


def _check_globals(method: Any, path: str) -> None:
    """Finds the common ways to keep state in a module. An empty container is hardly a constant."""
    method = inspect.unwrap(method)
    for step in dis.get_instructions(method):
        value = method.__globals__.get(step.argval) if step.opname == 'LOAD_GLOBAL' else None
        if step.opname == 'STORE_GLOBAL' or isinstance(value, _MUTABLE) and not value:
            raise TypeError(f'{path}: the global variable {step.argval} {_NOT_REPLICATED}')


class Rule:
    """A method that is a command, a query or an observer."""

    def __init__(self, name: str, method: Any, path: str) -> None:
        self.name, self.method, self.signature = name, method, inspect.signature(method)
        self.mark: _Mark = method._rule
        self.variant = ''.join(word[:1].upper() + word[1:] for word in name.split('_'))
        _check_synchronous(method, path)
        _check_globals(method, path)
        hints, parameters = hints_of(method), list(self.signature.parameters.values())
        if not parameters or parameters[0].name != 'self':
            raise TypeError(f'{path}: its first parameter must be self')
        self.shapes = {p.name: self._parameter(p, hints, f'{path}: {p.name}') for p in parameters[1:]}
        self.fields = Fields(self.shapes, additions(self.shapes, hints, f'{path}: ') if self.mark.kind in (COMMAND, QUERY) else {})
        self.arguments = _outermost('Arguments' + self.fields.layout, _Codec(self.fields.put, self.fields.read))
        if 'return' not in hints:
            raise TypeError(f'{path}: it needs a return type; write "-> None" if it has no answer')
        self.answer = (None if hints['return'] is type(None) else
                       outermost(shape_of(hints['return'], f'{path}: the answer')))
        if self.mark.kind == SOURCE and (self.answer or len(self.shapes) not in (1, 2)):
            raise TypeError(f'{path}: an observer takes the item of a stream, or the key and value of a map, and returns None')
        if self.mark.kind == GAP and (self.answer or [shape.layout for shape in self.shapes.values()] != ['u64', 'u64']):
            raise TypeError(f'{path}: write it as def {name}(self, first: u64, last: u64) -> None')

    def _parameter(self, parameter: inspect.Parameter, hints: dict[str, Any], path: str) -> Shape:
        if parameter.kind not in (parameter.POSITIONAL_ONLY, parameter.POSITIONAL_OR_KEYWORD):
            raise TypeError(f'{path}: a rule takes no *args, **kwargs or keyword-only parameters')
        if parameter.name not in hints:
            raise TypeError(f'{path}: it needs a type hint')
        shape = shape_of(hints[parameter.name], path)
        if parameter.default not in (parameter.empty, None):
            if self.mark.kind not in (COMMAND, QUERY):
                raise TypeError(f'{path}: an observer always gets this parameter, so it can have no default')
            try:
                shape.codec.put(parameter.default)
            except (TypeError, ValueError) as e:
                raise TypeError(f'{path}: its default does not fit its type: {e}') from None
        return shape

    def defaults(self) -> dict[str, Any]:
        """What clients send for the parameters and fields that they omit."""
        parameters = self.signature.parameters.values()
        return defaults_of(self.shapes, {p.name: constant(p.default) for p in parameters if p.default is not p.empty})

    def stub(self, send: Callable[[bytes], bytes]) -> Callable[..., Any]:
        """A function like the bound method, which sends its arguments instead of running it."""
        def call(*args: Any, **kwargs: Any) -> Any:
            bound = self.signature.bind(None, *args, **kwargs)
            bound.apply_defaults()
            answer = send(self.arguments.put(bound.args[1:]))
            return self.answer.decode(answer) if self.answer else None
        return call


def _for_json(value: Any) -> Any:
    """A value of layout.py, as the library reads it from JSON."""
    if isinstance(value, dict):
        return {name: _for_json(item) for name, item in value.items() if item is not None}
    if isinstance(value, list):
        return list(map(_for_json, value))
    if isinstance(value, int) and abs(value) > 2**53:
        return str(value)
    return value.hex() if isinstance(value, bytes) else as_text(value)


class Form:
    """The dataclass of `content` or `settings`, whose fields are keys in a file."""

    def __init__(self, cls: Any, path: str) -> None:
        if not (isinstance(cls, type) and dataclasses.is_dataclass(cls)):
            raise TypeError(f'{path}: it must be a dataclass')
        self.shape, self._path, self._hints = shape_of(cls, path, stored=True), path, hints_of(cls)
        if has_added_fields(self.shape.layout):
            raise TypeError(f'{path}: AddedIn() does not apply here; append a field with Since() to {cls.__name__} itself')
        self.decode = functools.lru_cache(maxsize=64)(self.shape.decode)
        defaults = {}
        self.n_added = 0
        for field in dataclasses.fields(cls):
            if field.default is not dataclasses.MISSING:
                defaults[field.name] = field.default
            elif field.default_factory is not dataclasses.MISSING:
                defaults[field.name] = field.default_factory()
            is_added = since_of(self._hints[field.name]) > 0
            if (is_added or self.n_added) and not (is_added and field.name in defaults):
                raise TypeError(f'{path}: {field.name}: fields with Since() stand last, and have a default')
            self.n_added += is_added
        self.defaults = self.json(defaults)

    def json(self, values: dict[str, Any]) -> bytes:
        plain = {}
        for name, value in values.items():
            shape = shape_of(self._hints[name], self._path)
            decode = type_of(shape.layout).decode
            assert decode
            plain[name] = decode(_put_at(f'{self._path}: {name}', shape.codec, value))
        return json.dumps(_for_json(plain), ensure_ascii=False).encode()


class Surface(NamedTuple):
    name: str
    view: Any  # Map, OrderedMap, Index or Stream
    shapes: list[Shape]
    since: int
    about: str = ''
    closed: Optional[Closed] = None
    plan: Optional[Plan] = None  # of an index


def _summary(doc: object) -> str:
    """A docstring's first paragraph, as one line that C can take."""
    lines = itertools.takewhile(str.strip, str(doc or '').strip().split('\n'))
    return ' '.join(' '.join(lines).replace('\0', ' ').split()).encode(errors='replace').decode()


class Definition:
    """All that the library needs to know of a subclass of `base`."""

    def __init__(self, cls: type, base: type, type_name: Optional[str], revision: int) -> None:
        self.cls, self.revision = cls, revision
        self.type = type_name or re.sub(r'(?<=[a-z0-9])(?=[A-Z])', '-', cls.__name__).lower()
        self.about = (cls.__doc__ or '').strip().partition('\n')[0] or f'{cls.__name__}, written in Python.'
        self.forms: dict[str, Form] = {}
        self.surfaces: list[Surface] = []
        self.rules: dict[int, list[Rule]] = {COMMAND: [], QUERY: [], SOURCE: [], GAP: []}
        if type(revision) is not int or not 0 <= revision < 2**16:
            raise TypeError(f'{cls.__name__}: a revision is a number from 0 to 65535')
        members, hints = self._members(base), hints_of(cls)
        self.hooks = HOOKS.keys() & members
        for name in (*members, *hints):
            if name in vars(base) and name not in (*HOOKS, *_OVERRIDABLE) and not name.startswith('_'):
                raise TypeError(f'{cls.__name__}.{name}: Organism uses this name; choose another')
        for name, hint in hints.items():
            self._read_annotation(name, hint, has_value=name in members and not isinstance(members[name], property))
        self.surfaces = [self._plan_index(surface, hints[surface.name]) if surface.view is Index else surface
                         for surface in self.surfaces]
        for name, member in members.items():
            self._read_member(name, member)
        # What a revision adds may stand anywhere in the class, and is numbered after the rest.
        self.surfaces.sort(key=lambda surface: surface.since)
        self.plans = [surface.plan for surface in self.surfaces if surface.plan]
        for number, surface in enumerate(self.surfaces):
            if surface.plan:
                surface.plan.number = number
        for rules in self.rules.values():
            rules.sort(key=lambda rule: rule.mark.since)
        self.gaps = self._match_gaps(self.rules.pop(GAP))

    def descriptions(self) -> str:
        """`about` with the descriptions of the parts and the calls' defaults, as mkf_organism_new() takes them."""
        parts = [('surface', surface.name, surface.about) for surface in self.surfaces]
        defaults = ''
        for kind, word in (COMMAND, 'command'), (QUERY, 'query'):
            parts += [(word, rule.variant, rule.method.__doc__) for rule in self.rules[kind]]
            defaults += ''.join(f'\x1e{word} defaults\t{rule.variant}\t{json.dumps(found, separators=(",", ":"))}'
                                for rule in self.rules[kind] if (found := rule.defaults()))
        return self.about + ''.join(f'\x1e{word}\t{name}\t{_summary(doc)}' for word, name, doc in parts if doc) + defaults

    def has_decimals(self) -> bool:
        shapes = [form.shape for form in self.forms.values()] + [shape for surface in self.surfaces for shape in surface.shapes]
        for rule in itertools.chain(*self.rules.values()):
            shapes += [*rule.shapes.values(), *([rule.answer] if rule.answer else [])]
        return any('{' + DECIMAL in shape.layout for shape in shapes)

    def _match_gaps(self, rules: list[Rule]) -> dict[int, Rule]:
        """The @observe_gap methods by the number of their source."""
        sources = {(rule.mark.role, rule.mark.surface): index for index, rule in enumerate(self.rules[SOURCE])}
        gaps: dict[int, Rule] = {}
        for rule in rules:
            path, index = f'{self.cls.__name__}.{rule.name}', sources.get((rule.mark.role, rule.mark.surface))
            if index is None:
                raise TypeError(f'{path}: no method has @observe({rule.mark.role!r}, {rule.mark.surface!r})')
            if index in gaps:
                raise TypeError(f'{path}: {gaps[index].name} already gets the gaps of that source')
            gaps[index] = rule
        return gaps

    def _members(self, base: type) -> dict[str, Any]:
        members: dict[str, Any] = {}
        for owner in reversed(self.cls.__mro__):
            for name, member in () if owner in base.__mro__ else vars(owner).items():
                if hasattr(members.get(name), '_rule') and members[name]._rule != getattr(member, '_rule', None):
                    raise TypeError(f'{owner.__name__}.{name}: it overrides a rule, so it needs the same decorator')
                members[name] = member
        return members

    def _mixed_in(self, name: str) -> int:
        """The revision that added this member with the mixin Accounts, or else 0."""
        return int(getattr(self.cls, '_mixed_in_since', {}).get(name, 0))

    def _check_since(self, since: int, path: str) -> None:
        if not 0 <= since <= self.revision:
            bases = ', '.join(base.__name__ for base in self.cls.__bases__)
            raise TypeError(f'{path}: it is of revision {since}; write class {self.cls.__name__}({bases}, revision={since})')

    def _read_annotation(self, name: str, hint: Any, has_value: bool) -> None:
        path, since, closed = f'{self.cls.__name__}.{name}', max(since_of(hint), self._mixed_in(name)), closure_of(hint)
        if isinstance(closed, OwnAccount) and not hasattr(self.cls, '_mixed_in_since'):
            raise TypeError(f'{path}: OwnAccount needs accounts; write class {self.cls.__name__}(Accounts, Organism)')
        has_on = any(isinstance(note, On) for note in getattr(hint, '__metadata__', ()))
        about = next((note for note in getattr(hint, '__metadata__', ()) if isinstance(note, str)), '')
        hint = get_args(hint)[0] if get_origin(hint) is Annotated else hint
        origin = get_origin(hint) or hint
        if origin in (ClassVar, Final):
            return
        if has_on != (origin is Index) or has_on and (has_value or not get_args(hint)):
            raise TypeError(f"{path}: declare an index without a value, as Annotated[Index[V, K], On('map', 'field')]")
        if origin is Index:
            self._check_since(max(since, closed.revision if closed else 0), path)
            self.surfaces.append(Surface(name, Index, [], since, about, closed))
        elif name in ('content', 'settings') and not has_value:
            self.forms[name] = Form(hint, path)
        elif origin in (Map, OrderedMap, Stream) and get_args(hint) and not has_value:
            self._check_since(max(since, closed.revision if closed else 0), path)
            shapes = [outermost(shape_of(arg, path, stored=True)) for arg in get_args(hint)]
            self.surfaces.append(Surface(name, origin, shapes, since, about, closed))
        else:
            raise TypeError(f'{path}: state is a Map[K, V] or Stream[T] of coalition.organism, declared without a '
                            'value; mark a constant as ClassVar')

    def _plan_index(self, index: Surface, hint: Any) -> Surface:
        path, on = f'{self.cls.__name__}.{index.name}', next(note for note in hint.__metadata__ if isinstance(note, On))
        source = next((s for s in self.surfaces if s.name == on.map and s.view in (Map, OrderedMap)), None)
        if source is None:
            raise TypeError(f'{path}: {on.map!r} is not a Map or OrderedMap of this organism')
        (key, value), since, closed = source.shapes, max(index.since, source.since), index.closed
        if source.closed and closed and closed.revision > max(source.closed.revision, since):
            raise TypeError(f'{path}: it would show what {on.map} hides; close it from revision {source.closed.revision} on')
        if source.closed and not closed:
            closed = Closed(source.closed.revision)
        plan = Plan(index.name, on, since, key, value, path)
        stated_value, stated_key = get_args(get_args(hint)[0])
        plan.check_hint(stated_value, stated_key, path)
        return index._replace(shapes=[plan.shape, key], since=since, closed=closed, plan=plan)

    def _view(self, context: Context, number: int, surface: Surface) -> Any:
        if surface.plan:
            return Index(context, surface.plan)
        plans = [plan for plan in self.plans if plan.on.map == surface.name]
        if not plans:
            return surface.view(context, number, surface.name, *surface.shapes)
        view: Any = (IndexedMap if surface.view is Map else IndexedOrderedMap)(context, number, surface.name, *surface.shapes)
        view.plans = plans
        return view

    def _read_member(self, name: str, member: Any) -> None:
        path = f'{self.cls.__name__}.{name}'
        if name == '__init__':
            raise TypeError(f'{path}: it would never run; set the first state in on_start()')
        if isinstance(member, (*_MUTABLE, functools.cached_property)) or hasattr(member, 'cache_info'):
            if not name.startswith('__'):
                raise TypeError(f'{path}: a mutable attribute or a cache {_NOT_REPLICATED}, and constants in the module')
        elif name in HOOKS:
            if hasattr(member, '_rule') or len(inspect.signature(member).parameters) != len(HOOKS[name]):
                raise TypeError(f'{path}: write it as def {name}({", ".join(HOOKS[name])}), without a decorator')
            _check_synchronous(member, path)
            if name != 'drive':
                _check_globals(member, path)
        elif hasattr(getattr(member, '__func__', None), '_rule'):
            raise TypeError(f'{path}: a rule cannot be a static method or a class method')
        elif hasattr(member, '_rule'):
            rule = Rule(name, member, path)
            if since := self._mixed_in(name):
                rule.mark = rule.mark._replace(since=since)
            self._check_since(rule.mark.since, path)
            self.rules[rule.mark.kind].append(rule)

    def instance(self, context: Context, send: Optional[Callable[[int, int, bytes], bytes]] = None) -> Any:
        """An object of the class. With send(kind, index, input), calling a rule sends it."""
        instance: Any = object.__new__(self.cls)
        object.__setattr__(instance, '_context', context)
        for index, surface in enumerate(self.surfaces):
            object.__setattr__(instance, surface.name, self._view(context, index, surface))
        if send:
            for kind, rules in self.rules.items():
                for index, rule in enumerate(rules):
                    object.__setattr__(instance, rule.name, rule.stub(functools.partial(send, kind, index)))
            for index, rule in self.gaps.items():
                object.__setattr__(instance, rule.name, rule.stub(functools.partial(send, GAP, index)))
        return instance
