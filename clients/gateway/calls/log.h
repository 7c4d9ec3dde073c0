/* log.h - messages for whoever runs the gateway. */
#ifndef DOOR_CALLS_LOG_H
#define DOOR_CALLS_LOG_H

#include "gateway/directory/gateway.h"

/** A line for whoever runs the door. It must hold no secret, and no words of others. */
void door_log(struct door *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** Notes what is wrong with a file, for `agent status` and the log. why NULL: nothing is. */
void door_log_trouble(struct door *d, const char *path, const char *why);

#endif
