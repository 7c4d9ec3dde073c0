/* text.h - terminated texts in an arena, and times as people read them. */
#ifndef MOSAIK_TEXT_H
#define MOSAIK_TEXT_H

#include <mosaik/bytes.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_DATE_TEXT 24u /* room for "2026-01-31T23:59:59Z" */

/** What printf() would print; lent from a. */
char *mk_arena_printf(struct mk_arena *a, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/** A terminated copy of a buffer, which is taken; lent from a. */
struct mk_str mk_arena_keep(struct mk_arena *a, struct mk_buf *taken);
/** A file's text without the byte order mark that some editors put first. */
struct mk_bytes mk_without_bom(struct mk_bytes text);

/** Unix seconds as "2026-01-31T23:59:59Z", at most the end of the year 9999. Returns out. */
const char *mk_date_text(uint64_t s, char out[MK_DATE_TEXT]);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_TEXT_H */
