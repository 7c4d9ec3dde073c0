"""A small server that relays for the hosts behind NAT."""
import re

from machines import Machine
from tap import PATIENCE, until


class Relay(Machine):
    def start_relay(self) -> None:
        self.write('relay.log', b'')
        self.process = self.start('relay.log', 'relay', '--at', self.address)
        self.contact = until(lambda: re.findall(r'\w{64}@[\d.:]+\d', (self.home / 'relay.log').read_text())[0], "the relay's contact")

    def stop_relay(self) -> None:
        self.process.terminate()
        self.process.wait(PATIENCE)
