/* code.h - which program applies a member's log. It explains differing results to operators, and
 * decides nothing: members may run any code that gives the same results. */
#ifndef GROUP_CODE_H
#define GROUP_CODE_H

#include "group/core/wire.h"

#define MK_CODE_TEXT 64u

/** Printable ASCII. Either text may be empty. */
struct mk_code {
    char hash[17];
    char runtime[32]; /* "Python 3.11.7" */
};

bool mk_code_eq(const struct mk_code *a, const struct mk_code *b);
/** "code 5c0a..., Python 3.11.7". Returns out. */
const char *mk_code_text(char out[MK_CODE_TEXT], const struct mk_code *code);
struct mk_wire_code mk_code_to_wire(const struct mk_code *code); /* borrows code */
/** Cuts the texts and makes them printable, since they may come from another member. */
struct mk_code mk_code_from_wire(const struct mk_wire_code *code);

#endif
