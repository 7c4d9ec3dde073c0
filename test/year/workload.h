/* workload.h - how a service is used, for test_year.c and test_caps.c.
 *
 * A workload is a few functions that send commands to a simulated committee of three. The first
 * thing that goes wrong is kept in `trouble`, and from then on nothing is sent. So a workload is
 * written straight down, without checks. A new one is a line in workloads.c. */
#ifndef TEST_WORKLOAD_H
#define TEST_WORKLOAD_H

#include "sim_committee.h"

#include <mosaik/cap.h>
#include <mosaik/text.h>

struct run;

/** A way to bring caps to their limits. */
struct fill {
    const char *caps; /* their names, with blanks between; the first says when it is done */
    /** Takes a little more of them in the name of that key, and returns the command's status. NULL:
     * ordinary use fills them, and the state must then stop growing. */
    int (*add)(struct run *r, const struct mk_key *writer);
    const char *small, *large; /* lines of its content: for seconds, and for the documented size */
    bool slow;                 /* it is left to the long run */
    bool always_small;         /* the long run, too, fills it with the small limits */
    bool reserve;              /* the operator's add() must succeed when it is full */
};

struct workload {
    const char *type;
    /** Ordinary use from beginning to end, n times over. It checks that each had its effect. */
    void (*use)(struct run *r, unsigned n);
    /** One key does its worst, with a wrong clock too. It may be refused. NULL: the service takes
     * no writes from outside its committee. */
    void (*careless)(struct run *r);
    const struct fill *fills;     /* ends with a zero; may be NULL */
    void (*begin)(struct run *r); /* once; may be NULL */
    void (*daily)(struct run *r); /* who comes, who goes, and what is left undone; may be NULL */
    void (*edit)(struct mk_buf *example); /* changes its example; may be NULL */
    /** Its machine with small limits, where the content has no keys for them; may be NULL. */
    int (*small)(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
    const char *archives[2]; /* folders of the node's that are meant to grow, or NULL */
    bool sourceless;         /* its driver would read the outside world, so use() plays that part */
    bool alone;              /* it is a committee of one */
    const char *grows;       /* why its state grows without a cap; NULL: it must level off */
};

/** The workload of a service; NULL: it has none. */
const struct workload *workload_of(const struct coa_service *s);

/* --- a committee under a workload ------------------------------------------------------------- */

struct run {
    const struct workload *workload;
    struct world *w;
    struct sim_committee *c;
    unsigned day;
    struct mk_fault trouble; /* "": none so far */
    struct mk_bytes answer;  /* of the last command; lent from scratch */
    struct mk_arena scratch; /* lasts until run_tidy() */
    void *own;               /* the workload's, from the example's arena */
    /* private */
    struct coa_service service;
    struct mk_buf text;
    uint64_t serial;
};

/** Founds the service's example with these further lines of content (may be NULL), waits for its
 * newest revision, and calls begin(). The simulator's operator takes the place of those it names.
 */
struct run *run_open(const struct coa_service *s, const struct workload *w, const char *content,
                     bool small);
void run_close(struct run *r);
void run_tidy(struct run *r);
/** Replaces the first `from` in a text, which must have one. */
void run_edit(struct mk_buf *text, const char *from, const char *to);

bool run_is_well(const struct run *r);
/** Notes the trouble unless it holds, and returns whether all is well. */
bool run_expect(struct run *r, bool holds, const char *trouble);
/** The same for the status of an honest command. */
bool run_must(struct run *r, int status);

/** Returns the command's status; MK_ECANCELED after trouble. */
int run_send_bytes(struct run *r, const struct mk_key *sender, struct mk_bytes command);
/** The same of a value of the service's `command` type. */
int run_send(struct run *r, const struct mk_key *sender, const void *command);
/** A new key calls add() until it is refused. It is trouble if it never is, or if the cost triples.
 */
void run_flood(struct run *r, int (*add)(struct run *r, const struct mk_key *writer));
/** The last answer as a value, lent from scratch; all zero after trouble. */
const void *run_answer(struct run *r, const struct mk_type *type);

/** A number, an id and a key that were not used before. The key is lent from scratch. */
uint64_t run_serial(struct run *r);
struct mk_id run_fresh_id(struct run *r);
const struct mk_key *run_stranger(struct run *r);
/** One of the eight honest writers of today, lent from scratch. Each day one of them is new. */
const struct mk_key *run_writer(struct run *r, unsigned i);
/** The key of the member that leads. */
const struct mk_key *run_member(struct run *r);
/** So many bytes of text; lent from scratch. */
struct mk_bytes run_filler(struct run *r, size_t n);

/** The true time and the machine's, unix. */
uint64_t run_now_ms(struct run *r);
uint64_t run_machine_ms(struct run *r);
/** The time by a careless writer's clock, which is wrong in another way at each call. */
uint64_t run_wrong_ms(struct run *r);
/** Lets ms pass, and machine time with it. */
void run_pass(struct run *r, uint64_t ms);

const struct mk_id *run_deployment(const struct run *r);
/** The leader's machine, and its caps. */
struct mk_machine *run_machine(struct run *r);
struct mk_caps run_caps(struct run *r);
/** A surface's commits so far. */
uint64_t run_commits(struct run *r, unsigned surface);
/** Runs the world until there are so many; it is trouble if they do not come. */
void run_await(struct run *r, unsigned surface, uint64_t commits, const char *trouble);
/** A map's value, lent from scratch; NULL: it has none. */
const void *run_get(struct run *r, unsigned surface, const void *key);

#endif
