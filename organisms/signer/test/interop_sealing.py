"""Keys and a credential for a guest under QEMU: interop_sealing.py PROGRAM. Speaks TAP."""
import secrets
import shutil
from pathlib import Path

from frame import Missing, facts, free_port, main, run, until, write
from guest_bed import BOOT_PATIENCE, Guest, build, inside, missing
from node_bed import subfolder, toml_lines
from sealing_bed import image_signer
from service_bed import stored_bytes
from signer_bed import WAIT, listed, signer_file

SCRIPT = '''
open="coalition seal open --signer /run/input/images.toml --signer-key {public} --timeout {patience}"
echo "opened $($open /run/input/token.sealed)"
$open /run/input/foreign.sealed
echo "foreign $?"
exec coalition host start --unsupervised /etc/node.toml --found
'''


def guest(folder):
    """a booted image opens what was sealed to its computed registers, and its node runs with the key derived for them"""
    if why := missing():
        raise Missing(why)
    emulator, given, port, token = folder + '/emulator', subfolder(folder, 'input'), free_port(), secrets.token_hex(16)
    assert run('emulator', emulator)[0] == 0
    with image_signer(subfolder(folder, 'signer'), emulator) as signer:
        card = dict(operator_key='/run/input/provider.sealed', fee_wei=1, capacity=1, level=0, address=f'127.0.0.1:{port}')
        node = toml_lines(key='derived:node', store_key='derived:store', dir='/run/state', listen=f'0.0.0.0:{port}', advertise=f'127.0.0.1:{port}',
                          sealing=dict(signer='/run/input/images.toml', signer_key=signer.public, host_key='/run/input/host.key'),
                          components=[dict(file='/run/input/vault.toml', settings=dict(card=card))])
        script = SCRIPT.format(public=signer.public, patience=int(BOOT_PATIENCE))
        image = build(folder, ['sh', '/etc/start'], {'/etc/start': write(folder, 'start', script), '/etc/node.toml': write(folder, 'node.toml', node)},
                      programs=['coalition'])

        write(given, 'images.toml', inside(Path(signer.file).read_text()))
        facts('key', 'new', given + '/host.key')
        operator = facts('key', 'new', folder + '/provider.key')['peer']
        foreign = write(folder, 'foreign.json', Path(image.published).read_text().replace(image.pins['rtmr2'], '01' * 48))
        plain = write(folder, 'token', token)
        for secret, name, to in (plain, 'token', image.published), (plain, 'foreign', foreign), (folder + '/provider.key', 'provider', image.published):
            assert run('seal', secret, '--signer', signer.file, '--to', to, '-o', f'{given}/{name}.sealed')[0] == 0

        # Whoever has the emulator's seed can quote the computed registers, which saves a boot for the peer id.
        twin = shutil.copytree(emulator, folder + '/twin')
        assert run('emulator', twin, *(w for k, v in image.pins.items() for w in ('--' + k.replace('_', '-'), v)))[0] == 0
        peer = facts('seal', 'derive', '--signer', signer.file, '--signer-key', signer.public, '--label', 'node', '--key', given + '/host.key',
                     '--attest', twin + '/attest.toml', *WAIT)['peer']
        vault = signer_file(given, 'vault', 'frost-schnorr-ed25519', 1, 1, toml_lines(public='write', committee=[f'{peer}@127.0.0.1:{port}']))

        with Guest(image, emulator=emulator, input=given, forward=[port], more=['--outgoing']) as booted:
            assert booted.wait_for('opened ').strip() == token, booted.output
            assert booted.wait_for('foreign ').strip() == '1' and 'sealed to another image' in booted.output, booted.output
            booted.wait_for(f'node {peer} listens')
            facts('signer', 'create', vault, '--timeout', int(BOOT_PATIENCE))
            until(lambda: [(p['peer'], p['operator']) for p in listed('providers', vault)] == [(peer, operator)], 'a card by the sealed key')
            assert booted.stop() == 0, booted.output
    assert token.encode() not in stored_bytes(given) + stored_bytes(image.dir) + stored_bytes(folder + '/signer')


main(guest)
