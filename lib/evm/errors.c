/* errors.c - the phrases in the errors of nodes and hosted gateways. */
#include "evm/errors.h"

#include <mosaik/bytes.h>

#include <strings.h>

/* The first match counts. Reverts come first, because a contract's reason can say anything. */
static const struct {
    enum evm_error error;
    const char *phrases;
} errors_table[] = {
    {EVM_ERROR_INVALID, "revert|insufficient funds|insufficientfunds|upfront cost|intrinsic gas|"
                        "block gas limit|invalid sender|oversized|configured cap|initcode size|"
                        "not supported|method not found|does not exist/is not available|"
                        "unknown transaction type"},
    {EVM_ERROR_KNOWN, "already known|alreadyknown|already imported|known transaction"},
    {EVM_ERROR_NONCE_USED, "nonce too low|oldnonce"},
    {EVM_ERROR_LAG, "header not found|header for hash not found|block not found|unknown block|"
                    "blockoutofrange|block is out of range|could not be found|unfinalized data|"
                    "is not executed|no state available|missing trie node|historical state"},
    {EVM_ERROR_BUSY, "rate limit|rate exceeded|too many requests|per second|try again|timed out|"
                     "timeout|temporarily|no backend|indexing is in progress"},
};

static bool errors_contains(const char *text, struct mk_str phrase)
{
    for (; *text != '\0'; text++)
        if (strncasecmp(text, phrase.p, phrase.n) == 0)
            return true;
    return false;
}

enum evm_error evm_error_of(const json_t *error)
{
    const char *message = json_string_value(json_object_get(error, "message"));

    for (size_t i = 0; message != NULL && i < MK_COUNT(errors_table); i++) {
        struct mk_str phrases = mk_str_of(errors_table[i].phrases);

        while (phrases.n > 0)
            if (errors_contains(message, mk_str_cut(&phrases, '|')))
                return errors_table[i].error;
    }
    return EVM_ERROR_OTHER;
}
