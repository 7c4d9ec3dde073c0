/* description.h - the layouts of an author's organism as text, and which changes a program may make
 * to them (spec/committees.md, "Stored layouts"). Not installed.
 *
 * The first line is "revision", a tab and a number. Each other line has six fields with tabs
 * between them: kind, name, since, tag, layout and the layout of the answer. The tag of a closed
 * surface is "Closed@" or "OwnKey@", and the revision that closed it. That of a report is "Report@"
 * and the revision that made it one. A description that was made from a handshake of 0.4.0 has "?"
 * as its revision, no `since` and no sources. */
#ifndef INTERNAL_DESCRIPTION_H
#define INTERNAL_DESCRIPTION_H

#include <mosaik/machine.h>

#define MK_ACCEPT_LAYOUTS "COALITION_ACCEPT_LAYOUTS"

/** Compares the description of a revision in force with that of a program's newest. MK_ENOTSUP with
 * the first change that is not allowed, and what to do instead. Each change that only affects
 * clients appends a line to warnings. A program that lacks the revision is not compared. */
int mk_description_compare(struct mk_str in_force, struct mk_str program, struct mk_buf *warnings,
                           struct mk_fault *reterr);
/** The revision of a description; 0 if it states none. */
uint16_t mk_description_revision(struct mk_str description);
/** Appends that of the innermost machine, up to a revision. False: it has none. */
bool mk_description_of(struct mk_buf *out, const struct mk_machine *m, uint16_t revision);
/** True, with a warning for the author, if members cannot store that of m's newest revision. */
bool mk_description_is_too_long(const struct mk_machine *m, struct mk_fault *ret_warning);

/** From now on, members of this process only warn of a change that is not allowed, and record the
 * new layouts. It is the way back after the wrong program has recorded its own. */
void mk_process_accept_layouts(void);

struct mk_env;
/** Compares a machine with each log below e's directory that a machine of its name wrote, and adds
 * their number to *io_logs. Nothing is written. MK_ENOTSUP as above; the errors of the store. */
[[nodiscard]] int mk_description_check_logs(struct mk_env *e, unsigned *io_logs,
                                            const struct mk_machine *m, struct mk_buf *warnings,
                                            struct mk_fault *reterr);

#endif
