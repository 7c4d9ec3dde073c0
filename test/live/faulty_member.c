/* The program with a few functions replaced by the linker. It behaves until the file that
 * $MISBEHAVIOUR names has one of these:
 *
 *   unsealed  seals nothing
 *   claims    reports a stall that does not exist
 *   refuses   reports that writes are refused, although they are not */
#include "group/certificates/stall.h"
#include "group/group_int.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
void __real_mk_seals_turn(struct mk_group *g);
void __wrap_mk_seals_turn(struct mk_group *g);
bool __real_mk_group_stall(struct mk_group *g, struct mk_stall *ret);
bool __wrap_mk_group_stall(struct mk_group *g, struct mk_stall *ret);
bool __real_mk_group_writes_blocked(struct mk_group *g, char ret[MK_REASON_MAX]);
bool __wrap_mk_group_writes_blocked(struct mk_group *g, char ret[MK_REASON_MAX]);

static bool faulty_does(const char *what)
{
    const char *path = getenv("MISBEHAVIOUR");
    FILE *f = path != NULL ? fopen(path, "r") : NULL;
    char line[100];
    bool does;

    if (f == NULL)
        return false;
    does = fgets(line, sizeof line, f) != NULL && strstr(line, what) != NULL;
    (void)fclose(f);
    return does;
}

void __wrap_mk_seals_turn(struct mk_group *g)
{
    if (!faulty_does("unsealed"))
        __real_mk_seals_turn(g);
}

bool __wrap_mk_group_stall(struct mk_group *g, struct mk_stall *ret)
{
    if (!faulty_does("claims"))
        return __real_mk_group_stall(g, ret);
    *ret = (struct mk_stall){UINT64_C(10) * MK_STALL_MS, true, g->reseat.roster.peers.v[0]};
    return true;
}

bool __wrap_mk_group_writes_blocked(struct mk_group *g, char ret[MK_REASON_MAX])
{
    if (!faulty_does("refuses"))
        return __real_mk_group_writes_blocked(g, ret);
    (void)snprintf(ret, MK_REASON_MAX, "for no reason");
    return true;
}

/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
