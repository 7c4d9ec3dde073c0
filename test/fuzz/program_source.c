/* program_source.c - the files of a proposed program: no name leaves the folder of its copy. */
#include "targets.h"

#include "host/program/program.h"

#include <mosaik/text.h>
#include <string.h>

bool fuzz_program_source(const uint8_t *p, size_t n)
{
    struct program_source s = {0};
    struct mk_arena a = {0};
    const bool ok = program_source_read(&s, MK_BYTES(p, n), &a, NULL) == 0;

    for (size_t i = 0; ok && i < s.n; i++) {
        const char *name = mk_arena_str(&a, s.v[i].name).p;

        FUZZ_CHECK(strlen(name) == s.v[i].name.n && strpbrk(name, "\n\033 ") == NULL);
        FUZZ_CHECK(name[0] != '/' && name[0] != '.' && strstr(name, "/.") == NULL);
        for (size_t k = 0; k < i; k++)
            FUZZ_CHECK(!mk_str_eq(s.v[k].name, s.v[i].name));
    }
    mk_arena_done(&a);
    return ok;
}

void fuzz_make_program_source(struct fuzz_random *r, struct mk_buf *out)
{
    struct program_file v[3];
    struct mk_arena a = {0};
    const struct program_source s = {v, 1 + fuzz_below(r, MK_COUNT(v))};
    struct mk_bytes encoded;

    for (size_t i = 0; i < s.n; i++) {
        v[i] = (struct program_file){
            mk_str_of(mk_arena_printf(&a, "lib%zu/m%u.py", i, (unsigned)fuzz_below(r, 32))),
            MK_BYTES("pass\n", 5)};
    }
    encoded = mk_encode_in(&a, &program_source_type, &s);
    mk_buf_put(out, encoded.p, encoded.n);
    mk_arena_done(&a);
}
