/* image_derive.c - a guest asks every member for its partials, and combines them (image_keys.h).
 *
 * It trusts only the signer's public key. Each answer brings the commitments of its epoch, which
 * must begin with that key and must fit the partials; otherwise the member has lied. Answers with
 * equal commitments combine, so a refresh in between only makes the guest ask again. */
#include "signer/images/image_keys.h"

#include <mosaik/call.h>
#include <mosaik/member.h>
#include <mosaik/quoting.h>
#include <string.h>

#define DERIVE_TICK_MS 20u
#define DERIVE_AGAIN_MS 500u /* after an answer that did not suffice */
#define DERIVE_CALL_MS 30000u
#define DERIVE_GRACE_MS 500u /* for the answers that are not needed, which may show a liar */
#define DERIVE_PROGRESS_MS 3000u

struct derive_source {
    struct mk_member_call call;
    struct derive *derive;
    struct mk_peer peer;
    enum { SOURCE_OPEN, SOURCE_GAVE, SOURCE_OUT } state;
    bool awaited;
    uint64_t due_ns;
    struct mk_fault why; /* it has given nothing */
    uint64_t epoch;
    unsigned holder;
    struct mk_id commitments; /* their hash */
    struct mk_point partials[SIGNER_PURPOSES_MAX];
};

struct derive {
    struct signer_derivation *io;
    const struct signer_key *key;
    struct mk_bond *bond;
    struct mk_env *loop;
    struct mk_b32 secret;
    struct threshold_box box;
    struct mk_buf request;
    struct mk_point hashed[SIGNER_PURPOSES_MAX];
    uint64_t roster_epoch;
    struct derive_source sources[MK_ROSTER_MAX];
    size_t n;
    bool changed;
};

/* --- answers ---------------------------------------------------------------------------------- */

static bool derive_holds(const struct derive *d, size_t purpose, const struct mk_point *key,
                         const struct mk_point *signature)
{
    return mk_pairings_equal(signature, NULL, &d->hashed[purpose], key);
}

static bool derive_take(struct derive_source *s, const struct signer_image_given *g)
{
    const struct derive *d = s->derive;
    struct mk_point commitments[THRESHOLD_HOLDERS_MAX], share;
    struct mk_buf plain = {0};
    bool good = g->holder >= 1 && g->holder <= THRESHOLD_HOLDERS_MAX &&
                threshold_points(&mk_bls_g2, commitments, d->key->k, g->commitments) == 0 &&
                mk_point_eq(&mk_bls_g2, &commitments[0], &d->key->point) &&
                threshold_box_open(&d->box, &plain, d->secret.b, g->box) == 0 &&
                threshold_points(&mk_bls_g1, s->partials, d->io->n, mk_buf_bytes(&plain)) == 0;

    mk_buf_wipe(&plain);
    if (good)
        threshold_evaluate_points(&mk_bls_g2, &share, commitments, d->key->k, g->holder);
    for (size_t i = 0; good && i < d->io->n; i++)
        good = derive_holds(d, i, &share, &s->partials[i]);
    s->epoch = g->epoch;
    s->holder = g->holder;
    s->commitments = mk_hash(g->commitments);
    return good;
}

static void derive_pass_over(struct derive_source *s, const char *because)
{
    const struct signer_derivation *io = s->derive->io;
    struct mk_fault line;

    s->state = SOURCE_OUT;
    mk_fault(&s->why, 0, "%s", because);
    mk_fault(&line, 0, "member %s is passed over: %s", MK_HEX(&s->peer), because);
    io->tell(io->arg, line.text);
}

static void derive_answered(struct mk_member_call *call, int status, struct mk_bytes answer,
                            const char *why)
{
    struct derive_source *s = mk_container_of(call, struct derive_source, call);
    struct signer_image_reply reply;

    s->awaited = false;
    s->derive->changed = true;
    s->due_ns = mk_now(s->derive->loop) + DERIVE_AGAIN_MS * MK_MS;
    if (status != 0) {
        mk_fault(&s->why, 0, "%s", why);
    } else if (mk_decode(&reply, &signer_image_reply_type, answer, NULL, NULL) != 0) {
        derive_pass_over(s, "its answer is malformed");
    } else if (reply.tag == signer_image_reply_Later) {
        mk_fault(&s->why, 0, "%.*s", (int)reply.u.later.n, reply.u.later.p);
    } else if (reply.tag == signer_image_reply_Refused) {
        mk_fault(&s->why, 0, "%.*s", (int)reply.u.refused.n, reply.u.refused.p);
        s->state = SOURCE_OUT;
    } else if (derive_take(s, &reply.u.given)) {
        s->state = SOURCE_GAVE;
    } else {
        derive_pass_over(s, "it gave a wrong partial");
    }
}

/* The holders whose answers combine with this one. */
static uint16_t derive_fellows(const struct derive *d, const struct derive_source *of)
{
    uint16_t set = 0;

    for (const struct derive_source *s = d->sources; s < d->sources + d->n; s++)
        if (s->state == SOURCE_GAVE && mk_id_eq(&s->commitments, &of->commitments))
            set |= THRESHOLD_ONE(s->holder);
    return set;
}

/* An answer that has the most fellows, and their number. */
static unsigned derive_best(const struct derive *d, const struct derive_source **ret)
{
    unsigned most = 0;

    for (const struct derive_source *s = d->sources; s < d->sources + d->n; s++) {
        const unsigned n = threshold_count(derive_fellows(d, s));

        if (s->state == SOURCE_GAVE && n > most) {
            most = n;
            *ret = s;
        }
    }
    return most;
}

static int derive_combine(struct derive *d, const struct derive_source *best,
                          struct mk_fault *reterr)
{
    const uint16_t set = threshold_lowest(derive_fellows(d, best), d->key->k);
    struct mk_point partials[THRESHOLD_SLOTS] = {0};
    bool good = true;

    for (size_t i = 0; good && i < d->io->n; i++) {
        for (const struct derive_source *s = d->sources; s < d->sources + d->n; s++)
            if (s->state == SOURCE_GAVE && mk_id_eq(&s->commitments, &best->commitments))
                partials[s->holder] = s->partials[i];
        threshold_interpolate_points(&mk_bls_g1, &d->io->signatures[i], set, partials, 0);
        good = derive_holds(d, i, &d->key->point, &d->io->signatures[i]);
    }
    mk_wipe(partials, sizeof partials);
    for (struct derive_source *s = d->sources; s < d->sources + d->n; s++)
        if (s->state == SOURCE_GAVE && s->epoch == best->epoch &&
            !mk_id_eq(&s->commitments, &best->commitments))
            derive_pass_over(s, "it showed other commitments than those who agree");
    return good ? 0 : mk_fault(reterr, MK_EREFUSED, "the result is not of the signer's key");
}

/* --- calls ------------------------------------------------------------------------------------ */

static void derive_cancel(struct derive *d)
{
    for (size_t i = 0; i < d->n; i++)
        mk_call_cancel(&d->sources[i].call);
}

static void derive_follow_roster(struct derive *d)
{
    struct mk_bond_status status;
    const struct mk_roster *roster;

    mk_bond_status(d->bond, &status);
    roster = mk_bond_roster(d->bond, status.epoch);
    if (roster == NULL || roster->epoch == d->roster_epoch)
        return;
    derive_cancel(d);
    d->roster_epoch = roster->epoch;
    d->n = roster->peers.n;
    for (size_t i = 0; i < d->n; i++)
        d->sources[i] = (struct derive_source){{derive_answered}, d, roster->peers.v[i]};
}

static void derive_call(struct derive *d)
{
    for (struct derive_source *s = d->sources; s < d->sources + d->n; s++) {
        if (s->state == SOURCE_OUT || s->awaited || mk_now(d->loop) < s->due_ns)
            continue;
        s->awaited = mk_call_start(d->bond, &s->call, &s->peer, mk_buf_bytes(&d->request),
                                   DERIVE_CALL_MS) == 0;
        if (!s->awaited)
            mk_network_why_not(mk_bond_network(d->bond), &s->peer, s->why.text);
        else if (s->due_ns == 0)
            mk_fault(&s->why, 0, "it has not answered");
    }
}

static bool derive_has_changed(void *arg)
{
    return ((const struct derive *)arg)->changed;
}

static bool derive_is_quiet(void *arg)
{
    const struct derive *d = arg;

    for (size_t i = 0; i < d->n; i++)
        if (d->sources[i].awaited)
            return false;
    return true;
}

/* Says how it stands, with one member that fails it: one that is out, if there is any. Returns
 * whether enough are left. */
static bool derive_describe(const struct derive *d, struct mk_fault *ret, unsigned given)
{
    const struct derive_source *failing = NULL;
    size_t left = d->n;

    for (const struct derive_source *s = d->sources; s < d->sources + d->n; s++) {
        left -= s->state == SOURCE_OUT;
        if (s->state == SOURCE_OUT || (s->state == SOURCE_OPEN && failing == NULL))
            failing = s;
    }
    if (failing == NULL)
        mk_fault(ret, 0, "%u of %u partials are of one epoch", given, d->key->k);
    else
        mk_fault_from(ret, 0, &failing->why, "%u of %u partials; member %.16s: %s", given,
                      d->key->k, MK_HEX(&failing->peer), failing->why.text);
    return d->n == 0 || left >= d->key->k;
}

static int derive_gather(struct derive *d, uint64_t deadline_ns, struct mk_fault *reterr)
{
    uint64_t tell_ns = mk_now(d->loop) + DERIVE_PROGRESS_MS * MK_MS;
    const struct derive_source *best = d->sources;
    struct mk_fault state, told = {{0}}, line;
    unsigned given;

    for (;;) {
        if (derive_best(d, &best) >= d->key->k)
            mk_loop_run_until(d->loop, derive_is_quiet, d, DERIVE_GRACE_MS);
        given = derive_best(d, &best);
        if (given >= d->key->k)
            return derive_combine(d, best, reterr);
        derive_follow_roster(d);
        derive_call(d);
        if (!derive_describe(d, &state, given))
            return mk_fault_from(reterr, MK_EREFUSED, &state, "%s refuses: %s", d->key->name,
                                 state.text);
        if (mk_now(d->loop) >= deadline_ns)
            return mk_fault_from(reterr, MK_ETIMEDOUT, &state, "%s gave no key in time: %s",
                                 d->key->name, state.text);
        if (mk_now(d->loop) >= tell_ns && strcmp(state.text, told.text) != 0) {
            mk_fault_from(&line, 0, &state, "waiting for %s: %s", d->key->name, state.text);
            d->io->tell(d->io->arg, line.text);
            tell_ns = mk_now(d->loop) + DERIVE_PROGRESS_MS * MK_MS;
            told = state;
        }
        d->changed = false;
        mk_loop_run_until(d->loop, derive_has_changed, d, DERIVE_TICK_MS);
    }
}

/* --- the request ------------------------------------------------------------------------------ */

static int derive_request(struct derive *d, struct mk_fault *reterr)
{
    struct signer_image_ask ask = {.purposes = {d->io->purposes, d->io->n}};
    struct mk_measurements measured;
    struct mk_buf quote = {0};
    struct mk_quote parsed;
    uint8_t data[64];
    int rv;

    mk_entropy(d->loop, &d->secret, sizeof d->secret);
    mk_x25519(ask.kex.b, d->secret.b, NULL);
    d->box = signer_image_box(d->key, mk_network_peer(mk_bond_network(d->bond)), &ask);
    signer_image_report_data(data, &d->box);
    rv = mk_bond_quote_wait(d->bond, data, &quote, d->io->timeout_ms, reterr);
    if (rv == 0)
        rv = mk_quote_parse(&parsed, mk_buf_bytes(&quote), reterr);
    if (rv == 0) {
        mk_measurements_of(&parsed.td, &measured);
        d->io->image = signer_image_of(&measured);
        for (size_t i = 0; i < d->io->n; i++)
            d->hashed[i] = signer_identity_hash(&d->io->image, &d->io->purposes[i]);
        ask.quote = mk_buf_bytes(&quote);
        mk_encode(&d->request, &signer_image_ask_type, &ask);
    }
    mk_buf_done(&quote);
    return rv;
}

int signer_derive_wait(struct signer_client *c, struct mk_env *loop, struct signer_derivation *io,
                       struct mk_fault *reterr)
{
    const uint64_t deadline_ns = mk_now(loop) + io->timeout_ms * MK_MS;
    struct derive *d = mk_alloc(sizeof *d);
    int rv;

    d->io = io;
    d->key = signer_client_key(c);
    d->bond = signer_client_bond(c);
    d->loop = loop;
    rv = derive_request(d, reterr);
    if (rv == 0)
        rv = derive_gather(d, deadline_ns, reterr);
    derive_cancel(d);
    mk_buf_done(&d->request);
    mk_wipe(d, sizeof *d);
    mk_free(d);
    return rv;
}
