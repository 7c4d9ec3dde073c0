/* code.c - see code.h. */
#include "group/core/code.h"

#include <stdio.h>
#include <string.h>

bool mk_code_eq(const struct mk_code *a, const struct mk_code *b)
{
    return strcmp(a->hash, b->hash) == 0 && strcmp(a->runtime, b->runtime) == 0;
}

const char *mk_code_text(char out[MK_CODE_TEXT], const struct mk_code *code)
{
    (void)snprintf(out, MK_CODE_TEXT, "code %s%s%s", code->hash[0] != '\0' ? code->hash : "unknown",
                   code->runtime[0] != '\0' ? ", " : "", code->runtime);
    return out;
}

struct mk_wire_code mk_code_to_wire(const struct mk_code *code)
{
    return (struct mk_wire_code){mk_str_of(code->hash), mk_str_of(code->runtime)};
}

static void code_copy(char *out, size_t room, struct mk_str text)
{
    for (size_t i = 0; i < text.n && i + 1 < room; i++)
        out[i] = (char)(text.p[i] >= ' ' && text.p[i] <= '~' ? text.p[i] : '?');
}

struct mk_code mk_code_from_wire(const struct mk_wire_code *code)
{
    struct mk_code ret = {{0}, {0}};

    code_copy(ret.hash, sizeof ret.hash, code->hash);
    code_copy(ret.runtime, sizeof ret.runtime, code->runtime);
    return ret;
}
