/* driver.h - the frame's driver, shared by its files.
 *
 *   source.c  follows one member, and queues the commits that the state does not have yet
 *   backlog.c cuts a burst into the commands that prove it
 *   carry_driver.c  brings the state along when a member carries its own to a new deployment
 *   driver.c  decides which command goes next
 *   report.c  status and metrics */
#ifndef ORGANISMS_SPAN_DRIVER_H
#define ORGANISMS_SPAN_DRIVER_H

#include "span/page.h"
#include "span/state.h"
#include "follower.h"

#include <internal/evidence.h>
#include <mosaik/world.h>

/** A commit that waits to be observed, or a burst of them. */
struct span_waiting {
    struct mk_list node;
    uint64_t since_ns;
    unsigned surface;          /* its number among those of the role */
    uint64_t after;            /* the index before it that the feed gave, or began at */
    size_t size;               /* of pc(exhibit), or of the burst */
    struct mk_exhibit exhibit; /* of a burst: what its commits share, and the next one's index */
    struct mk_burst *burst;    /* or NULL */
    struct mk_arena arena;
};

/** One followed surface of a member. */
struct span_feed {
    struct span_source *source;
    struct coa_follower follower;
    struct mk_id schema;
    uint64_t last;     /* the index that it gave last, or began at */
    uint64_t received; /* the highest certified index seen */
    size_t queued;
    uint64_t cursor, checkpoints, moved_ns; /* the state's progress, and when it last made any */
};

/** What the driver has of the member in the seat of the same number. */
struct span_source {
    struct span_driver *driver;
    size_t seat;
    struct span_member member; /* who had the seat at the last sync */
    struct mk_bond *bond;
    struct mk_bond_watch watch;
    struct mk_bond *pinned;   /* to the committee of its pin, while that is in doubt; or NULL */
    uint64_t opened_ns;       /* when the bond was */
    uint64_t enrolled;        /* the version of the seat's record when the bond was opened */
    struct mk_peer operator_; /* and its operator then */
    bool anchored;            /* the bond began at the roster of a member with majority trust */
    uint64_t refused_version; /* of its operator's record that does not descend; 0: none */
    bool handed_over;         /* the bond follows a later operator than the state */
    uint64_t handed_ns;       /* since when */
    struct mk_id deployment;  /* that the feeds follow */
    struct mk_id traced;      /* the deployment whose predecessors were asked for last */
    bool crossing;            /* the feeds wait until the state has followed a carry */
    uint64_t crossing_ns;     /* since when */
    struct mk_buf command;    /* that takes it further, or empty */
    struct span_feed feeds[SPAN_CITED_MAX];
    struct mk_list queue; /* of span_waiting, oldest first */
    size_t queued, queued_bytes;
    uint64_t no_room_ns;        /* since when span_rules.backlog_room is 0; 0: it is not */
    size_t run_items;           /* that the next Run may have */
    uint64_t paused_ns;         /* after a failure it is left alone until then */
    bool failed;                /* a feed has ended with an error */
    const struct mk_exec *sent; /* the command in flight that has something of it, or NULL */
    bool suspect;               /* it was part of a refused command, so it goes alone next */
    struct mk_fault trouble;    /* what last went wrong; empty once it is heard again */
};

#define SPAN_WAVE_MAX 64u /* commands in flight */

struct span_exec {
    struct mk_exec exec;
    struct span_driver *driver;
    uint64_t sent_ns;
    bool full_run; /* a Run with as many items as it might have */
};

struct span_pins {
    struct mk_reference *v;
    size_t n;
    struct mk_arena arena;
};

struct span_driver {
    struct mk_driver driver;
    const struct span *span;
    struct mk_host *host;
    struct mk_env *loop;
    struct span_pins pins;
    struct society_page *page; /* NULL: it has none */
    struct span_source *sources[SPAN_DEPLOYMENTS_MAX];
    size_t n_sources, turn; /* turn: the source that is asked first for the next Observe */
    struct mk_task task;
    struct mk_timer timer;
    struct span_exec wave[SPAN_WAVE_MAX];
    unsigned executing; /* how many of them are in flight */
    bool retired;
    uint64_t due, due_ns;       /* the end of the case that is due, and since when it is */
    uint64_t time_ms, moved_ns; /* machine time, and when it last moved */
    uint64_t retry_ns;          /* after a refusal nothing is sent until then */
};

/* source.c */
struct span_source *span_source_new(struct span_driver *d, size_t seat);
void span_source_free(struct span_source *src);
/** Brings bond, feeds and queue in line with the state. */
void span_source_sync(struct span_source *src);
/** Lets go of the member for a while, and logs why unless that was the last reason too. */
void span_source_pause(struct span_source *src, const char *why);
/** The commit after w in the queue, the first if w is NULL; NULL at the end. */
struct span_waiting *span_source_next(const struct span_source *src, const struct span_waiting *w);
/** Where the state stands on one of its surfaces. */
struct span_cursor span_source_cursor(const struct span_source *src, unsigned surface);

/* carry_driver.c */
enum span_crossing {
    SPAN_CROSSING_NONE,  /* the bond's deployment can be read */
    SPAN_CROSSING_WAITS, /* for the members' answers, or for src->command */
};
/** Compares the state with src->deployment, which is the bond's, and sets src->command. */
enum span_crossing span_source_cross(struct span_source *src);

/* descent_driver.c */
/** May a record that came with a commit be enrolled at once? */
bool span_source_may_enrol(const struct span_source *src, const struct mk_deployment *r);
/** Has the member majority trust, while the bond does not continue its enrolled roster? */
bool span_source_has_strayed(const struct span_source *src, const struct mk_bond_status *bond);
/** Sets src->refused_version. True: src->command enrols the operator's newest record. */
bool span_source_weigh_offer(struct span_source *src);

/* pins.c */
/** Copies the file's components that have a committee with majority trust. */
void span_pins_take(struct span_pins *ret, const struct coa_coalition_file *f);
/** Must the member not be read, since its first Deployment lacks the pinned hosts? Then this sets
 * src->refused_version. */
bool span_source_breaks_pin(struct span_source *src, const struct mk_bond_status *bond);

/* backlog.c */
/** Fills in the exhibit of commit `index`, except its links. False: it cannot be one. */
bool span_burst_exhibit(const struct mk_burst *b, struct mk_exhibit *ret, uint64_t index,
                        const struct mk_evidence_surface *cited);
/** The first commit from `index` on that fits into a Run; above the burst's last if none does. */
uint64_t span_burst_next(const struct mk_burst *b, uint64_t index);
/** The Run that takes w's burst further, with at most `most` items. Lent from w and arena. */
struct span_run span_burst_run(const struct span_source *src, const struct span_waiting *w,
                               size_t most, struct mk_arena *arena);

/* report.c */
void span_report_status(const struct mk_driver *driver, struct mk_buf *json);
void span_report_metrics(const struct mk_driver *driver, struct mk_metrics *out);

#endif /* ORGANISMS_SPAN_DRIVER_H */
