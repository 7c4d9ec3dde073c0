/* referents.h - a module's view of the members that its coalition refers to: which deployment each
 * runs, and whether it has retired.
 *
 * A member need not know who refers to it, so the module goes and looks. A deployment counts by the
 * operator's signed record, and a retirement by the certified marker. Members are only asked
 * whether there is one, so nobody's streams are followed while they run. */
#ifndef KIT_REFERENTS_H
#define KIT_REFERENTS_H

#include <coalition/members.h>
#include <mosaik/node.h>

#define COA_REFERENTS_MAX 1024u /* committees that are looked at; organisms come first */

/** What is known of one organism. */
struct coa_sighting {
    struct mk_id member;               /* the coalition's member: itself, or its lattice */
    struct mk_component_ref component; /* with deployment and content_hash, once they are known */
    struct mk_opt_id first_content;    /* by the file, or else by a Deployment of version 1 */
    uint64_t version;                  /* of the Deployment; 0: the file's own */
    struct mk_opt_peer signer;         /* of that Deployment, whose versions count by themselves */
    struct mk_opt_peer named; /* the operator by a quorum of its hosts, under majority trust */
    bool is_appointed;        /* no known hand-over leads to that key */
    bool retired;
    struct mk_retirement_marker marker;
    struct mk_evidence_pointer pointer; /* to the marker */
};

struct coa_referents;

/** Given; independent of f. */
struct coa_referents *coa_referents_new(const struct coa_coalition_file *f);
/** Begins to look, and calls looked(arg) after each round, about every two seconds, until
 * h has retired. */
void coa_referents_start(struct coa_referents *r, struct mk_host *h, void (*looked)(void *arg),
                         void *arg);
/** The i-th; lent until the loop is entered again. NULL past the last. */
const struct coa_sighting *coa_referents_at(const struct coa_referents *r, size_t i);
void coa_referents_free(struct coa_referents *r); /* NULL is fine */

/** Has it retired, and not in favour of another deployment of itself? */
bool coa_sighting_has_ended(const struct coa_sighting *s);

#endif
