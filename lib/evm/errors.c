/* errors.c - the phrases in the errors of nodes and hosted gateways. */
#include "evm/errors.h"

#include <mosaik/bytes.h>

#include <string.h>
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

/* Does the error's message have one of the phrases, which `|` separates?
 * messages: outside, the nodes of Ethereum share no error codes */
static bool errors_mention(const json_t *error, const char *phrases, bool any_case)
{
    const char *message = json_string_value(json_object_get(error, "message"));

    for (struct mk_str rest = mk_str_of(phrases); message != NULL && rest.n > 0;) {
        const struct mk_str phrase = mk_str_cut(&rest, '|');

        for (const char *at = message; *at != '\0'; at++)
            if (any_case ? strncasecmp(at, phrase.p, phrase.n) == 0
                         : strncmp(at, phrase.p, phrase.n) == 0)
                return true;
    }
    return false;
}

enum evm_error evm_error_of(const json_t *error)
{
    for (size_t i = 0; i < MK_COUNT(errors_table); i++) {
        if (errors_mention(error, errors_table[i].phrases, /* any_case= */ true))
            return errors_table[i].error;
    }
    return EVM_ERROR_OTHER;
}

bool evm_error_is_about(const json_t *error, enum evm_topic topic)
{
    switch (topic) {
    case EVM_TOPIC_FUNDS:
        return errors_mention(error, "insufficient funds", /* any_case= */ true) &&
               !errors_mention(error, "revert", /* any_case= */ true);
    case EVM_TOPIC_NONCE:
        return errors_mention(error, "nonce", /* any_case= */ true);
    case EVM_TOPIC_PROOF_WINDOW:
        return errors_mention(error, "proof window", /* any_case= */ true);
    case EVM_TOPIC_OLD:
        return errors_mention(error, "OLD", /* any_case= */ false);
    }
    return false;
}
