"""Types the commands of the README's `console` blocks into one shell, and compares all that they print.

In the expected output, `…` stands for any text in a line, or for any lines if it is alone.
"""
import os
import re
import shutil
import signal
import subprocess
from contextlib import suppress
from pathlib import Path

from program import ROOT
from tap import until

README = Path(ROOT, 'README.md').read_text(encoding='utf-8')
PROMPT = '<prompt>\n'
LAST_LINE_OF_UP = 'Ctrl-C stops it.\n'


def steps() -> list[tuple[str, str]]:
    """Each command, with what the README shows after it."""
    session = ''.join(re.findall(r'(?ms)^```console\n(.*?)^```$', README))
    return re.findall(r'(?m)^\$ (.*)\n((?:[^$].*\n)*)', session)


def matches(shown: str, printed: str) -> bool:
    pattern = ''.join(r'(?:.*\n)*' if line == '…' else re.escape(line).replace('…', '.*') + r'\n' for line in shown.splitlines())
    return re.fullmatch(pattern, printed) is not None


def enter(shell: 'subprocess.Popen[str]', screen: Path, command: str) -> str:
    start = len(screen.read_text())
    ends = [PROMPT, LAST_LINE_OF_UP] if command.endswith('&') else [PROMPT]
    print(f'{command}\nprintf "{PROMPT}"', file=shell.stdin, flush=True)
    try:
        until(lambda: all(end in screen.read_text()[start:] for end in ends), command)
    except AssertionError as e:
        raise AssertionError(screen.read_text()) from e
    return screen.read_text()[start:].replace(PROMPT, '')


def play(folder: str, env: dict[str, str]) -> str:
    """Returns the output of the last command."""
    Path(folder, 'examples').mkdir()
    shutil.copy(Path(ROOT, 'examples/poll.py'), Path(folder, 'examples'))
    screen = Path(folder, 'screen')
    with screen.open('a') as out, subprocess.Popen(['bash'], stdin=subprocess.PIPE, stdout=out, stderr=out, text=True,
                                                   cwd=folder, env=env, start_new_session=True) as shell:
        try:
            for command, shown in steps():
                printed = enter(shell, screen, command)
                assert matches(shown, printed), f'$ {command}\n{printed}\nbut the README shows:\n{shown}'
        finally:
            with suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGTERM)
    return printed
