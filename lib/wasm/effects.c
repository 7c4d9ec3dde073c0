/* effects.c - see effects.h. It must split valid code into instructions exactly as the engine does,
 * or an instruction could hide in another's operand. So it gives up at all that it does not list,
 * including the longer encodings of later proposals. */
#include "wasm/effects.h"

#include "wasm/host.h"
#include "wasm/sections.h"

enum effects_opcode {
    EFFECTS_UNREACHABLE = 0x00,
    EFFECTS_NOP = 0x01,
    EFFECTS_BLOCK = 0x02,
    EFFECTS_LOOP = 0x03,
    EFFECTS_IF = 0x04,
    EFFECTS_ELSE = 0x05,
    EFFECTS_END = 0x0b,
    EFFECTS_BR = 0x0c,
    EFFECTS_BR_IF = 0x0d,
    EFFECTS_BR_TABLE = 0x0e,
    EFFECTS_RETURN = 0x0f,
    EFFECTS_CALL = 0x10,
    EFFECTS_CALL_INDIRECT = 0x11,
    EFFECTS_DROP = 0x1a,
    EFFECTS_SELECT = 0x1b,
    EFFECTS_SELECT_TYPED = 0x1c,
    EFFECTS_LOCAL_GET = 0x20,
    EFFECTS_LOCAL_SET = 0x21,
    EFFECTS_LOCAL_TEE = 0x22,
    EFFECTS_GLOBAL_GET = 0x23,
    EFFECTS_GLOBAL_SET = 0x24,
    EFFECTS_TABLE_GET = 0x25,
    EFFECTS_TABLE_SET = 0x26,
    EFFECTS_FIRST_LOAD = 0x28,
    EFFECTS_LAST_STORE = 0x3e,
    EFFECTS_MEMORY_SIZE = 0x3f,
    EFFECTS_MEMORY_GROW = 0x40,
    EFFECTS_I32_CONST = 0x41,
    EFFECTS_I64_CONST = 0x42,
    EFFECTS_F32_CONST = 0x43,
    EFFECTS_F64_CONST = 0x44,
    EFFECTS_FIRST_NUMERIC = 0x45,
    EFFECTS_LAST_NUMERIC = 0xc4,
    EFFECTS_REF_NULL = 0xd0,
    EFFECTS_REF_IS_NULL = 0xd1,
    EFFECTS_REF_FUNC = 0xd2,
    EFFECTS_PREFIX = 0xfc,
};

enum effects_prefixed {
    EFFECTS_LAST_SATURATING = 7,
    EFFECTS_MEMORY_INIT = 8,
    EFFECTS_MEMORY_COPY = 10,
    EFFECTS_MEMORY_FILL = 11,
    EFFECTS_TABLE_INIT = 12,
    EFFECTS_TABLE_COPY = 14,
    EFFECTS_TABLE_SIZE = 16,
    EFFECTS_LAST_PREFIXED = 17,
};

#define EFFECTS_EMPTY_BLOCK 0x40u
#define EFFECTS_NAMES_MEMORY 0x40u /* in an alignment: another operand follows */

static void effects_skip_numbers(struct mk_reader *in, uint64_t n)
{
    while (n > 0 && !in->failed)
        n -= mk_read_u8(in) < 0x80;
}

static bool effects_is_type(uint8_t byte)
{
    return (byte >= WASM_F64 && byte <= WASM_I32) || byte == WASM_FUNCREF;
}

/* The index of a type is a signed number, so no index is one byte of 0x40 or more. */
static bool effects_block_type(struct mk_reader *in)
{
    const uint8_t first = mk_read_u8(in);

    effects_skip_numbers(in, first >= 0x80);
    return first <= EFFECTS_EMPTY_BLOCK || first >= 0x80 || effects_is_type(first);
}

static bool effects_add_global(struct wasm_effects *io, uint32_t index)
{
    for (uint32_t i = 0; i < io->n_globals; i++)
        if (io->globals[i] == index)
            return true;
    if (io->n_globals == WASM_EFFECTS_GLOBALS_MAX)
        return false;
    io->globals[io->n_globals++] = index;
    return true;
}

static bool effects_prefixed(struct wasm_effects *io, struct mk_reader *in)
{
    const uint32_t opcode = wasm_read_u32(in);
    const bool copies_memory = opcode == EFFECTS_MEMORY_INIT || opcode == EFFECTS_MEMORY_COPY;
    const bool copies_table = opcode == EFFECTS_TABLE_INIT || opcode == EFFECTS_TABLE_COPY;

    if (opcode <= EFFECTS_LAST_SATURATING)
        return true;
    effects_skip_numbers(in, copies_memory || copies_table ? 2 : 1);
    io->only_globals &=
        copies_memory || opcode == EFFECTS_MEMORY_FILL || opcode == EFFECTS_TABLE_SIZE;
    return opcode <= EFFECTS_LAST_PREFIXED;
}

static void effects_branch_table(struct wasm_effects *io, struct mk_reader *in)
{
    const uint32_t targets = wasm_read_u32(in);

    io->branch_targets = mk_max(io->branch_targets, targets);
    effects_skip_numbers(in, (uint64_t)targets + 1);
}

static bool effects_access(struct mk_reader *in)
{
    const uint32_t alignment = wasm_read_u32(in);

    effects_skip_numbers(in, 1);
    return alignment < EFFECTS_NAMES_MEMORY;
}

/* False: it is unknown, and so is where the next one begins. */
static bool effects_instruction(struct wasm_effects *io, struct mk_reader *in)
{
    const uint8_t opcode = mk_read_u8(in);

    switch (opcode) {
    case EFFECTS_UNREACHABLE:
    case EFFECTS_NOP:
    case EFFECTS_ELSE:
    case EFFECTS_END:
    case EFFECTS_RETURN:
    case EFFECTS_DROP:
    case EFFECTS_SELECT:
    case EFFECTS_REF_IS_NULL:
        return true;
    case EFFECTS_BLOCK:
    case EFFECTS_LOOP:
    case EFFECTS_IF:
        return effects_block_type(in);
    case EFFECTS_BR:
    case EFFECTS_BR_IF:
    case EFFECTS_CALL:
    case EFFECTS_LOCAL_GET:
    case EFFECTS_LOCAL_SET:
    case EFFECTS_LOCAL_TEE:
    case EFFECTS_GLOBAL_GET:
    case EFFECTS_TABLE_GET:
    case EFFECTS_MEMORY_SIZE:
    case EFFECTS_MEMORY_GROW:
    case EFFECTS_I32_CONST:
    case EFFECTS_I64_CONST:
    case EFFECTS_REF_FUNC:
        effects_skip_numbers(in, 1);
        return true;
    case EFFECTS_CALL_INDIRECT:
        effects_skip_numbers(in, 2);
        return true;
    case EFFECTS_BR_TABLE:
        effects_branch_table(io, in);
        return true;
    case EFFECTS_F32_CONST:
    case EFFECTS_F64_CONST:
        mk_read_bytes(in, opcode == EFFECTS_F32_CONST ? 4 : 8);
        return true;
    case EFFECTS_SELECT_TYPED:
        return wasm_read_u32(in) == 1 && effects_is_type(mk_read_u8(in));
    case EFFECTS_REF_NULL:
        return mk_read_u8(in) == WASM_FUNCREF;
    case EFFECTS_GLOBAL_SET:
        io->only_globals &= effects_add_global(io, wasm_read_u32(in));
        return true;
    case EFFECTS_TABLE_SET:
        effects_skip_numbers(in, 1);
        io->only_globals = false;
        return true;
    case EFFECTS_PREFIX:
        return effects_prefixed(io, in);
    default:
        if (opcode >= EFFECTS_FIRST_LOAD && opcode <= EFFECTS_LAST_STORE)
            return effects_access(in);
        return opcode >= EFFECTS_FIRST_NUMERIC && opcode <= EFFECTS_LAST_NUMERIC;
    }
}

static void effects_function(struct wasm_effects *io, struct mk_bytes body)
{
    struct mk_reader in = {body.p, body.n};
    bool known = true;

    for (uint32_t locals = wasm_read_u32(&in); known && locals > 0 && !in.failed; locals--) {
        effects_skip_numbers(&in, 1);
        known = effects_is_type(mk_read_u8(&in));
    }
    while (known && in.n > 0 && !in.failed)
        known = effects_instruction(io, &in);
    if (!known || in.failed) {
        io->only_globals = false;
        io->branch_targets = mk_max(io->branch_targets, body.n); /* each takes at least a byte */
    }
}

struct wasm_effects wasm_effects_of(struct mk_bytes code)
{
    struct mk_reader in = {code.p, code.n};
    struct wasm_effects e = {.only_globals = true};

    for (uint32_t n = wasm_read_u32(&in); !in.failed && n > 0; n--)
        effects_function(&e, mk_read_bytes(&in, wasm_read_u32(&in)));
    return e.only_globals && !in.failed && in.n == 0
               ? e
               : (struct wasm_effects){.branch_targets = e.branch_targets};
}
