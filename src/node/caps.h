/* caps.h - a component's caps (mosaik/cap.h), as status, metrics and the page report them. */
#ifndef NODE_CAPS_H
#define NODE_CAPS_H

#include "node/series.h"

#include <jansson.h>

struct mk_host;

/** A list of {name, used, allowed, rolls, verdict, remedy}. h may be NULL. Given. */
json_t *mk_caps_json(const struct mk_host *h);
/** Appends a line for each cap that is full or nearly so. */
void mk_caps_warn(const struct mk_host *h, struct mk_buf *out);
/** Appends the gauges of these hosts' caps. */
void mk_caps_metrics(const struct mk_subjects *hosts, struct mk_buf *out);

#endif
