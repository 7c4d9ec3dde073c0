"""A JSON server on loopback that demands a client certificate, and certificates for it."""
import ssl
import subprocess
from collections.abc import Callable
from pathlib import Path

from beacon_bed import JsonServer
from exchange_replay import tls_context


def client_pair(folder: str, name: str) -> dict[str, str]:
    """A value of `client_cert`: a certificate followed by its issuer's, and its key. The root is NAME-root.pem."""
    def issue(subject: str, *issuer: str) -> None:
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
                        '-subj', f'/CN={subject}', '-addext', 'keyUsage=digitalSignature,keyCertSign',
                        '-keyout', f'{subject}.key', '-out', f'{subject}.pem',
                        *(word for i in issuer for word in ('-CA', f'{i}.pem', '-CAkey', f'{i}.key'))],
                       cwd=folder, check=True, capture_output=True)

    issue(f'{name}-root')
    issue(f'{name}-issuer', f'{name}-root')
    issue(name, f'{name}-issuer')
    chain = Path(folder, f'{name}.pem')
    chain.write_text(chain.read_text() + Path(folder, f'{name}-issuer.pem').read_text())
    return {'cert': str(chain), 'key': f'{folder}/{name}.key'}


class MutualTlsServer(JsonServer):
    """Answers only clients under that root. `endpoint` is for a source, and `name` for its settings."""

    def __init__(self, answer: Callable[..., object], root: str) -> None:
        super().__init__(answer)
        context, pin, _ = tls_context(None)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(root)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.name = f'127.0.0.1:{self.server_port}'
        self.endpoint = {'url': f'https://{self.name}/', 'pins': [pin]}

    def handle_error(self, *_: object) -> None:
        """A refused handshake is what this server is for."""
