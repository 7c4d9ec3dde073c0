/* core_files.c - see core_files.h. */
#include "credentials/core_files.h"

#include <internal/os.h>

void broker_forbid_core_files(void)
{
    mk_os_forbid_core_files();
}
