/* simplex_world.h - instances of the Simplex core on a simulated network, each with a disk.
 *
 * Time passes in ticks. Messages and records go through their encoding. A signature is its digest
 * and its member's number, so tests can sign for anybody at no cost. Inputs are numbered, all nodes
 * know them at once, and a payload has all of them up to some number.
 *
 * Throughout, the world checks that honest nodes commit one chain, sign nothing that conflicts,
 * refuse no message of each other, and could not serve a stale read. */
#ifndef SIMPLEX_WORLD_H
#define SIMPLEX_WORLD_H

#include "simplex/simplex.h"

#define SX_NODES_MAX 16u
#define SX_TIMEOUT UINT64_C(12) /* ticks; without jitter, a message and a sync take one each */
#define SX_DELAY_MAX 32u

#define SX_NOTARIZE mk_simplex_kind_Notarize
#define SX_FINALIZE mk_simplex_kind_Finalize
#define SX_SKIP mk_simplex_kind_Skip

/* Growing arrays are mk_bufs. */
#define SX_ITEMS(buf, type) ((type *)(void *)(buf).p)
#define SX_COUNT(buf, type) ((buf).n / sizeof(type))

struct sx_payload {
    uint64_t inputs, nonce;
};

struct sx_commit {
    struct mk_simplex_ref ref;
    struct mk_simplex_block block;
    uint64_t inputs; /* committed so far */
};

struct sx_node {
    struct sx_world *w;
    struct mk_simplex *core; /* NULL while it is down */
    unsigned peer;
    bool liar;
    bool refuses;   /* back-pressure */
    unsigned group; /* messages between groups are lost without notice */
    uint64_t deadline, inputs_seen;

    struct mk_buf disk; /* of struct mk_bytes */
    size_t durable;
    uint64_t sync_at;
    struct mk_buf chain; /* of struct sx_commit */
    size_t snapshot;     /* so many commits are in its snapshot, and cannot be fetched */
    uint64_t seat;       /* the input that admits it after a wipe */
    struct sx_node *snapshot_from;

    struct mk_buf sent_votes; /* of struct mk_simplex_statement, from all its lives */
    unsigned evidence;        /* calls */
};

struct sx_world {
    struct mk_simplex_config config;
    struct sx_node node[SX_NODES_MAX];
    unsigned n_nodes;
    uint64_t now, random, inputs;
    bool busy;       /* each tick brings an input */
    unsigned jitter; /* a message or a sync takes up to so many ticks more */
    unsigned loss;   /* percent */
    bool (*drops)(const struct sx_node *from, const struct sx_node *to,
                  const struct mk_simplex_message *m);

    struct mk_buf in_flight[SX_DELAY_MAX];
    struct mk_buf chain; /* of struct mk_simplex_ref: the first commit at each height */
    struct mk_arena arena;
    uint64_t messages, verifications, loads, jumps;
    bool forked;
    const char *broken; /* the first other check that failed */
};

/** Node i is member i. All are down. */
struct sx_world *sx_new(unsigned n, unsigned quorum, uint64_t seed);
void sx_free(struct sx_world *w);
/** Adds an observer, or a twin: a second node with a member's key. Both twins count as liars. */
struct sx_node *sx_add(struct sx_world *w, unsigned peer);
uint64_t sx_below(struct sx_world *w, uint64_t n);
void sx_check(struct sx_world *w, bool holds, const char *otherwise);

void sx_start(struct sx_node *node);
/** Loses what is not durable. The others see the link go down, except that of a liar. */
void sx_stop(struct sx_node *node);
void sx_sync(struct sx_node *node);
/** Stops it, and empties its disk. */
void sx_wipe(struct sx_node *node);
void sx_snapshot(struct sx_node *node);
/** Gives each node a group. Nodes that come together get a new link. */
void sx_partition(struct sx_world *w, const unsigned groups[SX_NODES_MAX]);
/** Ends partitions, loss and jitter, renews all links, and starts the honest nodes. */
void sx_heal(struct sx_world *w);

void sx_run(struct sx_world *w, uint64_t ticks);
/** Submits an input. Do all running honest nodes commit it in time? */
bool sx_commits(struct sx_world *w, uint64_t ticks);
/** Do all nodes become idle in time, with nothing in flight? */
bool sx_rests(struct sx_world *w, uint64_t ticks);

struct mk_simplex_status sx_status(const struct sx_node *node);
/** The highest view of a running node. */
uint64_t sx_view(const struct sx_world *w);
/** Its last commit; zeros if there is none. */
struct sx_commit sx_tip(const struct sx_node *node);
/** Record i of its disk; lent from the world. */
struct mk_simplex_record sx_record(const struct sx_node *node, size_t i);
bool sx_has_sent(const struct sx_node *node, mk_simplex_kind_d kind, uint64_t view);

/* --- messages that a test writes; what they point to is lent from the world ------------------- */

struct mk_simplex_block sx_block(struct sx_world *w, uint64_t view, struct mk_simplex_ref parent);
struct mk_simplex_ref sx_ref(const struct sx_world *w, struct mk_simplex_block b);
struct mk_simplex_vote sx_vote(const struct sx_world *w, unsigned member, mk_simplex_kind_d kind,
                               struct mk_simplex_ref block);
struct mk_simplex_cert sx_cert(struct sx_world *w, unsigned signers, mk_simplex_kind_d kind,
                               struct mk_simplex_ref block);
/** These deliver at once, and return the core's result. */
int sx_give_vote(struct sx_node *to, unsigned from, struct mk_simplex_vote vote);
int sx_give_cert(struct sx_node *to, unsigned from, struct mk_simplex_cert cert);
int sx_give_block(struct sx_node *to, unsigned from, struct mk_simplex_block b);
int sx_give(struct sx_node *to, unsigned from, struct mk_simplex_message m);

#endif
