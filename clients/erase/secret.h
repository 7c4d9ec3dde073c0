/* secret.h - the secret of `agent erase --containing`. It never leaves the process. */
#ifndef ERASE_SECRET_H
#define ERASE_SECRET_H

#include <coalition/tool.h>

#define ERASE_SECRET_MIN 4u /* bytes */

struct erase_secret {
    struct mk_buf plain;
    struct mk_buf escaped; /* as in a JSON string, which is how an import stores most fields */
    struct mk_buf wide;    /* in UTF-16 of either byte order, if it is ASCII */
};

/** Reads it from a hidden prompt, or else all of standard input, without the white space around it.
 * Returns an exit status. *ret starts zeroed, and needs erase_secret_done() in any case. */
[[nodiscard]] int erase_secret_read(struct erase_secret *ret, struct coa_tool *t);
void erase_secret_done(struct erase_secret *s);
/** The first occurrence of either form; lent from text. Its length is 0 if there is none. */
struct mk_bytes erase_secret_find(const struct erase_secret *s, struct mk_bytes text);
/** The same for a file, which may also be in UTF-16. */
bool erase_secret_is_in_file(const struct erase_secret *s, struct mk_bytes content);

#endif
