/* host_relays.h - the relays that a host's owner has named with --via.
 *
 * `host init` runs before there is a node file, so the directory has a list of its own, from which
 * each new node file gets them. An int is a status, after a complaint. */
#ifndef PROGRAMS_HOST_RELAYS_H
#define PROGRAMS_HOST_RELAYS_H

#include "program.h"
#include "routes.h"

struct relay_words {
    const char *v[COA_RELAYS_MAX];
    unsigned n;
};

/* clang-format off */
#define HOST_OPTION_VIA(words, about) \
    {"via", 0, "RELAY", about ", as `coalition relay` prints it; up to four times", \
     .text = (words)->v, .count = &(words)->n, .max = COA_RELAYS_MAX, .yields = true}
/* clang-format on */

/** wrong_usage() for a word that is no relay's contact. Lent from a. */
struct coa_contacts host_relays_parse(const struct relay_words *w, struct mk_arena *a);
/** The directory's list. */
struct coa_contacts host_relays_load(const char *dir, struct mk_arena *a);
[[nodiscard]] int host_relays_save(const char *dir, struct coa_contacts relays, struct mk_arena *a);
/** Adds them to `peers` in the text of a node file. */
int host_relays_put(struct mk_buf *io, struct coa_contacts relays, struct mk_arena *a);
/** Those that the node of that file reports. */
struct coa_contacts host_relays_in_use(const char *config, struct mk_arena *a);
/** Edits the text of the node file `config`, and the lists beside it. */
int host_relays_change(struct mk_buf *io, const char *config, const struct relay_words *adds,
                       const struct relay_words *drops, struct mk_arena *a);
/** Tells on standard error how the relays come to carry the links of this host. */
void host_relays_advise(struct coa_contacts relays, const char *what_to_allow);

#endif
