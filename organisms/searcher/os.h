/* os.h - what the searcher needs of the operating system beside the loop. */
#ifndef ORGANISMS_SEARCHER_OS_H
#define ORGANISMS_SEARCHER_OS_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

/** Settings from a command line, which reach the driver through the environment. NULL: not given.
 */
struct searcher_overrides {
    const char *policy, *gateway;
};
struct searcher_overrides searcher_os_overrides(void);
/** Replaces this process by `coalition` with these arguments. It returns only with MK_EIO. */
int searcher_os_become(const char *const *argv, struct searcher_overrides o,
                       struct mk_fault *reterr);
/** Replaces this process by the practice market, which is installed beside the program. It returns
 * only with MK_ENOTFOUND. */
int searcher_os_practise(struct mk_fault *reterr);
/** Has this process end in order, as on SIGTERM. */
void searcher_os_end(void);
/** Sends what a socket takes without blocking, and drops that from the buffer. */
void searcher_os_send(int fd, struct mk_buf *unsent);

/** The following are lent from a. The absolute form of a path. */
const char *searcher_os_absolute(struct mk_arena *a, const char *path);
/** The JSON files at or below a path, sorted by the numbers in their names; ends with NULL. */
const char *const *searcher_os_json_files(struct mk_arena *a, const char *path);

#endif /* ORGANISMS_SEARCHER_OS_H */
