/* quote.c - a TDX quote of this machine for a requester. It covers the grant, the image and the
 * host key besides the requester's nonce, so it can attest nothing else. */
#include "run.h"
#include "credentials/credentials.h"

#include <mosaik/base64.h>
#include <mosaik/quoting.h>

#include <stdio.h>
#include <unistd.h>

static int quote_emulate(struct mk_env *loop, struct mk_buf *out, const char *emulator,
                         const uint8_t data[64])
{
    struct credentials_attest attest;
    int rv = credentials_attest_read(&attest, loop, os_format("%s/attest.toml", emulator), false,
                                     &run_fault);

    if (rv == 0 && attest.options.emulator == NULL)
        rv = run_refuse("emulator/attest.toml names no emulator");
    if (rv == 0)
        rv = mk_emulator_quote(attest.options.emulator, data, out, &run_fault);
    credentials_attest_done(&attest);
    return rv;
}

int quote_make(struct mk_buf *out, const char *dir, const uint8_t data[64])
{
    /* For development: a folder of `coalition emulator`. */
    const char *emulator = os_format("%s/emulator", dir);
    struct mk_env *loop = NULL;
    int rv = mk_loop_open(&loop, NULL, &run_fault);

    if (rv == 0)
        rv = access(emulator, F_OK) == 0 ? quote_emulate(loop, out, emulator, data)
                                         : mk_guest_quote_wait(loop, data, out, &run_fault);
    mk_loop_free(loop);
    return rv;
}

int quote_print(const char *nonce_hex)
{
    struct mk_buf quote = {0}, text = {0};
    struct mk_id nonce, binding;
    uint8_t data[64];
    int rv;

    if (mk_id_unhex(&nonce, mk_str_of(nonce_hex)) != 0)
        return run_refuse("a nonce of 64 hex digits is expected");
    if (!mk_str_is(supervisor_status().state, "running") ||
        mk_id_unhex(&binding, mk_str_of(os_read("binding"))) != 0)
        return run_refuse("the workload is not running");
    compute_machine_report_data(data, &binding, &nonce);
    rv = quote_make(&quote, "..", data);
    mk_base64_put(&text, mk_buf_bytes(&quote));
    if (rv == 0)
        printf("%.*s\n", (int)text.n, text.p);
    mk_buf_done(&quote);
    mk_buf_done(&text);
    return rv;
}
