/* account.c - account files, and `coalition account new|show`. */
#include "evm/rpc.h"

#include <coalition/service.h>
#include <mosaik/crypto.h>
#include <mosaik/files.h>

#define ACCOUNT_FILE_MAX 4096u

int evm_account_load(struct mk_env *e, struct evm_account *ret, const char *path,
                     struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    struct mk_fault why;
    int rv = mk_files_read(e, &file, path, MK_FILES_SECRET, ACCOUNT_FILE_MAX, reterr);

    if (rv == 0 && evm_account_parse(ret, mk_buf_bytes(&file), &why) != 0)
        rv = mk_fault(reterr, MK_EINVALID, "%s: %s", path, why.text);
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
        return coa_tool_error(t, MK_EMALFORMED, "%s: %s", path, fault.text);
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

static const struct coa_command account_commands[] = {
    {"account new", "FILE", "Create an Ethereum account file and print its address.", "address",
     account_new, .offline = true},
    {"account show", "FILE", "Print the address of an Ethereum account file.", "address",
     account_show, .offline = true},
    {0},
};

const struct coa_service evm_service = {
    .about = "Ethereum accounts for the services that send transactions.",
    .commands = account_commands,
};
