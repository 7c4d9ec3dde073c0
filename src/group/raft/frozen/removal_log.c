/* removal_log.c - the state at an order's point.
 *
 * The member's state may be past that point, behind it, or of another log. So it starts from a
 * snapshot and applies entries, and only the log hash at the end says whether they were the right
 * ones. It tries its own first, then each other member's, by turns after its own snapshot and from
 * the beginning. A member whose entries do not reach back that far sends its snapshot, which must
 * be sealed, and is held in memory until it is whole.
 *
 * Nothing on disk changes meanwhile, so the others can fetch from this member, and after a crash it
 * begins again. */
#include "group/certificates/certificates.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/admission.h"
#include "group/raft/frozen/ballot.h"
#include "group/core/core.h"
#include "group/raft/frozen/removal_int.h"
#include "group/skips/doubts.h"
#include "state/image.h"
#include "store/snap_source.h"

#include <mosaik/wallet.h>

#define SLICE_ENTRIES 256u /* of a turn, or of a message */
#define SLICE_BYTES (256u << 10)
#define ANSWER_MS 5000u
#define ATTEMPT_NS (10 * MK_S) /* doubles when it runs out: a liar's snapshot need never end */
#define DOUBLINGS_MAX 12u
#define AGAIN_NS (100 * MK_MS)

/* --- our entries ------------------------------------------------------------------------------ */

static const struct mk_entry *log_entry(const struct mk_removal *r, uint64_t index)
{
    const struct mk_entry *v = (const struct mk_entry *)(const void *)r->entries.p;

    return index >= r->first && index - r->first < r->entries.n / sizeof *v ? &v[index - r->first]
                                                                            : NULL;
}

static void log_keep(struct mk_removal *r, uint64_t index, struct mk_entry e)
{
    if (r->entries.n == 0)
        r->first = index;
    mk_buf_put(&r->entries, &e, sizeof e);
}

static void log_keep_stored(void *arg, const struct mk_store_entry *e)
{
    log_keep(arg, e->index,
             (struct mk_entry){e->term, (enum mk_entry_type)e->type,
                               mk_blob_new(e->bytes.p, e->bytes.n)});
}

void mk_rebuild_keep_log(struct mk_removal *r)
{
    const struct mk_consensus *raft = r->g->drive.raft;
    const struct mk_entry *e;

    if (r->entries.n > 0)
        return;
    if (raft == NULL) {
        mk_store_drain(r->g->disk, log_keep_stored, r);
        return;
    }
    for (uint64_t i = mk_consensus_first(raft); (e = mk_consensus_entry(raft, i)) != NULL; i++)
        log_keep(r, i, (struct mk_entry){e->term, e->type, mk_blob_ref(e->blob)});
}

void mk_rebuild_close(struct mk_removal *r)
{
    const struct mk_entry *e;

    for (uint64_t i = r->first; (e = log_entry(r, i)) != NULL; i++)
        mk_blob_unref(e->blob);
    mk_buf_done(&r->entries);
    mk_buf_done(&r->rebuild.snapshot);
    r->rebuild = (struct mk_rebuild){0};
}

/* --- the state -------------------------------------------------------------------------------- */

bool mk_rebuild_pristine(struct mk_removal *r)
{
    return r->pristine.n > 0 && mk_state_restore(r->g->st, mk_buf_bytes(&r->pristine), NULL) == 0;
}

static int log_fill(void *arg, struct mk_bytes chunk, struct mk_fault *reterr)
{
    return mk_filling_put(arg, chunk, reterr);
}

/* false: we have no state at or before the point. */
static bool log_load_own(struct mk_removal *r)
{
    struct mk_group *g = r->g;
    struct mk_store_state stored;
    struct mk_snap_source file;
    struct mk_filling *f;
    int rv;

    mk_store_state(g->disk, &stored);
    if (stored.snapshot_index == 0 || stored.snapshot_index > r->rebuild.target.index)
        return mk_rebuild_pristine(r);
    f = mk_state_fill(g->st);
    if (mk_snap_each(g->disk, stored.snapshot_index, MK_SNAP_MAX, log_fill, f, NULL) != 0) {
        mk_filling_free(f);
        return mk_rebuild_pristine(r);
    }
    file = mk_snap_source_of(g->disk, stored.snapshot_index);
    rv = mk_filling_take(f, g->st, &file.source, NULL);
    mk_snap_source_done(&file);
    return rv == 0;
}

/* false: the log goes on at a protocol that is not known here. */
static bool log_apply(struct mk_group *g, bool command, struct mk_bytes bytes)
{
    struct mk_state *s = g->st;
    struct mk_applied a = {0};

    if (command)
        mk_state_apply(s, mk_state_index(s) + 1, bytes, &a);
    else
        mk_state_skip(s, mk_state_index(s) + 1);
    (void)mk_doubts_note_abandoned(g);
    return a.beyond == NULL;
}

static void log_doubt(struct mk_removal *r)
{
    r->rebuild.step = MK_REBUILD_DOUBTING;
    r->rebuild.doubt_ns = mk_clock(r->g->env);
}

/* true: the next entry is a roster change, which a state in doubt must not reach. */
static bool log_stops_before(struct mk_removal *r, bool command, struct mk_bytes bytes)
{
    if (!command || mk_doubts_allow(r->g, bytes))
        return false;
    log_doubt(r);
    return true;
}

/* A member that signs this state must never choose to skip a run in it. */
static void log_reach(struct mk_removal *r)
{
    const struct mk_removal_order *o = mk_removal_pending(r);

    /* A change under way is completed at its Propose, before which there is no doubt. */
    if (mk_state_in_doubt(r->g->st) && (mk_state_draft(r->g->st) == NULL || o->change.some)) {
        log_doubt(r);
        return;
    }
    mk_completed_applied(r->g);
    r->lsn = mk_max(r->lsn, mk_completed_before_report(r->g));
    r->rebuild.step = MK_REBUILD_REACHED;
}

static void log_give_up(struct mk_removal *r)
{
    r->rebuild.step = MK_REBUILD_LACKING;
    r->rebuild.until_ns = mk_now(r->g->env) + (r->rebuild.attempts > 0 ? AGAIN_NS : 0);
    r->rebuild.chunk = 0;
    mk_buf_done(&r->rebuild.snapshot);
}

/* true: the state stands at the point's index, so this attempt is over. An entry with the bytes of
 * an earlier order gives the same log hash, but not the same epoch. */
static bool log_arrives(struct mk_removal *r)
{
    struct mk_log_point at;

    if (mk_state_index(r->g->st) < r->rebuild.target.index)
        return false;
    mk_state_point(r->g->st, !mk_id_is_zero(&r->rebuild.target.state), &at);
    if (mk_state_in_doubt(r->g->st))
        at.state = r->rebuild.target.state;
    if (mk_log_point_eq(&at, &r->rebuild.target))
        log_reach(r);
    else
        log_give_up(r);
    return true;
}

void mk_rebuild_begin(struct mk_removal *r, const struct mk_log_point *target)
{
    const struct mk_entry *e;

    mk_buf_done(&r->rebuild.snapshot);
    r->rebuild = (struct mk_rebuild){.step = MK_REBUILD_OWN, .target = *target};
    mk_doubts_replaced(r->g);
    if (!log_load_own(r)) {
        log_give_up(r);
        return;
    }
    for (uint64_t i = r->first; i <= target->index && (e = log_entry(r, i)) != NULL; i++)
        if (e->type == MK_ENTRY_COMMAND)
            (void)mk_state_foresee(r->g->st, i, MK_BYTES(e->blob->p, e->blob->n));
}

static void log_apply_own(struct mk_removal *r)
{
    for (unsigned i = 0; i < SLICE_ENTRIES && !log_arrives(r); i++) {
        const struct mk_entry *e = log_entry(r, mk_state_index(r->g->st) + 1);

        if (e != NULL &&
            log_stops_before(r, e->type == MK_ENTRY_COMMAND, MK_BYTES(e->blob->p, e->blob->n)))
            return;
        if (e == NULL ||
            !log_apply(r->g, e->type == MK_ENTRY_COMMAND, MK_BYTES(e->blob->p, e->blob->n)) ||
            !mk_recorded_verify(r->g, &(struct mk_activity){mk_state_index(r->g->st)})) {
            log_give_up(r);
            return;
        }
    }
}

/* --- fetching --------------------------------------------------------------------------------- */

static void log_want(struct mk_party *p, uint64_t from)
{
    struct mk_removal *r = p->r;
    const struct mk_group *g = r->g;
    struct mk_bytes shown[MK_TICKETS_MAX];
    struct mk_removal_message m = {
        .tag = mk_removal_message_Want,
        .u.want = {from,
                   r->rebuild.chunk,
                   {shown, mk_tickets_choose(shown, g->wallet->v, g->wallet->n, &g->stable_id)}}};

    r->rebuild.until_ns =
        mk_now(g->env) + mk_link_patience_ns(mk_net_link(g->net, &p->peer), ANSWER_MS, 4);
    if (!mk_talk_send(p, &m))
        log_give_up(r);
}

static void log_attempt(struct mk_removal *r)
{
    unsigned attempt = r->rebuild.attempts++;
    struct mk_party *p = r->n_parties > 0 ? r->parties[attempt % r->n_parties] : NULL;
    bool based;

    if (p == NULL || !p->stance.record.decision.some ||
        !mk_agree_heeds(r, &mk_removal_pending(r)->wish, &p->peer)) {
        log_give_up(r);
        return;
    }
    mk_doubts_replaced(r->g);
    based = attempt / r->n_parties % 2 == 0 ? log_load_own(r) : mk_rebuild_pristine(r);
    r->rebuild.step = MK_REBUILD_FETCHING;
    r->rebuild.source = p->peer;
    r->rebuild.over_ns = mk_clock(r->g->env) + (ATTEMPT_NS << r->rebuild.overruns);
    log_want(p, based ? mk_state_index(r->g->st) + 1 : 0);
}

uint64_t mk_rebuild_turn(struct mk_removal *r, bool fetch)
{
    struct mk_rebuild *b = &r->rebuild;
    uint64_t now = mk_now(r->g->env);

    if (b->step == MK_REBUILD_OWN)
        log_apply_own(r);
    if (b->step == MK_REBUILD_DOUBTING)
        return mk_rebuild_doubt_turn(r);
    if (b->step == MK_REBUILD_FETCHING && (now >= mk_min(b->until_ns, b->over_ns) || !fetch)) {
        b->overruns += now >= b->over_ns && b->overruns < DOUBLINGS_MAX;
        log_give_up(r);
    }
    if (b->step == MK_REBUILD_LACKING && now >= b->until_ns && fetch)
        log_attempt(r);
    return b->step == MK_REBUILD_OWN ? now : b->until_ns;
}

static void log_take_entries(struct mk_party *p, const struct mk_log_slice *slice)
{
    struct mk_removal *r = p->r;
    bool good = slice->items.n > 0 && slice->from == mk_state_index(r->g->st) + 1;

    for (size_t i = 0; good && i < slice->items.n && slice->from + i <= r->rebuild.target.index;
         i++)
        if (slice->items.v[i].command)
            (void)mk_state_foresee(r->g->st, slice->from + i, slice->items.v[i].bytes);
    for (size_t i = 0; good && i < slice->items.n; i++) {
        if (log_stops_before(r, slice->items.v[i].command, slice->items.v[i].bytes))
            return;
        good = log_apply(r->g, slice->items.v[i].command, slice->items.v[i].bytes) &&
               !mk_recorded_contradicts(r->g);
        if (good && log_arrives(r))
            return;
    }
    if (good)
        log_want(p, mk_state_index(r->g->st) + 1);
    else
        log_give_up(r);
}

/* The end of the epoch before needs no seals: the change names it. */
static bool log_is_believed(const struct mk_removal *r, const struct mk_sealed *s)
{
    const struct mk_trust *trust = mk_trusted_at(r->g, s->point.epoch);
    struct mk_log_point end;

    if (s->point.index > r->rebuild.target.index || mk_id_is_zero(&s->point.state))
        return false;
    if (r->record.change.some && mk_change_end(&r->record.change.v, &end) &&
        (mk_log_point_eq(&end, &s->point) ||
         mk_sealed_check(s, &r->record.before.v, trust, NULL) == 0))
        return true;
    return mk_sealed_check(s, mk_removal_roster(r), trust, NULL) == 0;
}

/* The machine is given nothing before the hash is known to be the sealed one. */
static bool log_install(struct mk_removal *r, const struct mk_log_point *point)
{
    struct mk_bytes whole = mk_buf_bytes(&r->rebuild.snapshot);
    struct mk_source again = mk_source_of(whole);
    struct mk_filling *f = mk_state_fill(r->g->st);
    struct mk_id hash;

    if (mk_filling_put(f, whole, NULL) == 0 && mk_filling_is_whole(f) &&
        mk_filling_hash(f, &hash) && mk_id_eq(&hash, &point->state))
        return mk_filling_take(f, r->g->st, &again, NULL) == 0;
    mk_filling_free(f);
    return false;
}

static void log_take_chunk(struct mk_party *p, const struct mk_sealed_chunk *c)
{
    struct mk_removal *r = p->r;

    if (c->chunk != r->rebuild.chunk++ || !log_is_believed(r, &c->sealed) ||
        (!c->last && c->bytes.n != MK_SNAP_CHUNK)) {
        log_give_up(r);
        return;
    }
    mk_buf_put(&r->rebuild.snapshot, c->bytes.p, c->bytes.n);
    if (!c->last) {
        log_want(p, 0);
        return;
    }
    if (!log_install(r, &c->sealed.point)) {
        log_give_up(r);
        return;
    }
    mk_buf_done(&r->rebuild.snapshot);
    r->rebuild.chunk = 0;
    if (!log_arrives(r))
        log_want(p, mk_state_index(r->g->st) + 1);
}

/* --- giving ----------------------------------------------------------------------------------- */

static bool log_give_chunk(struct mk_party *p, uint64_t chunk)
{
    struct mk_group *g = p->r->g;
    struct mk_snap_reader *reader = NULL;
    struct mk_sealed_copy sealed;
    struct mk_snap_info info;
    struct mk_buf bytes = {0};
    bool there = mk_fact_get_sealed(g, &sealed, FACT_SNAPSHOT_SEALS) &&
                 mk_snap_open(g->disk, &reader, &info, sealed.point.index, NULL) == 0 &&
                 chunk < mk_snap_chunks(info.size) && mk_snap_chunk(reader, &bytes, chunk) == 0;

    if (there)
        mk_talk_send(
            p, &(struct mk_removal_message){.tag = mk_removal_message_Chunk,
                                            .u.chunk = {mk_sealed_of(&sealed), chunk,
                                                        chunk + 1 == mk_snap_chunks(info.size),
                                                        mk_buf_bytes(&bytes)}});
    mk_snap_close(reader);
    mk_buf_done(&bytes);
    return there;
}

/* The conversation asks for no tickets, but the log is given only to a peer that the ACL admits. */
static bool log_admits(struct mk_party *p, const struct mk_wire_tickets *tickets)
{
    struct mk_bearer bearer = {.peer = p->peer, .tickets = tickets->v, .n_tickets = tickets->n};
    struct mk_verdict v;

    if (mk_removal_pending(p->r) == NULL ||
        !mk_gate_prepare(&p->r->g->gate, &p->peer, MK_SCOPE_COMMITTEE))
        return false;
    mk_group_judge(p->r->g, &v, &bearer, MK_SCOPE_COMMITTEE);
    return v.admitted;
}

static void log_give(struct mk_party *p, const struct mk_log_want *w)
{
    struct mk_log_item v[SLICE_ENTRIES];
    struct mk_removal_message m = {.tag = mk_removal_message_Entries, .u.slice = {w->from, {v, 0}}};
    bool admitted = log_admits(p, &w->tickets);
    size_t *n = &m.u.slice.items.n, bytes = 0;
    const struct mk_entry *e;

    if (admitted && (w->from < p->r->first || p->r->entries.n == 0) && log_give_chunk(p, w->chunk))
        return;
    while (admitted && *n < SLICE_ENTRIES && (e = log_entry(p->r, w->from + *n)) != NULL &&
           e->blob->n <= (*n == 0 ? MK_WIRE_RAFT_MAX : mk_sub_sat(SLICE_BYTES, bytes))) {
        v[(*n)++] =
            (struct mk_log_item){e->type == MK_ENTRY_COMMAND, MK_BYTES(e->blob->p, e->blob->n)};
        bytes += e->blob->n;
    }
    mk_talk_send(p, &m);
}

void mk_rebuild_received(struct mk_party *p, const struct mk_removal_message *m)
{
    const struct mk_rebuild *b = &p->r->rebuild;

    if (m->tag == mk_removal_message_Want)
        log_give(p, &m->u.want);
    else if (m->tag == mk_removal_message_Abandoned)
        p->abandoned = m->u.abandoned;
    else if (b->step != MK_REBUILD_FETCHING || !mk_peer_eq(&b->source, &p->peer))
        return;
    else if (m->tag == mk_removal_message_Entries)
        log_take_entries(p, &m->u.slice);
    else
        log_take_chunk(p, &m->u.chunk);
}
