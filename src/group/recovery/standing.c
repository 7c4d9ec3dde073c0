/* standing.c - see standing.h. */
#include "group/recovery/standing.h"

#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/readers/serve.h"
#include "group/recovery/mend.h"
#include "group/requests/exec.h"

void mk_standing_note(struct mk_group *g, enum mk_group_state s)
{
    if (!mk_life_move(g, s))
        return;
    if (s == MK_GROUP_FOLLOWING || s == MK_GROUP_LEADING)
        mk_mend_voting(g);
    if (s == MK_GROUP_OUTSIDE) {
        mk_serve_dismiss(g->serve, "this member is not on the roster");
        mk_exec_close(g);
    }
    mk_group_changed(g);
}
