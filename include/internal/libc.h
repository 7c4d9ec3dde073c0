/* libc.h - functions that only some C libraries have, or have alike. Not installed. */
#ifndef INTERNAL_LIBC_H
#define INTERNAL_LIBC_H

#include <mosaik/bytes.h>

#include <stddef.h>

/** Where a shell finds its own descriptors. A script must test that it exists. */
#define MK_SHELL_DESCRIPTORS "/proc/$$/fd"

/** qsort() that keeps equal elements in their order, as glibc's does. Those of musl and macOS do
 * not, and replicas must agree. */
void mk_sort(void *v, size_t n, size_t size, int (*compare)(const void *, const void *));
/** The last c among n bytes, or NULL. */
const char *mk_find_last(const char *p, char c, size_t n);
/** What follows the last slash of a path; lent from it. */
const char *mk_file_name(const char *path);
/** Orders like GNU's strverscmp(): "a9" comes before "a10". */
int mk_compare_versions(const char *a, const char *b);
/** Reads Z, +HH, +HHMM or +HH:MM after any spaces, as seconds east of UTC. Returns what follows it,
 * or NULL. */
MK_NODISCARD const char *mk_parse_zone(long *ret_s, const char *text);

#endif
