/* skips.h - skipped inputs, as status and replays report them (docs/reference/cli.md).
 *
 * A run is the JSON object {entry, run, rule, sender, time_ms}. A member that has abandoned it adds
 * `cause` and `why`. A skipped run also has `decided_at`, and an undecided one `votes` and
 * `quorum`. */
#ifndef INTERNAL_SKIPS_H
#define INTERNAL_SKIPS_H

#include <internal/json.h>
#include <mosaik/replay.h>

/** What the author should do about a skipped run; static. */
const char *mk_run_advice(const json_t *run);

/** Appends a text such as "rule pay in entry 7, sent by 5c0a... (it ran for over 5 s)". The run may
 * come from another owner's node, so the text is made printable. */
void mk_run_text(struct mk_buf *out, const json_t *run);

/** The runs that the log has skipped, oldest first, with the last few before its snapshot; lent. */
json_t *mk_replay_skipped(const struct mk_replay *r);
/** A run that did not finish on the member or here, and that the log has not skipped; lent. The
 * replay has ended before its entry, and `left_out` counts the entries from there on. NULL: there
 * is none. */
json_t *mk_replay_undecided(const struct mk_replay *r);

#endif
