/* store_bed.h - a node with a store on a simulated disk, and a model of what the store must
 * hold. */
#ifndef UNIT_STORE_BED_H
#define UNIT_STORE_BED_H

#include "unit.h"

#include "env/env.h"
#include "store/record.h"
#include "store/store_int.h"
#include "world.h"

#include <mosaik/datum.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GROUPS 3u

struct mk_id group_id(unsigned k);

struct node {
    struct mk_env *env;
    struct mk_store *store;
    int rv;
    struct mk_fault fault;
};

extern uint32_t segment_bytes;

extern struct mk_snap_writer *unfinished; /* of a node that crashes; NULL: none */

struct node *boot(struct world *w);
struct node *restart(struct world *w);

struct model_group {
    uint64_t term, vote, first, last, snapshot;
    uint32_t sums[4096]; /* of the entries, by index */
    uint32_t fact[4];
};

struct op {
    enum { OP_ENTRY, OP_TERM, OP_FACT, OP_SNAPSHOT, OP_REMOVE } kind;
    unsigned group;
    uint64_t index, first, lsn;
    uint32_t sum;
    bool void_log;
};

#define OPS_MAX 60000

struct model {
    struct op ops[OPS_MAX];
    size_t n;
    struct model_group now[GROUPS], base[GROUPS]; /* base: before the first op */
};
extern struct model model;

void model_begin(void);
void recovered(struct mk_store *s, unsigned k, struct model_group *ret);
bool same(const struct model_group *a, const struct model_group *b);
void say(unsigned k, const struct model_group *got, const struct model_group *at);

/* The recovered state is that of a prefix that ends at or after `durable`; the model goes
 * on from it. */
void check_prefix(struct mk_store *s, uint64_t durable, uint64_t seed);

/* Each of these appends to the store and to the model. */
void put_entry(struct world *w, struct mk_store *s, unsigned k, uint64_t index, size_t bytes);
void put_term(struct world *w, struct mk_store *s, unsigned k);
void put_fact(struct world *w, struct mk_store *s, unsigned k);
void put_snapshot(struct mk_store *s, unsigned k, uint64_t index, uint64_t first, bool void_log);
void put_removal(struct mk_store *s, unsigned k);

void settle(struct world *w);
void write_some(struct world *w, struct node *n, unsigned count);

/** Do the nodes encrypt their files, with bed_key? */
bool bed_encrypts(void);
extern uint8_t bed_key[32];

#endif
