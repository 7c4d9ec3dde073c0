/* reserved.h - founding with a quorum, by Raft ids that are reserved for the first roster. */
#ifndef GROUP_RESERVED_H
#define GROUP_RESERVED_H

#include <mosaik/id.h>

struct mk_env;
struct mk_group;
struct mk_member;
struct mk_store;

/** As mk_node_date_log() and mk_node_reserve_seat(). */
void mk_reserved_date_store(struct mk_env *e, struct mk_store *s);
void mk_reserved_allow(struct mk_env *e, struct mk_store *s, const struct mk_id *deployment,
                       uint64_t started_ms);

/** The Raft id that is reserved for that position in the first roster. */
uint64_t mk_reserved_id(size_t position);
bool mk_reserved_is_id(uint64_t id, size_t position); /* that one, under either ordering */
/** May this blank member take its reserved seat? */
bool mk_reserved_is_allowed(const struct mk_group *g);
/** m has sent a hello. */
void mk_reserved_hello(struct mk_member *m);
/** A conversation with m has begun. */
void mk_reserved_greet(struct mk_member *m);
void mk_reserved_received(struct mk_member *m, bool agrees);
void mk_reserved_turn(struct mk_group *g);
uint64_t mk_reserved_deadline(const struct mk_group *g);
/** Is m away, and has it never taken its reserved seat? Then the group's level does not wait. */
bool mk_reserved_is_vacant(const struct mk_member *m);
/** What an undecided member waits for. */
void mk_reserved_explain(const struct mk_group *g, char *out, size_t n);

/** found.c: an undecided member stores the Founding of the reserved ids, or draws a random id. */
void mk_found_take_reserved(struct mk_group *g, size_t position, bool is_simplex);
void mk_found_decline_reserved(struct mk_group *g);

#endif
