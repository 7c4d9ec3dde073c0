/* watch.h - the changes to one key or a prefix (mosaik/watch.h), for a caller that blocks. */
#ifndef FFI_WATCH_H
#define FFI_WATCH_H

#include "ffi/ffi.h"

struct mkf_watch;

/** b and s are borrowed; the key or prefix is copied. */
MKF int mkf_watch_open(struct mk_bond *b, struct mkf_watch **ret, const struct mkf_surface *s,
                       bool prefix, const uint8_t *key, size_t n, char *err);
/** Blocks until the first entries have arrived. */
MKF int mkf_watch_wait(struct mkf_watch *w, uint32_t timeout_ms, char *err);
/** Does a member serve it? It handles what has arrived, and waits as mk_map_wait_current() does
 * with a timeout of 0. */
MKF bool mkf_watch_current(struct mkf_agent *a, struct mkf_watch *w);
/** The next change, lent until the next call for w. ret_value->p is NULL for a removal.
 * MK_ETIMEDOUT; after the last change, the reason why the watch has ended. */
MKF int mkf_watch_next(struct mkf_agent *a, struct mkf_watch *w, uint32_t timeout_ms,
                       uint64_t *ret_version, struct mkf_bytes *ret_key,
                       struct mkf_bytes *ret_value, char *err);
MKF void mkf_watch_close(struct mkf_watch *w);

#endif
