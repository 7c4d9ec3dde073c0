"""Finds Since() in places where it has no effect, for `check organism`."""
from __future__ import annotations

from typing import Any, Iterator, get_args

from ._definition import Definition
from ._hints import Since, _is_record, hints_of


def _search(hint: Any, path: str, seen: set[type], allowed: bool = False) -> Iterator[str]:
    """allowed: the hint itself may have the mark."""
    if not allowed:
        yield from (f'{path}: Since({note.revision}) has no effect here; mark what a revision adds to a type with '
                    f'AddedIn({note.revision}), as in Annotated[Optional[str], AddedIn({note.revision})] = None'
                    for note in getattr(hint, '__metadata__', ()) if isinstance(note, Since))
    if _is_record(hint) and hint not in seen:
        seen.add(hint)
        for name, field in hints_of(hint).items():
            yield from _search(field, f'{hint.__name__}.{name}', seen)
    elif hasattr(hint, '__supertype__'):  # NewType
        yield from _search(hint.__supertype__, path, seen)
    elif type(hint).__name__ == 'TypeAliasType':
        yield from _search(hint.__value__, path, seen)
    for argument in get_args(hint)[:1] if hasattr(hint, '__metadata__') else get_args(hint):
        yield from _search(argument, path, seen)


def misplaced(definition: Definition) -> Iterator[str]:
    """A warning for each. The mark belongs only on a surface, and on a field of the content or the settings."""
    cls, seen = definition.cls, set[type]()
    hints = hints_of(cls)
    for name in definition.forms:
        form = get_args(hints[name])[0] if hasattr(hints[name], '__metadata__') else hints[name]
        seen.add(form)
        for field, hint in hints_of(form).items():
            yield from _search(hint, f'{form.__name__}.{field}', seen, allowed=True)
    for surface in definition.surfaces:
        yield from _search(hints[surface.name], f'{cls.__name__}.{surface.name}', seen, allowed=True)
    for rules in definition.rules.values():
        for rule in rules:
            for name, hint in hints_of(rule.method).items():
                yield from _search(hint, f'{cls.__name__}.{rule.name}: {name}', seen)
