/* contacts.h - lists of contacts, and the names that they give to hosts. Not installed.
 *
 * A name is a label for people. It is part of no id, and is never sent to the network. */
#ifndef INTERNAL_CONTACTS_H
#define INTERNAL_CONTACTS_H

#include <mosaik/error.h>
#include <mosaik/id.h>

struct coa_coalition_file; /* these three are in coalition/file.h */
struct coa_contact;
struct coa_contacts;

#define COA_HOST_NAME_MAX 32u

/** MK_EMALFORMED, with the rule, unless it is a valid name for a host. */
[[nodiscard]] int coa_host_name_check(struct mk_str name, struct mk_fault *reterr);
/** NAME=PEER@HOST:PORT, or the address alone if it has no name. Lent from a. */
const char *coa_contact_text(const struct coa_contact *c, struct mk_arena *a);

/** The first contact with that peer, or with that name; lent. NULL: there is none. */
const struct coa_contact *coa_contacts_find(struct coa_contacts list, const struct mk_peer *peer);
const struct coa_contact *coa_contacts_named(struct coa_contacts list, struct mk_str name);
/** MK_EMALFORMED if the list gives one name to two peers, or two names to one peer. *ret_index is
 * then the place of the second contact. */
[[nodiscard]] int coa_contacts_check(struct coa_contacts list, size_t *ret_index,
                                     struct mk_fault *reterr);
/** One contact for each peer of both lists, copied into a. Earlier contacts take precedence: a peer
 * keeps its first address, and its first name that no earlier peer has. */
struct coa_contacts coa_contacts_merge(struct coa_contacts first, struct coa_contacts then,
                                       struct mk_arena *a);
/** All contacts of a file and of its members' files, merged. `peers` come before any `committee`,
 * which states only a first roster. */
struct coa_contacts coa_file_contacts(const struct coa_coalition_file *f, struct mk_arena *a);

#endif
