/* deployment.c - signs and verifies Deployments (mosaik/deployment.h). */
#include <mosaik/deployment.h>

#include <mosaik/text.h>

#include <stdio.h>

#define TRUST_TEXT_MAX 128u

void mk_deployment_message(struct mk_buf *out, const struct mk_deployment *d)
{
    mk_buf_put_str(out, "mosaik.deployment.v1");
    mk_encode(out, &mk_deployment_type, d);
    out->n -= sizeof d->signature;
}

void mk_deployment_sign(struct mk_deployment *d, const struct mk_key *key)
{
    struct mk_buf message = {0};

    d->operator = key->peer;
    mk_deployment_message(&message, d);
    mk_sign(key, mk_buf_bytes(&message), &d->signature);
    mk_buf_done(&message);
}

int mk_deployment_verify(const struct mk_deployment *d)
{
    struct mk_buf message = {0};
    int rv;

    mk_deployment_message(&message, d);
    rv = mk_verify(&d->operator, mk_buf_bytes(&message), &d->signature);
    mk_buf_done(&message);
    return rv;
}

/* --- the form that states a trust ---------------------------------------------------------- */

struct mk_id mk_deployment_trust_id(const struct mk_id *stable_id)
{
    return mk_derive(stable_id, MK_STR("deployment.trust"));
}

static struct mk_str deployment_trust_text(char out[TRUST_TEXT_MAX], const struct mk_trust *t,
                                           const struct mk_id *stable_id)
{
    snprintf(out, TRUST_TEXT_MAX, "trust/%s/%llu/%s", mk_trust_name(t),
             (unsigned long long)t->since, MK_HEX(stable_id));
    return mk_str_of(out);
}

void mk_deployment_state_trust(struct mk_deployment *io, const struct mk_trust *t,
                               struct mk_arena *arena)
{
    char text[TRUST_TEXT_MAX];
    mk_address_d *v;

    if (t == NULL || t->rule == MK_TRUST_ALL)
        return;
    v = mk_arena_take(arena, (io->addresses.n + 1) * sizeof *v);
    for (size_t i = 0; i < io->addresses.n; i++)
        v[i] = io->addresses.v[i];
    v[io->addresses.n] = mk_arena_str(arena, deployment_trust_text(text, t, &io->stable_id));
    io->addresses = (struct mk_addresses){v, io->addresses.n + 1};
    io->stable_id = mk_deployment_trust_id(&io->stable_id);
}

/* It is read loosely and written again, so that only one text states a given trust. */
static bool deployment_read_trust(struct mk_str text, struct mk_id *ret_id, struct mk_trust *ret)
{
    const size_t digits = MK_ID_HEX - 1;
    char again[TRUST_TEXT_MAX];

    if (text.n <= digits || mk_id_unhex(ret_id, (struct mk_str){text.p + text.n - digits, digits}))
        return false;
    ret->since = 0;
    for (size_t at = 0; at < text.n - digits; at++) {
        if (text.p[at] >= '0' && text.p[at] <= '9')
            ret->since = ret->since * 10 + (uint64_t)(text.p[at] - '0');
    }
    for (ret->rule = MK_TRUST_MAJORITY; ret->rule <= MK_TRUST_TWO_THIRDS; ret->rule++) {
        if (mk_str_eq(text, deployment_trust_text(again, ret, ret_id)))
            return ret->since > 0;
    }
    return false;
}

struct mk_id mk_deployment_subject(const struct mk_deployment *d, struct mk_trust *ret_trust)
{
    struct mk_id subject, derived;
    struct mk_trust t;
    bool states = d->addresses.n > 0 &&
                  deployment_read_trust(d->addresses.v[d->addresses.n - 1], &subject, &t);

    if (states) {
        derived = mk_deployment_trust_id(&subject);
        states = mk_id_eq(&derived, &d->stable_id);
    }
    if (ret_trust != NULL)
        *ret_trust = states ? t : (struct mk_trust){0};
    return states ? subject : d->stable_id;
}

int mk_deployment_anchor(const struct mk_deployment *d, const struct mk_roster **io_first,
                         struct mk_trust *io, struct mk_fault *reterr)
{
    struct mk_trust stated;

    if (*io_first != NULL && io->rule != MK_TRUST_ALL) {
        if (mk_id_eq(&d->deployment, &(*io_first)->deployment))
            return 0;
        return mk_fault(reterr, MK_EREFUSED,
                        "version %llu of its Deployment names another committee; under `trust` "
                        "only a new file does that",
                        (unsigned long long)d->version);
    }
    mk_deployment_subject(d, &stated);
    if (mk_trust_lowers(io, &stated))
        return mk_fault(reterr, MK_EREFUSED,
                        "version %llu of its Deployment states less trust than is known here; its "
                        "operator must sign one from a file with the same keys",
                        (unsigned long long)d->version);
    *io_first = &d->roster;
    *io = stated;
    return 0;
}
