/* See mosaik/trust.h. */
#include <internal/descent.h>
#include <mosaik/trust.h>

#include "collections/certificate.h"

MK_STRUCT_DEFINE(mk_trust, "Trust", MK_TRUST_TABLE)
MK_STRUCT_DEFINE(mk_recovery, "Recovery", MK_RECOVERY_TABLE)

bool mk_trust_tolerates_liars(const struct mk_trust *t, uint64_t epoch)
{
    return t != NULL && t->rule != MK_TRUST_ALL && epoch >= t->since;
}

size_t mk_trust_quorum(const struct mk_trust *t, const struct mk_roster *r)
{
    if (mk_trust_tolerates_liars(t, r->epoch) && t->rule == MK_TRUST_TWO_THIRDS)
        return (2 * r->peers.n + 2) / 3;
    return mk_roster_majority(r);
}

size_t mk_trust_to_forge(const struct mk_trust *t, const struct mk_roster *r)
{
    return mk_trust_tolerates_liars(t, r->epoch) ? (r->peers.n - 1) / 2 + 1 : 1;
}

size_t mk_trust_to_fork(const struct mk_trust *t, const struct mk_roster *r)
{
    /* Two quorums share so many members. Without seals, a leader alone can fork. */
    return mk_trust_tolerates_liars(t, r->epoch) ? 2 * mk_trust_quorum(t, r) - r->peers.n : 1;
}

bool mk_trust_keeps_hosts(const struct mk_trust *known_trust, const struct mk_roster *known,
                          const struct mk_trust *next_trust, const struct mk_roster *next)
{
    bool same = next->peers.n == known->peers.n;

    for (size_t i = 0; same && i < known->peers.n; i++)
        same = mk_roster_has(next, &known->peers.v[i]);
    return same && mk_trust_tolerates_liars(next_trust, next->epoch) &&
           next_trust->rule >= known_trust->rule;
}

bool mk_trust_lowers(const struct mk_trust *known, const struct mk_trust *offered)
{
    if (known == NULL || known->rule == MK_TRUST_ALL)
        return false;
    return offered == NULL || offered->rule < known->rule || offered->since > known->since;
}

struct mk_trust mk_trust_join(const struct mk_trust *a, const struct mk_trust *b)
{
    if (!mk_trust_lowers(a, b))
        return b != NULL ? *b : (struct mk_trust){0};
    if (!mk_trust_lowers(b, a))
        return *a;
    return (struct mk_trust){a->rule > b->rule ? a->rule : b->rule,
                             a->since < b->since ? a->since : b->since};
}

const char *mk_trust_name(const struct mk_trust *t)
{
    if (t == NULL || t->rule == MK_TRUST_ALL)
        return "all";
    return t->rule == MK_TRUST_MAJORITY ? "majority" : "two-thirds";
}

void mk_trust_put_toml(struct mk_buf *out, const struct mk_trust *t)
{
    if (t == NULL || t->rule == MK_TRUST_ALL)
        return;
    mk_buf_put_str(out, "trust = \"majority\"\n");
    if (t->rule == MK_TRUST_TWO_THIRDS)
        mk_buf_put_str(out, "quorum = \"two-thirds\"\n");
    if (t->since > 1)
        mk_buf_printf(out, "trust_since = %llu\n", (unsigned long long)t->since);
}

/* --- the change that takes the trust ------------------------------------------------------- */

static struct mk_id trust_surface(void)
{
    return mk_hash(MK_BYTES("mosaik.trust.v1", sizeof "mosaik.trust.v1" - 1));
}

struct mk_head mk_trust_head(const struct mk_roster *old, enum mk_trust_rule rule)
{
    return (struct mk_head){old->deployment, old->epoch, trust_surface(), .index = rule};
}

struct mk_trust mk_change_trust(const struct mk_roster_change *change)
{
    const struct mk_id surface = trust_surface();

    for (size_t i = 0; i < change->heads.n; i++) {
        const struct mk_head *h = &change->heads.v[i];

        if (mk_id_eq(&h->surface, &surface) &&
            (h->index == MK_TRUST_MAJORITY || h->index == MK_TRUST_TWO_THIRDS))
            return (struct mk_trust){(uint8_t)h->index, change->roster.epoch};
    }
    return (struct mk_trust){0};
}

/* --- the change that raises the quorum ----------------------------------------------------- */

/* It is not the trust's surface, since readers would apply that rule to earlier epochs too. */
static struct mk_id trust_raise_surface(void)
{
    return mk_hash(MK_BYTES("mosaik.quorum.v1", sizeof "mosaik.quorum.v1" - 1));
}

struct mk_head mk_raise_head(const struct mk_roster *old)
{
    return (struct mk_head){old->deployment, old->epoch, trust_raise_surface(),
                            .index = MK_TRUST_TWO_THIRDS};
}

bool mk_change_raises(const struct mk_roster_change *change)
{
    const struct mk_id surface = trust_raise_surface();

    for (size_t i = 0; i < change->heads.n; i++) {
        if (mk_id_eq(&change->heads.v[i].surface, &surface))
            return true;
    }
    return false;
}

struct mk_trust mk_trust_stated(const struct mk_trust *t, uint64_t raised)
{
    return raised != 0 ? (struct mk_trust){MK_TRUST_MAJORITY, t->since} : *t;
}

/* --- quorums ------------------------------------------------------------------------------- */

int mk_trust_check_count(const struct mk_trust *t, const struct mk_roster *r, size_t signatures,
                         const char *what, struct mk_fault *reterr)
{
    if (mk_trust_tolerates_liars(t, r->epoch) && r->peers.n < MK_TRUST_MEMBERS_MIN)
        return mk_fault(reterr, MK_ESIGNATURE,
                        "%s: the roster of epoch %llu has %zu members, and its trust needs %u",
                        what, (unsigned long long)r->epoch, r->peers.n, MK_TRUST_MEMBERS_MIN);
    if (signatures < mk_trust_quorum(t, r))
        return mk_fault(reterr, MK_ESIGNATURE, "%s: %zu signatures, %zu of %zu members are needed",
                        what, signatures, mk_trust_quorum(t, r), r->peers.n);
    return 0;
}

int mk_trust_count_change(struct mk_trust *io, const struct mk_roster_change *change,
                          const struct mk_roster *old, struct mk_fault *reterr)
{
    const struct mk_trust taken = mk_change_trust(change), next = mk_trust_join(io, &taken);
    int rv = mk_trust_check_count(&next, old, change->old.n, "roster change, old", reterr);

    if (rv == 0)
        rv = mk_trust_check_count(&next, &change->roster, change->new.n, "roster change, new",
                                  reterr);
    if (rv == 0)
        *io = next;
    return rv;
}

int mk_trust_check_change(struct mk_trust *io, const struct mk_roster_change *change,
                          const struct mk_roster *old, struct mk_fault *reterr)
{
    int rv = mk_roster_change_check(change, old, reterr);

    return rv != 0 ? rv : mk_trust_count_change(io, change, old, reterr);
}

int mk_trust_check_certificate(const struct mk_trust *t, const struct mk_certificate *c,
                               const struct mk_roster *roster, struct mk_fault *reterr)
{
    int rv = mk_certificate_check(c, roster, reterr);

    return rv != 0 ? rv : mk_trust_check_count(t, roster, c->signatures.n, "certificate", reterr);
}

/* --- what owners sign ---------------------------------------------------------------------- */

void mk_recovery_message(struct mk_buf *out, const struct mk_recovery *r)
{
    mk_buf_put_str(out, "mosaik.recover.v1");
    mk_encode(out, &mk_recovery_type, r);
}

void mk_trust_proposal_message(struct mk_buf *out, const struct mk_roster *next,
                               enum mk_trust_rule rule)
{
    if (rule == MK_TRUST_ALL) {
        mk_buf_put_str(out, "mosaik.roster.propose.v1");
    } else {
        mk_buf_put_str(out, "mosaik.roster.trust.v1");
        mk_buf_put_u8(out, (uint8_t)rule);
    }
    mk_encode(out, &mk_roster_type, next);
}
