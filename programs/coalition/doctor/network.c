/* network.c - the checks that ask the hosts. They use the survey and the health verdict behind
 * `coalition status`, under a fresh key, so that a running node or gateway keeps its links. */
#include "doctor.h"
#include "known_services.h"
#include "gateway/directory/proxy.h"
#include "gateway/directory/roots.h"
#include "examined.h"
#include "membership/advice.h"
#include "node_address.h"
#include "operate/status_proposals.h"

#include <internal/stored_files.h>
#include <internal/reach.h>
#include <internal/roots.h>
#include <mosaik/http_guard.h>
#include <mosaik/reach.h>
#include <mosaik/version.h>

#include <string.h>

#define PROBE_MS 2000u
#define WEB_ADVICE \
    "check that the node runs, and the web server's certificate, path and Upgrade header"
#define ROOTS_ADVICE                                                           \
    "check the web server's certificate; to trust a private authority, write " \
    "{\"roots\": [\"/PATH/ca.pem\"]} to @/" DOOR_ROOTS_FILE

/* --- the proxy -------------------------------------------------------------------------------- */

/* No finding quotes the URL, which may contain a password. */
static void network_check_proxy(struct doctor *d)
{
    const char *no_proxy, *url = mk_proxy_variables(&no_proxy),
                          *source = "HTTPS_PROXY or ALL_PROXY";
    const bool stored = target_has(d->path, DOOR_PROXY_FILE);
    struct mk_fault fault = {{0}};
    int rv = 0;

    d->proxied = url != NULL || stored || d->node.proxy.p != NULL;
    if (d->node.proxy.p != NULL) {
        source = d->config;
        d->proxied = !mk_str_is(d->node.proxy, "none");
        rv = mk_loop_set_proxy(d->loop, d->node.proxy.p, &fault);
    } else if (url != NULL) {
        rv = mk_loop_set_proxy(d->loop, url, &fault); /* only to validate it */
        mk_loop_default_proxy(d->loop, source, url, no_proxy);
    } else if (stored) {
        source = doctor_path(d, DOOR_PROXY_FILE);
        rv = door_proxy_and_roots_recall(d->loop, d->path, &fault);
    }
    if (rv != 0)
        doctor_note(d, DOCTOR_PROXY, DOCTOR_PROBLEM, "correct that setting, or remove it",
                    "the proxy in %s cannot be used: %s", source, fault.text);
    else if (d->proxied)
        doctor_note(d, DOCTOR_PROXY, DOCTOR_OK, NULL, "a proxy is set in %s%s", source,
                    d->kind == TARGET_AGENT && !stored ? ", which an MCP client may not pass on"
                                                       : "");
    else
        doctor_note(d, DOCTOR_PROXY, DOCTOR_OK, NULL, "no proxy is set");
}

static void network_check_roots(struct doctor *d)
{
    struct mk_fault fault = {{0}};
    json_t *paths = NULL;

    if (complain_of(door_roots_read(d->loop, &paths, d->path, &fault), &fault) != 0)
        return;
    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = web_str(json_array_get(paths, i)).p;

        if (!path_exists(path))
            doctor_note(d, DOCTOR_FILES, DOCTOR_WARNING,
                        "restore it, or correct @/" DOOR_ROOTS_FILE,
                        "the root certificate %s is missing", path);
    }
    json_decref(paths);
}

/* --- one node --------------------------------------------------------------------------------- */

/** "host:port", or the peer id where no address is known. */
static const char *network_place(const json_t *node)
{
    const char *address = text_at(node, "address"), *at = strchr(address, '@');

    return at != NULL ? at + 1 : address;
}

/** The same for a message, after the host's name if it has one. */
static const char *network_host(struct doctor *d, const json_t *node)
{
    const char *name = text_at(node, "host_name");

    return name[0] != '\0' ? mk_arena_printf(&d->arena, "%s (%s)", name, network_place(node))
                           : network_place(node);
}

static bool network_is_peer(const json_t *node, const char *address)
{
    return address != NULL && strncmp(text_at(node, "address"), address, MK_ID_HEX - 1) == 0;
}

/* Where a proxy is set, a direct connection may be forbidden, and would prove nothing. */
static bool network_may_probe(const struct doctor *d, const char *place)
{
    return strchr(place, ':') != NULL && (!d->proxied || mk_http_is_loopback(mk_str_of(place)));
}

static const char *network_start_advice(const struct doctor *d, const json_t *node)
{
    if (network_is_peer(node, d->own_address))
        return d->running ? "compare `listen` and `advertise` in the node file"
                          : "start this node, as shown above";
    if (d->membership.charter != NULL)
        return "run `coalition host start DIR` on that machine, or ask its owner to. If it is "
               "gone, a majority of the hosts can replace it (`coalition society add-host`). To "
               "reach another host, see `coalition society address --help`; if no majority is "
               "left, `coalition society fork --help`";
    if (d->kind == TARGET_UP)
        return "start the nodes with `coalition up FILE --dir @`; if that is running, see why the "
               "member ends in @/MEMBER/log";
    return d->kind == TARGET_PROJECT
               ? "start the nodes with `coalition up @`"
               : "run `coalition host start NODE` on that machine, or ask its "
                 "owner to";
}

static void network_explain_silence(struct doctor *d, const json_t *node)
{
    const char *place = network_place(node), *why = text_at(node, "error");
    const char *next = network_start_advice(d, node);

    if (mk_cause_named(mk_str_of(text_at(node, "error_cause"))) == MK_CAUSE_UNSUPPORTED) {
        doctor_note(d, DOCTOR_VERSIONS, DOCTOR_PROBLEM,
                    "install the present release on the older side, and start it again", "%s: %s",
                    network_host(d, node), why);
        return;
    }
    if (strcmp(place, MK_ADDRESS_RELAYED) == 0) {
        doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_PROBLEM,
                    "check that the host and its relay run, and that the relay allows the host",
                    "the host %.16s does not answer through a relay: %s", text_at(node, "address"),
                    why);
        return;
    }
    if (mk_address_is_url(mk_str_of(place))) {
        enum mk_cause cause;
        const char *web = doctor_probe_url(d, &cause, place);
        const bool untrusted = d->membership.charter != NULL && cause == MK_CAUSE_CERTIFICATE;

        doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_PROBLEM, untrusted ? ROOTS_ADVICE : WEB_ADVICE,
                    "%s does not answer: %s", network_host(d, node), web != NULL ? web : why);
        return;
    }
    if (!network_may_probe(d, place)) {
        doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_PROBLEM,
                    d->proxied ? "check that the node runs, and that the proxy allows its port"
                               : next,
                    "%s does not answer: %s", network_host(d, node), why);
        return;
    }
    switch (doctor_probe(place, (uint32_t)mk_min(d->timeout_ms, PROBE_MS))) {
    case PROBE_OPEN:
        why = mk_arena_printf(&d->arena, "the port is open, but the expected node is silent (%s)",
                              why);
        next = "check whether the node is suspended, or another program or society has its port; "
               "if the other members are linked to it, it ignores clients";
        break;
    case PROBE_REFUSED:
        why = "nothing listens on that port";
        break;
    case PROBE_SILENT:
        why = "the connection timed out";
        next = "check that the machine is awake, and that its firewall or router admits this port";
        break;
    case PROBE_NO_ROUTE:
        d->lacked_local_route |= mk_loop_lacked_local_route(d->loop);
        next = d->lacked_local_route
                   ? DOCTOR_LOCAL_NETWORK_ADVICE
                   : "check that both machines are online; if your network needs a proxy, set "
                     "HTTPS_PROXY";
        why = "there is no route to that address";
        break;
    case PROBE_NO_NAME:
        why = "its name cannot be resolved";
        next = "check the name, and this machine's DNS or VPN";
        break;
    }
    doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_PROBLEM, next, "%s does not answer: %s",
                network_host(d, node), why);
}

/** Why no connection to that address can be made; NULL if one can, or if that is unknown. */
static const char *network_obstacle(struct doctor *d, const char *place)
{
    if (mk_address_is_url(mk_str_of(place)))
        return doctor_probe_url(d, NULL, place);
    if (strcmp(place, MK_ADDRESS_RELAYED) == 0 || !network_may_probe(d, place))
        return NULL;
    return doctor_probe(place, PROBE_MS) != PROBE_OPEN ? "its port accepts no connection" : NULL;
}

/* A society's contacts that are on no committee: relays, and hosts without a vote. */
static void network_check_relays(struct doctor *d, const struct doctor_round *r)
{
    const struct coa_contacts *peers = &d->membership.charter->coalition.peers;

    for (const struct coa_contact *c = peers->v; c < peers->v + peers->n; c++) {
        const char *place = c->address.p + MK_ID_HEX;
        const char *why =
            json_object_get(r->nodes, MK_HEX(&c->peer)) == NULL ? network_obstacle(d, place) : NULL;

        if (why != NULL)
            doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_WARNING, "ask its owner to start it",
                        "the relay or replica at %s does not answer: %s", place, why);
    }
}

/* A founder reaches its host by a local address, which says nothing of the one that guests dial. */
static void network_report_answer(struct doctor *d, const json_t *node)
{
    const char *place = network_place(node), *why = network_obstacle(d, place);

    if (why != NULL)
        doctor_note(
            d, DOCTOR_REACHABILITY, DOCTOR_WARNING,
            mk_address_is_url(mk_str_of(place))
                ? WEB_ADVICE
                : "if others cannot connect, check that address, the firewall and port forwarding",
            "the node at %s answers only by another route: %s", network_host(d, node), why);
    else if (strcmp(place, MK_ADDRESS_RELAYED) == 0)
        doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_OK, NULL,
                    "the host %.16s, which uses a relay, answers", text_at(node, "address"));
    else
        doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_OK, NULL, "%s answers", network_host(d, node));
    if (d->membership.charter != NULL)
        d->founder_answers |= network_is_peer(node, d->membership.charter->founder.address.p);
}

static void network_check_clock(struct doctor *d, const struct doctor_round *r, const json_t *node)
{
    const long long theirs = number_of(node, "unix_ms");
    long long behind_s, ahead_s;

    if (theirs <= 0)
        return;
    behind_s = (theirs - (long long)r->ended_ms) / 1000;
    ahead_s = ((long long)r->began_ms - theirs) / 1000;
    if (behind_s > DOCTOR_SKEW_S || ahead_s > DOCTOR_SKEW_S)
        doctor_note(d, DOCTOR_CLOCK, DOCTOR_PROBLEM,
                    "turn on time synchronization on both, as with `timedatectl set-ntp true`",
                    "this machine's clock is %lld s %s that of %s",
                    behind_s > 0 ? behind_s : ahead_s, behind_s > 0 ? "behind" : "ahead of",
                    network_host(d, node));
}

/* An organism's program has a build id of its own, so only its release can be compared. */
static void network_check_build(struct doctor *d, const json_t *node)
{
    const char *theirs = text_at(node, "build");
    char ours[MK_BUILD_ID_TEXT];

    if ((flag_at(node, "own_program") || *coa_added_services() != NULL) &&
        strcmp(text_at(node, "release"), MK_RELEASE) == 0)
        return;
    if (theirs[0] != '\0' && strcmp(theirs, mk_build_id(ours)) != 0)
        doctor_note(d, DOCTOR_VERSIONS, DOCTOR_WARNING,
                    "if a feature is missing, upgrade the older side and restart it",
                    "%s runs another build (%s) than this program (%s)", network_host(d, node),
                    theirs, ours);
}

static void network_check_disk(struct doctor *d, const json_t *node,
                               const struct mk_component_status *c)
{
    if (c->is_disk_full)
        doctor_note(d, DOCTOR_DISK, DOCTOR_PROBLEM,
                    "free some space on that disk; the node then recovers by itself",
                    "the disk of the node at %s is full", network_host(d, node));
}

static void network_check_files(struct doctor *d, const json_t *node,
                                const struct mk_component_status *c)
{
    const struct mk_files_problem *problem = c->files_problem;

    if (!c->has_ended && problem != NULL)
        doctor_note(d, DOCTOR_DISK, problem->lasts ? DOCTOR_PROBLEM : DOCTOR_WARNING,
                    problem->advice, "%s: the node at %s %s", c->label, network_host(d, node),
                    problem->text);
}

static void network_check_journal(struct doctor *d, const json_t *node,
                                  const struct mk_component_status *c)
{
    if (c->journal.problem != NULL)
        doctor_note(d, DOCTOR_DISK, DOCTOR_WARNING, c->journal.advice,
                    "%s: the journal of the node at %s %s", c->label, network_host(d, node),
                    c->journal.problem);
}

/* --- asking ----------------------------------------------------------------------------------- */

/* The hosts of a retired committee may have left for good. */
static void network_note_members(struct doctor_round *r, const struct health *h, bool replaced)
{
    for (const struct health_member *m = h->members; m < h->members + h->n; m++) {
        if (!replaced || json_object_get(m->node, "error") == NULL)
            json_object_setn(r->nodes, m->address.p, MK_ID_HEX - 1, m->node);
    }
    if (h->best != NULL)
        json_object_set_new(r->deployments, text_at(h->best->component, "deployment"), json_true());
}

static bool network_is_proposed(const struct doctor *d, const json_t *node)
{
    const json_t *all = json_object_get(node, "proposals");

    for (size_t i = 0; d->own_address != NULL && i < json_array_size(all); i++) {
        if (strncmp(text_at(json_array_get(all, i), "proposer"), d->own_address, MK_ID_HEX - 1) ==
            0)
            return true;
    }
    return false;
}

/** As health_node(). NULL after a complaint. */
static json_t *network_own_answer(struct doctor *d)
{
    struct mk_status_answer answer = {0};
    struct mk_fault fault = {{0}};
    struct mk_network *net = NULL;
    json_t *node;

    if (node_address(NULL, NULL, d->config, &d->arena, &answer.address) != 0 ||
        complain_of(mk_network_open(d->loop, &net, &(struct mk_network_options){0}, &fault),
                    &fault) != 0)
        return NULL;
    d->own_address = answer.address.p;
    node_ask_as_owner(net, d->config);
    mk_node_ask_all(net, &answer, 1, d->timeout_ms);
    node = health_node(&answer);
    mk_buf_done(&answer.json);
    mk_network_close(net);
    return node;
}

static void network_explain_joining(struct doctor *d, const struct mk_reference *r)
{
    json_t *node = network_own_answer(d);
    struct mk_peer_status *status = mk_peer_status_of(node);
    const struct mk_component_status *own = mk_peer_component(status, &r->deployment);
    const bool explains = own != NULL && own->why.cause == MK_WHY_OTHER;

    doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_WARNING,
                "a quorum of the owners must run `coalition host agree`, unless they have",
                "this host is not a member of %.*s yet%s%s", (int)r->label.n, r->label.p,
                explains ? ": " : "", explains ? own->why.text : "");
    mk_peer_status_free(status);
    json_decref(node);
}

/* Only members are surveyed, so nothing else would notice a host that is none. */
static void network_check_seat(struct doctor *d, const struct present *node, const struct health *h,
                               const struct mk_reference *r)
{
    const bool joins = h->best != NULL && network_is_proposed(d, h->best->node);
    bool runs = false;

    for (size_t i = 0; i < node->n; i++)
        runs |= !node->v[i].replica && mk_id_eq(&node->v[i].deployment, &r->deployment);
    for (unsigned i = 0; i < h->n; i++) {
        if (network_is_peer(h->members[i].node, d->own_address))
            return;
    }
    if (!runs || d->kind != TARGET_NODE || d->own_address == NULL || !h->verdict.majority ||
        health_is_retired(h))
        return;
    if (joins)
        network_explain_joining(d, r);
    else
        doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_PROBLEM,
                    "if it was removed, stop it with `coalition host stop @`, or take that "
                    "component out of its node file; `coalition host join` asks for a seat",
                    "this host is not a member of %.*s", (int)r->label.n, r->label.p);
}

static void network_survey(struct doctor *d, struct doctor_round *r)
{
    struct mk_survey *survey;
    struct examined e;

    /* A file that does not open has been reported. */
    (void)examined_open(&e, d->path, &(struct reach){.loop = d->loop}, d->timeout_ms);
    survey = examined_survey(&e, d->timeout_ms, /* probes= */ true);
    for (size_t i = 0; i < e.n; i++) {
        struct health h;

        examined_health(&h, &e, survey, i);
        network_note_members(r, &h, e.v[i].has_successor && health_is_retired(&h));
        if (doctor_check_committee(d, r, &h, &e.v[i]) && !e.v[i].has_successor)
            doctor_check_choices(d, r, &h, &e, &e.v[i]);
        network_check_seat(d, &e.node, &h, &e.v[i].component.reference);
        health_done(&h);
    }
    doctor_note_choices(d, r);
    if (survey != NULL)
        doctor_check_issuer(d, r, e.agents);
    mk_survey_free(survey);
    examined_close(&e);
}

/* Without the organism's file the committee is unknown. The node's program is not run to read it,
 * because the directory may have come from somebody else. */
static void network_ask_own_node(struct doctor *d, struct doctor_round *r)
{
    json_t *node;

    doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_SKIPPED, NULL, "the other members were not asked");
    node = network_own_answer(d);
    if (node != NULL)
        json_object_setn_new(r->nodes, d->own_address, MK_ID_HEX - 1, node);
}

static void network_conclude(struct doctor *d, bool answered)
{
    static const struct {
        enum doctor_check check;
        const char *good;
    } checks[] = {{DOCTOR_COMMITTEES, "every committee is healthy"},
                  {DOCTOR_CLOCK, "it agrees with the hosts' clocks"},
                  {DOCTOR_VERSIONS, "the hosts run this build of release " MK_RELEASE},
                  {DOCTOR_CAPS, "nothing is near its limit"}};

    if (!answered) /* they would only repeat the findings on reachability */
        json_array_clear(d->findings[DOCTOR_COMMITTEES]);
    for (size_t i = 0; i < MK_COUNT(checks); i++) {
        if (doctor_is_clear(d, checks[i].check))
            doctor_note(d, checks[i].check, answered ? DOCTOR_OK : DOCTOR_SKIPPED, NULL, "%s",
                        answered ? checks[i].good : "no host answered");
    }
    if (doctor_is_clear(d, DOCTOR_REACHABILITY))
        doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_SKIPPED, NULL, "no host's address is known");
}

static void network_check_proposals(struct doctor *d, const struct mk_peer_status *node)
{
    for (size_t i = 0; i < node->n_proposals; i++) {
        const struct mk_reported_proposal *p = &node->proposals[i];
        const char *command = status_proposal_command(p, node, "@", &d->arena);
        const char *advice = status_addition_advice(p, "@", &d->arena);

        if (advice != NULL) {
            doctor_note(d, DOCTOR_PROPOSALS, DOCTOR_WARNING, advice, "%s", p->note);
            continue;
        }
        doctor_note(d, DOCTOR_PROPOSALS, command != NULL ? DOCTOR_WARNING : DOCTOR_OK,
                    command != NULL
                        ? mk_arena_printf(&d->arena,
                                          "if its proposer confirms the hash, agree with `%s`",
                                          command)
                        : NULL,
                    "%s", status_proposal_text(p, &d->arena));
    }
}

static void network_check_node(struct doctor *d, const struct doctor_round *r, const json_t *node)
{
    struct mk_peer_status *status = mk_peer_status_of(node);
    const struct mk_component_status *c;

    network_report_answer(d, node);
    network_check_clock(d, r, node);
    network_check_build(d, node);
    doctor_check_code_of(d, node, network_host(d, node));
    for (size_t i = 0; (c = mk_peer_component_at(status, i)) != NULL; i++) {
        network_check_disk(d, node, c);
        network_check_files(d, node, c);
        network_check_journal(d, node, c);
    }
    if (status != NULL && network_is_peer(node, d->own_address)) {
        doctor_check_unlisted(d, r, status);
        network_check_proposals(d, status);
    }
    mk_peer_status_free(status);
}

void doctor_check_network(struct doctor *d)
{
    const char *file = target_file(d->path), *peer, *name;
    struct doctor_round r = {.began_ms = mk_wall_ms(d->loop)};
    bool answered = false;
    json_t *node;

    if (d->config == NULL && target_kind_of(file) != TARGET_FILE)
        return;
    network_check_proxy(d);
    network_check_roots(d);
    r.nodes = json_object();
    r.deployments = json_object();
    r.replaced = json_object();
    r.orderings = json_array();
    network_survey(d, &r);
    if (d->program != NULL)
        network_ask_own_node(d, &r);
    r.ended_ms = mk_wall_ms(d->loop);
    json_object_foreach(r.nodes, peer, node)
    {
        if (json_object_get(node, "error") != NULL) {
            network_explain_silence(d, node);
            continue;
        }
        answered = true;
        network_check_node(d, &r, node);
    }
    if (d->membership.charter != NULL)
        network_check_relays(d, &r);
    if (d->membership.charter != NULL && d->kind == TARGET_AGENT && !answered)
        doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_WARNING, "if so, " MEMBERSHIP_ADVICE_FOLLOW("@"),
                    "the hosts may have moved or been replaced since this agent last connected");
    network_conclude(d, answered);
    json_object_foreach(r.replaced, name, node)
    {
        doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_OK, NULL, "%s was retired by a rotation", name);
    }
    for (size_t i = 0; i < json_array_size(r.orderings); i++)
        doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_OK, NULL, "%s",
                    json_string_value(json_array_get(r.orderings, i)));
    json_decref(r.orderings);
    json_decref(r.replaced);
    json_decref(r.deployments);
    json_decref(r.nodes);
}
