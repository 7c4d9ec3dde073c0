/* join.c - using an invitation, by `agent join` or `society host`.
 *
 * The key is on disk before the secret is spent on it, and the issuer takes the same secret from
 * the same key again. So a join that broke off anywhere can be repeated. */
#include "credentials/credentials.h"
#include "gateway/door.h"
#include "gateway/directory/mandate.h"
#include "gateway/directory/mandate_edit.h"
#include "gateway/directory/proxy.h"
#include "gateway/directory/queue_files.h"
#include "gateway/directory/roots.h"
#include "fork.h"
#include "internal.h"
#include "join_mandate.h"
#include "lookup.h"
#include "prompt.h"

#include <internal/output.h>
#include <internal/roots.h>
#include <mosaik/gitignore.h>
#include <mosaik/cause.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXPECT_DIGITS_MIN 16u
#define VARIABLE "COALITION_INVITATION"
#define PASTED_MIN 128u /* characters; a longer argument that names no file may hold a secret */

struct joining {
    struct coa_tool *t;
    const char *path;
    struct society_invitation invitation;
    struct society_form form; /* as it was sent */
    uint32_t lease_s;         /* of a reusable invitation */
    uint32_t uses;            /* that it had left */
    bool replaces_key;
    struct membership m;
    struct membership inviter; /* of an owner's own agent */
    struct society_place place;
    struct mk_key key;
    bool has_key;
    struct society_mandate mandate;
    uint32_t timeout_ms;
    struct membership_call call;
};

static const char *join_file(const struct joining *j, const char *name)
{
    return mk_files_join(&j->t->arena, j->m.folder, mk_str_of(name));
}

static bool join_has(const struct joining *j, const char *name)
{
    return door_path_exists(join_file(j, name));
}

static const char *join_key_name(const struct joining *j)
{
    return j->invitation.host ? "node.key" : "peer.key";
}

static struct mk_str join_society(const struct membership *m)
{
    return m->charter->coalition.config.instance_name;
}

/* --- before anything is written --------------------------------------------------------------- */

static int join_refused(const struct joining *j);
static int join_explain(struct joining *j, int rv);

/* Afterwards j->path is safe to show. */
static int join_read_text(struct joining *j, struct mk_bytes *ret)
{
    const char *text = j->path;

    if (text == NULL) {
        text = getenv(VARIABLE); /* tidy: ok, a command's input */
        j->path = VARIABLE;
    } else if (!door_path_exists(text) &&
               (strstr(text, "COALITION-INVITATION") != NULL || strlen(text) >= PASTED_MIN)) {
        j->path = "the argument";
    } else {
        return coa_tool_read(j->t, j->path, false, ret);
    }
    if (text == NULL)
        return coa_tool_misuse(j->t, "INVITATION is missing; give a file, or set " VARIABLE);
    *ret = mk_str_bytes(mk_str_of(text));
    return 0;
}

static int join_look_up(struct joining *j)
{
    const int rv = society_line_look_up(&j->call, &j->m, &j->form.u.line, j->timeout_ms);
    const struct membership_record *x = j->call.records.v;
    char date[MK_DATE_TEXT];

    if (rv == MK_ENOTFOUND) {
        j->call.answer.status = (struct membership_status){membership_standing_Unknown};
        return join_refused(j);
    }
    if (rv != 0)
        return join_explain(j, rv);
    j->invitation.mandate = mk_arena_str(&j->t->arena, x->mandate);
    j->invitation.until_s = x->until_s;
    j->lease_s = x->lease_s;
    j->uses = x->uses;
    j->replaces_key = !mk_id_eq(&x->id, &x->identity);
    if (x->lease_s != 0 && x->until_s != 0 &&
        x->until_s <= society_now_s(j->t->loop) + MEMBERSHIP_NOTICE_S)
        coa_tool_note(j->t,
                      "warning: the invitation lasts only until %s; `coalition society invite DIR "
                      "--name %.*s --extend` extends it",
                      mk_date_text(x->until_s, date), SOCIETY_STR(j->invitation.name));
    return 0;
}

static int join_read_invitation(struct joining *j, bool host)
{
    struct coa_tool *t = j->t;
    struct society_invitation *x = &j->invitation;
    struct mk_fault fault;
    const struct society_line *line = &j->form.u.line;
    struct mk_bytes text = {0};
    int rv, status;

    if (coa_tool_has(t, "--name") || coa_tool_has(t, "--new-key"))
        return coa_tool_misuse(t, "--name and --new-key go with a society directory or an agent "
                                  "directory; an invitation has a name");
    status = join_read_text(j, &text);
    if (status != 0)
        return status;
    rv = society_invitation_read(&j->form, text, &t->arena, &fault);
    if (rv == 0)
        *x = j->form.tag == society_form_Long
                 ? j->form.u.whole
                 : (struct society_invitation){line->name, line->host, line->expires_s,
                                               .secret = line->secret};
    if (rv == 0 && door_path_exists(j->path))
        mk_gitignore_path(j->path);
    if (rv == 0 && x->host != host)
        rv = mk_fault(&fault, MK_EINVALID, "it %s; use it with `coalition %s`",
                      host ? "invites an agent" : "invites a host",
                      host ? "agent join" : "society host");
    if (rv == 0 && j->form.tag == society_form_Line)
        status = join_look_up(j);
    else if (rv == 0)
        rv = membership_charter_parse(&j->m.charter, &x->files, &fault);
    if (status != 0)
        return status;
    if (rv == 0 && !host)
        rv = society_mandate_review(&j->mandate, j->invitation.mandate, &fault);
    return rv != 0 ? coa_tool_error_from(t, rv, &fault, "%s: %s", j->path, fault.text) : 0;
}

/* The founder's own agent reaches the host as the machine itself does, since a NAT may not hairpin.
 */
static int join_read_own(struct joining *j)
{
    struct mk_fault fault;
    int status = coa_tool_has(j->t, "--name")
                     ? society_name(j->t, &j->invitation.name, "--name")
                     : coa_tool_misuse(j->t, "--name is missing: what is your own agent called?");

    if (status == 0)
        status = society_open(j->t, &j->inviter, j->path);
    if (status == 0)
        status =
            coa_tool_fail(j->t, door_proxy_and_roots_recall(j->t->loop, j->path, &fault), &fault);
    if (status != 0)
        return status;
    j->m.state.nearby = j->inviter.state.nearby;
    if (j->inviter.issuer.roster.epoch > 1)
        j->m.pin = mk_roster_id(&j->inviter.issuer.roster);
    return coa_tool_fail(
        j->t, membership_charter_parse(&j->m.charter, &j->inviter.charter->files, &fault), &fault);
}

int society_check_expected(struct coa_tool *t, const struct membership_charter *c,
                           const char *source)
{
    const char *expected = coa_tool_word(t, "--expect", 0);
    char hex[MK_ID_HEX];

    mk_id_hex(&c->ids.coalition_id, hex);
    if (expected != NULL && strlen(expected) < EXPECT_DIGITS_MIN)
        return coa_tool_misuse(t, "--expect: give %u digits or more", EXPECT_DIGITS_MIN);
    if (expected != NULL && strncasecmp(hex, expected, strlen(expected)) != 0)
        return coa_tool_error(
            t, MK_EIDENTITY, "%s is for the fingerprint %s, not for the expected one", source, hex);
    return 0;
}

static int join_choose_key(struct joining *j)
{
    struct coa_tool *t = j->t;
    const char *kept = j->invitation.host ? NULL : coa_tool_word(t, "--keep-key", 0);
    const char *path = j->has_key ? join_file(j, join_key_name(j)) : kept;
    struct mk_key named = {0};
    struct mk_fault fault;
    int rv = 0;

    if (path != NULL)
        rv = credentials_key_read(t->loop, &j->key, path, &fault);
    else
        credentials_key_draw(t->loop, &j->key);
    if (rv == 0 && kept != NULL)
        rv = credentials_key_read(t->loop, &named, kept, &fault);
    if (rv == 0 && kept != NULL && !mk_peer_eq(&named.peer, &j->key.peer))
        rv = mk_fault(&fault, MK_EEXISTS, "%s has another key; name a new directory with -o",
                      j->m.folder);
    mk_key_done(&named);
    return coa_tool_fail(t, rv, &fault);
}

/* The folder may be new, one of `agent new`, or one of this society. */
static int join_check_folder(struct joining *j)
{
    struct coa_tool *t = j->t;
    struct membership_charter *present = NULL;
    json_t *inside = door_folder_list(j->m.folder);
    bool fits = json_array_size(inside) == 0;
    struct mk_fault fault;

    json_decref(inside);
    if (door_folder_check_user(j->m.folder, &fault) != 0)
        return coa_tool_fail(t, MK_EREFUSED, &fault);
    j->has_key = join_has(j, join_key_name(j)) && (j->invitation.host || join_has(j, "agent.toml"));
    if (j->has_key && !join_has(j, MEMBERSHIP_COALITION))
        fits = !join_has(j, "node.toml");
    else if (j->has_key && !society_is_founder(t, j->m.folder) &&
             membership_charter_read(&present, t->loop, j->m.folder, NULL) == 0)
        fits = mk_id_eq(&present->ids.coalition_id, &j->m.charter->ids.coalition_id);
    if (fits && present != NULL) { /* it may know more hosts, and a higher trust */
        society_learn_contacts(&present, j->m.charter->coalition.peers, NULL);
        membership_charter_free(j->m.charter);
        j->m.charter = present;
        if (membership_json_read(t->loop, &j->m.issuer, &membership_issuer_type,
                                 join_file(j, MEMBERSHIP_ROSTER), &t->arena, NULL) != 0)
            j->m.issuer = (struct membership_issuer){0};
    } else {
        membership_charter_free(present);
    }
    if (!fits)
        return coa_tool_error(t, MK_EEXISTS,
                              "%s is in use for something else; name a new directory with -o",
                              j->m.folder);
    return join_choose_key(j);
}

/* --- asking ----------------------------------------------------------------------------------- */

static int join_refused(const struct joining *j)
{
    const struct membership_status *s = &j->call.answer.status;
    const char *what = "is not known to its issuer", *next = "ask for a new one";
    char date[MK_DATE_TEXT];

    switch (s->standing) {
    case membership_standing_Member:
        return 0;
    default:
        break;
    case membership_standing_Used:
        what = "was used";
        next = "if that was you, repeat the command with the same -o; if not, ask an admin to "
               "remove that member and to invite you again";
        break;
    case membership_standing_Removed:
        what = "is spent: its member was removed";
        break;
    case membership_standing_Left:
        what = "is spent: its member left";
        break;
    case membership_standing_Ended:
        what = "is spent: its membership ended";
        break;
    case membership_standing_Expired:
        what = "expired";
        break;
    case membership_standing_Withdrawn:
        what = "was withdrawn, or replaced by a newer one,";
        break;
    case membership_standing_Altered:
        what = "was altered after it was written";
        next = "ask for a new one, by another way";
        break;
    case membership_standing_Twice:
        what = "cannot be used for this directory, which joined with another one";
        next = "name a new directory with -o";
        break;
    }
    if (j->lease_s != 0 && s->standing == membership_standing_Used)
        next = "it has reached its limit of uses, so ask for a new one";
    else if (j->lease_s != 0 && s->standing <= membership_standing_Ended && j->has_key)
        return coa_tool_error(
            j->t, MK_EREFUSED,
            "%s belongs to a job that has ended; delete it, or name a new directory with -o",
            j->m.folder);
    return coa_tool_error(j->t, MK_EREFUSED, "%s: the invitation %s%s%s; %s", j->path, what,
                          s->since_s != 0 ? " at " : "",
                          s->since_s != 0 ? mk_date_text(s->since_s, date) : "", next);
}

static int join_explain(struct joining *j, int rv)
{
    const char *why = strchr(j->call.fault.text, ':');

    if (rv != MK_EUNREACHABLE && rv != MK_ENOMAJORITY)
        return coa_tool_fail(j->t, rv, &j->call.fault);
    if (j->invitation.expires_s != 0 && society_now_s(j->t->loop) >= j->invitation.expires_s &&
        !j->has_key) {
        j->call.answer.status =
            (struct membership_status){membership_standing_Expired, j->invitation.expires_s};
        return join_refused(j);
    }
    return coa_tool_error(
        j->t, rv, "the society's host at %s does not answer%s; %s Then repeat this command",
        j->form.tag == society_form_Line
            ? mk_arena_str(&j->t->arena, j->form.u.line.contacts.v->address).p
            : strchr(j->m.charter->founder.address.p, '@') + 1,
        why != NULL ? why : "",
        mk_cause_of(rv, &j->call.fault) == MK_CAUSE_CERTIFICATE
            ? "if a private authority issued it, set SSL_CERT_FILE to that one's certificate."
            : "has its owner run `coalition host start` there, and is that port open?");
}

static int join_send(struct joining *j, const struct membership_request *r)
{
    return join_explain(
        j, membership_call_wait(&j->call, &j->m, j->has_key ? &j->key : NULL, r, j->timeout_ms));
}

static int join_accept(struct joining *j, const struct membership_join *x)
{
    struct membership_query q = {membership_query_Submit, .u.submit.trial = x->trial};
    struct membership_command *c = &q.u.submit.command;

    c->action = (struct membership_action){
        membership_action_Accept,
        .u.accept = {.invitation = x->invitation, .key = j->key.peer, .address = x->address}};
    c->serial = j->uses;
    membership_accept_sign(&c->action.u.accept, &j->m.charter->workspace, &x->secret);
    membership_command_sign(c, &j->m.charter->workspace, &j->key);
    return membership_query_wait(&j->call, &j->m, &j->key, &q, j->timeout_ms);
}

/* Of an invitation of release 0.3.0 the hosts know only a hash, so they must see its secret. */
static int join_ask(struct joining *j, bool trial)
{
    struct membership_request r = {
        membership_request_Join,
        .u.join = {j->invitation.secret, society_invitation_digest(&j->form),
                   mk_str_of(j->invitation.host ? j->place.at : ""), trial}};
    const int rv = join_accept(j, &r.u.join);
    const bool has_no_verifier = j->form.tag == society_form_Long && rv == 0 &&
                                 j->call.answer.status.standing == membership_standing_Unknown;
    const int status = has_no_verifier ? join_send(j, &r) : join_explain(j, rv);

    mk_wipe(&r, sizeof r);
    return status != 0 ? status : join_refused(j);
}

static void join_show(const struct joining *j)
{
    const struct society_invitation *x = &j->invitation;
    const struct membership_charter *c = j->m.charter;
    char date[MK_DATE_TEXT];

    coa_tool_print(j->t,
                   "An invitation for %.*s to %s the society %.*s.\n  host         %s\n"
                   "  fingerprint  %s\n  until        %s\n"
                   "Compare the fingerprint with the inviter's, by another way than the "
                   "invitation came.\n",
                   SOCIETY_STR(x->name), x->host ? "host" : "join",
                   SOCIETY_STR(join_society(&j->m)), society_addresses(c, &j->t->arena),
                   MK_HEX(&c->ids.coalition_id),
                   x->until_s != 0 ? mk_date_text(x->until_s, date) : "further notice");
    if (j->lease_s != 0)
        coa_tool_print(j->t, "This job's membership ends once it has been idle for %u seconds.\n",
                       j->lease_s);
    if (j->replaces_key)
        coa_tool_print(j->t,
                       "The new key replaces this member's old one, and takes over its tasks.\n"
                       "It cannot read earlier private messages. Unless the old key signed this "
                       "change, the others must accept it with `coalition agent trust`.\n");
    if (x->host)
        coa_tool_print(j->t,
                       "Your machine will keep all of the society's data, and sign for it at %s.\n"
                       "You may stop at any time, but a majority of the voting hosts must run.\n",
                       j->place.at);
    else if (j->has_key)
        coa_tool_print(j->t, "The agent keeps its key and %s.\n", join_file(j, "mandate.toml"));
    else
        coa_tool_print(j->t, "The proposed mandate, which is yours to change in %s:\n\n%s",
                       join_file(j, "mandate.toml"), j->mandate.text);
    if (j->mandate.offline)
        coa_tool_print(j->t, "\n" DOOR_OFFLINE_NOTE);
}

int society_ask_user(struct coa_tool *t, const char *source, const char *declined)
{
    if (coa_tool_has(t, "--yes"))
        return 0;
    if (t->json || !isatty(STDIN_FILENO) || strcmp(source, "-") == 0)
        return coa_tool_error(t, MK_EINVALID,
                              "nothing was done; to accept, repeat the command with --yes");
    if (coa_prompt_ask(stdin, "Accept?"))
        return 0;
    return coa_tool_error(t, MK_EREFUSED, "%s", declined);
}

static int join_confirm(const struct joining *j)
{
    if (!j->t->json)
        join_show(j);
    if (j->mandate.warning != NULL && !j->has_key)
        coa_tool_note(j->t, "warning: this mandate lets the agent %s", j->mandate.warning);
    return society_ask_user(j->t, j->path, "nothing was done; the invitation is still valid");
}

/* --- writing ---------------------------------------------------------------------------------- */

static int join_make_key(struct joining *j, struct mk_fault *reterr)
{
    static const char *const speaks[] = {"acts", NULL}, *const judges[] = {NULL};
    struct coa_tool *t = j->t;
    const struct door_home_plan plan = {
        j->m.folder,
        mk_arena_str(&t->arena, j->invitation.name).p,
        mk_arena_printf(&t->arena, "Work in the society %.*s.", SOCIETY_STR(join_society(&j->m))),
        .speaks = speaks,
        .judges = judges,
        .mandate = j->mandate.text,
        .key = &j->key};
    struct coa_disk_writer w = {t->loop, j->m.folder, reterr};
    struct mk_peer peer;

    j->has_key = true;
    if (!j->invitation.host)
        return door_home_make(t->loop, &peer, &plan, reterr);
    w.error = door_folder_make_secret(j->m.folder, reterr);
    coa_disk_save_key(&w, &j->key, "node.key");
    return w.error;
}

static int join_keep_lease(struct joining *j, struct mk_fault *reterr)
{
    const struct mk_id invitation = mk_hash(MK_ID_BYTES(&j->invitation.secret));
    const struct membership_lease lease = {membership_job_id(&invitation, &j->key.peer),
                                           j->lease_s};

    if (j->lease_s != 0)
        return membership_json_write(j->t->loop, join_file(j, MEMBERSHIP_LEASE),
                                     &membership_lease_type, &lease, reterr);
    mk_files_remove(j->t->loop, join_file(j, MEMBERSHIP_LEASE), 0);
    return 0;
}

static int join_keep(struct joining *j, struct mk_fault *reterr)
{
    int rv = membership_charter_write(j->m.charter, j->t->loop, j->m.folder, reterr);

    if (rv == 0 && !j->invitation.host)
        rv = door_proxy_remember(j->t->loop, j->m.folder, reterr);
    if (rv == 0)
        rv = door_roots_remember(j->t->loop, j->m.folder, j->m.charter->coalition.peers, reterr);
    if (rv == 0 && j->inviter.folder != NULL)
        rv = door_proxy_inherit(j->t->loop, j->m.folder, j->inviter.folder, reterr);
    if (rv == 0)
        rv = join_keep_lease(j, reterr);
    j->m.state.name = j->invitation.name;
    j->m.state.status.standing = membership_standing_Unknown; /* so the answer is news */
    return rv != 0 ? rv : membership_keep(&j->m, &j->call, reterr);
}

/* Only the old key can send what its directory has queued. */
static int join_check_queue(const struct joining *j)
{
    struct coa_tool *t = j->t;
    json_t *entries;
    size_t open;

    if (!coa_tool_has(t, "--new-key") || !mk_str_eq(j->inviter.state.name, j->invitation.name))
        return 0;
    entries = door_queue_load(t->loop, j->path, NULL);
    open = door_queue_count(entries).open;
    json_decref(entries);
    if (open == 0)
        return 0;
    return coa_tool_error(t, MK_EREFUSED,
                          "nothing was done, since queued changes still need the old key; any call "
                          "of the agent sends them, and `coalition agent queue %s` lists or drops "
                          "them",
                          society_quote(&t->arena, j->path));
}

/* Is the owner's own agent a member already? Then the command only prints its entry again. */
static int join_own(struct joining *j, bool *ret_done)
{
    int status = join_send(j, &(struct membership_request){membership_request_Renew});

    *ret_done = status == 0 && j->call.answer.status.standing == membership_standing_Member;
    if (*ret_done && membership_read(&j->m, j->t->loop, j->m.folder, NULL) == 0 &&
        !mk_str_eq(j->m.state.name, j->invitation.name))
        return coa_tool_error(j->t, MK_EEXISTS,
                              "%s is the member %.*s; name a new directory with -o", j->m.folder,
                              SOCIETY_STR(j->m.state.name));
    if (*ret_done && coa_tool_has(j->t, "--new-key") &&
        membership_read(&j->m, j->t->loop, j->m.folder, NULL) == 0)
        return coa_tool_error(j->t, MK_EEXISTS,
                              "%s has the present key; name a new directory with -o", j->m.folder);
    if (status == 0 && !*ret_done)
        status = join_check_queue(j);
    if (status == 0 && !*ret_done)
        status = society_offer(j->t, &j->invitation, &j->inviter, NULL);
    j->form = (struct society_form){society_form_Long, .u.whole = j->invitation};
    return status;
}

static int join_run(struct joining *j, bool host)
{
    struct coa_tool *t = j->t;
    const bool own = !host && j->path != NULL &&
                     door_path_exists(mk_files_join(&t->arena, j->path, MK_STR(MEMBERSHIP_STATE)));
    struct mk_fault fault;
    bool done = false;
    int status = society_timeout(t, &j->timeout_ms);

    if (status == 0)
        status = own ? join_read_own(j) : join_read_invitation(j, host);
    if (status != 0)
        return status;
    j->m.folder = coa_tool_word_or(
        t, "-o", mk_arena_str(&t->arena, host ? join_society(&j->m) : j->invitation.name).p);
    status = society_check_expected(t, j->m.charter, j->path);
    if (status == 0)
        status = join_check_folder(j);
    if (status == 0 && j->lease_s != 0)
        j->invitation.name = membership_job_name(j->invitation.name, &j->key.peer, &t->arena);
    if (status == 0)
        status = own ? join_own(j, &done) : join_ask(j, true);
    if (status == 0 && !host && !j->has_key)
        status = society_mandate_choose(t, &j->mandate, j->invitation.mandate, j->lease_s != 0);
    if (status == 0 && !own)
        status = join_confirm(j);
    if (status == 0 && !host && j->has_key)
        status = society_mandate_change(t, join_file(j, "mandate.toml"));
    if (status == 0 && !j->has_key)
        status = coa_tool_fail(t, join_make_key(j, &fault), &fault);
    if (status == 0 && !done)
        status = join_ask(j, false);
    return status != 0 ? status : coa_tool_fail(t, join_keep(j, &fault), &fault);
}

static int join_done(struct joining *j, int status)
{
    mk_wipe(&j->invitation.secret, sizeof j->invitation.secret);
    mk_wipe(&j->form, sizeof j->form);
    mk_key_done(&j->key);
    membership_call_done(&j->call);
    membership_done(&j->m);
    membership_done(&j->inviter);
    return status;
}

static json_t *join_facts(const struct joining *j, const char *key)
{
    const struct mk_str society = join_society(&j->m), name = j->m.state.name;

    return json_pack("{s:s%, s:s, s:s%, s:o}", "society", society.p, society.n, "fingerprint",
                     MK_HEX(&j->m.charter->ids.coalition_id), "name", name.p, name.n, key,
                     mk_json_string(door_path_absolute(&j->t->arena, j->m.folder)));
}

static void join_print_entry(const struct joining *j)
{
    struct coa_tool *t = j->t;
    const char *home = door_path_absolute(&t->arena, j->m.folder);
    json_t *entry = json_pack("{s:{s:{s:o, s:[s, s, o]}}}", "mcpServers",
                              coa_tool_word_or(t, "--entry", "coalition"), "command",
                              mk_json_string(society_program(t)), "args", "mcp", "--home",
                              mk_json_string(home));

    if (t->json) {
        json_object_update_new(entry, join_facts(j, "home"));
        json_object_set_new(entry, "peer", json_string(MK_HEX(&j->key.peer)));
    } else {
        if (join_has(j, DOOR_PROXY_FILE))
            coa_tool_print(t, "The proxy is stored in %s, so the entry below needs no variables.",
                           join_file(j, DOOR_PROXY_FILE));
        coa_tool_print(t,
                       "%.*s is a member of %.*s. Its key and its mandate are in %s.\n"
                       "`coalition agent page %s` shows the society's work in a browser.\n",
                       SOCIETY_STR(j->m.state.name), SOCIETY_STR(join_society(&j->m)), home,
                       society_quote(&t->arena, j->m.folder));
        fflush(stdout);
        if (j->m.n_tickets > 0 && !j->m.may_write)
            coa_tool_note(t, "this agent is a reader: the hosts refuse its writes, whatever its "
                             "mandate allows");
        coa_tool_note(t,
                      "for a coding agent, skip the entry below and run `coalition agent setup %s "
                      "codex` (or claude, gemini, opencode, cursor, vscode)",
                      society_quote(&t->arena, j->m.folder));
        coa_tool_print(t, "Next, add this to your MCP client's configuration:\n");
    }
    web_print(t, entry);
}

int society_join(struct coa_tool *t)
{
    struct joining j = {t, coa_tool_word(t, "INVITATION", 0), .m.loop = t->loop};
    struct mk_str entry;
    int status = coa_tool_has(t, "--entry") ? society_name(t, &entry, "--entry") : 0;

    if (status == 0)
        status = join_run(&j, false);
    if (status == 0)
        join_print_entry(&j);
    return join_done(&j, status);
}

int society_host(struct coa_tool *t)
{
    struct joining j = {t, coa_tool_word(t, "INVITATION", 0), .m.loop = t->loop};
    int status = society_place(t, &j.place);

    if (status == 0)
        status = join_run(&j, true);
    if (status == 0)
        status = society_write_node_file(t, &j.m, &j.place, false);
    if (status == 0 && t->json)
        web_print(t, join_facts(&j, "dir"));
    else if (status == 0)
        coa_tool_print(t,
                       "Made %s.\n%s\nNext, start the host:\n"
                       "  coalition host start %s",
                       j.m.folder, society_place_text(&j.place, &j.key.peer, &t->arena),
                       society_quote(&t->arena, j.m.folder));
    return join_done(&j, status);
}
