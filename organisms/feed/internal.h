/* internal.h - what the files of the feed share. */
#ifndef ORGANISMS_FEED_INTERNAL_H
#define ORGANISMS_FEED_INTERNAL_H

#include "feed/feed.h"
#include "sources/child.h"

#define FEED_INTERVAL_MIN_MS 100u

extern const struct coa_service feed_service;
extern const struct mk_metric feed_metrics[];

int feed_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
int feed_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
[[nodiscard]] int feed_read(struct coa_tool *t);
int feed_audit(struct coa_tool *t);

/** A folder of bodies, each named by the hex of its hash. */
struct feed_archive {
    const char *folder;
    uint64_t max_age_ms, max_bytes;
    uint64_t bytes, pruned_ms;
};
/** Reads the setting "DIR, 7d, 10GiB", whose limits are optional. MK_EMALFORMED. */
[[nodiscard]] int feed_archive_parse(struct feed_archive *ret, struct mk_str setting,
                                     struct mk_arena *a, struct mk_fault *reterr);
/** Stores a body durably, and removes the oldest ones that exceed the limits. It blocks. */
int feed_archive_put(struct feed_archive *archive, struct mk_env *e, struct mk_bytes body,
                     struct mk_fault *reterr);
/** 0 if the folder holds the body; MK_ENOTFOUND; MK_ECORRUPT if its file holds something else. */
[[nodiscard]] int feed_archive_verify(struct mk_env *e, const char *folder,
                                      const struct mk_id *evidence);

#endif /* ORGANISMS_FEED_INTERNAL_H */
