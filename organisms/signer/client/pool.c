/* pool.c - the pool's signers and their keys (pool.h). It asks each every few seconds how its table
 * stands, and takes the pages from the certified map whenever they have changed. */
#include "signer/client/pool_int.h"

#include <mosaik/distance.h>
#include <string.h>

#define POOL_PROBE_MS 4000u

MK_STRUCT_DEFINE(signer_pool_key, "SignerPoolKey", POOL_KEY_TABLE)
MK_STRUCT_DEFINE(signer_pool_page, "SignerPoolPage", POOL_PAGE_TABLE)

void signer_pool_wake(struct signer_pool *p)
{
    mk_later(p->loop, &p->step);
}

static void pool_step(struct mk_task *task)
{
    struct signer_pool *p = mk_container_of(task, struct signer_pool, step);

    for (size_t i = 0; i < p->n; i++) {
        signer_pool_duties_step(p->signers[i]);
        signer_pool_batches_step(p->signers[i]);
    }
    signer_pool_combine_step(p);
}

/* --- keys ------------------------------------------------------------------------------------- */

static void pool_index(struct pool_signer *s, struct mk_b48 key, uint16_t page, size_t index)
{
    struct signer_pool_key row = {key, s->number, s->number, page, (uint8_t)index};
    struct signer_pool_key *known = coa_table_ensure(&s->pool->keys, &row);

    if (known->signer == s->number || (known->page == 0 && page == 0))
        return;
    row.busy = known->busy;
    row.second = known->signer;
    known->second = s->number;
    if (known->signer > s->number && known->busy == 0)
        *known = row;
}

const struct signer_page *signer_pool_page_of(const struct pool_signer *s, uint16_t number)
{
    const struct signer_pool_page *row = coa_table_find(&s->pages, &number);

    return row != NULL ? &row->page : NULL;
}

static void pool_changed(struct mk_map *map, struct mk_bytes key, struct mk_bytes value,
                         uint64_t version)
{
    struct pool_signer *s = mk_map_owner(map);
    size_t length = (size_t)signer_client_key(s->client)->k * SIGNER_ETH2_KEY_LEN;
    const struct mk_bytes *commitments;
    struct mk_arena arena = {0};
    struct signer_pool_page row;

    (void)version;
    commitments = &row.page.commitments;
    if (mk_decode(&row.number, &mk_u16_type, key, NULL, NULL) == 0 &&
        mk_decode(&row.page, &signer_page_type, value, &arena, NULL) == 0) {
        coa_table_put(&s->pages, &row);
        for (size_t i = 0; row.number > 0 && i < commitments->n / length; i++)
            pool_index(s, signer_page_key(*commitments, commitments->n / length, i), row.number, i);
    }
    if (signer_pool_page_of(s, 0) != NULL)
        s->state = POOL_LOADED;
    mk_arena_done(&arena);
    signer_pool_wake(s->pool);
}

static void pool_synced(struct mk_map *map)
{
    struct mk_bytes key, value;
    struct mk_id cursor = {{0}};

    while (mk_map_each(map, &cursor, &key, &value))
        pool_changed(map, key, value, 0);
}

/* --- has the table changed? ------------------------------------------------------------------- */

static void pool_probe_after(struct pool_signer *s, uint32_t ms)
{
    mk_timer_start(s->pool->loop, &s->timer, mk_now(s->pool->loop) + ms * MK_MS);
}

void signer_pool_doubt(struct pool_signer *s)
{
    if (!s->probing)
        pool_probe_after(s, 0);
}

static void pool_unfollow(struct pool_signer *s)
{
    if (s->map != NULL)
        mk_map_close(s->map);
    s->map = NULL;
}

static void pool_go_without(struct pool_signer *s, int status, const struct mk_fault *fault)
{
    mk_fault_from(&s->why, 0, fault, "%s", fault != NULL ? fault->text : mk_strerror(status));
    s->state = POOL_PLAIN;
    s->retired |= status == MK_ERETIRED;
    pool_unfollow(s);
    signer_pool_wake(s->pool);
}

static void pool_ended(struct mk_map *map, int status, const struct mk_fault *fault)
{
    pool_go_without(mk_map_owner(map), status, fault);
}

/* A follower keeps the committee's clock ticking, so the map is followed only while it changes. */
static void pool_compare(struct pool_signer *s, const struct signer_table_view *v)
{
    static const struct mk_map_cbs cbs = {pool_synced, pool_changed, pool_ended};
    const struct signer_page *own = signer_pool_page_of(s, 0);
    bool current = s->state == POOL_LOADED && own->epoch >= v->view.record.v.epoch &&
                   s->pages.n > v->paging.pages;

    if (!v->view.record.some && s->state != POOL_LOADED) {
        s->state = POOL_PLAIN;
        signer_pool_wake(s->pool);
    } else if (current && !v->view.attempt.running) {
        pool_unfollow(s);
    } else if (s->map == NULL &&
               mk_map_open(signer_client_bond(s->client), &s->map,
                           &signer_all_surfaces[SIGNER_VALIDATORS], &cbs, s) == 0 &&
               s->state != POOL_LOADED) {
        s->state = POOL_LOADING;
    }
}

/* Members of revision 0 refuse the query. So may one that replays its log, which is why only a
 * linearizable answer counts as a refusal. */
static void pool_probed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault)
{
    struct pool_signer *s = mk_container_of(x, struct pool_signer, probe);
    struct mk_arena arena = {0};
    struct signer_table_view v;

    s->probing = false;
    if (status == MK_ERETIRED ||
        (s->state != POOL_LOADED && (status == MK_EMALFORMED || status == MK_EREFUSED)))
        pool_go_without(s, status, fault);
    else if (status == 0 &&
             mk_decode(&v, &signer_table_view_type, outcome->answer, &arena, NULL) == 0)
        pool_compare(s, &v);
    mk_arena_done(&arena);
    pool_probe_after(s, s->state == POOL_LOADING ? POOL_RETRY_MS : POOL_PROBE_MS);
}

static void pool_probe(struct mk_timer *t)
{
    static const uint8_t query[] = {signer_query_Table};
    struct pool_signer *s = mk_container_of(t, struct pool_signer, timer);
    struct mk_bond *bond = signer_client_bond(s->client);

    s->probing = mk_query(bond, &s->probe, MK_BYTES(query, sizeof query),
                          s->state == POOL_LOADED ? mk_bond_quick_read(bond) : MK_READ_LINEAR,
                          mk_bond_patience_ms(bond, POOL_PROBE_MS, 4)) == 0;
    if (!s->probing)
        pool_probe_after(s, POOL_RETRY_MS);
}

/* --- the pool --------------------------------------------------------------------------------- */

struct signer_pool *signer_pool_new(struct mk_env *loop)
{
    struct signer_pool *p = mk_alloc(sizeof *p);

    *p = (struct signer_pool){loop, .keys = {&signer_pool_key_type, sizeof(struct mk_b48)},
                              .step.cb = pool_step};
    for (size_t i = 0; i < SIGNER_PRIORITIES; i++)
        mk_list_init(&p->ready[i]);
    return p;
}

void signer_pool_add(struct signer_pool *p, struct signer_client *c)
{
    struct pool_signer *s = mk_alloc(sizeof *s);

    *s = (struct pool_signer){p,
                              c,
                              (uint32_t)p->n,
                              .probe.cb = pool_probed,
                              .timer.cb = pool_probe,
                              .pages = {&signer_pool_page_type, sizeof(uint16_t)}};
    signer_pool_duties_init(s);
    p->signers = mk_realloc(p->signers, (p->n + 1) * sizeof(struct pool_signer *));
    p->signers[p->n++] = s;
    pool_index(s, signer_page_key(signer_client_key(c)->content.key, 1, 0), 0, 0);
    pool_probe_after(s, 0);
}

void signer_pool_free(struct signer_pool *p)
{
    if (p == NULL)
        return;
    signer_pool_combine_done(p);
    for (size_t i = 0; i < p->n; i++) {
        struct pool_signer *s = p->signers[i];

        signer_pool_batches_done(s);
        signer_pool_duties_done(s);
        if (s->probing)
            mk_exec_abandon(&s->probe);
        pool_unfollow(s);
        coa_table_clear(&s->pages);
        mk_timer_stop(&s->timer);
        mk_free(s);
    }
    mk_later_cancel(&p->step);
    coa_table_clear(&p->keys);
    mk_free(p->signers);
    mk_free(p);
}

bool signer_pool_is_loading(const struct signer_pool *p)
{
    for (size_t i = 0; i < p->n; i++)
        if (p->signers[i]->state == POOL_LOADING)
            return true;
    return false;
}

const struct mk_b48 *signer_pool_key(const struct signer_pool *p, size_t i)
{
    return i < p->keys.n ? coa_table_at(&p->keys, i) : NULL;
}

struct signer_client *signer_pool_find(const struct signer_pool *p, struct mk_bytes key)
{
    const struct signer_pool_key *row =
        key.n == sizeof row->key ? coa_table_find(&p->keys, key.p) : NULL;

    return row != NULL ? p->signers[row->signer]->client : NULL;
}

const char *signer_pool_check(const struct signer_pool *p, const struct mk_b48 *key)
{
    const struct signer_pool_key *row = coa_table_find(&p->keys, key);

    if (row->second == row->signer || p->signers[row->signer]->retired ||
        p->signers[row->second]->retired)
        return NULL;
    return "key: two signers hold it, each with a guard of its own; serve only one of them";
}
