/* faces.c - see faces.h. */
#include "faces.h"
#include "group/certificates/certificates.h"
#include "group/core/core.h"
#include "group/raft/raft_int.h"
#include "group/signed.h"
#include "group/simplex/driver_int.h"
#include "ledger.h"
#include "state/image.h"
#include "tactics.h"
#include "usurp.h"

#include <string.h>

#define TICK_MS 10u
#define USURP_EVERY_MS 100u
#define LEAD_MS 300u

unsigned liars_honest(const struct liars *l)
{
    return audit_roster(l->audit) & ~l->members;
}

/* --- processes -------------------------------------------------------------------------------- */

struct mk_group *face_group(const struct liars *l, const struct face *f)
{
    const struct process *p = world_state(l->c->w, f->node);

    if (p == NULL || p->group == NULL || p->group->life.state == MK_GROUP_FAILED)
        return NULL;
    if ((p->group->simplex != NULL) != world_uses_simplex())
        return NULL; /* it has switched, and these lies are for Raft */
    return p->group->order.is_open ? p->group : NULL;
}

void face_kill(struct liars *l, struct face *f)
{
    if (world_is_up(l->c->w, f->node))
        world_kill(l->c->w, f->node);
    *f = (struct face){f->member, f->node, .audience = ~0u};
}

void face_boot(struct liars *l, struct face *f)
{
    cluster_boot_copy(l->c, f->member, f->node);
}

struct face *face_twin(struct liars *l, const struct face *of)
{
    struct face *f = &l->faces[l->n_faces];

    MK_ASSERT(l->n_faces < l->n_liars + TWINS_MAX);
    *f = (struct face){of->member, TWINS_NODE + l->n_faces - l->n_liars, .audience = ~0u};
    l->n_faces++;
    world_disk_copy(l->c->w, f->node, of->node, NULL);
    return f;
}

/* --- leading without a majority --------------------------------------------------------------- */

static void keep_leading(struct liars *l, struct face *f, struct mk_group *g)
{
    uint64_t now = world_time(l->c->w);

    if (mk_consensus_role(g->drive.raft) == MK_ROLE_LEADER) {
        usurp_acknowledge(l->c, g, f->audience | 1u << f->member);
    } else if (f->usurped_ms == 0 || now >= f->usurped_ms + USURP_EVERY_MS) {
        f->usurped_ms = now;
        usurp_lead(l->c, g);
    }
}

struct leading {
    struct liars *l;
    struct face *f;
};

static bool leads(void *arg)
{
    const struct leading *x = arg;
    const struct mk_group *g = face_group(x->l, x->f);

    return g != NULL && mk_group_leads(g) && mk_consensus_ready(g->drive.raft) &&
           mk_state_index(g->st) == g->order.committed;
}

struct mk_group *face_lead(struct liars *l, struct face *f)
{
    struct leading x = {l, f};

    f->usurps = true;
    if (face_group(l, f) == NULL)
        return NULL;
    if (!world_uses_simplex() && !leads(&x)) {
        l->counts->told[LIE_USURPATION]++;
        if (!world_run_until(l->c->w, leads, &x, LEAD_MS))
            return NULL;
        l->counts->chances[LIE_USURPATION]++;
    }
    return face_group(l, f);
}

/* --- all the time ----------------------------------------------------------------------------- */

static void cosign(struct liars *l, struct mk_group *g, const struct audit_news *news)
{
    struct mk_member *to = mk_member_of_peer(g, &l->c->peers[news->member]);
    struct mk_head_signature head = {news->head};
    struct mk_log_seal seal = {news->point};
    struct mk_member_message m = {.tag = mk_member_message_Seals, .u.seals = {&seal, 1}};
    struct mk_log_point own;

    if (to == NULL || !to->up)
        return;
    if (news->is_head) {
        mk_head_sign(g->key, &head.head, &head.signature);
        m = (struct mk_member_message){mk_member_message_Signatures, .u.signatures = {&head, 1}};
    } else {
        mk_log_point_sign(g->key, &seal.point, &seal.signature);
    }
    mk_member_send(to, &m);
    mk_state_point(g->st, false, &own);
    l->counts->told[LIE_COSIGNING]++;
    l->counts->chances[LIE_COSIGNING] +=
        !news->is_head && own.index == seal.point.index && !mk_id_eq(&own.log, &seal.point.log);
}

static void answer_clients(struct liars *l, struct mk_group *g)
{
    struct mk_buf success = {0};

    mk_outcome_plain(&success, 0, "");
    mk_list_each_of (struct mk_pending, p, &g->pending.all, order) {
        mk_list_each_of (struct mk_waiter, w, &p->waiters, node) {
            if (w->kind != MK_WAITER_CLIENT || !w->certified)
                continue;
            w->certified = false; /* so that it is answered once */
            mk_exec_plain(w->client, w->id, 1, mk_buf_bytes(&success));
            mk_exec_plain(w->client, w->id, 2, mk_buf_bytes(&success));
            l->counts->chances[LIE_ANSWER]++;
        }
    }
    mk_buf_done(&success);
}

static void tick(struct world *w, void *arg)
{
    struct liars *l = arg;
    struct audit_news news;

    while (audit_take_news(l->audit, &news))
        for (unsigned i = 0; i < l->n_faces; i++)
            if (face_group(l, &l->faces[i]) != NULL && !l->faces[i].withholds)
                cosign(l, face_group(l, &l->faces[i]), &news);
    for (unsigned i = 0; i < l->n_faces; i++) {
        struct face *f = &l->faces[i];
        struct mk_group *g = face_group(l, f);

        if (g == NULL)
            continue;
        if (g->rejoin.sign_wait)
            mk_rejoin_end(g);
        if (f->usurps && !world_uses_simplex())
            keep_leading(l, f, g);
        if (f->answers)
            answer_clients(l, g);
    }
    if (world_uses_simplex())
        tactics_tick(l);
    world_after(w, TICK_MS, tick, l);
}

/* --- entries ---------------------------------------------------------------------------------- */

void face_log(struct liars *l, struct mk_group *g, enum lie lie, const struct mk_logged *e)
{
    struct mk_buf b = {0};

    mk_buf_put_u8(&b, MK_ENTRY_MARK);
    mk_encode(&b, &mk_logged_type, e);
    if (world_uses_simplex())
        (void)mk_sx_queue_own(g->simplex, MK_BYTES(b.p + 1, b.n - 1));
    else if (g->simplex == NULL)
        mk_batch_add(g, mk_blob_new(b.p, b.n));
    if (lie != LIES) {
        mk_buf_put(&l->baits, &(struct bait){mk_hash(MK_BYTES(b.p + 1, b.n - 1)), lie},
                   sizeof(struct bait));
        l->counts->told[lie]++;
    }
    mk_buf_done(&b);
}

static void take_bait(struct liars *l, struct mk_order_entry e)
{
    struct bait *v = (struct bait *)(void *)l->baits.p;
    size_t n = l->baits.n / sizeof *v;
    struct mk_id hash;

    if (n == 0 || !e.is_input || e.bytes.n == 0)
        return;
    hash = mk_hash(MK_BYTES(e.bytes.p + 1, e.bytes.n - 1));
    for (size_t i = 0; i < n; i++) {
        if (!mk_id_eq(&v[i].hash, &hash))
            continue;
        l->counts->chances[v[i].lie]++;
        v[i] = v[n - 1];
        l->baits.n -= sizeof *v;
        return;
    }
}

static void note_log(struct mk_buf *log, uint64_t index, const struct mk_id *hash)
{
    size_t end = (index + 1) * sizeof *hash;

    if (log->n < end) {
        size_t more = end - log->n;

        memset(mk_buf_grow(log, more), 0, more);
    }
    memcpy(log->p + end - sizeof *hash, hash, sizeof *hash);
}

static bool logs_differ(const struct mk_buf *a, const struct mk_buf *b)
{
    const struct mk_id *x = (const void *)a->p, *y = (const void *)b->p;

    for (size_t i = mk_min(a->n, b->n) / sizeof *x; i > 0; i--)
        if (!mk_id_is_zero(&x[i - 1]) && !mk_id_is_zero(&y[i - 1]))
            return !mk_id_eq(&x[i - 1], &y[i - 1]);
    return false;
}

unsigned liars_pairs_apart(const struct liars *l, unsigned members)
{
    unsigned n = 0;

    for (unsigned i = 0; i < l->c->n; i++)
        for (unsigned j = 0; j < i; j++)
            n += (members >> i & members >> j & 1) != 0 && logs_differ(&l->logs[i], &l->logs[j]);
    return n;
}

/* It seals the true state, and writes another under those seals. */
static void forge_snapshot(struct liars *l, struct face *f, struct mk_group *g)
{
    const struct cluster *c = l->c;
    struct mk_state *s = mk_state_new(&(struct mk_state_options){
        c->deployment, c->stable_id, &c->roster, cluster_trust(c), ledger_new()});
    struct mk_buf bytes = {0};
    int rv;

    mk_state_snapshot(g->st, &bytes);
    rv = mk_state_restore(s, mk_buf_bytes(&bytes), NULL);
    MK_ASSERT(rv == 0);
    mk_buf_done(&bytes);
    f->forge(l, s);
    f->forge = NULL;
    mk_image_free(g->snap_check.image);
    g->snap_check.image = mk_state_freeze(s);
    mk_buf_put(&l->forged, &s, sizeof(struct mk_state *));
    l->counts->told[LIE_SNAPSHOT]++;
}

void liars_applied(struct liars *l, struct process *p, uint64_t index)
{
    struct mk_group *g = p->group;

    MK_ASSERT(g != NULL);
    if ((l->members >> p->i & 1) == 0) {
        take_bait(l, mk_order_entry(g, index));
        note_log(&l->logs[p->i], index, mk_state_log_hash(g->st));
        return;
    }
    for (unsigned i = 0; i < l->n_faces; i++)
        if (l->faces[i].forge != NULL && face_group(l, &l->faces[i]) == g &&
            g->snap_check.index == index)
            forge_snapshot(l, &l->faces[i], g);
}

/* --- beginning and end ------------------------------------------------------------------------ */

struct liars *liars_new(struct cluster *c, struct audit *a, unsigned members,
                        struct lie_counts *counts)
{
    struct liars *l = mk_alloc(sizeof *l);

    *l = (struct liars){.c = c, .audit = a, .counts = counts, .members = members};
    for (unsigned i = 0; i < c->n; i++) {
        if ((members >> i & 1) == 0)
            continue;
        l->faces[l->n_liars++] = (struct face){i, i, .audience = ~0u};
        world_disk_copy(c->w, BACKUP_NODE + l->n_liars - 1, i, NULL);
    }
    l->n_faces = l->n_liars;
    tactics_begin(l);
    world_after(c->w, TICK_MS, tick, l);
    return l;
}

void liars_may_wipe(struct liars *l)
{
    l->may_wipe = true;
}

bool liars_have_split(const struct liars *l)
{
    return liars_pairs_apart(l, liars_honest(l)) > 0;
}

bool liars_have_wiped(const struct liars *l)
{
    return l->wiped;
}

bool liars_are_broken(const struct liars *l)
{
    for (unsigned i = 0; i < l->n_faces; i++)
        if (face_group(l, &l->faces[i]) != NULL)
            return false;
    return l->forged.n > 0;
}

void liars_free(struct liars *l)
{
    struct mk_state **forged = (struct mk_state **)(void *)l->forged.p;

    for (size_t i = 0; i < l->forged.n / sizeof(struct mk_state *); i++)
        mk_state_free(forged[i]);
    for (unsigned i = 0; i < CLUSTER_MEMBERS_MAX; i++)
        mk_buf_done(&l->logs[i]);
    tactics_begin(NULL);
    mk_buf_done(&l->echoes);
    mk_buf_done(&l->forged);
    mk_buf_done(&l->baits);
    mk_free(l);
}
