/* member.h - for a driver that does not take its own log on trust, or that outlives its deployment:
 * the ACL's verdict, the retirement marker, and starting a successor. See driver.h for the rest. */
#ifndef MOSAIK_MEMBER_H
#define MOSAIK_MEMBER_H

#include <mosaik/driver.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Judges a bearer by the component's ACL, with this node's clock, issuers and quotes. Members
 * only. */
void mk_host_judge(struct mk_host *h, struct mk_verdict *ret, const struct mk_bearer *bearer,
                   enum mk_scope scope);
/** The tickets that a network handle shows, for a command that carries them to such a judge. Lent
 * until the loop is entered again. */
const struct mk_bytes *mk_network_tickets(const struct mk_network *n, size_t *ret_n);

/** pc(RetirementMarker) once this member has applied it; else empty. Lent as above. */
struct mk_bytes mk_host_marker(const struct mk_host *h);

/** A reference to this member's own deployment, by which it can still reach the committee after it
 * has left the roster. Lent from h. Members only. */
struct mk_reference mk_host_reference(const struct mk_host *h);
/** A roster of the chain that a bond has verified, or NULL. Lent until the loop is entered again.
 */
const struct mk_roster *mk_bond_roster(const struct mk_bond *b, uint64_t epoch);

/** What mk_host_secret() gives on the node of this key. */
void mk_key_secret(const struct mk_key *key, const char *label, uint8_t n, uint8_t ret[32]);

/** A deployment whose id follows from what another has computed, as a signer's from its key. */
struct mk_successor {
    struct mk_id deployment, content_hash;
    struct mk_peers peers;      /* its first roster; copied */
    struct mk_machine *machine; /* both are taken, also on failure */
    struct mk_driver *driver;
};
/** Founds the successor in this member's node, or resumes it, with the same label, stable id, ACL
 * and operator. This component's label gets the suffix. Call it from a task or timer, after each
 * start of the node. MK_EEXISTS: the node runs it already; else it fails as mk_node_add(). */
int mk_host_add_successor(struct mk_host *h, const struct mk_successor *next, const char *suffix,
                          struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif
