"""A correlator whose feed passes to another operator: live_handed.py PROGRAM. Speaks TAP."""
import json
from pathlib import Path

from frame import PATIENCE, facts, main, refused, run, until, write
from live_bed import ROOT
from node_bed import Node, toml_lines

FEED = Path(__file__).parents[1] / 'example/east.toml'
WAIT = '--timeout', int(PATIENCE)


def done(*words):
    status, out, err = run(*words)
    assert status == 0, err
    return out


def followed(folder):
    """it observes a deployment that only the new key has signed, and the old key no longer dismisses the feed"""
    old, new = (Node(folder, name) for name in ('old', 'new'))  # each node's key is also an operator's
    observer = Node(folder, 'observer', peers=[old.contact, new.contact])

    def deploy(name, operator, node, version, **keys):
        lines = [line for line in FEED.read_text().splitlines(True) if not line.startswith(('operator', 'acl'))]
        file = write(folder, f'{name}.toml', toml_lines(operator=operator.peer, committee=[node.contact], **keys) + ''.join(lines))
        done('deploy', file, '--component', 'feed.east', '--key', operator.key, '--version', version, '-o', f'{file}.record')
        return file

    def serving(node, file):
        return node.running([file], '--found', deployment=f'{file}.record', source=f'exec:{ROOT}/examples/prices')

    def joins(n):
        for line in done('get', joined, '-c', 'joiner', '--stream', 'joined', '-n', n, '--json', *WAIT).splitlines():
            assert json.loads(line)['value']['rows'], line

    first, taken, joined = deploy('first', old, old, 9), deploy('taken', new, old, 1), f'{folder}/joiner.toml'
    done('compose', 'correlate', 'joiner', first, '--set', 'base = "EUR"', '--set', 'quote = "USD"', '--set', 'scale = 5',
         '--set', 'quorum = 1', '-o', joined)
    write(folder, 'joiner.toml', toml_lines(committee=[observer.contact]) + Path(joined).read_text())
    dismiss = 'dismiss', joined, 'joiner', f'{first}.record', *WAIT, '--key'
    with observer.running([joined], '--found'):
        with serving(old, first):
            joins(1)
            until(lambda: run('handover', first, 'feed.east', '--to', f'{taken}.record', '--key', old.key, *WAIT)[0] == 0, 'the hand-over')
            until(lambda: 'another operator' in str(run('enrol', *dismiss[1:], old.key)[2]), 'the correlator to follow')
        refused(1, 'sender', *dismiss, old.key)
        with serving(new, deploy('next', new, new, 2, acl=[dict(require='readers')])):
            joins(3)
        assert facts(*dismiss, new.key)['state'] == 'dismissed'
    done('replay', observer.folder, '--snapshots')


main(followed)
