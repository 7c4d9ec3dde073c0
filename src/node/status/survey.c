/* survey.c - see mosaik/survey.h.
 *
 * Each committee has a bond, which follows the signed chain of rosters (succession.c). The word of
 * members counts as well, because a change that is under way has no signatures yet. An operator
 * signs the next roster from what a survey found, so a peer is heard only on a committee whose
 * roster has named it.
 *
 * A member that cannot be dialed usually gets a relayed link. Where it does not (a relay may
 * refuse guests), a member that is linked to it passes the question on
 * (forward.c). */
#include "net/path.h"
#include "node/client/ended.h"
#include "node/status.h"
#include "node/status/pursuit.h"
#include "node/status/question.h"
#include "node/status/recheck.h"
#include <mosaik/survey.h>

#include <internal/following.h>
#include <internal/peer_status.h>
#include <internal/probes.h>
#include <stdio.h>
#include <string.h>

#define SURVEY_NODES_MAX 4096u /* rosters that name further peers are not followed */
#define SURVEY_DIAL_MS 1000u   /* a dial's head start, at least */
#define SURVEY_TURN_MS 100u    /* how often that deadline is looked at */
#define SURVEY_RECHECK_MS 500u /* for the outcome of probes, at least */
#define SURVEY_RECHECK_TURN_MS 5u

struct survey_node {
    struct mk_question question;
    struct mk_status_answer answer;
    struct mk_peer_status *status; /* the answer, once it is parsed */
    bool parsed;
    uint64_t wanted_ns, answered_ns; /* when it was dialed first; when it first answered itself */
    struct survey_node *through;     /* who is asked in its stead, or has answered so */
    bool tried[MK_ROSTER_MAX];       /* who was asked in its stead, by place in the roster */
    struct mk_question forwarded;
    struct mk_status_answer forwarded_answer;
    struct mk_recheck recheck;
    char host_port[MK_HOST_PORT_MAX];
    char address[MK_ID_HEX + MK_HOST_PORT_MAX];
    char route[MK_ID_HEX + MK_HOST_PORT_MAX];
};

struct survey_committee {
    struct mk_id stable_id;
    struct mk_bond *bond; /* NULL: the reference has no first roster */
    uint64_t epoch;
    struct survey_node *members[MK_ROSTER_MAX];
    size_t n_members;
    struct mk_pursuit pursuit;
    bool has_moved, has_ended, is_undecided;
};

struct mk_survey {
    struct mk_network *network;
    struct survey_node **nodes;
    size_t n_nodes;
    struct survey_committee *committees;
    size_t n_committees;
    enum mk_following following;
    bool probes;
    uint32_t probe_wait_ms;
    struct mk_buf probed; /* stable ids */
};

static void survey_reset(struct survey_node *node)
{
    mk_peer_status_free(node->status);
    mk_buf_done(&node->answer.json);
    node->status = NULL;
    node->answer = (struct mk_status_answer){.status = 0};
    node->question.conv = NULL;
    node->through = NULL;
    memset(node->tried, 0, sizeof node->tried);
    node->parsed = node->question.asked = node->question.done = false;
}

/* host_port may be NULL: discovery knows where the peer is. */
static struct survey_node *survey_node(struct mk_survey *s, const struct mk_peer *peer,
                                       const char *host_port)
{
    struct survey_node *node;

    for (size_t i = 0; i < s->n_nodes; i++)
        if (mk_peer_eq(&s->nodes[i]->question.peer, peer))
            return s->nodes[i];
    node = mk_alloc(sizeof *node);
    node->question =
        (struct mk_question){.network = s->network, .answer = &node->answer, .peer = *peer};
    node->wanted_ns = mk_now(s->network->env);
    if (host_port != NULL)
        snprintf(node->host_port, sizeof node->host_port, "%s", host_port);
    mk_discovery_want(s->network->discovery, peer, host_port);
    s->nodes = mk_realloc(s->nodes, (s->n_nodes + 1) * sizeof(struct survey_node *));
    s->nodes[s->n_nodes++] = node;
    return node;
}

/* Returns whether the roster is a later one. */
static bool survey_move(struct mk_survey *s, struct survey_committee *c, const struct mk_roster *r)
{
    if (r->epoch <= c->epoch || r->peers.n == 0 || s->n_nodes >= SURVEY_NODES_MAX)
        return false;
    c->epoch = r->epoch;
    c->n_members = r->peers.n;
    for (size_t i = 0; i < r->peers.n; i++)
        c->members[i] = survey_node(s, &r->peers.v[i], NULL);
    return true;
}

/* The file's members are former ones. The epoch stays, so that the chain can still move it. */
static void survey_ask_hosts(struct mk_survey *s, struct survey_committee *c)
{
    const struct mk_reader_hosts *hosts = &c->bond->hosts;

    if (c->epoch > 1)
        return;
    c->n_members = hosts->n;
    for (size_t i = 0; i < hosts->n; i++)
        c->members[i] = survey_node(s, &hosts->v[i], NULL);
}

static const struct mk_component_status *survey_component_in(const struct survey_committee *c,
                                                             const struct mk_peer_status *status)
{
    const struct mk_component_status *x;

    for (size_t i = 0; (x = mk_peer_component_at(status, i)) != NULL; i++) {
        if (c->bond != NULL ? mk_id_eq(&x->deployment, &c->bond->component.deployment)
                            : mk_id_eq(&x->stable_id, &c->stable_id))
            return x;
    }
    return &mk_no_component;
}

static struct mk_peer_status *survey_status(struct survey_node *node)
{
    if (node->question.done && !node->parsed && node->answer.status == 0) {
        node->status = mk_peer_status_decode(mk_buf_bytes(&node->answer.json));
        node->parsed = true;
    }
    return node->status;
}

/* What a member says of this committee's component; mk_no_component: nothing. */
static const struct mk_component_status *survey_component(const struct survey_committee *c,
                                                          struct survey_node *node)
{
    return survey_component_in(c, survey_status(node));
}

/* Where a minority may lie, a roster counts once so many name it that one of them is honest. */
static bool survey_is_backed(const struct survey_committee *c,
                             const struct mk_component_status *component)
{
    const struct mk_roster present = {.epoch = c->epoch, .peers.n = c->n_members};
    size_t n = 0;

    for (size_t i = 0; i < c->n_members; i++) {
        const struct mk_component_status *other = survey_component(c, c->members[i]);

        n += other->epoch == component->epoch && !other->has_malformed_roster &&
             mk_peers_are_same(other->roster, component->roster);
    }
    return n >= mk_trust_to_forge(c->bond != NULL ? &c->bond->component.trust : NULL, &present);
}

/* Returns whether the member named a later roster. */
static bool survey_hear(struct mk_survey *s, struct survey_committee *c, struct survey_node *node)
{
    const struct mk_component_status *component = survey_component(c, node);
    const struct mk_roster r = {.epoch = component->epoch, .peers = component->roster};

    return !component->has_malformed_roster && r.epoch > c->epoch &&
           survey_is_backed(c, component) && survey_move(s, c, &r);
}

/* Whether helper has answered for itself and is linked to node, whose dial is overdue: it has had
 * twice the time that the helper's answer took. */
static bool survey_can_forward(const struct mk_survey *s, const struct survey_committee *c,
                               struct survey_node *helper, const struct survey_node *node)
{
    const struct mk_reported_link *link;
    uint64_t took_ns = helper->answered_ns - helper->wanted_ns;

    if (helper->through != NULL || helper->answered_ns == 0 ||
        mk_now(s->network->env) < node->wanted_ns + mk_max(SURVEY_DIAL_MS * MK_MS, 2 * took_ns))
        return false;
    link = mk_component_link(survey_component(c, helper), &node->question.peer);
    return link != NULL && link->is_linked;
}

static void survey_end_forwarding(struct survey_node *node)
{
    if (node->forwarded.conv != NULL)
        mk_conv_close(node->forwarded.conv, MK_CLOSE_NONE, NULL);
    mk_buf_done(&node->forwarded_answer.json);
    node->forwarded = (struct mk_question){0};
    node->forwarded_answer = (struct mk_status_answer){.status = 0};
}

static bool survey_is_forwarding(const struct survey_node *node)
{
    return node->forwarded.answer != NULL;
}

/* Asks one helper after the other, in the order in which they answer for themselves. Returns
 * whether there is an answer. */
static bool survey_forward(struct mk_survey *s, const struct survey_committee *c,
                           struct survey_node *node)
{
    const struct mk_peer *peer = &node->question.peer;

    for (size_t i = 0; i < c->n_members && !survey_is_forwarding(node); i++) {
        if (node->tried[i] || !survey_can_forward(s, c, c->members[i], node))
            continue;
        node->through = c->members[i];
        node->tried[i] = true;
        node->forwarded = (struct mk_question){.network = s->network,
                                               .answer = &node->forwarded_answer,
                                               .peer = node->through->question.peer};
    }
    if (!survey_is_forwarding(node) ||
        !mk_question_poll(&node->forwarded, MK_STATUS_OF, MK_BYTES(peer->b, sizeof peer->b)))
        return false;
    if (node->forwarded_answer.status == 0) {
        mk_buf_put(&node->answer.json, node->forwarded_answer.json.p,
                   node->forwarded_answer.json.n);
        node->question.done = true;
    } else {
        node->through = NULL;
    }
    survey_end_forwarding(node);
    return node->question.done;
}

static void survey_stop_forwarding(struct survey_node *node)
{
    if (!survey_is_forwarding(node))
        return;
    survey_end_forwarding(node);
    node->through = NULL;
}

/* Returns whether the question has ended. */
static bool survey_poll_node(struct mk_survey *s, const struct survey_committee *c,
                             struct survey_node *node)
{
    bool done;

    /* A node has no link to itself, and would count its own member as absent. */
    if (s->network->tell != NULL && mk_peer_eq(&node->question.peer, mk_network_peer(s->network))) {
        if (!node->question.done)
            mk_network_status(s->network, &node->answer.json);
        node->question.asked = node->question.done = true;
        return true;
    }
    done = mk_question_poll(&node->question, "status", MK_BYTES(NULL, 0));
    if (!node->question.asked)
        return done || survey_forward(s, c, node);
    survey_stop_forwarding(node);
    if (done && node->answer.status == 0 && node->answered_ns == 0)
        node->answered_ns = mk_now(s->network->env);
    return done;
}

static bool survey_is_gone(const struct mk_survey *s, const struct survey_committee *c)
{
    for (size_t i = 0; i < c->n_members; i++) {
        const struct mk_question *q = &c->members[i]->question;

        if (survey_component(c, c->members[i]) != &mk_no_component ||
            (!q->done && mk_net_link(s->network->net, &q->peer) != NULL))
            return false;
    }
    return true;
}

/* Returns whether the pursuit has nothing more to say. */
static bool survey_pursue(struct mk_survey *s, struct survey_committee *c)
{
    const struct mk_bond *ahead = c->pursuit.bond;
    struct mk_reference next;

    if (ahead == NULL || c->bond == NULL || ahead->state == MK_BOND_FAILED ||
        (s->following == MK_FOLLOW_IF_GONE && !c->has_moved && !survey_is_gone(s, c)))
        return true;
    if (!mk_pursuit_poll(&c->pursuit))
        return false;
    if (!mk_id_eq(&ahead->component.deployment, &c->bond->component.deployment)) {
        next = ahead->reference;
        next.operator_.some = false;
        next.deployment = ahead->component.deployment;
        next.roster = ahead->component.roster;
        next.trust = ahead->component.trust;
        mk_bond_close(c->bond);
        c->bond = NULL;
        c->has_moved = mk_bond_open(s->network, &c->bond, &next, NULL) == 0;
        c->has_ended = false;
        c->epoch = 0;
        return false;
    }
    c->has_ended = mk_bond_ended_text(ahead) != NULL &&
                   (s->following == MK_FOLLOW_ALWAYS || survey_is_gone(s, c));
    return true;
}

/* Returns whether all members of the newest roster have answered. */
static bool survey_poll(struct mk_survey *s, struct survey_committee *c)
{
    bool moved, done = survey_pursue(s, c);

    if (c->has_ended)
        return true;
    if (c->bond != NULL)
        survey_move(s, c, mk_bond_newest_roster(c->bond));
    if (c->bond != NULL && !mk_reader_is_confirmed(c->bond->memory))
        survey_ask_hosts(s, c);
    do {
        moved = false;
        for (size_t i = 0; i < c->n_members && !moved; i++)
            moved = survey_hear(s, c, c->members[i]);
    } while (moved);
    for (size_t i = 0; i < c->n_members; i++)
        done &= survey_poll_node(s, c, c->members[i]);
    return done;
}

static bool survey_done(void *arg)
{
    struct mk_survey *s = arg;
    bool done = true;

    for (size_t i = 0; i < s->n_committees; i++)
        done &= survey_poll(s, &s->committees[i]);
    return done;
}

static void survey_address(struct mk_survey *s, struct survey_node *node)
{
    const struct mk_peer *peer = &node->question.peer;
    const struct mk_link *link = mk_net_link(s->network->net, peer);
    struct mk_str at = mk_str_of(node->host_port);
    struct mk_peer_entry entry;
    bool known = mk_discovery_entry(s->network->discovery, &entry, peer) == 0;
    char text[sizeof node->address];

    if (at.n == 0 && link != NULL && mk_link_path(link).kind != MK_PATH_RELAYED)
        at = mk_str_of(mk_link_remote(link));
    if (at.n == 0 && known && entry.addresses.n > 0)
        at = entry.addresses.v[0];
    snprintf(text, sizeof text, "%s%s%.*s", MK_HEX(peer), at.n > 0 ? "@" : "", (int)at.n, at.p);
    memcpy(node->address, text, sizeof text);
    node->answer.address = mk_str_of(node->address);
    /* Behind a member's NAT, its private address answers and the file's does not. */
    memcpy(node->route, text, sizeof text);
    for (size_t i = 0; known && link != NULL && i < entry.addresses.n; i++)
        if (mk_str_is(entry.addresses.v[i], mk_link_remote(link)))
            snprintf(node->route, sizeof node->route, "%s@%s", MK_HEX(peer), mk_link_remote(link));
}

static const struct mk_component_status *survey_latest(const struct survey_committee *c,
                                                       struct survey_node *node)
{
    return node->recheck.status != NULL ? survey_component_in(c, node->recheck.status)
                                        : survey_component(c, node);
}

/* Returns whether no committee's outcome is open. */
static bool survey_recheck(void *arg)
{
    struct mk_survey *s = arg;
    bool done = true;

    for (struct survey_committee *c = s->committees; c < s->committees + s->n_committees; c++) {
        struct mk_recheck_tally t = {.members = c->n_members};

        for (size_t i = 0; i < c->n_members && !c->has_ended; i++) {
            struct survey_node *node = c->members[i];
            const struct survey_node *to = node->through != NULL ? node->through : node;

            if (mk_recheck_count(&t, &node->recheck, survey_latest(c, node)))
                mk_recheck_poll(&node->recheck, s->network, &to->question.peer,
                                &node->question.peer, mk_buf_bytes(&s->probed));
        }
        c->is_undecided = mk_recheck_is_needed(&t, /* or_names= */ false);
        done &= !mk_recheck_is_needed(&t, /* or_names= */ true);
    }
    return done;
}

/* Unless a verdict changes, the first answers stay: no probe was under way in those. */
static void survey_await_probes(struct mk_survey *s, uint64_t began_ns)
{
    struct mk_env *env = s->network->env;
    const uint64_t deadline =
        mk_max(mk_clock(env) + SURVEY_RECHECK_MS * MK_MS, began_ns + s->probe_wait_ms * MK_MS);
    bool has_news = false;

    mk_buf_clear(&s->probed);
    for (size_t i = 0; i < mk_min(s->n_committees, MK_STATUS_PROBES_MAX); i++)
        mk_buf_put(&s->probed, &s->committees[i].stable_id, sizeof(struct mk_id));
    while (!survey_recheck(s) && mk_clock(env) < deadline)
        mk_loop_run_until(env, survey_recheck, s, SURVEY_RECHECK_TURN_MS);
    for (struct survey_committee *c = s->committees; c < s->committees + s->n_committees; c++)
        for (size_t i = 0; i < c->n_members; i++)
            has_news |= mk_recheck_has_news(survey_component(c, c->members[i]),
                                            survey_latest(c, c->members[i]));
    for (size_t i = 0; i < s->n_nodes; i++) {
        struct survey_node *node = s->nodes[i];

        if (has_news && node->recheck.status != NULL) {
            mk_buf_clear(&node->answer.json);
            mk_buf_put(&node->answer.json, node->recheck.text.p, node->recheck.text.n);
            mk_peer_status_free(node->status);
            node->status = mk_peer_status_share(node->recheck.status);
            node->parsed = true;
        }
        mk_recheck_done(&node->recheck);
    }
}

void mk_survey_ask(struct mk_survey *s, uint32_t timeout_ms)
{
    struct mk_env *env = s->network->env;
    const uint64_t began_ns = mk_clock(env);
    uint64_t deadline = began_ns + timeout_ms * MK_MS, left_ms = timeout_ms;

    for (size_t i = 0; i < s->n_nodes; i++)
        survey_reset(s->nodes[i]);
    mk_survey_doubt(s);
    do {
        mk_loop_run_until(env, survey_done, s, (uint32_t)mk_min(left_ms, SURVEY_TURN_MS));
        left_ms = mk_sub_sat(deadline, mk_clock(env)) / MK_MS;
    } while (left_ms > 0 && !survey_done(s));
    for (size_t i = 0; i < s->n_nodes; i++) {
        survey_stop_forwarding(s->nodes[i]);
        mk_question_finish(&s->nodes[i]->question, timeout_ms);
        survey_address(s, s->nodes[i]);
    }
    if (s->probes)
        survey_await_probes(s, began_ns);
}

const struct mk_status_answer *mk_survey_member(const struct mk_survey *s, size_t committee,
                                                size_t i)
{
    if (committee >= s->n_committees || s->committees[committee].has_ended ||
        i >= s->committees[committee].n_members)
        return NULL;
    return &s->committees[committee].members[i]->answer;
}

struct mk_peer_status *mk_survey_status(const struct mk_survey *s, size_t committee, size_t i)
{
    const struct mk_status_answer *a = mk_survey_member(s, committee, i);

    return a != NULL && a->status == 0 ? survey_status(s->committees[committee].members[i]) : NULL;
}

struct mk_str mk_survey_route(const struct mk_survey *s, size_t committee, size_t i)
{
    const struct survey_committee *c;
    const struct survey_node *node;
    const struct mk_link *link;
    struct mk_path path = {MK_PATH_DIRECT};

    if (mk_survey_member(s, committee, i) == NULL)
        return MK_STR("");
    c = &s->committees[committee];
    node = c->members[i]->through != NULL ? c->members[i]->through : c->members[i];
    link = mk_net_link(s->network->net, &node->question.peer);
    if (link != NULL)
        path = mk_link_path(link);
    for (size_t k = 0; path.kind == MK_PATH_RELAYED && k < c->n_members; k++)
        if (mk_peer_eq(&c->members[k]->question.peer, &path.relay))
            node = c->members[k];
    return mk_str_of(node->route);
}

size_t mk_survey_advertised(const struct mk_survey *s, struct mk_str *ret, size_t max,
                            const struct mk_peer *peer)
{
    struct mk_peer_entry entry;
    size_t n = 0;

    if (mk_discovery_entry(s->network->discovery, &entry, peer) != 0)
        return 0;
    for (; n < max && n < entry.addresses.n; n++)
        ret[n] = entry.addresses.v[n];
    return n;
}

void mk_survey_add(struct mk_survey *s, const struct mk_reference *r)
{
    struct survey_committee c = {.stable_id = r->stable_id, .epoch = 1};
    struct mk_reference file = *r;

    for (size_t i = 0; i < r->n_addresses && c.n_members < MK_ROSTER_MAX; i++) {
        char host_port[MK_HOST_PORT_MAX];
        struct mk_peer peer;

        if (mk_net_parse_address(&peer, host_port, r->addresses[i], NULL) == 0)
            c.members[c.n_members++] = survey_node(s, &peer, host_port);
    }
    /* The bond stays on the file's deployment, whose members were named above. */
    file.operator_.some = file.content_hash.some = false;
    if (mk_bond_open(s->network, &c.bond, &file, NULL) != 0)
        c.bond = NULL;
    if (s->following != MK_FOLLOW_NEVER)
        mk_pursuit_open(&c.pursuit, s->network, r);
    s->committees = mk_realloc(s->committees, (s->n_committees + 1) * sizeof c);
    s->committees[s->n_committees++] = c;
}

struct mk_survey *mk_survey_new(struct mk_network *n)
{
    struct mk_survey *s = mk_alloc(sizeof *s);

    s->network = n;
    return s;
}

void mk_survey_know_roster(struct mk_survey *s, size_t committee, const struct mk_roster *roster)
{
    struct survey_committee *c = &s->committees[committee];

    c->epoch = 0; /* so that it takes a first roster too */
    (void)survey_move(s, c, roster);
}

void mk_survey_free(struct mk_survey *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->n_committees; i++) {
        mk_bond_close(s->committees[i].bond);
        mk_bond_close(s->committees[i].pursuit.bond);
    }
    for (size_t i = 0; i < s->n_nodes; i++) {
        mk_discovery_unwant(s->network->discovery, &s->nodes[i]->question.peer);
        survey_reset(s->nodes[i]);
        mk_free(s->nodes[i]);
    }
    mk_buf_done(&s->probed);
    mk_free(s->committees);
    mk_free(s->nodes);
    mk_free(s);
}

/* --- internal/probes.h ------------------------------------------------------------------------ */

void mk_survey_probe(struct mk_survey *s, uint32_t wait_ms)
{
    s->probes = true;
    s->probe_wait_ms = wait_ms;
}

bool mk_survey_is_undecided(const struct mk_survey *s, size_t committee)
{
    return committee < s->n_committees && s->committees[committee].is_undecided;
}

/* --- internal/following.h --------------------------------------------------------------------- */

void mk_survey_follow(struct mk_survey *s, enum mk_following when)
{
    s->following = when;
}

void mk_survey_doubt(struct mk_survey *s)
{
    for (size_t i = 0; i < s->n_committees; i++) {
        s->committees[i].pursuit.n_asked = 0;
        if (s->committees[i].bond != NULL)
            mk_succession_doubt(s->committees[i].bond);
    }
}

const struct mk_roster *mk_survey_certified(struct mk_survey *s, struct mk_id *ret_deployment,
                                            size_t committee)
{
    struct survey_committee *c = &s->committees[committee];

    (void)survey_pursue(s, c);
    if (c->bond == NULL || !c->bond->bound)
        return NULL;
    *ret_deployment = c->bond->component.deployment;
    return mk_bond_newest_roster(c->bond);
}

bool mk_survey_moved(const struct mk_survey *s, size_t committee, struct mk_reference *io)
{
    const struct mk_reference *next;

    if (committee >= s->n_committees || !s->committees[committee].has_moved)
        return false;
    next = &s->committees[committee].bond->reference;
    io->deployment = next->deployment;
    io->roster = next->roster;
    io->trust = next->trust;
    return true;
}

const char *mk_survey_ended(const struct mk_survey *s, size_t committee)
{
    return committee < s->n_committees && s->committees[committee].has_ended
               ? mk_bond_ended_text(s->committees[committee].pursuit.bond)
               : NULL;
}

bool mk_survey_leads_to(const struct mk_survey *s, size_t committee, const struct mk_reference *r)
{
    return mk_pursuit_leads_to(&s->committees[committee].pursuit, r);
}

int mk_survey_handshake(struct mk_survey *s, struct mk_buf *out, size_t committee, size_t i,
                        uint32_t timeout_ms)
{
    const struct survey_committee *c = &s->committees[committee];
    struct mk_opt_peer from = {.some = true};

    if (c->pursuit.bond == NULL ||
        (c->has_ended ? !mk_pursuit_source(&c->pursuit, &from, i) : i >= c->n_members))
        return MK_ENOTFOUND;
    if (!c->has_ended)
        from.v = c->members[i]->question.peer;
    return from.some ? mk_pursuit_handshake(&c->pursuit, out, &from.v, timeout_ms)
                     : MK_EUNREACHABLE;
}
