/* uv_unlink.h - deleting a file without stalling the loop or the disk. */
#ifndef UV_UV_UNLINK_H
#define UV_UV_UNLINK_H

/** As unlinkat() without flags, but a large file's space comes back over the next seconds. */
int mk_uv_unlink(int dirfd, const char *path);

#endif
