/* invite.c - `society invite` and `society add-host`. */
#include "gateway/directory/mandate.h"
#include "internal.h"
#include "quorum.h"
#include "lookup.h"
#include "membership/names.h"
#include "roles.h"

#include <internal/reach.h>
#include <string.h>

#define DAYS 30u
#define REUSABLE_DAYS 365u
#define ALLOWANCE 10u
#define EXPIRES_MS (7 * COA_DAY_MS)
#define IDLE_MS (COA_DAY_MS / 24)
#define IDLE_MIN_MS (5 * COA_SECOND_MS)

/* --days, where 0 is no end. Nobody outlasts its sponsor, which may be NULL. */
static int invite_until(struct coa_tool *t, uint64_t *ret_s, uint16_t days,
                        const struct membership_record *sponsor)
{
    int status;

    if (sponsor != NULL)
        days = 0;
    status = coa_tool_value(t, "--days", 0, &mk_u16_type, &days);
    *ret_s = days != 0 ? society_now_s(t->loop) + days * (COA_DAY_MS / 1000) : 0;
    if (sponsor != NULL && sponsor->until_s != 0 && (*ret_s == 0 || *ret_s > sponsor->until_s))
        *ret_s = sponsor->until_s;
    return status;
}

static int invite_allowance(struct coa_tool *t, uint16_t *io, bool may_sponsor)
{
    if (coa_tool_has(t, "--allowance") && !may_sponsor)
        return coa_tool_misuse(t, "--allowance: only an admin gives one, with --extend or a new "
                                  "member's single-use invitation");
    return coa_tool_value(t, "--allowance", 0, &mk_u16_type, io);
}

static int invite_reuse(struct coa_tool *t, struct membership_invite *io)
{
    uint64_t idle_ms = IDLE_MS;
    int status = coa_tool_value(t, "--idle", 0, &coa_ms_type, &idle_ms);

    if (status != 0)
        return status;
    if (!coa_tool_has(t, "--reusable"))
        return coa_tool_has(t, "--idle") || coa_tool_has(t, "--uses")
                   ? coa_tool_misuse(t, "--idle and --uses need --reusable")
                   : 0;
    if (io->rekey || coa_tool_has(t, "--extend"))
        return coa_tool_misuse(t, "--reusable cannot be combined with --new-key or --extend");
    if (idle_ms < IDLE_MIN_MS || idle_ms > COA_DAY_MS)
        return coa_tool_misuse(t, "--idle: expected 5s to 1d");
    io->lease_s = (uint32_t)(idle_ms / 1000);
    io->uses = UINT32_MAX;
    status = coa_tool_value(t, "--uses", 0, &mk_u32_type, &io->uses);
    return status == 0 && io->uses == 0 ? coa_tool_misuse(t, "--uses: expected at least 1")
                                        : status;
}

/* A reusable invitation normally has only the end of its memberships, which --extend can move. */
static int invite_expiry(struct coa_tool *t, struct membership_invite *io)
{
    uint64_t expires_ms = EXPIRES_MS;
    const int status = coa_tool_value(t, "--expires", 0, &coa_ms_type, &expires_ms);

    if (status == 0 && expires_ms < COA_SECOND_MS)
        return coa_tool_misuse(t, "--expires: expected a time such as 2h or 7d");
    io->expires_s = society_now_s(t->loop) + expires_ms / 1000;
    if (io->lease_s != 0 && !coa_tool_has(t, "--expires"))
        io->expires_s = SOCIETY_NEVER_S;
    else if (io->until_s != 0)
        io->expires_s = mk_min(io->expires_s, io->until_s);
    return status;
}

static int invite_terms(struct coa_tool *t, struct membership_invite *io,
                        const struct membership *m, const struct membership_list *l)
{
    const struct membership_record *author = society_own_record(t, m, l);
    const struct membership_record *old =
        io->rekey ? membership_list_named(l, io->name, false) : NULL;
    const bool sponsored = author != NULL && !author->admin;
    const uint16_t days = coa_tool_has(t, "--reusable") ? REUSABLE_DAYS : DAYS;
    int status = invite_reuse(t, io);

    io->allowance = old != NULL ? old->allowance : ALLOWANCE;
    if (status == 0)
        status = invite_allowance(t, &io->allowance, !sponsored && !io->rekey && io->lease_s == 0);
    if (status == 0 && !io->host)
        status = invite_until(t, &io->until_s, io->own ? 0 : days, sponsored ? author : NULL);
    if (status == 0 && old != NULL && old->ended == membership_standing_Member) {
        io->until_s = old->until_s;
        if (coa_tool_has(t, "--days") || !membership_record_admits(old, society_now_s(t->loop)))
            return coa_tool_misuse(
                t, "--new-key keeps the membership's end; change that first, with --extend");
    }
    return status != 0 ? status : invite_expiry(t, io);
}

/* dir may be NULL. */
static int invite_read_mandate(struct coa_tool *t, struct mk_str *ret, const char *dir)
{
    const char *path = coa_tool_word_or(
        t, "--mandate", dir != NULL ? mk_files_join(&t->arena, dir, MK_STR("mandate.toml")) : "");
    struct mk_fault fault;
    struct mk_bytes text = mk_str_bytes(mk_str_of(society_mandate));
    const int status = coa_tool_has(t, "--mandate") || door_path_exists(path)
                           ? coa_tool_read(t, path, false, &text)
                           : 0;
    json_t *mandate = status == 0 ? door_mandate_read(path, text, &fault) : NULL;

    if (mandate == NULL)
        return status != 0 ? status : coa_tool_fail(t, MK_EINVALID, &fault);
    json_decref(mandate);
    *ret = mk_bytes_str(mk_without_bom(text));
    return 0;
}

/* An earlier record of the name must have ended, or be an unused invitation. Its spelling stays,
 * so that the map `names` has one entry for both. */
static int invite_check_name(struct coa_tool *t, const struct membership_list *r,
                             const struct membership *m, struct society_invitation *x)
{
    const struct coa_organism_refs *organisms = &m->charter->coalition.config.organisms;
    const struct membership_record *same = membership_list_named(r, x->name, x->host);
    const uint64_t now_s = society_now_s(t->loop);

    if (same != NULL)
        x->name = mk_arena_str(&t->arena, same->name);
    for (size_t i = 0; i < organisms->n; i++) {
        if (mk_str_eq(organisms->v[i].role, x->name) ||
            mk_str_eq(m->charter->organisms[i].config.name, x->name))
            return coa_tool_misuse(t, "--name: %s is a part of the society; choose another",
                                   x->name.p);
    }
    if (coa_tool_has(t, "--new-key"))
        return same != NULL && same->peer.some
                   ? 0
                   : coa_tool_error(t, MK_ENOTFOUND,
                                    "%s has no key to replace; leave out --new-key to invite it",
                                    x->name.p);
    if (same != NULL && membership_record_admits(same, now_s))
        return coa_tool_error(
            t, MK_EEXISTS,
            "%.*s is a %s already; choose another --name, or first run `coalition "
            "society remove %s %s%s`%s",
            SOCIETY_STR(same->name), x->host ? "host" : "member",
            society_quote(&t->arena, m->folder), x->name.p, x->host ? " --host" : "",
            x->host ? "" : "; --extend gives it more days, and --new-key replaces its key");
    return 0;
}

/* Chooses the form, and binds the command to it. */
static int invite_form(struct coa_tool *t, struct society_form *ret, struct membership_invite *io,
                       const struct society_invitation *x, const struct membership *m)
{
    struct mk_fault fault;

    *ret = (struct society_form){society_form_Long, .u.whole = *x};
    if (!io->own && x->mandate.n <= MEMBERSHIP_MANDATE_MAX) {
        *ret = (struct society_form){society_form_Line, .u.line = society_line_of(x, m, &t->arena)};
        io->mandate = x->mandate;
    } else if (io->lease_s != 0) {
        return coa_tool_misuse(t, "--reusable: the mandate may have at most %u bytes",
                               MEMBERSHIP_MANDATE_MAX);
    }
    if (mk_validate(&society_form_type, ret, &fault) != 0)
        return coa_tool_fail(t, MK_EINVALID, &fault);
    io->invitation = society_invitation_digest(ret);
    membership_invite_bind(io, &x->secret);
    return 0;
}

static int invite_write(struct coa_tool *t, const struct society_form *form,
                        const struct membership *m, const char *path)
{
    const struct society_invitation *x = &form->u.whole;
    struct mk_buf text = {0};
    char date[MK_DATE_TEXT];
    int status;

    if (door_path_exists(path))
        return coa_tool_error(t, MK_EEXISTS, "%s exists; delete it, or name another file by -o",
                              path);
    if (form->tag == society_form_Long)
        mk_buf_printf(&text,
                      "An invitation for %s to %s the society %.*s.\n"
                      "Keep it secret: anybody can use it, once, until %s.\n"
                      "Save this text as %s.invite, and run:\n\n    coalition %s %s.invite%s\n\n",
                      x->name.p, x->host ? "host" : "join",
                      SOCIETY_STR(m->charter->coalition.config.instance_name),
                      mk_date_text(x->expires_s, date), x->name.p,
                      x->host ? "society host" : "agent join", x->name.p,
                      x->host ? " --at YOUR_HOST" : "");
    society_invitation_put(&text, form);
    status = coa_tool_write(t, path, true, mk_buf_bytes(&text));
    mk_buf_wipe(&text);
    return status;
}

/* Saves reading the list again where no vote can be due: the rules refuse all but an admin. */
static bool invite_may_need_votes(struct coa_tool *t, const struct membership *m,
                                  const struct membership_list *l,
                                  const struct society_invitation *x)
{
    const struct membership_record *author = society_own_record(t, m, l);

    return !x->host && author != NULL && author->admin &&
           (membership_list_holder(l, x->name) != NULL ||
            membership_list_named(l, x->name, true) != NULL);
}

/* An owner who means to vote, before the host has joined, would otherwise not learn of it. */
static void invite_note_replaced(struct coa_tool *t, const struct membership_list *before,
                                 const struct society_invitation *x)
{
    const struct membership_record *same = membership_list_named(before, x->name, true);

    if (x->host && same != NULL && !same->peer.some &&
        membership_record_standing(same, society_now_s(t->loop)) == membership_standing_Member)
        coa_tool_note(t,
                      "the earlier invitation for %s no longer works; send this one instead. "
                      "Other owners run add-host only after that host has joined",
                      x->name.p);
}

/* *ret_code is that of `society approve`, if the hosts have yet to agree. */
static int invite_offer(struct coa_tool *t, const char **ret_code, struct society_invitation *io,
                        const struct membership *m, const char *path)
{
    struct membership_action action = {membership_action_Invite,
                                       .u.invite = {.name = io->name,
                                                    .host = io->host,
                                                    .own = path == NULL,
                                                    .rekey = coa_tool_has(t, "--new-key")}};
    struct membership_invite *terms = &action.u.invite;
    struct membership_list list = {0};
    struct society_form form = {0};
    int status = society_list(t, &list, m);

    /* Members can read a proposed mandate, and an agent's own one is private. */
    if (status == 0 && !io->host)
        status = invite_read_mandate(
            t, &io->mandate, terms->own || society_is_host(t, m->folder) ? m->folder : NULL);
    if (status == 0)
        status = invite_check_name(t, &list, m, io);
    if (status == 0)
        status = invite_terms(t, terms, m, &list);
    io->expires_s = terms->expires_s;
    io->until_s = terms->until_s;
    io->files = m->charter->files;
    mk_entropy(t->loop, &io->secret, sizeof io->secret);
    if (status == 0)
        status = invite_form(t, &form, terms, io, m);
    if (status == 0)
        status = society_apply_role_option(t, &action);
    if (status == 0 && path != NULL)
        status = invite_write(t, &form, m, path);
    if (status == 0) {
        status = society_change(t, m, &list, &action, NULL);
        if (status != 0 && path != NULL)
            mk_files_remove(t->loop, path, 0);
    }
    if (status == 0)
        invite_note_replaced(t, &list, io);
    if (status == 0 && invite_may_need_votes(t, m, &list, io))
        *ret_code = society_note_awaited(t, m, io->name);
    if (io->expires_s == SOCIETY_NEVER_S)
        io->expires_s = io->until_s;
    mk_wipe(&form, sizeof form);
    membership_list_done(&list);
    return status;
}

int society_offer(struct coa_tool *t, struct society_invitation *io, const struct membership *m,
                  const char *path)
{
    const char *code;

    return invite_offer(t, &code, io, m, path);
}

static void invite_print(struct coa_tool *t, const struct society_invitation *x,
                         const struct membership *m, const char *path, const char *code)
{
    const struct mk_id *fingerprint = &m->charter->ids.coalition_id;
    char date[MK_DATE_TEXT];
    const char *file, *at;

    if (t->json) {
        web_print(t, json_pack("{s:s, s:o, s:s, s:I, s:I, s:s*}", "name", x->name.p, "file",
                               path != NULL ? mk_json_string(path) : json_null(), "fingerprint",
                               MK_HEX(fingerprint), "expires_s", (json_int_t)x->expires_s,
                               "until_s", (json_int_t)x->until_s, "approval_code", code));
        return;
    }
    if (coa_tool_has(t, "--reusable")) {
        coa_tool_print(
            t,
            "Wrote %s. Anybody who has it can join until %s.\n\n"
            "Next, store its line as the secret COALITION_INVITATION of your CI. Each job runs:\n"
            "  coalition agent join --yes -o job",
            path, x->expires_s != 0 ? mk_date_text(x->expires_s, date) : "you remove it");
        return;
    }
    if (path != NULL)
        coa_tool_print(t, "Wrote %s. Anybody who has it can use it, once, until %s.", path,
                       mk_date_text(x->expires_s, date));
    if (!x->host)
        coa_tool_print(t, "%s's membership lasts until %s.", x->name.p,
                       x->until_s != 0 ? mk_date_text(x->until_s, date) : "you remove it");
    if (path == NULL)
        return;
    file = society_quote(&t->arena, strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path);
    coa_tool_print(t,
                   "\nNext, send it to %s in private, who runs:\n  coalition %s %s%s\n"
                   "and should see this fingerprint:\n  %s",
                   x->name.p, x->host ? "society host" : "agent join", file,
                   x->host ? " --at THEIR_HOST" : "", MK_HEX(fingerprint));
    if (coa_tool_has(t, "--new-key"))
        coa_tool_print(t, "That needs a new directory (-o). The old key stops working then.");
    at = society_addresses(m->charter, &t->arena);
    if (strcmp(at, MK_ADDRESS_RELAYED) == 0)
        coa_tool_print(t, "%s connects through the relay, which must allow this host.", x->name.p);
    else
        coa_tool_print(t, "%s dials %s, %s.", x->name.p, at,
                       society_is_loopback(at)
                           ? "which works only on this machine or through a tunnel"
                           : "so that address must lead to a host, with the port open");
    if (x->host)
        coa_tool_print(
            t,
            membership_charter_tolerates_liars(m->charter)
                ? "\nA majority of the hosts must agree. Once it has joined, a host's owner runs:\n"
                  "  coalition society add-host DIR --name %s"
                : "\n%s is added once that host runs. A second host only keeps a copy.\n"
                  "Three hosts tolerate one failure, and decide on further hosts by majority.",
            x->name.p);
}

static int invite_amend(struct coa_tool *t, struct society_invitation *io,
                        const struct membership *m, const struct membership_list *l,
                        const struct membership_record *x)
{
    struct membership_action action = {membership_action_Extend,
                                       .u.extend = {x->id, x->until_s, x->allowance}};
    int status =
        invite_allowance(t, &action.u.extend.allowance, !x->sponsor.some && x->lease_s == 0);

    if (status == 0 && (coa_tool_has(t, "--days") || !coa_tool_has(t, "--allowance")))
        status = invite_until(t, &action.u.extend.until_s, x->peer.some ? DAYS : REUSABLE_DAYS,
                              x->sponsor.some ? membership_list_current(l, &x->sponsor.v) : NULL);
    io->until_s = action.u.extend.until_s;
    if (status == 0 && x->sponsor.some && !t->json)
        coa_tool_note(
            t, "%s ends with its sponsor at the latest; `coalition society members` names it",
            io->name.p);
    return status != 0 ? status : society_change(t, m, l, &action, NULL);
}

static int invite_extend(struct coa_tool *t, struct society_invitation *io,
                         const struct membership *m)
{
    struct membership_list list = {0};
    const struct membership_record *x;
    int status = coa_tool_has(t, "--new-key")
                     ? coa_tool_misuse(t, "--new-key cannot be combined with --extend")
                     : invite_reuse(t, &(struct membership_invite){0});

    if (status == 0)
        status = society_apply_role_option(t, &(struct membership_action){0});
    if (status == 0)
        status = society_list(t, &list, m);
    x = membership_list_named(&list, io->name, false);
    if (status == 0 && x != NULL && x->ended == membership_standing_Member &&
        (x->peer.some ? membership_list_of(&list, &x->peer.v) == x : x->lease_s != 0))
        status = invite_amend(t, io, m, &list, x);
    else if (status == 0)
        status = coa_tool_error(t, MK_ENOTFOUND,
                                "%s is not a member; leave out --extend to invite it", io->name.p);
    membership_list_done(&list);
    return status;
}

/* For a host that has joined, `add-host` is a vote. So it is on a host that has no list yet. */
static bool invite_is_vote(struct coa_tool *t, const struct membership *m, struct mk_str name)
{
    struct membership_list list = {0};
    const struct membership_record *x;
    struct mk_fault skipped;
    bool vote;

    if (!society_is_host(t, m->folder) || society_list_stored(t, &list, m, &skipped) != 0)
        return false;
    x = membership_list_named(&list, name, true);
    vote = list.n == 0 || (x != NULL && membership_record_admits(x, 0) &&
                           !(x->approved && society_is_founder(t, m->folder)));
    membership_list_done(&list);
    return vote;
}

/* The invitation is also its author's vote. */
static int invite_review_host(struct coa_tool *t, const struct membership *m)
{
    struct membership_list list = {0};
    struct mk_fault skipped;
    int status = society_list_stored(t, &list, m, &skipped);

    if (status == 0)
        status = society_quorum_review(t, m, &list, /* adds= */ true);
    membership_list_done(&list);
    return status;
}

static int invite_run(struct coa_tool *t, struct society_invitation *x, const struct membership *m)
{
    const char *path = NULL, *code = NULL;
    int status;

    if (x->host && invite_is_vote(t, m, x->name))
        return society_agree(t, m, x->name, true);
    status = x->host ? invite_review_host(t, m) : 0;
    if (status != 0)
        return status;
    if (!coa_tool_has(t, "--extend"))
        path = coa_tool_word_or(t, "-o", mk_arena_printf(&t->arena, "%s.invite", x->name.p));
    status = path != NULL ? invite_offer(t, &code, x, m, path) : invite_extend(t, x, m);
    if (status == 0)
        invite_print(t, x, m, path, code);
    return status;
}

static int invite_command(struct coa_tool *t, bool host)
{
    struct society_invitation x = {.host = host};
    struct membership m = {0};
    int status = society_name(t, &x.name, "--name");

    if (status == 0)
        status = society_open(t, &m, coa_tool_word(t, "DIR", 0));
    if (status == 0)
        status = invite_run(t, &x, &m);
    if (status == 0 && host)
        society_renewals_print(t, &m);
    mk_wipe(&x.secret, sizeof x.secret);
    membership_done(&m);
    return status;
}

int society_invite(struct coa_tool *t)
{
    return invite_command(t, false);
}

int society_add_host(struct coa_tool *t)
{
    return invite_command(t, true);
}
