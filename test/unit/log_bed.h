/* log_bed.h - the state of a committee of three, fed entry by entry without a group around it. */
#ifndef LOG_BED_H
#define LOG_BED_H

#include "collections/request.h"
#include "state/state.h"

#include <mosaik/key.h>

enum { BED_MAP, BED_SET, BED_CELL, BED_QUEUE, BED_VEC, BED_STREAM, BED_SURFACES };
extern const struct mk_surface_spec log_bed_specs[BED_SURFACES];

struct log_bed {
    struct mk_key keys[3];
    struct mk_peer peers[3];
    struct mk_roster roster;
    struct mk_state *s;
    /* Unless NULL it gets each entry too, goes through its own snapshot after each, and must always
     * have the same bytes as s. */
    struct mk_state *twin;
    struct mk_outcome outcome;   /* of the last command; lent until the next entry */
    struct mk_txn_result result; /* its answer, decoded: this or the next */
    struct mk_lease_answer leases;
    struct mk_arena arena;
    struct mk_buf command;
    uint64_t sessions[3], numbers[3];
};

/** A machine of collections, and its twin, founded with peers[2] as operator and at that protocol.
 * twin: taken; NULL: a second machine of collections. */
void log_bed_open(struct log_bed *b, uint16_t level, struct mk_machine *twin);
void log_bed_close(struct log_bed *b);
void log_bed_level(struct log_bed *b, uint16_t level);
/** Puts revision 1 in force. */
void log_bed_revise(struct log_bed *b);
void log_bed_advance(struct log_bed *b, unsigned member, uint64_t unix_ms);
/** As sent by peers[sender]; the outcome's status. */
int log_bed_execute(struct log_bed *b, unsigned sender, struct mk_bytes command);
int log_bed_write(struct log_bed *b, unsigned surface, const struct mk_op *op);
int log_bed_commit(struct log_bed *b, struct mk_txn *t); /* frees t */
/** number: the ttl of a grant, else an id. */
int log_bed_lease(struct log_bed *b, unsigned sender, enum mk_request_tag tag, uint64_t number);

#endif
