#!/usr/bin/env python3
"""tools/coverage on a small program, with the real gcc and gcovr. Speaks TAP."""
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

TOOL = Path(__file__).resolve().parents[2] / 'tools/coverage'
SOURCE = '''
static int key_verify(int n) { return n == 2; }
static int roster_quorum(const char *text) { return text[0] == ')'; }
int main(int argc, char **argv)
{
    /* if (key_verify(0)) return -1; */
    if (key_verify(argc) != 0)
        return -1;
    if (argc <
        roster_quorum(");")) {
        return -1;
    }
    if (argc == 9)
        return -1;
    return 0;
}
'''


def report(root):
    return subprocess.run([sys.executable, TOOL, '--root', root], capture_output=True, text=True)


def listed(text):
    return [line for line in text.splitlines() if line.startswith('src/')]


if not shutil.which('gcovr'):
    print('1..0 # SKIP gcovr is not installed: tools/setup coverage')
    sys.exit()
print('1..3')
with tempfile.TemporaryDirectory() as root:
    build = Path(root, 'build-coverage')
    build.mkdir()
    Path(root, 'src').mkdir()
    Path(root, 'src/a.c').write_text(SOURCE)
    subprocess.run(['gcc', '--coverage', '../src/a.c', '-o', 'a'], cwd=build, check=True)
    ran = report(root)
    assert ran.returncode == 1 and 'no test has run' in ran.stderr, ran
    print('ok 1 - without a run there is no report')

    quorum = 'src/a.c:9: quorum: if (argc < roster_quorum(");"))'
    subprocess.run([build / 'a'], check=True)
    ran = report(root)
    assert listed(ran.stdout) == ['src/a.c:7: signature: if (key_verify(argc) != 0)', quorum], ran
    assert '| src | 72.7 % of 11 | 50.0 % of 6 |' in ran.stdout, ran
    print('ok 2 - it lists the refusals that did not run, and counts lines and branches')

    subprocess.run([build / 'a', 'forged'])
    ran = report(root)
    assert listed(ran.stdout) == [quorum] and 'signature: no test reaches 0 of 1' in ran.stdout, ran
    print('ok 3 - a refusal that ran leaves the list')
