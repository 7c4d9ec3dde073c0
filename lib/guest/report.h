/* report.h - compares what a guest's processor measured with what was computed for its image, and
 * says what to do about a difference. It does no I/O. */
#ifndef LIB_GUEST_REPORT_H
#define LIB_GUEST_REPORT_H

#include "image/image.h"

#include <mosaik/eventlog.h>

struct guest_computed {
    struct mk_measurements pins; /* mr_td, rtmr1 and rtmr2 */
    struct mk_b48 other_mr_td;   /* of the same firmware, with its pages added in the other order */
    const struct image_event *events; /* in their order */
    size_t n_events;
};

struct guest_observed {
    const struct mk_td_report *quoted;    /* NULL: there is no quote, and the log stands in */
    const struct mk_eventlog_result *log; /* NULL: there is none */
    const struct mk_event *events;        /* log->n_extended */
};

/** Appends a few lines for each register. True if there is a quote, it is not of a TD under debug,
 * and it has the computed registers. */
bool guest_report(struct mk_buf *out, const struct guest_computed *computed,
                  const struct guest_observed *observed);

#endif
