/* os.h - what the bridge takes from the C library beside the loop: dates, the home folder, no core
 * files. */
#ifndef ORGANISMS_BRIDGE_OS_H
#define ORGANISMS_BRIDGE_OS_H

#include <stdint.h>

/** Unix ms of an HTTP date, or of an RFC 3339 time to the second; 0: the text is neither. */
uint64_t bridge_date_parse(const char *text);
void bridge_forbid_core_files(void);
/** The user's home folder; NULL if the environment names none. */
const char *bridge_home(void);

#endif
