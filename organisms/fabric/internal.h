/* internal.h - what the fabric's files share. */
#ifndef ORGANISMS_FABRIC_INTERNAL_H
#define ORGANISMS_FABRIC_INTERNAL_H

#include "fabric/publish.h"
#include "verifier.h"

/** What became of a claim: accepted, or the step that refused it. */
enum fabric_reason {
    FABRIC_OK,
    FABRIC_CHALLENGE,
    FABRIC_QUOTE,
    FABRIC_REPORT_DATA,
    FABRIC_MEASUREMENTS,
    FABRIC_TOKEN,
    FABRIC_ANSWER,
    FABRIC_REASONS
};

struct fabric_machine {
    struct society_machine base;
    struct fabric content;
    struct mk_id stable_id;
    struct coa_verifier verifier;
    uint64_t now_ms;
    struct coa_table challenges;
    struct society_map scores;
    struct coa_table used;           /* ids of the tokens and answers that gave a card */
    uint64_t claims[FABRIC_REASONS]; /* for metrics alone */
};

/* machine.c */
int fabric_machine_open(struct mk_machine **ret, const struct coa_start *start,
                        struct mk_fault *reterr);
/** Begins with the root and the statuses of a content. MK_EMALFORMED. */
int fabric_verifier_init(struct coa_verifier *ret, const struct fabric *content,
                         struct mk_fault *reterr);

/** Counts and refuses a claim. */
int fabric_refuse(struct fabric_machine *f, struct mk_apply *a, enum fabric_reason reason,
                  const char *rule, const char *text);
/** Counts a claim, publishes its card and answers with it. Returns 0. */
int fabric_accept(struct fabric_machine *f, struct mk_apply *a, struct span_attested *card);

/* credentials.c */
[[nodiscard]] int fabric_credentials_check(const struct fabric *content, struct mk_fault *reterr);
int fabric_token_apply(struct fabric_machine *f, struct mk_apply *a, struct mk_bytes jwt);
int fabric_answer_apply(struct fabric_machine *f, struct mk_apply *a,
                        const struct fabric_answer *x);

/* commands.c */
extern const struct coa_command fabric_commands[];

#endif /* ORGANISMS_FABRIC_INTERNAL_H */
