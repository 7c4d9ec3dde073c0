/* internal.h - what the files of clients/society share. Functions of a coa_tool return an exit
 * status. */
#ifndef SOCIETY_INTERNAL_H
#define SOCIETY_INTERNAL_H

#include "change.h"
#include "door/data/folder.h"
#include "invitation.h"
#include "keep.h"
#include "society.h"
#include "view.h"

#include <mosaik/text.h>
#include <mosaik/world.h>

#define SOCIETY_NAMES "names" /* the role that guests only read */
#define SOCIETY_WRITE_MS 3000u
#define SOCIETY_SETTINGS "tickets.toml"

/** The arguments of "%.*s". */
#define SOCIETY_STR(s) (int)(s).n, (s).p

/* --- commands --------------------------------------------------------------------------------- */

int society_new(struct coa_tool *t);
int society_run(struct coa_tool *t);
int society_invite(struct coa_tool *t);
int society_add_host(struct coa_tool *t);
int society_host(struct coa_tool *t);
int society_members(struct coa_tool *t);
int society_remove(struct coa_tool *t);
int society_join(struct coa_tool *t);
int society_leave(struct coa_tool *t);

/* --- what commands share (service.c) ---------------------------------------------------------- */

uint64_t society_now_s(struct mk_env *loop);
/** Reads a member's folder. End with membership_done(), also after a failure. */
int society_read(struct coa_tool *t, struct membership *ret, const char *folder);
/** The same for a command that writes there, so it refuses another user's folder. */
int society_open(struct coa_tool *t, struct membership *ret, const char *folder);
/** Did `society new` make the folder? */
bool society_is_founder(struct coa_tool *t, const char *folder);
/** A word that must be a valid name. */
int society_name(struct coa_tool *t, struct mk_str *ret, const char *word);
/** --timeout. */
int society_timeout(struct coa_tool *t, uint32_t *ret_ms);

/* --- a host's folder (found.c) ---------------------------------------------------------------- */

/** What invitations propose by default. */
extern const char society_mandate[];

struct society_place {
    const char *at, *listen; /* "host:port" */
};
/** Of "host:port". */
bool society_is_loopback(const char *address);
/** Does a node hold the lock of that directory now? */
bool society_is_running(struct coa_tool *t, const char *dir);
/** Of --at and --listen. */
int society_place(struct coa_tool *t, struct society_place *ret);
/** The contact at which the machine itself reaches a node; lent from a. */
struct mk_str society_nearby(const struct mk_peer *peer, const char *listen, struct mk_arena *a);
int society_write_node_file(struct coa_tool *t, const struct membership *m,
                            const struct society_place *p, bool founder);

#define SOCIETY_SETTINGS_TABLE(F, S) F(S, coa_ms, ticket_life)
MK_STRUCT_DECLARE(society_settings, SOCIETY_SETTINGS_TABLE)
extern const struct coa_form society_settings_form;

/* --- inviting (invite.c) ---------------------------------------------------------------------- */

/** Records an invitation by --name, --days and the like, and writes it to path unless that is NULL.
 * *io has `name` and `host` set; it is lent from t and m. */
int society_offer(struct coa_tool *t, struct society_invitation *io, const struct membership *m,
                  const char *path);

/* --- removing (confirm.c) --------------------------------------------------------------------- */

/** Verifies the effect of a removal that is not in the log, and prints the outcome. */
int society_confirm_removal(struct coa_tool *t, const struct membership *m,
                            const struct membership_record *x, const struct membership_hosts *hosts,
                            enum society_outcome outcome);

/* --- consent (members.c, seats.c) ------------------------------------------------------------- */

/** On another host than the founder's: agrees that this host gets, or loses, its seat. */
int society_agree(struct coa_tool *t, const struct membership *m, struct mk_str name, bool seat);
/** The file whose presence says so; lent from a. */
const char *society_consent_path(struct mk_arena *a, const char *folder, const struct mk_peer *peer,
                                 bool seat);

/* --- the running node (node.c, registrar.c, evict.c, seats.c) --------------------------------- */

/** What the founder last heard from another host's node. */
struct society_heard {
    struct mk_peer peer;
    uint64_t at_ns;
    struct membership_consents consents;
    struct mk_arena arena;
};

/** A key whose membership is over. */
struct society_gone {
    struct mk_peer peer;
    unsigned evictions; /* since the node started */
    uint64_t due_ns;    /* of the next */
    struct mk_opt_peer heir;
};

struct society_node {
    struct society_node_options o;
    struct membership_renewer renewer; /* its m is read again whenever the loop runs */
    struct mk_timer timer;
    bool due, ready;
    struct mk_buf news;
    struct mk_fault troubles[5];
    struct society_keeper keeper;
    struct membership_proposals proposals;
    struct mk_arena seats_arena; /* of those, or of the renewer's consents */
    struct mk_id told;           /* the hash of the last proposals that the owner was told of */

    struct society_view view;
    struct mk_registrar registrar;
    struct mk_issuer_signer *applications; /* takes them where the node is no signer */

    /* The founder's. */
    struct society_settings settings;
    struct mk_id names; /* the hash of what was last written to the map */
    struct society_heard heard[MEMBERSHIP_HOSTS_MAX];
    struct society_gone *gone; /* likewise replaced whenever the loop runs */
    size_t n_gone;
};

/** A line for the person who started the node. */
void society_tell(struct society_node *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/** Opens a network under the operator's key, with a hint of this node. Wipe *ret_key after it is
 * closed, also after a failure. */
int society_operator_open(struct society_node *s, struct mk_network **ret, struct mk_key *ret_key,
                          struct mk_fault *reterr);

/** Runs work() on such a network, which has the operator's tickets. It blocks. */
int society_as_operator(struct society_node *s,
                        int (*work)(struct society_node *s, struct mk_network *net,
                                    struct mk_arena *a, struct mk_fault *reterr),
                        struct mk_fault *reterr);
/** Binds one of the society's roles. The network owns the bond, which borrows from a. */
int society_open_role(struct society_node *s, struct mk_bond **ret, struct mk_network *net,
                      const char *role, struct mk_arena *a, struct mk_fault *reterr);

/** Takes the keys whose membership is over, all of them each time. */
void society_evict_note(struct society_node *s, const struct mk_peer *peers, size_t n);
/** A key is a member again, maybe for less time than lies between two notes. */
void society_evict_forget(struct society_node *s, const struct mk_peer *peer);
/** The founder's: ends their claims and holds. It blocks. */
int society_evict_work(struct society_node *s, struct mk_fault *reterr);

int society_registrar_decide(struct mk_registrar *r, struct mk_grant *ret,
                             const struct mk_peer *applicant, struct mk_bytes application,
                             struct mk_arena *arena, struct mk_fault *reterr);

/** The founder's: takes one step towards the rosters that the records ask for. It blocks. */
int society_seats_work(struct society_node *s, struct mk_fault *reterr);
void society_seats_hear(struct society_node *s, const struct mk_peer *host,
                        const struct membership_consents *consents);
/** Another host's: signs those of the proposals to which its owner has agreed. */
void society_seats_sign(struct society_node *s, const struct membership_proposals *proposals);

#endif
