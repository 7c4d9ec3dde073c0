/* verified.c - see verified.h.
 *
 * A set-associative cache in static memory. A thread that finds a set locked goes on without it,
 * so nobody waits, and a fork() in the middle costs the child one set. */
#include "crypto/verified.h"

#include <stdatomic.h>

#define VERIFIED_WAYS 4u
#define VERIFIED_SETS (MK_VERIFIED_MAX / VERIFIED_WAYS)

struct verified_set {
    atomic_bool locked;
    uint8_t n, next; /* the names in use, and the one to replace */
    bool is_good[VERIFIED_WAYS];
    struct mk_id names[VERIFIED_WAYS];
};

static struct verified_set verified_sets[VERIFIED_SETS];

/** NULL: another thread has it. */
static struct verified_set *verified_lock(const struct mk_id *name)
{
    struct verified_set *s = &verified_sets[(name->b[0] << 8 | name->b[1]) % VERIFIED_SETS];

    return atomic_exchange_explicit(&s->locked, true, memory_order_acquire) ? NULL : s;
}

static void verified_unlock(struct verified_set *s)
{
    atomic_store_explicit(&s->locked, false, memory_order_release);
}

struct mk_id mk_verified_name(const struct mk_peer *peer, struct mk_bytes message,
                              const struct mk_signature *sig)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(peer), MK_ID_BYTES(sig), message};

    return mk_hash_many(parts, MK_COUNT(parts));
}

bool mk_verified_find(const struct mk_id *name, bool *ret_good)
{
    struct verified_set *s = verified_lock(name);
    bool found = false;

    if (s == NULL)
        return false;
    for (unsigned i = 0; i < s->n && !found; i++) {
        found = mk_id_eq(&s->names[i], name);
        *ret_good = found && s->is_good[i];
    }
    verified_unlock(s);
    return found;
}

void mk_verified_add(const struct mk_id *name, bool is_good)
{
    struct verified_set *s = verified_lock(name);

    if (s == NULL)
        return;
    s->names[s->next] = *name;
    s->is_good[s->next] = is_good;
    s->next = (s->next + 1) % VERIFIED_WAYS;
    s->n += s->n < VERIFIED_WAYS;
    verified_unlock(s);
}
