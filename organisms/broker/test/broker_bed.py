"""A broker of `coalition broker new` under `up`, and what its users do."""
import json
import re
import shutil
import subprocess
import urllib.request
from pathlib import Path

from live_bed import PROGRAM, ask, run
from tap import note, until
from door_bed import Door, Running
from service_bed import put_on_raft, stored_bytes

PATIENCE = 280
SECRET = 'yellow books'  # in every prompt, also in those of `broker smoke`
FAULTY = 'exec:bash model.sh'
WORKERS = [f'test.worker-{i}-1' for i in range(3)]


def edit(path, pattern, replacement):
    text, n = re.subn(pattern, replacement, path.read_text(), flags=re.M)
    assert n, pattern
    path.write_text(text)


def leaves_no_core(pid):
    return re.search(r'core file size +0 +0', Path(f'/proc/{pid}/limits').read_text())


class Broker(Running):
    """With the faults of model.sh, or else with the default model. prepare() may change its files."""

    def __init__(self, folder, *options, faulty=True, prepare=lambda made: ()):
        self.folder, self.made = Path(folder), Path(folder, "it's made")
        self.made.mkdir()
        if faulty:
            script = shutil.copy(Path(__file__).with_name('model.sh'), self.made)
            options += ('--model', FAULTY, '--name', 'capitals', '--file', script)
        made = ask('broker', 'new', 'test', '-o', self.made, *options)
        put_on_raft(*(self.made / f'{part}.toml' for part in ('zipnet', 'unseal', 'market', 'broker')))
        for i in range(3 * faulty):
            edit(self.made / f'worker-{i}.settings.toml', FAULTY, f'{FAULTY} {i}')
        self.model, self.operator = made['model'], self.made / 'seats/operator-1.key'
        self.home, self.wallet = self.folder / 'home', self.folder / 'home/coupons'
        self.peer = ask('agent', 'new', 'inquirer', '-o', self.home)['peer']
        (self.home / 'mandate.toml').write_text('may = { ask = "200/d" }\n')
        self.buyer = ask('key', 'new', self.folder / 'buyer.key')['peer']
        self.children = []
        super().__init__(folder, made['file'], '--http', *prepare(self.made))
        self.file = made['file']

    def __exit__(self, *error):
        for child in self.children:
            child.kill()
            child.communicate()
        super().__exit__(*error)

    def begin(self, verb, *args):
        command = [PROGRAM, 'broker', verb, self.file, *map(str, args), '--json']
        if verb != 'smoke':  # which goes on for as long as it makes progress
            command += '--timeout', str(PATIENCE)
        self.children.append(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        return self.children[-1]

    def end(self, child, status=0):
        out, err = child.communicate()
        self.children.remove(child)
        assert child.returncode == status and SECRET not in err, (child.returncode, out, err)
        printed = json.loads(out) if out else {}
        return err if printed.keys() <= {'error'} else printed

    def do(self, verb, *args, status=0):
        return self.end(self.begin(verb, *args), status)

    def ask(self, text, *options):
        return self.begin('ask', f'{text} {SECRET}', '--wallet', self.wallet, *options)

    def smoke(self, requests, clients, *options):
        return self.begin('smoke', '--requests', requests, '--clients', clients, '--model', self.model, *options)

    def door(self):
        return Door(self.file, '--home', self.home)

    def coupons(self):
        return list(self.wallet.glob('*.coupon'))

    def buy(self, count):
        """Wins a lot at 3 cents a coupon, is killed while it waits, and collects once it has paid."""
        as_buyer = '--wallet', self.wallet, '--key', self.folder / 'buyer.key'
        self.wait_for_clocks()
        for seconds in 1, 4, 16, 64:  # a slow machine misses a short lot
            status, out, _ = run('broker', 'sell', self.file, '--price', '0.03', '--for', f'{seconds}s', '--key', self.operator)
            buying = self.begin('buy', '--count', count, '--price', '0.05', *as_buyer)
            until(lambda: buying.poll() is not None or list(self.wallet.glob('*.purchase')), 'the lot', PATIENCE)
            if buying.poll() is None:
                break
        buying.kill()
        assert status == 0 and not self.coupons()
        lot = out.split()[1]
        ask('market', 'settle', self.file, 'market', '--lot', lot, '--with', self.buyer, '--key', self.operator, '-t', '60')
        assert self.do('buy', '--lot', lot, *as_buyer) == {'lot': lot, 'coupons': count, 'microusd': count * 30_000}
        assert [p.stat().st_mode & 0o777 for p in self.wallet.glob('[!.]*')] == [0o600] * count

    def books(self, used):
        return until(lambda: (b := self.do('wages'))['totals']['used'] >= used and b, 'the books', PATIENCE)

    def get(self, path, member='test.zipnet-1'):
        with urllib.request.urlopen(self.members[member]['http'] + path, timeout=PATIENCE) as answer:
            return answer.read().decode()

    def row(self, section, name):
        return json.loads(self.get('/broker.json'))['sections'][section][name]

    def search(self):
        """No file, page or metric of any node has a text or the asking agent, and only stored state has the buyer."""
        logs = [p.read_text() for p in Path(self.dir).glob('*/log')]
        pages = self.get('/broker') + self.get('/broker.json')
        shown = ''.join([*logs, pages, self.said(), *(until(lambda: self.get('/metrics', m), m) for m in self.members)]).encode()
        stored = stored_bytes(self.dir)
        assert len(logs) == len(self.members) and b'prompt01' in stored and b'coalition_broker_answers_total' in shown
        everything = (shown + stored).lower()
        for secret in SECRET, 'libros amarillos', 'inquirer', self.peer[:16]:
            assert secret.encode() not in everything, secret
        assert bytes.fromhex(self.peer) not in stored and self.buyer[:16].encode() not in shown
        assert len(set(re.findall('[0-9a-f]{16,}', pages))) <= 1, 'a page has another id than the model'
        assert all(leaves_no_core(self.pid(worker)) for worker in WORKERS)
        note(f'searched {len(everything)} bytes')
