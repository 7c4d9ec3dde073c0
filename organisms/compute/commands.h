/* commands.h - what the commands of `coalition compute` share. Functions return an exit status. */
#ifndef ORGANISMS_COMPUTE_COMMANDS_H
#define ORGANISMS_COMPUTE_COMMANDS_H

#include "compute/provider.h"
#include "compute/renter.h"

extern const struct coa_command compute_commands[];

/** Binds the module of COALITION. Without --key the client has `spare`, filled with a new key
 * unless it is NULL. */
int compute_tool_client(struct coa_tool *t, struct compute_client *ret, struct mk_key *spare);
/** Reads --workload, --for, --wait and --settlement. */
int compute_tool_ask(struct coa_tool *t, struct compute_ask *ret);
/** Reads the options for a request's needs and limits. `usable` are the schemes without --scheme.
 */
int compute_tool_terms(struct coa_tool *t, struct compute_rent *io, struct compute_schemes usable);
/** Reads those, and waits for the grant.
 * It catches Ctrl-C, which withdraws the request. With --rail it pays, and may replace `spare`, the
 * key of compute_tool_client(). */
int compute_tool_rent(struct coa_tool *t, struct compute_rental *ret,
                      const struct compute_client *c, const struct compute_ask *ask,
                      struct compute_schemes usable, struct mk_key *spare);
/** The part of that for --rail. */
int compute_tool_rent_paid(struct coa_tool *t, struct compute_rental *ret,
                           const struct compute_rent *rent, struct mk_key *spare);
/** A word in dollars, as an amount of that type; *io stays as it is without the word. */
int compute_tool_dollars(struct coa_tool *t, const char *name, const struct mk_type *type,
                         uint64_t *io);
#define COMPUTE_TOOL_INTERRUPTED 130 /* the status that a shell reports after Ctrl-C */
/** The values of an option that may be given `most` times; *io stays as it is without any. */
int compute_tool_texts(struct coa_tool *t, const char *name, unsigned most,
                       struct compute_texts *io);
/** The i-th value of an option: the start of a provider's id, in hex. */
int compute_tool_provider(struct coa_tool *t, const char *name, unsigned i, struct mk_bytes *ret);
/** Calls `each` with every certified value of a map, which is lent. */
int compute_tool_each(struct coa_tool *t, struct mk_bond *bond, enum compute_surface surface,
                      void (*each)(void *arg, const struct mk_type *type, const void *value),
                      void *arg);
/** coa_tool_say(), with a shorter line for a grant or a job. */
void compute_tool_say(struct coa_tool *t, const struct mk_type *type, const void *value);
/** The same of a card, with its attestation, which may be NULL. */
void compute_tool_say_card(struct coa_tool *t, const struct compute_card *card,
                           const struct compute_attestation *attestation);
/** The same of a request, with its id. */
void compute_tool_say_request(struct coa_tool *t, const struct compute_request *request,
                              const struct mk_id *module_id);

/** Help and usage of the options that compute_tool_ask() reads. */
#define COMPUTE_TERMS_HELP                                                                      \
    "--workload: An organism file whose [content] has the type \"workload\"",                   \
        "--for: How long the machine is rented, such as 90s or 1h",                             \
        "--wait: How long the request stays open (default: 30s)",                               \
        "--trust-provider: Accept a TDX workload that does not pin rtmr1 and rtmr2",            \
        "--settlement: The id of a payment made elsewhere",                                     \
        "--max-price: Accept only providers that ask at most these dollars for the whole time", \
        "--on-rail: Accept only providers on this rail, as their cards name it",                \
        "--avoid: A provider that must not win: its id, or the first 16 digits"
#define COMPUTE_ASK_HELP                                                                       \
    COMPUTE_TERMS_HELP,                                                                        \
        "--rail: A rail file; the payment of --pay or --settlement is assigned to the grant",  \
        "--pay: Dollars to lock on the rail, which is the most that it may cost",              \
        "--scheme: Accept only providers with one of these access schemes, such as direct.v1", \
        "--any-record: Also accept providers whose earlier grants to this key delivered nothing"
#define COMPUTE_NEEDS_USAGE                                         \
    " [--rail FILE] [--pay USD] [--max-price USD] [--on-rail NAME]" \
    " [--scheme NAME...] [--avoid PROVIDER...] [--any-record] [--trust-provider]"

/** Answers the challenge to the client's key with a quote of this machine. Returns 0 or MK_E... */
int compute_tool_prove(struct coa_tool *t, const struct compute_client *c, struct mk_fault *reterr);

int compute_tool_attest(struct coa_tool *t);
int compute_tool_collateral(struct coa_tool *t);
int compute_tool_trust(struct coa_tool *t);
int compute_tool_provide(struct coa_tool *t);
int compute_tool_register(struct coa_tool *t);
int compute_tool_deregister(struct coa_tool *t);
int compute_tool_withdraw(struct coa_tool *t);
int compute_tool_rail(struct coa_tool *t);
int compute_tool_pay(struct coa_tool *t);
int compute_tool_award(struct coa_tool *t);
int compute_tool_refund(struct coa_tool *t);
int compute_tool_send(struct coa_tool *t);
int compute_tool_incoming(struct coa_tool *t);
int compute_tool_claim(struct coa_tool *t);
int compute_tool_payment(struct coa_tool *t);

struct compute_payer;
struct evm_address;
/** Catches Ctrl-C, and opens --rail. Returns 0 or MK_E...; close it in any case. */
int compute_tool_open_rail(struct compute_payer *ret, struct coa_tool *t);
/** Turns rv into an exit status, and says how to go on after a failure. */
int compute_tool_close_rail(struct compute_payer *p, struct coa_tool *t, int rv);
/** Reads --to. */
int compute_tool_payee(struct coa_tool *t, struct evm_address *ret);

#endif /* ORGANISMS_COMPUTE_COMMANDS_H */
