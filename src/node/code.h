/* code.h - the program whose rules this process runs, as `status` and other members show it. */
#ifndef NODE_CODE_H
#define NODE_CODE_H

#include "group/core/code.h"

/** What a binding has set (internal/code.h), or else the build id. */
struct mk_code mk_process_code(void);

#endif
