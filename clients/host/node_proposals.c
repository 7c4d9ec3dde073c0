/* node_proposals.c - see node_proposals.h. */
#include "host/node_proposals.h"
#include "host/host_change.h"
#include "host/access_kind.h"
#include "host/finish_kind.h"
#include "host/later_hosts.h"
#include "host/quorum_kind.h"
#include "host/code/node_code.h"
#include "host/program/program.h"
#include "host/upgrade/upgrade_member.h"

#include <mosaik/world.h>

#define PROPOSALS_PAUSE_NS (100 * MK_MS) /* at least, between two rounds */
#define PROPOSALS_BUSY_NS (500 * MK_MS)  /* between rounds, soon after any news */
#define PROPOSALS_BUSY_ROUNDS 60u

struct proposals_backing {
    struct mk_id deployment;
    struct mk_peer proposer;
};

struct node_proposals {
    struct proposal_site site;
    struct proposal_files files;
    const struct mk_key *key;
    const struct node_code *code;
    struct mk_id joining; /* the hash of HOST_JOIN_FILE, when it was last read */
    struct mk_id own;     /* of the proposal in it */
    struct mk_timer timer;
    unsigned busy_rounds;
    bool rested, due;
    uint64_t worked_ns;
    struct mk_buf slow; /* a struct mk_proposal_view for each that has slow work in this round */
    struct mk_arena slow_arena;
    struct mk_buf backed; /* struct proposals_backing */
};

static int proposals_admit_cb(void *arg, struct mk_buf *summary, const struct mk_proposal_record *r,
                              bool by_stranger, struct mk_fault *reterr)
{
    const struct node_proposals *p = arg;
    const struct proposal_kind *kind = proposal_kind_of(r->header.kind);
    int rv;

    if (kind == NULL)
        return mk_fault(reterr, MK_ENOTSUP, "the node does not know this kind; upgrade it first");
    if (by_stranger && !kind->from_strangers)
        return mk_fault(reterr, MK_EREFUSED,
                        "only a member or the operator of a committee may propose a %s",
                        kind == &access_kind ? "change of access" : kind->name);
    rv = kind->summarise(&p->site, summary, &r->header, reterr);
    return rv == 0 && kind->check != NULL ? kind->check(&p->site, r, reterr) : rv;
}

/* Once every first host has been replaced, the node's files name nobody who still runs. */
static void proposals_hint_later_hosts(const struct node_proposals *p)
{
    struct coa_contacts hosts = {0};
    struct mk_arena a = {0};
    struct mk_fault why;

    if (later_hosts_read(p->site.io, &hosts, io_folder_of(&a, p->site.config), &a, &why) != 0)
        io_log_warning(p->site.io, "proposal", "the later hosts are not dialed", why.text);
    for (size_t i = hosts.n; i-- > 0;) {
        if (!mk_peer_eq(&hosts.v[i].peer, p->site.self))
            mk_network_hint(mk_node_network(p->site.node), hosts.v[i].address, NULL);
    }
    mk_arena_done(&a);
}

static void proposals_timer_cb(struct mk_timer *t)
{
    struct node_proposals *p = mk_container_of(t, struct node_proposals, timer);

    p->due = p->rested;
    if (!p->rested && p->busy_rounds > 0)
        mk_timer_start(p->site.loop, t, p->worked_ns + PROPOSALS_BUSY_NS);
    p->rested = true;
}

struct node_proposals *
node_proposals_open(struct host_io *io, struct mk_env *loop, struct mk_node *node,
                    const char *config, const struct mk_key *key, struct upgrade_members *upgrades,
                    const struct node_code *code, struct program_node *program)
{
    struct node_proposals *p = mk_alloc(sizeof *p);

    p->site = (struct proposal_site){io, config, &key->peer, loop, node, .files = &p->files};
    p->site.proposals =
        mk_proposals_open(node, &(struct mk_proposals_options){proposals_admit_cb, p});
    p->site.upgrades = upgrades;
    p->site.program = program;
    p->key = key;
    p->code = code;
    p->timer.cb = proposals_timer_cb;
    p->due = true;
    proposals_hint_later_hosts(p);
    return p;
}

void node_proposals_close(struct node_proposals *p)
{
    if (p == NULL)
        return;
    mk_timer_stop(&p->timer);
    mk_proposals_close(p->site.proposals);
    present_done(&p->files.present);
    mk_buf_done(&p->backed);
    mk_free(p);
}

void node_proposals_reread(struct node_proposals *p)
{
    if (p != NULL)
        p->files.read_ns = 0;
}

bool node_proposals_are_due(const struct node_proposals *p)
{
    return p->due || (p->rested && mk_proposals_changed(p->site.proposals));
}

/* Such a member is not open yet, so the proposal would be treated as if it did not concern it. */
static bool proposals_await_code(const struct node_proposals *p, const struct mk_proposal_header *h)
{
    for (size_t i = 0; i < h->committees.n; i++) {
        if (node_code_is_coming(p->code, &h->committees.v[i].deployment))
            return true;
    }
    return false;
}

/* A node that was seated long ago still has the file, and its proposal has expired. False: it must
 * be tried again. */
static bool proposals_offer_own(struct node_proposals *p, struct mk_bytes file, struct mk_arena *a)
{
    struct mk_proposal_record r;
    struct mk_fault why = {{0}};
    int rv = mk_decode(&r, &mk_proposal_record_type, file, a, &why);

    if (rv == 0 && proposals_await_code(p, &r.header))
        return false;
    if (rv == 0) {
        p->own = mk_proposal_hash(&r.header);
        rv = mk_proposals_add(p->site.proposals, &r, &why);
    }
    if (rv != 0 && !(rv == MK_ESTALE && host_change_is_done(&p->site, &r.header)))
        io_log_warning(p->site.io, "proposal",
                       HOST_JOIN_FILE " is not offered; if this host still lacks a seat, run "
                                      "`coalition host join` again",
                       why.text);
    return true;
}

static void proposals_read_own(struct node_proposals *p)
{
    struct mk_arena a = {0};
    const char *path = mk_files_beside(&a, p->site.config, MK_STR(HOST_JOIN_FILE));
    struct mk_bytes file;

    if (io_has(p->site.io, path) && io_load(p->site.io, &a, path, &file, NULL) == 0) {
        const struct mk_id hash = mk_hash(file);

        if (!mk_id_eq(&hash, &p->joining) && proposals_offer_own(p, file, &a))
            p->joining = hash;
    }
    mk_arena_done(&a);
}

static void proposals_note_backing(struct node_proposals *p, const struct mk_proposal_view *v)
{
    const struct mk_proposal_header *h = &v->record.header;

    for (size_t i = 0; v->backed && i < h->committees.n; i++)
        mk_buf_put(&p->backed,
                   &(struct proposals_backing){h->committees.v[i].deployment, h->proposer},
                   sizeof(struct proposals_backing));
}

bool node_proposals_back(const struct node_proposals *p, const struct mk_id *deployment,
                         const struct mk_peer *peer)
{
    const struct proposals_backing *v = p != NULL ? (const void *)p->backed.p : NULL;

    for (size_t i = 0; v != NULL && i < p->backed.n / sizeof *v; i++) {
        if (mk_id_eq(&v[i].deployment, deployment) && mk_peer_eq(&v[i].proposer, peer))
            return true;
    }
    return false;
}

static void proposals_defer(struct node_proposals *p, const struct mk_proposal_view *v)
{
    struct mk_proposal_view copy;

    mk_datum_copy(&copy, &mk_proposal_view_type, v, &p->slow_arena);
    mk_buf_put(&p->slow, &copy, sizeof copy);
}

static void proposals_work_cb(void *arg, const struct mk_proposal_view *v)
{
    struct node_proposals *p = arg;
    const struct proposal_kind *kind = proposal_kind_of(v->record.header.kind);
    struct mk_proposal_record r = v->record;

    proposals_note_backing(p, v);
    if (proposals_await_code(p, &r.header)) {
        mk_proposals_note(p->site.proposals, &v->hash, "waits until the node has its code ready");
        return;
    }
    /* `host join` was run again, and owners should not be asked twice. */
    if (!mk_id_is_zero(&p->own) && !mk_id_eq(&p->own, &v->hash) &&
        host_change_seats(&r.header, p->site.self)) {
        mk_proposal_sign_update(&r, (struct mk_proposal_update){1, .cancels = true}, p->key);
        mk_proposals_add(p->site.proposals, &r, NULL);
    } else if (kind != NULL) {
        kind->work(&p->site, v);
    }
    if (kind != NULL && kind->work_slowly != NULL)
        proposals_defer(p, v);
}

static void proposals_failed_cb(void *arg, const struct mk_proposal_view *v)
{
    const struct proposal_kind *kind = proposal_kind_of(v->record.header.kind);

    if (kind != NULL && kind->clean_up != NULL)
        proposals_defer(arg, v);
}

static void proposals_work_slowly(struct node_proposals *p)
{
    const struct mk_proposal_view *v = (const void *)p->slow.p;

    for (size_t i = 0; i < p->slow.n / sizeof *v; i++) {
        const struct proposal_kind *kind = proposal_kind_of(v[i].record.header.kind);

        (v[i].ended ? kind->clean_up : kind->work_slowly)(&p->site, &v[i]);
    }
    mk_buf_done(&p->slow);
    mk_arena_done(&p->slow_arena);
}

/* The other kinds may still need this owner's consent, or this node's part. */
static bool proposals_need_nothing_here(const struct mk_proposal_record *r,
                                        const struct mk_peer *self)
{
    const struct proposal_kind *kind = proposal_kind_of(r->header.kind);

    return kind == &access_kind || kind == &quorum_kind || kind == &finish_kind ||
           (kind == &host_change_kind && !host_change_seats(&r->header, self));
}

void node_proposals_work(struct node_proposals *p)
{
    proposals_read_own(p);
    if (mk_proposals_changed(p->site.proposals))
        p->busy_rounds = PROPOSALS_BUSY_ROUNDS;
    else if (p->busy_rounds > 0)
        p->busy_rounds--;
    mk_buf_clear(&p->backed);
    mk_proposals_each(p->site.proposals, proposals_work_cb, p);
    mk_proposals_each_failed(p->site.proposals, proposals_failed_cb, p);
    if (upgrade_members_work(p->site.upgrades, &p->site))
        p->busy_rounds = mk_max(p->busy_rounds, 1);
    proposals_work_slowly(p);
    if (program_node_work(p->site.program, &p->site))
        p->busy_rounds = mk_max(p->busy_rounds, 1);
    mk_proposals_ask_elsewhere(p->site.proposals, proposals_need_nothing_here);
    p->worked_ns = mk_now(p->site.loop);
    p->due = false;
    p->rested = p->busy_rounds == 0;
    if (!p->rested)
        mk_timer_start(p->site.loop, &p->timer, p->worked_ns + PROPOSALS_PAUSE_NS);
}
