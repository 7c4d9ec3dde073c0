/* failures.h - how members agree on which rules have failed.
 *
 * A failure becomes a refusal. That is sound only if every member meets it, now and on any replay,
 * yet it may be one host's accident, and the author is about to fix it. So a member that has seen a
 * failure commits a Poll, and each member reports the hash of its failures up to that entry:
 *
 *   a majority reports our hash  --> compact the log, so that nobody runs those inputs again
 *   a majority reports another   --> halt; a restart runs them again
 *
 * Only `count` and `hash` are replicated. A poll that a snapshot interrupts is repeated. */
#ifndef ORGANISM_FAILURES_H
#define ORGANISM_FAILURES_H

#include <mosaik/machine.h>

struct organism_failures {
    uint64_t count;
    uint64_t last_ms; /* the time of the newest that this process has seen; 0: none */
    struct mk_id hash;
    struct mk_id settled; /* the hash at the last compaction or restored snapshot */
    struct organism_poll {
        uint64_t index, time_ms; /* index 0: there was none */
        struct mk_id hash;
        struct mk_peer reporters[MK_ROSTER_MAX];
        unsigned n_reporters, n_agreeing;
    } poll;
};

void organism_failures_add(struct organism_failures *f, const struct mk_apply *a,
                           struct mk_bytes input);
/** Applies ORGANISM_TAG_POLL or ORGANISM_TAG_REPORT; `in` is what follows the tag. */
int organism_failures_apply(struct organism_failures *f, struct mk_apply *a, uint64_t tag,
                            struct mk_reader in);
/** Appends the command that this member should commit now, if there is one. A new poll needs the
 * last one to be older than polled_before_ms. */
void organism_failures_next(const struct organism_failures *f, struct mk_buf *out,
                            const struct mk_peer *self, uint64_t polled_before_ms);
void organism_failures_save(const struct organism_failures *f, struct mk_buf *out);
void organism_failures_load(struct organism_failures *f, struct mk_reader *in);

#endif
