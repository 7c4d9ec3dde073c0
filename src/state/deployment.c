/* deployment.c - signs and verifies Deployments (mosaik/deployment.h). */
#include <mosaik/deployment.h>

void mk_deployment_message(struct mk_buf *out, const struct mk_deployment *d)
{
    mk_buf_put_str(out, "mosaik.deployment.v1");
    mk_encode(out, &mk_deployment_type, d);
    out->n -= sizeof d->signature;
}

void mk_deployment_sign(struct mk_deployment *d, const struct mk_key *key)
{
    struct mk_buf message = {0};

    d->operator= key->peer;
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
