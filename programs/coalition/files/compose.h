/* compose.h - the part of `compose` that says who runs a component, and who may write to it. An int
 * is a status, after a complaint. */
#ifndef PROGRAMS_COMPOSE_H
#define PROGRAMS_COMPOSE_H

#include "program.h"

#define COMPOSE_ADMITS_MAX 64u

struct compose_hosts {
    const char *words[MK_ROSTER_MAX]; /* of --hosts */
    unsigned n_words;
    const char *admits[COMPOSE_ADMITS_MAX]; /* of --admit */
    unsigned n_admits;
    const char *quorum;              /* of --quorum; may be NULL */
    const char *map;                 /* of --admit-map, which implies --listed; may be NULL */
    bool listed, readers, is_public; /* --listed, --readers and --public, until they are settled */
    struct coa_notes stated; /* only the trust and the choices of the file that is completed */

    struct coa_contact v[MK_ROSTER_MAX];
    size_t n;
    struct coa_contacts relays;
    struct mk_buf writers; /* struct mk_peer, each once */
    bool open;             /* `--admit all` */
    struct mk_arena *arena;
};

/** Reads the words and admits, and settles who reads and writes. */
[[nodiscard]] int compose_hosts_read(struct compose_hosts *h, bool for_modules);
void compose_hosts_admit(struct compose_hosts *h, const struct mk_peer *writer);
/** The values of `committee` and `acl`, as TOML; lent from the arena. */
const char *compose_hosts_committee(const struct compose_hosts *h);
const char *compose_hosts_acl(const struct compose_hosts *h);
/** Appends a module's lines about its trust, and about what is public. */
void compose_hosts_put_choices(const struct compose_hosts *h, struct mk_buf *out);
/** Sets `acl` and `public` in an organism file. */
int compose_hosts_put_access(const struct compose_hosts *h, struct mk_buf *io_text);
/** Says what these hosts tolerate, and who reads and writes, in the file that was written. */
void compose_hosts_explain(const struct compose_hosts *h, const struct coa_coalition_file *written);
/** Makes the hosts' relays and `stated` the file's `peers`, if there are relays. */
int compose_hosts_put_routes(const struct compose_hosts *h, struct mk_buf *io_text,
                             struct coa_contacts stated);
/** Sets `committee`, and the trust that it has from its founding, in an organism file. */
int compose_hosts_apply(const struct compose_hosts *h, struct mk_buf *io_text);

#endif
