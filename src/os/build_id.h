/* build_id.h - ELF's build id, or Mach-O's UUID. */
#ifndef MK_OS_BUILD_ID_H
#define MK_OS_BUILD_ID_H

#include <mosaik/bytes.h>

/** Of the program or library that holds this code; empty if the linker stored none. */
struct mk_bytes mk_os_build_id(void);

#endif
