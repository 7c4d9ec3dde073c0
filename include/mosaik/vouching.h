/* vouching.h - who vouches for the answer to a query (docs/explanation/trust.md, "Answers"). */
#ifndef MOSAIK_VOUCHING_H
#define MOSAIK_VOUCHING_H

#ifdef __cplusplus
extern "C" {
#endif

/** Every value but the first means that the answer is one member's claim, and says why. */
enum mk_vouched {
    /** So many members gave it that one is honest. Under trust = "all", a majority did. */
    MK_VOUCHED_CERTIFIED,
    MK_VOUCHED_TRUSTED,           /* the committee has trust = "all", and no more was requested */
    MK_VOUCHED_ONE_MEMBER,        /* the caller has asked only one */
    MK_VOUCHED_NOT_DETERMINISTIC, /* honest members differ: the query reads a clock or a file */
};

/** Static texts. The name is the same in every language: "certified", "trusted", "one_member" or
 * "not_deterministic". */
const char *mk_vouched_name(enum mk_vouched v);
/** Why it is not certified, and what would help. Empty for MK_VOUCHED_CERTIFIED. */
const char *mk_vouched_reason(enum mk_vouched v);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_VOUCHING_H */
