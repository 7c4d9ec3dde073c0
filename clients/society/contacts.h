/* contacts.h - how a host's addresses and relays get to the members.
 *
 *     node.toml -> the host's record (announce.c) -> the public files (seats.c) -> each renewal
 *
 * So `society address` (address.c) and an editor have the same effect. A contact is only a hint,
 * since every link proves its key. */
#ifndef SOCIETY_CONTACTS_H
#define SOCIETY_CONTACTS_H

#include "records.h"
#include "routes.h"

#include <coalition/service.h>

#define SOCIETY_RELAYS_MAX COA_RELAYS_MAX
#define SOCIETY_CONTACTS_MAX 64u

/** Distinct and valid contacts, whose texts are borrowed. */
struct society_peers {
    struct coa_contact v[SOCIETY_CONTACTS_MAX];
    size_t n;
};
/** Ignores a contact that is invalid, present or one too many. */
void society_peers_add(struct society_peers *p, struct mk_str contact);
/** Appends the line `peers = [...]`. */
void society_peers_put(struct mk_buf *out, const struct society_peers *p);

/** A copy of a TOML file whose keys before its first table lack those that begin with `drop`, and
 * end with `lines` (taken) instead. */
struct mk_str society_edit(struct mk_str text, const char *drop, struct mk_buf *lines,
                           struct mk_arena *a);
/** A copy of the charter's files with these peers. The founder gets the first of its contacts among
 * them, in `committee`, which is where members find the founder. */
struct membership_file *society_files_with(const struct membership_charter *c,
                                           const struct society_peers *p, struct mk_arena *a);
void society_files_set_founder(struct membership_file *files, size_t n, struct mk_str contact,
                               struct mk_arena *a);
/** Replaces *io by a charter that has these contacts before its own. MK_EINVALID. */
int society_learn_contacts(struct membership_charter **io, struct coa_contacts more,
                           struct mk_fault *reterr);

/** What a node file announces: `routes` has the host's own contacts, then its relays. The address
 * is empty if the file has none that others can dial. Lent from a. */
struct membership_move society_move_of(const struct coa_node_file *f, const struct mk_peer *self,
                                       struct mk_arena *a);

struct society_announcer {
    struct mk_id file; /* the hash of node.toml as it was last read */
    struct membership_move move;
    bool behind; /* the host's record differs from that */
    uint64_t retry_ns;
    struct membership_call call;
    struct mk_arena arena;
};
struct society_node;
/** Call it once a second. It does not block. */
void society_announce(struct society_node *s);
void society_announcer_done(struct society_announcer *x);

#define SOCIETY_ADDRESS_LINE_TABLE(F, S) \
    F(S, mk_peer, host)                  \
    F(S, membership_addresses, contacts) \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(society_address_line, SOCIETY_ADDRESS_LINE_TABLE)

int society_address(struct coa_tool *t);
/** Tells an agent where a host on its own machine listens now. Returns an exit status. */
int society_follow_own_host(struct coa_tool *t, const char *agent, const char *host);
/** The line that it prints for a host's directory; lent from t. NULL if that has no address. */
const char *society_address_text(struct coa_tool *t, const char *folder);

/** The first of these hosts for which the files have no address; NULL if there is none. */
const struct membership_host *society_unknown_host(const struct membership_charter *c,
                                                   const struct membership_hosts *hosts);

#endif
