/* writes.c - see writes.h.
 *
 * A signed command can be logged again by anybody who has seen it. Until its end the session gives
 * the first answer, since no session is forgotten before its latest end; after that it is too late.
 * So any number may begin a session. */
#include "state/writes.h"

#include "base/planted.h"
#include "collections/history.h"
#include "state/cancellations.h"
#include "state/series.h"
#include "state/state_int.h"
#include "state/write_check.h"

#include <internal/libc.h>
#include <mosaik/values.h>

#include <string.h>

/* A machine's surfaces have names, so none of them has this id. */
static const struct mk_surface_spec receipts_spec = {.kind = MK_SURFACE_STREAM,
                                                     .name = "",
                                                     .value = &mk_receipt_type,
                                                     .retain_commits = MK_WIRE_BATCH_MAX};

/* --- signatures --------------------------------------------------------------------------------
 */

/* Over each command's hash, which its receipt needs too. */
static struct mk_id writes_digest(const struct mk_signed_write *w,
                                  struct mk_id ret_commands[MK_WRITE_COMMANDS_MAX])
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, w->sender.b, sizeof w->sender.b);
    mk_hasher_put_u64le(&h, w->barrier);
    for (size_t i = 0; i < w->commands.n; i++) {
        const struct mk_write_command *c = &w->commands.v[i];

        ret_commands[i] = mk_hash(c->command);
        mk_hasher_put_u64le(&h, c->session);
        mk_hasher_put_u64le(&h, c->number);
        mk_hasher_put_u64le(&h, c->end_ms);
        mk_hasher_put(&h, ret_commands[i].b, sizeof ret_commands[i].b);
    }
    return mk_hasher_end(&h);
}

static struct mk_write_check writes_check(const struct mk_signed_write *w,
                                          const struct mk_id *deployment,
                                          const struct mk_id *digest)
{
    struct mk_write_check c = {w->sender, w->signature, MK_WRITE_TAG};
    uint8_t *ids = c.message + strlen(MK_WRITE_TAG);

    memcpy(ids, deployment->b, sizeof deployment->b);
    memcpy(ids + sizeof deployment->b, digest->b, sizeof digest->b);
    return c;
}

struct mk_write_check mk_write_check_of(const struct mk_signed_write *w,
                                        const struct mk_id *deployment)
{
    struct mk_id commands[MK_WRITE_COMMANDS_MAX], digest = writes_digest(w, commands);

    return writes_check(w, deployment, &digest);
}

bool mk_write_check_passes(const struct mk_write_check *c)
{
    return mk_verify(&c->sender, MK_BYTES(c->message, sizeof c->message), &c->signature) == 0;
}

void mk_write_sign(struct mk_signed_write *w, const struct mk_key *key,
                   const struct mk_id *deployment)
{
    struct mk_write_check c;

    w->sender = key->peer;
    c = mk_write_check_of(w, deployment);
    mk_sign(key, MK_BYTES(c.message, sizeof c.message), &w->signature);
}

static bool writes_is_signed(const struct mk_state *s, const struct mk_signed_write *w,
                             const struct mk_id *digest)
{
    const struct mk_write_check c = writes_check(w, &s->deployment, digest);

    return mk_write_check_passes(&c) || MK_PLANTED(UNSIGNED_WRITE);
}

static void writes_name(const struct mk_signed_write *w, const struct mk_id *digest,
                        uint64_t *ret_session, uint64_t *ret_number)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(digest), MK_ID_BYTES(&w->signature)};
    struct mk_id name = mk_hash_many(parts, MK_COUNT(parts));
    struct mk_reader in = {name.b, sizeof name.b, false};

    *ret_session = mk_read_u64le(&in);
    *ret_number = mk_read_u64le(&in);
}

void mk_write_name(const struct mk_signed_write *w, uint64_t *ret_session, uint64_t *ret_number)
{
    struct mk_id commands[MK_WRITE_COMMANDS_MAX], digest = writes_digest(w, commands);

    writes_name(w, &digest, ret_session, ret_number);
}

unsigned mk_entry_weight(struct mk_bytes entry)
{
    _Static_assert(MK_WRITE_COMMANDS_MAX < 0x80, "the count is the one byte after the tag");
    return entry.n > 2 && entry.p[1] == mk_logged_Write ? entry.p[2] : 1;
}

/* --- receipts ----------------------------------------------------------------------------------
 */

struct mk_id mk_receipts_id(const struct mk_id *stable_id)
{
    return mk_surface_id(&receipts_spec, stable_id);
}

struct mk_id mk_receipt_schema(void)
{
    return mk_surface_schema(&receipts_spec);
}

struct mk_id mk_receipt_hash(const struct mk_receipt *r)
{
    struct mk_buf pc = {0};
    struct mk_id hash;

    mk_encode(&pc, &mk_receipt_type, r);
    hash = mk_hash(mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    return hash;
}

static int writes_compare_spans(const void *a, const void *b)
{
    return mk_id_cmp(&((const struct mk_commit_span *)a)->surface,
                     &((const struct mk_commit_span *)b)->surface);
}

/* No outcome has a hash of zero, so no writer can get such a receipt. */
struct mk_receipt mk_spans_receipt(struct mk_commit_span *io, size_t n, bool of_command,
                                   uint64_t time_ms)
{
    struct mk_hasher h;

    mk_sort(io, n, sizeof *io, writes_compare_spans);
    mk_hasher_init(&h);
    for (size_t i = 0; i < n; i++) {
        mk_hasher_put(&h, io[i].surface.b, sizeof io[i].surface.b);
        mk_hasher_put_u64le(&h, io[i].n);
        mk_hasher_put(&h, io[i].last.b, sizeof io[i].last.b);
    }
    return (struct mk_receipt){
        .barrier = true, .number = of_command, .end_ms = time_ms, .command = mk_hasher_end(&h)};
}

bool mk_receipt_is_of_spans(struct mk_bytes receipt)
{
    const struct mk_id zero = MK_ZERO_ID;

    MK_ASSERT(receipt.n > sizeof zero.b);
    return memcmp(receipt.p + receipt.n - sizeof zero.b, zero.b, sizeof zero.b) == 0;
}

static uint64_t writes_commit_receipt(struct mk_state *s, const struct mk_receipt *r)
{
    struct mk_surface *receipts = s->writes.receipts.v;

    mk_buf_clear(&s->writes.scratch);
    mk_encode(&s->writes.scratch, &mk_receipt_type, r);
    mk_surface_commit(receipts, &receipts->schema, mk_buf_bytes(&s->writes.scratch));
    return receipts->index;
}

void mk_writes_note_indexes(const struct mk_state *s, struct mk_indexes *ret)
{
    memset(ret, 0, sizeof *ret);
    for (unsigned i = 0; i < s->surfaces.n; i++)
        ret->v[i] = s->surfaces.v[i].index;
}

/* A retirement's markers need none, since no command can make one. */
void mk_writes_vouch(struct mk_state *s, const struct mk_indexes *before, size_t named,
                     bool of_command)
{
    struct mk_commit_span spans[MK_SURFACES_MAX];
    struct mk_receipt receipt;
    uint64_t commits = 0;
    size_t n = 0;

    if (s->level < MK_PROTOCOL_RECEIPTS || !mk_state_tolerates_liars(s) || mk_state_retired(s))
        return;
    for (unsigned i = 0; i < s->surfaces.n; i++) {
        const struct mk_surface *x = &s->surfaces.v[i];

        if (x->index <= before->v[i])
            continue;
        spans[n++] = (struct mk_commit_span){x->id, x->index - before->v[i], x->commit};
        commits += x->index - before->v[i];
    }
    if (commits <= named)
        return;
    receipt = mk_spans_receipt(spans, n, of_command, s->time_ms);
    (void)writes_commit_receipt(s, &receipt);
}

/* Of s->outcome. Returns its index. */
static uint64_t writes_leave_receipt(struct mk_state *s, const struct mk_signed_write *w,
                                     const struct mk_write_command *c, const struct mk_id *command)
{
    const struct mk_receipt r = {.sender = w->sender,
                                 .barrier = w->barrier,
                                 .session = c->session,
                                 .number = c->number,
                                 .end_ms = c->end_ms,
                                 .command = *command,
                                 .outcome = mk_hash(mk_buf_bytes(&s->outcome))};

    return writes_commit_receipt(s, &r);
}

/* --- one command: each leaves its outcome in s->outcome, and says whether it gets a receipt -----
 */

static bool writes_turn_away_for(struct mk_state *s, int err, struct mk_cause_tag tag,
                                 const char *rule)
{
    mk_outcome_put_tagged(&s->outcome, err, rule, tag); /* no session or receipt keeps it */
    return false;
}

static bool writes_turn_away(struct mk_state *s, int err, const char *rule)
{
    return writes_turn_away_for(s, err, MK_TAG_OF(NONE), rule);
}

/* Names the surface's last commit, and has its head signed again in case the certificate is lost.
 */
static bool writes_barrier(struct mk_state *s, struct mk_bytes surface)
{
    struct mk_fault retired;

    /* The successor may have later commits. */
    if (mk_state_carries(s, NULL)) {
        mk_state_retired_fault(s, &retired);
        mk_state_put_refusal(s, MK_ERETIRED, retired.text, mk_cause_tag_of(&retired));
        return true;
    }
    for (unsigned i = 0; i < mk_surfaces_live(&s->surfaces); i++) {
        struct mk_surface *x = &s->surfaces.v[i];
        const struct mk_commit_ref last = {x->id, x->index, x->commit};

        if (!mk_bytes_eq(surface, MK_ID_BYTES(&x->id)))
            continue;
        x->head_time_ms = 0;
        mk_encode(&s->outcome, &mk_outcome_type, &(struct mk_outcome){.commits = {&last, 1}});
        return true;
    }
    mk_state_put_refusal(s, MK_EREFUSED, "this component has no such surface", MK_TAG_OF(NONE));
    return true;
}

/* Machine time may have stopped for good after a retirement, and nothing changes any more. */
static bool writes_is_early(const struct mk_state *s, const struct mk_write_command *c)
{
    return c->end_ms > s->time_ms + MK_WRITE_AHEAD_MS && !mk_state_retired(s);
}

static bool writes_cancel(struct mk_state *s, const struct mk_peer *sender,
                          const struct mk_write_command *c)
{
    struct mk_fault why = {{0}};
    int rv;

    if (writes_is_early(s, c))
        return writes_turn_away(s, MK_EREFUSED, MK_WRITE_AHEAD);
    rv = mk_cancellation_apply(s, sender, c, &why);
    mk_state_put_refusal(s, rv, why.text, mk_cause_tag_of(&why));
    return true;
}

/* A session from before the committee took the trust has no hash, so its retry may have any bytes.
 * A verifier can tell such a receipt only by commits from before this deployment's roster change.
 */
static bool writes_can_prove_repeat(const struct mk_state *s, const struct mk_session *x)
{
    struct mk_arena arena = {0};
    const struct mk_outcome *o = mk_decode_in(&arena, &mk_outcome_type, MK_BYTES(x->outcome, x->n));
    const bool has_commits = o != NULL && o->commits.n > 0;

    mk_arena_done(&arena);
    return has_commits && !mk_trust_tolerates_liars(&s->trust, s->first.epoch);
}

static bool writes_repeat(struct mk_state *s, struct mk_session *x,
                          const struct mk_write_command *c, const struct mk_id *command)
{
    if (x->end_ms == 0 && s->level >= MK_PROTOCOL_RECEIPTS && !writes_can_prove_repeat(s, x))
        return writes_turn_away(s, MK_EUNKNOWN, "this session's answer is not kept any more");
    if (x->end_ms != 0 && !mk_id_eq(&x->command, command))
        return writes_turn_away(s, MK_EREFUSED, "this session has another command of that number");
    mk_session_bind(x, c->end_ms, command);
    mk_buf_put(&s->outcome, x->outcome, x->n);
    return true;
}

/* Had it been applied, its session would be here, or one with as late an end would be forgotten. */
static bool writes_ended(struct mk_state *s, const struct mk_write_command *c)
{
    if (c->end_ms <= s->sessions.forgotten_end_ms)
        return writes_turn_away(s, MK_EUNKNOWN,
                                "its end has passed, and its answer is not kept any more; if it "
                                "is a new command, check the writer's clock");
    mk_state_put_refusal(s, MK_ETIMEDOUT, MK_WRITE_ENDED, MK_TAG_OF(EXPIRED));
    return true;
}

static bool writes_run(struct mk_state *s, const struct mk_write_command *c,
                       const struct mk_id *command, struct mk_applied *io)
{
    const struct mk_execute x = {io->sender, c->session, c->number, c->command};
    bool member = mk_roster_has(&s->roster, &x.sender);
    const size_t parts = mk_state_log_is_untrusted(s) ? s->roster.peers.n : 1;
    struct mk_indexes before;
    struct mk_fault why;
    const char *unordered = NULL;
    int out_of_turn;

    if (mk_state_bars(s, &x.sender)) { /* before it can take a session */
        mk_state_omitted_fault(s, &why);
        return writes_turn_away_for(s, MK_EREFUSED, mk_cause_tag_of(&why), why.text);
    }
    if (!member && mk_state_admitted_ms(s, &x.sender) == 0 && !MK_PLANTED(UNADMITTED_WRITE))
        return writes_turn_away(s, MK_EREFUSED, "the log holds no admission of this writer");
    if (c->end_ms <= s->time_ms && !MK_PLANTED(ENDLESS_WRITE))
        return writes_ended(s, c);
    if (mk_cancellation_covers(s, &x.sender, c))
        return writes_turn_away(s, MK_EREFUSED, "its writer has cancelled this command");
    if (!mk_sessions_make_room(&s->sessions, &x.sender, x.session, s->time_ms, member ? parts : 0))
        return writes_turn_away(s, MK_EFULL, MK_SESSIONS_FULL);
    out_of_turn = mk_series_check(s, &x, &unordered);
    if (out_of_turn != 0)
        return writes_turn_away(s, out_of_turn, unordered);
    mk_writes_note_indexes(s, &before);
    mk_state_run(s, &x, io);
    mk_writes_vouch(s, &before, s->apply.n_refs, /* of_command= */ true);
    mk_session_bind(mk_sessions_keep(&s->sessions, &x.sender, x.session, x.number, s->time_ms,
                                     mk_buf_bytes(&s->outcome)),
                    c->end_ms, command);
    mk_series_advance(s, &x, c->end_ms);
    return true;
}

static bool writes_command(struct mk_state *s, const struct mk_write_command *c,
                           const struct mk_id *command, struct mk_applied *io)
{
    struct mk_session *x = mk_sessions_find(&s->sessions, &io->sender, c->session);

    if (writes_is_early(s, c))
        return writes_turn_away(s, MK_EREFUSED, MK_WRITE_AHEAD);
    if (x != NULL && c->number < x->number)
        return writes_turn_away(s, MK_EUNKNOWN, "this session's answer is not kept any more");
    io->repeated = x != NULL && c->number == x->number;
    if (io->repeated)
        return writes_repeat(s, x, c, command);
    if (!mk_state_retired(s))
        return writes_run(s, c, command, io);
    mk_state_run(s, &(struct mk_execute){io->sender, c->session, c->number, c->command}, io);
    return true;
}

/* --- the entry ---------------------------------------------------------------------------------
 */

void mk_apply_write(struct mk_state *s, const struct mk_signed_write *w, struct mk_applied *ret)
{
    struct mk_id commands[MK_WRITE_COMMANDS_MAX], digest = writes_digest(w, commands);
    const char *bad = !mk_state_tolerates_liars(s)       ? MK_WRITE_UNTRUSTED
                      : !writes_is_signed(s, w, &digest) ? "the writer's signature is wrong"
                                                         : NULL;
    struct mk_arena *kept = &s->writes.applied;
    struct mk_applied *v;

    mk_arena_done(kept);
    v = mk_arena_take(kept, w->commands.n * sizeof *v);
    for (size_t i = 0; i < w->commands.n && !mk_fiber_is_cancelled(); i++) {
        const struct mk_write_command *c = &w->commands.v[i];
        bool answered;

        v[i] = (struct mk_applied){.kind = mk_logged_Execute,
                                   .sender = w->sender,
                                   .session = c->session,
                                   .number = c->number};
        mk_buf_clear(&s->outcome);
        s->writes.n_batched += i > 0 && bad == NULL;
        answered = bad != NULL                         ? writes_turn_away(s, MK_EREFUSED, bad)
                   : !w->barrier                       ? writes_command(s, c, &commands[i], &v[i])
                   : mk_cancellation_is(s, c->command) ? writes_cancel(s, &w->sender, c)
                                                       : writes_barrier(s, c->command);
        v[i].refused = !answered;
        v[i].receipt = answered ? writes_leave_receipt(s, w, c, &commands[i]) : 0;
        v[i].outcome = mk_arena_bytes(kept, mk_buf_bytes(&s->outcome));
        if (v[i].n_cited > 0)
            v[i].cited = mk_arena_copy(kept, v[i].cited, v[i].n_cited * sizeof *v[i].cited);
        ret->changed |= v[i].changed;
    }
    ret->refused = bad != NULL;
    ret->sender = w->sender;
    writes_name(w, &digest, &ret->session, &ret->number);
    ret->commands = v;
    ret->n_commands = (unsigned)w->commands.n;
}

/* --- as part of the state ----------------------------------------------------------------------
 */

void mk_writes_init(struct mk_state *s)
{
    s->writes = (struct mk_writes){0};
    mk_surfaces_init(&s->writes.receipts, &receipts_spec, 1, &s->stable_id, &s->deployment);
    mk_admissions_init(&s->writes.admissions, s->sessions.table.seed);
}

void mk_writes_done(struct mk_state *s)
{
    mk_surfaces_done(&s->writes.receipts);
    mk_admissions_done(&s->writes.admissions);
    mk_arena_done(&s->writes.applied);
    mk_buf_done(&s->writes.scratch);
}

/* Of the receipts only the last hash is state. A writer who needs an earlier one sends its command
 * again, and gets a new receipt for the first answer. */
void mk_writes_snapshot(const struct mk_state *s, struct mk_buf *out)
{
    const struct mk_surface *receipts = s->writes.receipts.v;

    if (!mk_state_tolerates_liars(s))
        return;
    mk_buf_put_u64le(out, s->writes.n_batched);
    mk_buf_put_u64le(out, receipts->index);
    mk_buf_put(out, receipts->commit.b, sizeof receipts->commit.b);
    mk_buf_put_u64le(out, receipts->head_index);
    mk_buf_put_u64le(out, receipts->head_time_ms);
    mk_sessions_snapshot_ends(&s->sessions, out);
    mk_admissions_snapshot(&s->writes.admissions, out);
}

bool mk_writes_restore(struct mk_state *s, struct mk_reader *in)
{
    struct mk_surface *receipts;
    struct mk_bytes commit;

    mk_writes_done(s);
    mk_writes_init(s);
    if (!mk_state_tolerates_liars(s))
        return true;
    receipts = s->writes.receipts.v;
    s->writes.n_batched = mk_read_u64le(in);
    receipts->index = mk_read_u64le(in);
    commit = mk_read_bytes(in, sizeof receipts->commit.b);
    receipts->head_index = mk_read_u64le(in);
    receipts->head_time_ms = mk_read_u64le(in);
    if (in->failed)
        return false;
    memcpy(receipts->commit.b, commit.p, commit.n);
    mk_history_reset(receipts->history, &receipts->commit);
    return mk_sessions_restore_ends(&s->sessions, in) &&
           mk_admissions_restore(&s->writes.admissions, in);
}
