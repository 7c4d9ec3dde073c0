"""One host under `host start`, with an issuer and an Atlas that requires its tickets. The cases build on each other."""
import json
from pathlib import Path

from live_bed import ask, checked
from started_bed import init, main, start
from tap import until


def renewal() -> None:
    """the host renews its ticket, and then the renewed one"""
    committee = f'committee = {json.dumps(init("north"))}\n'
    Path('harbour.toml').write_text(f'schema_version = 1\ninstance_name = "harbour"\n[ticket_issuer]\nname = "gate"\nacl = []\n{committee}'
                                    f'[atlas]\ninstance = "a"\nacl = [{{ require = "own-issuer" }}]\n{committee}', encoding='utf-8')
    ticket, peer = Path('north/node.ticket'), ask('key', 'show', 'north/node.key')['peer']
    checked('tickets', 'issue', 'harbour.toml', '--key', 'north/node.key', '--sub', peer, '--aud', 'atlas', '--seconds', '2', '-o', ticket)
    seen = {ticket.read_bytes()}
    start('harbour.toml', '--dir', 'north')

    def renewed_twice() -> bool:
        seen.add(ticket.read_bytes())
        return len(seen) > 2
    until(renewed_twice, 'two renewals')


main([renewal])
