/* log.c - see log.h. */
#include "gateway/calls/log.h"

void door_log(struct door *d, const char *fmt, ...)
{
    char line[2 * MK_FAULT_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(line, sizeof line, fmt, args);
    va_end(args);
    if (d->log != NULL)
        d->log(d->log_arg, line);
}

void door_log_trouble(struct door *d, const char *path, const char *why)
{
    json_t *troubles = d->upkeep.troubles;

    if (why == NULL) {
        json_object_del(troubles, path);
    } else if (!web_is(troubles, path, why)) {
        json_object_set_new_nocheck(troubles, path, json_string_nocheck(why));
        door_log(d, "%s", why);
    }
}
