"""The tests whose last run failed, for `make test-failed`. Passes are not remembered."""
import json

from .meson import ROOT

FILE = ROOT / 'build/failed.json'
Failed = dict[str, dict[str, bool]]  # by stage and test: whether that run was strict


def read() -> Failed:
    failed: Failed = json.loads(FILE.read_text('utf-8')) if FILE.exists() else {}
    return failed


def update(stage: str, ran: list[str], failing: list[str], strict: bool) -> None:
    failed = read()
    failed[stage] = {name: was for name, was in failed.get(stage, {}).items() if name not in ran} | dict.fromkeys(failing, strict)
    FILE.parent.mkdir(exist_ok=True)
    FILE.with_suffix('.new').write_text(json.dumps({name: tests for name, tests in failed.items() if tests}), 'utf-8')
    FILE.with_suffix('.new').replace(FILE)
