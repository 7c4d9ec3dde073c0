/* status_driver.h - prints the status of any service's driver for `coalition status`. */
#ifndef PROGRAMS_STATUS_DRIVER_H
#define PROGRAMS_STATUS_DRIVER_H

#include <internal/json.h>

/** Its plain members on one line, then a line for each object in a list. NULL or null: nothing. */
void status_print_driver(json_t *driver);

#endif
