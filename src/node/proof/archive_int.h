/* archive_int.h - what the files of an archive share.
 *
 *   archive.c         following a surface, and proving its pages
 *   archive_lookup.c  the entries of a partial map
 *   archive_extend.c  fetching a stream's older items, or the rest of a map
 *   archive_erase.c   dropping what was erased
 *   archive_disk.c    the stored copy */
#ifndef NODE_PROOF_ARCHIVE_INT_H
#define NODE_PROOF_ARCHIVE_INT_H

#include "node/evidence.h"
#include "reader/stored.h"

#include <internal/archive.h>

#define MK_ARCHIVE_NOTHING UINT64_MAX /* as `wanted` or `covered` */

struct mk_archive_item {
    struct mk_id before, commit;
    struct mk_chain_link link;
    struct mk_certificate *checkpoint; /* of this very commit, or NULL */
    bool erased;
    size_t n;
    uint8_t payload[];
};

/** Consecutive items that the archive does not show yet. All zero is empty. */
struct mk_archive_run {
    uint64_t first;
    struct mk_buf items; /* pointers */
    bool whole;          /* no older ones are to be had */
    bool restored;       /* from disk, and no member has continued them yet */
};

struct mk_archive_state {
    struct mk_certificate *certificate; /* NULL: the place is free */
    struct mk_trie map;
    bool partial;
    struct mk_trie proofs; /* of a partial one: pc(PageEntry) by key */
};

struct mk_archive_lookups {
    struct mk_list open;  /* of the look-ups that are under way */
    struct mk_trie asked; /* their keys */
    struct mk_trie known; /* by key: u64le version, a byte "present", the value */
    size_t bytes;         /* put into `known` and the proofs since they were last emptied */
    uint64_t asked_ns, waited_ms;
    unsigned rounds, probes;
    uint64_t answers, depths, values, value_bytes; /* sums, to estimate the size of the map */
};

struct mk_archive_disk {
    bool enabled, manual;
    bool outdated; /* the file holds nothing worth keeping beside this archive */
    bool written;  /* by this archive, with `index` and `time_ms` */
    uint64_t index, time_ms, first;
    uint64_t bytes; /* of the file */
    struct mk_timer timer;
    bool due; /* the timer runs */
};

struct mk_archive {
    struct mk_bond_part part;
    struct mk_bond *bond;
    const struct mk_surface_spec *spec;
    struct mk_id schema;
    struct mk_follow *follow;
    struct mk_archive_status status;
    struct mk_certificate *newest;
    struct mk_archive_item **items; /* a ring, by index */
    size_t bytes;
    uint64_t checkpoint;         /* index of the last one */
    struct mk_chain_link marker; /* the commit after the last item, once it is retired */
    struct mk_archive_state states[MK_ARCHIVE_STATES_MAX];
    unsigned latest; /* of states */
    struct mk_task tell;
    void (*changed)(void *arg);
    void *arg;

    /* The lowest index that was asked for, and that has been fetched. 1: the whole surface. */
    uint64_t wanted, covered;
    struct mk_follow *loader; /* fetches from `loading` on */
    uint64_t loading;
    struct mk_archive_run run;
    struct mk_archive_lookups lookups;
    struct mk_archive_disk disk;
};

/* archive.c */
extern const struct mk_follow_cbs mk_archive_follow_cbs;
/** Forgets all, and follows the surface anew. */
void mk_archive_restart(struct mk_archive *a);
void mk_archive_fail(struct mk_archive *a, int status, const struct mk_fault *fault);
void mk_archive_notify(struct mk_archive *a);
/** Given. */
struct mk_certificate *mk_archive_copy_certificate(const struct mk_certificate *c);
void mk_archive_set_newest(struct mk_archive *a, const struct mk_certificate *c);
/** Given. */
struct mk_archive_item *mk_archive_item_new(const struct mk_archive *a, const struct mk_id *before,
                                            uint64_t index, struct mk_bytes payload);
/** The same from the hash of its payload. */
struct mk_archive_item *mk_archive_item_new_erased(const struct mk_archive *a,
                                                   const struct mk_id *before, uint64_t index,
                                                   const struct mk_id *payload_hash);
/** Either, for the commit that f delivers. */
struct mk_archive_item *mk_archive_item_delivered(const struct mk_archive *a,
                                                  const struct mk_follow *f, uint64_t index,
                                                  struct mk_bytes payload);
void mk_archive_state_drop(struct mk_archive_state *s);
/** The state of that certificate. A new one is partial, and displaces the oldest. */
struct mk_archive_state *mk_archive_state_of(struct mk_archive *a, const struct mk_certificate *c);

/* archive_lookup.c */
/** Asks for the head from which a partial map is followed. */
void mk_archive_lookups_begin(struct mk_archive *a);
void mk_archive_lookups_apply(struct mk_archive *a, uint64_t index, struct mk_bytes op);
/** Forgets the entries if they take too much memory, or the next head is of another roster. */
void mk_archive_lookups_trim(struct mk_archive *a, const struct mk_head *next);
void mk_archive_lookups_end(struct mk_archive *a);

/* archive_extend.c */
/** Opens *io for a whole map, or a stream from that index. It continues the stored copy if it can.
 */
int mk_archive_follow_from(struct mk_archive *a, struct mk_follow **io, uint64_t from);
/** Starts the loader, if something is wanted and the archive has a head. */
void mk_archive_load_wanted(struct mk_archive *a);
/** At the first certificate of f: drops restored items unless f continues them. False: they are of
 * another history, so f has to be opened again. */
bool mk_archive_run_confirm(struct mk_archive *a, const struct mk_follow *f);
/** Puts the run before the items that the archive shows. */
void mk_archive_run_prepend(struct mk_archive *a);
void mk_archive_run_done(struct mk_archive_run *r);
/** The loader's events, for a stream. */
void mk_archive_loader_certified(struct mk_archive *a);
void mk_archive_loader_commit(struct mk_archive *a, uint64_t index, struct mk_bytes payload);

/* archive_erase.c */
/** Drops all that the follower knows to be erased, here and in the stored copy. */
void mk_archive_erase(struct mk_archive *a);

/* archive_disk.c */
/** The index and state of the stored copy's head, unverified; false: there is no such file. */
bool mk_archive_disk_head(const struct mk_archive *a, struct mk_head *ret);
/** Deletes the file at once, and writes a new one soon. */
void mk_archive_disk_replace(struct mk_archive *a);
/** Gives a new follower of a map the stored entries, if there are any. */
void mk_archive_disk_restore_map(struct mk_archive *a, struct mk_follow *f);
/** Fills a->run, if the stored items reach back to `from`. */
void mk_archive_disk_restore_items(struct mk_archive *a, uint64_t from);
/** The archive has changed, so it is to be stored before long. */
void mk_archive_disk_schedule(struct mk_archive *a);
/** Fills an archive that follows nothing from the file. False: there is none, or it is invalid. */
[[nodiscard]] bool mk_archive_disk_load(struct mk_archive *a);
void mk_archive_disk_drop(struct mk_archive *a);

#endif
