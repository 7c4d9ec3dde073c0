/* table.c - the proposals that a node has, and who counts as an insider of each. */
#include "group/core/core.h"
#include "node/host/freed.h"
#include "node/proposals/parts.h"

#include <internal/gather.h>
#include <mosaik/text.h>
#include <string.h>

#define TABLE_STRANGER_NS (60 * MK_S) /* a newcomer repeats its offer every few seconds */

/* --- who is who ------------------------------------------------------------------------------- */

bool mk_proposals_is_member(const struct mk_proposals *p, const struct mk_proposal_header *h,
                            const struct mk_peer *peer)
{
    for (size_t i = 0; i < h->committees.n; i++) {
        const struct mk_host *host =
            mk_node_host_or_successor(p->node, &h->committees.v[i].deployment);

        if (host != NULL && mk_roster_has(mk_host_deciders(host), peer))
            return true;
    }
    return false;
}

bool mk_proposals_is_insider(const struct mk_proposals *p, const struct mk_proposal_header *h,
                             const struct mk_peer *peer)
{
    for (size_t i = 0; i < h->committees.n; i++) {
        const struct mk_host *host =
            mk_node_host_or_successor(p->node, &h->committees.v[i].deployment);

        if (host != NULL && mk_group_obeys(host->group, peer))
            return true;
    }
    return mk_proposals_is_member(p, h, peer);
}

bool mk_proposals_may_access(const struct mk_proposals *p, const struct mk_proposal_header *h,
                             const struct mk_peer *peer)
{
    return mk_peer_eq(peer, mk_network_peer(p->node->network)) || mk_peer_eq(peer, &h->proposer) ||
           mk_proposals_is_insider(p, h, peer);
}

/* A retired committee keeps its last roster, whose members may since have been removed from its
 * successor. So it counts only for a proposal that names no live committee of this node. */
bool mk_proposals_is_backed(const struct mk_proposals *p, const struct mk_proposal_record *r)
{
    struct mk_proposal_committee live[MK_PROPOSAL_COMMITTEES_MAX];
    struct mk_proposal_header h = r->header;
    const struct mk_roster *unused;
    size_t n = 0;

    for (size_t i = 0; i < h.committees.n; i++) {
        if (mk_seating_roster(p->node, &unused, &h.committees.v[i].deployment))
            live[n++] = h.committees.v[i];
    }
    if (n > 0)
        h.committees = (struct mk_proposal_committees){live, n};
    for (size_t i = 0; i < r->decisions.n; i++) {
        if (r->decisions.v[i].agrees && mk_proposals_is_member(p, &h, &r->decisions.v[i].peer))
            return true;
    }
    return mk_proposals_is_insider(p, &h, &h.proposer);
}

bool mk_proposal_is_cancelled(const struct mk_proposal_record *r)
{
    return r->update.some && r->update.v.cancels;
}

const struct mk_proposal_content *mk_proposal_find_content(const struct mk_proposal_record *r,
                                                           const struct mk_id *content)
{
    if (mk_proposal_is_cancelled(r))
        return NULL;
    if (mk_id_eq(&r->header.content.hash, content))
        return &r->header.content;
    return r->update.some && mk_id_eq(&r->update.v.content.hash, content) ? &r->update.v.content
                                                                          : NULL;
}

/* --- entries ---------------------------------------------------------------------------------- */

static bool table_has_expired(const struct mk_proposals *p, const struct mk_proposal_entry *e)
{
    return mk_wall_ms(p->node->env) >= e->is.record.header.expires_ms;
}

static bool table_is_open(const struct mk_proposals *p, const struct mk_proposal_entry *e)
{
    return !mk_proposal_has_ended(e->state) && !table_has_expired(p, e);
}

struct mk_proposal_entry *mk_proposals_find(struct mk_proposals *p, const struct mk_id *hash)
{
    mk_list_each_of (struct mk_proposal_entry, e, &p->entries, node) {
        if (mk_id_eq(&e->hash, hash) && !table_has_expired(p, e))
            return e;
    }
    return NULL;
}

static void table_set(struct mk_proposal_entry *e, const struct mk_stored_proposal *next,
                      enum mk_proposal_state state)
{
    struct mk_stored_proposal copy;
    struct mk_arena arena = {0};

    MK_ASSERT(mk_proposal_has_ended(state) == (next->outcome.n > 0));
    e->state = state;
    mk_datum_copy(&copy, &mk_stored_proposal_type, next, &arena);
    mk_arena_done(&e->arena);
    e->arena = arena;
    e->is = copy;
}

static void table_insert(struct mk_proposals *p, const struct mk_stored_proposal *s,
                         enum mk_proposal_state state)
{
    struct mk_proposal_entry *e = mk_alloc(sizeof *e);
    struct mk_list *before = &p->entries;

    e->hash = mk_proposal_hash(&s->record.header);
    e->offered_ns = mk_now(p->node->env);
    table_set(e, s, state);
    while (before->prev != &p->entries &&
           mk_container_of(before->prev, struct mk_proposal_entry, node)->is.received_ms >
               s->received_ms)
        before = before->prev;
    mk_list_add_tail(before, &e->node);
}

static void table_free(struct mk_proposal_entry *e)
{
    mk_list_del(&e->node);
    mk_arena_done(&e->arena);
    mk_free(e);
}

static void table_log(struct mk_proposals *p, const struct mk_id *hash, struct mk_str text)
{
    mk_node_log(p->node, NULL, "proposal", /* warning= */ false, "%.16s: %.*s", MK_HEX(hash),
                (int)text.n, text.p);
}

int mk_proposals_put(struct mk_proposals *p, const struct mk_stored_proposal *next,
                     enum mk_proposal_state state, struct mk_fault *reterr)
{
    const struct mk_id hash = mk_proposal_hash(&next->record.header);
    struct mk_proposal_entry *e = mk_proposals_find(p, &hash);
    int rv = 0;

    if (next->sponsor.some && mk_proposal_has_ended(state) &&
        (e == NULL || e->state != state || !e->is.sponsor.some))
        rv = mk_proposal_disk_store_state(p->node->env, &hash, state);
    if (rv == 0 && next->sponsor.some)
        rv = mk_proposal_disk_store(p->node->env, &hash, next);
    if (rv != 0)
        return mk_fault(reterr, rv, "the node cannot store the proposal: %s", mk_strerror(rv));
    if (e == NULL)
        table_log(p, &hash, next->summary);
    if (next->outcome.n > 0 && (e == NULL || e->is.outcome.n == 0))
        table_log(p, &hash, next->outcome);
    if (e == NULL) {
        table_insert(p, next, state);
    } else {
        mk_proposal_disk_remove(p->node->env, &hash, &e->is.record, &next->record);
        table_set(e, next, state);
    }
    p->changed = true;
    mk_proposals_spread(p, &hash);
    return 0;
}

void mk_proposals_expire(struct mk_proposals *p)
{
    const uint64_t now = mk_now(p->node->env);

    mk_list_each_of (struct mk_proposal_entry, e, &p->entries, node) {
        const bool stored = e->is.sponsor.some;

        if (!table_has_expired(p, e) && (stored || now < e->offered_ns + TABLE_STRANGER_NS))
            continue;
        if (stored && e->is.outcome.n == 0)
            table_log(p, &e->hash,
                      MK_STR("it has expired; propose it again if it is still wanted"));
        if (stored)
            mk_proposal_disk_remove(p->node->env, &e->hash, &e->is.record, NULL);
        table_free(e);
    }
}

/* --- views ------------------------------------------------------------------------------------ */

uint32_t mk_proposals_missing(const struct mk_proposals *p, const struct mk_proposal_record *r)
{
    uint64_t most = 0;

    for (size_t i = 0; i < r->header.committees.n; i++) {
        const struct mk_host *h =
            mk_node_host_or_successor(p->node, &r->header.committees.v[i].deployment);
        const struct mk_roster *roster = h != NULL ? mk_host_deciders(h) : NULL;

        if (roster != NULL)
            most = mk_max(
                most, mk_sub_sat(mk_trust_quorum(mk_trusted_at(h->group, roster->epoch), roster),
                                 mk_proposal_count(r, roster)));
    }
    return (uint32_t)most;
}

struct mk_proposal_view mk_proposals_view(const struct mk_proposals *p,
                                          const struct mk_proposal_entry *e)
{
    const bool ended = mk_proposal_has_ended(e->state);
    struct mk_proposal_view v = {.hash = e->hash,
                                 .record = e->is.record,
                                 .summary = e->is.summary,
                                 .note = ended ? e->is.outcome : mk_str_of(e->note.text),
                                 .ended = ended,
                                 .backed = mk_proposals_is_backed(p, &e->is.record),
                                 .missing = mk_proposals_missing(p, &e->is.record),
                                 .state = (uint8_t)e->state};

    if (mk_proposals_ended_elsewhere(p, e)) {
        v.state = MK_PROPOSAL_ENDED_ELSEWHERE;
        v.note = MK_STR("it has ended on the other nodes; this one follows once its member runs");
    }
    return v;
}

static json_t *table_json_of(const struct mk_proposals *p, const struct mk_proposal_view *v)
{
    const struct mk_proposal_record *r = &v->record;
    json_t *o = json_object(), *agreed = json_array();

    for (size_t i = 0; i < r->decisions.n; i++) {
        const struct mk_proposal_decision *d = &r->decisions.v[i];

        if (d->agrees && mk_proposals_is_member(p, &r->header, &d->peer))
            json_array_append_new(agreed, json_string(MK_HEX(&d->peer)));
    }
    json_object_set_new(o, "hash", json_id(&v->hash));
    json_object_set_new(o, "kind", json_text(r->header.kind));
    json_object_set_new(o, "proposer", json_string(MK_HEX(&r->header.proposer)));
    json_object_set_new(o, "summary", json_text(v->summary));
    mk_json_u64(o, "needed", json_array_size(agreed) + v->missing);
    json_object_set_new(o, "agreed", agreed);
    json_object_set_new(o, "backed", json_boolean(v->backed));
    json_object_set_new(o, "state", json_string(mk_proposal_state_name(v->state)));
    json_object_set_new(o, "note", json_text(v->note));
    mk_json_u64(o, "expires_ms", r->header.expires_ms);
    return o;
}

json_t *mk_proposals_json(struct mk_proposals *p)
{
    json_t *all = json_array();

    if (p == NULL)
        return all;
    mk_list_each_of (const struct mk_proposal_entry, e, &p->entries, node) {
        const struct mk_proposal_view v = mk_proposals_view(p, e);

        if (table_is_open(p, e) && v.state != MK_PROPOSAL_ENDED_ELSEWHERE)
            json_array_append_new(all, table_json_of(p, &v));
    }
    return all;
}

/* --- for the program -------------------------------------------------------------------------- */

struct mk_proposals *mk_proposals_open(struct mk_node *n, const struct mk_proposals_options *o)
{
    struct mk_proposals *p = mk_alloc(sizeof *p);

    MK_ASSERT(n->proposals == NULL);
    n->proposals = p;
    p->node = n;
    p->o = *o;
    mk_list_init(&p->entries);
    mk_list_init(&p->uploads);
    mk_proposal_disk_load(p, table_insert);
    mk_proposals_serve(p);
    mk_proposals_spread_open(p);
    return p;
}

void mk_proposals_close(struct mk_proposals *p)
{
    if (p == NULL)
        return;
    mk_net_unserve(&p->service);
    mk_proposals_spread_close(p);
    mk_proposals_drop_uploads(p, /* all= */ true);
    mk_list_each_of (struct mk_proposal_entry, e, &p->entries, node)
        table_free(e);
    p->node->proposals = NULL;
    mk_free(p);
}

bool mk_proposals_changed(const struct mk_proposals *p)
{
    return p->changed;
}

static bool table_has_failed(const struct mk_proposals *p, const struct mk_proposal_entry *e)
{
    return mk_proposal_has_failed(e->state) && !table_has_expired(p, e);
}

static void table_each(struct mk_proposals *p,
                       bool (*is_wanted)(const struct mk_proposals *p,
                                         const struct mk_proposal_entry *e),
                       void (*cb)(void *arg, const struct mk_proposal_view *v), void *arg)
{
    mk_list_each_of (const struct mk_proposal_entry, e, &p->entries, node) {
        struct mk_proposal_view lent, copy; /* cb may replace the entry's memory */
        struct mk_arena a = {0};

        if (!is_wanted(p, e))
            continue;
        lent = mk_proposals_view(p, e);
        mk_datum_copy(&copy, &mk_proposal_view_type, &lent, &a);
        cb(arg, &copy);
        mk_arena_done(&a);
    }
}

void mk_proposals_each(struct mk_proposals *p,
                       void (*cb)(void *arg, const struct mk_proposal_view *v), void *arg)
{
    p->changed = false;
    table_each(p, table_is_open, cb, arg);
}

void mk_proposals_each_failed(struct mk_proposals *p,
                              void (*cb)(void *arg, const struct mk_proposal_view *v), void *arg)
{
    table_each(p, table_has_failed, cb, arg);
}

/* A cut may have split a character, and a datum's text must be UTF-8. */
struct mk_fault mk_proposal_line(struct mk_str text)
{
    struct mk_fault line;
    size_t n;

    mk_fault(&line, 0, "%.*s", (int)mk_min(text.n, sizeof line.text), text.n > 0 ? text.p : "");
    for (n = strlen(line.text); !mk_utf8_valid(line.text, n);)
        line.text[--n] = '\0';
    return line;
}

bool mk_proposals_is_open(struct mk_proposals *p, const struct mk_id *hash)
{
    const struct mk_proposal_entry *e = mk_proposals_find(p, hash);

    return e != NULL && table_is_open(p, e);
}

void mk_proposals_report(struct mk_proposals *p, const struct mk_id *hash,
                         enum mk_proposal_state state, const char *note)
{
    struct mk_proposal_entry *e = mk_proposals_find(p, hash);
    const struct mk_fault line = mk_proposal_line(mk_str_of(note));

    MK_ASSERT(!mk_proposal_has_ended(state));
    if (e != NULL && !mk_proposal_has_ended(e->state))
        e->state = state;
    if (e == NULL || strcmp(e->note.text, line.text) == 0)
        return;
    e->note = line;
    if (line.text[0] != '\0')
        table_log(p, hash, mk_str_of(line.text));
}

void mk_proposals_note(struct mk_proposals *p, const struct mk_id *hash, const char *note)
{
    mk_proposals_report(p, hash, MK_PROPOSAL_OPEN, note);
}

static void table_end(struct mk_proposals *p, const struct mk_id *hash,
                      enum mk_proposal_state state, const char *outcome)
{
    const struct mk_proposal_entry *e = mk_proposals_find(p, hash);
    const struct mk_fault line = mk_proposal_line(mk_str_of(outcome));
    struct mk_stored_proposal next;
    struct mk_fault why;

    if (e == NULL || mk_proposal_has_ended(e->state))
        return;
    next = e->is;
    next.outcome = mk_str_of(line.text[0] != '\0' ? line.text : "it has ended");
    if (mk_proposals_put(p, &next, state, &why) != 0)
        mk_proposals_note(p, hash, why.text);
}

void mk_proposals_end(struct mk_proposals *p, const struct mk_id *hash, const char *outcome)
{
    table_end(p, hash, MK_PROPOSAL_DONE, outcome);
}

void mk_proposals_fail(struct mk_proposals *p, const struct mk_id *hash, const char *reason)
{
    struct mk_buf outcome = {0};

    mk_buf_printf(&outcome, MK_PROPOSAL_FAILURE "%s", reason);
    table_end(p, hash, MK_PROPOSAL_NOT_DONE, mk_buf_text(&outcome));
    mk_buf_done(&outcome);
}
