"""What the tests of trials on granted machines share."""
import json
import sys
from pathlib import Path

from life_bed import events
from live_bed import run
from move_bed import Bed
from tap import until

from image import pack
from lab import output

LEAST = 3


class TrialBed(Bed):
    least = LEAST

    def add_image(self, **files):
        """An image with these texts as /app/NAME.py; returns its hash."""
        for name, text in files.items():
            Path(name + '.py').write_text(text)
        pack(Path('image.tar'), {f'app/{name}.py': Path(name + '.py') for name in files})
        return output('coalition-run', 'add', 'image.tar', 'store').strip()

    def make_tester(self, name, image, move=''):
        """An agent without params, which moves only to a candidate that it has adopted."""
        self.make_agent(name, image, career=0, grant='1h', move='when = "asked"\nkeep_name = true\n' + move)
        file = Path(name, 'agent.toml')
        lines = [line for line in file.read_text().splitlines() if not line.startswith('params')]
        file.write_text('\n'.join([*lines, f'least = {self.least}', 'share = 0.5', '']))

    def run_policy(self, home, text):
        Path(home + '.py').write_text(text)
        return self.start(home + '.log', sys.executable, home + '.py', 'coalition.json', home)

    def check(self, home, record):
        return run('check', 'trial', str(record), '--file', 'coalition.json', '--with', f'{home}/agent.toml',
                   '--least', str(self.least), '--json')

    def report(self, home, number):
        """Waits for the record of a trial; returns what `check trial` makes of it."""
        def failures():
            return [e['failure'] for e in events(Path(home), 'stayed') if not e['went_well']]
        record = Path(home, f'trials/{number}.json')
        until(lambda: record.exists() or failures(), f'{record}', self.patience)
        status, out, err = self.check(home, record)
        assert status == 0, (failures(), err)
        return json.loads(out)

    def running(self):
        return [w['grant'] for w in self.workloads('cheap') if w['state'] == 'running']
