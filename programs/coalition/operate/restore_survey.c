/* restore_survey.c - may an old log come back? (backup.h)
 *
 * Only if every other member of its roster answers and has no log. Its old Raft id is then alone,
 * so it elects nobody until a recovery. Two members cannot both pass this test: each
 * needs the other running without a log, and is itself stopped. */
#include "backup.h"

#include "rotation/release.h"

#include <internal/peer_status.h>
#include <mosaik/node.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#include <string.h>

#define SELF_PART 10u /* the node itself should not answer, so it gets this part of the timeout */

/** What is known of one member's log. */
enum finding { FOUND_BLANK, FOUND_UNKNOWN, FOUND_LOG };

/** Puts the status of each other node that answers into `said`, by its peer. */
static void survey_ask(struct mk_network *net, const struct backup_node *n, uint32_t timeout_ms,
                       json_t *said)
{
    struct mk_status_answer *v = mk_alloc((json_object_size(n->addresses) + 1) * sizeof *v);
    const char **peers = mk_alloc((json_object_size(n->addresses) + 1) * sizeof *peers), *peer;
    size_t asked = 0;
    json_t *address;

    json_object_foreach(n->addresses, peer, address)
    {
        peers[asked] = peer;
        v[asked].address = mk_str_of(json_string_value(address));
        asked += strcmp(peer, MK_HEX(&n->peer)) != 0;
    }
    mk_node_ask_all(net, v, asked, timeout_ms);
    for (size_t i = 0; i < asked; i++) {
        if (v[i].status == 0)
            json_object_set_new(said, peers[i],
                                json_loadb((const char *)v[i].json.p, v[i].json.n, 0, NULL));
        mk_buf_done(&v[i].json);
    }
    mk_free(peers);
    mk_free(v);
}

/* A member that failed or is catching up has no vote, but may have newer entries than the backup.
 */
static bool survey_is_blank(const struct mk_component_status *c)
{
    return c->lacks_log && c->last == 0 && c->state != MK_REPORTED_FAILED;
}

/** node: its status, or NULL. named: our node file names the deployment. */
static enum finding survey_judge_node(const struct mk_peer_status *node,
                                      const struct mk_roster *ours, bool named,
                                      const char **ret_why)
{
    bool all_blank = node != NULL;
    bool carried = false;
    const struct mk_component_status *c;

    for (size_t i = 0; (c = mk_peer_component_at(node, i)) != NULL; i++) {
        all_blank &= survey_is_blank(c);
        carried |= mk_component_is_carried_from(c, &ours->deployment);
        if (!mk_id_eq(&c->deployment, &ours->deployment))
            continue;
        if (c->has_log)
            return FOUND_LOG;
        if (survey_is_blank(c) && c->epoch <= ours->epoch)
            return FOUND_BLANK;
        *ret_why = "has entries or a newer roster; see its `coalition status`";
        return FOUND_UNKNOWN;
    }
    if (carried) /* it has freed its copy, and the successor has the state */
        return FOUND_LOG;
    /* A driver starts some deployments, such as a signer's, only once another log is back. */
    if (all_blank && !named)
        return FOUND_BLANK;
    *ret_why = node != NULL ? "does not run it, and may still have its log"
                            : "does not answer, and may still have its log: restore and start all "
                              "other members first, and put a new address into `peers`";
    return FOUND_UNKNOWN;
}

static enum finding survey_member(const json_t *node, const struct mk_roster *ours, bool named,
                                  const char **ret_why)
{
    struct mk_peer_status *status = mk_peer_status_of(node);
    const enum finding found = survey_judge_node(status, ours, named, ret_why);

    mk_peer_status_free(status);
    return found;
}

/* Any node counts, because it may have joined the committee after the backup. */
static bool survey_anybody_has_log(json_t *said, const struct mk_roster *roster)
{
    const char *peer, *why;
    json_t *node;

    json_object_foreach(said, peer, node)
    {
        if (survey_member(node, roster, true, &why) == FOUND_LOG)
            return true;
    }
    return false;
}

static int survey_judge(const struct backup_node *n, json_t *said, const struct mk_roster *roster,
                        bool *ret_lost)
{
    char hex[MK_ID_HEX];
    const json_t *named = json_object_get(n->components, mk_id_hex(&roster->deployment, hex));
    const struct mk_peer *doubtful = NULL;
    const char *why = "";

    *ret_lost = false;
    if (!mk_roster_has(roster, &n->peer) || survey_anybody_has_log(said, roster))
        return 0;
    for (const struct mk_peer *p = roster->peers.v; p < roster->peers.v + roster->peers.n; p++) {
        enum finding found = FOUND_BLANK;

        if (!mk_peer_eq(p, &n->peer))
            found = survey_member(json_object_get(said, mk_peer_hex(p, hex)), roster, named != NULL,
                                  &why);
        if (found == FOUND_UNKNOWN)
            doubtful = p;
    }
    *ret_lost = doubtful == NULL;
    /* Members drop a retired deployment when they like, and nothing waits for its log. */
    if (doubtful == NULL || named == NULL || flag_at(named, "retired"))
        return 0;
    mk_peer_hex(doubtful, hex);
    return complain(json_object_get(said, hex) == NULL ? STATUS_TIMEOUT : STATUS_CHECK,
                    "%s: member %.16s %s", text_at(named, "name"), hex, why);
}

static int survey_self(struct mk_network *net, const struct backup_node *n, uint32_t timeout_ms)
{
    char self[MK_ID_HEX];
    const char *address = text_at(n->addresses, mk_peer_hex(&n->peer, self));
    struct mk_buf answer = {0};
    struct mk_fault ignored;
    int rv = mk_node_ask_status(net, mk_str_of(address), timeout_ms / SELF_PART, &answer, &ignored);

    mk_buf_done(&answer);
    return rv != 0 ? 0
                   : complain(STATUS_CHECK, "this node still runs as %s; stop it first", address);
}

/* The others copy the first log that comes back, so a newer backup is hard to use afterwards. */
static int survey_newer_backups(json_t *said, const struct mk_id *deployment, uint64_t time_ms,
                                bool insists)
{
    const char *peer, *newest = NULL;
    char date[MK_DATE_TEXT];
    json_t *node;

    json_object_foreach(said, peer, node)
    {
        struct mk_peer_status *status = mk_peer_status_of(node);
        const struct mk_component_status *c = mk_peer_component(status, deployment);

        if (c != NULL && c->remains.backup_ms > time_ms) {
            time_ms = c->remains.backup_ms;
            newest = peer;
        }
        mk_peer_status_free(status);
    }
    if (newest == NULL)
        return 0;
    return complain(insists ? STATUS_CHECK : STATUS_DONE, "%s%.16s reports a newer backup, of %s%s",
                    insists ? "" : "warning: ", newest, mk_date_text(time_ms / 1000, date),
                    insists
                        ? ". Let that owner use it; your node must run meanwhile, restored without "
                          "--accept-loss. To keep your older data instead, leave out --start"
                        : "");
}

int restore_survey(const struct backup_node *n, struct mk_stored_logs logs, uint32_t timeout_ms,
                   uint64_t time_ms, bool wants_newest, bool *ret_lost)
{
    struct mk_fault fault = {{0}};
    struct mk_network *net = NULL;
    struct mk_env *loop = NULL;
    json_t *said = json_object();
    int status, rv = mk_loop_open(&loop, NULL, &fault);

    if (rv == 0)
        rv = mk_network_open(loop, &net, &(struct mk_network_options){0}, &fault);
    status = rv == 0 ? survey_self(net, n, timeout_ms) : complain_of(rv, &fault);
    if (status == 0)
        survey_ask(net, n, timeout_ms, said);
    for (size_t i = 0; status == 0 && i < logs.n; i++)
        status = survey_judge(n, said, &logs.v[i].roster, &ret_lost[i]);
    for (size_t i = 0; status == 0 && i < logs.n; i++) {
        if (!ret_lost[i])
            continue;
        status = survey_newer_backups(said, &logs.v[i].roster.deployment, time_ms, wants_newest);
        break; /* a backup has one time for all its logs */
    }
    json_decref(said);
    mk_network_close(net);
    mk_loop_free(loop);
    return status;
}
