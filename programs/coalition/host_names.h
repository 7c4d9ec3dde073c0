/* host_names.h - the names of hosts, for what a command prints and a node logs.
 *
 * They come only from the files that the user has named, and from the node's own directory. What a
 * peer says about itself is never learned. */
#ifndef PROGRAMS_HOST_NAMES_H
#define PROGRAMS_HOST_NAMES_H

#include <coalition/file.h>
#include <internal/contacts.h>

/** Copies the contacts. Those that were learned earlier take precedence. */
void host_names_learn(struct coa_contacts contacts);
void host_names_forget(void);

/** The name of the peer whose id in hex begins the text, such as an address; terminated, and lent
 * until the next learning. NULL: it has none. */
const char *host_name_of(const char *text);
/** The host of that name; lent likewise. NULL: there is none. */
const struct coa_contact *host_named(const char *name);

/** Appends the text, with "NAME (DIGITS)" for each named host that it mentions by the first 16
 * digits of its peer id, as the library's messages do. Doing so again changes nothing. */
void host_names_put(struct mk_buf *out, const char *text);
/** printf() through host_names_put(). */
void print_named(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
