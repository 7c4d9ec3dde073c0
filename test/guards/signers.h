/* signers.h - keys and rosters for tests that choose who signs. A set of signers is a bit mask. */
#ifndef GUARDS_SIGNERS_H
#define GUARDS_SIGNERS_H

#include "unit.h"

#include <mosaik/key.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#define SIGNERS 8u

/** Sorted by peer, once signers_set_up() has run. */
extern struct mk_key signers_keys[SIGNERS];
extern struct mk_peer signers_peers[SIGNERS];
/** Holds whatever a test makes, until signers_tear_down(). */
extern struct mk_arena signers_arena;

int signers_set_up(void **state);
int signers_tear_down(void **state);

/** Epoch 1, with the first n keys. */
struct mk_roster signers_roster(size_t n);
/** The next epoch, with the same members. */
struct mk_roster signers_next(const struct mk_roster *roster);
struct mk_peer_signatures signers_sign(const struct mk_key *keys, unsigned who,
                                       struct mk_bytes message);
/** They sign for both rosters. */
void signers_sign_change(struct mk_roster_change *io, const struct mk_key *keys, unsigned who);
/** By a majority of signers_roster(3). */
struct mk_certificate signers_certify(const struct mk_head *head);

/** The call fails, and for this reason: a later check must not stand in for the one under test. */
#define assert_refused(call, fault, reason)                                                  \
    do {                                                                                     \
        (fault).text[0] = '\0';                                                              \
        assert_int_not_equal(call, 0);                                                       \
        assert_string_equal(strstr((fault).text, reason) ? (reason) : (fault).text, reason); \
    } while (0)

#endif
