/* commented.h - a handshake's files as release 0.7.0 gathered them. It is not installed. */
#ifndef INTERNAL_COMMENTED_H
#define INTERNAL_COMMENTED_H

#include <internal/json.h>

struct coa_loader;

/** The `files` of that file's handshake, but with their comments. Given; NULL: it cannot be read.
 */
json_t *coa_published_with_comments(const char *path, struct coa_loader *loader);

#endif
