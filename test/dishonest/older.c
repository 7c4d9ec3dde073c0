/* older.c - if the file $MISBEHAVIOUR.older exists at its start, the program names the protocol of
 * release 0.5.0 on its links. Its status is still that of an upgraded host. */
#include "lies.h"

#include <mosaik/text.h>
#include <stdlib.h>
#include <unistd.h>

REPLACE(int, mk_net_open, struct mk_env *e, struct mk_net **ret, const struct mk_net_options *o)
{
    const char *path = getenv("MISBEHAVIOUR");
    struct mk_net_options claimed = *o;
    struct mk_arena arena = {0};

    if (path != NULL && access(mk_arena_printf(&arena, "%s.older", path), F_OK) == 0)
        claimed.newest_protocol = MK_PROTOCOL_STATEMENTS - 1;
    mk_arena_done(&arena);
    return __real_mk_net_open(e, ret, &claimed);
}
