/* witness.c - opening and closing, the table of peers, the one timer.
 *
 * A link has an entry from the first word about quotes to its end: evidence is
 * of a link and never outlives it. The timer looks after what nobody else ends: quotes that
 * do not come, judgements of ours that do not come, evidence that expires, collateral that is
 * to be loaded. */
#include "witness/witness_int.h"

#include "net/siblings.h"
#include <mosaik/pins.h>

#include <stdio.h>
#include <string.h>

/* --- the table ------------------------------------------------------------------------- */

static struct attested **witness_bucket(struct mk_witness *w, const struct mk_peer *peer)
{
    return &w->buckets[peer->b[0] % PEER_BUCKETS];
}

struct attested *mk_attested_find(struct mk_witness *w, const struct mk_link *l)
{
    struct attested *a = *witness_bucket(w, mk_link_peer(l));

    while (a != NULL && a->link != l)
        a = a->next;
    return a;
}

struct attested *mk_attested_get(struct mk_witness *w, const struct mk_link *l)
{
    const struct mk_peer *peer = mk_link_peer(l);
    struct attested *a = mk_attested_find(w, l);

    if (a != NULL)
        return a;
    a = mk_alloc(sizeof *a);
    a->w = w;
    a->peer = *peer;
    a->link = l;
    mk_list_init(&a->judging);
    mk_list_init(&a->order.node);
    mk_list_add_tail(&w->peers, &a->node);
    a->next = *witness_bucket(w, peer);
    *witness_bucket(w, peer) = a;
    return a;
}

static void witness_attested_free(struct attested *a)
{
    struct attested **p = witness_bucket(a->w, &a->peer);

    while (*p != a)
        p = &(*p)->next;
    *p = a->next;
    mk_witness_exchange_end(a);
    mk_witness_judge_forget(a);
    mk_witness_make_forget(a);
    mk_list_del(&a->node);
    mk_buf_done(&a->quote);
    mk_free(a);
}

void mk_witness_tell(struct attested *a)
{
    mk_list_each_of (struct mk_witness_watch, x, &a->w->watches, node)
        x->changed(x, &a->peer);
}

void mk_witness_bad(struct attested *a, const char *fmt, ...)
{
    va_list ap;

    a->evidence = (struct mk_evidence){.state = MK_EVIDENCE_BAD};
    va_start(ap, fmt);
    vsnprintf(a->evidence.reason, sizeof a->evidence.reason, fmt, ap);
    va_end(ap);
    a->level = MK_LEVEL_SOFTWARE;
    a->again_ns = mk_now(a->w->env) + MK_QUOTE_AGAIN_MS * MK_MS;
}

static const struct mk_evidence *witness_evidence_on(struct mk_witness *w, struct mk_link *l)
{
    struct attested *a = mk_attested_get(w, l);

    if (!a->asked || (a->evidence.state == MK_EVIDENCE_BAD && a->quote.n == 0 && a->ask == NULL &&
                      mk_now(w->env) >= a->again_ns))
        mk_witness_exchange_ask(a, l);
    return &a->evidence;
}

static const struct mk_evidence *witness_weaker(const struct mk_evidence *a,
                                                const struct mk_evidence *b)
{
    static const struct mk_evidence mixed = {
        .state = MK_EVIDENCE_BAD, .reason = "guests with different measurements use its key"};

    if (a->state == MK_EVIDENCE_BAD || b->state == MK_EVIDENCE_BAD)
        return a->state == MK_EVIDENCE_BAD ? a : b;
    if (a->state == MK_EVIDENCE_PENDING || b->state == MK_EVIDENCE_PENDING)
        return a->state == MK_EVIDENCE_PENDING ? a : b;
    if (memcmp(&a->measured, &b->measured, sizeof a->measured) != 0)
        return &mixed;
    return b->level < a->level ? b : a;
}

/* Clauses judge a key, so one process's quote must not admit another that has the same key. */
static const struct mk_evidence *witness_evidence(struct mk_attestation *face,
                                                  const struct mk_peer *peer)
{
    struct mk_witness *w = mk_container_of(face, struct mk_witness, face);
    const struct mk_evidence *weakest = NULL;

    for (struct mk_link *l = NULL; (l = mk_net_next_link_to(w->net, peer, l)) != NULL;) {
        const struct mk_evidence *e = witness_evidence_on(w, l);

        weakest = weakest != NULL ? witness_weaker(weakest, e) : e;
    }
    return weakest;
}

static void witness_link_down(struct mk_net_watch *x, const struct mk_peer *peer, unsigned close,
                              const char *detail)
{
    struct mk_witness *w = mk_container_of(x, struct mk_witness, links);
    struct attested *left = NULL;

    (void)close;
    (void)detail;
    for (struct attested *a = *witness_bucket(w, peer), *next; a != NULL; a = next) {
        next = a->next;
        if (!mk_peer_eq(&a->peer, peer))
            continue;
        if (mk_net_has_link(w->net, peer, a->link))
            left = a;
        else
            witness_attested_free(a);
    }
    if (left != NULL)
        mk_witness_tell(left);
}

/* --- the timer --------------------------------------------------------------------------- */

/* It was refused, and the dates that it rests on begin later: then it is judged again. */
static bool witness_begins_later(const struct attested *a, uint64_t judged_ms)
{
    return a->evidence.state == MK_EVIDENCE_BAD && a->quote.n > 0 &&
           a->evidence.from_ms > judged_ms && a->evidence.from_ms < UINT64_MAX / MK_MS;
}

static uint64_t witness_due(const struct attested *a, uint64_t now, uint64_t wall_ms)
{
    uint64_t at = UINT64_MAX;

    if (a->evidence.state == MK_EVIDENCE_PENDING && a->asked && a->quote.n == 0)
        at = a->deadline_ns;
    if (a->evidence.undecided)
        at = mk_min(at, a->theirs_ns);
    if (a->evidence.state == MK_EVIDENCE_GOOD && mk_list_empty(&a->judging) &&
        a->w->judge.of != a && a->evidence.expires_ms < UINT64_MAX / MK_MS)
        at = mk_min(
            at, now + (a->evidence.expires_ms > wall_ms ? a->evidence.expires_ms - wall_ms : 0) *
                          MK_MS);
    if (witness_begins_later(a, a->judged_ms) && mk_list_empty(&a->judging) && a->w->judge.of != a)
        at = mk_min(at, now + (a->evidence.from_ms > wall_ms ? a->evidence.from_ms - wall_ms : 0) *
                                  MK_MS);
    return at;
}

void mk_witness_arm(struct mk_witness *w)
{
    uint64_t now = mk_now(w->env), wall = mk_wall_ms(w->env);
    uint64_t at = w->verifies ? w->reload_at_ns : UINT64_MAX;

    mk_list_each_of (struct attested, a, &w->peers, node)
        at = mk_min(at, witness_due(a, now, wall));
    if (at == UINT64_MAX)
        mk_timer_stop(&w->timer);
    else
        mk_timer_start(w->env, &w->timer, at);
}

static void witness_tick(struct attested *a, uint64_t now, uint64_t wall_ms)
{
    if (a->evidence.state == MK_EVIDENCE_PENDING && a->asked && a->quote.n == 0 &&
        now >= a->deadline_ns) {
        mk_witness_bad(a, "it showed no quote within %u s", MK_QUOTE_WAIT_MS / 1000);
        mk_witness_exchange_end(a);
        mk_witness_tell(a);
        return;
    }
    if (witness_begins_later(a, a->judged_ms) && wall_ms >= a->evidence.from_ms)
        mk_witness_judge_queue(a);
    if (a->evidence.state != MK_EVIDENCE_GOOD)
        return;
    if (a->evidence.undecided && now >= a->theirs_ns) {
        mk_witness_judge_grade(a);
        mk_witness_tell(a);
    }
    if (wall_ms >= a->evidence.expires_ms)
        mk_witness_judge_queue(a);
}

static void witness_timer_cb(struct mk_timer *t)
{
    struct mk_witness *w = mk_container_of(t, struct mk_witness, timer);
    uint64_t now = mk_now(w->env), wall = mk_wall_ms(w->env);

    if (w->verifies && now >= w->reload_at_ns) {
        mk_witness_judge_load(w);
        mk_witness_judge_fetch(w);
    }
    mk_list_each_of (struct attested, a, &w->peers, node)
        witness_tick(a, now, wall);
    mk_witness_arm(w);
}

/* --- watching ----------------------------------------------------------------------------- */

void mk_witness_watch(struct mk_witness *w, struct mk_witness_watch *x)
{
    mk_list_add_tail(&w->watches, &x->node);
}

void mk_witness_unwatch(struct mk_witness_watch *x)
{
    if (x->node.next != NULL)
        mk_list_del(&x->node);
}

struct mk_attestation *mk_witness_attestation(struct mk_witness *w)
{
    return w->verifies ? &w->face : NULL;
}

void mk_witness_status(const struct mk_witness *w, struct mk_witness_status *ret)
{
    *ret = (struct mk_witness_status){.source = w->source,
                                      .verifies = w->verifies,
                                      .intel = w->intel,
                                      .collateral_expires_s = w->collateral_s,
                                      .verifications = w->n_verified,
                                      .quotes = w->n_made};
    snprintf(ret->fault, sizeof ret->fault, "%s", w->fault);
}

void mk_witness_fail(struct mk_witness *w, enum witness_step step, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(w->fault, sizeof w->fault, fmt, ap);
    va_end(ap);
    w->failed_step = step;
}

const char *mk_witness_unpinned(const struct mk_witness *w)
{
    return mk_measurements_any_unpinned(w->published, w->n_published);
}

bool mk_witness_peer(const struct mk_witness *w, unsigned i, struct mk_peer *ret_peer,
                     const struct mk_evidence **ret)
{
    mk_list_each_of (struct attested, a, &w->peers, node) {
        if (!a->asked)
            continue;
        if (i-- > 0)
            continue;
        *ret_peer = a->peer;
        *ret = &a->evidence;
        return true;
    }
    return false;
}

/* --- open and close -------------------------------------------------------------------------- */

static int witness_open_verifying(struct mk_witness *w, const struct mk_witness_options *o,
                                  struct mk_fault *reterr)
{
    int rv = 0;

    if (o->root.n == 0)
        w->root = mk_quote_root_intel();
    else
        rv = mk_quote_root_new(&w->root, o->root, reterr);
    if (rv != 0)
        return rv;
    w->verifies = true;
    w->intel = mk_quote_root_is_intel(w->root);
    w->collateral = mk_collateral_new(w->root);
    mk_witness_keep_recall(w);
    w->generation = mk_collateral_generation(w->collateral);
    w->policy = o->policy;
    w->n_published = o->n_published;
    if (o->n_published > 0)
        w->published = mk_memdup(o->published, o->n_published * sizeof *o->published);
    w->load = o->load;
    w->load_arg = o->load_arg;
    w->reload_ns = (o->reload_ms > 0 ? o->reload_ms : MK_WITNESS_RELOAD_MS) * MK_MS;
    w->fetch = o->fetch != NULL ? mk_strdup(o->fetch) : NULL;
    return 0;
}

static struct mk_witness *witness_new(struct mk_env *e, struct mk_net *net,
                                      const struct mk_witness_options *o)
{
    struct mk_witness *w = mk_alloc(sizeof *w);
    struct mk_list *heads[] = {&w->watches, &w->peers,      &w->to_make,    &w->to_judge,
                               &w->docs,    &w->judge.docs, &w->links.node, &w->service.node};

    for (size_t i = 0; i < MK_COUNT(heads); i++)
        mk_list_init(heads[i]);
    w->env = e;
    w->net = net;
    w->timer.cb = witness_timer_cb;
    w->face.evidence = witness_evidence;
    w->collateral_s = UINT64_MAX;
    w->source = o->source;
    w->emulator = o->emulator;
    w->tsm_dir = mk_strdup(o->tsm_dir != NULL ? o->tsm_dir : MK_TSM_DIR);
    return w;
}

int mk_witness_open(struct mk_env *e, struct mk_net *net, struct mk_witness **ret,
                    const struct mk_witness_options *o, struct mk_fault *reterr)
{
    struct mk_witness *w = witness_new(e, net, o);
    int rv = 0;

    if ((o->source == MK_SOURCE_EMULATOR) != (o->emulator != NULL))
        rv = mk_fault(reterr, MK_EINVALID,
                      "set an emulator if, and only if, it is the source of quotes");
    if (rv == 0 && o->verifies)
        rv = witness_open_verifying(w, o, reterr);
    w->service = (struct mk_service){.proto = "quote", .accept = mk_witness_exchange_accept};
    if (rv == 0)
        rv = mk_net_serve(net, &w->service);
    if (rv != 0) {
        mk_witness_close(w);
        return rv;
    }
    w->links.down = witness_link_down;
    mk_net_watch(net, &w->links);
    if (w->verifies) {
        mk_witness_judge_load(w);
        mk_witness_judge_fetch(w);
    }
    mk_witness_arm(w);
    *ret = w;
    return 0;
}

void mk_witness_close(struct mk_witness *w)
{
    if (w == NULL)
        return;
    while (!mk_list_empty(&w->peers))
        witness_attested_free(mk_container_of(w->peers.next, struct attested, node));
    mk_list_each(n, &w->watches) mk_list_del(n);
    mk_net_unwatch(&w->links);
    mk_net_unserve(&w->service);
    mk_timer_stop(&w->timer);
    mk_witness_make_close(w);
    mk_witness_judge_close(w);
    mk_free(w);
}
