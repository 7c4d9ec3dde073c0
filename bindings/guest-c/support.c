/* support.c - the few symbols of the runtime whose own files cannot be compiled for a module. */
#include "guest.h"

#include <coalition/amount.h>
#include <coalition/crypto.h>
#include <internal/assert.h>
#include <mosaik/values.h>

#include <stdlib.h>
#include <string.h>

const struct mk_type coa_ms_type = {
    .kind = MK_KIND_U64, .size = sizeof(uint64_t), .token = "coa_ms"};
const struct mk_type coa_text_id_type = {
    .kind = MK_KIND_ID, .size = sizeof(struct mk_id), .token = "coa_text_id"};
COA_AMOUNT_DEFINE(coa_microusd, 1000)
COA_AMOUNT_DEFINE(coa_small_amount, 0)

void *mk_decode_in(struct mk_arena *arena, const struct mk_type *t, struct mk_bytes in)
{
    void *value = mk_arena_take(arena, t->size);

    return mk_decode(value, t, in, arena, NULL) == 0 ? value : NULL;
}

struct mk_id mk_hash(struct mk_bytes x)
{
    return coa_blake3(x);
}

void mk_assert_failed(const char *what, const char *file, int line)
{
    coa_guest_abort("assertion failed: %s (%s:%d)", what, file, line);
}

/* --- memory. Its limit is the same on every member, so reaching it is an ordinary failure. ---- */

void *mk_realloc(void *p, size_t n)
{
    void *moved = realloc(p, n > 0 ? n : 1); /* tidy: ok, this is the wrapper */

    if (moved == NULL)
        coa_guest_abort("it is out of memory; call coa_release_reads() in a long scan, or build "
                        "the module with a larger --memory-mib");
    return moved;
}

void *mk_alloc(size_t n)
{
    return memset(mk_realloc(NULL, n), 0, n);
}

void *mk_memdup(const void *p, size_t n)
{
    return n > 0 ? memcpy(mk_realloc(NULL, n), p, n) : mk_alloc(0);
}

char *mk_strdup(const char *s)
{
    return mk_memdup(s, strlen(s) + 1);
}

void mk_free(void *p)
{
    free(p); /* tidy: ok, this is the wrapper */
}

/* --- A driver never runs. These let it link, so that the build can say what is wrong. --------- */

bool coa_io_sleep(struct coa_io *io, uint64_t ms)
{
    (void)io;
    (void)ms;
    return false;
}

bool coa_io_leads(struct coa_io *io)
{
    (void)io;
    return false;
}

int coa_io_execute(struct coa_io *io, void *ret_answer, unsigned command, const void *input,
                   struct mk_arena *a, struct mk_fault *reterr)
{
    (void)io;
    (void)ret_answer;
    (void)command;
    (void)input;
    (void)a;
    return mk_fault(reterr, MK_ECLOSED, "a module has no driver");
}

int coa_io_query(struct coa_io *io, void *ret_answer, unsigned query, const void *input,
                 struct mk_arena *a, struct mk_fault *reterr)
{
    return coa_io_execute(io, ret_answer, query, input, a, reterr);
}
