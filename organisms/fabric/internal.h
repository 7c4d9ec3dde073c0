/* internal.h - what the fabric's files share. */
#ifndef ORGANISMS_FABRIC_INTERNAL_H
#define ORGANISMS_FABRIC_INTERNAL_H

#include "fabric/publish.h"

#include <mosaik/attest.h>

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
    struct mk_quote_root *root;
    uint64_t now_ms;
    struct coa_table challenges, batches;
    struct society_map scores;
    struct coa_table used;            /* ids of the tokens and answers that gave a card */
    struct mk_collateral *collateral; /* follows from the batches */
    uint64_t claims[FABRIC_REASONS];  /* for metrics alone */
};

/* machine.c */
int fabric_machine_open(struct mk_machine **ret, const struct coa_start *start,
                        struct mk_fault *reterr);
/** The root that a content trusts; given. MK_EMALFORMED. */
int fabric_root_new(struct mk_quote_root **ret, const struct fabric *content,
                    struct mk_fault *reterr);

/** Counts and refuses a claim. */
int fabric_refuse(struct fabric_machine *f, struct mk_apply *a, enum fabric_reason reason,
                  const char *rule, const char *text);
/** Counts a claim, publishes its card and answers with it. Returns 0. */
int fabric_accept(struct fabric_machine *f, struct mk_apply *a, struct span_attested *card);

/* credentials.c */
int fabric_credentials_check(const struct fabric *content, struct mk_fault *reterr);
int fabric_token_apply(struct fabric_machine *f, struct mk_apply *a, struct mk_bytes jwt);
int fabric_answer_apply(struct fabric_machine *f, struct mk_apply *a,
                        const struct fabric_answer *x);

/* collateral.c */
void fabric_collateral_open(struct fabric_machine *f);
void fabric_collateral_rebuild(struct fabric_machine *f);
int fabric_collateral_apply(struct fabric_machine *f, struct mk_apply *a,
                            const struct fabric_docs *docs);

/* commands.c */
extern const struct coa_command fabric_commands[];

#endif /* ORGANISMS_FABRIC_INTERNAL_H */
