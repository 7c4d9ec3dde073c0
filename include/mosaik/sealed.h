/* sealed.h - secrets whose files are encrypted to an image (docs/how-to/sealing.md).
 *
 * Where mk_files_read() is asked for a secret and finds a sealed file, it returns what the loop's
 * unsealer makes of it. So no reader of a credential needs to know of sealing. Anybody may be able
 * to read such a file. On a loop without an unsealer, reading it fails with MK_EINVALID. */
#ifndef MOSAIK_SEALED_H
#define MOSAIK_SEALED_H

#include <mosaik/files.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_SEALED_TAG "coalition-sealed-v1" /* begins the file, after a byte order mark if any */
#define MK_SEALED_FILE_MAX (1u << 20)
#define MK_SEALED_ADVICE "a node needs [sealing] for it, and anything else `coalition seal open`"

struct mk_unsealer {
    /** Appends the secret to out, which grows once; or fails with MK_EINVALID and a fault that
     * names the path. Any thread may call it. */
    int (*open)(const struct mk_unsealer *u, struct mk_buf *out, const char *path,
                struct mk_bytes file, struct mk_fault *reterr);
};
/** For a loop of mk_loop_open(), before anything runs on it. u is borrowed until it is freed. */
void mk_loop_set_unsealer(struct mk_env *e, const struct mk_unsealer *u);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_SEALED_H */
