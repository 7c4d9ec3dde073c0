#!/usr/bin/env python3
"""Checks the Promela models of docs/explanation/trust.md and docs/spec/simplex.md with spin. TAP.

    test_model.py [--nightly] [MODEL...]       the runs of bounds.py
    test_model.py --show MODEL SETTING...      one run, and the steps of its counter-example

A setting is NAME or NAME=VALUE.
"""
import argparse
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

from bounds import BOUNDS, Bound

import tap

HERE = Path(__file__).resolve().parent


def declared(model: str) -> dict[str, str]:
    """The model's settings, each with its comment."""
    text = (HERE / 'committee.pml').read_text() + (HERE / f'{model}.pml').read_text()
    return dict(re.findall(r'^SETTING\((\w+)\) *(?:/\* (.*) \*/)?', text, re.M)) | {'tree': ''}


class Verifiers:
    """Compiles each model once, when it is first needed."""

    def __init__(self, work: Path, optimization: str) -> None:
        self.work, self.optimization = work, optimization

    def run(self, model: str, settings: str, *flags: str) -> str:
        env = {name: value or '1' for name, _, value in (word.partition('=') for word in settings.split())}
        assert env.keys() <= declared(model).keys(), f'{model}.pml lacks {env.keys() - declared(model).keys()}'
        folder = self.work / model
        if not (folder / 'pan').exists():
            shutil.copytree(HERE, folder, dirs_exist_ok=True)
            subprocess.run(['spin', '-a', f'{model}.pml'], cwd=folder, check=True, stdout=sys.stderr)
            # Each step reads what all members have signed, so partial order reduction would gain nothing.
            subprocess.run(['gcc', '-w', self.optimization, '-DSAFETY', '-DNOREDUCE', '-DNOFAIR', '-DMEMLIM=1500',
                            '-DVECTORSZ=2048', '-o', 'pan', 'pan.c'], cwd=folder, check=True)
        return subprocess.run(['./pan', '-E', '-n', '-w20', *flags], cwd=folder, env=env, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout


def exhaustive(bound: Bound) -> Callable[[Verifiers], None]:
    def case(verifiers: Verifiers) -> None:
        said = verifiers.run(bound.model, f'{bound.settings} {bound.holds}')
        states = re.search(r'(\S+) states, stored', said)
        assert states and 'errors: 0' in said, said
        assert not re.search('not completed|depth too small|out of memory', said), said
        tap.note(f'{states[1]} states')
    case.__doc__ = f'{bound.model}, {bound.settings}: always {bound.holds}'
    return case


def violated(bound: Bound, what: str, name: str, clause: str = '') -> Callable[[Verifiers], None]:
    def case(verifiers: Verifiers) -> None:
        said = verifiers.run(bound.model, f'{bound.settings} {name} {clause}')
        assert re.search(rf'assertion violated\W+{name}\b', said), said
    case.__doc__ = f'{bound.model}, {bound.settings}: {what} {name}'
    return case


def cases_of(bound: Bound) -> Iterator[Callable[[Verifiers], None]]:
    if bound.holds:
        yield exhaustive(bound)
    for goal in bound.reaches.split():
        yield violated(bound, 'reaches', goal)
    for name in bound.fails.split():
        yield violated(bound, 'too many faults break', name)
    for clause, name in bound.without.items():
        yield violated(bound, f'{clause} breaks', name, clause)


def every_clause_is_needed(_: Verifiers) -> None:
    """each rule has a clause, and each clause breaks a property that holds with it at the same bound"""
    lists = {'simplex': 'simplex', 'reconfigure': 'simplex', 'recovery': 'recovery', 'switch': 'switch'}
    numbers: dict[str, set[int]] = {}
    for model in {bound.model for bound in BOUNDS}:
        rules = numbers.setdefault(lists.get(model, 'trust'), set())
        shown = {clause for bound in BOUNDS if bound.model == model and not bound.nightly
                 for clause, name in bound.without.items() if name in bound.holds.split()}
        for clause, comment in declared(model).items():
            if clause.startswith('no_'):
                assert clause in shown, f'no run leaves out {clause} of {model}.pml'
                rules.add(int(comment.partition(':')[0]))
    assert numbers == {'trust': set(range(1, 13)), 'simplex': set(range(1, 10)), 'recovery': {1, 2, 3, 4}, 'switch': {4, 5}}, numbers


def show(verifiers: Verifiers, model: str, settings: str) -> None:
    said = verifiers.run(model, settings + ' by_name')
    if 'assertion violated' in said:
        said = verifiers.run(model, settings + ' by_name', '-r', '-S').partition('pan:1:')[0]
    print(said, end='')


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--nightly', action='store_true', help='the larger bounds instead')
    parser.add_argument('--show', metavar='MODEL')
    parser.add_argument('words', nargs='*')
    args = parser.parse_args()
    cases = [case for bound in BOUNDS if bound.nightly == args.nightly and bound.model in (args.words or [bound.model])
             for case in cases_of(bound)] + [every_clause_is_needed]
    if not shutil.which('spin') or not shutil.which('gcc'):
        tap.skip_all([every_clause_is_needed], 'the models need spin and gcc: tools/setup spin')
    with tempfile.TemporaryDirectory() as work:
        verifiers = Verifiers(Path(work), '-O2' if args.nightly else '-O0')
        if args.show:
            show(verifiers, args.show, ' '.join(args.words))
            return 0
        return 1 if tap.play(cases, verifiers) else 0


if __name__ == '__main__':
    sys.exit(main())
