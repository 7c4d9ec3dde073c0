"""The verifier as WebAssembly: its module in Node, and its page in Chromium."""
import contextlib
import json
import subprocess
import sys
from pathlib import Path

from tap import play
from verifier_cases import CASES, proofs
from wire_bed import Tool

ROOT = Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / 'test/page'))
from browser_bed import chromium, need_chromium

NODE = '''
import {createInterface} from 'node:readline';
const {verify} = await import(process.argv[1]);
console.log('ready');
for await (const line of createInterface({input: process.stdin})) {
  const [proof, trust, fingerprint] = JSON.parse(line);
  console.log('ok', JSON.stringify(await verify({proof: Buffer.from(proof, 'hex'), trust: Buffer.from(trust, 'hex'), fingerprint})));
}
'''


def the_page_accepts_good_proofs_and_refuses_altered_ones(s):
    def submit(proof, trust, fingerprint):
        for name, content in ('proof', proof), ('trust', trust):
            path = s.team.folder / f'{hash(content)}.{name}'
            path.write_bytes(content)
            page('attach', f'#{name}', str(path))
        page('fill', 'Trust fingerprint', fingerprint)
        assert page('count', '#result *') == 0, 'the last verdict is still shown'
        page('press', 'Verify')
        page('sees', '#result h2', 'erified')
        return page('texts', '#result')[0]

    with chromium(None) as page:
        page('open', (s.built / 'verify.html').as_uri())
        shown = submit(s.task, *s.team_trust)
        assert shown.startswith('Verified') and 'See <img src=x onerror=alert(1)> src/\\u{202e}parse.c' in shown, shown
        for width, scheme in (360, 'dark'), (1100, 'light'):
            page('screen', width, scheme)
            page('audit', f'verifier-{scheme}')
        assert 'hello' in submit(s.present, *s.map_trust)
        shown = submit(s.grown.entries['ann'], *s.grown.trust)
        assert shown.startswith('Verified') and 'balance' in shown and 'newer layout' in shown, shown
        shown = submit(s.ranges.jobs, *s.ranges.trust)
        assert '3 records' in shown and 'there is no higher key' in shown, shown
        page('audit', 'verifier-range')
        shown = submit(s.grown.answers['new'], *s.grown.trust)
        assert 'answer to a query' in shown and s.grown.decoded['new', 'new']['answer_hex'] in shown, shown
        page('audit', 'verifier-answer')
        assert 'had no value' in submit(s.absent, *s.map_trust)
        assert submit(s.task.replace(b'parse.c', b'parse.h'), *s.team_trust).startswith('Not verified')
        assert submit(s.forged, *s.map_trust).startswith('Not verified')
        assert 'at most 16 MiB' in submit(bytes(17 << 20), *s.map_trust)
        page('audit', 'verifier-refused')


cases = [*CASES, the_page_accepts_good_proofs_and_refuses_altered_ones]
need_chromium(cases)
with proofs() as s:
    s.built, s.flips = s.team.folder / 'built', 500
    subprocess.run([ROOT / 'tools/verifier', s.built], check=True, stdout=sys.stderr)
    with contextlib.closing(Tool('node', '--input-type=module', '-e', NODE, s.built / 'verify.mjs')) as node:
        s.verify = lambda proof, trust, fingerprint: json.loads(node.tell(json.dumps([proof.hex(), trust.hex(), fingerprint])))
        failed = play(cases, s, go_on=True)
sys.exit(1 if failed else 0)
