/* intake.c - what a node keeps of an offered proposal.
 *
 * Each stored proposal counts against one insider, its sponsor, and strangers share a few places in
 * memory. Nothing is ever displaced, so neither can crowd out anybody else's proposal. When
 * strangers fill their places, the owner makes room by naming the hash that it expects. */
#include "node/host/freed.h"
#include "node/proposals/parts.h"

#include <mosaik/text.h>

#define INTAKE_SKEW_MS MK_PROPOSAL_DAY_MS /* by which a proposer's clock may be ahead */
#define INTAKE_UPLOAD_NS (120 * MK_S)     /* without a chunk */
#define INTAKE_OWN_FACTOR 4u              /* the owner may also have refused many */
/* So many proposals that were carried out count as one, since each new writer leaves one. */
#define INTAKE_DONE_PER_PLACE 32u

/** Content that is arriving in chunks; each caller has at most one. */
struct intake_upload {
    struct mk_list node;
    struct mk_peer caller;
    struct mk_id content;
    struct mk_buf bytes;
    uint64_t at_ns;
};

struct intake {
    struct mk_proposals *p;
    const struct mk_proposal_offer *offer;
    const struct mk_peer *caller;
    struct mk_id hash;
    struct mk_stored_proposal next;
    enum mk_proposal_state state; /* of `next` */
    bool changed;
    bool wants; /* the chunk at `want` */
    struct mk_proposal_place want;
    struct mk_arena arena;
};

/* --- content ---------------------------------------------------------------------------------- */

static void intake_free_upload(struct intake_upload *u)
{
    mk_list_del(&u->node);
    mk_buf_done(&u->bytes);
    mk_free(u);
}

void mk_proposals_drop_uploads(struct mk_proposals *p, bool all)
{
    mk_list_each_of (struct intake_upload, u, &p->uploads, node) {
        if (all || mk_now(p->node->env) >= u->at_ns + INTAKE_UPLOAD_NS)
            intake_free_upload(u);
    }
}

static struct intake_upload *intake_upload_of(struct intake *x, const struct mk_id *content)
{
    struct intake_upload *u = NULL;

    mk_list_each_of (struct intake_upload, other, &x->p->uploads, node) {
        if (mk_peer_eq(&other->caller, x->caller))
            u = other;
    }
    if (u == NULL) {
        u = mk_alloc(sizeof *u);
        u->caller = *x->caller;
        mk_list_add_tail(&x->p->uploads, &u->node);
        mk_proposals_spread(x->p, &x->hash); /* its timer also drops a stalled upload */
    }
    if (!mk_id_eq(&u->content, content))
        mk_buf_clear(&u->bytes);
    u->content = *content;
    u->at_ns = mk_now(x->p->node->env);
    return u;
}

/* Takes the offer's chunk of that content. Sets x->wants while more is missing. */
static int intake_content(struct intake *x, const struct mk_proposal_content *c,
                          struct mk_fault *reterr)
{
    const struct mk_proposal_offer *o = x->offer;
    struct mk_proposal_content found;
    struct intake_upload *u;
    int rv;

    if (mk_proposal_disk_has_content(x->p->node->env, &x->hash, c))
        return 0;
    if (!mk_proposals_may_access(x->p, &o->record.header, x->caller))
        return mk_fault(reterr, MK_EREFUSED, "only a member or the proposer may send its content");
    u = intake_upload_of(x, &c->hash);
    if (mk_id_eq(&o->place.content, &c->hash) && o->place.offset == u->bytes.n)
        mk_buf_put(&u->bytes, o->chunk.p, o->chunk.n);
    x->wants = u->bytes.n < c->size;
    x->want = (struct mk_proposal_place){c->hash, (uint32_t)u->bytes.n};
    if (x->wants)
        return 0;
    found = mk_proposal_content_of(mk_buf_bytes(&u->bytes));
    if (found.size != c->size || !mk_id_eq(&found.hash, &c->hash))
        rv = mk_fault(reterr, MK_ECORRUPT, "the content does not have the proposal's hash");
    else if ((rv = mk_proposal_disk_store_content(x->p->node->env, &x->hash,
                                                  mk_buf_bytes(&u->bytes))) != 0)
        mk_fault(reterr, rv, "the node cannot store the content: %s", mk_strerror(rv));
    intake_free_upload(u);
    return rv;
}

/* --- limits ----------------------------------------------------------------------------------- */

static uint64_t intake_bytes_of(const struct mk_proposal_record *r)
{
    if (mk_proposal_is_cancelled(r))
        return 0;
    return (uint64_t)r->header.content.size + (r->update.some ? r->update.v.content.size : 0);
}

static bool intake_is_self(const struct intake *x, const struct mk_peer *peer)
{
    return mk_peer_eq(peer, mk_network_peer(x->p->node->network));
}

/* Has that insider room for r, beside its other proposals? */
static bool intake_has_room(const struct intake *x, const struct mk_peer *sponsor,
                            const struct mk_proposal_record *r)
{
    const uint64_t factor = intake_is_self(x, sponsor) ? INTAKE_OWN_FACTOR : 1;
    uint64_t n = 1, done = 0, bytes = intake_bytes_of(r);

    mk_list_each_of (const struct mk_proposal_entry, e, &x->p->entries, node) {
        if (!e->is.sponsor.some || !mk_peer_eq(&e->is.sponsor.v, sponsor) ||
            mk_id_eq(&e->hash, &x->hash))
            continue;
        n += e->state != MK_PROPOSAL_DONE || ++done % INTAKE_DONE_PER_PLACE == 0;
        bytes += intake_bytes_of(&e->is.record);
    }
    return n <= factor * MK_PROPOSAL_SPONSORED_MAX && bytes <= factor * MK_PROPOSAL_SPONSORED_BYTES;
}

static int intake_refuse_full(const struct mk_peer *sponsor, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_ELIMIT,
                    "a node keeps at most %u unexpired proposals and %u MiB for %.16s; wait until "
                    "one expires, or propose with another member's key",
                    MK_PROPOSAL_SPONSORED_MAX, MK_PROPOSAL_SPONSORED_BYTES >> 20, MK_HEX(sponsor));
}

/* The sponsor is the proposer, if it is an insider or this node; else a member that has decided. */
static int intake_find_sponsor(struct intake *x, struct mk_fault *reterr)
{
    const struct mk_proposal_record *r = &x->next.record;
    const struct mk_peer *full = NULL;

    for (size_t i = 0; i <= r->decisions.n; i++) {
        const struct mk_peer *peer = i == 0 ? &r->header.proposer : &r->decisions.v[i - 1].peer;

        if (!intake_is_self(x, peer) && !mk_proposals_is_insider(x->p, &r->header, peer))
            continue;
        if (intake_has_room(x, peer, r)) {
            x->next.sponsor = (struct mk_opt_peer){true, *peer};
            return 0;
        }
        full = peer;
    }
    return full != NULL ? intake_refuse_full(full, reterr) : 0;
}

static int intake_check_stranger(const struct intake *x, struct mk_fault *reterr)
{
    const struct mk_proposal_header *h = &x->next.record.header;
    size_t n = 0;

    if (!mk_peer_eq(x->caller, &h->proposer))
        return mk_fault(reterr, MK_EREFUSED, "a stranger's proposal must come from its proposer");
    if (mk_id_among(&x->hash, x->p->expected, MK_PROPOSALS_EXPECTED_MAX))
        return 0;
    mk_list_each_of (const struct mk_proposal_entry, e, &x->p->entries, node)
        n += !e->is.sponsor.some;
    if (n < MK_PROPOSAL_STRANGERS_MAX)
        return 0;
    return mk_fault(reterr, MK_EFULL,
                    "too many strangers' proposals are open; its owner makes room with `coalition "
                    "host agree NODE %s`",
                    MK_HEX(&x->hash));
}

/* --- a new proposal --------------------------------------------------------------------------- */

static int intake_check_header(const struct intake *x, struct mk_fault *reterr)
{
    const struct mk_proposal_header *h = &x->offer->record.header;
    const uint64_t now_ms = mk_wall_ms(x->p->node->env);

    if (h->expires_ms <= now_ms)
        return mk_fault(reterr, MK_ESTALE, "the proposal has expired; make a new one");
    if (h->expires_ms > now_ms + MK_PROPOSAL_LIFE_MAX_MS + INTAKE_SKEW_MS)
        return mk_fault(reterr, MK_ELIMIT,
                        "a proposal lasts at most %u days; check the clocks of both machines",
                        (unsigned)(MK_PROPOSAL_LIFE_MAX_MS / MK_PROPOSAL_DAY_MS));
    for (size_t i = 0; i < h->committees.n; i++) {
        if (mk_node_host_or_successor(x->p->node, &h->committees.v[i].deployment) != NULL)
            return 0;
    }
    return mk_fault(reterr, MK_ENOTFOUND, "the node runs none of the proposal's committees");
}

static int intake_admit(struct intake *x, struct mk_fault *reterr)
{
    const struct mk_proposal_record *r = &x->next.record;
    const bool by_stranger = !mk_proposals_is_backed(x->p, r);
    struct mk_buf summary = {0};
    int rv = x->next.sponsor.some ? 0 : intake_check_stranger(x, reterr);

    if (rv == 0 && by_stranger && r->header.content.size > 0)
        rv = mk_fault(reterr, MK_EREFUSED,
                      "%.16s is neither a member nor the operator of a committee that the proposal "
                      "names and this node runs",
                      MK_HEX(&r->header.proposer));
    if (rv == 0)
        rv = x->p->o.admit(x->p->o.arg, &summary, r, by_stranger, reterr);
    x->next.summary =
        mk_str_of(mk_arena_printf(&x->arena, "%s", mk_proposal_line(mk_buf_str(&summary)).text));
    x->next.received_ms = mk_wall_ms(x->p->node->env);
    x->changed = true;
    mk_buf_done(&summary);
    return rv;
}

/* --- news of a proposal ----------------------------------------------------------------------- */

static void intake_decisions(struct intake *x)
{
    const struct mk_proposal_record *r = &x->offer->record;

    for (size_t i = 0; i < r->decisions.n; i++) {
        const struct mk_proposal_decision *d = &r->decisions.v[i];
        const struct mk_proposal_decision *old = mk_proposal_decision_of(&x->next.record, &d->peer);

        /* A member that has left may still withdraw, and a host may agree before it is seated. */
        if (old != NULL ? d->number <= old->number
                        : !mk_proposals_is_member(x->p, &r->header, &d->peer) &&
                              !intake_is_self(x, &d->peer))
            continue;
        mk_proposal_put_decision(&x->next.record, d, &x->arena);
        x->changed |= mk_proposal_decision_of(&x->next.record, &d->peer) != NULL;
    }
}

static void intake_cancellation(struct intake *x)
{
    if (!mk_proposal_is_cancelled(&x->offer->record) || mk_proposal_is_cancelled(&x->next.record))
        return;
    x->next.record.update = x->offer->record.update;
    if (!mk_proposal_has_ended(x->state)) {
        x->state = MK_PROPOSAL_CANCELLED;
        x->next.outcome = MK_STR(MK_PROPOSAL_FAILURE "its proposer has cancelled it");
    }
    x->changed = true;
}

static int intake_update(struct intake *x, struct mk_fault *reterr)
{
    const struct mk_opt_proposal_update *theirs = &x->offer->record.update;
    const struct mk_opt_proposal_update *ours = &x->next.record.update;
    int rv;

    if (!theirs->some || (ours->some && theirs->v.number < ours->v.number))
        return 0;
    if (ours->some && theirs->v.number == ours->v.number)
        return mk_id_eq(&theirs->v.content.hash, &ours->v.content.hash)
                   ? intake_content(x, &ours->v.content, reterr)
                   : mk_fault(reterr, MK_ECONFLICT,
                              "the node has another update of that number; use a higher one");
    if (!intake_has_room(x, &x->next.sponsor.v, &x->offer->record))
        return intake_refuse_full(&x->next.sponsor.v, reterr);
    rv = intake_content(x, &theirs->v.content, reterr);
    if (rv == 0 && !x->wants) {
        x->next.record.update = *theirs;
        x->changed = true;
    }
    return rv;
}

static int intake_store(struct intake *x, struct mk_fault *reterr)
{
    const bool changed = x->changed;

    x->changed = false;
    return changed ? mk_proposals_put(x->p, &x->next, x->state, reterr) : 0;
}

/* A new proposal is kept only with its content. A known one takes decisions first, so that a
 * withdrawal never waits for an upload. */
static int intake_run(struct intake *x, bool known, struct mk_fault *reterr)
{
    const struct mk_proposal_record *r = &x->next.record;
    int rv = known ? 0 : intake_check_header(x, reterr);

    if (rv != 0)
        return rv;
    intake_decisions(x);
    intake_cancellation(x);
    if (!x->next.sponsor.some) {
        rv = intake_find_sponsor(x, reterr);
        x->changed |= x->next.sponsor.some;
    }
    if (rv == 0)
        rv = known ? intake_store(x, reterr) : intake_admit(x, reterr);
    if (rv == 0 && !mk_proposal_is_cancelled(r))
        rv = intake_content(x, &r->header.content, reterr);
    if (rv != 0 || x->wants)
        return rv;
    rv = intake_store(x, reterr);
    if (rv == 0 && !mk_proposal_is_cancelled(r))
        rv = intake_update(x, reterr);
    return rv != 0 ? rv : intake_store(x, reterr);
}

int mk_proposals_take(struct mk_proposals *p, struct mk_proposal_answer *ret,
                      const struct mk_proposal_offer *offer, const struct mk_peer *caller,
                      struct mk_fault *reterr)
{
    const struct mk_proposal_record *r = &offer->record;
    struct intake x = {p, offer, caller, mk_proposal_hash(&r->header), {{r->header, r->signature}}};
    struct mk_proposal_entry *e = mk_proposals_find(p, &x.hash);
    int rv;

    if (e != NULL) {
        mk_datum_copy(&x.next, &mk_stored_proposal_type, &e->is, &x.arena);
        x.state = e->state;
    }
    rv = intake_run(&x, e != NULL, reterr);
    mk_arena_done(&x.arena);
    if (rv != 0)
        return rv;
    if (x.wants) {
        *ret = (struct mk_proposal_answer){mk_proposal_answer_Want, .u.want = x.want};
        return 0;
    }
    e = mk_proposals_find(p, &x.hash);
    if (e == NULL)
        return mk_fault(reterr, MK_ESTALE, "the proposal has expired; make a new one");
    e->offered_ns = mk_now(p->node->env);
    *ret = (struct mk_proposal_answer){mk_proposal_answer_View, .u.view = mk_proposals_view(p, e)};
    return 0;
}

int mk_proposals_add(struct mk_proposals *p, const struct mk_proposal_record *r,
                     struct mk_fault *reterr)
{
    const struct mk_peer *self = mk_network_peer(p->node->network);
    struct mk_proposal_answer answer;
    int rv = mk_proposal_verify(r, reterr);

    if (rv == 0 && (!mk_peer_eq(&r->header.proposer, self) || r->header.content.size > 0))
        rv = mk_fault(reterr, MK_EINVALID, "the proposal is another key's, or has content");
    return rv != 0 ? rv
                   : mk_proposals_take(p, &answer, &(struct mk_proposal_offer){*r}, self, reterr);
}
