/* The program with a few functions replaced by the linker. It behaves until the file that
 * $MISBEHAVIOUR names has one of these:
 *
 *   leads     asks for the lead, and never hands it over
 *   unmarked  as leader, marks no entry for signing
 *   unsealed  seals nothing
 *   claims    reports a stall that does not exist
 *   refuses   reports that writes are refused, although they are not
 *
 * With $WITHOUT_SIMPLEX it is an older host, which keeps its committees on Raft. */
#include "base/protocol.h"
#include "group/certificates/stall.h"
#include "group/group_int.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
void __real_mk_placement_turn(struct mk_group *g);
void __wrap_mk_placement_turn(struct mk_group *g);
int __real_mk_consensus_transfer(struct mk_consensus *c, uint64_t id, uint64_t now_ms);
int __wrap_mk_consensus_transfer(struct mk_consensus *c, uint64_t id, uint64_t now_ms);
void __real_mk_marks_set(struct mk_group *g, struct mk_blob **batch, unsigned n);
void __wrap_mk_marks_set(struct mk_group *g, struct mk_blob **batch, unsigned n);
void __real_mk_seals_turn(struct mk_group *g);
void __wrap_mk_seals_turn(struct mk_group *g);
bool __real_mk_group_stall(struct mk_group *g, struct mk_stall *ret);
bool __wrap_mk_group_stall(struct mk_group *g, struct mk_stall *ret);
bool __real_mk_group_writes_blocked(struct mk_group *g, char ret[MK_REASON_MAX]);
bool __wrap_mk_group_writes_blocked(struct mk_group *g, char ret[MK_REASON_MAX]);
int __real_mk_net_open(struct mk_env *e, struct mk_net **ret, const struct mk_net_options *o);
int __wrap_mk_net_open(struct mk_env *e, struct mk_net **ret, const struct mk_net_options *o);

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

void __wrap_mk_placement_turn(struct mk_group *g)
{
    static uint64_t asked_ns;

    if (!mk_group_leads(g) && mk_now(g->env) > asked_ns + 200 * MK_MS && faulty_does("leads")) {
        asked_ns = mk_now(g->env);
        (void)mk_group_transfer(g, mk_net_self(g->net));
    }
    __real_mk_placement_turn(g);
}

int __wrap_mk_consensus_transfer(struct mk_consensus *c, uint64_t id, uint64_t now_ms)
{
    return faulty_does("leads") ? 0 : __real_mk_consensus_transfer(c, id, now_ms);
}

void __wrap_mk_marks_set(struct mk_group *g, struct mk_blob **batch, unsigned n)
{
    __real_mk_marks_set(g, batch, n);
    for (unsigned i = faulty_does("unmarked") ? 0 : n; i < n; i++)
        batch[i]->p[0] &= (uint8_t)~MK_ENTRY_MARK;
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

int __wrap_mk_net_open(struct mk_env *e, struct mk_net **ret, const struct mk_net_options *o)
{
    struct mk_net_options own = *o;

    if (getenv("WITHOUT_SIMPLEX") != NULL)
        own.newest_protocol = MK_PROTOCOL_STATEMENTS - 1;
    return __real_mk_net_open(e, ret, &own);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
