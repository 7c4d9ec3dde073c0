/* challenge.c - see challenge.h. programs/run/quote.c answers. */
#include "compute/challenge.h"

#include <mosaik/base64.h>
#include <mosaik/driver.h>
#include <mosaik/quoting.h>

#include <stdio.h>

#define CHALLENGE_NS (300 * MK_S) /* a guest under emulation is slow */

static void challenge_said(struct mk_process *p, struct mk_str line, int status)
{
    struct compute_challenge *x = mk_container_of(p, struct compute_challenge, ssh);

    if (status != 0 || x->quote.n > 0 || mk_base64_get(&x->quote, line) != 0)
        mk_fault(&x->said, 0, "%.*s", (int)line.n, line.p);
}

static void challenge_exited(struct mk_process *p, int status)
{
    (void)status;
    mk_container_of(p, struct compute_challenge, ssh)->over = true;
}

void compute_challenge_begin(struct compute_challenge *x, const struct compute_client *c,
                             const struct compute_remote *login, const struct mk_id *binding)
{
    char command[sizeof COMPUTE_QUOTE_COMMAND + MK_ID_HEX];
    struct compute_remote remote = *login;
    struct mk_id nonce;

    *x = (struct compute_challenge){mk_now(c->loop) + CHALLENGE_NS,
                                    .ssh = {challenge_said, challenge_exited},
                                    .said = {"it does not answer"}};
    mk_entropy(c->loop, &nonce, sizeof nonce);
    compute_machine_report_data(x->data, binding, &nonce);
    snprintf(command, sizeof command, COMPUTE_QUOTE_COMMAND "%s", MK_HEX(&nonce));
    remote.control = true;
    x->over = compute_ssh_open(c->loop, &x->ssh, &remote, command, 0, &x->said) != 0;
}

int compute_challenge_judge(struct compute_challenge *x, const struct compute_client *c,
                            const struct mk_opt_measurements *pins, struct mk_fault *reterr)
{
    struct mk_measurements measured;
    struct mk_fault why;
    const char *differs;
    int rv;

    if (!x->over && mk_now(c->loop) < x->until_ns)
        return MK_EFULL;
    if (x->quote.n == 0)
        return mk_fault_from(reterr, MK_EREFUSED, &x->said,
                             "tdx: the machine shows no quote: %.250s", x->said.text);
    rv = mk_network_judge_quote(mk_bond_network(c->bond), &measured, mk_buf_bytes(&x->quote),
                                x->data, &why);
    if (rv != 0)
        return mk_fault_from(reterr, rv == MK_EFULL ? rv : MK_EREFUSED, &why,
                             "tdx: the machine's quote: %.300s", why.text);
    differs = pins->some ? compute_pins_differ(&pins->v, &measured) : NULL;
    if (differs != NULL)
        return mk_fault(reterr, MK_EREFUSED, "tdx: the machine has another %s than the workload's",
                        differs);
    return 0;
}

void compute_challenge_done(struct compute_challenge *x)
{
    mk_process_close(&x->ssh);
    mk_buf_done(&x->quote);
}
