/* charter.h - a society's public files: coalition.toml, and ROLE.organism.toml for each organism.
 *
 * They arrive from others, and are written into a folder that holds keys and a mandate. So only
 * these names are taken, and the fingerprint must vouch for the key that hands them out. */
#ifndef MEMBERSHIP_CHARTER_H
#define MEMBERSHIP_CHARTER_H

#include "disk.h"
#include "membership/wire.h"

#define MEMBERSHIP_COALITION "coalition.toml"
#define MEMBERSHIP_ORGANISM ".organism.toml"

struct membership_charter {
    struct membership_files files; /* the coalition's, then the organisms' in its order */
    struct mk_id digest;           /* of those */
    struct coa_coalition_file coalition;
    struct coa_coalition_ids ids;
    struct coa_organism_file organisms[MK_TICKETS_MAX];
    struct mk_id deployments[MK_TICKETS_MAX];
    size_t n_organisms;
    struct mk_id workspace;     /* the deployment that has the member list */
    struct coa_contact founder; /* the first roster of every committee */
    struct mk_arena arena;
};

/** Both give a charter, for membership_charter_free(); nothing is borrowed. MK_EINVALID. */
[[nodiscard]] int membership_charter_parse(struct membership_charter **ret,
                                           const struct membership_files *files,
                                           struct mk_fault *reterr);
[[nodiscard]] int membership_charter_read(struct membership_charter **ret, struct mk_env *loop,
                                          const char *folder, struct mk_fault *reterr);
void membership_charter_free(struct membership_charter *c); /* NULL is fine */
[[nodiscard]] int membership_charter_write(const struct membership_charter *c, struct mk_env *loop,
                                           const char *folder, struct mk_fault *reterr);

/** May next replace c? Addresses may change and the trust may rise, but nothing else that counts.
 */
bool membership_charter_follows(const struct membership_charter *next,
                                const struct membership_charter *c);
/** Do all its committees have trust = "majority"? */
bool membership_charter_tolerates_liars(const struct membership_charter *c);
/** Tells a network of the issuer and the hosts. nearby, unless it is empty, is a further contact.
 */
int membership_charter_introduce(const struct membership_charter *c, struct mk_network *n,
                                 struct mk_str nearby, struct mk_fault *reterr);

#endif
