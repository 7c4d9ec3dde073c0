/* judge.c - who signed two statements that exclude each other (spec/trust.md, "Evidence").
 *
 * Every statement is set against every other. That includes the sealed points by which a member
 * says that it crossed over, so an excuse always puts the blame on those who sealed it.
 *
 * The dossier may come from a liar. Bad signatures are passed over, a run counts only where it
 * leads to a signed hash, and a pair needs two quorums: under a lying leader an honest member seals
 * logs that never get one. Two heads of one index are the exception, as no honest member signs
 * those unless the committee has forked. So are two conflicting votes, which nothing excuses. */
#include "collections/certificate.h"
#include "collections/dossier.h"
#include "collections/surface.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A statement, and the members of its roster whose signatures are good. */
struct judged {
    struct mk_statement s;
    struct mk_peer signers[MK_ROSTER_MAX];
    size_t n;
    bool quorum;
};

struct judge {
    const struct mk_dossier *d;
    struct mk_trust trust;
    struct mk_buf rosters; /* struct mk_roster */
    struct judged *v;      /* statements, chain, then `from` and `to` of each crossing */
    size_t n, crossings_at;
    struct mk_id **hashes; /* of each run, from its index on */
    struct mk_conflict *ret;
    unsigned told; /* the weight of the pair that ret->what describes */
};

enum judge_link { LINK_UNKNOWN, LINK_AGREE, LINK_CONTRADICT };

/* --- signatures ------------------------------------------------------------------------------- */

static const struct mk_peer_signatures *judge_signatures_of(const struct mk_statement *s)
{
    if (s->tag == mk_statement_Votes)
        return &s->u.votes.signatures;
    return s->tag == mk_statement_Sealed ? &s->u.sealed.signatures : &s->u.certificate.signatures;
}

static bool judge_is_good_vote(const struct mk_signed_votes *v, const struct mk_peer_signature *x)
{
    const struct mk_id instance = mk_votes_instance(&v->deployment, v->epoch, &v->origin);
    const struct mk_id digest = mk_simplex_digest(&instance, &v->says);

    return mk_verify(&x->peer, MK_BYTES(digest.b, sizeof digest.b), &x->signature) == 0;
}

static bool judge_is_good(const struct mk_statement *s, const struct mk_peer_signature *x)
{
    if (s->tag == mk_statement_Votes)
        return judge_is_good_vote(&s->u.votes, x);
    if (s->tag == mk_statement_Sealed)
        return mk_log_point_verify(&s->u.sealed.point, &x->peer, &x->signature) == 0;
    return mk_head_verify(&s->u.certificate.head, &x->peer, &x->signature) == 0;
}

static void judge_count(const struct judge *j, struct judged *io, const struct mk_roster *r)
{
    const struct mk_peer_signatures *all = judge_signatures_of(&io->s);
    struct judged got = {.s = io->s};

    for (const struct mk_peer_signature *x = all->v; x < all->v + all->n; x++)
        if (mk_roster_has(r, &x->peer) && !mk_peer_among(&x->peer, got.signers, got.n) &&
            judge_is_good(&io->s, x))
            got.signers[got.n++] = x->peer;
    got.quorum = got.n >= mk_trust_quorum(&j->trust, r);
    if (got.quorum || got.n > io->n)
        *io = got;
}

static void judge_learn(struct judge *j, const struct mk_roster *r)
{
    const struct mk_roster *known = (const struct mk_roster *)(const void *)j->rosters.p;
    const struct mk_id id = mk_roster_id(r);

    for (size_t i = 0; i < j->rosters.n / sizeof *r; i++) {
        struct mk_id other = known[i].epoch == r->epoch ? mk_roster_id(&known[i]) : MK_ZERO_ID;

        if (mk_id_eq(&id, &other))
            return;
    }
    mk_buf_put(&j->rosters, r, sizeof *r);
}

static void judge_count_change(struct judge *j, struct judged *io, const struct mk_roster *old)
{
    const struct mk_roster_change *c = &io->s.u.change;

    if (mk_trust_check_change(&j->trust, c, old, NULL) != 0)
        return;
    for (io->n = 0; io->n < c->old.n; io->n++)
        io->signers[io->n] = c->old.v[io->n].peer;
    io->quorum = true;
    judge_learn(j, &c->roster);
}

/* After a fork an epoch may have two rosters. The list grows while it is walked. */
static void judge_signatures(struct judge *j)
{
    for (size_t at = 0; at < j->rosters.n / sizeof(struct mk_roster); at++) {
        const struct mk_roster r = ((const struct mk_roster *)(const void *)j->rosters.p)[at];

        for (struct judged *x = j->v; x < j->v + j->n; x++) {
            if (x->quorum || mk_statement_epoch(&x->s) != r.epoch ||
                !mk_id_eq(mk_statement_deployment(&x->s), &r.deployment))
                continue;
            if (x->s.tag == mk_statement_Change)
                judge_count_change(j, x, &r);
            else
                judge_count(j, x, &r);
        }
    }
}

static bool judge_signed(const struct judged *x, const struct mk_peer *p)
{
    return mk_peer_among(p, x->signers, x->n);
}

/* --- what lies between ------------------------------------------------------------------------ */

static struct mk_id *judge_hash_run(const struct mk_run *run)
{
    const struct mk_id log = mk_log_surface();
    struct mk_id *v = mk_alloc((run->links.n + 1) * sizeof *v);

    v[0] = run->hash;
    for (size_t i = 0; i < run->links.n; i++) {
        const struct mk_chain_link *l = &run->links.v[i];
        uint64_t index = run->index + i + 1;

        v[i + 1] = mk_id_eq(&run->surface, &log)
                       ? mk_log_hash(&v[i], index, &l->payload)
                       : mk_commit_hash(&v[i], index, &l->digest, &l->payload);
    }
    return v;
}

static enum judge_link judge_link(const struct judge *j, const struct judged *a,
                                  const struct judged *b, struct mk_gap *gap)
{
    enum mk_relation r = mk_statements_relate(&a->s, &b->s, gap);

    if (r != MK_GAP)
        return r == MK_EXCLUDE ? LINK_CONTRADICT : LINK_AGREE;
    for (size_t i = 0; i < j->d->runs.n; i++) {
        const struct mk_run *run = &j->d->runs.v[i];

        if (!mk_id_eq(&run->surface, &gap->high.surface) || run->index > gap->low.index ||
            gap->high.index - run->index > run->links.n ||
            !mk_id_eq(&j->hashes[i][gap->high.index - run->index], &gap->high.commit))
            continue;
        return mk_id_eq(&j->hashes[i][gap->low.index - run->index], &gap->low.commit)
                   ? LINK_AGREE
                   : LINK_CONTRADICT;
    }
    return LINK_UNKNOWN;
}

/* --- excuses ---------------------------------------------------------------------------------- */

/* Two statements that exclude each other. Of sealed points, `low` is the lower. */
struct judge_pair {
    const struct judged *low, *high;
    uint64_t first_epoch, last_epoch;
    bool of_log;     /* two sealed points */
    bool over_epoch; /* one is a change, or they are of two epochs */
};

/* A snapshot excuses a member that did not seal it, if it contradicts what the member had. */
static enum mk_blame judge_snapshot(const struct judge *j, const struct judged *had,
                                    const struct judged *snapshot, const struct mk_peer *member)
{
    enum judge_link link = LINK_UNKNOWN;
    struct mk_gap gap;

    if (!had->quorum || judge_signed(snapshot, member) ||
        snapshot->s.u.sealed.point.index <= had->s.u.sealed.point.index)
        return MK_BLAME_GUILTY;
    if (mk_statement_epoch(&had->s) == mk_statement_epoch(&snapshot->s))
        link = judge_link(j, had, snapshot, &gap);
    if (link == LINK_UNKNOWN)
        return MK_BLAME_UNSURE;
    return link == LINK_CONTRADICT ? MK_BLAME_CLEARED : MK_BLAME_GUILTY;
}

static enum mk_blame judge_crossing(const struct judge *j, const struct judge_pair *p, size_t i)
{
    const struct mk_crossing *c = &j->d->crossings.v[i];
    const struct judged *from = &j->v[j->crossings_at + 2 * i], *to = from + 1;
    const struct mk_log_point *at = &c->to.point;

    if (at->epoch < p->first_epoch || !mk_trust_tolerates_liars(&j->trust, at->epoch + 1))
        return MK_BLAME_GUILTY;
    if (c->kind == MK_CROSSING_EARLIER)
        return p->of_log && at->index <= p->low->s.u.sealed.point.index ? MK_BLAME_GUILTY
                                                                        : MK_BLAME_UNSURE;
    if (at->epoch > p->last_epoch)
        return MK_BLAME_GUILTY;
    if (c->kind == MK_CROSSING_ORDER)
        return p->over_epoch ? MK_BLAME_UNSURE : MK_BLAME_GUILTY;
    if (!to->quorum)
        return MK_BLAME_GUILTY;
    if (p->of_log)
        return at->index <= p->high->s.u.sealed.point.index
                   ? judge_snapshot(j, p->low, to, &c->member)
                   : MK_BLAME_GUILTY;
    /* A head is signed only up to a sealed point, so `from` stands for all heads before. */
    return judge_snapshot(j, p->low->s.tag == mk_statement_Sealed ? p->low : from, to, &c->member);
}

static enum mk_blame judge_blame(const struct judge *j, const struct judge_pair *p,
                                 const struct mk_peer *member)
{
    enum mk_blame blame = MK_BLAME_GUILTY;

    for (size_t i = 0; i < j->d->crossings.n && p->low->s.tag != mk_statement_Votes; i++)
        if (mk_peer_eq(&j->d->crossings.v[i].member, member)) {
            enum mk_blame b = judge_crossing(j, p, i);

            blame = b < blame ? b : blame;
        }
    return blame;
}

/* --- the verdict ------------------------------------------------------------------------------ */

enum mk_blame mk_conflict_blame(const struct mk_conflict *c, const struct mk_peer *peer)
{
    for (size_t i = 0; i < c->n_signers; i++)
        if (mk_peer_eq(&c->signers[i].peer, peer))
            return c->signers[i].blame;
    return 0;
}

static void judge_name(struct mk_conflict *c, const struct mk_peer *peer, enum mk_blame blame)
{
    size_t at = 0;

    while (at < c->n_signers && !mk_peer_eq(&c->signers[at].peer, peer))
        at++;
    if (at == MK_CONFLICT_NAMED_MAX || blame <= c->signers[at].blame)
        return;
    c->signers[at] = (struct mk_conflict_signer){*peer, blame};
    c->n_signers += at == c->n_signers;
}

static void judge_describe_votes(char *out, size_t n, const struct mk_simplex_statement *says)
{
    if (says->kind == mk_simplex_kind_Skip)
        snprintf(out, n, "a vote to skip view %" PRIu64, says->block.view);
    else
        snprintf(out, n, "a vote to %s block %.8s in view %" PRIu64,
                 says->kind == mk_simplex_kind_Finalize ? "finalize" : "notarize",
                 MK_HEX(&says->block.hash), says->block.view);
}

static void judge_describe(char *out, size_t n, const struct mk_statement *s)
{
    const struct mk_head *h = &s->u.certificate.head;

    if (s->tag == mk_statement_Certificate)
        snprintf(out, n, "commit %" PRIu64 " of surface %.8s (%.8s)", h->index, MK_HEX(&h->surface),
                 MK_HEX(&h->commit));
    else if (s->tag == mk_statement_Sealed)
        snprintf(out, n, "the log sealed at entry %" PRIu64 " (%.8s)", s->u.sealed.point.index,
                 MK_HEX(&s->u.sealed.point.log));
    else if (s->tag == mk_statement_Votes)
        judge_describe_votes(out, n, &s->u.votes.says);
    else
        snprintf(out, n, "a roster change to epoch %" PRIu64, s->u.change.roster.epoch);
}

static void judge_find(struct judge *j, const struct judge_pair *p, enum mk_finding finding,
                       enum mk_blame worst)
{
    unsigned weight = (unsigned)finding * (MK_BLAME_GUILTY + 1u) + (unsigned)worst;
    char low[80], high[80];

    if (weight <= j->told)
        return;
    j->told = weight;
    j->ret->finding = finding;
    judge_describe(low, sizeof low, &p->low->s);
    judge_describe(high, sizeof high, &p->high->s);
    snprintf(j->ret->what, sizeof j->ret->what, "%s and %s", low,
             strcmp(low, high) != 0 ? high : "another version of it");
}

static struct judge_pair judge_pair_of(const struct judged *low, const struct judged *high)
{
    uint64_t x = mk_statement_epoch(&low->s), y = mk_statement_epoch(&high->s);

    return (struct judge_pair){low,
                               high,
                               mk_min(x, y),
                               mk_max(x, y),
                               .of_log = low->s.tag == mk_statement_Sealed &&
                                         high->s.tag == mk_statement_Sealed,
                               .over_epoch = x != y || low->s.tag == mk_statement_Change ||
                                             high->s.tag == mk_statement_Change};
}

static bool judge_needs_no_quorum(const struct mk_statement *a, const struct mk_statement *b)
{
    if (a->tag != b->tag)
        return false;
    return a->tag == mk_statement_Votes ||
           (a->tag == mk_statement_Certificate &&
            mk_heads_conflict(&a->u.certificate.head, &b->u.certificate.head));
}

static void judge_two(struct judge *j, const struct judged *a, const struct judged *b)
{
    bool quorums = a->quorum && b->quorum;
    enum mk_blame worst = 0;
    enum judge_link link;
    struct judge_pair p;
    struct mk_gap gap = {0};

    if (!quorums && !judge_needs_no_quorum(&a->s, &b->s))
        return;
    link = judge_link(j, a, b, &gap);
    if (link == LINK_AGREE)
        return;
    p = gap.first_is_high ? judge_pair_of(b, a) : judge_pair_of(a, b);
    if (link == LINK_UNKNOWN) {
        judge_find(j, &p, MK_FINDING_UNDECIDED, 0);
        return;
    }
    for (const struct mk_peer *m = a->signers; m < a->signers + a->n; m++)
        if (judge_signed(b, m)) {
            enum mk_blame blame = judge_blame(j, &p, m);

            judge_name(j->ret, m, blame);
            worst = blame > worst ? blame : worst;
        }
    if (quorums || worst != 0)
        judge_find(j, &p, quorums ? MK_FINDING_FORK : MK_FINDING_EQUIVOCATION, worst);
}

static void judge_gather(struct judge *j)
{
    const struct mk_dossier *d = j->d;

    j->v = mk_alloc((d->statements.n + d->chain.n + 2 * d->crossings.n + 1) * sizeof *j->v);
    for (size_t i = 0; i < d->statements.n; i++)
        j->v[j->n++].s = d->statements.v[i];
    for (size_t i = 0; i < d->chain.n; i++)
        j->v[j->n++].s =
            (struct mk_statement){.tag = mk_statement_Change, .u.change = d->chain.v[i]};
    j->crossings_at = j->n;
    for (const struct mk_crossing *c = d->crossings.v; c < d->crossings.v + d->crossings.n; c++) {
        j->v[j->n++].s = (struct mk_statement){.tag = mk_statement_Sealed, .u.sealed = c->from};
        j->v[j->n++].s = (struct mk_statement){.tag = mk_statement_Sealed, .u.sealed = c->to};
    }
    j->hashes = mk_alloc((d->runs.n + 1) * sizeof(struct mk_id *));
    for (size_t i = 0; i < d->runs.n; i++)
        j->hashes[i] = judge_hash_run(&d->runs.v[i]);
}

void mk_dossier_judge(const struct mk_dossier *d, struct mk_conflict *ret,
                      const struct mk_roster *rosters, size_t n_rosters,
                      const struct mk_trust *trust)
{
    struct judge j = {.d = d, .trust = trust != NULL ? *trust : (struct mk_trust){0}, .ret = ret};

    *ret = (struct mk_conflict){0};
    mk_buf_put(&j.rosters, rosters, n_rosters * sizeof *rosters);
    judge_gather(&j);
    judge_signatures(&j);
    for (size_t a = 0; a < j.n; a++) {
        ret->counted += a < d->statements.n && j.v[a].quorum;
        for (size_t b = a + 1; b < j.n; b++)
            judge_two(&j, &j.v[a], &j.v[b]);
    }
    ret->ignored = d->statements.n - ret->counted;
    for (size_t i = 0; i < d->runs.n; i++)
        mk_free(j.hashes[i]);
    mk_free(j.hashes);
    mk_free(j.v);
    mk_buf_done(&j.rosters);
}
