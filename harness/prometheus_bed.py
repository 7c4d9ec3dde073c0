"""A real Prometheus with the shipped alert rules, and the queries of the shipped dashboard."""
import contextlib
import json
import re
import shutil
import string
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

from live_bed import ROOT
from tap import PATIENCE, Missing, Unanswered, free_port
from wire_bed import dies_with_us

RULES = Path(ROOT, 'system/alerts.yml').read_text()
DASHBOARD = json.loads(Path(ROOT, 'system/grafana.json').read_text())
PANELS = {panel['title']: panel['targets'][0] for panel in DASHBOARD['panels'] if panel['type'] != 'row'}
VARIABLES = {variable['name']: '.+' for variable in DASHBOARD['templating']['list']} | {'__rate_interval': '1m'}


@contextlib.contextmanager
def prometheus(folder, targets):
    """Scrapes these addresses. Gives a function from a query to its series."""
    def query(text):
        text = string.Template(text).substitute(VARIABLES)
        url = f'http://{address}/api/v1/query?' + urllib.parse.urlencode({'query': text})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=PATIENCE) as answer:
                return json.load(answer)['data']['result']
        except urllib.error.HTTPError as refusal:
            assert refusal.code == 503, (text, refusal.read())
            raise Unanswered(refusal) from None

    if not shutil.which('prometheus'):
        raise Missing('needs the Debian package prometheus')
    address = f'127.0.0.1:{free_port()}'
    (folder / 'rules.yml').write_text(re.sub(r' *for: .*\n', '', RULES))
    (folder / 'prometheus.yml').write_text(json.dumps({
        'global': {'scrape_interval': '1s', 'evaluation_interval': '1s'}, 'rule_files': ['rules.yml'],
        'scrape_configs': [{'job_name': 'coalition',
                            'static_configs': [{'targets': targets}]}]}))
    with subprocess.Popen(['prometheus', '--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', '--log.level=error',
                           f'--web.listen-address={address}'], cwd=folder, preexec_fn=dies_with_us) as server:
        try:
            yield query
        finally:
            server.terminate()
