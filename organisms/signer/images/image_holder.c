/* image_holder.c - a member answers a guest's call for its partials of image keys (image_keys.h).
 *
 * It signs the registers of a quote that it has verified itself, and never what a caller states.
 * A call takes milliseconds of the loop, and strangers may call, so each step answers one. */
#include "signer/driver/driver.h"
#include "signer/images/image_keys.h"

#include <mosaik/quoting.h>

#define HOLDER_CALLS_MAX 64u

struct holder_call {
    struct mk_list node;
    struct mk_incoming in;
    struct mk_arena arena;
    struct mk_peer caller;
    struct mk_verdict verdict;
    struct signer_image_ask ask;
    bool gone;
};

static void holder_end(struct signer_driver *d, struct holder_call *c, struct mk_bytes answer)
{
    mk_incoming_answer(&c->in, answer);
    mk_list_del(&c->node);
    d->n_served--;
    mk_arena_done(&c->arena);
    mk_free(c);
}

/* Returns why the caller should ask again, or NULL. */
static const char *holder_delay(const struct signer_driver *d, const struct holder_call *c)
{
    const struct signer_record *r = signer_record_of(d->m, SIGNER_CURRENT);

    if (c->verdict.pending)
        return "the caller's quote is not verified yet";
    if (!d->signs || r == NULL || d->holder == 0 || !mk_id_eq(&r->transcript, &d->vault.selected))
        return "it has no share at hand";
    if (signer_holders_of(d->m, mk_host_roster(d->host)->peers).levels[d->holder] <
        d->key->content.level)
        return "it is not attested at the signer's level";
    return NULL;
}

/* MK_EFULL: ask again. Any other error is a refusal. */
static int holder_judge(struct signer_driver *d, struct signer_image *ret,
                        const struct holder_call *c, const struct threshold_box *box,
                        struct mk_fault *reterr)
{
    struct mk_network *n = mk_host_network(d->host);
    struct mk_witness_status witness = {0};
    struct mk_measurements measured;
    uint8_t data[64];
    int rv;

    if (!c->verdict.admitted)
        return mk_fault(reterr, MK_EREFUSED, "the ACL does not admit the caller: %s",
                        c->verdict.reason);
    if (!threshold_kex_valid(&c->ask.kex))
        return mk_fault(reterr, MK_EREFUSED, "the reply key is of small order");
    for (size_t i = 0; i < c->ask.purposes.n; i++) {
        const struct signer_purpose *p = &c->ask.purposes.v[i];

        if (p->tag == signer_purpose_Key && p->u.key.host.some &&
            !mk_peer_eq(&p->u.key.host.v, &c->caller))
            return mk_fault(reterr, MK_EREFUSED, "that key is bound to another host's key");
    }
    signer_image_report_data(data, box);
    rv = mk_network_judge_quote(n, &measured, c->ask.quote, data, reterr);
    if (rv == 0)
        mk_witness_status(mk_network_witness(n), &witness);
    /* Without collateral, a platform whose keys have leaked would pass. */
    if (rv == MK_ENOTSUP || (rv == 0 && witness.collateral_expires_s == UINT64_MAX))
        return mk_fault(reterr, MK_EREFUSED,
                        "it cannot verify quotes; its node file needs [attest] with collateral");
    if (rv == 0)
        *ret = signer_image_of(&measured);
    return rv;
}

static struct signer_image_given holder_give(struct signer_driver *d, struct holder_call *c,
                                             const struct threshold_box *box,
                                             const struct signer_image *image)
{
    const struct signer_record *r = signer_record_of(d->m, SIGNER_CURRENT);
    uint8_t partials[SIGNER_PURPOSES_MAX][SIGNER_IMAGE_PARTIAL_LEN], ephemeral[32];
    struct mk_buf sealed = {0};
    struct mk_point p;

    for (size_t i = 0; i < c->ask.purposes.n; i++) {
        p = signer_identity_hash(image, &c->ask.purposes.v[i]);
        mk_point_mul(&mk_bls_g1, &p, &d->share, &p);
        mk_point_encode(&mk_bls_g1, partials[i], &p);
    }
    mk_entropy(mk_host_loop(d->host), ephemeral, sizeof ephemeral);
    threshold_box_seal(box, &sealed, ephemeral,
                       MK_BYTES(partials, c->ask.purposes.n * sizeof *partials));
    mk_wipe(&p, sizeof p);
    mk_wipe(partials, sizeof partials);
    mk_wipe(ephemeral, sizeof ephemeral);
    return (struct signer_image_given){r->epoch, (uint16_t)d->holder, r->commitments,
                                       mk_arena_keep_bytes(&c->arena, &sealed)};
}

static struct signer_image_reply holder_reply(struct signer_driver *d, struct holder_call *c)
{
    const struct threshold_box box = signer_image_box(d->key, &c->caller, &c->ask);
    const char *delay = holder_delay(d, c);
    struct signer_image image = {0};
    struct mk_fault why;
    int rv;

    if (mk_host_marker(d->host).n > 0)
        rv = mk_fault(&why, MK_EREFUSED, "this signer is retired");
    else if (delay != NULL)
        rv = mk_fault(&why, MK_EFULL, "%s", delay);
    else
        rv = holder_judge(d, &image, c, &box, &why);
    if (rv == MK_EFULL)
        return (struct signer_image_reply){signer_image_reply_Later,
                                           .u.later = mk_arena_str(&c->arena, mk_str_of(why.text))};
    *(rv == 0 ? &d->given : &d->declined) += 1;
    if (rv != 0)
        return (struct signer_image_reply){
            signer_image_reply_Refused, .u.refused = mk_arena_str(&c->arena, mk_str_of(why.text))};
    return (struct signer_image_reply){signer_image_reply_Given,
                                       .u.given = holder_give(d, c, &box, &image)};
}

void signer_holder_step(struct signer_driver *d)
{
    bool answered = false;

    mk_list_each_of (struct holder_call, c, &d->guests, node) {
        if (c->gone) {
            holder_end(d, c, MK_BYTES(NULL, 0));
        } else if (!answered) {
            const struct signer_image_reply reply = holder_reply(d, c);

            holder_end(d, c, mk_encode_in(&c->arena, &signer_image_reply_type, &reply));
            answered = true;
        }
    }
    if (!mk_list_empty(&d->guests))
        signer_is_due(d, d->now_ms + 1);
}

static void holder_gone(struct mk_incoming *in)
{
    mk_container_of(in, struct holder_call, in)->gone = true;
}

static struct mk_incoming *holder_called(struct mk_callee *callee, const struct mk_bearer *caller,
                                         struct mk_bytes request)
{
    struct signer_driver *d = mk_container_of(callee, struct signer_driver, callee);
    struct holder_call *c;

    if (d->n_served >= HOLDER_CALLS_MAX || !mk_host_founded(d->host))
        return NULL;
    c = mk_alloc(sizeof *c);
    mk_list_add_tail(&d->guests, &c->node);
    d->n_served++;
    if (mk_decode(&c->ask, &signer_image_ask_type, mk_arena_bytes(&c->arena, request), &c->arena,
                  NULL) != 0) {
        holder_end(d, c, MK_BYTES(NULL, 0));
        return NULL;
    }
    c->in.gone = holder_gone;
    c->caller = caller->peer;
    mk_host_judge(d->host, &c->verdict, caller, MK_SCOPE_WRITE);
    signer_wake(d);
    return &c->in;
}

int signer_holder_start(struct signer_driver *d, struct mk_fault *reterr)
{
    int rv;

    if (d->key->type != SIGNER_IMAGE_KEYS)
        return 0;
    d->callee.called = holder_called;
    rv = mk_callee_start(d->host, &d->callee);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "the calls of guests: %s", mk_strerror(rv));
}

void signer_holder_stop(struct signer_driver *d)
{
    mk_list_each_of (struct holder_call, c, &d->guests, node)
        holder_end(d, c, MK_BYTES(NULL, 0));
}
