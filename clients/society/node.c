/* node.c - see society.h. */
#include "credentials/credentials.h"
#include "door/calls/names.h"
#include "internal.h"
#include "trouble.h"

#include <coalition/bind.h>
#include <mosaik/collection.h>

#include <stdio.h>

#define ASK_MS 2000u /* hosts are few, and a change of seats waits for their answers */

enum trouble { OF_RENEWAL, OF_RECORDS, OF_COMMITTEES, OF_EVICTION, OF_KEEPING };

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

int society_operator_open(struct society_node *s, struct mk_network **ret, struct mk_key *ret_key,
                          struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const int rv = credentials_key_read(
        s->o.loop, ret_key, mk_files_join(&a, s->o.folder, MK_STR("operator.key")), reterr);

    mk_arena_done(&a);
    *ret = NULL;
    return rv != 0
               ? rv
               : mk_network_open(s->o.loop, ret,
                                 &(struct mk_network_options){.key = ret_key,
                                                              .hints = &s->renewer.m.state.nearby,
                                                              .n_hints = 1},
                                 reterr);
}

/* A network cannot link to itself, so the operator writes. */
int society_as_operator(struct society_node *s,
                        int (*work)(struct society_node *s, struct mk_network *net,
                                    struct mk_arena *a, struct mk_fault *reterr),
                        struct mk_fault *reterr)
{
    const struct membership_request renew = {membership_request_Renew};
    struct membership_call call = {0};
    struct mk_arena a = {0};
    struct mk_network *net;
    struct mk_key key;
    int rv = society_operator_open(s, &net, &key, reterr);

    if (rv == 0 && membership_call_run(&call, &s->renewer.m, net, &renew, SOCIETY_WRITE_MS) != 0)
        rv = mk_fault(reterr, call.status, "%s", call.fault.text);
    if (rv == 0)
        rv = mk_network_renew(net, call.granted.tickets.v, call.granted.tickets.n, reterr);
    if (rv == 0)
        rv = work(s, net, &a, reterr);
    membership_call_done(&call);
    mk_network_close(net);
    mk_key_done(&key);
    mk_arena_done(&a);
    return rv;
}

int society_open_role(struct society_node *s, struct mk_bond **ret, struct mk_network *net,
                      const char *role, struct mk_arena *a, struct mk_fault *reterr)
{
    struct coa_disk_loader files = coa_disk_loader(s->o.loop);
    struct coa_coalition_file f = {0};
    struct coa_component component;
    int rv = coa_file_open(&f, mk_files_join(a, s->o.folder, MK_STR(MEMBERSHIP_COALITION)),
                           &files.base.loader, reterr);

    *ret = NULL;
    if (rv == 0)
        rv = coa_file_component(&component, &f, role, a, reterr);
    if (rv == 0)
        rv = mk_bond_open(net, ret, &component.reference, reterr);
    coa_coalition_file_done(&f);
    return rv != 0 ? rv : mk_bond_wait(*ret, SOCIETY_WRITE_MS, reterr);
}

/* --- the map `names` -------------------------------------------------------------------------- */

/* Of each name its latest key. A member that has gone keeps its entry, since its tasks and mail
 * stay. */
static struct mk_op node_names(const struct membership_list *r, struct mk_arena *a)
{
    struct mk_op_entry *v = mk_arena_take(a, (r->n + 1) * sizeof *v);
    size_t n = 0;

    for (const struct membership_record *x = r->v; x < r->v + r->n; x++) {
        if (!x->host && x->peer.some && membership_list_named(r, x->name, false) == x)
            v[n++] = (struct mk_op_entry){mk_encode_in(a, &mk_text_type, &x->name),
                                          mk_encode_in(a, &mk_peer_type, &x->peer.v)};
    }
    return (struct mk_op){mk_op_Extend, .u.extend = {{v, n}}};
}

static struct mk_id node_names_hash(const struct mk_op *op, struct mk_arena *a)
{
    return mk_hash(mk_encode_in(a, &mk_op_type, op));
}

static int node_put_names(struct society_node *s, struct mk_network *net, struct mk_arena *a,
                          struct mk_fault *reterr)
{
    const struct mk_op op = node_names(&s->view.list, a);
    struct mk_written written;
    struct mk_bond *bond;
    int rv = society_open_role(s, &bond, net, SOCIETY_NAMES, a, reterr);

    if (rv == 0)
        rv = mk_collection_write_wait(bond, &door_names_spec, &op, MK_STEP_CERTIFIED,
                                      SOCIETY_WRITE_MS, &written, reterr);
    if (rv == 0)
        s->names = node_names_hash(&op, a);
    return rv;
}

static int node_write_names(struct society_node *s, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const struct mk_op op = node_names(&s->view.list, &a);
    const struct mk_id hash = node_names_hash(&op, &a);
    struct mk_fault why;
    int rv = 0;

    if (op.u.extend.entries.n > 0 && !mk_id_eq(&hash, &s->names))
        rv = society_as_operator(s, node_put_names, &why);
    mk_arena_done(&a);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "the map `names` is not written yet: %s", why.text);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static void node_asked_cb(struct membership_renewer *r)
{
    struct society_node *s = mk_container_of(r, struct society_node, renewer);
    struct mk_fault fault;

    if (r->call.status != 0)
        mk_fault(&fault, 0, "the tickets were not renewed: %s", r->call.fault.text);
    else if (r->m.state.status.standing != membership_standing_Member)
        membership_explain(&r->m, fault.text);
    else
        fault.text[0] = '\0';
    node_trouble(s, OF_RENEWAL, fault.text[0] != '\0' ? fault.text : NULL);
    if (r->call.granted.tickets.n > 0)
        mk_network_renew(r->net, r->m.tickets, r->m.n_tickets, NULL);
    if (s->o.signer == NULL && r->call.status == 0)
        society_seats_sign(s, &r->call.answer.proposals);
}

static void node_timer_cb(struct mk_timer *t)
{
    struct society_node *s = mk_container_of(t, struct society_node, timer);
    struct mk_fault fault;

    /* Not in society_node_work(), which may be waiting for a committee. */
    node_trouble(s, OF_RECORDS, society_view_tick(s, &fault) != 0 ? fault.text : NULL);
    s->renewer.writes_files = s->o.signer != NULL || s->view.by_quorum;
    membership_renewer_poll(&s->renewer, 0);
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
    society_keep_open(s);
    r->net = mk_node_network(o->node);
    r->every_ms = ASK_MS;
    r->asked = node_asked_cb;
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
    ready = mk_node_ready(s->o.node, NULL);
    if (ready && !s->ready)
        society_view_import(s, NULL);
    if (ready)
        node_trouble(s, OF_KEEPING, society_keep_work(s, &fault) != 0 ? fault.text : NULL);
    if (ready && s->o.signer != NULL) {
        const int rv = node_write_names(s, &fault);

        node_trouble(s, OF_COMMITTEES,
                     society_seats_work(s, &fault) != 0 || rv != 0 ? fault.text : NULL);
        node_trouble(s, OF_EVICTION, society_evict_work(s, &fault) != 0 ? fault.text : NULL);
    } else if (ready && s->view.by_quorum) {
        node_trouble(s, OF_COMMITTEES, society_seats_work(s, &fault) != 0 ? fault.text : NULL);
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
    mk_timer_stop(&s->timer);
    membership_renewer_done(&s->renewer);
    society_view_close(s);
    if (s->applications != NULL)
        mk_issuer_signer_close(s->applications);
    for (size_t i = 0; i < MK_COUNT(s->heard); i++)
        mk_arena_done(&s->heard[i].arena);
    mk_arena_done(&s->seats_arena);
    mk_free(s->gone);
    mk_buf_done(&s->news);
    mk_free(s);
}
