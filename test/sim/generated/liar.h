/* liar.h - the real member, with a plan's rules between it and its conversations.
 *
 * sending.c changes what it sends, floods.c adds to that, serving.c takes clients' requests,
 * vouching.c has the lies about polls and read transactions, and pages.c those about a journal.
 * in_simulator.c runs all that in the simulator, and in_node.c in a real node. */
#ifndef SIM_GENERATED_LIAR_H
#define SIM_GENERATED_LIAR_H

#include "base/assert.h"
#include "message.h"
#include "plan.h"

#include <mosaik/world.h>

/** Messages of one kind that the real code has sent. */
struct samples {
    enum channel channel;
    struct mk_bytes last, old; /* from liar_keep() */
    uint64_t n;
};

struct flood {
    struct mk_timer timer;
    struct liar *l;
    const struct rule *r;
};

/** One member of one committee. */
struct liar {
    struct mk_list node;
    struct mk_group *g;
    const struct plan *plan;                   /* NULL: it is honest */
    unsigned i;                                /* its host in the plan */
    struct fuzz_random random[PLAN_RULES_MAX]; /* so that dropping a rule changes no other */
    struct flood floods[PLAN_RULES_MAX];
    struct samples samples[KINDS_MAX];
    struct mk_list held; /* by liar_send_later() */
    uint64_t flood_ns;   /* when it has paid for all that it has flooded */
    uint64_t session;    /* of its last own request */
};

/* --- in_simulator.c or in_node.c -------------------------------------------------------------- */

/** The time since the lies began. false: they have not. */
bool lies_elapsed_ms(const struct liar *l, uint64_t *ret);
void lies_note_use(const struct rule *r);
/** That peer's bit in a rule of the action `some`. */
unsigned lies_number_of(const struct liar *l, const struct mk_peer *peer);
/** For how long a flood of that size uses up a liar's share. */
uint64_t lies_flood_ns(size_t bytes);

/* --- liar.c ----------------------------------------------------------------------------------- */

extern struct mk_list liars; /* of this process */

/** It is honest until it gets a plan. */
struct liar *liar_open(struct mk_group *g);
/** Call it before the group closes. */
void liar_close(struct liar *l);
/** It is host i of that plan, which is borrowed and may be NULL. Its floods stop. */
void liar_take_plan(struct liar *l, const struct plan *p, unsigned i);
/** Whose conversation that is, if it has a plan; otherwise NULL. */
struct liar *liar_of(const struct mk_conv *c);
enum channel liar_channel(const struct mk_conv *c);
bool liar_follows(const struct liar *l, const struct rule *r); /* now */
/** The rule for that kind now, other than a flood; NULL: there is none. It counts as used. */
const struct rule *liar_rule(const struct liar *l, const struct kind *kind);
struct alterer liar_alterer(struct liar *l, const struct rule *r, struct mk_arena *arena);
struct samples *liar_samples(struct liar *l, const struct kind *kind);
void liar_sample(struct samples *s, enum channel channel, struct mk_bytes bytes);
/** A copy; it is empty if the process keeps too much already. */
struct mk_bytes liar_keep(struct mk_bytes bytes);
void liar_forget(struct mk_bytes *io);

/* --- sending.c -------------------------------------------------------------------------------- */

/** Sends it as it is, or drops it if the conversation has no room. */
void liar_send(struct mk_conv *c, struct mk_bytes bytes);
void liar_send_later(struct liar *l, struct mk_conv *c, struct mk_bytes bytes, uint64_t ms);
/** As liar_send(), on each conversation of its channel. */
void liar_send_all(struct liar *l, enum channel channel, struct mk_bytes bytes);
/** Relays a pc(Logged), and proposes it if its own queue takes it. On Raft it does nothing. */
void liar_relay(struct liar *l, struct mk_bytes input);
void sending_close(struct liar *l);

/* --- floods.c, serving.c, vouching.c, pages.c ------------------------------------------------- */

void floods_start(struct liar *l);

/** The group that serves this client; NULL: it is no conversation of that kind. */
struct mk_group *serving_group(const struct mk_conv *c);
/** Relays the writes that the liars have kept, once more. */
void serving_relay_all(void);
void serving_close(struct liar *l);

/** A liar is given that poll. */
void vouching_note(const struct liar *l, const struct mk_conv *c, const struct mk_exec_poll *poll);
/** Sends a lie in the place of that true answer to a poll. */
void vouching_forge(struct liar *l, struct mk_conv *c, const struct rule *r,
                    const struct mk_exec_answer *a, struct mk_arena *arena);
/** Says that the query has begun, and may run for an hour. */
void vouching_pretend(struct mk_conv *c, uint64_t id);

/** As mk_conv_send(), for a piece of a journal's page for which there is room. */
int pages_send(struct liar *l, struct mk_conv *c, struct mk_bytes piece);

#endif
