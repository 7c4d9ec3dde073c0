/* core_files.c - see core_files.h. */
#include "credentials/core_files.h"

#include <sys/prctl.h>
#include <sys/resource.h>

/* Children inherit only the limit, and a core handler behind a pipe obeys only the flag. */
void broker_forbid_core_files(void)
{
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    prctl(PR_SET_DUMPABLE, 0);
}
