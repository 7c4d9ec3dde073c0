/* check.h - `coalition check WHAT`: commands that verify foreign data. They need
 * no network and no coalition. Each takes files or "-", prints one JSON object per judged item with
 * --json, and ends with 1 when an item is refused, with 2 when a file cannot be read.
 *
 * A check is one file check_<what>.c with one entry in the table of cmd_check.c. */
#ifndef PROGRAMS_CHECK_H
#define PROGRAMS_CHECK_H

#include "program.h"

int check_tdx(int argc, char **argv);
int check_eventlog(int argc, char **argv);
int check_jwt(int argc, char **argv);
int check_proof(int argc, char **argv);
int check_conflict(int argc, char **argv);
int check_organism(int argc, char **argv);
int check_upgrade(int argc, char **argv);
int check_history(int argc, char **argv);

/** The bytes of a file that holds them raw or as hex digits (white space around them is
 * ignored); appended. A status; complains. */
[[nodiscard]] int read_raw_or_hex(const char *path, struct mk_buf *ret);
/** Prints an item: with json one object, else "key: value" lines, without what is null.
 * Releases it. */
void print_item(json_t *taken, bool json);
/** A date as text, or null for 0. Given. */
json_t *json_of_time(uint64_t unix_ms);
/** Unix seconds: now. */
uint64_t unix_now(void);

#endif /* PROGRAMS_CHECK_H */
