/* choose.c - choosing a member, and remembering why not another one.
 *
 * A member that failed is left alone for a while that doubles with each failure in a
 * row, so that a committee that refuses us is not asked a thousand times a second; a
 * link that comes up again is not known here and changes nothing about that. A member that lied is
 * not asked again by this client: there are others, and its name was reported. */
#include "reader/choose.h"

#include "base/assert.h"
#include "collections/hosts.h"
#include "tickets/copy.h"

#include <stdio.h>
#include <string.h>

#define RETRY_MIN_MS 200u
#define RETRY_MAX_MS 5000u
#define ADVICE_TRIPS 4u   /* for which the others may still name a leader that we found silent */
#define FAILS_FOR_GOOD 2u /* in a row, of a member that may have what the others lack */
#define EVIDENCE_MS 20u   /* until a member's quote is looked for again */
#define DIALS_MS 500u     /* for which a new client waits for a member with a newer program, */
#define DIALS_TRIPS 4u    /* or so many round trips */
#define DIALS_POLL_MS 10u

static void chooser_evidence_changed(struct mk_witness_watch *w, const struct mk_peer *peer)
{
    struct mk_chooser *c = mk_container_of(w, struct mk_chooser, evidence);

    (void)peer;
    mk_later(c->env, c->task);
}

static void chooser_roster_changed(struct mk_watch *w, const struct mk_bytes *item)
{
    struct mk_chooser *c = mk_container_of(w, struct mk_chooser, epochs);

    (void)item;
    if (w->signal != NULL)
        mk_later(c->env, c->task);
}

void mk_chooser_init(struct mk_chooser *c, struct mk_env *e, struct mk_net *net,
                     struct mk_reader_memory *memory, const struct mk_component *component,
                     struct mk_client_report *report, struct mk_task *task)
{
    uint8_t seed;

    *c = (struct mk_chooser){
        .env = e, .net = net, .memory = memory, .report = report, .component = component};
    mk_entropy(e, &seed, sizeof seed);
    c->turn = seed;
    c->began_ns = mk_now(e);
    c->task = task;
    c->epochs.cb = chooser_roster_changed;
    mk_reader_watch(memory, &c->epochs);
    c->evidence.changed = chooser_evidence_changed;
    if (component->witness != NULL && component->acl != NULL)
        mk_witness_watch(component->witness, &c->evidence);
}

void mk_chooser_through(struct mk_chooser *c, struct mk_peers *replicas)
{
    *replicas = (struct mk_peers){c->component->through, c->component->n_through};
    c->through = replicas->n > 0 ? replicas : NULL;
}

void mk_chooser_done(struct mk_chooser *c)
{
    mk_witness_unwatch(&c->evidence);
    mk_watch_stop(&c->epochs);
    mk_free(c->v);
    c->v = NULL;
    c->n = 0;
}

static const struct mk_peers *chooser_newest_peers(const struct mk_chooser *c)
{
    if (c->through != NULL)
        return c->through;
    return &mk_reader_roster(c->memory, mk_reader_epoch(c->memory))->peers;
}

/* The entry of a peer; of more than are kept, the first is used again. */
static struct mk_choice *chooser_choice_of(struct mk_chooser *c, const struct mk_peer *peer)
{
    c->settled = false;
    if (c->v == NULL)
        c->v = mk_realloc(NULL, sizeof *c->v * (size_t)MK_CHOICES_MAX);
    for (unsigned i = 0; i < c->n; i++)
        if (mk_peer_eq(&c->v[i].peer, peer))
            return &c->v[i];
    if (c->n == MK_CHOICES_MAX) {
        memmove(&c->v[0], &c->v[1], (MK_CHOICES_MAX - 1) * sizeof c->v[0]);
        c->n--;
    }
    c->v[c->n] = (struct mk_choice){.peer = *peer};
    return &c->v[c->n++];
}

static void chooser_note(struct mk_choice *choice, const struct mk_fault *why)
{
    snprintf(choice->detail, sizeof choice->detail, "%.*s", (int)sizeof choice->detail - 1,
             why->text);
    choice->cause = mk_cause_tag_of(why);
}

static bool chooser_is_refusal(const struct mk_choice *c)
{
    return c->close == MK_CLOSE_REFUSED || c->close == MK_CLOSE_EXPIRED;
}

/* What a deployment has is fixed: it will not get the surface by being asked again. */
static bool chooser_has_no_such(const struct mk_choice *c)
{
    return c->close == MK_CLOSE_NOT_FOUND;
}

static bool chooser_is_final(const struct mk_choice *c)
{
    return c->lied || chooser_is_refusal(c) || chooser_has_no_such(c);
}

void mk_chooser_forgive(struct mk_chooser *c)
{
    for (unsigned i = 0; i < c->n; i++) {
        if (chooser_is_refusal(&c->v[i]) && !c->v[i].lied)
            c->v[i] = (struct mk_choice){.peer = c->v[i].peer};
    }
}

static bool chooser_says_unenrolled(const struct mk_choice *c)
{
    return chooser_is_refusal(c) && c->cause.b[0] == MK_CAUSE_NOT_ENROLLED;
}

void mk_chooser_forgive_unenrolled(struct mk_chooser *c)
{
    for (struct mk_choice *x = c->v; x != NULL && x < c->v + c->n; x++) {
        if (chooser_says_unenrolled(x) && !x->lied)
            *x = (struct mk_choice){.peer = x->peer};
    }
}

/* A member that refused our old tickets may accept the new ones. */
static void chooser_forget_refusals(struct mk_chooser *c)
{
    const struct mk_wallet *w = c->component->wallet;

    if (w == NULL || w->version == c->renewals)
        return;
    c->renewals = w->version;
    mk_chooser_forgive(c);
}

/* A member that only contradicted a chain that the user has deleted did not lie. This may drop
 * rosters from the memory, so no caller may hold one. */
static void chooser_review_liars(struct mk_chooser *c)
{
    bool has_liar = false;
    unsigned dropped;

    for (unsigned i = 0; i < c->n; i++)
        has_liar |= c->v[i].lied;
    if (!has_liar || c->report == NULL || c->report->dropped_rosters == NULL)
        return;
    dropped = c->report->dropped_rosters(c->report);
    if (dropped == c->dropped_rosters)
        return;
    c->dropped_rosters = dropped;
    c->settled = false;
    c->n = 0;
}

/* What the component's ACL wants of those who serve it. */
static void chooser_judge_host(const struct mk_chooser *c, const struct mk_peer *peer,
                               struct mk_verdict *ret)
{
    const struct mk_component *of = c->component;
    struct mk_gate gate = {.acl = of->acl, .stable_id = of->stable_id};
    struct mk_bearer bearer = {.peer = *peer};

    *ret = (struct mk_verdict){.admitted = true};
    if (of->acl == NULL)
        return;
    gate.attestation = of->witness != NULL ? mk_witness_attestation(of->witness) : NULL;
    mk_gate_judge(&gate, ret, &bearer, MK_SCOPE_HOST, mk_wall_ms(c->env));
}

/* A replica serves only certified data, and the chain that confirms it. */
static bool chooser_is_confirmed(const struct mk_chooser *c, const struct mk_peer *peer)
{
    return c->through != NULL || mk_reader_may_read_from(c->memory, peer);
}

/* May this member serve us now? Notes why not. */
static bool chooser_may_serve(struct mk_chooser *c, struct mk_choice *choice)
{
    struct mk_verdict v;
    struct mk_fault why;

    if (!chooser_is_confirmed(c, &choice->peer)) {
        choice->retry_ns = mk_now(c->env) + RETRY_MIN_MS * MK_MS;
        chooser_note(choice, &(struct mk_fault){"the present hosts have not confirmed it"});
        return false;
    }
    chooser_judge_host(c, &choice->peer, &v);
    if (v.admitted)
        return true;
    mk_verdict_fault(&v, &why);
    if (v.pending)
        choice->retry_ns = mk_now(c->env) + EVIDENCE_MS * MK_MS;
    else
        mk_chooser_failed(c, &choice->peer, MK_CLOSE_REFUSED, &why, /* lied= */ false);
    chooser_note(choice, &why);
    return false;
}

bool mk_chooser_still(struct mk_chooser *c, const struct mk_peer *peer, char detail[MK_REASON_MAX])
{
    const struct mk_peers *peers = chooser_newest_peers(c);
    struct mk_verdict v;

    if (!mk_peer_among(peer, peers->v, peers->n) || !chooser_is_confirmed(c, peer)) {
        snprintf(detail, MK_REASON_MAX, "it is not known to be a present member");
        return false;
    }
    chooser_judge_host(c, peer, &v);
    if (!v.admitted)
        snprintf(detail, MK_REASON_MAX, "%s", v.reason);
    return v.admitted;
}

static struct mk_link *chooser_usable_link(struct mk_chooser *c, const struct mk_peer *peer)
{
    struct mk_choice *choice = chooser_choice_of(c, peer);
    struct mk_link *link = mk_net_link(c->net, peer);

    if (link == NULL || choice->lied || choice->retry_ns > mk_now(c->env))
        return NULL;
    return chooser_may_serve(c, choice) ? link : NULL;
}

struct mk_link *mk_chooser_link(struct mk_chooser *c, const struct mk_peer *peer)
{
    chooser_review_liars(c);
    chooser_forget_refusals(c);
    return chooser_usable_link(c, peer);
}

struct mk_link *mk_chooser_pick(struct mk_chooser *c)
{
    const struct mk_peers *peers;
    unsigned turn = c->turn; /* a member that fails moves it */

    chooser_review_liars(c);
    chooser_forget_refusals(c);
    peers = chooser_newest_peers(c);
    for (size_t i = 0; i < peers->n; i++) {
        struct mk_link *link = chooser_usable_link(c, &peers->v[(turn + i) % peers->n]);

        if (link == NULL)
            continue;
        c->turn = (unsigned)((turn + i) % peers->n);
        return link;
    }
    return NULL;
}

static bool chooser_is_upgraded(const struct mk_chooser *c, const struct mk_link *link)
{
    return mk_link_protocols(link).newest >= mk_net_protocols(c->net).newest;
}

/* One that has failed loses its precedence, or liars could keep the client among themselves. */
struct mk_link *mk_chooser_pick_upgraded(struct mk_chooser *c)
{
    struct mk_link *picked = mk_chooser_pick(c);
    const struct mk_peers *peers = chooser_newest_peers(c);
    const unsigned turn = c->turn;
    bool is_dialing = false;

    if (picked == NULL || chooser_is_upgraded(c, picked))
        return picked;
    for (size_t i = 1; i < peers->n; i++) {
        const unsigned at = (unsigned)((turn + i) % peers->n);
        const struct mk_peer *peer = &peers->v[at];
        struct mk_link *link = mk_net_link(c->net, peer);

        is_dialing |= mk_net_first_dial(c->net, peer);
        if (link != NULL && chooser_is_upgraded(c, link) &&
            chooser_choice_of(c, peer)->fails == 0 && chooser_usable_link(c, peer) != NULL) {
            c->turn = at;
            return link;
        }
    }
    if (!is_dialing ||
        mk_now(c->env) >=
            c->began_ns + mk_chooser_patience_ns(c, mk_link_peer(picked), DIALS_MS, DIALS_TRIPS))
        return picked;
    chooser_choice_of(c, mk_link_peer(picked))->retry_ns = mk_now(c->env) + DIALS_POLL_MS * MK_MS;
    return NULL;
}

bool mk_chooser_can_ask(struct mk_chooser *c, const struct mk_peer *peer)
{
    const struct mk_choice *choice = chooser_choice_of(c, peer);

    return !choice->lied && choice->retry_ns <= mk_now(c->env) && mk_net_link(c->net, peer) != NULL;
}

bool mk_chooser_has_just_left(struct mk_chooser *c, const struct mk_peer *peer)
{
    const struct mk_choice *choice = chooser_choice_of(c, peer);

    return !choice->lied && choice->fails == 1 && choice->close == MK_CLOSE_NONE &&
           mk_net_link(c->net, peer) != NULL;
}

bool mk_chooser_has_other(struct mk_chooser *c, const struct mk_peer *peer)
{
    const struct mk_peers *peers = chooser_newest_peers(c);

    for (size_t i = 0; i < peers->n; i++) {
        if (!mk_peer_eq(&peers->v[i], peer) && mk_chooser_can_ask(c, &peers->v[i]))
            return true;
    }
    return false;
}

bool mk_chooser_distrusts(struct mk_chooser *c, const struct mk_peer *peer)
{
    return c->component->trust.rule != MK_TRUST_ALL && mk_chooser_has_other(c, peer);
}

unsigned mk_chooser_doublings(const struct mk_chooser *c, unsigned misses, unsigned most)
{
    const size_t liars =
        c->component->trust.rule != MK_TRUST_ALL ? (chooser_newest_peers(c)->n - 1) / 3 : 0;

    return (unsigned)mk_min(misses / mk_max(liars, 1), most);
}

uint64_t mk_chooser_patience_ns(struct mk_chooser *c, const struct mk_peer *peer, uint32_t least_ms,
                                unsigned trips)
{
    const struct mk_peers *peers = chooser_newest_peers(c);
    const size_t n = mk_min(peers->n, MK_ROSTER_MAX);
    uint64_t sorted[MK_ROSTER_MAX] = {0};

    for (size_t i = 0; i < n; i++) {
        const uint64_t ns = mk_link_patience_ns(mk_net_link(c->net, &peers->v[i]), 0, trips);
        size_t at = i;

        for (; at > 0 && sorted[at - 1] > ns; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = ns;
    }
    if (mk_chooser_distrusts(c, peer)) /* it chooses its round trip, by answering pings late */
        return mk_max(sorted[n / 2], least_ms * MK_MS);
    return mk_max(sorted[n / 2], mk_link_patience_ns(mk_net_link(c->net, peer), least_ms, trips));
}

bool mk_chooser_prefer(struct mk_chooser *c, const struct mk_peer *peer)
{
    const struct mk_peers *peers = chooser_newest_peers(c);

    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_choice *choice;
        const struct mk_link *link;

        if (!mk_peer_eq(&peers->v[i], peer))
            continue;
        choice = chooser_choice_of(c, peer);
        link = mk_net_link(c->net, peer);
        if (choice->lied || link == NULL)
            return false;
        if (choice->retry_ns > 0 &&
            choice->retry_ns + mk_link_patience_ns(link, 0, ADVICE_TRIPS) > mk_now(c->env))
            return false;
        c->turn = (unsigned)i;
        return true;
    }
    return false;
}

uint64_t mk_chooser_retry_of_ns(struct mk_chooser *c, const struct mk_peer *peer)
{
    const struct mk_choice *choice = chooser_choice_of(c, peer);

    return !choice->lied && mk_net_link(c->net, peer) != NULL ? choice->retry_ns : UINT64_MAX;
}

uint64_t mk_chooser_retry_ns(struct mk_chooser *c)
{
    const struct mk_peers *peers = chooser_newest_peers(c);
    uint64_t first = UINT64_MAX;

    for (size_t i = 0; i < peers->n; i++) {
        const uint64_t at = mk_chooser_retry_of_ns(c, &peers->v[i]);

        first = mk_min(first, at);
    }
    return first;
}

void mk_chooser_failed(struct mk_chooser *c, const struct mk_peer *peer, unsigned close,
                       const struct mk_fault *why, bool lied)
{
    struct mk_fault said = *why;
    struct mk_choice *choice = chooser_choice_of(c, peer);
    uint64_t wait = RETRY_MIN_MS << (choice->fails < 5 ? choice->fails : 5);

    /* The successor may admit us, so that refusal is not final. */
    if (close == MK_CLOSE_REFUSED && mk_fault_is_carried(why) && mk_chooser_carried(c))
        close = MK_CLOSE_RETIRED;
    choice->fails++;
    choice->lied = lied || choice->lied;
    choice->close = close;
    choice->retry_ns = mk_now(c->env) + (wait < RETRY_MAX_MS ? wait : RETRY_MAX_MS) * MK_MS;
    if (said.text[0] == '\0')
        mk_fault_from(&said, 0, why, "%s", mk_close_text(close));
    chooser_note(choice, &said);
    c->turn++;
    if (c->report != NULL && c->report->said != NULL)
        c->report->said(c->report, peer, close, &said);
}

void mk_chooser_served(struct mk_chooser *c, const struct mk_peer *peer)
{
    struct mk_choice *choice;

    if (c->settled && mk_peer_eq(&c->serving, peer))
        return;
    choice = chooser_choice_of(c, peer);
    c->settled = true;
    c->serving = *peer;
    choice->fails = 0;
    choice->retry_ns = 0;
    choice->close = MK_CLOSE_NONE;
    choice->detail[0] = '\0';
    choice->cause = MK_TAG_OF(NONE);
}

static size_t chooser_count(struct mk_chooser *c, const struct mk_peers *peers,
                            bool (*is)(const struct mk_choice *c))
{
    size_t n = 0;

    for (size_t i = 0; i < peers->n; i++)
        n += is(chooser_choice_of(c, &peers->v[i]));
    return n;
}

/** A majority refused, and no other can be asked: a refused member counts as absent, so what the
 * rest would say, should it come, changes nothing. */
static bool chooser_is_shut_out(struct mk_chooser *c, const struct mk_peers *peers)
{
    if (chooser_count(c, peers, chooser_is_refusal) < peers->n / 2 + 1)
        return false;
    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_peer *p = &peers->v[i];

        if (!chooser_is_final(chooser_choice_of(c, p)) &&
            (mk_net_link(c->net, p) != NULL || mk_net_first_dial(c->net, p)))
            return false;
    }
    return true;
}

struct mk_fault mk_chooser_advice(const struct mk_chooser *c)
{
    return c->report != NULL && c->report->advice != NULL ? c->report->advice(c->report)
                                                          : (struct mk_fault){{0}};
}

void mk_chooser_advise(const struct mk_chooser *c, struct mk_fault *io)
{
    const struct mk_fault reason = *io;

    mk_fault_from(io, 0, &reason, "%s%s", mk_chooser_advice(c).text, reason.text);
}

bool mk_chooser_carried(const struct mk_chooser *c)
{
    return c->report != NULL && c->report->carried != NULL && c->report->carried(c->report);
}

/* A faulty member must not hide the ACL's cause, so any that denies access comes first. */
static enum mk_cause chooser_refusal_cause(struct mk_chooser *c, const struct mk_peers *peers)
{
    enum mk_cause found = MK_CAUSE_REFUSED;

    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_choice *choice = chooser_choice_of(c, &peers->v[i]);
        const enum mk_cause cause = (enum mk_cause)choice->cause.b[0];

        if (chooser_is_refusal(choice) && mk_cause_denies_access(cause) &&
            (found == MK_CAUSE_REFUSED || found == MK_CAUSE_NOT_ADMITTED))
            found = cause;
    }
    return found;
}

static bool chooser_says_private(const struct mk_choice *c)
{
    return chooser_is_refusal(c) && c->cause.b[0] == MK_CAUSE_PRIVATE;
}

/* The members have all the same reason, and nothing is wrong with any of them. */
static int chooser_explain_shared(struct mk_chooser *c, const struct mk_peers *peers,
                                  bool (*says)(const struct mk_choice *), struct mk_fault *ret)
{
    const struct mk_peer *p = peers->v;

    while (!says(chooser_choice_of(c, p)))
        p++;
    return mk_fault_for(ret, MK_EREFUSED, (enum mk_cause)chooser_choice_of(c, p)->cause.b[0], "%s",
                        chooser_choice_of(c, p)->detail);
}

static const char *chooser_reason(struct mk_chooser *c, const struct mk_peer *peer)
{
    const struct mk_choice *choice = chooser_choice_of(c, peer);

    if (choice->detail[0] != '\0')
        return choice->detail;
    return mk_net_link(c->net, peer) == NULL && !choice->lied ? "no link" : "no answer yet";
}

static size_t chooser_count_reason(struct mk_chooser *c, const struct mk_peer *v, size_t n,
                                   const char *reason)
{
    size_t count = 0;

    for (size_t i = 0; i < n; i++)
        count += strcmp(chooser_reason(c, &v[i]), reason) == 0;
    return count;
}

/* Each reason once, with the first member that has it, since a fault's text is short. */
static void chooser_put_reasons(struct mk_buf *out, struct mk_chooser *c,
                                const struct mk_peers *peers)
{
    for (size_t i = 0; i < peers->n; i++) {
        const char *why = chooser_reason(c, &peers->v[i]);
        const size_t others = chooser_count_reason(c, peers->v, peers->n, why) - 1;

        if (chooser_count_reason(c, peers->v, i, why) > 0)
            continue;
        mk_buf_printf(out, "%s%.16s", i > 0 ? "; " : "", MK_HEX(&peers->v[i]));
        if (others > 0)
            mk_buf_printf(out, " and %zu other%s", others, others == 1 ? "" : "s");
        mk_buf_printf(out, ": %s", why);
    }
}

int mk_chooser_why(struct mk_chooser *c, struct mk_fault *ret)
{
    const struct mk_peers *peers = chooser_newest_peers(c);
    size_t refused = chooser_count(c, peers, chooser_is_refusal);
    const bool lacks_majority = peers->n - refused < peers->n / 2 + 1;
    struct mk_buf text = {0};
    size_t count_at, count_n;
    int err = chooser_is_shut_out(c, peers)                              ? MK_EREFUSED
              : chooser_count(c, peers, chooser_has_no_such) == peers->n ? MK_ENOTFOUND
                                                                         : MK_EUNREACHABLE;

    if (err == MK_EREFUSED && 2 * chooser_count(c, peers, chooser_says_private) > refused)
        return chooser_explain_shared(c, peers, chooser_says_private, ret);
    if (err == MK_EREFUSED && 2 * chooser_count(c, peers, chooser_says_unenrolled) > refused)
        return chooser_explain_shared(c, peers, chooser_says_unenrolled, ret);
    if (err == MK_EUNREACHABLE)
        mk_buf_put_str(&text, mk_chooser_advice(c).text);
    count_at = text.n;
    if (lacks_majority)
        mk_buf_printf(&text, "no majority: %zu members refused; ", refused);
    count_n = text.n - count_at;
    chooser_put_reasons(&text, c, peers);
    mk_fault(ret, err, "%.*s", (int)text.n, (const char *)text.p);
    if (lacks_majority && ret != NULL) {
        mk_fault_set_cause(ret, chooser_refusal_cause(c, peers));
        mk_fault_mark(ret, count_at, count_n);
    } else if (err == MK_ENOTFOUND) {
        mk_fault_set_cause(ret, MK_CAUSE_NO_SURFACE);
    }
    mk_buf_done(&text);
    return err;
}

bool mk_chooser_hopeless(struct mk_chooser *c)
{
    const struct mk_peers *peers = chooser_newest_peers(c);

    chooser_forget_refusals(c);
    return chooser_count(c, peers, chooser_is_final) == peers->n || chooser_is_shut_out(c, peers);
}

bool mk_chooser_found_nowhere(struct mk_chooser *c)
{
    const struct mk_peers *peers = chooser_newest_peers(c);

    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_choice *choice = chooser_choice_of(c, &peers->v[i]);

        if (!chooser_is_final(choice) && choice->fails < FAILS_FOR_GOOD &&
            mk_net_link(c->net, &peers->v[i]) != NULL)
            return false;
    }
    return chooser_count(c, peers, chooser_has_no_such) > 0;
}

struct mk_wire_tickets mk_component_tickets(const struct mk_component *c,
                                            struct mk_bytes room[MK_TICKETS_MAX])
{
    if (c->wallet != NULL)
        return (struct mk_wire_tickets){
            room, mk_tickets_choose(room, c->wallet->v, c->wallet->n, &c->stable_id)};
    return (struct mk_wire_tickets){c->tickets, c->n_tickets};
}

void mk_component_copy(struct mk_component *ret, const struct mk_component *c,
                       struct mk_arena *arena)
{
    *ret = *c;
    ret->tickets = mk_tickets_copy(c->tickets, c->n_tickets, arena);
    if (c->n_through > 0)
        ret->through = mk_arena_copy(arena, c->through, c->n_through * sizeof *c->through);
    if (c->acl != NULL) {
        struct mk_acl_composition *acl = mk_arena_take(arena, sizeof *acl);

        mk_datum_copy(acl, &mk_acl_composition_type, c->acl, arena);
        ret->acl = acl;
    }
    ret->roster.peers.v =
        mk_arena_copy(arena, c->roster.peers.v, c->roster.peers.n * sizeof *c->roster.peers.v);
}
