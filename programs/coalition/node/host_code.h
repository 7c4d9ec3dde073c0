/* host_code.h - an owner's consent to the WebAssembly modules that its host is to run.
 *
 * Showing a module only reads its manifest, so nothing is compiled or run before the consent. That
 * is recorded for exactly the hashes that were shown or named (code.h). Functions return a status,
 * after a complaint. */
#ifndef PROGRAMS_HOST_CODE_H
#define PROGRAMS_HOST_CODE_H

#include "budgets.h"
#include "host/code/hosted_code.h"
#include "program.h"

/** All borrowed. */
struct host_consent {
    const char *config; /* the node file, which need not exist yet */
    const char *key;    /* the path of the node's key */
    const char *source; /* the file that the user named; modules are also looked for beside it */
    const char *accepted[CODE_CHAIN_MAX + 1];
    unsigned n_accepted;
    bool json;                 /* standard output is not for text */
    uint32_t timeout_ms;       /* for the other hosts; 0: a person may wait without a limit */
    bool joins;                /* the organisms run already, and may have been upgraded */
    struct coa_contacts hosts; /* to ask, besides those of the files */
    const struct budget_words *budgets; /* that the node file does not have yet; may be NULL */
};

/* clang-format off */
#define HOST_OPTION_ACCEPT_CODE(c, run) \
    {"accept-code", 0, "HASH", run " this WebAssembly module without asking; may be repeated", \
     .text = (c)->accepted, .count = &(c)->n_accepted, .max = CODE_CHAIN_MAX}
/* clang-format on */

/** Shows the modules of these organisms that the owner has not allowed yet, and asks once. paths
 * are those of their files, each terminated. */
int host_consent_to_files(const struct host_consent *c, struct mk_bytes paths);

/** For `host agree`: the same for the node's organisms that wait for consent, such as those of a
 * release that was copied by hand. hash may be NULL. *ret_done: it named one of their modules.
 * Unless `decides`, it only shows them. */
int host_consent_to_waiting(const struct host_consent *c, bool *ret_done, const struct mk_id *hash,
                            bool decides);

/** Copies each module of --program into the node's folder, with its interpreter if that is beside
 * it or beside `source`, which may be NULL. That allows nothing. Without a module it does nothing.
 */
[[nodiscard]] int host_code_keep_given(const char *config, const char *source);

/** For a proposal: checks the engine, gets the organism's first module from here or from `from`,
 * keeps it without allowing it, and appends its description. Errors are the library's. */
int host_code_explain(struct mk_buf *out, const struct hosted_code *code,
                      const struct mk_code_sources *from, struct mk_fault *reterr);

#endif
