/* compose_member.h - a member's row in a coalition file, as `compose` and `rotate --add` write it.
 */
#ifndef PROGRAMS_COMPOSE_MEMBER_H
#define PROGRAMS_COMPOSE_MEMBER_H

#include <coalition/file.h>

/** member: an organism or a lattice, from coa_file_open(). role NULL: its own name. config: the
 * path of its file, as the row is to state it. Returns the notes of that file; lent. */
const struct coa_notes *compose_put_member(struct mk_buf *out, const char *role,
                                           const struct coa_coalition_file *member,
                                           const char *config);

#endif
