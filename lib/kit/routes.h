/* routes.h - the `peers` of a file that is given out: whom a client or a new host dials first.
 *
 * A relay is a contact without a name there, so every release uses it. No id covers the list, and a
 * wrong entry does no harm, because each link proves its key. */
#ifndef KIT_ROUTES_H
#define KIT_ROUTES_H

#include <coalition/file.h>

#define COA_RELAYS_MAX 4u /* of one host */

/** Begins a relay's line in a host's contact. */
#define COA_VIA_LINE "# via "

struct mk_peer_status;

struct coa_routes {
    struct coa_contacts hosts;
    struct coa_contacts relays;  /* that the hosts use now */
    struct coa_contacts others;  /* of the earlier file, such as replicas */
    struct coa_contacts dropped; /* former relays, which are left out of `others` */
};

/** Each address once. The relays come first, since a client keeps only so many first contacts. Lent
 * from a and r. */
struct coa_contacts coa_routes_list(const struct coa_routes *r, struct mk_arena *a);
/** Makes that list the `peers` of a coalition's or organism's file, or of a handshake. An empty
 * list changes nothing. Errors are those of coa_amend_peers(). */
int coa_routes_put(struct mk_buf *io_text, const struct coa_routes *r, struct mk_fault *reterr);

/** Appends a relay's contact without its name, unless *io has that address; copied into a.
 * MK_EMALFORMED, also if it has no address that can be dialed. */
int coa_relays_add(struct coa_contacts *io, struct mk_str contact, struct mk_arena *a,
                   struct mk_fault *reterr);
/** The same for a value of --via, where "none" adds nothing. MK_EINVALID with advice. */
int coa_relays_add_option(struct coa_contacts *io, const char *word, struct mk_arena *a,
                          struct mk_fault *reterr);
/** Adds the relays that a host reports, at most COA_RELAYS_MAX. host may be NULL. */
void coa_relays_hear(struct coa_contacts *io, const struct mk_peer_status *host,
                     struct mk_arena *a);

/** Is it the contact of a host that only relays lead to? */
bool coa_contact_is_relayed(const struct coa_contact *c);
/** Its address without the peer id; terminated. */
const char *coa_contact_place(const struct coa_contact *c);

#endif
