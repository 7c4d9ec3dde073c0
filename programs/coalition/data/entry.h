/* entry.h - what the files of `coalition put`, `get` and `del` share. */
#ifndef PROGRAMS_DATA_ENTRY_H
#define PROGRAMS_DATA_ENTRY_H

#include "agent.h"
#include "collection.h"
#include "key_range.h"

#include <mosaik/proof.h>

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
    const char *map, *component, *proof;
    struct key_range keys;
    struct mk_opt_blob fields; /* what pc(K) starts with, if --prefix gives leading fields */
    bool stale;                /* any certified version will do */
    bool null;                 /* a listing ends each word with NUL */
    bool retired;              /* the committee said so to a write */
    bool watch;
    bool csv;
    bool code;            /* which module wrote the value? */
    struct mk_bond *bond; /* of the last look-up */
    uint64_t deadline, lease, count;
    struct agent agent;
    char stable_id[MK_ID_HEX]; /* of the component that has the map */
    struct mk_str label;       /* of that component */
    const struct mk_surface_spec *spec;
    const struct coa_service *service; /* NULL: not known */
    struct component bound;            /* set by entry_bond() */
    bool barrier;                      /* is what `asking` sent */
    struct mk_exec asking;             /* for the newest version */
    struct mk_proving proving;
    struct entry_early newest, found;
};

struct entry {
    struct mk_bytes key, value;
    struct mk_str word; /* the key as it is printed */
    bool numeric;
};

/* cmd_entry.c; each returns a status */
int entry_complain(const struct entry_call *c, int err, const struct mk_fault *fault);
int entry_begin_read(struct entry_call *c, const struct mk_bytes *key, struct mk_bond **ret,
                     uint64_t *ret_version);

/* entry_print.c */
/** Given. The value of a removed entry is null. */
json_t *entry_json(const struct entry_call *c, const struct entry *e);
void entry_print(struct mk_str word, char end);
void entry_print_line(const struct entry_call *c, const struct entry *e, struct mk_arena *arena);
/** The entries with the call's prefix, in the order of their keys. */
void entry_print_all(struct entry_call *c, const struct mk_view *view, uint64_t version);

/** `get` with a range of an ordered map (entry_range.c); a status. */
int entry_list_range(struct entry_call *c);
/** `get --watch` (entry_watch.c); a status. */
int entry_watch(struct entry_call *c);

#endif
