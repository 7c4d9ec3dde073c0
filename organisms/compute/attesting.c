/* attesting.c - the commands by which a card's TDX comes to count: `compute attest`, `collateral`
 * and `trust`. */
#include "compute/commands.h"
#include "verifier.h"

#include <mosaik/map.h>
#include <mosaik/quoting.h>
#include <mosaik/world.h>

int compute_tool_collateral(struct coa_tool *t)
{
    struct compute_client client;
    struct coa_docs docs;
    int status = coa_tool_docs(t, &docs);

    if (status == 0)
        status = compute_tool_client(t, &client, NULL);
    if (status == 0)
        status = coa_tool_execute(t, client.bond, &compute_command_type,
                                  &(struct compute_command){compute_command_Collateral,
                                                            .u.collateral = {{docs.v, docs.n}}},
                                  NULL);
    if (status == 0)
        coa_tool_print(t, t->json ? "{\"documents\":%zu}" : "documents %zu", docs.n);
    return status;
}

static int attesting_statuses(struct coa_tool *t, uint32_t *io)
{
    enum mk_tcb_status status;
    const char *name;

    for (unsigned i = 0; (name = coa_tool_word(t, "--tcb", i)) != NULL; i++) {
        if (mk_tcb_status_parse(&status, mk_str_of(name)) != 0)
            return coa_tool_misuse(t, "--tcb takes a TCB status, such as UpToDate, not %s", name);
        *io |= 1u << status;
    }
    return 0;
}

int compute_tool_trust(struct coa_tool *t)
{
    struct compute_command command = {compute_command_Trust, .u.trust.at_ms = mk_wall_ms(t->loop)};
    const char *root = coa_tool_word(t, "--root", 0);
    struct compute_client client;
    struct mk_fault fault;
    int status = attesting_statuses(t, &command.u.trust.statuses);

    if (status == 0 && root != NULL)
        status = coa_tool_read(t, root, /* secret= */ false, &command.u.trust.root);
    if (status == 0 && command.u.trust.root.n > COMPUTE_QUOTE_MAX)
        status = coa_tool_misuse(t, "%s is too long for a certificate", root);
    if (status == 0 && root != NULL && command.u.trust.root.n == 0)
        status = coa_tool_misuse(t, "%s is empty; leave out --root for Intel's", root);
    if (status == 0)
        status = compute_tool_client(t, &client, NULL);
    if (status == 0)
        status = coa_tool_fail(t, compute_send_wait(&client, &command, coa_tool_left_ms(t), &fault),
                               &fault);
    if (status == 0)
        coa_tool_note(t, "every provider must attest anew; a new root needs `compute collateral`");
    return status;
}

static int attesting_read(struct coa_tool *t, const struct compute_client *c,
                          struct compute_attestation *ret, struct mk_fault *reterr)
{
    const struct mk_id provider = compute_provider_id(&c->key->peer);
    struct mk_map *map = NULL;
    int rv = mk_map_open(c->bond, &map, &compute_all_surfaces[COMPUTE_ATTESTATIONS], NULL, NULL);

    if (rv == 0)
        rv = mk_map_wait(map, t->max_age_ms, coa_tool_left_ms(t), reterr);
    /* The member that is read may not have the card yet. */
    for (unsigned waited_ms = 0;
         rv == 0 && !compute_map_read(map, ret, &compute_attestation_type, &provider);
         waited_ms += COMPUTE_POLL_MS) {
        if (waited_ms >= 5 * COA_SECOND_MS)
            rv = mk_fault(reterr, MK_ENOTFOUND,
                          "this key has no challenge; post a card with --tdx, at a module of "
                          "revision 1");
        compute_pause(c);
    }
    mk_map_close(map);
    return rv;
}

int compute_tool_prove(struct coa_tool *t, const struct compute_client *c, struct mk_fault *reterr)
{
    const struct mk_id module_id = compute_module_id(c);
    struct compute_attestation asked;
    struct mk_buf quote = {0};
    struct mk_fault why;
    uint8_t data[64];
    int rv = attesting_read(t, c, &asked, reterr);

    if (rv != 0)
        return rv;
    compute_attest_report_data(data, &module_id, &c->key->peer, &asked.nonce);
    rv = mk_bond_quote_wait(c->bond, data, &quote, coa_tool_left_ms(t), &why);
    if (rv != 0)
        mk_fault_from(reterr, rv, &why, "%.300s; run this inside a TD, or pass --attest", why.text);
    else
        rv = compute_send_wait(c,
                               &(struct compute_command){compute_command_Attest,
                                                         .u.attest.quote = mk_buf_bytes(&quote)},
                               coa_tool_left_ms(t), reterr);
    mk_buf_done(&quote);
    return rv;
}

int compute_tool_attest(struct coa_tool *t)
{
    struct compute_client client;
    struct mk_fault fault = {{0}};
    int status = compute_tool_client(t, &client, NULL);

    if (status == 0)
        status = coa_tool_fail(t, compute_tool_prove(t, &client, &fault), &fault);
    if (status == 0)
        coa_tool_note(t, "the quote is verified; repeat this within a day");
    return status;
}
