/* bed.h - a signer as whole nodes in the simulated world, and ways to make them cheat.
 *
 * The nodes run the product unchanged. A cheating member is played by rewriting and re-signing its
 * words on their way into the machines; a lying leader by changing what the machines hold. Holder i
 * is node i, and node 0 is the requester. A watcher sees every partial, and counts each nonce or
 * presignature that gives two. */
#ifndef SIGNER_TEST_BED_H
#define SIGNER_TEST_BED_H

#include "unit.h"
#include "world.h"

#include "signer/client.h"
#include "signer/driver/driver.h"

#define BED_PATIENCE_MS 60000u
#define BED_COPY MK_ROSTER_MAX /* the node for a copy of a member */

#define BED_ED25519 "scheme = 3\nthreshold = 2\n", 3
#define BED_SCHNORR "scheme = 2\nthreshold = 2\n", 3
#define BED_ECDSA(n) "scheme = 4\nthreshold = 3\n", n
#define BED_BLS "scheme = 0\nthreshold = 2\n", 3

/** All files of a node. */
struct bed_image {
    struct bed_image *next;
    const char *path;
    struct mk_bytes content;
};

struct bed {
    struct world *w;
    unsigned n;
    struct mk_key keys[THRESHOLD_SLOTS], operator_;
    struct signer_key key; /* the twin's until bed_create() */
    struct signer_client *client;
    struct signer_call call; /* the last of bed_sign() */
    struct mk_fault fault;   /* of the last command */
    struct mk_bytes answer;
    struct mk_arena arena; /* goes with the bed */

    /** May change a holder's word as that node gets it, and returns whether it did. */
    bool (*tamper)(struct signer_word *w, unsigned holder, unsigned node);
    /** May change a node's machine after it has applied a command. */
    void (*meddle)(struct signer_machine *m, unsigned node);
    bool restless; /* node 1 restores its machine from a snapshot after each command */
    unsigned partials, reused;
};
extern struct bed bed;
/** Set it before bed_open(), to give nodes a witness; NULL: they have none. */
extern const struct mk_witness_options *(*bed_witness)(unsigned node);

/** Starts the twin with these lines of [content]. Skips the test where the build lacks the scheme.
 */
void bed_open(uint64_t seed, const char *content, unsigned n);
/** The same with these lines before [content]. */
void bed_open_with(uint64_t seed, const char *keys, const char *content, unsigned n);
/** Waits for the key. From then on, nodes start with the keyed file. */
void bed_create(void);
/** Both, with a fixed seed. */
void bed_start(const char *content, unsigned n);
/** From now on, the client has this key (borrowed). */
void bed_connect_as(const struct mk_key *key);
void bed_close(void);
/** `usual`, or `thorough` where the environment has TEST_LONG. */
unsigned bed_size(unsigned usual, unsigned thorough);

/** The signer's, or the twin's before that; NULL while the node is down. */
struct signer_driver *bed_driver(unsigned node);
struct signer_machine *bed_machine(unsigned node);
/** Has the members serve at revision 0, whose rules otherwise only replay a stored log. */
void bed_undo_revisions(void);
/** Runs the world until the expression holds. */
#define BED_AWAIT(holds)                                                   \
    for (uint64_t until_ = world_time(bed.w) + BED_PATIENCE_MS; !(holds);) \
    assert_true(world_step(bed.w) && world_time(bed.w) < until_)
/** Has every member a share of that epoch, and nothing else, on its disk? */
bool bed_has_epoch(uint64_t epoch);
/** Waits for a fault. It must be this one, and the only one. */
void bed_expect_fault(unsigned holder, const char *rule);

int bed_send(struct signer_command command);
/** Logs a command under a member's own name, as its driver would. */
int bed_log(unsigned member, struct signer_command command);
int bed_query(struct signer_query query);
int bed_say(unsigned holder, struct signer_word word);
int bed_order(struct signer_order order);
/** A public request of the requester's; bed_signed() signs it, again after a change. */
struct signer_request bed_request(const char *body);
struct signer_command bed_signed(struct signer_request r);
/** Asks through the client, and returns the call's status. */
int bed_sign(struct mk_bytes body);
#define BED_TEXT(literal) MK_BYTES(literal, sizeof(literal) - 1)
/** The status is not 0, and the rule contains this text. */
#define BED_REFUSED(status, rule)                            \
    do {                                                     \
        assert_int_not_equal(status, 0);                     \
        if (strstr(bed.fault.text, rule) == NULL)            \
            fail_msg("refused with \"%s\"", bed.fault.text); \
    } while (0)
/** An item of a stream, counted back from the newest. */
void bed_item(void *ret, unsigned surface, uint64_t back);
/** Waits until no request is open. */
struct signer_outcome bed_last_outcome(void);
/** A copy with the lowest bit of one byte flipped. */
struct mk_bytes bed_flipped(struct mk_bytes b, size_t at);

const struct bed_image *bed_save_disk(unsigned node);
/** Starts a node that is down with this disk and that holder's key. */
void bed_boot_from(unsigned node, unsigned holder, const struct bed_image *image);

/** The tests of each file; they end with a zero. */
extern const struct CMUnitTest ceremony_tests[], signing_tests[], request_tests[], life_tests[],
    table_tests[], image_tests[], together_tests[], one_member_tests[];

#endif
