/* git_urls.h - the address of a git remote, and the folder of a `file:` URI. All of it is pure. */
#ifndef DOOR_DATA_GIT_URLS_H
#define DOOR_DATA_GIT_URLS_H

#include "gateway/data/text.h"

/** A remote's URL as others may see it: SCHEME://HOST[:PORT]/PATH, without a user, a password, a
 * query or ".git"; lent from a. NULL: it is a path on this machine, or may have a secret in it. */
const char *door_remote_public(struct mk_arena *a, struct mk_str url);
/** The last segment of that path, also of a local one; lent from a or url. It may be empty. */
struct mk_str door_remote_name(struct mk_arena *a, struct mk_str url);
/** The absolute path of a `file:` URI on this machine; lent from a. NULL: it is none. */
const char *door_file_uri_path(struct mk_arena *a, struct mk_str uri);

#endif
