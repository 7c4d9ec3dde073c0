/* signers.h - which members have sent the seals, results and signatures of heads that this member
 * has itself, and how late. It is kept only on Simplex, and only the status depends on it. */
#ifndef GROUP_CERTIFICATES_SIGNERS_H
#define GROUP_CERTIFICATES_SIGNERS_H

#include "group/parts/parts.h"

#define MK_SIGNERS_BEHIND_NS                                            \
    (2 * MK_S) /* a member that lags so far may skip what it has missed \
                */
#define MK_LATENESS_SAMPLES 8u

/** The last delays of one kind of message. */
struct mk_lateness {
    uint32_t us[MK_LATENESS_SAMPLES];
    unsigned n;
    uint64_t newest_ns;
};
void mk_lateness_add(struct mk_lateness *l, uint64_t delay_ns, uint64_t now);
/** The delay that most of the samples reach; 0 if they are old. */
uint64_t mk_lateness_ns(const struct mk_lateness *l, uint64_t now);

/** The oldest statement of this member that another has not matched. Zeros: there is none. */
struct mk_debt {
    uint64_t since_ns;
    uint64_t index; /* of its entry */
};

struct mk_signer {
    struct mk_debt owed;
    struct mk_debt due;       /* the same, since it was last excused */
    struct mk_debt due_alone; /* of those, the seals and results, which need no other member */
    uint64_t late_ns;         /* its usual delay */
    uint64_t heard_ns;        /* when it last sent a new statement */
    uint64_t excused_ns;
};
struct mk_signer mk_signers_of(const struct mk_member *m);
/** Is one of its last signatures invalid? Each is verified once. */
bool mk_signers_is_invalid(struct mk_member *m);
/** Has it had a quorum's seals and results of that entry for so long, whoever lies? Only then can
 * it be blamed for a missing head. */
bool mk_signers_had_quorum(const struct mk_member *m, uint64_t index, uint64_t for_ns);
/** It has been behind, so it need not have signed what it owes now. */
void mk_signers_excuse(struct mk_member *m);
/** Have more members than may lie long been ahead of this one? It then cannot judge anybody. */
bool mk_signers_are_ahead(const struct mk_group *g);

/* This member has come to that statement, so the others should too. */
void mk_signers_expect_seal(struct mk_group *g, const struct mk_log_point *p);
void mk_signers_expect_result(struct mk_group *g, const struct mk_result_report *r);
void mk_signers_expect_head(struct mk_group *g, unsigned surface, const struct mk_head *h,
                            uint64_t index);

void mk_signers_seals_received(struct mk_member *m, const struct mk_log_seals *seals);
void mk_signers_result_received(struct mk_member *m, const struct mk_result_report *r);
void mk_signers_heads_received(struct mk_member *m, const struct mk_head_signatures *signatures);

/** Forgets what long absent members owe, and what is owed in a history or epoch that has ended. */
void mk_signers_turn(struct mk_group *g);
void mk_signers_close(struct mk_group *g);

#endif
