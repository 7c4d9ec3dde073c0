/* random.c - the system's entropy (internal/os.h). Apart from system.c, which coalition-run links
 * without libuv. */
#include "base/assert.h"

#include <internal/os.h>

#include <uv.h>

void mk_os_random(void *out, size_t n)
{
    const int rv = uv_random(NULL, NULL, out, n, 0, NULL);

    MK_ASSERT(rv == 0);
}
