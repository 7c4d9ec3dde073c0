/* cache.h - compiled code on disk, shared by all processes of one user.
 *
 * Loading an entry runs it outside the sandbox. So each has a keyed hash, whose key is a private
 * file in the same folder together with that file's inode and time of last change. No copy has
 * those, so a folder that came from a backup, an archive or another user holds no valid entry.
 *
 * The folder is the first of these that can be used: $COALITION_CODE_CACHE,
 * $XDG_CACHE_HOME/coalition/code, ~/.cache/coalition/code, and `compiled` in a node's directory. */
#ifndef WASM_CACHE_H
#define WASM_CACHE_H

#include <mosaik/bytes.h>
#include <mosaik/id.h>

#define WASM_COMPILED_MAX (512u << 20) /* bytes of one module's machine code */

struct wasm_cache {
    int dir; /* -1: there is no cache, and the other functions do nothing */
    struct mk_id secret;
};

void wasm_cache_open(struct wasm_cache *ret);
void wasm_cache_close(struct wasm_cache *c);
/** Sets *ret_compiled, lent from io, which is empty. False: there is no authentic entry. */
bool wasm_cache_get(const struct wasm_cache *c, struct mk_bytes *ret_compiled, struct mk_buf *io,
                    const struct mk_id *key);
/** Stores it if it can. Beyond 1 GiB or 1,000 entries, those that were used longest ago go. */
void wasm_cache_put(const struct wasm_cache *c, const struct mk_id *key, struct mk_bytes compiled);
/** Waits until no other process is compiling this key. The lock lasts until this process ends. */
void wasm_cache_lock(const struct wasm_cache *c, const struct mk_id *key);

/** Appends a whole regular file. False: it cannot, or that has over `max` bytes. */
[[nodiscard]] bool wasm_read_descriptor(struct mk_buf *out, int fd, size_t max);
[[nodiscard]] bool wasm_write_descriptor(int fd, struct mk_bytes bytes);

#endif
