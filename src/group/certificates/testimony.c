/* testimony.c - what a member can show of its own history: statements that a quorum signed, the
 * commits or entries that lead to them, and where it left its log for another's.
 *
 * Certificates are stored with the commit index (rollback.c), so never on the path of a write, and
 * unverified: a judge passes over bad signatures. */
#include "group/certificates/conflicts.h"
#include "group/certificates/heads.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"

#include <stdio.h>
#include <string.h>

#define FACT_CERTIFICATES "certificates" /* pc(Seq(Statement)) */
#define FACT_CROSSINGS "crossings"       /* pc(Seq(Crossing)), the oldest first */
#define FACT_VOTES "votes.%u"            /* pc(Statement) */

#define CROSSINGS_KEPT 16u
#define CHANGES_SHOWN 8u

static void testimony_read(const struct mk_store_group *disk, void *ret, const char *fact,
                           const struct mk_type *type, struct mk_arena *arena)
{
    if (!mk_fact_get(disk, ret, fact, type, arena))
        memset(ret, 0, type->size);
}

void mk_testimony_put_votes(struct mk_group *g, unsigned number, const struct mk_statement *s)
{
    char fact[MK_STORE_KEY_MAX];

    snprintf(fact, sizeof fact, FACT_VOTES, number);
    mk_fact_put(g, fact, &mk_statement_type, s);
}

bool mk_testimony_get_votes(const struct mk_store_group *disk, struct mk_statement *ret,
                            unsigned number, struct mk_arena *arena)
{
    char fact[MK_STORE_KEY_MAX];

    if (number >= MK_TESTIMONY_VOTES_MAX)
        return false;
    snprintf(fact, sizeof fact, FACT_VOTES, number);
    testimony_read(disk, ret, fact, &mk_statement_type, arena);
    return ret->tag == mk_statement_Votes;
}

struct mk_dossier mk_testimony_stored(const struct mk_store_group *disk, struct mk_arena *arena)
{
    static const char *const points[] = {FACT_SEALED, FACT_SNAPSHOT_SEALS};
    struct mk_dossier d = {0};
    struct mk_statement *v;
    size_t n;

    testimony_read(disk, &d.statements, FACT_CERTIFICATES, &mk_statements_type, arena);
    testimony_read(disk, &d.crossings, FACT_CROSSINGS, &mk_crossings_type, arena);
    v = mk_arena_take(arena,
                      (d.statements.n + MK_COUNT(points) + MK_TESTIMONY_VOTES_MAX) * sizeof *v);
    for (n = 0; n < d.statements.n; n++)
        v[n] = d.statements.v[n];
    for (size_t i = 0; i < MK_COUNT(points); i++) {
        v[n].tag = mk_statement_Sealed;
        testimony_read(disk, &v[n].u.sealed, points[i], &mk_sealed_type, arena);
        n += v[n].u.sealed.point.index != 0;
    }
    for (unsigned i = 0; mk_testimony_get_votes(disk, &v[n], i, arena); i++)
        n++;
    d.statements = (struct mk_statements){v, n};
    return d;
}

/* --- statements ------------------------------------------------------------------------------- */

/* A surface that has had no certificate in this process keeps the stored one. */
static size_t testimony_certificates(struct mk_group *g, struct mk_statement *v,
                                     struct mk_arena *arena)
{
    struct mk_statements stored;
    size_t n = 0;

    testimony_read(g->disk, &stored, FACT_CERTIFICATES, &mk_statements_type, arena);
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++) {
        bool found = mk_heads_newest(g, i, &v[n].u.certificate, arena);

        for (const struct mk_statement *s = stored.v; !found && s < stored.v + stored.n; s++) {
            found = s->tag == mk_statement_Certificate &&
                    mk_id_eq(&s->u.certificate.head.surface, &mk_state_surface(g->st, i)->id);
            v[n] = *s;
        }
        v[n].tag = mk_statement_Certificate;
        n += found;
    }
    return n;
}

struct mk_statements mk_testimony_statements(struct mk_group *g, struct mk_arena *arena)
{
    struct mk_statement *v = mk_arena_take(arena, MK_DOSSIER_STATEMENTS_MAX * sizeof *v);
    uint64_t epoch = mk_rosters_epoch(g);
    size_t n = testimony_certificates(g, v, arena);

    if (g->seals.sealed.point.index != 0)
        v[n++] = (struct mk_statement){.tag = mk_statement_Sealed,
                                       .u.sealed = mk_sealed_of(&g->seals.sealed)};
    for (unsigned i = 0; i < CHANGES_SHOWN && i + 1 < epoch; i++) {
        v[n].tag = mk_statement_Change;
        n += mk_rosters_change(g, &v[n].u.change, epoch - i, arena);
    }
    return (struct mk_statements){v, n};
}

void mk_testimony_store(struct mk_group *g)
{
    struct mk_arena arena = {0};
    struct mk_statement *v = mk_arena_take(&arena, (mk_state_n_signed(g->st) + 1) * sizeof *v);
    struct mk_statements all = {v, testimony_certificates(g, v, &arena)};
    struct mk_bytes stored = {0};
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_statements_type, &all);
    (void)mk_store_get(g->disk, &stored, FACT_CERTIFICATES); /* there may be none yet */
    if (all.n > 0 && !mk_bytes_eq(stored, mk_buf_bytes(&pc)))
        mk_store_set(g->disk, NULL, FACT_CERTIFICATES, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    mk_arena_done(&arena);
}

/* --- what lies between ------------------------------------------------------------------------ */

static bool testimony_entry_hash(const struct mk_group *g, uint64_t index, struct mk_id *ret)
{
    const struct mk_order_entry e = mk_order_entry(g, index);

    if (e.exists)
        *ret = mk_order_entry_hash(e);
    return e.exists;
}

/* The chain is known at the snapshot, or else begins with the log. */
static bool testimony_log_hash(const struct mk_group *g, uint64_t index, struct mk_id *ret)
{
    struct mk_sealed_copy start = {0};
    struct mk_id entry;

    if (!g->order.is_open || index > mk_state_index(g->st) ||
        (!mk_fact_get_sealed(g, &start, FACT_SNAPSHOT_SEALS) && mk_seals_trust(g)->since != 1) ||
        index < start.point.index)
        return false;
    *ret = start.point.log;
    for (uint64_t i = start.point.index + 1; i <= index; i++) {
        if (!testimony_entry_hash(g, i, &entry))
            return false;
        *ret = mk_log_hash(ret, i, &entry);
    }
    return true;
}

/* s NULL: the log. */
static bool testimony_link(const struct mk_group *g, const struct mk_surface *s, uint64_t index,
                           struct mk_chain_link *ret)
{
    struct mk_commit c;

    *ret = (struct mk_chain_link){0};
    if (s == NULL)
        return testimony_entry_hash(g, index, &ret->payload);
    if (mk_surface_commit_at(s, index, &c) != 0)
        return false;
    *ret = (struct mk_chain_link){c.digest, mk_commit_payload_hash(&c)};
    return true;
}

bool mk_testimony_refutes(struct mk_group *g, const struct mk_gap *gap, struct mk_run *ret,
                          struct mk_arena *arena)
{
    const struct mk_id log = mk_log_surface();
    int number = mk_heads_surface(g, &gap->low.surface);
    const struct mk_surface *s = number < 0 ? NULL : mk_state_surface(g->st, (unsigned)number);
    uint64_t n = gap->high.index - gap->low.index;
    struct mk_chain_link *v;
    struct mk_id high;

    *ret = (struct mk_run){gap->low.surface, gap->low.index};
    if (s != NULL
            ? mk_surface_hash_at(s, ret->index, &ret->hash) != 0
            : !mk_id_eq(&ret->surface, &log) || !testimony_log_hash(g, ret->index, &ret->hash))
        return false;
    if (mk_id_eq(&ret->hash, &gap->low.commit))
        return false;
    if (n > MK_RUN_MAX)
        return (s != NULL ? mk_surface_hash_at(s, gap->high.index, &high) == 0
                          : testimony_log_hash(g, gap->high.index, &high)) &&
               mk_id_eq(&high, &gap->high.commit);
    v = mk_arena_take(arena, n * sizeof *v);
    ret->links = (struct mk_run_links){v, n};
    for (uint64_t i = 0; i < n; i++)
        if (!testimony_link(g, s, ret->index + i + 1, &v[i]))
            return false;
    return true;
}

/* --- crossings -------------------------------------------------------------------------------- */

void mk_testimony_crosses(struct mk_group *g, enum mk_crossing_kind kind,
                          const struct mk_sealed *to)
{
    struct mk_crossing v[CROSSINGS_KEPT];
    struct mk_arena arena = {0};
    struct mk_crossings old;
    size_t n = 0, skip;

    if (mk_seals_floor(g) == 0)
        return; /* it has signed nothing */
    testimony_read(g->disk, &old, FACT_CROSSINGS, &mk_crossings_type, &arena);
    skip = old.n < CROSSINGS_KEPT ? 0 : old.n - CROSSINGS_KEPT + 1;
    for (size_t i = skip; i < old.n; i++)
        v[n++] = old.v[i];
    if (skip > 0)
        v[0].kind = MK_CROSSING_EARLIER;
    v[n++] = (struct mk_crossing){*mk_net_self(g->net), (uint8_t)kind,
                                  mk_sealed_of(&g->seals.sealed), *to};
    mk_fact_put(g, FACT_CROSSINGS, &mk_crossings_type, &(struct mk_crossings){v, n});
    mk_arena_done(&arena);
}
