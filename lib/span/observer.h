/* observer.h - what the services of societies on the frame (span/span.h) have in common. */
#ifndef ORGANISMS_SOCIETY_OBSERVER_H
#define ORGANISMS_SOCIETY_OBSERVER_H

#include "span/publish.h"
#include "kit/numbers.h"
#include "span/span.h"

#ifdef __cplusplus
extern "C" {
#endif

/** The `struct name` around a machine, whose first field is the struct society_machine `base`. */
#define SOCIETY_OF(m, name) mk_container_of(m, struct name, base.machine)
/** Fields of such a machine's struct mk_machine_ops. specs is an array. */
#define SOCIETY_OPS(text, specs)                                                                 \
    .name = text, .version = 1, .surfaces = specs, .n_surfaces = sizeof specs / sizeof specs[0], \
    .snapshot = society_machine_snapshot, .restore = society_machine_restore,                    \
    .free = society_machine_free

/** A frame's defaults. */
#define SOCIETY_FRAME(window_ms, voices) \
    {.per_operator = 1, .window = (window_ms), .quorum = (voices), .patience = 10 * (window_ms)}
/** The struct coa_form of the content `struct name`; the other arguments are its defaults. */
#define SOCIETY_FORM(name, rule, ...)               \
    {.type = &name##_type,                          \
     .defaults = &(const struct name){__VA_ARGS__}, \
     .shorten = span_shorten,                       \
     .complete = span_complete,                     \
     .check = rule}
/** Fields of the struct coa_service. */
#define SOCIETY_OBSERVER                                                                     \
    .check_span = span_check_span, .driver = span_service_driver, .commands = span_commands, \
    .command = &span_command_type, .evidenced = true

/** span_check() for an organism that observes voices alone, and needs a window or a quorum. */
MK_NODISCARD int society_check_window(const void *content, struct mk_fault *reterr);
MK_NODISCARD int society_check_quorum(const void *content, struct mk_fault *reterr);
/** span_machine_new(), but m is also freed on failure. It supplies the rules' forget_deployment. */
int society_observe(struct mk_machine **ret, struct society_machine *m,
                    const struct span_rules *rules, const struct span_frame *frame,
                    struct mk_fault *reterr);
/** Makes *heard the table in which society_hear() keeps each member's last `seq`. */
void society_machine_heard(struct society_machine *m, struct coa_table *heard);
/** The observed item of a member's only stream. NULL: it is to be passed over, because it breaks a
 * rule of voice_check() or its `seq` does not ascend. */
const void *society_hear(struct coa_table *heard, enum voice_stream stream,
                         const struct span_datum *d);

/** Removes the rows of a table whose keys begin with this member. */
void society_forget(struct coa_table *t, const struct mk_member_id *member);
/** The cap of a table that forgets its oldest rows. */
struct mk_cap society_rolling_cap(const char *name, size_t used, size_t allowed);

/** A query function. It answers a surface's name with the number of its commits, so that a reader
 * knows when it has them all. */
int society_query_length(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                         struct mk_buf *answer, struct mk_fault *reterr);
/** The greatest of n values that k of them reach; 0 if n is below k. */
uint64_t society_kth_greatest(const uint64_t *values, size_t n, unsigned k);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SOCIETY_OBSERVER_H */
