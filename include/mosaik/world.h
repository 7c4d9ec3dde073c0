/* world.h - what the loop offers to a driver or a program: the clock, timers, tasks, entropy, and
 * other threads for slow work.
 *
 * Everything here behaves alike in the real world and in the simulated one, where a run repeats
 * itself event by event. Code that uses the loop instead of the operating system can therefore be
 * tested entirely in simulation.
 *
 * All calls belong to the loop's thread. Callbacks come from the loop, each exactly once, never
 * from inside the call that caused them. A request (a timer, a task, work) lives in the caller's
 * memory, starts zeroed except for its callbacks, and stays in place until its callback runs or it
 * is stopped:
 *
 *     struct clock { struct mk_timer timer; struct mk_env *loop; };
 *
 *     static void tick(struct mk_timer *t)
 *     {
 *         struct clock *c = mk_container_of(t, struct clock, timer);
 *         ...
 *         mk_timer_start(c->loop, t, mk_now(c->loop) + 5 * MK_S);
 *     }
 *
 * A component's driver gets its loop from mk_host_loop(), a program opens one (loop.h). */
#ifndef MOSAIK_WORLD_H
#define MOSAIK_WORLD_H

#include <mosaik/bytes.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_env; /* a loop, and the world behind it */

/* --- lists, also used by the requests below -------------------------------------------------- */

/** An intrusive doubly linked list; a head is a node that points to itself. */
struct mk_list {
    struct mk_list *next, *prev;
};

static inline void mk_list_init(struct mk_list *l)
{
    l->next = l->prev = l;
}
static inline bool mk_list_empty(const struct mk_list *l)
{
    return l->next == l;
}
static inline void mk_list_add_tail(struct mk_list *head, struct mk_list *n)
{
    n->prev = head->prev;
    n->next = head;
    head->prev->next = n;
    head->prev = n;
}
/** Safe to call twice on the same node. */
static inline void mk_list_del(struct mk_list *n)
{
    n->prev->next = n->next;
    n->next->prev = n->prev;
    n->next = n->prev = n;
}
/** Takes out the first; NULL when there is none. */
static inline struct mk_list *mk_list_pop(struct mk_list *head)
{
    struct mk_list *n = head->next;

    if (n == head)
        return NULL;
    mk_list_del(n);
    return n;
}
/** Iterates over a list. Only the current node may be removed meanwhile. */
#define mk_list_each(pos, head)                                                      \
    for (struct mk_list *pos = (head)->next, *pos##_next = pos->next; pos != (head); \
         pos = pos##_next, pos##_next = pos->next)

/** The struct that holds the node after `at` at this offset; NULL at the end of the list. */
static inline void *mk_list_after(const struct mk_list *head, const struct mk_list *at,
                                  size_t offset)
{
    return at->next != head ? (char *)at->next - offset : NULL;
}

/** Declares `type *item` and visits each struct that is in the list by its `member`. The body may
 * remove or free that item, but no other. */
#define mk_list_each_of(type, item, head, member)                                                  \
    for (type *item = (type *)mk_list_after(head, head, offsetof(type, member)), *item##_next;     \
         item != NULL &&                                                                           \
         (item##_next = (type *)mk_list_after(head, &item->member, offsetof(type, member)), true); \
         item = item##_next)

/* --- time ------------------------------------------------------------------------------------- */

#define MK_MS 1000000ull
#define MK_S (1000 * MK_MS)

/** Monotonic, ns, read once per turn of the loop. For dates see mk_host_time_ms() of driver.h. */
uint64_t mk_now(struct mk_env *e);
/** Unix ms by the wall clock, which may jump: for programs that have no host. */
uint64_t mk_wall_ms(struct mk_env *e);

/** A position in the timer heap; private. */
struct mk_heap_item {
    size_t pos; /* index + 1; 0 when in no heap */
};

struct mk_timer {
    void (*cb)(struct mk_timer *t);
    uint64_t at_ns; /* private from here on */
    bool armed;
    struct mk_env *env;
    struct mk_heap_item item;
};
/** t borrowed until it fires or is stopped. Restarting an armed timer moves it. A time
 * that is past fires in the next turn. */
void mk_timer_start(struct mk_env *e, struct mk_timer *t, uint64_t at_ns);
/** Safe on a zeroed or fired timer. */
void mk_timer_stop(struct mk_timer *t);

/* --- later: run once at the end of this turn ------------------------------------------------- */

struct mk_task {
    void (*cb)(struct mk_task *t);
    bool queued; /* private from here on */
    struct mk_env *env;
    struct mk_list node;
};
/** Queues t unless it is queued already. Tasks run after this turn's events, in
 * the order queued; a task queued by a task runs in the same turn. */
void mk_later(struct mk_env *e, struct mk_task *t);
/** Safe on a zeroed task, and on one that ran. */
void mk_later_cancel(struct mk_task *t);

/* --- entropy --------------------------------------------------------------------------------- */

/** n random bytes, fit for keys. */
void mk_entropy(struct mk_env *e, void *out, size_t n);

/* --- slow work: a pure function of its input, off the loop ----------------------------------- */

struct mk_work {
    void (*run)(struct mk_work *w);  /* on another thread: touches nothing but w */
    void (*done)(struct mk_work *w); /* on the loop */
    struct mk_env *env;              /* private from here on */
    void *impl;
};
void mk_work_start(struct mk_env *e, struct mk_work *w);
/** Cancels the work, so that done is not called. Waits for a run that is under way. Safe on a
 * zeroed one and on one that is done. */
void mk_work_cancel(struct mk_work *w);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_WORLD_H */
