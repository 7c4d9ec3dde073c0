/* conflicts.c - finding, keeping and passing on evidence of two histories (spec/trust.md,
 * "Evidence").
 *
 *   something does not fit --> our statements, to all --> each sets them against its own, and
 *   answers with those --> a pair that the judge accepts --> a file --> sent to all
 *
 * Nothing is sent while all is well. Evidence is a file beside the log, durable before it is
 * reported, so it outlasts a member that stops and a log that is put away.
 *
 * What a liar can do here is bounded. Evidence never stops a member. It is kept only if it proves
 * more than what is kept already, which takes real signatures. Only so many messages of a member
 * are read, and a member is sent one file a second. */
#include "group/certificates/conflicts.h"

#include "group/core/core.h"
#include "group/core/wake.h"

#include <mosaik/files.h>
#include <stdio.h>

#define ASK_EVERY_NS (3 * MK_S)
#define ASK_FOR_NS (10 * MK_S)
#define READ_WINDOW_NS (10 * MK_S)
#define READ_MAX 24u  /* messages of one member in that time */
#define PAIRS_MAX 12u /* that one message makes us look into */
#define LINGER_MS 1000u
#define LINGER_TRIPS 6u

struct conflicts_kept {
    struct mk_id id;
    struct mk_conflict verdict;
};

struct mk_conflicts {
    struct mk_group *g;
    struct conflicts_kept v[MK_CONFLICTS_MAX];
    unsigned n;
    unsigned news; /* bits */
    uint64_t asked_ns, ask_until_ns;
    struct mk_timer tick, stop;
    char why[MK_REASON_MAX]; /* it stops */
};

static void conflicts_tick(struct mk_timer *t);

static struct mk_conflicts *conflicts_of(struct mk_group *g)
{
    if (g->conflicts == NULL) {
        g->conflicts = mk_alloc(sizeof *g->conflicts);
        g->conflicts->g = g;
        g->conflicts->tick.cb = conflicts_tick;
    }
    return g->conflicts;
}

/* --- files ------------------------------------------------------------------------------------ */

struct conflicts_path {
    char text[sizeof "conflicts/aside/" + MK_ID_HEX + 12];
};

static struct conflicts_path conflicts_path(const struct mk_id *deployment, unsigned i, bool aside)
{
    struct conflicts_path p;

    snprintf(p.text, sizeof p.text, "conflicts/%s%s.%u", aside ? "aside/" : "", MK_HEX(deployment),
             i);
    return p;
}

int mk_conflicts_read(struct mk_env *e, struct mk_buf *out, const struct mk_id *deployment,
                      unsigned i, bool aside, struct mk_fault *reterr)
{
    return mk_files_read(e, out, conflicts_path(deployment, i, aside).text, MK_FILES_OWN,
                         MK_DOSSIER_MAX, reterr);
}

static bool conflicts_load(const struct mk_group *g, struct mk_dossier *ret, unsigned i, bool aside,
                           struct mk_arena *arena)
{
    struct mk_buf file = {0};
    bool ok = mk_conflicts_read(g->env, &file, &g->deployment, i, aside, NULL) == 0 &&
              mk_dossier_decode(ret, mk_arena_bytes(arena, mk_buf_bytes(&file)), arena, NULL) == 0;

    mk_buf_done(&file);
    return ok;
}

static bool conflicts_is_aside(const struct mk_group *g, const struct mk_id *id)
{
    struct mk_arena arena = {0};
    struct mk_dossier d;
    bool found = false;

    for (unsigned i = 0; !found && conflicts_load(g, &d, i, true, &arena); i++) {
        struct mk_id other = mk_dossier_id(&d);

        found = mk_id_eq(id, &other);
    }
    mk_arena_done(&arena);
    return found;
}

/* With the rosters that an offline judge needs, as far as there is room. */
static int conflicts_write(const struct mk_group *g, struct mk_dossier d, unsigned i)
{
    struct mk_roster_change *chain = mk_alloc(MK_DOSSIER_CHAIN_MAX * sizeof *chain);
    struct mk_arena arena = {0};
    struct mk_buf file = {0};
    uint64_t last = 0;
    int rv = MK_ELIMIT;

    for (size_t k = 0; k < d.statements.n; k++)
        last = mk_max(last, mk_statement_epoch(&d.statements.v[k]));
    d.chain = (struct mk_dossier_chain){chain, 0};
    for (uint64_t e = g->plan.roster.epoch + 1; e <= last && d.chain.n < MK_DOSSIER_CHAIN_MAX &&
                                                mk_rosters_change(g, &chain[d.chain.n], e, &arena);
         e++)
        d.chain.n++;
    mk_dossier_encode(&file, &d);
    if (file.n > MK_DOSSIER_MAX) {
        d.chain.n = 0;
        mk_buf_clear(&file);
        mk_dossier_encode(&file, &d);
    }
    if (file.n <= MK_DOSSIER_MAX)
        rv = mk_files_write(g->env, conflicts_path(&g->deployment, i, false).text, MK_FILES_OWN,
                            mk_buf_bytes(&file), NULL);
    mk_buf_done(&file);
    mk_arena_done(&arena);
    mk_free(chain);
    return rv;
}

/* --- sending ---------------------------------------------------------------------------------- */

static void conflicts_send(struct mk_member *m, struct mk_bytes file, bool asks)
{
    struct mk_member_message msg = {.tag = mk_member_message_Testimony,
                                    .u.testimony = {asks, file}};

    if (file.n <= MK_DOSSIER_MAX)
        mk_member_send(m, &msg);
}

/* to NULL: all. */
static void conflicts_testify(struct mk_group *g, struct mk_member *to, bool asks)
{
    struct mk_arena arena = {0};
    struct mk_buf file = {0};

    mk_dossier_encode(&file, &(struct mk_dossier){mk_testimony_statements(g, &arena)});
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self && (to == NULL || to == g->members.v[i]))
            conflicts_send(g->members.v[i], mk_buf_bytes(&file), asks);
    mk_buf_done(&file);
    mk_arena_done(&arena);
}

/* true: more are owed. */
static bool conflicts_pass_on(struct mk_member *m)
{
    struct mk_buf file = {0};
    unsigned i = 0;

    if (!m->up || m->conflicts_owed == 0)
        return false;
    if (m->out.at < m->out.held.n)
        return true;
    while ((m->conflicts_owed >> i & 1) == 0)
        i++;
    m->conflicts_owed &= ~(1u << i);
    if (mk_group_conflict_file(m->g, &file, i, NULL) == 0)
        conflicts_send(m, mk_buf_bytes(&file), false);
    mk_buf_done(&file);
    return m->conflicts_owed != 0;
}

static void conflicts_go_on(struct mk_conflicts *c)
{
    struct mk_group *g = c->g;
    uint64_t now = mk_now(g->env);
    bool more = now < c->ask_until_ns;

    if (more && (c->asked_ns == 0 || now >= c->asked_ns + ASK_EVERY_NS)) {
        c->asked_ns = now;
        conflicts_testify(g, NULL, true);
    }
    for (unsigned i = 0; i < g->members.n; i++)
        more = (i != g->members.self && conflicts_pass_on(g->members.v[i])) || more;
    if (more)
        mk_timer_start(g->env, &c->tick, now + MK_S);
}

static void conflicts_tick(struct mk_timer *t)
{
    struct mk_conflicts *c = mk_container_of(t, struct mk_conflicts, tick);

    if (c->g->life.state != MK_GROUP_FAILED)
        conflicts_go_on(c);
}

void mk_conflicts_suspect(struct mk_group *g)
{
    struct mk_conflicts *c = conflicts_of(g);

    c->ask_until_ns = mk_now(g->env) + ASK_FOR_NS;
    if (!c->tick.armed)
        conflicts_go_on(c);
}

void mk_conflicts_greet(struct mk_member *m)
{
    struct mk_conflicts *c = m->g->conflicts;

    if (c == NULL)
        return;
    m->conflicts_owed = (1u << c->n) - 1;
    if (mk_now(m->g->env) < c->ask_until_ns)
        conflicts_testify(m->g, m, true);
    if (conflicts_pass_on(m) && !c->tick.armed)
        mk_timer_start(m->g->env, &c->tick, mk_now(m->g->env) + MK_S);
}

/* --- keeping ---------------------------------------------------------------------------------- */

static void conflicts_judge(const struct mk_group *g, const struct mk_dossier *d,
                            struct mk_conflict *ret)
{
    const struct mk_roster_change *c;
    struct mk_buf rosters = {0};

    mk_buf_put(&rosters, &g->plan.roster, sizeof g->plan.roster);
    for (uint64_t e = g->plan.roster.epoch + 1; (c = mk_state_change(g->st, e)) != NULL; e++)
        mk_buf_put(&rosters, &c->roster, sizeof c->roster);
    if (mk_rosters_epoch(g) > g->reseat.roster.epoch)
        mk_buf_put(&rosters, mk_rosters_newest(g), sizeof g->plan.roster);
    mk_dossier_judge(d, ret, (const struct mk_roster *)(const void *)rosters.p,
                     rosters.n / sizeof g->plan.roster, mk_trusted_at(g, 0));
    mk_buf_done(&rosters);
}

/* What a member says of its own crossings takes the place of what others said of them. */
static void conflicts_excuse(const struct mk_group *g, struct mk_dossier *io,
                             struct mk_conflict *verdict, const struct mk_peer *member,
                             const struct mk_crossings *its, struct mk_arena *arena)
{
    struct mk_crossing *v = mk_arena_take(arena, MK_DOSSIER_CROSSINGS_MAX * sizeof *v);
    size_t n = 0, room = MK_DOSSIER_CROSSINGS_MAX / 4;

    for (size_t i = 0; i < its->n && n < room; i++)
        if (mk_peer_eq(&its->v[i].member, member))
            v[n++] = its->v[i];
    for (size_t i = 0; i < io->crossings.n && n < MK_DOSSIER_CROSSINGS_MAX; i++)
        if (!mk_peer_eq(&io->crossings.v[i].member, member))
            v[n++] = io->crossings.v[i];
    io->crossings = (struct mk_crossings){v, n};
    conflicts_judge(g, io, verdict);
}

static void conflicts_put(struct mk_group *g, unsigned i, struct mk_dossier d,
                          struct mk_conflict *verdict, struct mk_arena *arena)
{
    struct mk_conflicts *c = conflicts_of(g);
    int rv;

    if (mk_conflict_blame(verdict, mk_net_self(g->net)) == MK_BLAME_GUILTY) {
        struct mk_crossings own = mk_testimony_stored(g->disk, arena).crossings;

        conflicts_excuse(g, &d, verdict, mk_net_self(g->net), &own, arena);
    }
    rv = conflicts_write(g, d, i);
    if (rv == MK_ELIMIT)
        return;
    if (rv != 0) /* it is still reported, until the node stops */
        mk_warning_doubt(g, NULL, "is in a conflict whose evidence could not be stored: %s",
                         mk_strerror(rv));
    c->v[i] = (struct conflicts_kept){mk_dossier_id(&d), *verdict};
    c->n += i == c->n;
    c->news |= 1u << i;
    for (unsigned k = 0; k < g->members.n; k++)
        g->members.v[k]->conflicts_owed |= 1u << i;
    conflicts_go_on(c);
    mk_group_changed(g);
}

static bool conflicts_proves_more(const struct mk_conflicts *c, const struct mk_conflict *v)
{
    bool weightier = true;

    for (unsigned k = 0; k < c->n; k++)
        weightier = weightier && v->finding > c->v[k].verdict.finding;
    for (size_t i = 0; i < v->n_signers && !weightier; i++) {
        weightier = true;
        for (unsigned k = 0; k < c->n && weightier; k++)
            weightier =
                c->v[k].verdict.finding < v->finding ||
                mk_conflict_blame(&c->v[k].verdict, &v->signers[i].peer) < v->signers[i].blame;
    }
    return weightier;
}

/* A member that the i-th names guilty has sent it back, perhaps with its excuse. */
static void conflicts_hear(struct mk_member *m, unsigned i, const struct mk_crossings *its,
                           struct mk_arena *arena)
{
    struct mk_conflict verdict;
    struct mk_dossier d;

    if (its->n == 0 ||
        mk_conflict_blame(&m->g->conflicts->v[i].verdict, &m->peer) != MK_BLAME_GUILTY ||
        !conflicts_load(m->g, &d, i, false, arena))
        return;
    conflicts_excuse(m->g, &d, &verdict, &m->peer, its, arena);
    if (verdict.finding >= m->g->conflicts->v[i].verdict.finding &&
        mk_conflict_blame(&verdict, &m->peer) != MK_BLAME_GUILTY)
        conflicts_put(m->g, i, d, &verdict, arena);
}

/* from NULL: it is our own. least: the finding that makes it evidence. false: it is none. */
static bool conflicts_consider(struct mk_group *g, struct mk_member *from,
                               const struct mk_dossier *d, enum mk_finding least,
                               struct mk_arena *arena)
{
    const struct mk_id id = mk_dossier_id(d);
    struct mk_conflict verdict;
    struct mk_conflicts *c;

    for (unsigned i = 0; i < mk_group_conflicts(g); i++)
        if (mk_id_eq(&g->conflicts->v[i].id, &id)) {
            if (from != NULL)
                conflicts_hear(from, i, &d->crossings, arena);
            return true;
        }
    conflicts_judge(g, d, &verdict);
    if (verdict.finding < least)
        return false;
    c = conflicts_of(g);
    if (c->n < MK_CONFLICTS_MAX && conflicts_proves_more(c, &verdict) &&
        !conflicts_is_aside(g, &id))
        conflicts_put(g, c->n, *d, &verdict, arena);
    return true;
}

void mk_conflicts_submit(struct mk_group *g, const struct mk_certificate *a,
                         const struct mk_certificate *b)
{
    const struct mk_statement v[] = {{.tag = mk_statement_Certificate, .u.certificate = *a},
                                     {.tag = mk_statement_Certificate, .u.certificate = *b}};

    mk_conflicts_submit_pair(g, v);
}

void mk_conflicts_submit_pair(struct mk_group *g, const struct mk_statement pair[2])
{
    struct mk_arena arena = {0};

    conflicts_consider(g, NULL, &(struct mk_dossier){{pair, 2}}, MK_FINDING_EQUIVOCATION, &arena);
    mk_arena_done(&arena);
}

/* false: there was nothing to look into. Where theirs is the higher, they find it in our answer. */
static bool conflicts_compare(struct mk_group *g, const struct mk_statement *ours,
                              const struct mk_statement *theirs, struct mk_arena *arena)
{
    const struct mk_statement v[] = {*ours, *theirs};
    enum mk_finding least = MK_FINDING_EQUIVOCATION;
    struct mk_dossier d = {{v, 2}};
    struct mk_gap gap = {0};
    enum mk_relation relation = mk_statements_relate(ours, theirs, &gap);
    struct mk_run run;

    if (relation == MK_UNRELATED || (relation == MK_GAP && !gap.first_is_high))
        return false;
    if (relation == MK_GAP) {
        if (!mk_testimony_refutes(g, &gap, &run, arena))
            return theirs->tag == mk_statement_Sealed; /* the log was hashed for it */
        d.runs = (struct mk_runs){&run, 1};
        if (run.links.n == 0) /* we know, but only our store can show it */
            least = MK_FINDING_UNDECIDED;
    }
    conflicts_consider(g, NULL, &d, least, arena);
    return true;
}

bool mk_conflicts_may_read(struct mk_member *m)
{
    uint64_t now = mk_now(m->g->env);

    if (now >= m->testimony_ns + READ_WINDOW_NS) {
        m->testimony_ns = now;
        m->testimonies = 0;
    }
    return m->testimonies++ < READ_MAX;
}

void mk_conflicts_received(struct mk_member *m, const struct mk_testimony *t)
{
    struct mk_group *g = m->g;
    struct mk_arena arena = {0};
    struct mk_statements ours;
    struct mk_dossier d;
    unsigned pairs = 0;

    if (mk_conflicts_may_read(m) && mk_dossier_decode(&d, t->dossier, &arena, NULL) == 0) {
        if (t->asks)
            conflicts_testify(g, m, false);
        d.chain.n = 0; /* we know the rosters */
        if (!conflicts_consider(g, m, &d, MK_FINDING_EQUIVOCATION, &arena)) {
            ours = mk_testimony_statements(g, &arena);
            for (size_t i = 0; i < d.statements.n * ours.n && pairs < PAIRS_MAX; i++)
                pairs +=
                    conflicts_compare(g, &ours.v[i % ours.n], &d.statements.v[i / ours.n], &arena);
        }
    }
    mk_arena_done(&arena);
}

/* --- stopping --------------------------------------------------------------------------------- */

static void conflicts_stop_due(struct mk_timer *t)
{
    struct mk_conflicts *c = mk_container_of(t, struct mk_conflicts, stop);

    mk_group_fail(c->g, MK_ECONFLICT, c->why);
}

void mk_conflicts_stop(struct mk_group *g, const char *why)
{
    struct mk_conflicts *c = conflicts_of(g);

    if (c->why[0] != 0)
        return;
    snprintf(c->why, sizeof c->why, "%s", why);
    mk_conflicts_suspect(g);
    c->stop.cb = conflicts_stop_due;
    mk_timer_start(g->env, &c->stop,
                   mk_now(g->env) +
                       mk_link_patience_ns(mk_members_majority_link(g), LINGER_MS, LINGER_TRIPS));
}

/* --- the operator ----------------------------------------------------------------------------- */

void mk_conflicts_request(struct mk_buf *out, const struct mk_id *deployment,
                          const struct mk_peer *asker, bool set_aside)
{
    mk_buf_put_str(out, "mosaik.conflicts.v1");
    mk_buf_put(out, deployment, sizeof *deployment);
    mk_buf_put(out, asker, sizeof *asker);
    mk_buf_put_u8(out, set_aside);
}

unsigned mk_group_conflicts(const struct mk_group *g)
{
    return g->conflicts != NULL ? g->conflicts->n : 0;
}

const struct mk_conflict *mk_group_conflict_at(const struct mk_group *g, unsigned i,
                                               struct mk_id *ret_id)
{
    if (i >= mk_group_conflicts(g))
        return NULL;
    if (ret_id != NULL)
        *ret_id = g->conflicts->v[i].id;
    return &g->conflicts->v[i].verdict;
}

const struct mk_conflict *mk_group_conflict_news(struct mk_group *g)
{
    for (unsigned i = 0; i < mk_group_conflicts(g); i++)
        if ((g->conflicts->news >> i & 1) != 0) {
            g->conflicts->news &= ~(1u << i);
            return &g->conflicts->v[i].verdict;
        }
    return NULL;
}

int mk_group_conflict_file(const struct mk_group *g, struct mk_buf *out, unsigned i,
                           struct mk_fault *reterr)
{
    if (i >= mk_group_conflicts(g))
        return mk_fault(reterr, MK_ENOTFOUND, "it has no further evidence");
    return mk_conflicts_read(g->env, out, &g->deployment, i, false, reterr);
}

/* The last goes first, so that a crash leaves no hole. Another member is not obeyed, since the
 * evidence may be against it. */
int mk_group_conflicts_set_aside(struct mk_group *g, const struct mk_peer *by,
                                 struct mk_fault *reterr)
{
    int rv = 0;

    if (!mk_peer_eq(by, mk_net_self(g->net)) &&
        (mk_trusted_doubts(g) || !mk_group_is_operator(g, by)))
        return mk_fault(reterr, MK_EREFUSED,
                        "refused: setting evidence aside needs %sthis member's own key",
                        mk_trusted_doubts(g) ? "" : "the operator's key or ");
    while (rv == 0 && mk_group_conflicts(g) > 0) {
        unsigned i = g->conflicts->n - 1;
        struct mk_buf file = {0};

        rv = mk_group_conflict_file(g, &file, i, reterr);
        if (rv == 0)
            rv = mk_files_write(g->env, conflicts_path(&g->deployment, i, true).text, MK_FILES_OWN,
                                mk_buf_bytes(&file), reterr);
        mk_buf_done(&file);
        if (rv != 0 && rv != MK_ENOTFOUND)
            break;
        mk_files_remove(g->env, conflicts_path(&g->deployment, i, false).text, MK_FILES_OWN);
        g->conflicts->n--;
        rv = 0;
    }
    mk_group_changed(g);
    return rv;
}

void mk_conflicts_open(struct mk_group *g)
{
    struct mk_arena arena = {0};
    struct mk_dossier d;

    for (unsigned i = 0; i < MK_CONFLICTS_MAX && conflicts_load(g, &d, i, false, &arena); i++) {
        struct conflicts_kept *k = &conflicts_of(g)->v[i];

        k->id = mk_dossier_id(&d);
        if (conflicts_is_aside(g, &k->id))
            break; /* a crash brought it back */
        conflicts_judge(g, &d, &k->verdict);
        g->conflicts->news |= 1u << g->conflicts->n++;
    }
    mk_arena_done(&arena);
}

void mk_conflicts_close(struct mk_group *g)
{
    if (g->conflicts == NULL)
        return;
    mk_timer_stop(&g->conflicts->tick);
    mk_timer_stop(&g->conflicts->stop);
    mk_free(g->conflicts);
    g->conflicts = NULL;
}
