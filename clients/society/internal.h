/* internal.h - what the files of clients/society share. Functions of a coa_tool return an exit
 * status. */
#ifndef SOCIETY_INTERNAL_H
#define SOCIETY_INTERNAL_H

#include "change.h"
#include "contacts.h"
#include "gateway/data/folder.h"
#include "duty.h"
#include "hosts.h"
#include "invitation.h"
#include "keep.h"
#include "renewals.h"
#include "society.h"
#include "view.h"

#include <internal/status_reporter.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#define SOCIETY_NAMES "names" /* the role that guests only read */
#define SOCIETY_WRITE_MS 3000u
#define SOCIETY_SETTINGS "tickets.toml"

/** The arguments of "%.*s". */
#define SOCIETY_STR(s) (int)(s).n, (s).p

/* --- commands --------------------------------------------------------------------------------- */

int society_new(struct coa_tool *t);
int society_check_start(struct coa_tool *t);
int society_invite(struct coa_tool *t);
int society_add_host(struct coa_tool *t);
int society_host(struct coa_tool *t);
int society_members(struct coa_tool *t);
int society_remove(struct coa_tool *t);
int society_remove_host(struct coa_tool *t);
int society_join(struct coa_tool *t);
int society_leave(struct coa_tool *t);

/* --- what commands share (service.c) ---------------------------------------------------------- */

uint64_t society_now_s(struct mk_env *loop);
/** Reads a member's folder. End with membership_done(), also after a failure. */
[[nodiscard]] int society_read(struct coa_tool *t, struct membership *ret, const char *folder);
/** The same for a command that writes there, so it refuses another user's folder. */
int society_open(struct coa_tool *t, struct membership *ret, const char *folder);
/** Did `society new` make the folder? */
bool society_is_founder(struct coa_tool *t, const char *folder);
/** A word that must be a valid name. */
int society_name(struct coa_tool *t, struct mk_str *ret, const char *word);
/** Where members dial, for display; lent from c and a. */
const char *society_addresses(const struct membership_charter *c, struct mk_arena *a);
/** --timeout. */
int society_timeout(struct coa_tool *t, uint32_t *ret_ms);

/* --- a host in the background (background.c) -------------------------------------------------- */

int society_start(struct coa_tool *t);
int society_stop(struct coa_tool *t);

/* --- a host's folder (found.c) ---------------------------------------------------------------- */

/** What invitations propose by default. */
extern const char society_mandate[];

struct society_place {
    const char *at, *listen; /* see place.h */
    struct society_peers via;
    const char *store_key; /* a file in the host's directory; NULL: the store is not encrypted */
};
/** Of "host:port". */
bool society_is_loopback(const char *address);
/** Does a node hold the lock of that directory now? */
bool society_is_running(struct coa_tool *t, const char *dir);
/** Gives a loop on a host's `state`, with the store key of its node.toml. ret_is_encrypted may be
 * NULL. */
[[nodiscard]] int society_open_store(struct coa_tool *t, struct mk_env **ret,
                                     bool *ret_is_encrypted, const char *dir,
                                     struct mk_fault *reterr);
/** Adds the relays of --via. */
int society_relays(struct coa_tool *t, struct society_peers *ret);
/** Lines that say how the host is reached, and what its owner must do for that; lent from a. */
const char *society_place_text(const struct society_place *p, const struct mk_peer *host,
                               struct mk_arena *a);
/** Of --at, --listen and --via. */
int society_place(struct coa_tool *t, struct society_place *ret);
/** The contact at which the machine itself reaches a node; lent from a. */
struct mk_str society_nearby(const struct mk_peer *peer, const char *listen, struct mk_arena *a);
[[nodiscard]] int society_write_node_file(struct coa_tool *t, const struct membership *m,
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

/* --- hosts (members.c, votes.c) --------------------------------------------------------------- */

json_t *society_host_row(const struct membership_host *h);
/** The error for a name that the list lacks. for_host says what to do if it is a host's. */
int society_not_found(struct coa_tool *t, const struct membership_list *l, struct mk_str name,
                      bool host, const char *for_host);
/** Agrees that a host gets, or loses, its seat. */
int society_agree(struct coa_tool *t, const struct membership *m, struct mk_str name, bool seat);

/* --- the running node (node.c, registrar.c, evict.c, seats.c, names.c) ------------------------ */

/** The versions at which the map `names` last matched the member list. */
struct society_names {
    uint64_t map, list;
    uint64_t due_ns; /* when a follower corrects it; 0: it matches */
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
    struct mk_fault troubles[10];
    struct society_keeper keeper;
    struct mk_status_reporter reporter;
    struct mk_id told; /* the hash of the last motions that the owner was told of */

    struct society_view view;
    struct society_announcer announcer;
    struct society_renewals renewals;
    struct mk_registrar registrar;
    struct mk_issuer_signer *applications; /* takes them where the node is no signer */

    struct society_settings settings; /* the founder's */
    struct society_duty duties[SOCIETY_ROLES];
    struct society_names names;
    uint64_t unrefused_ns;     /* when no roster change was last refused */
    struct society_gone *gone; /* replaced whenever the loop runs */
    size_t n_gone;
};

/** A line for the person who started the node. */
void society_tell(struct society_node *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/** Takes the keys whose membership is over, all of them each time. */
void society_evict_note(struct society_node *s, const struct mk_peer *peers, size_t n);
/** A key is a member again, maybe for less time than lies between two notes. */
void society_evict_forget(struct society_node *s, const struct mk_peer *peer);
/** Ends their claims and file reservations. It blocks. */
int society_evict_work(struct society_node *s, struct mk_fault *reterr);

int society_registrar_decide(struct mk_registrar *r, struct mk_grant *ret,
                             const struct mk_peer *applicant, struct mk_bytes application,
                             struct mk_arena *arena, struct mk_fault *reterr);

/** Takes one step towards the rosters that the member list calls for. */
int society_rosters_work(struct society_node *s, struct mk_fault *reterr);
/** Tells the committees who copies their logs, and whether the operator's key still counts. */
void society_rosters_configure(struct society_node *s);
/** Corrects the map `names`. It blocks. */
int society_names_work(struct society_node *s, struct mk_fault *reterr);
/** Updates the public files. */
int society_seats_work(struct society_node *s, struct mk_fault *reterr);

#endif
