/* change.c - see change.h. */
#include "credentials/credentials.h"
#include "gateway/directory/proxy.h"
#include "internal.h"
#include "membership/advice.h"

#define CATCH_UP_MS 2000u
#define CHANGE_PAUSE_MS 20u

static bool change_has(struct coa_tool *t, const char *folder, const char *name)
{
    return door_path_exists(mk_files_join(&t->arena, folder, mk_str_of(name)));
}

bool society_is_host(struct coa_tool *t, const char *folder)
{
    return change_has(t, folder, "node.key") && change_has(t, folder, MEMBERSHIP_STATE);
}

int society_own_key(struct coa_tool *t, struct mk_key *ret, const struct membership *m,
                    struct mk_fault *reterr)
{
    const char *name = society_is_host(t, m->folder) ? "node.key" : "peer.key";

    return credentials_key_read(t->loop, ret, mk_files_join(&t->arena, m->folder, mk_str_of(name)),
                                reterr);
}

const struct membership_record *society_own_record(struct coa_tool *t, const struct membership *m,
                                                   const struct membership_list *l)
{
    struct mk_key key;
    const struct membership_record *x =
        society_own_key(t, &key, m, NULL) == 0 ? membership_list_of(l, &key.peer) : NULL;

    mk_key_done(&key);
    return x;
}

static bool change_is_stopped(struct coa_tool *t, const struct membership *m)
{
    return society_is_host(t, m->folder) && !society_is_running(t, m->folder);
}

/* Can other hosts decide while this one is stopped? Not before its earlier commands. */
static bool change_can_do_without(struct coa_tool *t, const struct membership *m)
{
    struct membership_command c;
    const char *path;

    return (membership_charter_tolerates_liars(m->charter) || !society_is_founder(t, m->folder)) &&
           society_pending_read(m, &c, &path, 0, &t->arena, NULL) == MK_ENOTFOUND;
}

static bool change_is_outage(int rv)
{
    return rv == MK_EUNREACHABLE || rv == MK_ENOMAJORITY;
}

int society_list_stored(struct coa_tool *t, struct membership_list *ret, const struct membership *m,
                        struct mk_fault *ret_skipped)
{
    struct membership_effect effect;
    struct membership_command c;
    struct mk_fault fault;
    const char *path;
    uint64_t version;
    int rv = 0;

    ret_skipped->text[0] = '\0';
    if (change_has(t, m->folder, SOCIETY_MEMBERS))
        rv = society_records_read(m, ret, ret_skipped, &fault);
    if (change_has(t, m->folder, SOCIETY_COPY)) { /* it may have appeared just now */
        ret_skipped->text[0] = '\0';
        rv = society_copy_read(m, ret, &version, &fault);
    }
    for (size_t i = 0; society_pending_read(m, &c, &path, i, &t->arena, NULL) == 0; i++) {
        const struct membership_context context = society_context(m, ret);

        if (membership_decide(ret, &effect, &c, &context, &t->arena, NULL) == 0)
            membership_list_apply(ret, &effect);
    }
    return coa_tool_fail(t, rv, &fault);
}

void society_renew(struct coa_tool *t, const struct membership *m, uint32_t timeout_ms)
{
    const struct membership_request renew = {membership_request_Renew};
    struct membership_call call = {0};
    struct membership copy = {0};
    struct mk_key key = {0};

    if (society_is_host(t, m->folder) || door_folder_check_user(m->folder, NULL) != 0 ||
        m->state.status.standing == membership_standing_Left ||
        society_own_key(t, &key, m, NULL) != 0)
        return;
    membership_call_wait(&call, m, &key, &renew, timeout_ms);
    if (membership_read(&copy, t->loop, m->folder, NULL) == 0 &&
        copy.state.status.standing != membership_standing_Left)
        (call.status == 0 ? membership_keep : membership_keep_roster)(&copy, &call, NULL);
    membership_call_done(&call);
    membership_done(&copy);
    mk_key_done(&key);
}

/* An agent whose gateway is stopped would otherwise depend on the hosts that it last knew. */
static bool change_is_behind(struct coa_tool *t, const struct membership *m,
                             const struct membership_list *l, const struct mk_roster *newest)
{
    const struct membership_hosts hosts = membership_list_hosts(l, &t->arena);

    return society_unknown_host(m->charter, &hosts) != NULL ||
           (newest->epoch > 1 && (newest->epoch > m->issuer.roster.epoch ||
                                  !membership_charter_tolerates_liars(m->charter)));
}

int society_list_fetch(struct coa_tool *t, struct membership_list *ret, const struct membership *m,
                       uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct membership_query q = {membership_query_List, .u.list = {MEMBERSHIP_WITH_DETAILS}};
    struct membership_entries page = {.n = MEMBERSHIP_PAGE};
    struct membership_call call = {0};
    struct mk_buf all = {0};
    struct mk_key key;
    int rv = society_own_key(t, &key, m, reterr);

    if (rv == 0)
        rv = door_proxy_and_roots_recall(t->loop, m->folder, reterr);
    while (rv == 0 && page.n == MEMBERSHIP_PAGE &&
           all.n < MEMBERSHIP_RECORDS_MAX * sizeof *page.v) {
        rv = membership_query_wait(&call, m, &key, &q, timeout_ms);
        *reterr = call.fault;
        mk_datum_copy(&page, &membership_entries_type,
                      &(struct membership_entries){call.records.v, call.records.n}, &t->arena);
        mk_buf_put(&all, page.v, page.n * sizeof *page.v);
        q.u.list.from += MEMBERSHIP_PAGE;
    }
    if (rv == 0) {
        membership_list_set(ret, (const void *)all.p, all.n / sizeof *page.v);
        if (change_is_behind(t, m, ret, &call.issuer.roster))
            society_renew(t, m, timeout_ms);
    }
    membership_call_done(&call);
    mk_buf_done(&all);
    mk_key_done(&key);
    return rv;
}

int society_list(struct coa_tool *t, struct membership_list *ret, const struct membership *m)
{
    struct mk_fault fault;
    uint32_t timeout_ms;
    int rv, status = society_timeout(t, &timeout_ms);

    if (status == 0)
        status = society_list_stored(t, ret, m, &fault);
    if (status != 0)
        return status;
    if (fault.text[0] != '\0')
        coa_tool_note(t, "warning: a member is left out: %s", fault.text);
    if (ret->n > 0 && !(change_has(t, m->folder, SOCIETY_COPY) && change_is_stopped(t, m) &&
                        change_can_do_without(t, m)))
        return 0;
    rv = society_list_fetch(t, ret, m, timeout_ms, &fault);
    if (rv == MK_EUNREACHABLE && !society_is_host(t, m->folder))
        return coa_tool_error_from(
            t, rv, &fault,
            "%s; if the host has moved or was replaced, " MEMBERSHIP_ADVICE_FOLLOW("%s"),
            fault.text, society_quote(&t->arena, m->folder));
    return ret->n > 0 && change_is_outage(rv) ? 0 : coa_tool_fail(t, rv, &fault);
}

/* The others answer only this host's key, which is better left to its node while that runs. */
void society_list_after_vote(struct coa_tool *t, struct membership_list *ret,
                             const struct membership *m, const struct membership_list *before,
                             uint32_t timeout_ms)
{
    const struct membership_record *was = society_own_record(t, m, before), *now;
    struct mk_fault fault;
    uint64_t version;

    now = society_copy_read(m, ret, &version, NULL) == 0 ? society_own_record(t, m, ret) : NULL;
    if (was != NULL && now != NULL && now->serial > was->serial)
        return;
    membership_list_done(ret);
    society_list_fetch(t, ret, m, timeout_ms, &fault);
}

/* The quorum need not include this host, whose copy the next command reads. */
static void change_await_copy(struct coa_tool *t, const struct membership *m,
                              const struct membership_list *l, const struct membership_command *c)
{
    const struct membership_context context = society_context(m, l);
    const uint64_t until_ns = mk_now(t->loop) + CATCH_UP_MS * MK_MS;
    struct membership_list list = {0};
    struct membership_effect effect;
    uint64_t version;

    while (mk_now(t->loop) < until_ns && society_copy_read(m, &list, &version, NULL) == 0 &&
           membership_decide(&list, &effect, c, &context, &list.arena, NULL) == 0 &&
           effect.changed.n > 0)
        mk_loop_turn(t->loop, CHANGE_PAUSE_MS);
    membership_list_done(&list);
}

static int change_submit(const struct membership *m, const struct membership_command *c,
                         uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct membership_call call = {0};
    const int rv = membership_query_wait(
        &call, m, NULL, &(struct membership_query){membership_query_Submit, .u.submit = {*c}},
        timeout_ms);

    mk_fault_from(reterr, rv, &call.fault, "%s%s", call.fault.text,
                  change_is_outage(rv)
                      ? "; the change may still take effect, so repeat this command to be sure"
                      : "");
    membership_call_done(&call);
    return rv;
}

static int change_sign(struct coa_tool *t, struct membership_command *io,
                       const struct membership *m, const struct membership_list *l,
                       struct mk_fault *reterr)
{
    const struct membership_record *author;
    struct mk_key key;
    int rv = mk_validate(&membership_command_type, io, reterr);

    if (rv == 0)
        rv = society_own_key(t, &key, m, reterr);
    if (rv != 0)
        return rv;
    author = membership_list_of(l, &key.peer);
    /* Two commands with one serial would count as the same, so the low bits are random. */
    mk_entropy(t->loop, &io->serial, sizeof io->serial);
    io->serial = (io->serial >> 48) +
                 mk_max(mk_wall_ms(t->loop) << 16, author != NULL ? author->serial + 1 : 0);
    membership_command_sign(io, &m->charter->workspace, &key);
    mk_key_done(&key);
    return 0;
}

int society_change(struct coa_tool *t, const struct membership *m, const struct membership_list *l,
                   const struct membership_action *action, enum society_outcome *ret)
{
    const struct membership_context context = society_context(m, l);
    const bool stopped = change_is_stopped(t, m);
    enum society_outcome outcome = SOCIETY_IN_FILES;
    struct membership_command c = {.action = *action};
    struct membership_effect effect;
    struct mk_fault fault;
    uint32_t timeout_ms;
    int rv = society_timeout(t, &timeout_ms);

    if (rv != 0)
        return rv;
    rv = change_sign(t, &c, m, l, &fault);
    if (rv == 0)
        rv = society_records_change(m, &c, &fault);
    if (rv == MK_ESTALE) {
        /* Even a directory that looks stopped may be a copy of one that runs. */
        outcome = SOCIETY_COMMITTED;
        rv = change_submit(
            m, &c, stopped && !change_can_do_without(t, m) ? mk_min(timeout_ms, 1000u) : timeout_ms,
            &fault);
        if (rv == 0 && !change_is_stopped(t, m))
            change_await_copy(t, m, l, &c);
    }
    if (stopped && change_is_outage(rv)) {
        outcome = SOCIETY_QUEUED;
        rv = membership_decide(l, &effect, &c, &context, &t->arena, &fault);
        if (rv == 0 && effect.changed.n > 0)
            rv = society_pending_add(m, &c, &fault);
    }
    if (ret != NULL)
        *ret = outcome;
    return coa_tool_fail(t, rv, &fault);
}
