/* invite.c - `society invite` and `society add-host`. */
#include "door/directory/mandate.h"
#include "internal.h"

#include <string.h>

#define DAYS 30u
#define EXPIRES_MS (7 * COA_DAY_MS)

static int invite_until(struct coa_tool *t, uint64_t *ret_s)
{
    uint16_t days = DAYS;
    const int status = coa_tool_value(t, "--days", 0, &mk_u16_type, &days);

    *ret_s = days != 0 ? society_now_s(t->loop) + days * (COA_DAY_MS / 1000) : 0;
    return status;
}

static int invite_read_mandate(struct coa_tool *t, struct mk_str *ret, const char *dir)
{
    const char *path =
        coa_tool_word_or(t, "--mandate", mk_files_join(&t->arena, dir, MK_STR("mandate.toml")));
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
    if (same != NULL && membership_record_admits(same, now_s))
        return coa_tool_error(
            t, MK_EEXISTS,
            "%.*s is a %s already; choose another --name, or first run `coalition "
            "society remove %s %s%s`%s",
            SOCIETY_STR(same->name), x->host ? "host" : "member",
            society_quote(&t->arena, m->folder), x->name.p, x->host ? " --host" : "",
            x->host ? "" : "; --extend gives it more days");
    return 0;
}

static int invite_write(struct coa_tool *t, const struct society_invitation *x,
                        const struct membership *m, const char *path)
{
    struct mk_buf text = {0};
    char date[MK_DATE_TEXT];
    int status;

    mk_buf_printf(&text,
                  "An invitation for %s to %s the society %.*s.\n"
                  "Keep it secret: anybody can use it, once, until %s.\n"
                  "Save this text as %s.invite, and run:\n\n    coalition %s %s.invite%s\n\n",
                  x->name.p, x->host ? "host" : "join",
                  SOCIETY_STR(m->charter->coalition.config.instance_name),
                  mk_date_text(x->expires_s, date), x->name.p,
                  x->host ? "society host" : "agent join", x->name.p,
                  x->host ? " --at YOUR_HOST" : "");
    society_invitation_put(&text, x);
    status = coa_tool_write(t, path, true, mk_buf_bytes(&text));
    mk_buf_wipe(&text);
    return status;
}

static int invite_record(struct coa_tool *t, const struct membership *m,
                         const struct membership_list *l, const struct society_invitation *x,
                         bool own)
{
    struct membership_action action = {membership_action_Invite,
                                       .u.invite = {.invitation = society_invitation_digest(x),
                                                    .name = x->name,
                                                    .host = x->host,
                                                    .own = own,
                                                    .expires_s = x->expires_s,
                                                    .until_s = x->until_s}};

    membership_invite_bind(&action.u.invite, &x->secret);
    return society_change(t, m, l, &action, NULL);
}

int society_offer(struct coa_tool *t, struct society_invitation *io, const struct membership *m,
                  const char *path)
{
    struct membership_list records = {0};
    uint64_t expires_ms = EXPIRES_MS;
    struct mk_fault fault;
    int status = coa_tool_value(t, "--expires", 0, &coa_ms_type, &expires_ms);

    if (status == 0 && expires_ms < COA_SECOND_MS)
        status = coa_tool_misuse(t, "--expires: expected a time such as 2h or 7d");
    if (status == 0 && !io->host)
        status = invite_read_mandate(t, &io->mandate, m->folder);
    io->expires_s = society_now_s(t->loop) + expires_ms / 1000;
    if (io->until_s != 0)
        io->expires_s = mk_min(io->expires_s, io->until_s);
    io->files = m->charter->files;
    mk_entropy(t->loop, &io->secret, sizeof io->secret);
    if (status == 0)
        status = coa_tool_fail(t, mk_validate(&society_invitation_type, io, &fault), &fault);
    if (status == 0)
        status = society_list(t, &records, m);
    if (status == 0)
        status = invite_check_name(t, &records, m, io);
    if (status == 0 && path != NULL && door_path_exists(path))
        status =
            coa_tool_error(t, MK_EEXISTS, "%s exists; delete it, or name another file by -o", path);
    if (status == 0 && path != NULL)
        status = invite_write(t, io, m, path);
    if (status == 0) {
        status = invite_record(t, m, &records, io, path == NULL);
        if (status != 0 && path != NULL)
            mk_files_remove(t->loop, path, 0);
    }
    membership_list_done(&records);
    return status;
}

static void invite_print(struct coa_tool *t, const struct society_invitation *x,
                         const struct membership *m, const char *path)
{
    const struct mk_id *fingerprint = &m->charter->ids.coalition_id;
    char date[MK_DATE_TEXT];
    const char *file, *at;

    if (t->json) {
        web_print(t, json_pack("{s:s, s:o, s:s, s:I, s:I}", "name", x->name.p, "file",
                               path != NULL ? mk_json_string(path) : json_null(), "fingerprint",
                               MK_HEX(fingerprint), "expires_s", (json_int_t)x->expires_s,
                               "until_s", (json_int_t)x->until_s));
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
    at = strchr(m->charter->founder.address.p, '@') + 1;
    coa_tool_print(t, "%s dials %s, %s.", x->name.p, at,
                   society_is_loopback(at) ? "which works only on this machine or through a tunnel"
                                           : "so that address must lead here, with the port open");
    if (x->host)
        coa_tool_print(t,
                       membership_charter_tolerates_liars(m->charter)
                           ? "\nThe seat also needs a majority of the hosts. Each of their owners "
                             "agrees by:\n  coalition society add-host DIR --name %s"
                           : "\n%s gets the seat once that host runs. Two hosts stop while either "
                             "is down.\nThree go on without one, and from then on a majority of "
                             "them decides on seats.",
                       x->name.p);
}

static int invite_extend(struct coa_tool *t, const struct society_invitation *x,
                         const struct membership *m)
{
    struct membership_list list = {0};
    int status = society_list(t, &list, m);
    const struct membership_record *member = membership_list_named(&list, x->name, false);

    if (status == 0 && member != NULL && member->peer.some &&
        member->ended == membership_standing_Member &&
        membership_list_of(&list, &member->peer.v) == member)
        status = society_change(
            t, m, &list,
            &(struct membership_action){membership_action_Extend,
                                        .u.extend = {member->id, x->until_s, member->allowance}},
            NULL);
    else if (status == 0)
        status = coa_tool_error(t, MK_ENOTFOUND,
                                "%s is not a member; leave out --extend to invite it", x->name.p);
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

static int invite_run(struct coa_tool *t, struct society_invitation *x, const struct membership *m)
{
    const char *path = NULL;
    int status;

    if (x->host && invite_is_vote(t, m, x->name))
        return society_agree(t, m, x->name, true);
    if (!coa_tool_has(t, "--extend"))
        path = coa_tool_word_or(t, "-o", mk_arena_printf(&t->arena, "%s.invite", x->name.p));
    status = path != NULL ? society_offer(t, x, m, path) : invite_extend(t, x, m);
    if (status == 0)
        invite_print(t, x, m, path);
    return status;
}

static int invite_command(struct coa_tool *t, bool host)
{
    struct society_invitation x = {.host = host};
    struct membership m = {0};
    int status = society_name(t, &x.name, "--name");

    if (status == 0 && !host)
        status = invite_until(t, &x.until_s);
    if (status == 0)
        status = society_open(t, &m, coa_tool_word(t, "DIR", 0));
    if (status == 0)
        status = invite_run(t, &x, &m);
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
