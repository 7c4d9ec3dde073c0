/* code.c - see node/code.h and internal/code.h. */
#include "node/code.h"

#include <internal/code.h>
#include <mosaik/node.h>

static struct mk_code code_of_binding;

void mk_process_set_code(const char *runtime, struct mk_bytes program)
{
    const struct mk_id hash = mk_hash(program);
    char hex[MK_ID_HEX];

    code_of_binding = mk_code_from_wire(
        &(struct mk_wire_code){mk_str_of(mk_id_hex(&hash, hex)), mk_str_of(runtime)});
}

struct mk_code mk_process_code(void)
{
    struct mk_code code = code_of_binding;

    _Static_assert(sizeof code.hash == MK_BUILD_ID_TEXT, "a build id is a code hash");
    if (code.hash[0] == '\0')
        mk_build_id(code.hash);
    return code;
}
