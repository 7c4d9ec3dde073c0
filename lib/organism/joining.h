/* joining.h - the keys of an organism with accounts that may only join (spec/accounts.md).
 *
 * The map and the calls are recognised by their names, and not declared by the rules. So this also
 * holds for a module that was built with release 0.7.0. */
#ifndef ORGANISM_JOINING_H
#define ORGANISM_JOINING_H

#include <mosaik/machine.h>

/** mk_query_hooks.may_only_join */
bool organism_may_only_join(const struct mk_surface_spec *map, struct mk_bytes value);
/** mk_query_hooks.is_joining */
bool organism_is_joining(const struct mk_machine *m, bool is_query, struct mk_bytes call);

#endif
