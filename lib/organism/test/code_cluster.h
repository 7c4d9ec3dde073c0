/* code_cluster.h - one simulated committee that runs the made-up modules of code_bed.h. After every
 * entry, it checks that only approved modules have run.
 *
 * `members` is a set of bits. A chain or a history has a letter for each module. */
#ifndef ORGANISM_TEST_CODE_CLUSTER_H
#define ORGANISM_TEST_CODE_CLUSTER_H

#include "cluster.h"
#include "code_bed.h"
#include "group/group_int.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define PATIENCE_MS 300000u
#define QUIET_MS 5000u /* in which something must not happen */
#define FOR_EACH(i, bits)                    \
    for (unsigned(i) = 0; (i) < c->n; (i)++) \
        if (((bits) >> (i) & 1) != 0)
#define CODE_TEST(name) cmocka_unit_test_teardown(name, forget_cluster)

extern struct cluster *c;
extern const char *chains[CLUSTER_MEMBERS_MAX];
/* While the censors lead, they propose only their own commands, and count those that they drop. */
extern unsigned censors, n_dropped;

/** Starts it with the module A, and applies one command. Returns the members. */
unsigned found(struct cluster_options o);
/** Four members, of which a quorum is three. An odd seed has majority trust. */
unsigned found_four(unsigned seed, unsigned spares);
void finish(void);
int forget_cluster(void **state);

struct mk_state *state_of(unsigned i);
unsigned leader(void);
/** NULL: it runs. */
const char *why_stopped(unsigned i);
void reopen(unsigned members, const char *chain);

struct goal {
    unsigned members;
    const char *history;
    char failed; /* or 0 */
};

void run_until(bool (*holds)(void *arg), void *arg);
/** arg is a struct goal. */
bool is_reached(void *arg);
void await(unsigned members, const char *history, char failed);
void await_stop(unsigned member, char module);

struct sent {
    struct mk_submit submit;
    unsigned member;
    bool ended;
    int status;
};

struct sent *send_command(unsigned member, struct mk_bytes command);
struct sent *send_note(unsigned member);
/** The letter 0 withdraws the approval. */
struct sent *send_approval(unsigned member, char letter);
void approve(unsigned members, char letter);
bool has_ended(void *sent);
void expect_done(struct sent *x);

#endif
