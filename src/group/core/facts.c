/* facts.c - a member's small stored values. */
#include "base/planted.h"
#include "group/core/core.h"
#include "group/core/written.h"

uint64_t mk_fact_put(struct mk_group *g, const char *fact, const struct mk_type *type,
                     const void *value)
{
    struct mk_buf pc = {0};
    uint64_t lsn = UINT64_MAX;
    int rv;

    mk_encode(&pc, type, value);
    rv = mk_store_put(g->disk, &lsn, fact, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    if (rv != 0)
        mk_group_fail(g, rv, rv == MK_ELIMIT ? "a value is too large to store" : "the disk failed");
    return lsn;
}

bool mk_fact_get(const struct mk_store_group *disk, void *ret, const char *fact,
                 const struct mk_type *type, struct mk_arena *arena)
{
    struct mk_bytes pc;

    return mk_store_get(disk, &pc, fact) == 0 &&
           mk_decode(ret, type, mk_arena_bytes(arena, pc), arena, NULL) == 0;
}

bool mk_fact_get_sealed(const struct mk_group *g, struct mk_sealed_copy *ret, const char *fact)
{
    struct mk_arena arena = {0};
    struct mk_sealed s;
    struct mk_bytes pc;
    bool there = mk_store_get(g->disk, &pc, fact) == 0 &&
                 mk_decode(&s, &mk_sealed_type, pc, &arena, NULL) == 0;

    if (there)
        mk_sealed_copy(ret, &s);
    mk_arena_done(&arena);
    return there;
}

struct mk_id mk_fact_hash(const struct mk_type *type, const void *value)
{
    struct mk_buf pc = {0};
    struct mk_id id;

    mk_encode(&pc, type, value);
    id = mk_hash(mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    return id;
}

bool mk_fact_is_founding(const struct mk_group *g, struct mk_bytes founding)
{
    struct mk_bytes stored;

    return MK_PLANTED(OTHER_FOUNDING) ||
           (mk_store_get(g->disk, &stored, FACT_FOUNDING) == 0 && mk_bytes_eq(stored, founding));
}
