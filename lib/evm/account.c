/* account.c - account files, and `coalition account new|show|follow`. */
#include "evm/manager.h"

#include <coalition/service.h>
#include <mosaik/crypto.h>
#include <mosaik/files.h>

#include <inttypes.h>

#define ACCOUNT_FILE_MAX 4096u

int evm_account_load(struct mk_env *e, struct evm_account *ret, const char *path,
                     struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    struct mk_fault why;
    int rv = mk_files_read(e, &file, path, MK_FILES_SECRET, ACCOUNT_FILE_MAX, reterr);

    if (rv == 0 && evm_account_parse(ret, mk_buf_bytes(&file), &why) != 0)
        rv = mk_fault_from(reterr, MK_EINVALID, &why, "%s: %s", path, why.text);
    mk_buf_wipe(&file);
    return rv == 0 ? 0 : MK_EINVALID;
}

int evm_tool_account(struct coa_tool *t, const char *word, struct evm_account *ret)
{
    const char *path = coa_tool_word(t, word, 0);
    struct mk_fault fault;
    struct mk_bytes file;
    int status;

    if (path == NULL)
        return coa_tool_misuse(t, "%s ACCOUNT is missing", word);
    status = coa_tool_read(t, path, true, &file);
    if (status == 0 && evm_account_parse(ret, file, &fault) != 0)
        return coa_tool_error_from(t, MK_EMALFORMED, &fault, "%s: %s", path, fault.text);
    return status;
}

static int account_show(struct coa_tool *t)
{
    char text[EVM_ADDRESS_TEXT];
    struct evm_account a;
    int status = evm_tool_account(t, "FILE", &a);

    if (status == 0)
        coa_tool_print(t, t->json ? "{\"address\":\"%s\"}" : "%s",
                       evm_address_text(&a.address, text));
    mk_wipe(&a, sizeof a);
    return status;
}

static int account_new(struct coa_tool *t)
{
    struct evm_account a;
    char line[2 * sizeof a.key + 1];
    int status;

    do
        mk_entropy(t->loop, a.key, sizeof a.key);
    while (mk_evm_address(a.address.b, a.key) != 0);
    mk_hex(line, a.key, sizeof a.key);
    line[sizeof line - 1] = '\n';
    status = coa_tool_write(t, coa_tool_word(t, "FILE", 0), true, MK_BYTES(line, sizeof line));
    mk_wipe(line, sizeof line);
    mk_wipe(&a, sizeof a);
    return status != 0 ? status : account_show(t);
}

static int account_follow(struct coa_tool *t)
{
    const bool cancels = coa_tool_has(t, "--cancel");
    struct evm_account a;
    const struct evm_request r = {
        {coa_tool_word(t, "--rpc", 0), &a, .replace = cancels, .timeout_ms = COA_HOUR_MS},
        coa_tool_word(t, "FILE", 0)};
    struct evm_txmgr m = {.tool = t};
    struct mk_fault fault;
    int status = evm_tool_account(t, "FILE", &a);

    if (status != 0)
        return status;
    evm_txmgr_start(t->loop, &m, &r, cancels ? EVM_CANCEL : EVM_FINALIZE);
    mk_wipe(&a, sizeof a);
    status = coa_tool_fail(t, evm_txmgr_block(&m, &fault), &fault);
    if (status == 0 && t->json)
        coa_tool_print(t, "{\"nonce\":%" PRIu64 "}", m.impl->nonce);
    else if (status == 0)
        coa_tool_print(t, "%s; the next nonce is %" PRIu64,
                       cancels ? "nothing is pending" : "the journal's transactions are final",
                       m.impl->nonce);
    return evm_txmgr_end_command(&m, status);
}

static const char *const account_follow_options[] = {
    "--rpc: A node of the chain",
    "--cancel: Cancel pending transactions, and wait only until none is left", NULL};

static const struct coa_command account_commands[] = {
    {"account new", "FILE", "Create an Ethereum account file and print its address.", "address",
     account_new, .offline = true},
    {"account show", "FILE", "Print the address of an Ethereum account file.", "address",
     account_show, .offline = true},
    {"account follow", "FILE --rpc URL [--cancel]",
     "Wait until an account's transactions are final.\n"
     "Resends those that were dropped, and replaces those that are stuck. Waits an hour at most.",
     "nonce", account_follow, account_follow_options, .offline = true},
    {0},
};

const struct coa_service evm_service = {
    .about = "Ethereum accounts for the services that send transactions.",
    .commands = account_commands,
};
