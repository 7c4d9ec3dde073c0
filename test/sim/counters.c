/* counters.c - see counters.h. */
#include "counters.h"
#include "crypto/verified.h"
#include "net/net.h"
#include "world_int.h"

struct node_cache {
    size_t added;
    struct mk_id names[MK_VERIFIED_MAX];
    bool is_good[MK_VERIFIED_MAX];
};

static struct world *world;
static struct counts counts;
static struct node_cache caches[WORLD_NODES_MAX + 1]; /* the last is for calls between turns */

void counters_attach(struct world *w)
{
    world = w;
    for (size_t i = 0; i < MK_COUNT(caches); i++)
        caches[i].added = 0;
}

struct counts counters_take(void)
{
    const struct counts taken = counts;

    counts = (struct counts){{0}};
    return taken;
}

static struct node_cache *running_cache(void)
{
    return &caches[world->running != NULL ? world->running->node->index : WORLD_NODES_MAX];
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,bugprone-macro-parentheses):
 * the linker's names. A wrapper does not compile unless it has the type of what it wraps. */
#define WRAP(type, name, ...)                      \
    __typeof__(name) __real_##name, __wrap_##name; \
    type __wrap_##name(__VA_ARGS__)

#define COUNTED(counter, type, name, arguments, ...) \
    WRAP(type, name, __VA_ARGS__)                    \
    {                                                \
        counts.of[counter]++;                        \
        return __real_##name arguments;              \
    }

#define WITHOUT_ALLOCATIONS(statement)                             \
    do {                                                           \
        const unsigned long before = counts.of[COUNT_ALLOCATIONS]; \
        statement;                                                 \
        counts.of[COUNT_ALLOCATIONS] = before;                     \
    } while (0)

COUNTED(COUNT_ALLOCATIONS, void *, mk_alloc, (n), size_t n)
COUNTED(COUNT_ALLOCATIONS, void *, mk_realloc, (p, n), void *p, size_t n)
COUNTED(COUNT_ALLOCATIONS, void *, mk_memdup, (p, n), const void *p, size_t n)
COUNTED(COUNT_ALLOCATIONS, char *, mk_strdup, (s), const char *s)
COUNTED(COUNT_MESSAGES, int, mk_conv_send, (c, m), struct mk_conv *c, struct mk_bytes m)
COUNTED(COUNT_MESSAGES, int, mk_conv_sendv, (c, parts, n), struct mk_conv *c,
        const struct mk_bytes *parts, size_t n)
COUNTED(COUNT_MESSAGES, int, mk_conv_send_datum, (c, t, value), struct mk_conv *c,
        const struct mk_type *t, const void *value)
COUNTED(COUNT_MESSAGES, int, mk_conv_open, (l, ret, proto, first, cbs, owner), struct mk_link *l,
        struct mk_conv **ret, const char *proto, struct mk_bytes first,
        const struct mk_conv_cbs *cbs, void *owner)
COUNTED(COUNT_MESSAGES, int, mk_conv_open_datum, (l, ret, proto, t, first, cbs, owner),
        struct mk_link *l, struct mk_conv **ret, const char *proto, const struct mk_type *t,
        const void *first, const struct mk_conv_cbs *cbs, void *owner)
COUNTED(COUNT_SYNCS, int, sim_file_sync, (f), struct mk_file *f)
COUNTED(COUNT_SYNCS, int, sim_dir_sync, (e, path), struct mk_env *e, const char *path)

WRAP(void, sim_write_sync, struct mk_file *f, struct mk_write_sync *w)
{
    counts.of[COUNT_SYNCS] += w->dir == NULL; /* otherwise sim_dir_sync() follows */
    WITHOUT_ALLOCATIONS(__real_sim_write_sync(f, w));
}

WRAP(int, sim_file_write, struct mk_file *f, const void *p, size_t n, uint64_t off)
{
    int rv;

    WITHOUT_ALLOCATIONS(rv = __real_sim_file_write(f, p, n, off));
    return rv;
}

WRAP(int, sim_sock_write, struct mk_sock *s, const void *p, size_t n)
{
    int rv;

    counts.of[COUNT_SENDS]++;
    WITHOUT_ALLOCATIONS(rv = __real_sim_sock_write(s, p, n));
    return rv;
}

WRAP(void, sim_net_flush, struct sim_life *l)
{
    WITHOUT_ALLOCATIONS(__real_sim_net_flush(l));
}

WRAP(void, mk_sign, const struct mk_key *k, struct mk_bytes message, struct mk_signature *ret)
{
    counts.of[COUNT_SIGNATURES]++;
    __real_mk_sign(k, message, ret);
}

WRAP(bool, mk_verified_find, const struct mk_id *name, bool *ret_good)
{
    const struct node_cache *c = running_cache();

    for (size_t i = mk_min(c->added, MK_VERIFIED_MAX); i-- > 0;)
        if (c->names[i].b[0] == name->b[0] && mk_id_eq(&c->names[i], name)) {
            *ret_good = c->is_good[i];
            return true;
        }
    return false;
}

/* This follows each verification, whichever library has done it. */
WRAP(void, mk_verified_add, const struct mk_id *name, bool is_good)
{
    struct node_cache *c = running_cache();

    counts.of[COUNT_VERIFICATIONS]++;
    c->is_good[c->added % MK_VERIFIED_MAX] = is_good;
    c->names[c->added++ % MK_VERIFIED_MAX] = *name;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,bugprone-macro-parentheses) */
