/* copy.h - an auditor's copy of one segment, and what is wrong with it by itself. */
#ifndef CHRONICLE_COPY_H
#define CHRONICLE_COPY_H

#include "chronicle/audit.h"
#include "chronicle/log.h"

/** A log's checkpoint and manifest, as a source has them. */
struct chronicle_head {
    struct mk_str note;
    struct tlog_checkpoint checkpoint;
    struct mk_bytes manifest_file;
    struct chronicle_manifest manifest;
};
/** Checks their form alone. Lent from a. MK_EMALFORMED, or the source's error. */
[[nodiscard]] int chronicle_head_read(const struct chronicle_source *s, struct chronicle_head *ret,
                                      struct mk_arena *a, struct mk_fault *reterr);
/** Replaces out with a tile. A partial tile that is gone is cut from the full one. */
[[nodiscard]] int chronicle_tile_read(const struct chronicle_source *s, struct mk_buf *out,
                                      struct tlog_tile tile, struct mk_fault *reterr);

/** The inclusion proof of a leaf, from the few tiles that it needs. */
[[nodiscard]] int chronicle_path_read(const struct chronicle_source *s, struct tlog_path *ret,
                                      uint64_t index, uint64_t size, struct mk_fault *reterr);

struct chronicle_copy {
    const struct chronicle_source *source;
    struct mk_arena *arena; /* holds the head and the findings' texts */
    struct chronicle_head head;
    struct chronicle_log log;     /* as far as it could be read */
    struct mk_buf findings;       /* struct chronicle_finding */
    struct chronicle_pager pager; /* old entries are read from the source again */
};
/** Reads a segment and checks it by itself. t NULL: the manifest is believed, for an earlier
 * segment that its successor pins. 0 even with findings. It must stay in place; end it with
 * _done in any case. */
[[nodiscard]] int chronicle_copy_load(struct chronicle_copy *ret, const struct chronicle_trust *t,
                                      const struct chronicle_source *s, struct mk_arena *a,
                                      struct mk_fault *reterr);
/** The same, but a finding is the error MK_ESIGNATURE. */
[[nodiscard]] int chronicle_copy_load_sound(struct chronicle_copy *ret,
                                            const struct chronicle_trust *t,
                                            const struct chronicle_source *s, struct mk_arena *a,
                                            struct mk_fault *reterr);
/** Fails if any entry that was used since could not be read from the source again. */
int chronicle_copy_status(const struct chronicle_copy *c, struct mk_fault *reterr);
void chronicle_copy_done(struct chronicle_copy *c);

/** Adds a finding about an index, or CHRONICLE_NOWHERE. what and by are static. source NULL: the
 * copy's own. */
void chronicle_convict(struct chronicle_copy *c, uint64_t index, const char *what, const char *by,
                       const char *source, const char *detail);

#endif /* CHRONICLE_COPY_H */
