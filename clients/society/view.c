/* view.c - see view.h.
 *
 * A restarted member applies its log only once it has a leader. Until it has got as far as before,
 * the stored copy serves, so neither admission nor renewal needs a leader. */
#include "internal.h"
#include "workspace/workspace.h"

#include <internal/vec.h>
#include <internal/os.h>

#include <sys/stat.h>
#include <unistd.h>

#define TIMES_APART_MS 2000u /* the coarsest times of file systems */
#define SETTLED_TICKS 5u     /* after which a log that is behind the copy counts as rolled back */

struct rosters {
    const struct mk_roster *v[MK_TICKETS_MAX];
    size_t n; /* 0 unless this host has them all */
    struct mk_id digest;
};

static struct rosters view_rosters(const struct society_node *s)
{
    const struct membership_charter *c = s->renewer.m.charter;
    struct rosters r = {.n = c->n_organisms};

    for (size_t i = 0; i < r.n; i++) {
        struct mk_hosted hosted;

        if (!mk_hosted_state(s->o.node, &hosted, &c->deployments[i]))
            return (struct rosters){0};
        r.v[i] = hosted.roster;
        r.digest = mk_derive(&r.digest, mk_bytes_str(MK_ID_BYTES(&hosted.roster->previous)));
    }
    return r;
}

/* A host is seated from when all committees have it until none has. */
static bool view_is_seated(const struct membership_list *l, const struct membership_record *x,
                           const struct rosters *r)
{
    size_t has = 0;

    if (r->n == 0 || !x->host || !x->peer.some || membership_list_of(l, &x->peer.v) != x)
        return x->seated;
    for (size_t i = 0; i < r->n; i++)
        has += mk_roster_has(r->v[i], &x->peer.v);
    return x->ended == membership_standing_Member ? has == r->n : has > 0;
}

/* Takes next. Admissions are checked later, since a committee may be calling. */
static void view_replace(struct society_node *s, struct membership_list *next)
{
    for (size_t i = 0; i < next->n; i++) {
        const struct membership_record *x = &next->v[i];
        const struct membership_record *was =
            x->host ? membership_list_find(&s->view.list, &x->id) : NULL;

        if (was != NULL && was->seated != x->seated)
            society_tell(s, "%.*s %s.", SOCIETY_STR(x->name),
                         x->seated ? "is now a host" : "is no longer a host");
    }
    membership_list_done(&s->view.list);
    s->view.list = *next;
    s->due = true;
    mk_timer_start(s->o.loop, &s->view.recheck, 0);
}

/* 0: the directory may change unnoticed. */
static uint64_t view_files_time(const struct society_node *s)
{
    struct mk_arena a = {0};
    uint64_t ms = 0;
    struct stat st;

    if (stat(mk_files_join(&a, s->o.folder, MK_STR(SOCIETY_MEMBERS)), &st) == 0)
        ms = (uint64_t)mk_os_modified(&st).tv_sec * 1000 +
             (uint64_t)mk_os_modified(&st).tv_nsec / MK_MS;
    mk_arena_done(&a);
    return ms + TIMES_APART_MS < mk_wall_ms(s->o.loop) && s->view.skipped.text[0] == '\0' ? ms : 0;
}

static int view_read_files(struct society_node *s, struct mk_fault *reterr)
{
    const struct rosters r = mk_node_ready(s->o.node, NULL) ? view_rosters(s) : (struct rosters){0};
    const uint64_t version = view_files_time(s);
    struct society_view *v = &s->view;
    struct membership_list next = {0};
    int fd, rv;

    if (version != 0 && version == v->version && mk_id_eq(&r.digest, &v->rosters))
        return 0;
    rv = society_records_lock(s->o.folder, &fd, reterr);
    if (rv != 0)
        return rv;
    rv = society_records_read(&s->renewer.m, &next, &v->skipped, reterr);
    for (size_t i = 0; rv == 0 && i < next.n; i++) {
        if (next.v[i].seated == view_is_seated(&next, &next.v[i], &r))
            continue;
        next.v[i].seated = !next.v[i].seated;
        rv = society_records_save(s->o.loop, s->o.folder, &next.v[i], reterr);
    }
    close(fd);
    if (next.n > 0)
        view_replace(s, &next);
    v->version = rv == 0 ? version : 0;
    v->rosters = r.digest;
    return rv;
}

static void view_save(struct society_node *s, struct mk_fault *reterr)
{
    s->view.unsaved =
        society_copy_write(&s->renewer.m, &s->view.list, s->view.version, reterr) != 0;
}

static void view_read_log(struct society_node *s, const struct mk_hosted *workspace)
{
    const uint64_t version = membership_list_version(workspace->surfaces, WORKSPACE_MEMBERS);
    const struct rosters r = view_rosters(s);
    struct society_view *v = &s->view;
    struct membership_list next = {0};

    if (v->from_log && version == v->version && mk_id_eq(&r.digest, &v->rosters))
        return;
    v->from_log = false;
    if (version == 0 || (v->replicated && version < v->version && v->settled_ticks < SETTLED_TICKS))
        return;
    membership_list_load(&next, workspace->surfaces, WORKSPACE_MEMBERS, workspace->roster);
    if (membership_list_founder(&next) == NULL) {
        membership_list_done(&next);
        return;
    }
    for (size_t i = 0; i < next.n; i++)
        next.v[i].seated = view_is_seated(&next, &next.v[i], &r);
    view_replace(s, &next);
    v->from_log = v->replicated = true;
    v->in_files = false;
    v->skipped.text[0] = '\0';
    v->version = version;
    v->rosters = r.digest;
    view_save(s, NULL);
}

static void view_follow_log(struct society_node *s)
{
    const struct membership *m = &s->renewer.m;
    struct society_view *v = &s->view;
    bool by_quorum = m->issuer.roster.epoch > 1;
    struct mk_hosted workspace;

    if (mk_hosted_state(s->o.node, &workspace, &m->charter->workspace)) {
        view_read_log(s, &workspace);
        by_quorum |= v->from_log && (workspace.trust.rule != MK_TRUST_ALL ||
                                     !mk_roster_has(workspace.roster, &m->charter->founder.peer));
    }
    if (by_quorum && !v->by_quorum)
        mk_timer_start(s->o.loop, &v->recheck, 0);
    v->by_quorum |= by_quorum;
}

int society_view_refresh(struct society_node *s, struct mk_fault *reterr)
{
    view_follow_log(s);
    return s->view.in_files ? view_read_files(s, reterr) : 0;
}

static void view_changed_cb(void *arg)
{
    view_follow_log(arg);
}

static void view_note_former(struct society_node *s)
{
    const struct membership_list *l = &s->view.list;
    const uint64_t now_s = society_now_s(s->o.loop);
    MK_AUTO_VEC(struct mk_peer, former);

    for (size_t i = 0; i < l->n; i++) {
        const struct membership_record *x = &l->v[i];

        if (x->peer.some && !membership_record_admits(x, now_s) &&
            membership_list_of(l, &x->peer.v) == x)
            MK_VEC_PUSH(&former, x->peer.v);
    }
    society_evict_note(s, former.v, former.n);
}

static void view_recheck_cb(struct mk_timer *t)
{
    struct society_node *s = mk_container_of(t, struct society_node, view.recheck);

    view_note_former(s);
    mk_hosted_recheck(s->o.node);
}

int society_view_tick(struct society_node *s, struct mk_fault *reterr)
{
    static int (*const steps[])(struct society_node *, struct mk_fault *) = {
        society_view_refresh, society_view_revoke, society_view_import, society_view_flush,
        society_view_configure};
    struct society_view *v = &s->view;
    int rv = 0;

    v->settled_ticks = mk_node_ready(s->o.node, NULL) ? v->settled_ticks + 1 : 0;
    for (size_t i = 0; i < MK_COUNT(steps); i++) {
        const int error = steps[i](s, reterr);

        rv = error != 0 ? error : rv;
    }
    view_note_former(s);
    if (v->unsaved)
        view_save(s, reterr);
    if (rv == 0 && v->skipped.text[0] != '\0')
        rv = mk_fault_from(reterr, MK_EIO, &v->skipped, "%s", v->skipped.text);
    return v->unsaved ? MK_EIO : rv;
}

/* Tickets are revoked before the loop first runs. If that fails the node still starts: the timer
 * tries again, and logs the reason. A damaged copy is replaced from the log. */
int society_view_open(struct society_node *s, struct mk_fault *reterr)
{
    struct membership *m = &s->renewer.m;
    struct society_view *v = &s->view;
    int rv;

    v->replicated = society_copy_read(m, &v->list, &v->version, NULL) != MK_ENOTFOUND ||
                    door_path_exists(mk_files_join(&m->arena, m->folder, MK_STR(SOCIETY_IMPORTED)));
    v->in_files = !v->replicated && s->o.signer != NULL;
    v->holding = true;
    v->recheck.cb = view_recheck_cb;
    v->admitter = (struct mk_admitter){m->charter->ids.tickets_root, society_gate_ask};
    mk_issuer_book_admit_by(mk_network_issuers(s->renewer.net), &v->admitter);
    v->watch = mk_hosted_watch(s->o.node, &m->charter->workspace, view_changed_cb, s);
    rv = society_view_refresh(s, reterr);
    society_view_revoke(s, NULL);
    (void)society_view_flush(s, NULL); /* a command that is not sent stays in pending/ */
    return rv;
}

void society_view_close(struct society_node *s)
{
    mk_issuer_book_admit_by(mk_network_issuers(s->renewer.net), NULL);
    mk_hosted_unwatch(s->view.watch);
    mk_timer_stop(&s->view.recheck);
    membership_call_done(&s->view.flush);
    mk_buf_done(&s->view.flush_path);
    membership_list_done(&s->view.list);
}
