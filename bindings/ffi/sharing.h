/* sharing.h - an agent for several threads, as in internal/sharing.h. Only the Python package uses
 * it, so it is not installed. */
#ifndef FFI_SHARING_H
#define FFI_SHARING_H

#include "ffi/ffi.h"

struct mk_share;

MKF struct mk_share *mkf_share_new(void);
MKF void mkf_share_free(struct mk_share *s);
MKF void mkf_share_attach(struct mk_share *s, struct mk_env *e);
MKF void mkf_share_enter(struct mk_share *s);
/** The other arguments are ignored. They let it serve as a context manager's __exit__. */
MKF void mkf_share_leave(struct mk_share *s, void *type, void *value, void *traceback);
MKF void mkf_share_yield(struct mk_share *s, uint32_t ms);
MKF bool mkf_share_in_callback(const struct mk_share *s);
MKF bool mkf_share_is_idle(struct mk_share *s);
MKF void mkf_share_set_hold(struct mk_share *s, uint32_t ms);
MKF uint64_t mkf_share_next_term(struct mk_share *s);
/** It takes the lock itself. */
MKF void mkf_share_serve(struct mk_share *s, uint64_t term);
MKF void mkf_share_before_fork(struct mk_share *s);
MKF void mkf_share_forked(struct mk_share *s);
MKF int mkf_share_adopt(struct mk_share *s, char *err);

/** May the copy be read without waiting: is it current, and has it the agent's own writes? With a
 * share, its hold does not count as a pause. catch_up needs one, and first handles what has
 * arrived. */
MKF bool mkf_collection_ready(struct mk_collection *c, struct mk_share *s, bool catch_up);
/** mk_collection_wait_current(). It begins no hold. */
MKF int mkf_collection_wait_current(struct mk_collection *c, struct mk_share *s,
                                    uint32_t timeout_ms, char *err);

#endif
