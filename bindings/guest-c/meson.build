# The guest library is not compiled here. The program carries its source, and all that it includes, for `coalition build`.
guest_c_files = files('crypto.c', 'describe.c', 'dispatch.c', 'entry.c', 'guest.h', 'null.c', 'rule.c', 'support.c', 'wasi.c')
foreach folder, names : {
  'include/coalition': ['amount.h', 'config.h', 'crypto.h', 'file.h', 'identity.h', 'main.h', 'modules.h', 'organism.h',
    'service.h', 'tool.h'],
  'include/internal': ['assert.h', 'growth.h', 'exact_json.h', 'libc.h', 'logical.h'],
  'include/mosaik': ['attest.h', 'bytes.h', 'cause.h', 'datum.h', 'emulator.h', 'error.h', 'id.h', 'input.h', 'key.h', 'loop.h',
    'machine.h', 'network.h', 'node.h', 'outcome.h', 'range.h', 'records.h', 'refusal.h', 'retention.h', 'roster.h',
    'text.h', 'ticket.h', 'trust.h', 'values.h', 'witness.h'],
  'lib/wasm': ['abi.h'],
  'src/base': ['arena.c', 'assert.h', 'buf.c', 'error.c', 'format.c', 'sort.c', 'text.c', 'utf8.h'],
  'src/codec': ['decode.c', 'encode.c', 'growth.c', 'json.c', 'layout.c', 'logical.c', 'records.c', 'rules.h',
    'scalar.h', 'sort_key.c', 'types.c', 'validate.c', 'wire.c'],
  'src/crypto': ['id.c'],
}
  foreach name : names
    guest_c_files += files('../..' / folder / name)
  endforeach
endforeach
