"""Public test data, unchanged in value.

REQUESTS are examples of Ethereum's remote signing API (github.com/ethereum/remote-signing-api,
signing/paths/sign.yaml), each with the signing root that the document states. KEYSTORES are the
test cases of EIP-2335 (CC0)."""
CHAIN = '04700007fabc8282644aed6d1c7c9e21d38a03a0c4ba193f3afe428824b3a673'
VERSION = '0x00000001'
FORK_INFO = {'fork': {'previous_version': VERSION, 'current_version': VERSION, 'epoch': '1'},
             'genesis_validators_root': '0x' + CHAIN}
PUBKEY = '0x8f82597c919c056571a05dfe83e6a7d32acf9ad8931be04d11384e95468cd68b40129864ae12745f774654bbac09b057'
HEAD = '0x235bc3400c2839fd856a524871200bd5e362db615fc4565e1870ed9a2a936464'


def vote_data(slot, root, source=0, target=0):
    return {'slot': str(slot), 'index': '0', 'beacon_block_root': root,
            'source': {'epoch': str(source), 'root': '0x' + '00' * 32}, 'target': {'epoch': str(target), 'root': root}}


def _aggregate(**bits):
    data = vote_data(0, '0x100814c335d0ced5014cfa9d2e375e6d9b4e197381f8ce8af0473200fdc917fd')
    signature = ('0xa627242e4a5853708f4ebf923960fb8192f93f2233cd347e05239d86dd9fb66b721ceec1baeae6647f498c9126074f11'
                 '01a87854d674b6eebc220fd8c3d8405bdfd8e286b707975d9e00a56ec6cbbf762f23607d490f0bbb16c3e0e483d51875')
    proof = ('0xa63f73a03f1f42b1fd0a988b614d511eb346d0a91c809694ef76df5ae021f0f144d64e612d735bc8820950cf6f7f84cd'
             '0ae194bfe3d4242fe79688f83462e3f69d9d33de71aab0721b7dab9d6960875e5fdfd26b171a75fb51af822043820c47')
    return {'aggregator_index': '1', 'aggregate': {'data': data, 'signature': signature, **bits}, 'selection_proof': proof}


def _request(kind, root, **fields):
    forked = {} if kind in ('DEPOSIT', 'VALIDATOR_REGISTRATION') else {'fork_info': FORK_INFO}
    return {'type': kind, 'signingRoot': '0x' + root, **forked, **fields}


_CONTRIBUTION = {
    'aggregator_index': '11',
    'selection_proof': '0x8f5c34de9e22ceaa7e8d165fc0553b32f02188539e89e2cc91e2eb9077645986550d872ee3403204ae5d554eae3cac12'
                       '124e18d2324bccc814775316aaef352abc0450812b3ca9fde96ecafa911b3b8bfddca8db4027f08e29c22a9c370ad933',
    'contribution': {
        'slot': '0', 'beacon_block_root': HEAD, 'subcommittee_index': '1', 'aggregation_bits': '0x24' + '00' * 15,
        'signature': '0x9005ed0936f527d416609285b355fe6b9610d730c18b9d2f4942ba7d0eb95ba304ff46b6a2fb86f0c756bf09274db8e1'
                     '1399b7642f9fc5ae50b5bd9c1d87654277a19bfc3df78d36da16f44a48630d9550774a4ca9f3a5b55bbf33345ad2ec71'}}
_BEFORE_ELECTRA = '8d777156899cb02e0e66217afd832886239752a59a393218f6c603bcf615b4f8'

REQUESTS = [
    _request('ATTESTATION', '548c9a015f4c96cb8b1ddbbdfca85846f85bf9f344a434c140f378cdfb5341f0',
             attestation=vote_data(32, '0xb2eedb01adbd02c828d5eec09b4c70cbba12ffffba525ebf48aca33028e8ad89')),
    _request('AGGREGATION_SLOT', '1fb90dd6e8b2670e6949347bc4eaacd37f9b6cc6e42c559973e362c800e853b9',
             aggregation_slot={'slot': '119'},
             fork_info={**FORK_INFO, 'fork': {'previousVersion': VERSION, 'currentVersion': VERSION, 'epoch': '1'}}),
    _request('AGGREGATE_AND_PROOF_V2', '1180bcb41bda522b3420274c6e4931c37ecf4eef99a57e4d04fc81e82b2ced40',
             aggregate_and_proof={'version': 'ELECTRA', 'data': _aggregate(
                 aggregation_bits='0x0000000000000000000000000000000000000000000101', committee_bits='0x0000000000000001')}),
    _request('AGGREGATE_AND_PROOF_V2', _BEFORE_ELECTRA,
             aggregate_and_proof={'version': 'DENEB', 'data': _aggregate(aggregation_bits='0x00000101')}),
    _request('AGGREGATE_AND_PROOF', _BEFORE_ELECTRA, aggregate_and_proof=_aggregate(aggregation_bits='0x00000101')),
    _request('RANDAO_REVEAL', '3d047c51a8b03630781dc4c5519c17f7de87174246ff2deed0f195c6c775f91e',
             randao_reveal={'epoch': '3'}),
    _request('SYNC_COMMITTEE_MESSAGE', 'a6f60df2817ea5b52eed1fefebbad746ef64c6249fc05c90c9e0f520cc75bb95',
             sync_committee_message={'beacon_block_root': HEAD, 'slot': '0'}),
    _request('SYNC_COMMITTEE_SELECTION_PROOF', '50d85c783ab27c1eb3f3efa914b91cb93ffd677137b15c27ba5bb548306e6963',
             sync_aggregator_selection_data={'slot': '0', 'subcommittee_index': '0'}),
    _request('SYNC_COMMITTEE_CONTRIBUTION_AND_PROOF', 'ae94702468b584a3b1c422bc1b39cc523d9175ba3b9ac1cccb699c00507cc1a5',
             contribution_and_proof=_CONTRIBUTION),
    _request('VALIDATOR_REGISTRATION', 'e4d2b3dd1e23807b90af0b1768cc7de12d4353320adb486f1bdaeed6b67009ea',
             validator_registration={'fee_recipient': '0x6fdfab408c56b6105a76eff5c0435d09fc6ed7a9', 'pubkey': PUBKEY,
                                     'gas_limit': '4658411424342975020', 'timestamp': '4663368873993027404'}),
    _request('DEPOSIT', '3a49cdd70862ee95fed10e7494a8caa16af1be2f53612fc74dad27260bb2d711',
             deposit={'pubkey': PUBKEY, 'amount': '32', 'genesis_fork_version': VERSION,
                      'withdrawal_credentials': '0x39722cbbf8b91a4b9045c5e6175f1001eac32f7fcd5eccda5c6e62fc4e638508'}),
    _request('VOLUNTARY_EXIT', '38e9f1cfe7926ce5366b633b7fc7113129025737394002d2637faaeefc56913d',
             voluntary_exit={'epoch': '119', 'validator_index': '0'}),
]

PASSWORD = ''.join(chr(ord(c) - ord('a') + 0x1d51e) for c in 'testpassword') + '\U0001f511'  # in Fraktur letters
SECRET = '000000000019d6689c085ae165831e934ff763ae46a2a6c172b3f1b60a8ce26f'
KEY = '9612d7a727c9d0a22e185a1c768478dfe919cada9266988cb32359c11f2b7b27f4ae4040902382ae2910c15e2b420d07'


def _keystore(kdf, checksum, cipher, **params):
    params.update(dklen=32, salt='d4e56740f876aef8c010b86a40d5f56745a118d0906a34e69aec8c0db1cb8fa3')
    return {'version': 4, 'pubkey': KEY, 'crypto': {
        'kdf': {'function': kdf, 'params': params, 'message': ''},
        'checksum': {'function': 'sha256', 'params': {}, 'message': checksum},
        'cipher': {'function': 'aes-128-ctr', 'params': {'iv': '264daa3f303d7259501c93d997d84fe6'}, 'message': cipher}}}


KEYSTORES = [
    _keystore('pbkdf2', '8a9f5d9912ed7e75ea794bc5a89bca5f193721d30868ade6f73043c6ea6febf1',
              'cee03fde2af33149775b7223e7845e4fb2c8ae1792e5f99fe9ecf474cc8c16ad', c=262144, prf='hmac-sha256'),
    _keystore('scrypt', 'd2217fe5f3e9a1e34581ef8a78f7c9928e436d36dacc5e846690a5581e8ea484',
              '06ae90d55fe0a6e9c5c3bc5b170827b2e5cce3929ed3f116c2811e6366dfe20f', n=262144, r=8, p=1),
]
