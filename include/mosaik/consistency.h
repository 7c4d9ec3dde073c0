/* consistency.h - which writes a read includes.
 *
 * An agent reads its own writes: a look-up, a newly opened copy of a collection, mk_map_wait() and
 * mk_collection_wait() include every write that was acknowledged to the same mk_network before they
 * began, or fail. That needs no call from here. These functions extend it to other writes. */
#ifndef MOSAIK_CONSISTENCY_H
#define MOSAIK_CONSISTENCY_H

#include <mosaik/collection.h>
#include <mosaik/map.h>
#include <mosaik/records.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Later reads of the surface (mk_surface_id()) include this version, as if this agent had written
 * it. The committee must have reached it. Does nothing unless the bond is bound. */
void mk_bond_expect(struct mk_bond *b, const struct mk_id *surface, uint64_t version);
/** The version that a read which begins now must wait for, in a copy that is at this certified
 * head; 0: none. */
uint64_t mk_bond_expected(const struct mk_bond *b, const struct mk_head *head);
/** Is the copy synced, but still without a write of this agent? mk_map_wait() waits for that. */
bool mk_map_lags(const struct mk_map *m);
/** The same of a collection; mk_collection_wait() waits for that. */
bool mk_collection_lags(const struct mk_collection *c);
/** Is the copy current? It is while a member serves it, it has all that the member had when it was
 * asked, and a new certificate has come within 15 s. It is not after the loop has stood still for
 * over a second, until it has run again and the member has answered. The functions that read a copy
 * do not check this: they give what was verified last, however old. */
bool mk_map_current(struct mk_map *m);
bool mk_collection_current(struct mk_collection *c);
/** Blocks until the copy is current. Just after a pause of the program, that may take up to 2 s
 * even with a shorter timeout. MK_ESTALE, with the reason: it is not current, or has ended. */
int mk_map_wait_current(struct mk_map *m, uint32_t timeout_ms, struct mk_fault *reterr);
int mk_collection_wait_current(struct mk_collection *c, uint32_t timeout_ms,
                               struct mk_fault *reterr);
/** Asks the committee for the surface's newest version, so that later reads include what anybody
 * has written until now. Blocks for a few seconds at most, and for at most half of timeout_ms, the
 * time of the whole read. false: no majority confirmed one, the leader's build is too old, or the
 * bond reads through replicas; reads then work as without this call. */
bool mk_bond_expect_newest(struct mk_bond *b, const struct mk_surface_spec *spec,
                           uint32_t timeout_ms);
/** The same without blocking, as mk_execute(). The version is confirmed if the outcome has one
 * commit. MK_ENOTSUP: the bond reads through replicas. */
int mk_bond_ask_newest(struct mk_bond *b, struct mk_exec *x, const struct mk_surface_spec *spec,
                       uint32_t timeout_ms);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_CONSISTENCY_H */
