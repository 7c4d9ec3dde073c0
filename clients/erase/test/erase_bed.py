"""What the tests of erasure share."""
from tap import PATIENCE, until


def contains(path, forms):
    try:
        content = path.read_bytes() if path.is_file() else b''
    except FileNotFoundError:  # hosts and gateways delete files while they are searched
        return False
    return any(form in content for form in forms)


def find_leaks(forms, team, *names):
    """The files of these directories, and their logs, that have one of these byte strings."""
    paths = [path for name in names for path in (*(team.folder / name).rglob('*'), team.folder / f'{name}.log')]
    return [str(path.relative_to(team.folder)) for path in paths if contains(path, forms)]


def await_no_leaks(forms, team, *names):
    try:
        until(lambda: not find_leaks(forms, team, *names), 'clean files')
    except AssertionError as e:
        raise AssertionError(find_leaks(forms, team, *names)) from e


def do(team, name, *words):
    return team.ask('agent', 'do', name, *words, '--timeout', PATIENCE)
