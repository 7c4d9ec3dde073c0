/* plan.h - what a seed chooses: the hosts, and what the liars do with each kind of message. */
#ifndef SIM_GENERATED_PLAN_H
#define SIM_GENERATED_PLAN_H

#include "../cluster.h"
#include "../prng.h"
#include "kinds.h"

#define PLAN_RULES_MAX 128u
#define PLAN_NOBODY CLUSTER_MEMBERS_MAX

/* A kind without a rule is sent as the real code sends it. The last five answer a request. */
#define ACTIONS(F)                                                                \
    F(withhold)                                                                   \
    F(delay)   /* by `ms` */                                                      \
    F(repeat)  /* `n` more times, `ms` apart */                                   \
    F(some)    /* only to the members and users in `variant`, as bits */          \
    F(old)     /* an earlier one instead */                                       \
    F(alter)   /* one field, and sign again */                                    \
    F(forge)   /* an answer to a poll; `variant` chooses how (vouching.c) */      \
    F(flood)   /* `n` each `ms`; `variant` chooses copies, altered or invented */ \
    F(serve)   /* these also relay a write `n` times, `ms` apart */               \
    F(refuse)  /* `variant` chooses the status */                                 \
    F(pretend) /* that it is committed, runs, or is held */                       \
    F(ignore)                                                                     \
    F(close) /* `variant` chooses the reason */
#define ACTION_ENUM(name) ACTION_##name,
enum action { ACTIONS(ACTION_ENUM) };

/** Of two rules for one kind, the later one counts while it is in force. */
struct rule {
    const struct kind *kind;
    enum action action;
    unsigned by;       /* the liars that follow it, as bits */
    unsigned from_ms;  /* after the lies begin */
    unsigned phase_ms; /* it is in force for so long, and then not, in turn; 0: always */
    unsigned ms, n, variant;
};

struct host {
    unsigned sync_us;
    unsigned entry_us;    /* of processor time, for each entry that it applies */
    unsigned kb_per_s;    /* 0: no limit */
    unsigned distance_us; /* a path's delay is the sum of both ends' */
};

struct plan {
    unsigned seed, n;
    unsigned liars;      /* as bits */
    unsigned has_acl;    /* so each writer needs an admission */
    unsigned entries;    /* between snapshots; 0: the default */
    unsigned returning;  /* the host that starts, far behind, when the lies begin; or PLAN_NOBODY */
    unsigned state_kb;   /* that it has to fetch */
    unsigned stopping;   /* the honest host that stops at the end; or PLAN_NOBODY */
    unsigned has_askers; /* askers.h */
    unsigned is_paced;   /* the queries count as an author's */
    /* The lies begin with the founding, which a quorum does. The liars then state nothing about
     * what they know, and send commands of their own. */
    unsigned is_early;
    unsigned outdated; /* of those, the ones that claim the last release, as bits */
    struct host hosts[CLUSTER_MEMBERS_MAX];
    struct rule rules[PLAN_RULES_MAX];
    size_t n_rules;
};

/** A fast one, near the others. */
extern const struct host plan_plain_host;

void plan_draw(struct plan *ret, unsigned n, unsigned seed);
/** That seed's rules for one of four hosts, always with those about polls, and about a journal. */
void plan_draw_for_node(struct plan *ret, unsigned seed);
/** Its own numbers for each name, so that a new kind changes no other choice of a seed. */
struct prng plan_prng(const struct plan *p, const char *name);
const char *plan_action_name(enum action action);
/** One line of words. */
void plan_print(struct mk_buf *out, const struct plan *p);
/** false: that is not what plan_print() writes. */
bool plan_parse(struct plan *ret, const char *words);

static inline unsigned plan_liars(const struct plan *p)
{
    return (unsigned)__builtin_popcount(p->liars);
}

static inline bool plan_is_liar(const struct plan *p, unsigned i)
{
    return (p->liars >> i & 1) != 0;
}

#endif
