"""How a demonstration ends, and how a test runs one."""
import os
import signal
import subprocess
import sys
from collections.abc import Callable

from program import PROGRAM, ROOT
from tap import Missing

MISSING = 77  # the exit status of a demonstration that lacks a program


def tell(text: str) -> None:
    print(f'\n{text.rstrip()}', flush=True)


def interrupted(error: BaseException | None) -> bool:
    """Ctrl-C reaches all processes of the terminal, so cleaning up after it may fail too."""
    return error is not None and (isinstance(error, KeyboardInterrupt) or interrupted(error.__context__))


def perform(story: Callable[[], None]) -> None:
    try:
        story()
    except Missing as why:
        print(f'{os.path.basename(sys.argv[0])}: {why}', file=sys.stderr)
        sys.exit(MISSING)
    except (KeyboardInterrupt, Exception) as error:
        if not interrupted(error):
            raise
        sys.exit(128 + signal.SIGINT)


def user_environment() -> dict[str, str]:
    """That of a user who has the program on PATH."""
    env = {name: value for name, value in os.environ.items() if name not in ('COALITION', 'PYTHONPATH')}
    return dict(env, PATH=os.path.dirname(PROGRAM) + os.pathsep + env['PATH'])


def watch(demo: str, *options: str) -> str:
    """Runs demos/DEMO to its end, and returns what it printed."""
    with subprocess.Popen([os.path.join(ROOT, 'demos', demo), *options], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, env=user_environment()) as process:
        try:
            said = process.communicate()[0]
        finally:
            process.terminate()
    if process.returncode == MISSING:
        raise Missing(said.splitlines()[-1])
    assert process.returncode == 0, said
    return said
