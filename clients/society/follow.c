/* follow.c - `agent follow`: points an agent directory at a fork of its society, or back.
 *
 * Nothing is sent before the owner agrees, and nothing is replaced before the hosts have admitted
 * the key. Both societies' files are first saved under societies/FINGERPRINT, so the agent can
 * return, and an interrupted switch can be repeated. */
#include "credentials/credentials.h"
#include "gateway/commands/commands.h"
#include "gateway/directory/proxy.h"
#include "fork.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define SAVED "societies"

struct following {
    struct coa_tool *t;
    const char *dir, *source;
    struct membership present; /* without a charter after an interrupted switch */
    struct membership next;
    struct membership_call call;
};

static const char *follow_path(const struct following *f, const char *dir, const char *name)
{
    return mk_files_join(&f->t->arena, dir, mk_str_of(name));
}

static const char *follow_saved(const struct following *f, const struct membership *m)
{
    return mk_arena_printf(&f->t->arena, "%s/" SAVED "/%s", f->dir,
                           MK_HEX(&m->charter->ids.coalition_id));
}

static int follow_read_agent(struct following *f)
{
    struct mk_fault fault;

    if (!door_path_exists(follow_path(f, f->dir, "peer.key")))
        return coa_tool_error(f->t, MK_EINVALID,
                              "%s is not an agent directory; a host joins a fork by `society "
                              "add-host` and `society host`",
                              f->dir);
    if (door_path_exists(follow_path(f, f->dir, SAVED)) &&
        !door_path_exists(follow_path(f, f->dir, MEMBERSHIP_STATE)))
        return coa_tool_fail(f->t, door_folder_check_user(f->dir, &fault), &fault);
    return society_open(f->t, &f->present, f->dir);
}

static int follow_read_source(struct following *f)
{
    struct coa_tool *t = f->t;
    struct membership_files files = {0};
    struct mk_fault fault;
    struct mk_bytes text;
    int status;

    if (door_path_exists(follow_path(f, f->source, ".")))
        return society_read(t, &f->next, f->source);
    status = coa_tool_read(t, f->source, false, &text);
    if (status == 0 && (coa_read_json(&files, &membership_files_type, f->source, mk_bytes_str(text),
                                      &t->arena, &fault) != 0 ||
                        membership_charter_parse(&f->next.charter, &files, &fault) != 0))
        return coa_tool_error(t, MK_EINVALID,
                              "%s is not the " SOCIETY_FORK_NOTICE " that `society fork` writes",
                              f->source);
    return status;
}

/* A roster that the agent has verified outranks a file, which a former founder could have sent. */
static int follow_recall(struct following *f)
{
    const char *saved = follow_saved(f, &f->next);

    if (door_path_exists(follow_path(f, saved, MEMBERSHIP_STATE)))
        return society_read(f->t, &f->next, saved);
    if (f->present.charter == NULL)
        return coa_tool_error(f->t, MK_EINVALID,
                              "an earlier `agent follow` was interrupted; repeat that one first");
    f->next.state.name = mk_arena_str(&f->t->arena, f->present.state.name);
    return 0;
}

static int follow_confirm(const struct following *f)
{
    const struct membership_charter *c = f->next.charter;

    if (!f->t->json)
        coa_tool_print(f->t,
                       "%s will work in this society instead, with the same key and mandate:\n"
                       "  name         %.*s\n  first host   %s\n  fingerprint  %s\n"
                       "Whoever makes a fork can change its data. Compare the fingerprint with "
                       "that person, by another way than the file came.\n",
                       f->dir, SOCIETY_STR(c->coalition.config.instance_name),
                       strchr(c->founder.address.p, '@') + 1, MK_HEX(&c->ids.coalition_id));
    return society_ask_user(f->t, f->source, "nothing was done");
}

static int follow_ask(struct following *f, uint32_t timeout_ms)
{
    struct coa_tool *t = f->t;
    const struct membership_request renew = {membership_request_Renew};
    struct mk_key key = {0};
    struct mk_fault fault;
    int rv = door_proxy_and_roots_recall(t->loop, f->dir, &fault);

    if (rv == 0)
        rv = credentials_key_read(t->loop, &key, follow_path(f, f->dir, "peer.key"), &fault);
    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    rv = membership_call_wait(&f->call, &f->next, &key, &renew, timeout_ms);
    mk_key_done(&key);
    if (rv != 0)
        return coa_tool_error_from(t, rv, &f->call.fault,
                                   "nothing was changed; is that society's host running? %s",
                                   f->call.fault.text);
    f->next.state.status = f->call.answer.status;
    if (f->next.state.status.standing == membership_standing_Member)
        return 0;
    return coa_tool_error_from(t, MK_EREFUSED, &fault, "nothing was changed: %s",
                               membership_explain(&f->next, fault.text));
}

/* membership.json marks a whole set of files, so it goes first and returns last. */
static int follow_write(const struct following *f, struct membership m, const char *dir,
                        struct mk_fault *reterr)
{
    const char *roster = follow_path(f, dir, MEMBERSHIP_ROSTER);
    int rv;

    m.folder = dir;
    mk_files_remove(m.loop, follow_path(f, dir, MEMBERSHIP_STATE), 0);
    mk_files_remove(m.loop, roster, 0);
    for (size_t i = 0; i < m.charter->n_organisms; i++)
        mk_files_remove(m.loop, membership_ticket_path(&m, i, &f->t->arena), 0);
    rv = membership_charter_write(m.charter, m.loop, dir, reterr);
    if (rv == 0 && m.issuer.roster.epoch > 1)
        rv = membership_json_write(m.loop, roster, &membership_issuer_type, &m.issuer, reterr);
    return rv != 0 ? rv : membership_write_state(&m, reterr);
}

static int follow_switch(struct following *f, struct mk_fault *reterr)
{
    const char *path = follow_path(f, f->dir, "state"), *saved = follow_saved(f, &f->next);
    const int state = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC); /* tidy: ok, for its lock */
    int rv = state >= 0 ? door_stop_and_lock(f->t, f->dir, state, reterr) : 0;

    if (rv == 0 && f->present.charter != NULL)
        rv = follow_write(f, f->present, follow_saved(f, &f->present), reterr);
    if (rv == 0 && !door_path_exists(follow_path(f, saved, MEMBERSHIP_STATE)))
        rv = follow_write(f, f->next, saved, reterr);
    if (rv == 0)
        rv = follow_write(f, f->next, f->dir, reterr);
    f->next.folder = f->dir;
    if (rv == 0)
        rv = membership_keep(&f->next, &f->call, reterr);
    if (state >= 0)
        close(state);
    return rv;
}

static bool follow_is_done(const struct following *f)
{
    return f->present.charter != NULL &&
           mk_id_eq(&f->present.charter->ids.coalition_id, &f->next.charter->ids.coalition_id);
}

static int follow_run(struct following *f)
{
    struct mk_fault fault;
    uint32_t timeout_ms;
    int status = society_timeout(f->t, &timeout_ms);

    if (status == 0)
        status = follow_recall(f);
    if (status == 0)
        status = follow_confirm(f);
    if (status == 0)
        status = follow_ask(f, timeout_ms);
    return status != 0 ? status : coa_tool_fail(f->t, follow_switch(f, &fault), &fault);
}

static void follow_print(const struct following *f)
{
    struct coa_tool *t = f->t;
    const struct mk_id *fingerprint = &f->next.charter->ids.coalition_id;
    const char *previous =
        f->present.charter != NULL && !follow_is_done(f) ? follow_saved(f, &f->present) : NULL;

    if (t->json) {
        web_print(t, json_pack("{s:s, s:o}", "fingerprint", MK_HEX(fingerprint), "previous",
                               previous != NULL ? mk_json_string(previous) : json_null()));
        return;
    }
    coa_tool_print(t, "%s works in the society %.16s.", f->dir, MK_HEX(fingerprint));
    if (previous != NULL)
        coa_tool_print(t,
                       "Restart its MCP client. It has not left the previous society; to return:\n"
                       "  coalition agent follow %s %s",
                       society_quote(&t->arena, f->dir), society_quote(&t->arena, previous));
}

int society_follow(struct coa_tool *t)
{
    struct following f = {t, coa_tool_word(t, "HOME", 0), coa_tool_word(t, "FORK", 0),
                          .next.loop = t->loop};
    int status = follow_read_agent(&f);

    if (status == 0)
        status = follow_read_source(&f);
    if (status == 0)
        status = society_check_expected(t, f.next.charter, f.source);
    if (status == 0 && f.next.charter != NULL && !follow_is_done(&f))
        status = follow_run(&f);
    if (status == 0)
        follow_print(&f);
    membership_call_done(&f.call);
    membership_done(&f.present);
    membership_done(&f.next);
    return status;
}
