/* os.c - see ../os.h. Nothing here reads a clock. */
#include "bridge/os.h"
#include "credentials/core_files.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>
#include <time.h>

uint64_t bridge_date_parse(const char *text)
{
    struct tm tm = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
    long zone_s = 0;
    time_t seconds;

    rest = rest != NULL ? mk_parse_zone(&zone_s, rest + strspn(rest, ".0123456789"))
                        : strptime(text, "%a, %d %b %Y %H:%M:%S GMT", &tm);
    seconds = timegm(&tm) - zone_s;
    return rest != NULL && *rest == '\0' && seconds > 0 ? (uint64_t)seconds * 1000 : 0;
}

const char *bridge_home(void)
{
    return getenv("HOME"); /* tidy: ok, only for a path that the operator begins with ~/ */
}

void bridge_forbid_core_files(void)
{
    broker_forbid_core_files();
}
