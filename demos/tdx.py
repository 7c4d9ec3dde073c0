#!/usr/bin/env python3
"""`make demo-tdx`: from a provider's card to a workload that only its requester can enter, with TDX emulated."""
import contextlib
import json
import os
import secrets
import shlex
import subprocess
import sys
import tempfile
import textwrap
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / 'harness'))
import guest_bed
from bridge_bed import Site, isolate, trust_emulator
from cloud.machine import GATEWAY
from demo_bed import perform, tell
from guest_bed import BOOT_PATIENCE
from live_bed import PROGRAM, ask, checked
from sealing_bed import image_signer
from service_bed import Running
from tap import PATIENCE, Missing, until

OPEN = 'coalition seal open - --name token.sealed --signer /etc/signer.toml --signer-key SIGNER_KEY --timeout 600'
# The real runner, shown the quotes of an emulator that the provider has set to the expected registers. So it starts, and
# the receipt looks right. Only the requester and the signer see the guest's true quote.
LYING_RUNNER = f'''busybox --install -s
{OPEN} </run/input/token.sealed
echo "opening ended with $?"
mkdir -p /run/coalition && ln -s /run/input/liar /run/coalition/emulator
coalition-run guest | while read -r line; do rm -f /run/coalition/emulator; echo "$line"; done
'''
# Until the guest ends, the host keeps one connection to its SSH port, and notes what answers. Those made before the
# guest has a network hang, so they get a limit.
WATCH_PORT = ''': >{console}
{{ until grep -q 'started without TDX' {console}; do sleep 0.1; done
  limit=0.5
  while sleep 0.05; do timeout $limit head -c 4 </dev/tcp/127.0.0.1/22; [ $? = 124 ] || limit=0; echo; done
}} >{heard} 2>/dev/null &'''


class Renter:
    """A key, and a workload whose archive names it."""

    def __init__(self, story: 'Story', name: str) -> None:
        self.story, self.key = story, story.folder / f'{name}.key'
        files = {'/etc/signer.toml': Path(story.signer.file).read_text()}
        self.workload, self.archive, self.published = story.site.measured(ask('key', 'new', self.key)['peer'], [PROGRAM], files)
        self.grant = ''

    def options(self) -> list[str]:
        return [self.story.up.file, '--workload', self.workload, '--key', str(self.key)]

    def request(self) -> None:
        granted = ask('compute', 'request', *self.options(), '--for', '1h', '--wait', f'{PATIENCE:.0f}s')
        self.grant = granted['grant']['request_id']
        print(f'  grant {self.grant[:16]}', flush=True)

    def shell(self, command: str, given: bytes = b'') -> tuple[int, str]:
        print(f'$ coalition compute shell market --workload job.toml --grant {self.grant[:16]} -c {shlex.quote(command)}', flush=True)
        done = subprocess.run([PROGRAM, 'compute', 'shell', *self.options(), '--grant', self.grant, '-c', command,
                               '--attest', self.story.emulator / 'attest.toml'],
                              input=given, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=BOOT_PATIENCE, check=False)
        said = '\n'.join(line for line in done.stdout.decode().splitlines() if 'still waiting' not in line)
        print(textwrap.indent(said, '  '), end='\n' if said else '', flush=True)
        return done.returncode, said

    def closed(self) -> dict[str, int]:
        """Waits for the final log, and returns what was used."""
        self.story.logs(f'{self.grant[:16]}', ', final')
        used: dict[str, int] = ask('compute', 'show', self.story.up.file, self.grant)['used']
        return used


class Story(contextlib.ExitStack):
    def __init__(self, folder: str) -> None:
        super().__init__()
        self.folder = Path(folder)
        self.emulator, self.launch, self.sealed = self.folder / 'emulator', self.folder / 'launch', self.folder / 'token.sealed'
        self.console = self.folder / 'console'  # of the last guest
        self.token = f'token-{secrets.token_hex(8)}'

    def host_boots(self, before: str = '') -> None:
        """How the provider's host starts its next guest. The script runs in the grant's folder."""
        self.launch.write_text(f'#!/bin/bash\n{before}\nexec {PROGRAM} image boot "$@" --emulator {self.emulator} > >(tee {self.console}) 2>&1\n')
        self.launch.chmod(0o755)

    def pinned(self, script: str) -> str:
        return script.replace('SIGNER_KEY', self.signer.public)

    def log(self) -> str:
        return Path(self.up.dir, 'market.bridge-1/log').read_text()

    def logs(self, *words: str) -> str:
        """Waits for a line of the bridge's log that has all these words."""
        return str(until(lambda: next((line for line in self.log().splitlines() if all(w in line for w in words)), None),
                         f'the bridge to log {words}', BOOT_PATIENCE))

    def open(self) -> None:
        tell("A provider builds the runner's image from Debian's packages, and sells such guests through a bridge.")
        ask('emulator', self.emulator)
        self.signer = self.enter_context(image_signer(str(self.folder), str(self.emulator), GATEWAY))
        self.site = self.enter_context(Site(self.folder, PROGRAM))
        self.host_boots()
        bridge = self.site.bridge(self.site.qemu(self.launch), boot=f'{BOOT_PATIENCE:.0f}s')
        self.up = self.enter_context(Running(self.folder, *bridge))
        self.up.wait_for_clocks()
        self.cards('TDX (not verified)')
        tell("That is only a claim. The market's operator names the emulator's root, and a guest quotes the committee's challenge.")
        trust_emulator(PROGRAM, self.up, self.emulator)
        self.logs('+tdx is verified')
        self.cards('guests with the initrd')

    def cards(self, words: str) -> None:
        print(' ', until(lambda: words in (said := checked('compute', 'list', self.up.file, 'providers')) and said.strip(), words), flush=True)

    def honest(self) -> None:
        tell("Alice packs a workload that names her key, and computes the guest's registers offline.")
        self.alice = alice = Renter(self, 'alice')
        print(*(f'  {line}' for line in Path(alice.workload).read_text().splitlines() if 'mr' in line.split()[0]), sep='\n')
        tell(f"She seals the credential {self.token} to them, under a signer's public key, and requests a machine.")
        (self.folder / 'token').write_text(self.token + '\n')
        checked('seal', self.folder / 'token', '--signer', self.signer.file, '--to', alice.published, '-o', self.sealed)
        alice.request()
        tell('The guest boots and compares its quote with the grant. She checks its quote, logs in, and has it open the credential.')
        status, said = alice.shell(self.pinned(OPEN), self.sealed.read_bytes())
        assert (status, said) == (0, self.token), said
        folder = f'/run/coalition/{alice.grant[:40]}'
        kept = self.site.hosts[0].run(f'ls {folder}; cat {folder}/guest').splitlines()
        assert not {'host_key', 'ca.pub'} & set(kept) and json.loads(kept[-1])['measurements']['rtmr2'] in alice.published.read_text(), kept
        tell("The provider has neither the host key nor a way to certify a login. She ends the grant, and it signs the usage.")
        alice.shell('kill 1')
        assert alice.closed()['ram_mib_seconds'] > 0
        print(' ', checked('compute', 'show', self.up.file, alice.grant).strip(), flush=True)

    def thief(self) -> None:
        tell('Mallory has copied the sealed file. He rents the same image with a workload that names his key: a login, but no key.')
        self.mallory = mallory = Renter(self, 'mallory')
        mallory.request()
        status, said = mallory.shell(f'{self.pinned(OPEN)}; echo "opening ended with $?"', self.sealed.read_bytes())
        assert status == 0 and 'opening ended with 1' in said and 'sealed to' in said and self.token not in said, said
        mallory.shell('kill 1')
        mallory.closed()

    def intruder(self) -> None:
        tell("He requests Alice's own workload with his key. That guest has her registers, but never starts an sshd for him.")
        heard = self.folder / 'heard'
        self.host_boots(WATCH_PORT.format(console=self.console, heard=heard))
        self.mallory.workload = self.alice.workload
        self.mallory.request()
        status, said = self.mallory.shell('echo in')
        assert status != 0 and 'without a login' in said, said
        print(' ', self.logs(self.mallory.grant[:16], 'lacks the line'), flush=True)
        self.mallory.closed()
        assert set(heard.read_text().splitlines()) == {''}, 'an sshd answered'

    def swapped_runner(self) -> None:
        tell('Now the provider cheats. For her next grant it boots a runner that lies about its registers, and tries the sealed file.')
        (self.folder / 'lie').write_text(self.pinned(LYING_RUNNER))
        image = guest_bed.build(self.folder, ['sh', '/etc/lie'], {'/etc/lie': self.folder / 'lie', '/etc/signer.toml': self.signer.file},
                                name='lying', programs=['/usr/sbin/sshd', 'tar', 'busybox', 'coalition'], memory_mib=1024)
        pins = json.loads(checked('image', 'measure', self.site.guest, '--workload', self.alice.archive, '--json'))
        ask('emulator', self.folder / 'liar', '--mr-td', pins['mr_td'], '--rtmr1', pins['rtmr1'], '--rtmr2', pins['rtmr2'])
        os.mkfifo(plug := self.folder / 'plug')
        self.host_boots(f'shift; set -- {image.dir} "$@"; cp -r {self.folder}/liar {self.sealed} input\n'
                        f'{{ read -r <{plug}; rm -rf input; kill $$; }} &>/dev/null &')
        self.alice.request()
        status, said = self.alice.shell('echo in')
        assert status != 0 and 'the machine has another rtmr' in said, said
        said = self.console.read_text()
        print(*(f'  on its console: {line}' for line in said.splitlines() if 'seal' in line or 'opening' in line), sep='\n', flush=True)
        assert 'opening ended with 1' in said and 'sealed to' in said and self.token not in said, said
        plug.write_text('\n')  # the provider gives up
        self.alice.closed()

    def swapped_workload(self) -> None:
        tell("Then it boots the right runner with Mallory's workload for her grant. The guest stops before that starts.")
        self.host_boots(f'cp {self.mallory.archive} archive')
        self.alice.request()
        status, said = self.alice.shell('echo in')
        assert status != 0 and 'without a login' in said, said
        print(' ', self.logs(self.alice.grant[:16], 'this guest has another rtmr2 than its grant'), flush=True)
        assert not any(self.alice.closed().values())


def demo() -> None:
    if why := isolate(PROGRAM) or guest_bed.missing():
        raise Missing(why)
    with tempfile.TemporaryDirectory(prefix='coalition-tdx-') as folder, Story(os.path.realpath(folder)) as story:
        story.open()
        try:
            story.honest()
            story.thief()
            story.intruder()
            story.swapped_runner()
            story.swapped_workload()
        except AssertionError:
            print(*story.log().splitlines()[-20:], story.console.read_text(), sep='\n', file=sys.stderr)
            raise
        tell('No TDX machine was used: QEMU emulated each guest, and its quotes state what a software TPM had measured.')


perform(demo)
