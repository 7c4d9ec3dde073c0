/* cmd_committee.c - `coalition committee FILE --component C`: shows a committee's members, and
 * changes its leader or roster.
 *
 * The present roster is what its members say (survey.h); the next one is signed over its hash. Then
 * the command waits until the group says that the epoch is there and every peer of the roster
 * votes.
 *
 * The command observes under a fresh key. A roster is authorised by its signatures; leadership and
 * checks are by the peer of the link, so for these alone there is a second network under --key. It
 * never uses a member's key: of two links from one peer the newer one wins, so the request would
 * disconnect the running member. */
#include "check_states.h"
#include "committee_print.h"
#include "confirm.h"
#include "examined.h"
#include "node_address.h"
#include "owners.h"
#include "recover.h"
#include "removal.h"
#include "roster_change.h"
#include "signing.h"

#include <mosaik/node.h>
#include <mosaik/records.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AGAIN_MS 100u
#define ASK_AGAIN_MS 2000u
#define LOOK_MS 3000u /* for a member to answer, or to apply what the leader has committed */
#define LOOK_TRIPS 16u
#define FIRST_LOOK_MS 10000u /* for any member to answer: a far one takes several round trips */
#define WAIT_MS 60000u
#define WAIT_CHECK_MS 10000u
#define ADVICE_FILE "give the file that its members run, or the directory of `coalition up`"

struct committee_input {
    const char *file, *component;
    struct signing signing;
    struct mk_peer add[MK_ROSTER_MAX], leaving[MK_ROSTER_MAX], leader;
    const char *remove[MK_ROSTER_MAX], *to; /* leaving and leader as they were typed */
    unsigned n_add, n_remove;
    const char *order;
    bool force, yes, cancel;
    enum mk_trust_rule takes; /* with the next roster */
    bool transfer, check, recover, accept_loss, wait, trace, json, timeout_given;
    uint32_t timeout_ms;
    bool has_successor; /* of the committee at hand; it is shown too */
};

static bool committee_changes_roster(const struct committee_input *in)
{
    return in->n_add + in->n_remove > 0 || in->takes != MK_TRUST_ALL || in->force || in->cancel;
}

static void committee_take_peer(const struct cli_option *o, const char *value)
{
    struct mk_peer *peers = o->to;

    if (mk_peer_unhex(&peers[*o->count], (struct mk_str){value, strcspn(value, "@")}) != 0)
        wrong_usage("\"%s\" is not a peer id: expected all 64 hex digits", value);
}

/* A peer id, or the start of one as `status` and the log print it; an address may follow. */
static bool committee_is_peer(const char *word)
{
    size_t n = strspn(word, "0123456789abcdefABCDEF");

    return n >= PEER_PREFIX_MIN && n < MK_ID_HEX && n == strcspn(word, "@");
}

static void committee_check_peer(const char *word)
{
    if (word != NULL && !committee_is_peer(word))
        wrong_usage("\"%s\" is not a peer id: expected %u to 64 hex digits", word, PEER_PREFIX_MIN);
}

static void committee_check_input(const struct committee_input *in)
{
    const struct signing *s = &in->signing;
    bool roster = committee_changes_roster(in);

    committee_check_peer(in->to);
    for (unsigned i = 0; i < in->n_remove; i++)
        committee_check_peer(in->remove[i]);
    if (in->force &&
        (s->by.n_keys != 1 || s->by.n_made > 0 || s->message || in->takes != MK_TRUST_ALL))
        wrong_usage(
            "--force takes one --key, your own member's, and no --signature, --message or --trust");
    if (in->cancel && (in->n_add + in->n_remove > 0 || in->takes != MK_TRUST_ALL || in->force))
        wrong_usage("give --cancel alone; another change replaces an unfinished one by itself");
    if (((in->yes && in->n_remove == 0) || in->order != NULL) && !in->force)
        wrong_usage("--yes and --order go with --force; --yes also with --remove");
    if (!roster && !in->recover && (s->message || s->by.n_made > 0))
        wrong_usage("--signature and --message go with --add, --remove, --trust or --recover");
    if ((in->transfer || in->check || roster) && !signing_given(s))
        wrong_usage("--key is missing: give the operator's key");
    if (in->check + in->transfer + in->recover + roster > 1)
        wrong_usage("give only one of --check, --transfer, --recover and a roster change");
    if ((in->check || in->force) && in->wait)
        wrong_usage("run --wait and %s as two commands", in->check ? "--check" : "--force");
    if (in->accept_loss && (!in->recover || s->by.n_keys + s->by.n_made == 0))
        wrong_usage("--accept-loss needs --recover and the operator's --key");
}

static void committee_parse(struct committee_input *in, int argc, char **argv)
{
    const char *quorum = NULL;
    bool trust = false;
    const struct cli_option options[] = {
        {"component", 'c', "C",
         "A module's kind, or an organism's role or name (default: show all)",
         .text = &in->component},
        {"add", 'a', "PEER", "Add this peer to the roster; its node must be running with --join",
         .take = committee_take_peer, .to = in->add, .count = &in->n_add, .max = MK_ROSTER_MAX},
        {"remove", 'r', "PEER", "Remove this member from the roster", .text = in->remove,
         .count = &in->n_remove, .max = MK_ROSTER_MAX},
        {"cancel", 0, NULL, "Cancel a roster change whose new members are still catching up",
         .given = &in->cancel},
        {"trust", 0, NULL,
         "Switch to trust = \"majority\" permanently, and print the lines to add to your files",
         .given = &trust},
        {"quorum", 0, "Q", "With --trust: `two-thirds` requires two thirds of the members to sign",
         .text = &quorum},
        {"force", 0, NULL,
         "With trust = \"majority\", change the roster without a leader; a quorum of owners must "
         "run this, each with their member's --key",
         .given = &in->force},
        {"order", 0, "HASH", "With --force: confirm this order and no other, without asking",
         .text = &in->order},
        {"yes", 0, NULL, "With --remove: do not ask for confirmation", .given = &in->yes},
        {"transfer", 'l', "PEER", "Transfer leadership to a suitable member, or to PEER",
         .given = &in->transfer, .text = &in->to, .is_value = committee_is_peer},
        {"check", 'x', NULL, "Compare all members' state hashes at one log entry",
         .given = &in->check},
        {"recover", 'R', NULL,
         "After a majority lost its data: show the best survivor, and what may be lost",
         .given = &in->recover},
        {"accept-loss", 'A', NULL, "With --recover and the operator's key: perform the recovery",
         .given = &in->accept_loss},
        {"wait", 'w', NULL, "Wait until every member answers, votes and has caught up",
         .given = &in->wait},
        {"trace", 'T', NULL, "Also print when each member saw each step of the last changes",
         .given = &in->trace},
        OPTION_SIGNING_KEY(
            &in->signing,
            "The operator's key. A roster change also accepts the keys of a majority, one --key "
            "each; with trust = \"majority\" it needs those of a quorum"),
        OPTION_SIGNATURE(&in->signing),
        OPTION_MESSAGE(&in->signing),
        {"timeout", 't', "S", "How long to wait (default: 60s; with --check: 10s)",
         .given = &in->timeout_given, .ms = &in->timeout_ms},
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE\nlist FILE",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 2,
    };
    struct words w;

    parse_command(&w, &syntax, argc, argv);
    if (strcmp(w.v[0], "list") != 0) /* `committee list FILE` */
        expect_words(&w, 1, 1, syntax.usage);
    in->file = w.v[w.n - 1];
    in->json = w.json;
    if (quorum != NULL && (!trust || strcmp(quorum, "two-thirds") != 0))
        wrong_usage("--quorum goes with --trust, and must be two-thirds");
    if (trust)
        in->takes = quorum != NULL ? MK_TRUST_TWO_THIRDS : MK_TRUST_MAJORITY;
    in->wait |= in->recover;
    if (!in->timeout_given)
        in->timeout_ms = in->check ? WAIT_CHECK_MS : WAIT_MS;
    committee_check_input(in);
}

/* --- what a member says ---------------------------------------------------------------- */

struct view {
    struct mk_survey *survey;
    uint32_t look_ms; /* grows with the time that answers take */
    json_t *recovery; /* the plan that was carried out; owned, or NULL */
    struct health health;
    json_t *course;          /* [{peer, unix_ms, epoch, step, of}] of all who answered; owned */
    const json_t *component; /* as the leader has it, else the member that knows most */
    struct mk_str address;   /* of that member, or of the one through which it answered */
};

static void committee_view_done(struct view *v)
{
    health_done(&v->health);
    json_decref(v->course);
    *v = (struct view){.survey = v->survey, .look_ms = v->look_ms, .recovery = v->recovery};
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

/* A member that does not answer at first may only be far: the time of LOOK_TRIPS over the longest
 * link between members. */
static uint64_t committee_trips_ms(const struct view *v)
{
    uint64_t rtt_us = 0;
    const json_t *m;
    size_t i;

    json_array_foreach(json_object_get(v->component, "members"), i, m) rtt_us =
        mk_max(rtt_us, (uint32_t)number_of(m, "rtt_us"));
    return LOOK_TRIPS * rtt_us / 1000;
}

static bool committee_survey(const struct component *c, struct view *v, uint32_t timeout_ms)
{
    committee_view_done(v);
    mk_survey_ask(v->survey, (uint32_t)mk_min(timeout_ms, v->look_ms));
    health_read(&v->health, v->survey, 0, &c->reference, /* any_deployment= */ false);
    if (v->health.best == NULL)
        return false;
    v->component = v->health.best->component;
    v->address = v->health.best->route;
    v->look_ms = (uint32_t)mk_max(v->look_ms, mk_min(committee_trips_ms(v), WAIT_MS));
    v->course = json_array();
    for (unsigned i = 0; i < v->health.n; i++)
        committee_add_course(v->course, v->health.members[i].node, v->health.members[i].component);
    return true;
}

/** It has a marker, though it may still answer look-ups. */
static bool committee_is_retired(const struct view *v)
{
    return json_is_object(json_object_get(v->component, "retired"));
}

/* --- the next roster ---------------------------------------------------------------------- */

/* Completes the start of a peer id from the present roster. */
static int committee_find_member(struct mk_peer *ret, const struct view *v, const char *word)
{
    size_t i, n = strcspn(word, "@");
    unsigned found = 0;
    const json_t *member;

    if (mk_peer_unhex(ret, (struct mk_str){word, n}) == 0)
        return 0;
    json_array_foreach(json_object_get(v->component, "roster"), i, member)
    {
        const char *hex = json_string_value(member);

        if (hex != NULL && strncasecmp(hex, word, n) == 0)
            found += mk_peer_unhex(ret, mk_str_of(hex)) == 0;
    }
    if (found == 1)
        return 0;
    return complain(STATUS_USAGE,
                    "%s matches %u members; `coalition status -v` prints their full ids", word,
                    found);
}

static int committee_next_roster(const struct committee_input *in, const struct component *c,
                                 const struct view *v, struct mk_roster *ret,
                                 struct mk_peer peers[2 * MK_ROSTER_MAX])
{
    struct mk_peer members[MK_ROSTER_MAX];
    struct mk_roster present;
    struct mk_id id;
    const struct roster_change change = {
        {in->add, in->n_add}, {in->leaving, in->n_remove}, in->takes, in->cancel};
    int status = owners_roster(&present, &id, members, v->component, &c->reference, v->address);

    if (status != 0)
        return status;
    *ret = (struct mk_roster){present.deployment, present.epoch + 1, id};
    status = roster_change_apply(&change, &ret->peers, peers, &present);
    if (status == 0 && !in->cancel)
        roster_change_warn(&change, v->component, &present, ret);
    return status;
}

static bool committee_is_done(const struct view *v, uint64_t epoch,
                              const struct committee_input *in)
{
    const char *leader = text_at(v->component, "leader");

    if (in->transfer)
        return in->to != NULL ? strcmp(leader, MK_HEX(&in->leader)) == 0 : leader[0] != '\0';
    return (uint64_t)number_of(v->component, "epoch") >= epoch && flag_at(v->component, "settled");
}

static int committee_wait_done(struct agent *a, const struct component *c, struct view *v,
                               const struct committee_input *in, const struct mk_roster *next,
                               uint64_t deadline)
{
    while (!committee_survey(c, v, v->look_ms) || !committee_is_done(v, next->epoch, in)) {
        if (left_until(deadline) <= 1)
            return complain(
                STATUS_TIMEOUT,
                "the change was accepted, but not done within %u ms: %s; follow it with --wait%s",
                in->timeout_ms, v->health.verdict.why,
                roster_change_advice(v->component, next).text);
        agent_pause(a, AGAIN_MS);
    }
    return in->transfer ? 0 : roster_change_verify(v->component, next);
}

/* Looks on until the committee is healthy, or the deadline has passed. Members answer at different
 * moments while writes go on, so they are held to one fixed entry: what the leader had committed
 * when all else was well. Unless patient, it waits for nothing but that entry. */
static bool committee_healthy(struct agent *a, const struct component *c, struct view *v,
                              bool patient, uint64_t deadline)
{
    uint64_t entry = 0;

    for (;;) {
        bool well = v->health.verdict.why[0] == '\0';

        if (!well)
            entry = 0;
        else if (entry == 0)
            entry = v->health.verdict.commit;
        if (well && mk_health_caught_up(&v->health.verdict, entry))
            return true;
        if ((!well && !patient) || left_until(deadline) <= 1)
            return false;
        agent_pause(a, AGAIN_MS);
        committee_survey(c, v, v->look_ms);
    }
}

/* A refusal that may pass by itself is asked again. */
static bool committee_is_passing(const struct committee_input *in, int rv,
                                 const struct mk_fault *why)
{
    if (rv == MK_EREFUSED && (in->wait || in->timeout_given))
        return strstr(why->text, MK_PHRASE_UNLINKED) != NULL ||
               strstr(why->text, MK_PHRASE_REPLACING) != NULL;
    return rv == MK_ENOTLEADER;
}

/* asker is for a transfer alone. */
static int committee_ask_once(struct agent *a, struct mk_network *asker, const struct component *c,
                              const struct view *v, const struct committee_input *in,
                              const struct mk_roster *next, uint64_t deadline,
                              struct mk_fault *reterr)
{
    if (in->transfer)
        return mk_node_transfer(asker, v->address, &c->reference.deployment,
                                in->to != NULL ? &in->leader : NULL, left_until(deadline), reterr);
    return mk_node_propose_trust(a->net, v->address, next, in->takes, &in->signing.by,
                                 left_until(deadline), reterr);
}

/* Looks on until the epoch has begun, or it is time to ask again. */
static bool committee_wait_epoch(struct agent *a, const struct component *c, struct view *v,
                                 uint64_t epoch, uint64_t again, uint64_t deadline)
{
    do {
        agent_pause(a, AGAIN_MS);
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
                             struct view *v, const struct committee_input *in, uint64_t deadline)
{
    struct mk_peer peers[2 * MK_ROSTER_MAX];
    struct mk_fault fault = {{0}};
    struct mk_roster next = {0};
    bool asked = false, told = false;
    int rv, status = in->transfer ? 0 : committee_next_roster(in, c, v, &next, peers);

    if (status != 0)
        return status;
    do {
        rv = committee_ask_once(a, asker, c, v, in, &next, deadline, &fault);
        if (in->cancel)
            return roster_change_cancelled(rv, &fault);
        if (rv != 0 && !committee_is_passing(in, rv, &fault))
            break;
        if (rv == MK_EREFUSED && !told) {
            complain(STATUS_DONE, "warning: %s (retrying for up to %u ms)", fault.text,
                     in->timeout_ms);
            told = true;
        }
        asked = asked || rv == 0;
    } while (!(in->transfer && asked) &&
             !committee_wait_epoch(a, c, v, in->transfer ? UINT64_MAX : next.epoch,
                                   deadline_in(rv == 0 ? ASK_AGAIN_MS : AGAIN_MS), deadline));
    if (!asked)
        return complain_of(rv, &fault);
    return committee_wait_done(a, c, v, in, &next, deadline);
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

static int committee_open_asker(const struct committee_input *in, struct agent *a,
                                const struct view *v, const struct mk_key *key,
                                struct mk_network **ret)
{
    struct mk_status_answer *members;
    struct mk_fault fault = {{0}};
    int rv;

    if (committee_is_member(a, v, &key->peer))
        return complain(STATUS_USAGE,
                        "%s: a running member's key must not be used from a second process, which "
                        "would take over its links; give the operator's key",
                        in->signing.files[0]);
    rv = mk_network_open(a->loop, ret, &(struct mk_network_options){.key = key}, &fault);
    /* A leader behind NAT is reached through the others. */
    for (size_t i = 0, n = agent_members(a, &members); rv == 0 && i < n; i++)
        rv = mk_network_hint(*ret, members[i].address, &fault);
    return complain_of(rv, &fault);
}

/* --- telling ------------------------------------------------------------------------------- */

static void committee_print_view(const struct committee_input *in, const struct view *v,
                                 const char *lines)
{
    const struct health *h = &v->health;
    const json_t *c = v->component, *m;
    size_t i;

    if (in->json) {
        json_t *o = json_pack("{s:s, s:I, s:b, s:O, s:O, s:s, s:O}", "component",
                              text_at(c, "component"), "epoch", (json_int_t)number_of(c, "epoch"),
                              "settled", flag_at(c, "settled"), "leader",
                              json_object_get(c, "leader"), "roster", json_object_get(c, "roster"),
                              "why", text_at(c, "why"), "members", json_object_get(c, "members"));

        json_object_set_new(o, "healthy", json_boolean(h->verdict.why[0] == '\0'));
        json_object_set_new(o, "retired", json_boolean(committee_is_retired(v)));
        if (v->recovery != NULL)
            json_object_set(o, "recovery", v->recovery);
        if (json_object_get(c, "trust") != NULL)
            json_object_set(o, "trust", json_object_get(c, "trust"));
        if (lines[0] != '\0')
            json_object_set_new(o, "file_lines", json_string(lines));
        json_object_set_new(o, "voting", json_integer(h->verdict.voting));
        json_object_set_new(o, "problems", json_string(h->verdict.why));
        if (in->trace)
            json_object_set(o, "trace", v->course);
        print_json(o);
        return;
    }
    printf("%s: epoch %lld, ", text_at(c, "component"), number_of(c, "epoch"));
    if (committee_is_retired(v))
        printf("retired; %u of %u members vote\n", h->verdict.voting, h->n);
    else if (h->verdict.why[0] == '\0')
        printf("every member votes\n");
    else
        printf("not healthy: %u of %u members vote; %s\n", h->verdict.voting, h->n, h->verdict.why);
    if (text_at(c, "why")[0] != '\0')
        printf("  %.16s says: %s\n", h->best->address.p, text_at(c, "why"));
    json_array_foreach(json_object_get(c, "members"), i, m) committee_print_member(h, m);
    if (h->n <= 2)
        printf("  a committee of %u cannot spare a member: it stops while one is away\n", h->n);
    else if (h->verdict.why[0] == '\0' && !committee_is_retired(v))
        printf("  it can spare any one member\n");
    if (in->trace)
        committee_print_course(v->course);
    if (owners_trust(c).rule != MK_TRUST_ALL)
        owners_print_trust("  ", c);
    if (lines[0] != '\0')
        printf("put these lines beside its `committee` in every file, the writers' first:\n%s",
               lines);
}

static int committee_print_message(const struct committee_input *in, const struct component *c,
                                   const struct view *v)
{
    struct mk_peer peers[2 * MK_ROSTER_MAX];
    struct mk_buf message = {0};
    struct mk_roster next;
    int status = committee_next_roster(in, c, v, &next, peers);

    if (status != 0)
        return status;
    mk_trust_proposal_message(&message, &next, in->takes);
    return signing_print(&in->signing, &message, in->json);
}

static int committee_act(struct committee_input *in, struct agent *a, const struct component *c,
                         struct view *v, uint64_t deadline)
{
    const struct mk_trust stated = owners_trust(v->component);
    const bool trusts = c->reference.trust.rule != MK_TRUST_ALL || stated.rule != MK_TRUST_ALL;
    struct mk_network *asker = NULL;
    int status = in->takes != MK_TRUST_ALL ? owners_can_take(v->component, in->takes) : 0;

    if (status != 0)
        return status;
    if (in->takes == stated.rule) /* it is done already, or not asked for */
        in->takes = MK_TRUST_ALL;
    if (in->recover && !trusts &&
        (in->signing.message || (in->accept_loss && in->signing.by.n_keys != 1)))
        return complain(STATUS_USAGE,
                        "without a trust, --recover takes the operator's --key alone");
    if (in->signing.message && !in->recover)
        return committee_print_message(in, c, v);
    if (in->check || in->transfer || (in->accept_loss && !trusts))
        status = committee_open_asker(in, a, v, &in->signing.keys[0], &asker);
    if (status != 0)
        return status;
    if (in->check)
        status = check_states(
            &(struct checking){a, v->survey, asker, &c->reference, &v->health, in->json, deadline},
            v->address);
    else if (in->recover)
        status = recover_run(&(struct recovering){a, asker, &c->reference, &v->health, &in->signing,
                                                  trusts, in->accept_loss, in->json, deadline},
                             &v->recovery);
    else if (in->transfer || committee_changes_roster(in))
        status = committee_request(a, asker, c, v, in, deadline);
    mk_network_close(asker);
    return status;
}

/* A change that is done has succeeded, even if another member is away. */
static int committee_report(const struct committee_input *in, struct agent *a,
                            const struct component *c, struct view *v, uint64_t deadline)
{
    struct mk_buf lines = {0};
    bool changed = in->transfer || committee_changes_roster(in);
    bool acted = changed || in->recover;
    bool patient = acted || (in->wait && !committee_is_retired(v));
    bool healthy =
        committee_healthy(a, c, v, patient, in->wait ? deadline : deadline_in(v->look_ms));

    if (v->component == NULL)
        return complain(STATUS_TIMEOUT,
                        "no member answers any more; check the nodes with `coalition status`");
    committee_print_view(in, v, owners_missing_lines(&lines, v->component, &c->reference));
    mk_buf_done(&lines);
    if (committee_is_retired(v) && !acted && in->has_successor)
        return STATUS_DONE;
    if (committee_is_retired(v) && !acted)
        return complain(
            STATUS_CHECK,
            "%s is retired: give the file that replaced %s, or choose another --component",
            in->component, in->file);
    if (healthy || (changed && !in->wait))
        return STATUS_DONE;
    if (in->wait)
        return complain(STATUS_TIMEOUT, "%s is not healthy within %u ms: stop no further member",
                        in->component, in->timeout_ms);
    return complain(STATUS_CHECK, "%s is not healthy: stop no further member", in->component);
}

/* Members that are only starting get the whole time-out, where one was asked for. */
static int committee_reach(const struct committee_input *in, struct agent *a,
                           const struct component *c, struct view *v, uint64_t deadline)
{
    uint64_t until = in->wait || in->timeout_given ? deadline : deadline_in(FIRST_LOOK_MS);

    while (!committee_survey(c, v, left_until(until))) {
        if (left_until(until) <= 1)
            return complain(STATUS_TIMEOUT, "no member of %s answers; %s", in->component,
                            agent_silence_advice(a));
        agent_pause(a, AGAIN_MS);
    }
    if (v->look_ms > LOOK_MS && v->health.verdict.voting < v->health.n &&
        !committee_survey(c, v, left_until(deadline)))
        return complain(STATUS_TIMEOUT, "no member of %s answers any more", in->component);
    return 0;
}

static int committee_await_step_down(const struct committee_input *in, struct agent *a,
                                     const struct component *c, struct view *v, uint64_t deadline)
{
    int status = 0;

    while (status == 0 && recover_is_premature(&v->health) && left_until(deadline) > v->look_ms) {
        agent_pause(a, AGAIN_MS);
        status = committee_reach(in, a, c, v, deadline);
    }
    return status;
}

static int committee_run(struct committee_input *in, struct agent *a, struct component c,
                         uint64_t deadline)
{
    struct view v = {.look_ms = LOOK_MS};
    char hex[MK_ID_HEX];
    int status;

    if (c.reference.n_addresses == 0)
        return complain(STATUS_USAGE, "%s: %s states no committee; " ADVICE_FILE, in->file,
                        in->component);
    for (unsigned i = 0; i < in->n_add; i++)
        if (agent_excludes(&c, &in->add[i]))
            return complain(STATUS_CHECK,
                            "the ACL of %s does not list %.16s, so it could never vote; add a "
                            "listed peer, or change the ACL with `coalition rotate`",
                            in->component, mk_peer_hex(&in->add[i], hex));
    if (in->force)
        return removal_run(&(struct removal){a,
                                             &c.reference,
                                             &in->signing.keys[0],
                                             in->remove,
                                             in->n_remove,
                                             {in->add, in->n_add},
                                             in->order,
                                             in->yes,
                                             in->json,
                                             in->timeout_ms});
    v.survey = mk_survey_new(a->net);
    mk_survey_add(v.survey, &c.reference);
    status = committee_reach(in, a, &c, &v, deadline);
    if (status == 0 && in->recover && !in->accept_loss)
        status = committee_await_step_down(in, a, &c, &v, deadline);
    if (status == 0 && in->to != NULL)
        status = committee_find_member(&in->leader, &v, in->to);
    for (unsigned i = 0; status == 0 && i < in->n_remove; i++)
        status = committee_find_member(&in->leaving[i], &v, in->remove[i]);
    if (status == 0)
        status = committee_act(in, a, &c, &v, deadline);
    if (status == 0 && !in->check && !in->signing.message)
        status = committee_report(in, a, &c, &v, deadline);
    committee_view_done(&v);
    mk_survey_free(v.survey);
    json_decref(v.recovery);
    return status;
}

/** The committee of --component, or each one that the file states or the node runs. */
static int committee_run_chosen(struct committee_input *in, struct examined *e)
{
    uint64_t deadline = deadline_in(in->timeout_ms);
    struct examined_committee named;
    size_t n = 0;
    int status = 0;

    if (in->component != NULL) {
        status = examined_find(e, in->component, &named);
        return status != 0 ? status : committee_run(in, named.agent, named.component, deadline);
    }
    for (size_t i = 0; i < e->n; i++)
        n += !e->v[i].ended;
    if (n > 1 && (in->transfer || in->check || in->recover || committee_changes_roster(in)))
        return complain(STATUS_USAGE, "--component is missing: name the committee to act on");
    for (size_t i = 0; i < e->n && status != STATUS_TIMEOUT; i++) {
        const struct examined_committee *c = &e->v[i];
        const struct mk_reference *r = &c->component.reference;
        int verdict;

        if (c->ended && !in->json && !in->signing.message)
            printf("%s@%.16s: retired by a rotation\n", r->label.p, MK_HEX(&r->deployment));
        if (c->ended || r->n_addresses == 0)
            continue;
        in->component = mk_arena_str(&c->agent->arena, r->label).p;
        in->has_successor = c->has_successor;
        verdict = committee_run(in, c->agent, c->component, deadline);
        status = verdict != 0 ? verdict : status;
    }
    if (in->component == NULL)
        return complain(STATUS_USAGE, "%s states no committee; " ADVICE_FILE, in->file);
    return status;
}

int cmd_committee(int argc, char **argv)
{
    struct committee_input in = {0};
    struct examined e;
    int status;

    committee_parse(&in, argc, argv);
    status = signing_load(&in.signing);
    if (status == 0 && in.n_remove > 0 && !in.force && !in.signing.message)
        status = confirm(in.yes, "This removes %u of the members of %s.", in.n_remove, in.file);
    if (status == 0) {
        status = examined_open(&e, in.file, NULL, 0);
        if (status == 0)
            status = committee_run_chosen(&in, &e);
        examined_close(&e);
    }
    signing_done(&in.signing);
    return status;
}
