/* liar.h - the real member, with a plan's rules between it and its conversations.
 *
 * sending.c changes what it sends, floods.c adds to that, serving.c takes clients' requests, and
 * vouching.c has the lies about polls and read transactions. */
#ifndef SIM_GENERATED_LIAR_H
#define SIM_GENERATED_LIAR_H

#include "message.h"
#include "run.h"

/** Messages of one kind that the real code has sent. */
struct samples {
    enum channel channel;
    struct mk_buf last, old;
    uint64_t n;
};

struct liar {
    unsigned i;
    struct mk_group *g;
    struct fuzz_random random[PLAN_RULES_MAX]; /* so that dropping a rule changes no other */
    struct samples samples[KINDS_MAX];
    uint64_t flood_ns; /* when its line has carried all that it has flooded */
    uint64_t session;  /* of its last own request */
};

/** The members are running. They behave until run.lies_ms. */
void liars_open(void);
/** NULL: that process is honest. */
struct liar *liar_of(const struct mk_env *e);
bool liar_follows(const struct liar *l, const struct rule *r); /* now */
/** The rule for that kind now, other than a flood; NULL: there is none. It counts as used. */
const struct rule *liar_rule(const struct liar *l, const struct kind *kind);
struct alterer liar_alterer(struct liar *l, const struct rule *r, struct mk_arena *arena);
struct samples *liar_samples(struct liar *l, const struct kind *kind);

/** Sends it as it is, or drops it if the conversation has no room. */
void liar_send(struct mk_conv *c, struct mk_bytes bytes);
void liar_send_later(struct mk_conv *c, struct mk_bytes bytes, uint64_t ms);
/** As liar_send(), on each conversation of its channel. */
void liar_send_all(struct liar *l, enum channel channel, struct mk_bytes bytes);
/** Relays a pc(Logged), and proposes it if its own queue takes it. */
void liar_relay(struct liar *l, struct mk_bytes input);

void floods_start(struct liar *l);
/** Relays every write that any liar was ever given, once more. */
void serving_relay_all(void);

/** A liar is given that poll. */
void vouching_note(const struct mk_conv *c, const struct mk_exec_poll *poll);
/** Sends a lie in the place of that true answer to a poll. */
void vouching_forge(struct liar *l, struct mk_conv *c, const struct rule *r,
                    const struct mk_exec_answer *a, struct mk_arena *arena);
/** Says that the query has begun, and may run for an hour. */
void vouching_pretend(struct mk_conv *c, uint64_t id);

#endif
