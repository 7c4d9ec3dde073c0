/* caps.h - a component's caps (mosaik/cap.h), as status, metrics and the page report them. */
#ifndef NODE_CAPS_H
#define NODE_CAPS_H

#include "node/series.h"
#include <mosaik/cap.h>
#include <mosaik/world.h>

#include <internal/json.h>

struct mk_host;

/** What has caps without being a component: an issuer's signer. It is in its network's `capped`. */
struct mk_capped {
    struct mk_list node;
    const char *label;
    const struct mk_id *id;
    void (*caps)(struct mk_capped *c, struct mk_caps *io);
};

/** A list of {name, used, allowed, rolls, verdict, remedy, holders: [{key, held}]}. h may be NULL.
 * Given. */
json_t *mk_caps_json(const struct mk_host *h);
/** Appends a line for each cap that is full or nearly so. */
void mk_caps_warn(const struct mk_host *h, struct mk_buf *out);
/** Appends the gauges of the caps of these hosts, and of a list of struct mk_capped. */
void mk_caps_metrics(const struct mk_subjects *hosts, struct mk_list *others, struct mk_buf *out);

#endif
