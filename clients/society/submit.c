/* submit.c - a host puts changes of the member list into the log. See view.h.
 *
 * It tries each command on its own list first, so that strangers cannot write to the log. */
#include "internal.h"
#include "workspace/workspace.h"

#include <mosaik/values.h>

#define IMPORT_BATCH 12u /* of the largest records, so many fit a command */
#define DEFERRAL_MS 500u
#define DEFERRALS_MAX 8u /* then our clock is the odd one, and the command takes machine time */
#define FLUSH_MS 10000u

static bool submit_is_busy(const struct society_view *v)
{
    for (size_t i = 0; i < MK_COUNT(v->submissions); i++) {
        if (v->submissions[i].pending)
            return true;
    }
    return false;
}

static void submit_note_success(struct society_node *s, const struct society_submission *x)
{
    const struct membership_record *member;

    society_view_refresh(s, NULL);
    if (!x->joins.some && !x->leaves.some)
        return;
    if (x->joins.some && s->o.signer != NULL)
        mk_issuer_signer_unbar(s->o.signer, &x->joins.v, NULL);
    member = membership_list_of(&s->view.list, x->joins.some ? &x->joins.v : &x->leaves.v);
    if (member != NULL)
        society_tell(s, "%.*s has %s%s.", SOCIETY_STR(member->name),
                     x->joins.some ? "joined" : "left", member->host ? " as a host" : "");
}

static void submit_done_cb(struct mk_exec *exec, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    struct society_submission *x = mk_container_of(exec, struct society_submission, exec);

    x->pending = false;
    if (status == MK_EREFUSED) {
        x->refusal = *fault;
        x->refused_until_ns = mk_now(x->node->o.loop) + 2 * MK_S;
    } else if (status == 0 && outcome->answer.n == 0) {
        x->node->view.deferrals++;
        x->refused_until_ns = mk_now(x->node->o.loop) + DEFERRAL_MS * MK_MS;
    } else if (status == 0) {
        x->node->view.deferrals = 0;
        submit_note_success(x->node, x);
        society_view_import(x->node, NULL);
    }
}

/* MK_EFULL, or MK_EREFUSED if the log has just refused the same. */
static int submit_send(struct society_node *s, const struct society_submission *what,
                       const struct workspace_command *c, struct mk_fault *reterr)
{
    struct society_submission *unused = NULL;
    struct mk_buf bytes = {0};

    for (size_t i = 0; i < MK_COUNT(s->view.submissions); i++) {
        struct society_submission *x = &s->view.submissions[i];

        if (!x->pending && x->refused_until_ns <= mk_now(s->o.loop))
            unused = x;
        else if (mk_id_eq(&x->digest, &what->digest))
            return x->refusal.text[0] == '\0'
                       ? MK_EFULL
                       : mk_fault_from(reterr, MK_EREFUSED, &x->refusal, "%s", x->refusal.text);
    }
    if (unused == NULL)
        return MK_EFULL;
    *unused = *what;
    unused->exec.cb = submit_done_cb;
    unused->node = s;
    mk_encode(&bytes, &workspace_command_type, c);
    unused->pending = mk_hosted_submit(s->o.node, &unused->exec, &s->renewer.m.charter->workspace,
                                       mk_buf_bytes(&bytes)) == 0;
    mk_buf_done(&bytes);
    return MK_EFULL;
}

int society_view_submit(struct society_node *s, struct membership_status *ret_refusal,
                        const struct membership_submit *x, struct mk_fault *reterr)
{
    const struct membership_context context = society_context(&s->renewer.m, &s->view.list);
    const struct workspace_command c = {
        workspace_command_ChangeMembers,
        .u.change_members = {x->command, s->view.deferrals < DEFERRALS_MAX ? context.now_s : 0}};
    const struct membership_action *action = &x->command.action;
    struct society_submission what = {
        .digest = mk_hash_value("submission", NULL, &membership_command_type, &x->command)};
    struct membership_effect effect;
    struct mk_arena a = {0};
    int rv = membership_decide(&s->view.list, &effect, &x->command, &context, &a, reterr);

    *ret_refusal = effect.refusal;
    if (action->tag == membership_action_Accept)
        what.joins = (struct mk_opt_peer){true, action->u.accept.key};
    if (action->tag == membership_action_End && action->u.end.left && effect.changed.n > 0)
        what.leaves = effect.changed.v[0].peer;
    mk_arena_done(&a);
    if (!s->view.in_files && !s->view.from_log)
        return MK_EFULL;
    if (rv != 0 || x->trial || effect.changed.n == 0)
        return rv;
    if (!s->view.in_files)
        return submit_send(s, &what, &c, reterr);
    rv = society_records_change(&s->renewer.m, &x->command, reterr);
    if (rv == 0)
        submit_note_success(s, &what);
    return rv;
}

static uint32_t submit_ticket_life_s(const struct society_node *s)
{
    return (uint32_t)(s->settings.ticket_life / 1000);
}

int society_view_configure(struct society_node *s, struct mk_fault *reterr)
{
    const struct membership_record *founder = membership_list_founder(&s->view.list);
    struct membership_submit x = {
        .command.action = {membership_action_Configure, .u.configure = {submit_ticket_life_s(s)}}};
    struct membership_status unused;
    int rv;

    if (s->o.signer == NULL || !s->view.from_log || s->view.holding || submit_is_busy(&s->view) ||
        founder == NULL || !founder->admin || founder->ticket_life_s == submit_ticket_life_s(s))
        return 0;
    x.command.serial = founder->serial + 1;
    membership_command_sign(&x.command, &s->renewer.m.charter->workspace, s->o.key);
    rv = society_view_submit(s, &unused, &x, reterr);
    return rv == MK_EFULL ? 0 : rv;
}

/* --- importing -------------------------------------------------------------------------------- */

static int submit_import_batch(struct society_node *s, const struct mk_hosted *workspace,
                               struct mk_fault *reterr)
{
    const struct membership_list *l = &s->view.list;
    const struct membership_record *founder = membership_list_founder(l);
    struct membership_record *batch = mk_alloc(IMPORT_BATCH * sizeof *batch);
    struct mk_bytes known;
    size_t n = 0;
    int rv;

    for (size_t i = 0; i < l->n && n < IMPORT_BATCH; i++) {
        if (!l->v[i].founder && mk_map_get(workspace->surfaces, WORKSPACE_MEMBERS,
                                           MK_ID_BYTES(&l->v[i].id), &known) != 0)
            batch[n++] = l->v[i];
    }
    if (n < IMPORT_BATCH && founder != NULL) {
        batch[n] = *founder;
        batch[n++].ticket_life_s = submit_ticket_life_s(s);
    }
    rv = submit_send(s, &(struct society_submission){0},
                     &(struct workspace_command){workspace_command_ImportEntries,
                                                 .u.import_entries = {{batch, n}}},
                     reterr);
    mk_free(batch);
    return rv == MK_EFULL ? 0 : rv;
}

/* The list is frozen first, so a change can never fall between the files and the log. */
int society_view_import(struct society_node *s, struct mk_fault *reterr)
{
    const struct membership *m = &s->renewer.m;
    struct society_view *v = &s->view;
    struct mk_hosted workspace;

    if (s->o.signer == NULL || v->from_log || v->list.n == 0 || !mk_node_ready(s->o.node, NULL) ||
        !mk_hosted_state(s->o.node, &workspace, &m->charter->workspace) || workspace.replaying)
        return 0;
    if (v->in_files) {
        const int rv = society_records_freeze(m, reterr);

        if (society_copy_read(m, &v->list, &v->version, NULL) != 0)
            return rv;
        v->in_files = false;
        v->replicated = true;
    }
    return submit_import_batch(s, &workspace, reterr);
}

/* --- what was given while the host was stopped ------------------------------------------------ */

static void submit_flushed_cb(struct membership_call *c)
{
    struct society_node *s = mk_container_of(c, struct society_node, view.flush);

    if (c->status != 0 && c->status != MK_EREFUSED)
        return;
    if (c->status != 0)
        society_tell(s,
                     "warning: a command that you gave while this host was stopped was refused: %s",
                     c->fault.text);
    mk_files_remove(s->o.loop, mk_buf_text(&s->view.flush_path), 0);
    if (!door_path_exists(mk_buf_text(&s->view.flush_path)))
        (void)society_view_flush(s, NULL); /* a command that is not sent stays in pending/ */
}

/* An unreadable file may be a removal, so the host goes on holding. */
int society_view_flush(struct society_node *s, struct mk_fault *reterr)
{
    struct membership_query q = {membership_query_Submit};
    struct society_view *v = &s->view;
    struct mk_arena a = {0};
    struct mk_fault why;
    const char *path;
    int rv;

    if (v->flush.pending)
        return 0;
    rv = society_pending_read(&s->renewer.m, &q.u.submit.command, &path, 0, &a, &why);
    if (rv == 0) {
        mk_buf_clear(&v->flush_path);
        mk_buf_put_str(&v->flush_path, path);
        v->flush.cb = submit_flushed_cb;
        membership_query_start(&v->flush, &s->renewer.m, s->renewer.net, &q, FLUSH_MS);
    }
    mk_arena_done(&a);
    v->holding &= rv != MK_ENOTFOUND;
    return rv == 0 || rv == MK_ENOTFOUND
               ? 0
               : mk_fault_from(reterr, rv, &why, "%s; delete that file, and repeat its command",
                               why.text);
}

/* --- the founder's revocation list ------------------------------------------------------------ */

/* Members spread the list, so it may outlive a removal that a sole host lost with a restore. */
static void submit_repeat_removal(struct society_node *s, const struct mk_id *id)
{
    struct membership_submit x = {.command.action = {membership_action_End, .u.end = {*id}}};
    struct membership_status unused;

    membership_command_sign(&x.command, &s->renewer.m.charter->workspace, s->o.key);
    society_view_submit(s, &unused, &x, NULL);
}

/* A key whose time is merely over is not barred: the clock may be wrong, or the time extended. */
int society_view_revoke(struct society_node *s, struct mk_fault *reterr)
{
    const struct membership_list *l = &s->view.list;
    struct mk_buf barred = {0};
    int rv;

    if (s->o.signer == NULL || l->n == 0 || submit_is_busy(&s->view))
        return 0;
    for (size_t i = 0; i < l->n; i++) {
        const struct membership_record *x = &l->v[i];
        const bool out = !membership_record_admits(x, 0);

        if (!x->peer.some || x->lease_s != 0 ||
            !(out || mk_issuer_has_barred(s->renewer.net, &s->view.admitter.root, &x->peer.v)) ||
            membership_list_of(l, &x->peer.v) != x)
            continue;
        if (out)
            mk_buf_put(&barred, &x->peer.v, sizeof x->peer.v);
        else if (!s->view.by_quorum && !x->host)
            submit_repeat_removal(s, &x->id);
        else if (s->view.by_quorum && s->view.from_log) /* it rejoined through other hosts */
            mk_issuer_signer_unbar(s->o.signer, &x->peer.v, NULL);
    }
    rv = mk_issuer_signer_bar(s->o.signer, (const void *)barred.p,
                              barred.n / sizeof(struct mk_peer), reterr);
    mk_buf_done(&barred);
    return rv;
}
