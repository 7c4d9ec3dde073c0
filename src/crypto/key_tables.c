/* key_tables.c - see key_tables.h.
 *
 * A set-associative cache. A new key takes the place of the least recently used one, but only if
 * that one is idle. So when more keys sign than there are places, some keep their tables.
 *
 * As in verified.c, a thread that finds a set locked goes on without it. */
#include "crypto/key_tables.h"

#include "crypto/comb.h"
#include "crypto/edwards.h"

#include <stdatomic.h>
#include <string.h>

#define WAYS 16u
#define SETS (MK_KEY_TABLES_MAX / WAYS)
#define IDLE_AFTER 64u /* good signatures of other keys in its set */

struct key_tables_entry {
    struct mk_peer peer;
    unsigned good; /* signatures before it had a table */
    uint64_t idle_at;
    struct mk_comb *table;
};

struct key_tables_set {
    atomic_bool locked;
    uint64_t clock; /* counts good signatures */
    struct key_tables_entry entries[WAYS];
};

static struct key_tables_set key_tables_sets[SETS];

/** NULL: another thread has it. */
static struct key_tables_set *key_tables_lock(const struct mk_peer *peer)
{
    struct key_tables_set *s = &key_tables_sets[peer->b[0] % SETS];

    return atomic_exchange_explicit(&s->locked, true, memory_order_acquire) ? NULL : s;
}

static void key_tables_unlock(struct key_tables_set *s)
{
    atomic_store_explicit(&s->locked, false, memory_order_release);
}

static struct key_tables_entry *key_tables_find(struct key_tables_set *s,
                                                const struct mk_peer *peer)
{
    for (unsigned i = 0; i < WAYS; i++)
        if (mk_peer_eq(&s->entries[i].peer, peer))
            return &s->entries[i];
    return NULL;
}

static const struct mk_comb *key_tables_base(void)
{
    static _Atomic(struct mk_comb *) base;
    struct mk_comb *known = base, *made;
    uint8_t point[32];

    if (known != NULL)
        return known;
    mk_edwards_mul(point, (const uint8_t[32]){1}, NULL);
    made = mk_comb_new(point);
    if (!atomic_compare_exchange_strong(&base, &known, made))
        mk_free(made);
    return base;
}

bool mk_key_tables_accept(const struct mk_peer *peer, struct mk_bytes message,
                          const struct mk_signature *sig)
{
    struct key_tables_set *s = key_tables_lock(peer);
    struct key_tables_entry *e;
    uint8_t k[32], r[32];
    bool good = false;

    if (s == NULL)
        return false;
    e = key_tables_find(s, peer);
    if (e != NULL && e->table != NULL) {
        mk_edwards_challenge(k, sig->b, peer->b, message);
        mk_comb_difference(r, sig->b + sizeof r, key_tables_base(), k, e->table);
        good = memcmp(r, sig->b, sizeof r) == 0;
        if (good)
            e->idle_at = s->clock++ + IDLE_AFTER;
    }
    key_tables_unlock(s);
    return good;
}

/** NULL: there is no place. */
static struct key_tables_entry *key_tables_insert(struct key_tables_set *s,
                                                  const struct mk_peer *peer)
{
    struct key_tables_entry *oldest = s->entries;

    for (unsigned i = 1; i < WAYS; i++)
        if (s->entries[i].idle_at < oldest->idle_at)
            oldest = &s->entries[i];
    if (oldest->idle_at > s->clock)
        return NULL;
    mk_free(oldest->table);
    *oldest = (struct key_tables_entry){.peer = *peer};
    return oldest;
}

void mk_key_tables_count(const struct mk_peer *peer)
{
    struct key_tables_set *s = key_tables_lock(peer);
    struct key_tables_entry *e;

    if (s == NULL)
        return;
    e = key_tables_find(s, peer);
    if (e == NULL)
        e = key_tables_insert(s, peer);
    if (e != NULL) {
        e->idle_at = s->clock + IDLE_AFTER;
        if (e->table == NULL && ++e->good == MK_KEY_TABLES_AFTER)
            e->table = mk_comb_new(peer->b);
    }
    s->clock++;
    key_tables_unlock(s);
}
