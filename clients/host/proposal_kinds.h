/* proposal_kinds.h - what a node does with each kind of proposal (internal/proposals.h).
 * The table is in proposal_kinds.c. What an owner is shown is in the program's proposal_texts.h. */
#ifndef HOST_PROPOSAL_KINDS_H
#define HOST_PROPOSAL_KINDS_H

#include "host/present.h"

#include <internal/json.h>
#include <internal/proposals.h>

struct host_additions;
struct mk_peer_status;
struct program_node;
struct upgrade_members;

/** The node's files, as they were last read. All zero is valid. */
struct proposal_files {
    struct present present;
    uint64_t read_ns; /* 0: they must be read again */
};

/** The node on which a proposal is examined; all borrowed. */
struct proposal_site {
    struct host_io *io;
    const char *config; /* the path of its node file */
    const struct mk_peer *self;
    struct mk_env *loop;
    struct mk_node *node;           /* NULL in `host agree` */
    struct mk_proposals *proposals; /* likewise */
    struct proposal_files *files;
    struct upgrade_members *upgrades; /* NULL in `host agree` */
    struct mk_peer_status *status;    /* the node's, in `host agree`; otherwise NULL */
    struct host_additions *additions; /* likewise; describe() fills it */
    struct program_node *program;     /* NULL in `host agree` */
};
/** The name of a committee. NULL: the node does not run it, or a rotation has retired it. */
const char *proposal_site_label(const struct proposal_site *s, const struct mk_id *deployment);
/** Appends the names of h's committees. */
void proposal_site_put_committees(const struct proposal_site *s, struct mk_buf *out,
                                  const struct mk_proposal_header *h);
/** The successor with the same hosts, once a rotation has retired that committee; else NULL. */
const struct mk_id *proposal_site_successor(const struct proposal_site *s, const struct mk_id *old,
                                            struct mk_arena *a);
/** Ends a proposal whose roster changes are all made, once each committee can certify a write.
 * Until then it is MK_PROPOSAL_UNCERTIFIED, or MK_PROPOSAL_STALLED with the remedy as its note.
 * awaited: what else it waits for, or NULL. */
void proposal_site_finish(const struct proposal_site *s, const struct mk_proposal_view *v,
                          const char *awaited);
/** What the node's files said at most a few seconds ago; lent until the loop runs. */
const struct present *proposal_site_present(const struct proposal_site *s);
/** MK_ESTALE if h names an epoch that the node has not reached. Consent to such a proposal could
 * undo the changes of hosts that come before that epoch. */
[[nodiscard]] int proposal_site_check_epochs(const struct proposal_site *s,
                                             const struct mk_proposal_header *h,
                                             struct mk_fault *reterr);
/** A host's name, or else the start of its key; lent from a. */
const char *proposal_site_name(const struct proposal_site *s, const struct mk_peer *peer,
                               struct mk_arena *a);

struct proposal_kind {
    const char *name;
    bool from_strangers; /* anybody may propose it */
    /** In the node, when a proposal arrives: appends one line, or refuses it. */
    int (*summarise)(const struct proposal_site *s, struct mk_buf *out,
                     const struct mk_proposal_header *h, struct mk_fault *reterr);
    /** Then, for a refusal that depends on who has agreed. May be NULL. */
    int (*check)(const struct proposal_site *s, const struct mk_proposal_record *r,
                 struct mk_fault *reterr);
    /** In the node, at least every two seconds until the proposal ends, whether or not the owner
     * has agreed: see mk_proposal_agreed_by(). It must not run the loop. */
    void (*work)(const struct proposal_site *s, const struct mk_proposal_view *v);
    /** The same, afterwards, for work that may run the loop. May be NULL. */
    void (*work_slowly)(const struct proposal_site *s, const struct mk_proposal_view *v);
    /** Likewise for one that has ended without being done, until it expires. May be NULL. */
    void (*clean_up)(const struct proposal_site *s, const struct mk_proposal_view *v);
};

/** NULL: this program does not know it. */
const struct proposal_kind *proposal_kind_of(struct mk_str name);

#endif
