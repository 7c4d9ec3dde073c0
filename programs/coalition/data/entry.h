/* entry.h - what the files of `coalition put`, `get` and `del` share. */
#ifndef PROGRAMS_DATA_ENTRY_H
#define PROGRAMS_DATA_ENTRY_H

#include "agent.h"
#include "collection.h"
#include "key_range.h"

#include <mosaik/proof.h>

#define ENTRY_AGAIN_MS 10u    /* before a member that was behind is asked again */
#define ENTRY_RECENT_MS 1000u /* the age that a proof is renewed at, without --max-age */
#define ENTRY_RENEW_MS 2000u  /* how long that may take */

/** A request that was sent before the bond was known to be right. */
struct entry_early {
    bool sent, done;
    int status;
    struct mk_buf answer;
    struct mk_fault fault;
};

struct entry_call {
    struct words words; /* FILE, then keys and values */
    struct reach reach;
    bool reads;                            /* the command is `get`, which takes every shape */
    const char *map, *collection, *stream; /* at most one is given */
    const char *component, *proof, *producer;
    const char *shape; /* with `types`, describes a surface that the file does not declare */
    struct surface_words types;
    struct mk_surface_spec described;
    struct key_range keys;
    struct mk_opt_blob fields; /* what pc(K) starts with, if --prefix gives leading fields */
    bool stale;                /* any certified version will do */
    bool null;                 /* a listing ends each word with NUL */
    bool retired;              /* the committee said so to a write */
    bool watch, snapshots, oldest;
    bool csv;
    bool code;            /* which module wrote the value? */
    struct mk_bond *bond; /* of the last look-up */
    uint64_t deadline, lease, count, reaches;
    struct agent agent;
    char stable_id[MK_ID_HEX]; /* of the component that has the surface */
    struct mk_str label;       /* of that component */
    const struct mk_surface_spec *spec;
    const struct coa_service *service; /* NULL: not known */
    struct component bound;            /* set by entry_bond() */
    bool barrier;                      /* is what `asking` sent */
    struct mk_exec asking;             /* for the newest version */
    struct mk_proving proving;
    struct entry_early newest, found;
};

/* cmd_entry.c; each returns a status */
int entry_bond(struct entry_call *c, struct mk_bond **ret);
int entry_complain(const struct entry_call *c, int err, const struct mk_fault *fault);

/* entry_newest.c */
/** A status. */
[[nodiscard]] int entry_begin_read(struct entry_call *c, const struct mk_bytes *key,
                                   struct mk_bond **ret, uint64_t *ret_version);
bool entry_early_take(struct entry_call *c, struct entry_early *e);

/* entry_get.c; each returns a status */
int entry_get(struct entry_call *c);
int entry_get_from_producer(const struct entry_call *c);

/* entry_surface.c; each returns a status */
/** Sets c->spec and its component to the one surface that the options leave. */
int entry_find_surface(struct entry_call *c);
/** Refuses the words and options of `get` that do not apply to a surface of that kind. */
[[nodiscard]] int entry_check_options(const struct entry_call *c, enum mk_surface_kind kind);

/* entry_print.c */
void entry_print(struct mk_str word, char end);
void entry_print_line(const struct entry_call *c, const struct collection_entry *e,
                      struct mk_arena *arena);
/** The entries with the call's prefix, in the order of their keys, indexes or priorities. */
void entry_print_all(const struct entry_call *c, const struct mk_collection *copy);

/** `get` with a range of an ordered map (entry_range.c); a status. */
int entry_list_range(struct entry_call *c);
/** `get --watch` (entry_watch.c); a status. */
int entry_watch(struct entry_call *c);
/** The same, but it prints all entries at each version. */
int entry_watch_snapshots(struct entry_call *c);

#endif
