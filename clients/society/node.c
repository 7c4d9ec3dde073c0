/* node.c - see society.h. */
#include "gateway/directory/roots.h"
#include "internal.h"
#include "quorum.h"
#include "trouble.h"

#include <stdio.h>

#define ASK_MS 2000u /* hosts are few, and a change of seats waits for their answers */

enum trouble {
    OF_RENEWAL,
    OF_RECORDS,
    OF_COMMITTEES,
    OF_EVICTION,
    OF_KEEPING,
    OF_FILES,
    OF_NAMES,
    OF_NOTES,
    OF_ERASURES,
    OF_SHARING
};

void society_tell(struct society_node *s, const char *fmt, ...)
{
    char line[2 * MK_FAULT_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(line, sizeof line, fmt, args);
    va_end(args);
    mk_buf_printf(&s->news, "%s\n", line);
}

/* why NULL: that trouble is over. */
static void node_trouble(struct society_node *s, enum trouble kind, const char *why)
{
    if (why == NULL)
        s->troubles[kind].text[0] = '\0';
    else if (coa_trouble_note(&s->troubles[kind], why))
        s->o.log(s->o.log_arg, &(struct mk_log_line){"society", .warning = true, .text = why});
}

static void node_asked_cb(struct membership_renewer *r)
{
    struct society_node *s = mk_container_of(r, struct society_node, renewer);
    struct mk_fault fault;

    if (r->call.status != 0)
        mk_fault_from(&fault, 0, &r->call.fault, "the tickets were not renewed: %s",
                      r->call.fault.text);
    else if (r->m.state.status.standing != membership_standing_Member)
        membership_explain(&r->m, fault.text);
    else
        fault.text[0] = '\0';
    node_trouble(s, OF_RENEWAL, fault.text[0] != '\0' ? fault.text : NULL);
    if (r->call.granted.tickets.n > 0)
        mk_network_renew(r->net, r->m.tickets, r->m.n_tickets, NULL);
}

static void node_timer_cb(struct mk_timer *t)
{
    struct society_node *s = mk_container_of(t, struct society_node, timer);
    struct mk_fault fault;

    /* Not in society_node_work(), which may be waiting for a committee. */
    node_trouble(s, OF_RECORDS, society_view_tick(s, &fault) != 0 ? fault.text : NULL);
    s->renewer.writes_files = s->o.signer != NULL || s->view.by_quorum;
    membership_renewer_poll(&s->renewer, 0);
    society_announce(s);
    society_renewals_save(s);
    s->due = true;
    mk_timer_start(s->o.loop, t, mk_now(s->o.loop) + MK_S);
}

static int node_open_founder(struct society_node *s, struct mk_fault *reterr)
{
    struct membership *m = &s->renewer.m;
    const struct mk_str nearby = society_nearby(&s->o.key->peer, s->o.listen, &m->arena);
    int rv = coa_disk_read_form(s->o.loop, &s->settings, &society_settings_form,
                                mk_files_join(&m->arena, m->folder, MK_STR(SOCIETY_SETTINGS)),
                                &m->arena, reterr);

    if (rv == 0 && !mk_str_eq(nearby, m->state.nearby)) {
        m->state.nearby = nearby;
        rv = membership_write_state(m, reterr);
    }
    return rv != 0 ? rv : mk_issuer_signer_delegate(s->o.signer, &s->registrar, reterr);
}

static void node_report(struct mk_status_reporter *r, json_t *io_status)
{
    const struct society_node *s = mk_container_of(r, struct society_node, reporter);

    json_object_set_new(io_status, "society",
                        json_pack("{s:b, s:b}", "has_only_copy", s->keeper.shared.has_only_copy,
                                  "signs_raise",
                                  !society_quorum_choices(s->o.folder).keeps_majority));
}

int society_node_open(struct society_node **ret, const struct society_node_options *o,
                      struct mk_fault *reterr)
{
    struct society_node *s = mk_alloc(sizeof *s);
    struct membership_renewer *r = &s->renewer;
    int rv = membership_read(&r->m, o->loop, o->folder, reterr);

    if (rv != 0) {
        mk_free(s);
        *ret = NULL;
        return rv == MK_ENOTFOUND ? 0 : rv;
    }
    *ret = s;
    s->o = *o;
    s->registrar.decide = society_registrar_decide;
    s->reporter.report = node_report;
    mk_node_set_status_reporter(o->node, &s->reporter);
    society_keep_open(s);
    society_old_notes_open(s);
    society_keep_tasks_open(s);
    society_renewals_open(&s->renewals, &r->m);
    r->net = mk_node_network(o->node);
    r->every_ms = ASK_MS;
    r->asked = node_asked_cb;
    rv = door_roots_recall(o->loop, o->folder, reterr);
    if (rv == 0)
        rv = mk_network_renew(r->net, r->m.tickets, r->m.n_tickets, reterr);
    if (rv == 0 && o->signer != NULL)
        rv = node_open_founder(s, reterr);
    else if (rv == 0)
        s->applications =
            mk_registrar_serve(r->net, &r->m.charter->ids.tickets_root, &s->registrar);
    if (rv == 0)
        rv = society_view_open(s, reterr);
    if (o->signer == NULL)
        society_tell(s, "This host is ready once it has its seat and reaches the others.");
    society_rosters_configure(s);
    s->timer.cb = node_timer_cb;
    mk_timer_start(o->loop, &s->timer, 0);
    return rv;
}

bool society_node_is_due(const struct society_node *s)
{
    return s != NULL && (s->due || (!s->ready && mk_node_ready(s->o.node, NULL)));
}

static void node_greet(struct society_node *s)
{
    const struct mk_str name = s->renewer.m.charter->coalition.config.instance_name;
    struct mk_arena a = {0};
    const char *dir = society_quote(&a, s->o.folder);

    s->ready = true;
    society_tell(s,
                 "ready: this host serves the society %.*s. Ctrl-C stops it, and it goes on "
                 "where it was.",
                 SOCIETY_STR(name));
    if (s->o.signer == NULL && s->view.from_log && !s->view.by_quorum)
        society_tell(s,
                     "It keeps a copy of everything, and gets a vote together with a third host.");
    if (s->o.signer != NULL)
        society_tell(s,
                     "Next, in another terminal:\n"
                     "  coalition agent join %s --name YOUR_AGENT\n"
                     "  coalition society invite %s --name THEIR_AGENT\n"
                     "  coalition agent page YOUR_AGENT      shows the work in a browser",
                     dir, dir);
    mk_arena_done(&a);
}

void society_node_work(struct society_node *s, struct mk_buf *news)
{
    struct mk_fault fault;
    bool ready;

    if (!society_node_is_due(s))
        return;
    s->due = false;
    society_rosters_configure(s);
    node_trouble(s, OF_COMMITTEES, society_rosters_work(s, &fault) != 0 ? fault.text : NULL);
    ready = mk_node_ready(s->o.node, NULL);
    if (ready && !s->ready)
        society_view_import(s, NULL);
    node_trouble(s, OF_ERASURES, society_keep_erasures(s, &fault) != 0 ? fault.text : NULL);
    if (ready)
        node_trouble(s, OF_KEEPING, society_keep_work(s, &fault) != 0 ? fault.text : NULL);
    if (ready)
        node_trouble(s, OF_NOTES, society_old_notes_work(s, &fault) != 0 ? fault.text : NULL);
    if (ready)
        node_trouble(s, OF_SHARING, society_keep_shared(s, &fault) != 0 ? fault.text : NULL);
    if (ready && society_has_duties(s)) {
        node_trouble(s, OF_FILES, society_seats_work(s, &fault) != 0 ? fault.text : NULL);
        node_trouble(s, OF_NAMES, society_names_work(s, &fault) != 0 ? fault.text : NULL);
        node_trouble(s, OF_EVICTION, society_evict_work(s, &fault) != 0 ? fault.text : NULL);
        society_tell_motions(s);
    }
    if (ready && !s->ready)
        node_greet(s);
    mk_buf_put(news, s->news.p, s->news.n);
    mk_buf_clear(&s->news);
}

void society_node_close(struct society_node *s)
{
    if (s == NULL)
        return;
    mk_node_set_status_reporter(s->o.node, NULL);
    mk_timer_stop(&s->timer);
    society_announcer_done(&s->announcer);
    society_renewals_save(s);
    mk_buf_done(&s->renewals.peers);
    membership_renewer_done(&s->renewer);
    society_old_notes_close(s);
    society_keep_tasks_close(s);
    society_keep_erasures_close(s);
    society_keep_shared_close(s);
    society_view_close(s);
    if (s->applications != NULL)
        mk_issuer_signer_close(s->applications);
    mk_free(s->gone);
    mk_buf_done(&s->news);
    mk_free(s);
}
