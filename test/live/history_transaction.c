/* history_transaction.c - a recorded client's read transaction.
 *
 * It looks up two keys of the first map and one of the second, and reads a range of the second, in
 * a random order. It pauses before each read, so that other clients overwrite what it is to see. */
#include "history_clients.h"

#define TRANSACTION_PAUSE_MS 40u /* at most */

void history_plan_transaction(struct client *x, uint8_t key)
{
    struct prng *prng = &x->all->prng;
    const unsigned first = key - key % GROUP_KEYS;
    const unsigned lookups[] = {0, 2, prng_one_in(prng, 2) ? 1 : 3};
    const size_t n = MK_COUNT(lookups), start = prng_below(prng, n);
    struct operation *op = &x->op;

    x->transaction = (struct transaction){.range_at = (unsigned)prng_below(prng, n + 1)};
    op->n = 0;
    for (size_t i = 0; i <= n; i++) {
        if (i == x->transaction.range_at) {
            op->keys[op->n++] = (uint8_t)(first + 1);
            op->keys[op->n++] = (uint8_t)(first + 3);
        }
        if (i < n)
            op->keys[op->n++] = (uint8_t)(first + lookups[(start + i) % n]);
    }
}

/* The beginning has ended, or a read of n keys. */
static void transaction_advance(struct client *x, int status, unsigned n)
{
    struct transaction *t = &x->transaction;

    t->at += n;
    if (status == 0 && t->at < x->op.n) {
        t->due_ms = history_now_ms() + prng_below(&x->all->prng, TRANSACTION_PAUSE_MS);
        return;
    }
    mk_read_end(t->open);
    history_finish(x, status);
}

static void transaction_begun_cb(struct mk_read_beginning *b, int status,
                                 struct mk_read_transaction *open, const struct mk_fault *fault)
{
    struct client *x = mk_container_of(b, struct client, transaction.beginning);

    (void)fault;
    x->transaction.open = open;
    if (status == 0)
        history_record(x, "begun");
    transaction_advance(x, status, 0);
}

static void transaction_lookup_cb(struct mk_key_reading *r, int status,
                                  const struct mk_read_entry *entry, const struct mk_fault *fault)
{
    struct client *x = mk_container_of(r, struct client, transaction.lookup);

    (void)fault;
    if (status == 0 && entry->present)
        history_take_values(x, x->transaction.at, 1, entry->value);
    transaction_advance(x, status, 1);
}

static void transaction_range_cb(struct mk_range_reading *r, int status,
                                 const struct mk_range_page *page, const struct mk_fault *fault)
{
    struct client *x = mk_container_of(r, struct client, transaction.range);
    const unsigned first = x->transaction.at;
    size_t taken = 0;

    (void)fault;
    for (unsigned i = first; status == 0 && i < first + 2 && taken < page->entries.n; i++)
        if (mk_bytes_eq(page->entries.v[taken].key, MK_BYTES(&x->op.keys[i], 1)))
            history_take_values(x, i, 1, page->entries.v[taken++].value);
    if (status == 0 && (taken < page->entries.n || page->more))
        history_abort("a page is not of the range that was asked for");
    transaction_advance(x, status, 2);
}

int history_begin_transaction(struct client *x)
{
    struct transaction *t = &x->transaction;

    t->beginning.cb = transaction_begun_cb;
    t->lookup.cb = transaction_lookup_cb;
    t->range.cb = transaction_range_cb;
    return mk_read_begin(x->bond, &t->beginning,
                         &(struct mk_read_request){.timeout_ms = PATIENCE_MS,
                                                   .with_proof = prng_one_in(&x->all->prng, 3)});
}

static int transaction_read_range(struct transaction *t, const uint8_t keys[2])
{
    static const enum mk_range_cut cuts[2] = {MK_RANGE_FROM, MK_RANGE_THROUGH};
    const struct mk_surface_spec *spec = &registers_surfaces[registers_map_of(keys[0])];
    struct mk_range_request request = {.timeout_ms = PATIENCE_MS};
    struct mk_arena arena = {0};
    int rv = 0;

    for (unsigned i = 0; i < 2 && rv == 0; i++) {
        struct mk_sort_key bound;

        rv = mk_sort_key_of(&bound, spec->key, MK_BYTES(&keys[i], 1), NULL);
        if (rv == 0)
            mk_range_narrow(&request.range, cuts[i], &bound, &arena);
    }
    if (rv == 0)
        rv = mk_read_range(t->open, &t->range, spec, &request, NULL);
    mk_arena_done(&arena);
    return rv;
}

void history_continue_transaction(struct client *x)
{
    struct transaction *t = &x->transaction;
    const uint8_t *key = &x->op.keys[t->at];
    int rv;

    if (t->due_ms == 0 || history_now_ms() < t->due_ms)
        return;
    t->due_ms = 0;
    if (t->at == t->range_at)
        rv = transaction_read_range(t, key);
    else
        rv = mk_read_lookup(t->open, &t->lookup, &registers_surfaces[registers_map_of(*key)],
                            &(struct mk_key_request){MK_BYTES(key, 1), PATIENCE_MS}, NULL);
    if (rv != 0)
        history_abort(mk_strerror(rv));
}
