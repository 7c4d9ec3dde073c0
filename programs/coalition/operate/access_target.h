/* access_target.h - reads a committee's writers and operator. An owner relies on its own node, and
 * anybody else on a majority of the members that give the same answer. */
#ifndef PROGRAMS_ACCESS_TARGET_H
#define PROGRAMS_ACCESS_TARGET_H

#include "agent.h"
#include "node/host_owner.h"

#include <internal/access.h>
#include <internal/contacts.h>

struct access_target {
    struct agent agent;
    struct coa_component component;
    const char *name;
    struct coa_contacts known; /* the hosts' names */
    bool is_own;               /* the path is that of a node that runs the committee */
    struct host_owner owner;
    struct mk_str addresses[MK_ROSTER_MAX];
    size_t n_addresses;
    size_t n_answering; /* those that answered last come first */
    struct mk_access_view view;
    struct mk_arena view_arena;
};

/** component NULL: the only organism. key: the file of the operator's, or NULL. timeout_ms 0: the
 * default. Returns a status, after a complaint. Always end with access_target_close(). */
int access_target_open(struct access_target *ret, const char *path, const char *component,
                       const char *key, uint32_t timeout_ms);
void access_target_close(struct access_target *t);
/** One attempt to renew t->view. */
[[nodiscard]] int access_target_read(struct access_target *t, struct mk_fault *reterr);
/** Does that component's file have the clause `listed`? It prints nothing, and asks nobody. */
bool access_target_is_listed(const char *path, const char *component);
/** A status: refuses a component without that clause, and says how it gets it. */
int access_target_need_listed(const struct access_target *t, const char *path);

#endif
