/* vectors.h - what the sections of signer.json share. */
#ifndef SIGNER_TEST_VECTORS_H
#define SIGNER_TEST_VECTORS_H

#include "judge.h"

#include "signer/machine/machine.h"

/** The twin and the signer of a case of `ceremonies`; `which` is "keyless" or "signer". */
const struct signer_key *vectors_key(struct judge *j, json_t *ceremony, const char *which);
struct mk_scalar vectors_share(struct judge *j, json_t *ceremony, const struct mk_suite *s,
                               unsigned holder);
uint16_t vectors_set(struct judge *j, json_t *v, const char *key);
/** The member of (v, key) whose name is a holder's number. */
json_t *vectors_of(struct judge *j, json_t *v, const char *key, unsigned holder);
/** The 32 bytes of item i of a list. */
const uint8_t *vectors_secret(struct judge *j, json_t *v, const char *key, size_t i);

#endif
