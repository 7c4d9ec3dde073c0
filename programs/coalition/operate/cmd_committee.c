/* cmd_committee.c - `coalition committee FILE --component C`: reads the options, and chooses the
 * committees to show (committee_show.c) or to change (committee_change.c). */
#include "cli/commands.h"
#include "committee.h"
#include "host_names.h"
#include "confirm.h"
#include "examined.h"
#include "may_stop.h"
#include "node_address.h"
#include "removal.h"

#include <internal/following.h>
#include <mosaik/reference.h>
#include <stdio.h>
#include <string.h>

#define WAIT_CHECK_MS 10000u
#define LIST_OPTIONS 5
#define ADVICE_FILE "give the file that its members run, or the directory of `coalition up`"

/** Call it once the files are open, since they may name the host. */
static void committee_read_newcomer(struct mk_peer *ret, const char *word)
{
    const struct coa_contact *named = host_named(word);
    struct coa_contact contact;

    if (named != NULL)
        *ret = named->peer;
    else if (coa_contact_parse(&contact, mk_str_of(word), NULL) == 0)
        *ret = contact.peer;
    else if (mk_peer_unhex(ret, (struct mk_str){word, strcspn(word, "@")}) != 0)
        wrong_usage("\"%s\" is not a peer id: expected all 64 hex digits, a contact, or the name "
                    "of a host that FILE knows",
                    word);
}

/* A peer id, or the start of one as `status` and the log print it; an address may follow. */
static bool committee_is_peer(const char *word)
{
    size_t n = strspn(word, "0123456789abcdefABCDEF");

    return n >= PEER_PREFIX_MIN && n < MK_ID_HEX && n == strcspn(word, "@");
}

/** Replaces a host's name, or a contact that has one, with the address. Call it once the files are
 * open. */
static void committee_resolve_peer(const char **io_word, struct mk_arena *arena)
{
    const struct coa_contact *named = *io_word != NULL ? host_named(*io_word) : NULL;
    struct coa_contact contact;

    if (named != NULL)
        *io_word = mk_arena_str(arena, named->address).p;
    else if (*io_word != NULL && coa_contact_parse(&contact, mk_str_of(*io_word), NULL) == 0)
        *io_word = contact.address.p;
    else if (*io_word != NULL && !committee_is_peer(*io_word))
        wrong_usage("\"%s\" is not a peer id: expected %u to 64 hex digits, or the name of a host",
                    *io_word, PEER_PREFIX_MIN);
}

static void committee_check_input(const struct committee_input *in)
{
    const struct signing *s = &in->signing;
    bool roster = committee_changes_roster(in);

    if (in->may_stop && (roster || in->transfer || in->check || in->recover || in->trace ||
                         in->force || in->component != NULL || signing_given(s)))
        wrong_usage("--may-stop covers all of a node's committees, and takes only --wait, "
                    "--timeout and --json");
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
        wrong_usage("--accept-loss needs --recover and, with trust = \"majority\", a --signature "
                    "from each of a quorum of the owners, who make it with --recover --message and "
                    "their member's --key; otherwise the operator's --key");
}

static void committee_parse(struct committee_input *in, int argc, char **argv)
{
    const bool lists = strcmp(commands_current()->name, "committee list") == 0;
    const char *quorum = NULL;
    bool trust = false;
    struct cli_option options[] = {
        {"component", 'c', "C",
         "A module's kind, or an organism's role or name (default: show all)",
         .text = &in->component},
        {"may-stop", 0, NULL,
         "FILE is your node's directory: say whether its committees continue without it",
         .given = &in->may_stop},
        {"wait", 'w', NULL,
         "Wait until every member answers, votes and has caught up; with --may-stop, until it may",
         .given = &in->wait},
        {"trace", 'T', NULL, "Also print when each member saw each step of the last changes",
         .given = &in->trace},
        {"timeout", 't', "S", "How long to wait (default: 60s; with --check: 10s)",
         .given = &in->timeout_given, .ms = &in->timeout_ms},
        /* Those that follow are not options of `committee list`. */
        [LIST_OPTIONS] = {"add", 'a', "PEER",
                          "Add this peer to the roster; its node must be running",
                          .text = in->adding, .count = &in->n_add, .max = MK_ROSTER_MAX},
        {"remove", 'r', "PEER", "Remove this member from the roster", .text = in->remove,
         .count = &in->n_remove, .max = MK_ROSTER_MAX},
        {"cancel", 0, NULL, "Cancel a roster change whose new members are still catching up",
         .given = &in->cancel},
        {"trust", 0, NULL,
         "Switch to trust = \"majority\" permanently, and print the lines to add to your files",
         .given = &trust},
        {"quorum", 0, "Q",
         "With --trust: how many must sign, `two-thirds` or `majority` (default: two-thirds where "
         "that tolerates more dishonest members)",
         .text = &quorum},
        {"force", 0, NULL,
         "With trust = \"majority\", change the roster through your own member; a quorum of owners "
         "must "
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
        {"accept-loss", 'A', NULL,
         "With --recover: perform the recovery, signed by the operator or, with trust = "
         "\"majority\", by a quorum of the owners",
         .given = &in->accept_loss},
        OPTION_SIGNING_KEY(
            &in->signing,
            "The operator's key. A roster change also accepts the keys of a majority, one --key "
            "each; with trust = \"majority\" it needs those of a quorum"),
        OPTION_SIGNATURE(&in->signing),
        OPTION_MESSAGE(&in->signing),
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

    if (lists)
        options[LIST_OPTIONS] = (struct cli_option){};
    parse_command(&w, &syntax, argc, argv);
    if (strcmp(w.v[0], "list") != 0 || trust || committee_changes_roster(in) || in->transfer ||
        in->check || in->recover)
        expect_words(&w, 1, 1, "FILE");
    in->file = w.v[w.n - 1];
    in->json = w.json;
    in->keeps_majority = quorum != NULL && strcmp(quorum, "majority") == 0;
    if (quorum != NULL && (!trust || (!in->keeps_majority && strcmp(quorum, "two-thirds") != 0)))
        wrong_usage("--quorum goes with --trust, and must be two-thirds or majority");
    if (trust)
        in->takes = quorum != NULL && !in->keeps_majority ? MK_TRUST_TWO_THIRDS : MK_TRUST_MAJORITY;
    in->wait |= in->recover;
    if (!in->timeout_given)
        in->timeout_ms = in->check ? WAIT_CHECK_MS : COMMITTEE_WAIT_MS;
    committee_check_input(in);
}

static int committee_run(struct committee_input *in, struct agent *a, struct component c,
                         uint64_t deadline)
{
    struct committee_view v = {.look_ms = COMMITTEE_LOOK_MS};
    int status;

    if (c.reference.n_addresses == 0)
        return complain(STATUS_USAGE, "%s: %s states no committee; " ADVICE_FILE, in->file,
                        in->component);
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
    mk_survey_follow(v.survey, in->follows ? MK_FOLLOW_IF_GONE : MK_FOLLOW_NEVER);
    mk_survey_add(v.survey, &c.reference);
    if (!in->transfer && !in->check && !in->recover && !committee_changes_roster(in))
        health_probe(v.survey, left_until(deadline));
    status = committee_reach(in, a, &c, &v, deadline);
    if (mk_survey_moved(v.survey, 0, &c.reference))
        mk_reference_copy(&c.reference, (struct mk_reference[]){c.reference}, &a->arena);
    if (status == 0)
        status = committee_change(in, a, &c, &v, deadline);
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
    int status = 0;

    in->follows = examined_may_be_old(e);
    committee_resolve_peer(&in->to, &e->node.generations.arena);
    for (unsigned i = 0; i < in->n_add; i++)
        committee_read_newcomer(&in->add[i], in->adding[i]);
    for (unsigned i = 0; i < in->n_remove; i++)
        committee_resolve_peer(&in->remove[i], &e->node.generations.arena);
    if (in->component != NULL) {
        status = examined_find(e, in->component, &named);
        in->node = status == 0 && !named.has_successor ? &e->node : NULL;
        return status != 0 ? status : committee_run(in, named.agent, named.component, deadline);
    }
    if (e->n > 1 && (in->transfer || in->check || in->recover || committee_changes_roster(in)))
        return complain(STATUS_USAGE, "--component is missing: name the committee to act on");
    for (size_t i = 0; i < e->n && status != STATUS_TIMEOUT; i++) {
        const struct examined_committee *c = &e->v[i];
        const struct mk_reference *r = &c->component.reference;
        int verdict;

        if (r->n_addresses == 0)
            continue;
        in->component = mk_arena_str(&c->agent->arena, r->label).p;
        in->has_successor = c->has_successor;
        in->node = c->has_successor ? NULL : &e->node;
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
    if (!in.transfer && !in.accept_loss && !in.force && !committee_changes_roster(&in))
        complain_at_stage(WRITE_UNSENT);
    if (in.may_stop)
        return may_stop_command(in.file, in.wait, in.timeout_ms, in.json);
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
