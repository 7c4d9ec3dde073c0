/* code.h - which program's rules this process runs. */
#ifndef INTERNAL_CODE_H
#define INTERNAL_CODE_H

#include <mosaik/datum.h>

/** In the message of a member whose code does not repeat the results that it has signed. */
#define MK_PHRASE_SIGNED_OTHER "than this member has signed"

/** For a language binding. Call it before a node opens; otherwise the build id stands for the code.
 * runtime names the language and its version, and is copied. The bytes of program are hashed. */
void mk_process_set_code(const char *runtime, struct mk_bytes program);

#endif
