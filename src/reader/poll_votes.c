/* poll_votes.c - what the members' answers to one query add up to.
 *
 * Each member reads at an entry that is recent enough. So equal answers count together even if they
 * are of different entries: one of them is an honest member's. Only a proof needs one entry. */
#include "reader/poll_int.h"

#include "base/planted.h"
#include "collections/signatures.h"

#include <string.h>

#define VOTES_OF_MEMBER_MAX 32u

/* NOLINTBEGIN(bugprone-macro-parentheses): v is declared here */
#define votes_each(v, p)                                            \
    for (const struct mk_poll_vote *v = (const void *)(p)->votes.p; \
         v != NULL && (const uint8_t *)v < (p)->votes.p + (p)->votes.n; v++)
/* NOLINTEND(bugprone-macro-parentheses) */

static size_t votes_count(unsigned members)
{
    return (size_t)__builtin_popcount(members);
}

static struct mk_head votes_head(const struct mk_poll *p, const struct mk_poll_vote *v)
{
    const struct mk_client *c = p->of->client;
    const struct mk_vouch_subject subject = {c->component.deployment, *mk_net_self(c->net),
                                             mk_hash(mk_buf_bytes(&p->query)), v->outcome};

    return mk_vouch_head(&subject, p->of->epoch, v->entry, v->time_ms);
}

static bool votes_is_signed(const struct mk_poll *p, const struct mk_poll_vote *v)
{
    const struct mk_head head = votes_head(p, v);

    return mk_head_verify(&head, &p->of->members[v->member].peer, &v->signature.v) == 0;
}

/* The link says who answers, so only a proof needs the signature. */
bool mk_votes_verify(const struct mk_poll *p, const struct mk_poll_vote *v)
{
    return !p->o.with_proof || !v->signature.some || votes_is_signed(p, v);
}

static bool votes_are_alike(const struct mk_poll *p, const struct mk_poll_vote *a,
                            const struct mk_poll_vote *b)
{
    return mk_id_eq(&a->outcome, &b->outcome) &&
           (!p->o.with_proof || (a->signature.some && b->signature.some && a->entry == b->entry &&
                                 a->time_ms == b->time_ms));
}

unsigned mk_votes_like(const struct mk_poll *p, const struct mk_poll_vote *v)
{
    unsigned members = 0;

    votes_each(other, p) members |= (unsigned)votes_are_alike(p, v, other) << other->member;
    return members;
}

/* Under trust = "all" a certified answer has a quorum, as a certificate has. A transaction's
 * look-ups have certificates of their own. */
static size_t votes_least(const struct mk_poll *p)
{
    const struct mk_polls *s = p->of;

    if (MK_PLANTED(ONE_VOTE))
        return 1;
    return !p->o.with_proof && (s->tolerates_liars || p->o.begins_read) ? s->to_forge : s->quorum;
}

size_t mk_votes_needed(const struct mk_poll *p)
{
    votes_each(v, p)
    {
        if (v->needs_quorum)
            return p->of->quorum;
    }
    return votes_least(p);
}

static bool votes_agree(const struct mk_poll *p, const struct mk_poll_vote *v)
{
    unsigned recent = 0;

    votes_each(other, p) recent |= (unsigned)(votes_are_alike(p, v, other) && !other->needs_quorum)
                                   << other->member;
    return votes_count(recent) >= votes_least(p) ||
           votes_count(mk_votes_like(p, v)) >= p->of->quorum;
}

/* The members that have given that outcome at the entry; any, if it is NULL. */
static unsigned votes_at(const struct mk_poll *p, uint64_t entry, const struct mk_id *outcome)
{
    unsigned members = 0;

    votes_each(v, p)
    {
        if (v->entry == entry && (outcome == NULL || mk_id_eq(&v->outcome, outcome)))
            members |= 1u << v->member;
    }
    return members;
}

bool mk_votes_contradict(const struct mk_poll *p)
{
    votes_each(v, p)
    {
        if (votes_at(p, v->entry, NULL) != votes_at(p, v->entry, &v->outcome))
            return true;
    }
    return false;
}

/* If all honest members agreed, no more than the liars would be outside the largest group. */
static bool votes_are_not_deterministic(const struct mk_poll *p, uint64_t entry)
{
    const struct mk_polls *s = p->of;
    const size_t outside = s->tolerates_liars ? s->to_forge : s->n_members - s->quorum + 1;
    size_t most = 0;

    votes_each(v, p)
    {
        if (v->entry == entry)
            most = mk_max(most, votes_count(votes_at(p, entry, &v->outcome)));
    }
    return votes_count(votes_at(p, entry, NULL)) - most >=
           (MK_PLANTED(EASY_FALLBACK) ? 1 : outside);
}

/* False: there is none. Once the answer is decided, a proof needs the votes that gave it. */
static bool votes_make_room(struct mk_poll *p, unsigned member)
{
    const struct mk_poll_vote *oldest = NULL;
    size_t n = 0, at;

    votes_each(v, p)
    {
        if (v->member == member && n++ == 0)
            oldest = v;
    }
    if (n < VOTES_OF_MEMBER_MAX || p->is_decided)
        return n < VOTES_OF_MEMBER_MAX;
    at = (size_t)((const uint8_t *)oldest - p->votes.p);
    p->votes.n -= sizeof *oldest;
    memmove(p->votes.p + at, p->votes.p + at + sizeof *oldest, p->votes.n - at);
    return true;
}

enum mk_poll_verdict mk_votes_add(struct mk_poll *p, const struct mk_poll_vote *v)
{
    if (!votes_make_room(p, v->member))
        return MK_POLL_UNDECIDED;
    mk_buf_put(&p->votes, v, sizeof *v);
    if (votes_agree(p, v))
        return MK_POLL_AGREED;
    if (votes_are_not_deterministic(p, v->entry))
        return MK_POLL_NOT_DETERMINISTIC;
    votes_each(other, p)
    {
        if (!votes_are_alike(p, v, other))
            return MK_POLL_DIFFERS;
    }
    return MK_POLL_UNDECIDED;
}

void mk_votes_date(const struct mk_poll *p, struct mk_poll_result *io)
{
    io->entry = io->time_ms = UINT64_MAX;
    votes_each(v, p)
    {
        if (!votes_are_alike(p, &p->winner, v))
            continue;
        io->entry = mk_min(io->entry, v->entry);
        io->time_ms = mk_min(io->time_ms, v->time_ms);
    }
}

bool mk_votes_owes_signature(const struct mk_poll *p, unsigned member)
{
    bool contradicts = false;

    votes_each(v, p)
    {
        if (v->member != member)
            continue;
        if (v->signature.some)
            return false;
        contradicts |= !mk_id_eq(&v->outcome, &p->winner.outcome) &&
                       votes_at(p, v->entry, &p->winner.outcome) != 0;
    }
    return contradicts;
}

/* A member refuses a report with an invalid signature, so a liar must not get one into it. */
void mk_votes_report_dissent(struct mk_poll *p, const struct mk_poll_vote *v)
{
    struct mk_polls *s = p->of;
    struct mk_signed_answer answers[MK_ROSTER_MAX];
    struct mk_exec_request r = {
        mk_exec_request_Dissent,
        .u.dissent = {.epoch = s->epoch, .entry = v->entry, .answers.v = answers}};
    unsigned listed = 0;
    size_t n = 0;
    bool differ = false;

    if (p->has_reported || votes_at(p, v->entry, NULL) == votes_at(p, v->entry, &v->outcome))
        return;
    votes_each(a, p)
    {
        if (a->entry != v->entry || !a->signature.some || (listed >> a->member & 1) != 0 ||
            !votes_is_signed(p, a))
            continue;
        listed |= 1u << a->member;
        answers[n++] = (struct mk_signed_answer){s->members[a->member].peer, a->outcome, a->time_ms,
                                                 a->signature.v};
        differ |= !mk_id_eq(&a->outcome, &answers[0].outcome);
    }
    r.u.dissent.query = mk_hash(mk_buf_bytes(&p->query));
    r.u.dissent.answers.n = n;
    p->has_reported = differ;
    for (unsigned i = 0; differ && i < s->n_members; i++)
        (void)mk_poll_member_send(&s->members[i], &r);
}

struct mk_certificate mk_votes_certificate(const struct mk_poll *p,
                                           struct mk_peer_signature room[MK_ROSTER_MAX])
{
    size_t n = 0;

    votes_each(v, p)
    {
        if (votes_are_alike(p, &p->winner, v))
            mk_signatures_insert(room, &n, &p->of->members[v->member].peer, &v->signature.v);
    }
    return (struct mk_certificate){votes_head(p, &p->winner), {room, n}};
}
