/* os.c - see ../os.h. Nothing here reads a clock. */
#include "bridge/os.h"
#include "broker/model.h"

#include <string.h>
#include <time.h>

uint64_t bridge_date_parse(const char *text)
{
    struct tm tm = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
    time_t seconds;

    rest = rest != NULL ? strptime(rest + strspn(rest, ".0123456789"), "%z", &tm)
                        : strptime(text, "%a, %d %b %Y %H:%M:%S GMT", &tm);
    seconds = -tm.tm_gmtoff; /* timegm() clears it */
    seconds += timegm(&tm);
    return rest != NULL && *rest == '\0' && seconds > 0 ? (uint64_t)seconds * 1000 : 0;
}

static struct tm os_calendar(uint64_t unix_ms)
{
    const time_t seconds = (time_t)(unix_ms / 1000);
    struct tm tm = {0};

    gmtime_r(&seconds, &tm);
    return tm;
}

void bridge_date_format(char ret[BRIDGE_DATE_TEXT], uint64_t unix_ms)
{
    const struct tm tm = os_calendar(unix_ms);

    if (strftime(ret, BRIDGE_DATE_TEXT, "%Y%m%dT%H%M%SZ", &tm) == 0)
        ret[0] = '\0';
}

uint32_t bridge_date_month(uint64_t unix_ms)
{
    const struct tm tm = os_calendar(unix_ms);

    return (uint32_t)(12 * tm.tm_year + tm.tm_mon);
}

void bridge_forbid_core_files(void)
{
    broker_forbid_core_files();
}
