/* statements.c - see statements.h. Each member has one row of a fixed size for each topic, so a
 * faulty one can neither grow the state nor displace another's claim. */
#include "state/statements.h"

#include "state/insisting.h"
#include "state/ordering.h"
#include "state/state_int.h"

#define STATEMENTS_ROWS_MAX ((size_t)MK_CLAIM_TOPICS * MK_ROSTER_MAX)

struct mk_claim_row {
    uint64_t since; /* the next statement must have been signed after this entry */
    bool stands;
    struct mk_claim claim;
    struct mk_known_revision revisions[MK_MACHINE_LAYERS_MAX]; /* that the claim points to */
};

MK_OPTION_DECLARE(mk_opt_claim, mk_claim)
MK_OPTION_DEFINE(mk_opt_claim, mk_claim)
#define MK_STORED_CLAIM_TABLE(F, S) \
    F(S, mk_u64, since)             \
    F(S, mk_opt_claim, claim)
MK_STRUCT_DECLARE(mk_stored_claim, MK_STORED_CLAIM_TABLE)
MK_STRUCT_DEFINE(mk_stored_claim, "StoredClaim", MK_STORED_CLAIM_TABLE)
MK_SEQ_DECLARE(mk_stored_claims, mk_stored_claim)
MK_SEQ_DEFINE(mk_stored_claims, mk_stored_claim, STATEMENTS_ROWS_MAX, 0)
MK_OPTION_DECLARE(mk_opt_reconfigure, mk_reconfigure)
MK_OPTION_DEFINE(mk_opt_reconfigure, mk_reconfigure)
#define MK_STORED_STATEMENTS_TABLE(F, S) \
    F(S, mk_stored_claims, rows)         \
    F(S, mk_u64, n_checks)               \
    F(S, mk_u64, checked_at)             \
    F(S, mk_u64, upgraded_at)            \
    F(S, mk_opt_reconfigure, held)
MK_STRUCT_DECLARE(mk_stored_statements, MK_STORED_STATEMENTS_TABLE)
MK_STRUCT_DEFINE(mk_stored_statements, "StoredStatements", MK_STORED_STATEMENTS_TABLE)

bool mk_state_log_is_untrusted(const struct mk_state *s)
{
    return s->untrusted_log && mk_state_tolerates_liars(s);
}

/* --- signatures ------------------------------------------------------------------------------- */

static void statements_message(const struct mk_state *s, struct mk_buf *out,
                               const struct mk_signed_claim *x)
{
    mk_buf_put_str(out, "mosaik.statement.v1");
    mk_buf_put(out, s->deployment.b, sizeof s->deployment.b);
    mk_buf_put_u64le(out, s->roster.epoch);
    mk_buf_put_u64le(out, x->applied);
    mk_encode(out, &mk_claim_type, &x->claim);
}

struct mk_logged mk_statement_sign(const struct mk_state *s, const struct mk_key *key,
                                   struct mk_claim claim)
{
    struct mk_logged e = {mk_logged_Statement, .u.statement = {key->peer, s->index, claim}};
    struct mk_buf m = {0};

    statements_message(s, &m, &e.u.statement);
    mk_sign(key, mk_buf_bytes(&m), &e.u.statement.signature);
    mk_buf_done(&m);
    return e;
}

struct mk_logged mk_statement_seat(const struct mk_state *s, const struct mk_key *key,
                                   uint64_t raft_id)
{
    return mk_statement_sign(s, key, (struct mk_claim){mk_claim_Seat, .u.seat = raft_id});
}

struct mk_logged mk_check_request(const struct mk_state *s, const struct mk_key *key,
                                  uint64_t nonce)
{
    if (!mk_state_log_is_untrusted(s))
        return (struct mk_logged){mk_logged_Check, .u.check = {nonce}};
    return mk_statement_sign(s, key, (struct mk_claim){mk_claim_Check, .u.nonce = nonce});
}

bool mk_statement_is_valid(const struct mk_state *s, const struct mk_signed_claim *x,
                           uint64_t since)
{
    struct mk_buf m = {0};
    bool good;

    if (x->applied < since)
        return false;
    statements_message(s, &m, x);
    good = mk_verify(&x->member, mk_buf_bytes(&m), &x->signature) == 0;
    mk_buf_done(&m);
    return good;
}

/* --- the rows --------------------------------------------------------------------------------- */

static const struct mk_claim_row *statements_row(const struct mk_state *s, size_t slot,
                                                 size_t topic)
{
    static const struct mk_claim_row empty;

    MK_ASSERT(slot < s->roster.peers.n && topic < MK_CLAIM_TOPICS);
    return s->statements.rows != NULL ? &s->statements.rows[slot * MK_CLAIM_TOPICS + topic]
                                      : &empty;
}

uint64_t mk_statements_since(const struct mk_state *s, size_t slot, enum mk_claim_tag topic)
{
    return statements_row(s, slot, topic)->since;
}

/* claim is copied; NULL: none stands. */
static void statements_put(struct mk_state *s, size_t slot, size_t topic, uint64_t since,
                           const struct mk_claim *claim)
{
    struct mk_claim_row *row;

    if (s->statements.rows == NULL)
        s->statements.rows = mk_alloc(s->roster.peers.n * MK_CLAIM_TOPICS * sizeof *row);
    row = &s->statements.rows[slot * MK_CLAIM_TOPICS + topic];
    *row = (struct mk_claim_row){since, claim != NULL};
    if (claim == NULL)
        return;
    row->claim = *claim;
    if (claim->tag != mk_claim_Knows)
        return;
    for (size_t i = 0; i < claim->u.knows.revisions.n; i++)
        row->revisions[i] = claim->u.knows.revisions.v[i];
    row->claim.u.knows.revisions.v = row->revisions;
}

void mk_statements_void(struct mk_state *s, enum mk_claim_tag topic)
{
    for (size_t i = 0; mk_state_log_is_untrusted(s) && i < s->roster.peers.n; i++)
        statements_put(s, i, topic, s->index, NULL);
}

void mk_statements_done(struct mk_stated *all)
{
    mk_free(all->rows);
    mk_arena_done(&all->held_mem);
    *all = (struct mk_stated){0};
}

const struct mk_claim *mk_state_claim(const struct mk_state *s, const struct mk_peer *member,
                                      enum mk_claim_tag topic)
{
    const int slot = mk_roster_slot(&s->roster, member);
    const struct mk_claim_row *row = slot >= 0 ? statements_row(s, (size_t)slot, topic) : NULL;

    return row != NULL && row->stands ? &row->claim : NULL;
}

unsigned mk_state_n_claims(const struct mk_state *s, enum mk_claim_tag topic)
{
    unsigned n = 0;

    for (size_t i = 0; i < s->roster.peers.n; i++)
        n += statements_row(s, i, topic)->stands;
    return n;
}

/* --- levels and revisions; a row without a claim is all zero, and so knows nothing -------------
 */

void mk_statements_note_upgrade(struct mk_state *s)
{
    if (mk_state_log_is_untrusted(s))
        s->statements.upgraded_at = s->index;
}

static bool statements_is_vacant(const struct mk_state *s, size_t slot)
{
    const uint64_t first = mk_seat_tagged(MK_SEAT_FIRST_RESERVED, MK_SEAT_SIMPLEX);

    return s->seats[slot] >= first && s->seats[slot] < first + MK_ROSTER_MAX &&
           s->last_ms[slot] == 0 && !statements_row(s, slot, mk_claim_Knows)->stands;
}

/* A quorum does not wait for a founder that has never used its reserved seat. */
static bool statements_must_know(const struct mk_state *s, size_t slot)
{
    return !statements_is_vacant(s, slot) ||
           mk_state_n_claims(s, mk_claim_Knows) < mk_trust_quorum(&s->trust, &s->roster);
}

uint16_t mk_state_common_level(const struct mk_state *s)
{
    uint64_t common = UINT16_MAX;

    for (size_t i = 0; mk_state_log_is_untrusted(s) && i < s->roster.peers.n; i++)
        if (statements_must_know(s, i))
            common = mk_min(
                common, mk_knows_protocol(&statements_row(s, i, mk_claim_Knows)->claim.u.knows));
    return (uint16_t)mk_max(common, mk_state_insisted(s).protocol);
}

uint16_t mk_state_common_revision(const struct mk_state *s, struct mk_str machine)
{
    uint64_t common = UINT16_MAX;

    for (size_t i = 0; mk_state_log_is_untrusted(s) && common > 0 && i < s->roster.peers.n; i++)
        if (statements_must_know(s, i))
            common = mk_min(
                common,
                mk_knows_revision(&statements_row(s, i, mk_claim_Knows)->claim.u.knows, machine));
    for (const struct mk_machine *m = s->machine; m != NULL; m = m->inner)
        if (mk_str_is(machine, m->ops->name))
            common = mk_max(common, m->ops->baseline);
    return (uint16_t)mk_max(common, mk_state_insisted_revision(s, machine));
}

/* --- the entry -------------------------------------------------------------------------------- */

/* Ids need not differ, or a faulty member could take the one that another is about to state. The
 * new disk may come with another build. */
static void statements_seat(struct mk_state *s, size_t slot, uint64_t raft_id,
                            struct mk_applied *ret)
{
    s->seats[slot] = raft_id;
    s->membership_index = s->index;
    statements_put(s, slot, mk_claim_Knows, s->index, NULL);
    ret->membership = true;
}

/* The members take turns to have their nonce used, so none can displace another's for ever. */
static void statements_check(struct mk_state *s, struct mk_applied *ret)
{
    const size_t n = s->roster.peers.n;

    if (mk_state_n_claims(s, mk_claim_Check) <= n - mk_trust_quorum(&s->trust, &s->roster))
        return;
    for (size_t i = 0; i < n && ret->nonce == 0; i++)
        ret->nonce =
            statements_row(s, (s->statements.n_checks + i) % n, mk_claim_Check)->claim.u.nonce;
    ret->check = true;
    s->statements.n_checks++;
    s->statements.checked_at = s->index;
    for (size_t i = 0; i < n; i++)
        statements_put(s, i, mk_claim_Check, statements_row(s, i, mk_claim_Check)->since, NULL);
}

/* Any later check satisfies such a request. One with a nonce must outlast both, or frequent
 * snapshots could overtake it every time. */
static bool statements_wants_any_check(const struct mk_claim *c)
{
    return c->tag == mk_claim_Check && c->u.nonce == 0;
}

bool mk_claim_changes_seat(const struct mk_claim *c, uint64_t seat)
{
    return c->u.seat != 0 && c->u.seat != seat;
}

static bool statements_is_timely(const struct mk_state *s, size_t slot, const struct mk_claim *c)
{
    switch ((enum mk_claim_tag)c->tag) {
    case mk_claim_Seat:
        return mk_claim_changes_seat(c, s->seats[slot]);
    case mk_claim_Settled:
        return s->statements.held != NULL && !statements_row(s, slot, c->tag)->stands;
    case mk_claim_Knows:
    case mk_claim_Check:
        break;
    }
    return !s->changing;
}

bool mk_statement_counts(const struct mk_state *s, const struct mk_signed_claim *x)
{
    const int slot = mk_roster_slot(&s->roster, &x->member);

    if (statements_wants_any_check(&x->claim) &&
        (x->applied < s->statements.checked_at ||
         mk_state_claim(s, &x->member, mk_claim_Check) != NULL))
        return false;
    return slot >= 0 && statements_is_timely(s, (size_t)slot, &x->claim) &&
           mk_statement_is_valid(s, x, statements_row(s, (size_t)slot, x->claim.tag)->since);
}

void mk_apply_statement(struct mk_state *s, const struct mk_signed_claim *x, struct mk_applied *ret)
{
    const size_t slot = (size_t)mk_roster_slot(&s->roster, &x->member);

    ret->refused = !mk_statement_counts(s, x);
    if (ret->refused)
        return;
    ret->sender = x->member;
    statements_put(s, slot, x->claim.tag,
                   statements_wants_any_check(&x->claim)
                       ? statements_row(s, slot, mk_claim_Check)->since
                       : s->index,
                   &x->claim);
    switch ((enum mk_claim_tag)x->claim.tag) {
    case mk_claim_Knows:
        break;
    case mk_claim_Seat:
        statements_seat(s, slot, x->claim.u.seat, ret);
        break;
    case mk_claim_Check:
        statements_check(s, ret);
        break;
    case mk_claim_Settled:
        mk_reconfigure_resume(s, ret);
        break;
    }
}

/* --- in snapshots ----------------------------------------------------------------------------- */

void mk_statements_snapshot(const struct mk_state *s, struct mk_buf *out)
{
    const struct mk_stated *all = &s->statements;
    struct mk_stored_claim v[STATEMENTS_ROWS_MAX];
    struct mk_stored_statements x = {
        {v, s->roster.peers.n * MK_CLAIM_TOPICS}, all->n_checks, all->checked_at, all->upgraded_at};

    for (size_t i = 0; i < x.rows.n; i++)
        v[i] =
            (struct mk_stored_claim){all->rows[i].since, {all->rows[i].stands, all->rows[i].claim}};
    if (all->held != NULL)
        x.held = (struct mk_opt_reconfigure){true, *all->held};
    mk_buf_put_u64le(out, mk_encoded_len(&mk_stored_statements_type, &x));
    mk_encode(out, &mk_stored_statements_type, &x);
}

bool mk_statements_restore(struct mk_state *s, struct mk_bytes pc)
{
    struct mk_stored_statements x = {0};
    struct mk_arena arena = {0};
    bool good = mk_decode(&x, &mk_stored_statements_type, pc, &arena, NULL) == 0 &&
                x.rows.n == s->roster.peers.n * MK_CLAIM_TOPICS && !(x.held.some && s->changing);

    for (size_t i = 0; good && i < x.rows.n; i++) {
        const struct mk_opt_claim *c = &x.rows.v[i].claim;

        good = !c->some || c->v.tag == i % MK_CLAIM_TOPICS;
        statements_put(s, i / MK_CLAIM_TOPICS, i % MK_CLAIM_TOPICS, x.rows.v[i].since,
                       c->some ? &c->v : NULL);
    }
    s->statements.n_checks = x.n_checks;
    s->statements.checked_at = x.checked_at;
    s->statements.upgraded_at = x.upgraded_at;
    if (good && x.held.some)
        mk_reconfigure_hold(s, &x.held.v);
    mk_arena_done(&arena);
    return good;
}
