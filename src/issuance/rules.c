/* rules.c - what a signer signs, and for whom. */
#include "issuance/signer.h"

#include "collections/certificate.h"
#include "tickets/times.h"
#include "tickets/book.h"

#include <internal/cause.h>
#include <mosaik/standing.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define CLOCKS_APART_S 300u /* between a request's iat and the signer's clock */
#define AWAIT_NS (5 * MK_S) /* for a list that the operator is collecting signatures for */

int mk_signer_judge_operator(const struct mk_issuer_signer *s, const struct mk_peer *asker,
                             struct mk_fault *reterr)
{
    if (s->options.operator_.some && mk_peer_eq(asker, &s->options.operator_.v))
        return 0;
    return mk_fault(reterr, MK_EREFUSED, "this needs the key of the issuer's operator");
}

/** A signer that lost its list would forget earlier revocations in whatever it signs. */
int mk_signer_judge_list_known(const struct mk_issuer_signer *s, struct mk_fault *reterr)
{
    if (!mk_issuer_book_is_damaged(s->network->issuers, &s->options.root))
        return 0;
    return mk_fault(reterr, MK_EREFUSED,
                    "it cannot read its stored revocation list; restore its revocations/, or sign "
                    "a list with the signers' key files");
}

/* --- tickets ---------------------------------------------------------------------------------- */

static int rules_acl(struct mk_issuer_signer *s, const struct mk_bearer *asker,
                     struct mk_fault *reterr)
{
    struct mk_network *n = s->network;
    const struct mk_gate gate = {.acl = &s->options.acl,
                                 .stable_id = s->options.root,
                                 .issuers = mk_issuer_book_issuers(n->issuers),
                                 .attestation = n->streams.attestation,
                                 .standing = mk_network_standing(n)};
    struct mk_verdict verdict;

    mk_gate_judge(&gate, &verdict, asker, MK_SCOPE_WRITE, mk_wall_ms(n->env));
    if (verdict.admitted)
        return 0;
    if (verdict.pending)
        return mk_fault(reterr, MK_EFULL, "%s", verdict.reason);
    return mk_verdict_fault(&verdict, reterr);
}

int mk_signer_judge_denied(const struct mk_issuer_signer *s, const struct mk_peer *bearer,
                           struct mk_fault *reterr)
{
    if (mk_peer_among(bearer, s->options.policy.deny.v, s->options.policy.deny.n))
        return mk_fault(reterr, MK_EREFUSED, "deny: it issues no tickets to this peer");
    return 0;
}

static int rules_policy(const struct mk_issuer_policy *p, const struct mk_claims *c,
                        struct mk_fault *reterr)
{
    bool serves = p->audiences.n == 0;

    for (size_t i = 0; i < p->audiences.n; i++)
        serves |= mk_id_eq(&p->audiences.v[i], &c->aud);
    if (!serves)
        return mk_fault(reterr, MK_EREFUSED, "audiences: it issues no tickets for this component");
    if (c->write && p->read_only)
        return mk_fault(reterr, MK_EREFUSED, "read_only: ask for the scope \"read\"");
    if (c->exp - c->iat > p->max_life_s)
        return mk_fault(reterr, MK_EREFUSED, "max_life: ask for at most %" PRIu64 " seconds",
                        p->max_life_s);
    return 0;
}

/** A revocation would be pointless if the bearer could fetch another ticket. */
static int rules_not_revoked(struct mk_issuer_signer *s, const struct mk_peer *bearer,
                             uint64_t now_s, struct mk_fault *reterr)
{
    struct mk_issued_list held = {0};
    char until[32];
    int rv = mk_ledger_read(&s->ledger, &held, mk_ledger_shard_of(bearer), now_s, reterr);

    for (size_t i = 0; rv == 0 && i < held.n; i++) {
        if (mk_peer_eq(&held.v[i].sub, bearer) && mk_issuer_list_has(&s->list, &held.v[i].jti))
            rv = mk_fault(reterr, MK_EREFUSED,
                          "a ticket of this peer was revoked; until %s only the issuer's operator "
                          "can get it another",
                          mk_date_text(held.v[i].exp, until));
    }
    return rv;
}

static int rules_bearer(struct mk_issuer_signer *s, const struct mk_bearer *bearer,
                        const struct mk_claims *c, uint64_t now_s, struct mk_fault *reterr)
{
    int rv = rules_acl(s, bearer, reterr);

    if (rv == 0)
        rv = mk_signer_judge_denied(s, &bearer->peer, reterr);
    if (rv == 0)
        rv = rules_policy(&s->options.policy, c, reterr);
    if (rv == 0)
        rv = mk_signer_judge_list_known(s, reterr);
    return rv != 0 ? rv : rules_not_revoked(s, &bearer->peer, now_s, reterr);
}

static int rules_applicant(struct mk_issuer_signer *s, const struct mk_bearer *asker,
                           const struct mk_claims *c, uint64_t now_s, struct mk_fault *reterr)
{
    const struct mk_b16 entry = mk_revocation_of_bearer(&c->sub);

    if (mk_signer_judge_operator(s, &asker->peer, NULL) == 0)
        return 0;
    if (!mk_peer_eq(&c->sub, &asker->peer))
        return mk_fault(reterr, MK_EREFUSED,
                        "sub: only the issuer's operator may ask for another peer");
    if (mk_issuer_list_has(&s->list, &entry))
        return mk_fault(reterr, MK_EREFUSED,
                        "sub: this key was revoked, or has passed its tickets on; use another");
    return rules_bearer(s, asker, c, now_s, reterr);
}

static int rules_clock(const struct mk_claims *c, uint64_t now_s, struct mk_fault *reterr)
{
    if (c->iat <= now_s + CLOCKS_APART_S && c->iat + CLOCKS_APART_S >= now_s)
        return 0;
    return mk_fault(reterr, MK_EREFUSED,
                    "iat: your clock and the signer's are more than %u s apart", CLOCKS_APART_S);
}

int mk_signer_judge_renewal(struct mk_issuer_signer *s, const struct mk_peer *origin,
                            const struct mk_claims *c, struct mk_fault *reterr)
{
    const uint64_t now_s = mk_wall_ms(s->network->env) / 1000;
    const int rv = rules_clock(c, now_s, reterr);

    return rv != 0 ? rv : rules_bearer(s, &(struct mk_bearer){.peer = *origin}, c, now_s, reterr);
}

int mk_signer_judge_issue(struct mk_issuer_signer *s, struct mk_issued *ret,
                          const struct mk_peer *asker, const struct mk_issuer_issue *x,
                          struct mk_fault *reterr)
{
    const struct mk_bearer bearer = {*asker, x->tickets.v, x->tickets.n};
    const uint64_t now_s = mk_wall_ms(s->network->env) / 1000;
    struct mk_claims c;
    struct mk_b16 jti;
    int rv = mk_claims_parse(&c, x->claims, reterr);

    if (rv != 0)
        return rv;
    jti = mk_issuer_jti(&c.sub, &x->nonce);
    if (!mk_id_eq(&c.iss, &s->options.root))
        return mk_fault(reterr, MK_EREFUSED, "iss: it names another issuer");
    if (memcmp(jti.b, c.jti, sizeof jti.b) != 0)
        return mk_fault(reterr, MK_EREFUSED, "jti: it does not follow from sub and the nonce");
    rv = rules_clock(&c, now_s, reterr);
    if (rv == 0)
        rv = rules_applicant(s, &bearer, &c, now_s, reterr);
    if (rv == 0)
        *ret = (struct mk_issued){jti, c.sub, c.aud, c.read, c.write, c.iat, c.exp};
    return rv;
}

/* --- revocation lists ------------------------------------------------------------------------- */

/** Of two lists that extend one base, the later would undo the earlier. So after signing one that
 * adds tickets, a signer signs no other until that one has arrived or is overdue. */
static int rules_version(struct mk_issuer_signer *s, uint64_t base, uint64_t version, bool renews,
                         struct mk_fault *reterr)
{
    struct mk_env *e = s->network->env;

    if (base < s->list.version)
        return mk_fault(reterr, MK_ESTALE, "it has a newer revocation list");
    if (base < s->awaited_version && mk_now(e) < s->awaited_ns)
        return mk_fault(reterr, MK_EFULL, "another revocation is under way");
    /* A base that was signed under a fast clock must not hold up later revocations. */
    if (version <= base ||
        version > mk_max(mk_wall_ms(e) + MK_TICKET_SKEW_MS, renews ? 0 : base + 1))
        return mk_fault(reterr, MK_EREFUSED, "version: your clock and the signer's differ");
    return 0;
}

/** A lying signer could have the old list renewed with a late date, keep it, and publish it after a
 * revocation. So where one may lie, a renewal is older than any revocation that follows. */
static int rules_backdated(struct mk_issuer_signer *s, uint64_t version, struct mk_fault *reterr)
{
    const uint64_t least_ms = mk_min(mk_signer_backdate_ms(s) / 2, MK_TICKET_SKEW_MS);

    if (!mk_issuer_tolerates_liars(s->network, &s->options.root, &s->roster) ||
        version + least_ms <= mk_wall_ms(s->network->env))
        return 0;
    return mk_fault(
        reterr, MK_EREFUSED,
        "version: a renewal must be dated back; compare the signers' clocks and their renew_list");
}

/** A list that revokes a former holder has the lowest version possible, so it cannot supersede one
 * of the operator's. */
static bool rules_ends_transfer(const struct mk_issuer_signer *s, const struct mk_peer *asker,
                                const struct mk_issuer_extend *x)
{
    return x->added.n == 1 && mk_roster_has(&s->roster, asker) &&
           x->version == s->list.version + 1 && mk_signer_is_former_holder(s, &x->added.v[0]);
}

int mk_signer_judge_extend(struct mk_issuer_signer *s, struct mk_buf *out,
                           const struct mk_peer *asker, const struct mk_issuer_extend *x,
                           struct mk_fault *reterr)
{
    const bool renews = (x->added.n == 0 && x->base.n > 0 && mk_roster_has(&s->roster, asker)) ||
                        rules_ends_transfer(s, asker, x);
    struct mk_ticket_revocations base = {0};
    struct mk_arena arena = {0};
    int rv = renews ? 0 : mk_signer_judge_operator(s, asker, reterr);

    if (rv == 0)
        rv = mk_issuer_read_list(s->network, &base, &s->options.root, x->base, &arena, reterr);
    if (rv == 0 && base.version == 0)
        rv = mk_signer_judge_list_known(s, reterr);
    if (rv == 0)
        rv = rules_version(s, base.version, x->version, renews, reterr);
    if (rv == 0 && renews)
        rv = rules_backdated(s, x->version, reterr);
    if (rv == 0)
        mk_issuer_next_list(out, &base, s->roster.epoch, x);
    mk_arena_done(&arena);
    if (rv != 0 || renews)
        return rv;
    if (out->n + MK_SIGNATURES_ROOM > MK_REVOCATIONS_BYTES_MAX)
        return mk_fault(reterr, MK_EREFUSED,
                        "the revocation list is full; start a new one with the signers' key files");
    s->awaited_version = x->version;
    s->awaited_ns = mk_now(s->network->env) + AWAIT_NS;
    return 0;
}
