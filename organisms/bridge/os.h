/* os.h - what the bridge takes from the C library beside the loop: the calendar, and no core files.
 */
#ifndef ORGANISMS_BRIDGE_OS_H
#define ORGANISMS_BRIDGE_OS_H

#include <stdint.h>

#define BRIDGE_DATE_TEXT sizeof "20270115T080000Z"

/** Unix ms of an HTTP date, or of an RFC 3339 time to the second; 0: the text is neither. */
uint64_t bridge_date_parse(const char *text);
/** In UTC, in the form above. */
void bridge_date_format(char ret[BRIDGE_DATE_TEXT], uint64_t unix_ms);
/** Months since January 1900, in UTC. */
uint32_t bridge_date_month(uint64_t unix_ms);
void bridge_forbid_core_files(void);

#endif
