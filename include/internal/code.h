/* code.h - which program's rules this process runs. */
#ifndef INTERNAL_CODE_H
#define INTERNAL_CODE_H

#include <mosaik/datum.h>

/** In the message of a member that stops because its result differs from its own or a quorum's. */
#define MK_PHRASE_OTHER_RESULT "gives another result"
/** In the message of a member whose code does not repeat the results that it has signed. */
#define MK_PHRASE_SIGNED_OTHER "than this member has signed"
/** In the message of a member whose code is older than the revision of its data. */
#define MK_PHRASE_KNOWS_REVISIONS "this build knows revisions up to"
/** Part of the refusal of a write while members are short of memory or disk space. */
#define MK_PHRASE_LACKS_ROOM "so writes that add data are refused"

/** For a language binding. Call it before a node opens; otherwise the build id stands for the code.
 * runtime names the language and its version, and is copied. The bytes of program are hashed. */
void mk_process_set_code(const char *runtime, struct mk_bytes program);

#endif
