/* poll_members.c - the conversations over which a client polls the members.
 *
 * They are apart from the one that carries its commands, so a slow query does not make the client
 * leave the member that has those. */
#include "reader/poll_int.h"

#include "net/inner.h"

#include <string.h>

#define MEMBERS_PATIENCE_MS 250u
#define MEMBERS_PATIENCE_TRIPS 6u /* to the member, and its round with the others, thrice */
#define MEMBERS_OWN_RETRY_MS 1000u

static bool members_is_own(const struct mk_poll_member *m)
{
    return mk_peer_eq(&m->peer, mk_net_self(m->of->client->net));
}

/* --- the roster ------------------------------------------------------------------------------- */

static struct mk_trust members_trust(const struct mk_client *c)
{
    return mk_trust_join(&c->component.trust, mk_reader_trust(c->memory));
}

void mk_poll_members_close(struct mk_polls *s)
{
    for (unsigned i = 0; i < s->n_members; i++) {
        if (s->members[i].conv != NULL)
            mk_conv_close(s->members[i].conv, MK_CLOSE_NONE, NULL);
    }
    s->n_members = 0;
    s->epoch = 0;
}

/* Clients begin at a random member, so that they spread. */
static void members_list(struct mk_polls *s, const struct mk_roster *roster)
{
    uint8_t first;

    mk_poll_members_close(s);
    mk_entropy(s->client->env, &first, sizeof first);
    s->epoch = roster->epoch;
    s->n_members = (unsigned)mk_min(roster->peers.n, MK_ROSTER_MAX);
    for (unsigned i = 0; i < s->n_members; i++) {
        s->members[i] = (struct mk_poll_member){.of = s, .peer = roster->peers.v[i]};
        s->order[i] = (uint8_t)((first + i) % s->n_members);
    }
}

bool mk_poll_members_refresh(struct mk_polls *s)
{
    const struct mk_client *c = s->client;
    const struct mk_roster *roster = mk_reader_roster(c->memory, mk_reader_epoch(c->memory));
    const struct mk_trust trust = {.rule = members_trust(c).rule};
    const bool is_new = roster->epoch != s->epoch;
    char detail[MK_REASON_MAX];

    if (is_new)
        members_list(s, roster);
    s->tolerates_liars = trust.rule != MK_TRUST_ALL;
    s->to_forge = mk_trust_to_forge(&trust, roster);
    s->quorum = mk_trust_quorum(&trust, roster);
    s->patience_ns = mk_chooser_patience_ns(&s->chooser, &s->members[s->order[0]].peer,
                                            MEMBERS_PATIENCE_MS, MEMBERS_PATIENCE_TRIPS);
    for (struct mk_poll_member *m = s->members; m < s->members + s->n_members; m++) {
        if (m->conv != NULL && !mk_chooser_still(&s->chooser, &m->peer, detail))
            mk_poll_member_drop(m, MK_CLOSE_EXPIRED, detail, /* lied= */ false);
    }
    return is_new;
}

/* A roster from before the trust may be small enough for one member to decide. */
bool mk_poll_members_count_for(const struct mk_polls *s, uint64_t epoch)
{
    return epoch == s->epoch && epoch == mk_reader_epoch(s->client->memory) &&
           epoch >= members_trust(s->client).since;
}

bool mk_poll_members_are_hopeless(struct mk_polls *s)
{
    for (unsigned i = 0; i < s->n_members; i++) {
        if (s->members[i].conv != NULL)
            return false;
    }
    return mk_chooser_hopeless(&s->chooser);
}

void mk_poll_members_prefer(struct mk_polls *s, unsigned members)
{
    uint8_t order[MK_ROSTER_MAX];
    unsigned n = 0;

    for (unsigned pass = 0; pass < 2; pass++) {
        for (unsigned i = 0; i < s->n_members; i++) {
            if ((members >> s->order[i] & 1) != pass)
                order[n++] = s->order[i];
        }
    }
    memcpy(s->order, order, n);
}

/* --- conversations ---------------------------------------------------------------------------- */

static void members_lose(struct mk_poll_member *m, unsigned close, const struct mk_fault *why,
                         bool lied)
{
    m->conv = NULL;
    m->blocked = m->defers = false;
    m->retry_ns = mk_now(m->of->client->env) + MEMBERS_OWN_RETRY_MS * MK_MS;
    mk_polls_lose(m);
    if (!members_is_own(m))
        mk_chooser_failed(&m->of->chooser, &m->peer, close, why, lied);
}

void mk_poll_member_drop(struct mk_poll_member *m, unsigned close, const char *detail, bool lied)
{
    struct mk_fault why;

    mk_fault(&why, 0, "%s%.240s", lied ? "dropped: " : "", detail);
    mk_conv_close(m->conv, close, detail);
    members_lose(m, close, &why, lied);
}

static void members_learn_roster(struct mk_poll_member *m, struct mk_bytes pc,
                                 struct mk_arena *arena)
{
    struct mk_roster_change change;
    struct mk_fault fault;

    if (mk_decode(&change, &mk_roster_change_type, pc, arena, &fault) != 0 ||
        mk_reader_learn(m->of->client->memory, &change, &fault) != 0)
        mk_poll_member_drop(m, MK_CLOSE_CONFLICT, fault.text, /* lied= */ true);
}

static void members_message_cb(struct mk_conv *conv, struct mk_bytes bytes)
{
    struct mk_poll_member *m = conv->owner;
    struct mk_client *c = m->of->client;
    struct mk_arena arena = {0};
    struct mk_exec_answer a;
    struct mk_fault fault;

    mk_client_enter(c);
    mk_conv_consumed(conv, bytes.n);
    if (mk_decode(&a, &mk_exec_answer_type, bytes, &arena, &fault) != 0) {
        mk_poll_member_drop(m, MK_CLOSE_MALFORMED, fault.text, /* lied= */ true);
    } else if (a.step == 3) {
        members_learn_roster(m, a.outcome.answer, &arena);
    } else if (a.step == MK_EXEC_STEP_DEFERS) {
        m->defers = true;
        mk_polls_wake(m->of);
    } else {
        mk_polls_receive(m, &a);
    }
    mk_arena_done(&arena);
    mk_client_leave(c);
}

static void members_writable_cb(struct mk_conv *conv)
{
    struct mk_poll_member *m = conv->owner;

    m->blocked = false;
    mk_polls_wake(m->of);
}

static void members_closed_cb(struct mk_conv *conv, unsigned close, const char *detail)
{
    const struct mk_fault why = mk_conv_close_fault(conv, detail);

    members_lose(conv->owner, close, &why, /* lied= */ false);
}

static const struct mk_conv_cbs members_conv_cbs = {
    .message = members_message_cb, .writable = members_writable_cb, .closed = members_closed_cb};

static struct mk_link *members_own_link(const struct mk_poll_member *m)
{
    struct mk_client *c = m->of->client;
    char detail[MK_REASON_MAX];

    if (mk_now(c->env) < m->retry_ns || mk_net_served(c->net, "exec") == NULL ||
        !mk_chooser_still(&m->of->chooser, &m->peer, detail))
        return NULL;
    return mk_net_inner_link(c->net);
}

bool mk_poll_member_connect(struct mk_poll_member *m)
{
    struct mk_link *link;
    int rv;

    if (m->conv != NULL)
        return !m->blocked;
    link = members_is_own(m) ? members_own_link(m) : mk_chooser_link(&m->of->chooser, &m->peer);
    if (link == NULL)
        return false;
    rv = mk_client_greet(m->of->client, link, &m->conv, &members_conv_cbs, m);
    if (rv != 0) {
        const struct mk_fault why = mk_fault_tagged(mk_strerror(rv), MK_TAG_OF(NONE));

        members_lose(m, MK_CLOSE_LOST, &why, /* lied= */ false);
    }
    return rv == 0;
}

bool mk_poll_member_send(struct mk_poll_member *m, const struct mk_exec_request *r)
{
    if (m->conv == NULL)
        return false;
    if (mk_conv_send_datum(m->conv, &mk_exec_request_type, r) == 0)
        return true;
    m->blocked = true;
    return false;
}

uint64_t mk_poll_members_retry_ns(struct mk_polls *s)
{
    const uint64_t now = mk_now(s->client->env);
    uint64_t first = UINT64_MAX;

    for (const struct mk_poll_member *m = s->members; m < s->members + s->n_members; m++) {
        const uint64_t at = m->conv != NULL     ? 0
                            : members_is_own(m) ? m->retry_ns
                                                : mk_chooser_retry_of_ns(&s->chooser, &m->peer);

        if (at > now)
            first = mk_min(first, at);
    }
    return first;
}
