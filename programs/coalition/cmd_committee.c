/* cmd_committee.c - `coalition committee FILE --component C`: who is of a committee; another
 * leader, another roster.
 *
 * The present roster is what its members say (survey.h); the next one is signed over its hash. Then
 * the command waits until the group says that the epoch is there and every peer of the roster
 * votes.
 *
 * The command looks on under a fresh key. A roster is authorised by its signatures; leadership and
 * checks are by the peer of the link, so for these alone there is a second network under --key.
 * Never under a member's key: of two links of one peer the newer one stays, so that the question
 * would push the running member off. */
#include "agent.h"
#include "check_states.h"
#include "health.h"
#include "recover.h"
#include "signing.h"

#include <mosaik/node.h>
#include <mosaik/records.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AGAIN_MS 100u
#define ASK_AGAIN_MS 2000u
#define LOOK_MS 3000u /* for a member to answer, or to apply what the leader has committed */
#define WAIT_MS 60000u
#define WAIT_CHECK_MS 10000u

struct input {
    const char *file, *component;
    struct signing signing;
    struct mk_peer add[MK_ROSTER_MAX], remove[MK_ROSTER_MAX], to;
    unsigned n_add, n_remove;
    bool transfer, to_given, check, recover, accept_loss, wait, trace, json, timeout_given;
    uint32_t timeout_ms;
};

static const struct argp_option options[] = {
    {"component", 'c', "C", 0, "A module's kind, or an organism's role or name", 0},
    {"add", 'a', "PEER", 0, "The next roster has this peer; its node runs already, with --join", 0},
    {"remove", 'r', "PEER", 0, "The next roster has not", 0},
    {"transfer", 'l', "PEER", OPTION_ARG_OPTIONAL, "Hand leadership over, to this member", 0},
    {"check", 'x', NULL, 0,
     "Every member takes the hash of its state at one entry; 1 when they are not equal", 0},
    {"recover", 'R', NULL, 0,
     "After a majority lost their data: show the member to go on from, and what may be lost", 0},
    {"accept-loss", 'A', NULL, 0, "With --recover and the operator's key: do it", 0},
    {"wait", 'w', NULL, 0,
     "Wait until it is healthy: every member answers, votes and has caught up", 0},
    {"trace", 'T', NULL, 0, "Print also when each member saw each step of the last changes", 0},
    {"key", 'k', "FILE", 0,
     "The operator's key; or, for a roster, repeated, those of a majority of the members", 0},
    OPTION_SIGNATURE,
    OPTION_MESSAGE,
    {"timeout", 't', "S", 0, "Seconds to wait until it is done (60; --check: 10)", 0},
    {"json", 'j', NULL, 0, "Print one JSON object", 0},
    {0}};

static void committee_take_peer(struct argp_state *state, struct mk_peer *ret, const char *arg)
{
    size_t n = strcspn(arg, "@");

    if (n != 64 || mk_peer_unhex(ret, (struct mk_str){arg, 64}) != 0)
        wrong_usage(state, "\"%s\" is no peer: 64 hex digits are wanted", arg);
}

static void committee_take_one_of(struct argp_state *state, struct mk_peer *v, unsigned *n,
                                  const char *arg)
{
    if (*n == MK_ROSTER_MAX)
        wrong_usage(state, "at most %u peers", MK_ROSTER_MAX);
    committee_take_peer(state, &v[(*n)++], arg);
}

static void committee_check_signers(const struct argp_state *state, const struct input *in)
{
    const struct signing *s = &in->signing;
    bool roster = in->n_add + in->n_remove > 0;

    if (!roster && (s->message || s->by.n_made > 0))
        wrong_usage(state, "--signature and --message go with --add or --remove");
    if ((in->transfer || in->check || roster) && !signing_given(s))
        wrong_usage(state, "--key is missing: the operator's");
}

static error_t committee_parse(int key, char *arg, struct argp_state *state)
{
    struct input *in = state->input;

    switch (key) {
    case 'c':
        in->component = arg;
        return 0;
    case 'a':
        committee_take_one_of(state, in->add, &in->n_add, arg);
        return 0;
    case 'r':
        committee_take_one_of(state, in->remove, &in->n_remove, arg);
        return 0;
    case 'l':
        in->transfer = true;
        if (arg == NULL && state->next < state->argc &&
            strspn(state->argv[state->next], "0123456789abcdefABCDEF") == 64)
            arg = state->argv[state->next++]; /* argp wants "=" before an optional value */
        if (arg != NULL) {
            in->to_given = true;
            committee_take_peer(state, &in->to, arg);
        }
        return 0;
    case 'x':
        in->check = true;
        return 0;
    case 'R':
        in->recover = in->wait = true;
        return 0;
    case 'A':
        in->accept_loss = true;
        return 0;
    case 'w':
        in->wait = true;
        return 0;
    case 'T':
        in->trace = true;
        return 0;
    case 't':
        if (parse_timeout(&in->timeout_ms, arg) != 0)
            wrong_usage(state, "--timeout: whole seconds are wanted, or 400ms");
        in->timeout_given = true;
        return 0;
    case 'j':
        in->json = true;
        return 0;
    case ARGP_KEY_ARG:
        if (in->file != NULL && strcmp(in->file, "list") != 0) /* `committee list FILE` */
            wrong_usage(state, "too many arguments");
        in->file = arg;
        return 0;
    case ARGP_KEY_END:
        if (in->file == NULL || in->component == NULL)
            wrong_usage(state, "a coalition file and --component are wanted");
        committee_check_signers(state, in);
        if (in->check && (in->wait || in->transfer || in->n_add + in->n_remove > 0))
            wrong_usage(state, "--check is a command of its own");
        if (in->transfer && in->n_add + in->n_remove > 0)
            wrong_usage(state, "--transfer and another roster are two commands");
        if (in->accept_loss && (!in->recover || in->signing.by.n_keys != 1))
            wrong_usage(state, "--accept-loss goes with --recover and one --key: the operator's");
        if (in->recover && (in->transfer || in->n_add + in->n_remove > 0))
            wrong_usage(state, "--recover is a command of its own");
        if (!in->timeout_given)
            in->timeout_ms = in->check ? WAIT_CHECK_MS : WAIT_MS;
        return 0;
    default:
        return signing_parse(key, arg, state, &in->signing, /* peer_known= */ false);
    }
}

/* --- what a member says ---------------------------------------------------------------- */

struct view {
    struct mk_survey *survey;
    json_t *recovery; /* the plan that was carried out; owned, or NULL */
    struct health health;
    json_t *course;          /* [{peer, unix_ms, epoch, step, of}] of all who answered; owned */
    const json_t *component; /* as the leader has it, else the member that knows most */
    struct mk_str address;   /* of that member */
};

static void committee_view_done(struct view *v)
{
    health_done(&v->health);
    json_decref(v->course);
    *v = (struct view){.survey = v->survey, .recovery = v->recovery};
}

static void committee_add_course(json_t *all, const json_t *status, const json_t *component)
{
    json_t *step;
    size_t i;

    json_array_foreach(json_object_get(component, "course"), i, step)
    {
        json_object_set(step, "peer", json_object_get(status, "peer"));
        json_array_append(all, step);
    }
}

static bool committee_survey(const struct component *c, struct view *v, uint32_t timeout_ms)
{
    committee_view_done(v);
    mk_survey_ask(v->survey, timeout_ms < LOOK_MS ? timeout_ms : LOOK_MS);
    health_read(&v->health, v->survey, 0, &c->reference, /* any_deployment= */ false);
    if (v->health.best == NULL)
        return false;
    v->component = v->health.best->component;
    v->address = v->health.best->address;
    v->course = json_array();
    for (unsigned i = 0; i < v->health.n; i++)
        committee_add_course(v->course, v->health.members[i].node, v->health.members[i].component);
    return true;
}

/* --- the next roster ---------------------------------------------------------------------- */

static int committee_cmp_peers(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

static bool committee_is_among(const struct mk_peer *v, size_t n, const struct mk_peer *p)
{
    for (size_t i = 0; i < n; i++)
        if (mk_peer_eq(&v[i], p))
            return true;
    return false;
}

static int committee_next_roster(const struct input *in, const struct component *c,
                                 const struct view *v, struct mk_roster *ret,
                                 struct mk_peer peers[2 * MK_ROSTER_MAX])
{
    const json_t *x;
    size_t i, n = 0;

    *ret = (struct mk_roster){.deployment = c->reference.deployment,
                              .epoch = (uint64_t)number_of(v->component, "epoch") + 1};
    if (mk_id_unhex(&ret->previous, mk_str_of(text_at(v->component, "roster_id"))) != 0)
        return complain(STATUS_CHECK, "the member at %.*s does not say its roster",
                        (int)v->address.n, v->address.p);
    json_array_foreach(json_object_get(v->component, "roster"), i, x)
    {
        const char *hex = json_string_value(x);

        if (n == MK_ROSTER_MAX || hex == NULL || mk_peer_unhex(&peers[n], mk_str_of(hex)) != 0)
            return complain(STATUS_CHECK, "the member at %.*s says a malformed roster",
                            (int)v->address.n, v->address.p);
        n += !committee_is_among(in->remove, in->n_remove, &peers[n]);
    }
    for (i = 0; i < in->n_add; i++)
        if (!committee_is_among(peers, n, &in->add[i]))
            peers[n++] = in->add[i];
    if (n == 0 || n > MK_ROSTER_MAX)
        return complain(STATUS_USAGE, "a roster has 1 to %u peers, this would have %zu",
                        MK_ROSTER_MAX, n);
    qsort(peers, n, sizeof *peers, committee_cmp_peers);
    ret->peers = (struct mk_peers){peers, n};
    return 0;
}

static bool committee_is_done(const struct view *v, uint64_t epoch, const struct input *in)
{
    char hex[MK_ID_HEX];

    if (in->transfer) {
        if (!in->to_given)
            return text_at(v->component, "leader")[0] != '\0';
        mk_peer_hex(&in->to, hex);
        return strcmp(text_at(v->component, "leader"), hex) == 0;
    }
    return (uint64_t)number_of(v->component, "epoch") >= epoch &&
           json_is_true(json_object_get(v->component, "settled"));
}

/* A turn of the loop ends with whatever comes; members are not asked all the time. */
static void committee_pause_before_asking(struct agent *a)
{
    uint64_t until = deadline_in(AGAIN_MS);

    while (left_until(until) > 1)
        mk_loop_turn(a->loop, left_until(until));
}

static int committee_wait_done(struct agent *a, const struct component *c, struct view *v,
                               const struct input *in, uint64_t epoch, uint64_t deadline)
{
    while (!committee_survey(c, v, LOOK_MS) || !committee_is_done(v, epoch, in)) {
        if (left_until(deadline) <= 1)
            return complain(STATUS_TIMEOUT, "it is on its way, but not done within %u ms: %s",
                            in->timeout_ms, v->health.why);
        committee_pause_before_asking(a);
    }
    return 0;
}

/* Looks on until the committee is healthy, or the deadline has passed. Members answer at different
 * moments while writes go on, so they are held to one fixed entry: what the leader had committed
 * when all else was well. Unless patient, it waits for nothing but that entry. */
static bool committee_healthy(struct agent *a, const struct component *c, struct view *v,
                              bool patient, uint64_t deadline)
{
    long long entry = 0;

    for (;;) {
        bool well = v->health.why[0] == '\0';

        if (!well)
            entry = 0;
        else if (entry == 0)
            entry = number_of(v->component, "commit");
        if (well && health_caught_up(&v->health, entry))
            return true;
        if ((!well && !patient) || left_until(deadline) <= 1)
            return false;
        committee_pause_before_asking(a);
        committee_survey(c, v, LOOK_MS);
    }
}

/* A refusal that passes by itself is asked again: no leader now, a replacement under way. */
static bool committee_is_passing(int rv)
{
    return rv == MK_ENOTLEADER;
}

/* asker is for a transfer alone. */
static int committee_ask_once(struct agent *a, struct mk_network *asker, const struct component *c,
                              const struct view *v, const struct input *in,
                              const struct mk_roster *next, uint64_t deadline,
                              struct mk_fault *reterr)
{
    if (in->transfer)
        return mk_node_transfer(asker, v->address, &c->reference.deployment,
                                in->to_given ? &in->to : NULL, left_until(deadline), reterr);
    return mk_node_propose_by(a->net, v->address, next, &in->signing.by, left_until(deadline),
                              reterr);
}

/* Looks on until the epoch has begun, or it is time to ask again. */
static bool committee_has_prefix(struct agent *a, const struct component *c, struct view *v,
                                 uint64_t epoch, uint64_t again, uint64_t deadline)
{
    do {
        committee_pause_before_asking(a);
        if (!committee_survey(c, v, left_until(deadline)))
            return true; /* nobody is there to be asked */
        if ((uint64_t)number_of(v->component, "epoch") >= epoch)
            return true;
    } while (left_until(again) > 1 && left_until(deadline) > 1);
    return left_until(deadline) <= 1;
}

/* A member that does not lead passes a proposal on, and the leader may refuse it for what passes (a
 * peer is not linked yet, a replacement is under way) without anybody's hearing of it: so it is
 * asked again until the epoch begins. Asking twice does no harm. */
static int committee_request(struct agent *a, struct mk_network *asker, const struct component *c,
                             struct view *v, const struct input *in, uint64_t deadline)
{
    struct mk_peer peers[2 * MK_ROSTER_MAX];
    struct mk_fault fault = {{0}};
    struct mk_roster next = {0};
    bool asked = false;
    int rv, status = in->transfer ? 0 : committee_next_roster(in, c, v, &next, peers);

    if (status != 0)
        return status;
    do {
        rv = committee_ask_once(a, asker, c, v, in, &next, deadline, &fault);
        if (rv != 0 && !committee_is_passing(rv))
            break;
        asked = asked || rv == 0;
    } while (!(in->transfer && asked) &&
             !committee_has_prefix(a, c, v, in->transfer ? UINT64_MAX : next.epoch,
                                   deadline_in(rv == 0 ? ASK_AGAIN_MS : AGAIN_MS), deadline));
    if (!asked)
        return complain_of(rv, &fault);
    return committee_wait_done(a, c, v, in, next.epoch, deadline);
}

/* --- as whom ------------------------------------------------------------------------------- */

/* Does the file name this peer as a member, or the present roster? */
static bool committee_is_member(struct agent *a, const struct view *v, const struct mk_peer *peer)
{
    char hex[MK_ID_HEX];
    struct mk_status_answer *named;
    size_t i, n = agent_members(a, &named);
    const json_t *x;

    mk_peer_hex(peer, hex);
    for (i = 0; i < n; i++)
        if (named[i].address.n >= 64 && memcmp(named[i].address.p, hex, 64) == 0)
            return true;
    json_array_foreach(json_object_get(v->component, "roster"), i, x)
    {
        if (json_is_string(x) && strcmp(json_string_value(x), hex) == 0)
            return true;
    }
    return false;
}

static int committee_open_asker(const struct input *in, struct agent *a, const struct view *v,
                                const struct mk_key *key, struct mk_network **ret)
{
    struct mk_fault fault = {{0}};
    int rv;

    if (committee_is_member(a, v, &key->peer))
        return complain(STATUS_USAGE,
                        "%s: a running member's key must not be used from a second process, its "
                        "links would be lost to it; give the operator's key",
                        in->signing.files[0]);
    rv = mk_network_open(a->loop, ret, &(struct mk_network_options){.key = key}, &fault);
    return rv != 0 ? complain_of(rv, &fault) : 0;
}

/* --- telling ------------------------------------------------------------------------------- */

static int committee_cmp_time(const void *a, const void *b)
{
    const json_t *x = *(const json_t *const *)a, *y = *(const json_t *const *)b;

    return (number_of(x, "unix_ms") > number_of(y, "unix_ms")) -
           (number_of(x, "unix_ms") < number_of(y, "unix_ms"));
}

/* In the order of the members' clocks. */
static void committee_print_course(const json_t *course)
{
    size_t n = json_array_size(course);
    const json_t **v = mk_alloc((n + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++)
        v[i] = json_array_get(course, i);
    qsort(v, n, sizeof *v, committee_cmp_time);
    for (size_t i = 0; i < n; i++) {
        const char *of = text_at(v[i], "of");

        printf("  +%9.3f s  %.16s  epoch %lld  %s%s%.16s\n",
               (double)(number_of(v[i], "unix_ms") - number_of(v[0], "unix_ms")) / 1000,
               text_at(v[i], "peer"), number_of(v[i], "epoch"), text_at(v[i], "step"),
               of[0] != '\0' ? " " : "", of);
    }
    mk_free(v);
}

static void committee_print_view(const struct input *in, const struct view *v)
{
    const struct health *h = &v->health;
    const json_t *c = v->component, *m;
    size_t i;

    if (in->json) {
        json_t *o = json_pack("{s:s, s:I, s:b, s:O, s:O, s:s, s:O}", "component",
                              text_at(c, "component"), "epoch", (json_int_t)number_of(c, "epoch"),
                              "settled", json_is_true(json_object_get(c, "settled")), "leader",
                              json_object_get(c, "leader"), "roster", json_object_get(c, "roster"),
                              "why", text_at(c, "why"), "members", json_object_get(c, "members"));

        json_object_set_new(o, "healthy", json_boolean(h->why[0] == '\0'));
        if (v->recovery != NULL)
            json_object_set(o, "recovery", v->recovery);
        json_object_set_new(o, "voting", json_integer(h->voting));
        json_object_set_new(o, "problems", json_string(h->why));
        if (in->trace)
            json_object_set(o, "trace", v->course);
        print_json(o);
        return;
    }
    printf("%s: epoch %lld, ", text_at(c, "component"), number_of(c, "epoch"));
    if (h->why[0] == '\0')
        printf("every member votes\n");
    else
        printf("not healthy: %u of %u members vote; %s\n", h->voting, h->n, h->why);
    if (text_at(c, "why")[0] != '\0')
        printf("  %.16s says: %s\n", v->address.p, text_at(c, "why"));
    json_array_foreach(json_object_get(c, "members"), i, m)
    {
        bool leads = strcmp(text_at(m, "peer"), text_at(c, "leader")) == 0;

        printf("  %s  %-8s %s%s%s%s\n", text_at(m, "peer"), text_at(m, "place"),
               json_is_true(json_object_get(m, "linked")) ? "linked" : "away",
               leads ? ", leads" : "", text_at(m, "detail")[0] != '\0' ? ", " : "",
               text_at(m, "detail"));
    }
    if (in->trace)
        committee_print_course(v->course);
}

static int committee_print_message(const struct input *in, const struct component *c,
                                   const struct view *v)
{
    struct mk_peer peers[2 * MK_ROSTER_MAX];
    struct mk_buf message = {0};
    struct mk_roster next;
    int status = committee_next_roster(in, c, v, &next, peers);

    if (status != 0)
        return status;
    mk_proposal_message(&message, &next);
    return signing_print(&in->signing, &message, in->json);
}

static int committee_recover(const struct input *in, struct agent *a, struct mk_network *asker,
                             const struct component *c, struct view *v, uint64_t deadline)
{
    const struct health_member *survivor = NULL;
    struct mk_fault fault = {{0}};
    int rv, status = recover_choose(&v->health, &survivor);

    if (status != 0)
        return status;
    v->recovery = recover_plan(survivor);
    if (!in->json)
        recover_print(v->recovery);
    else if (!in->accept_loss)
        print_json(json_pack("{s:O}", "recovery", v->recovery));
    if (!in->accept_loss)
        return complain(
            STATUS_CHECK,
            "nothing was changed; to recover, add --accept-loss and the operator's --key");
    /* Members that were just started may not be linked to the survivor yet. */
    while ((rv = mk_node_recover(asker, survivor->address, &c->reference.deployment,
                                 LOOK_MS + left_until(deadline), &fault)) == MK_ENOMAJORITY &&
           left_until(deadline) > 1)
        committee_pause_before_asking(a);
    return rv != 0 ? complain_of(rv, &fault) : 0;
}

static int committee_act(const struct input *in, struct agent *a, const struct component *c,
                         struct view *v, uint64_t deadline)
{
    struct mk_network *asker = NULL;
    int status = 0;

    if (in->signing.message)
        return committee_print_message(in, c, v);
    if (in->check || in->transfer || in->accept_loss)
        status = committee_open_asker(in, a, v, &in->signing.keys[0], &asker);
    if (status != 0)
        return status;
    if (in->check)
        status = check_states(
            &(struct checking){a, asker, &c->reference, &v->health, in->json, deadline},
            v->address);
    else if (in->recover)
        status = committee_recover(in, a, asker, c, v, deadline);
    else if (in->transfer || in->n_add + in->n_remove > 0)
        status = committee_request(a, asker, c, v, in, deadline);
    mk_network_close(asker);
    return status;
}

/* A change that is done has succeeded, even if another member is away. */
static int committee_report(const struct input *in, struct agent *a, const struct component *c,
                            struct view *v, uint64_t deadline)
{
    bool changed = in->transfer || in->n_add + in->n_remove > 0;
    bool healthy =
        committee_healthy(a, c, v, in->wait || changed, in->wait ? deadline : deadline_in(LOOK_MS));

    if (v->component == NULL)
        return complain(STATUS_TIMEOUT, "no member answers any more");
    committee_print_view(in, v);
    if (healthy || (changed && !in->wait))
        return STATUS_DONE;
    if (in->wait)
        return complain(STATUS_TIMEOUT, "%s is not healthy within %u ms: stop no further member",
                        in->component, in->timeout_ms);
    return complain(STATUS_CHECK, "%s is not healthy: stop no further member", in->component);
}

/* Members that are only starting get the whole time-out, where one was asked for. */
static int committee_reach(const struct input *in, struct agent *a, const struct component *c,
                           struct view *v, uint64_t deadline)
{
    while (!committee_survey(c, v, left_until(deadline))) {
        if (!(in->wait || in->timeout_given) || left_until(deadline) <= 1)
            return complain(STATUS_TIMEOUT,
                            "no member of %s answers; if all first members were replaced, name a "
                            "present one in `peers` of %s",
                            in->component, in->file);
        committee_pause_before_asking(a);
    }
    return 0;
}

static int committee_run(const struct input *in, struct agent *a)
{
    uint64_t deadline = deadline_in(in->timeout_ms);
    struct component c;
    struct view v = {0};
    int status = agent_find(a, in->component, &c);

    if (status != 0)
        return status;
    if (c.reference.n_addresses == 0)
        return complain(STATUS_USAGE, "%s: %s states no committee", in->file, in->component);
    v.survey = mk_survey_new(a->net);
    mk_survey_add(v.survey, &c.reference);
    status = committee_reach(in, a, &c, &v, deadline);
    if (status == 0)
        status = committee_act(in, a, &c, &v, deadline);
    if (status == 0 && !in->check && !in->signing.message)
        status = committee_report(in, a, &c, &v, deadline);
    committee_view_done(&v);
    mk_survey_free(v.survey);
    json_decref(v.recovery);
    return status;
}

int cmd_committee(int argc, char **argv)
{
    static const struct argp argp = {
        options,
        committee_parse,
        "FILE",
        "Who is of a component's committee, and which of them vote; status 1 unless all do. With "
        "--add and --remove: "
        "another roster, from the next epoch on; with --transfer: another leader. Both wait until "
        "it is done. With --check: do all members have the same state?\v"
        "A member that lost its disk needs none of this: it is given its seat again by itself.",
        NULL,
        NULL,
        NULL};
    struct input in = {0};
    struct agent a;
    int status;

    parse_options(&argp, argc, argv, &in);
    status = signing_load(&in.signing);
    if (status == 0) {
        status = agent_open(&a, in.file, NULL);
        if (status == 0)
            status = committee_run(&in, &a);
        agent_close(&a);
    }
    signing_done(&in.signing);
    return status;
}
