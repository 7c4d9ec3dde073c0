/* utf16.h - recognises a file that an editor or PowerShell has saved as UTF-16. Not installed. */
#ifndef INTERNAL_UTF16_H
#define INTERNAL_UTF16_H

#include <mosaik/bytes.h>

static inline bool mk_has_utf16_mark(struct mk_bytes file)
{
    return file.n >= 2 &&
           ((file.p[0] == 0xff && file.p[1] == 0xfe) || (file.p[0] == 0xfe && file.p[1] == 0xff));
}

/** For a format that begins with ASCII, where a zero byte reveals UTF-16 that has no mark. */
static inline bool mk_looks_like_utf16(struct mk_bytes file)
{
    return mk_has_utf16_mark(file) || (file.n >= 2 && (file.p[0] == 0) != (file.p[1] == 0));
}

#endif
