/* rules.h - one machine of a lattice on twins (twins.h), with every key in the test's hands.
 *
 * The tests of a lattice's organisms cite these cheats by number, so add new ones at the end. Each
 * line has the attempt and its result; text in backquotes is the refusal.
 *
 *  1  the aggregator commits a second set -> `aggregate: the slot has one`
 *  2  it names the victim alone -> `present: 1 client, 3 are needed`
 *  3  it leaves out more than half -> `present: fewer than half`
 *  4  it sets a bit beyond the round -> `present: not of this round`
 *  5  it replays the last slot's sum -> `slot: 1233 is over`
 *  6  a client folds by itself -> `peer: no aggregator`
 *  7  a server answers another set -> `partial: of another aggregate`
 *  8  it speaks twice -> `partial: this server has spoken`
 *  9  a log put back asks it for a second set -> its driver: `slot 1234: another set was opened`
 * 10  a client is shown a round of its own -> noise: its pads are of another R
 * 11  the round has only the victim -> the client sends nothing: `round: 1 client`
 * 12  a key of small order joins -> `dh: of small order`
 * 13  another client's key joins -> `dh: another client has it`
 * 14  a message leaves out its copies -> no more than noise there
 * 15  one member turns a slot far ahead -> nothing: no majority
 * 16  a ciphertext of the last slot again -> void
 * 17  a forged share -> `shares: the proof is wrong`
 * 18  a share under another's number -> `shares: the proof is wrong`
 * 19  a broadcast that zipnet never made -> evidence: `of another history`
 * 20  a broadcast of another zipnet -> `broadcast: of another deployment`
 * 21  a bid comes late -> `slot: 1234 is closed`
 * 22  another's sealed bid under one's own name -> `price: not sealed by its sender`
 * 23  a bid signed by somebody else -> `signature: not this peer's`
 * 24  an old bid again, over a newer one -> `version: 2 is known`
 * 25  a bundle of another length -> `bundle: 700 bytes, 656 are due`
 * 26  price shares before the close -> `shares: nothing is to be opened`
 * 27  shares to open a bundle that lost -> `shares: of other ciphertexts`
 * 28  the winner's bundle is garbage -> the next bid wins
 * 29  a stranger says `Built` -> `peer: no member`
 * 30  half a bundle is kept -> `kept: half a bundle`
 * 31  a bundle pays less than it bid -> each member leaves it out
 * 32  one member says a block of its own -> nothing: no majority
 * 33  a bundle's depends_on is not in the block -> `kept: a depends_on is missing`
 * 34  a proposer signs out of turn -> `ack: not this slot's proposer`
 * 35  his signature for another candidate -> `ack: by no proposer`
 * 36  a member says that a block earned less -> `earned: 5, the candidate has 7`
 * 37  a stranger attests -> `attest: by no signer`
 * 38  one signature twice, or an altered sum -> the contract: `signer`
 * 39  a slot is paid twice -> the contract: `settled`
 * 40  a block that was reorganised away -> the contract: `not of this chain`
 * 41  a shuffled bid under another nonce, or in another slot -> it is left out
 * 42  a pool that unseal never made -> `pool: it is not resolved`
 * 43  shuffled bids fill the slot -> direct ones keep their own places
 * 44  a removed server answers, or a member for a present one -> `peer: no server`
 */
#ifndef LATTICE_TEST_RULES_H
#define LATTICE_TEST_RULES_H

#include "bed.h"
#include "lattice/seal.h"
#include "twins.h"

#define SLOT 1234u

struct rules {
    struct lattice_bed *bed; /* not started: it gives the plan, entropy and an arena */
    struct lattice_plan *plan;
    struct twins *twins;
    const struct coa_service *service;
    struct mk_id deployment;
};
/** For cmocka; *state is a struct rules. */
int rules_setup(void **state);
int rules_teardown(void **state);
#define rules_test(f) cmocka_unit_test_setup_teardown(f, rules_setup, rules_teardown)

/** Founds an organism of the plan as that stands now. */
void rules_open(struct rules *r, enum lattice_organism o);
/** Each of these returns the text of the refusal, or "". */
const char *rules_send(struct rules *r, const void *command, const struct mk_exhibit *evidence,
                       size_t n);
/** Sends a command whose variant is a signed record, after signing that. */
const char *rules_sign(struct rules *r, const struct mk_key *by, void *command);
const char *rules_turn_by(struct rules *r, const struct mk_key *by, uint64_t slot, unsigned stage);
/** A majority says it. */
void rules_turn(struct rules *r, uint64_t slot, unsigned stage);
#define assert_taken(call) assert_string_equal(call, "")

/** The following are lent until the test ends. The slot's commit, or NULL. */
const void *rules_item(struct rules *r, unsigned surface, uint64_t slot);
/** A key that follows from the number. */
const struct mk_key *rules_key(struct rules *r, unsigned number);
/** The bytes of a buffer, which is freed. */
struct mk_bytes rules_keep(struct rules *r, struct mk_buf *b);
/** A certified commit of the source, as its index-th. The plan's operator vouches for it. */
struct mk_exhibit rules_commit(struct rules *r, const struct lattice_source *s,
                               const struct mk_evidence_surface *surface, uint64_t index,
                               const void *value);

#endif
