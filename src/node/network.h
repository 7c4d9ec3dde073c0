/* network.h - what the files of src/node share: the network handle, its bonds, and
 * what hangs on a bond. */
#ifndef NODE_NETWORK_H
#define NODE_NETWORK_H

#include "base/assert.h"
#include "base/signal.h"
#include "collections/hosts.h"
#include "discovery/discovery.h"
#include "env/env.h"
#include "node/clock.h"
#include "reader/client.h"
#include "net/net.h"
#include "streams/streams.h"
#include "witness/witness.h"
#include <mosaik/issuers.h>
#include <mosaik/network.h>
#include <mosaik/reference.h>

#define MK_HOST_PORT_MAX 256u /* bytes of "host:port" */
#define MK_WARRANT_LEN 128u   /* status/asker.c */
#define MK_BOND_SAID_MAX 8u   /* remembered lines about members */

struct mk_network {
    struct mk_env *env;
    struct mk_key key;
    struct mk_id universe;
    struct mk_net *net;
    struct mk_strangers_net *strangers; /* client/strangers.c; NULL until it is needed */
    struct mk_discovery *discovery;
    struct mk_issuer_book *issuers;
    uint64_t lists_seen; /* of the book's changes: kept, and the streams were judged by them */
    int lists_error;     /* of the last attempt to store them */
    struct mk_timer lists_retry;
    struct mk_discovery_sync *list_syncs; /* after a roster came late; may be NULL */
    struct mk_wallet wallet;              /* our tickets */
    struct mk_arena arena;                /* of the tickets */
    struct mk_list bonds;
    struct mk_address_book *addresses; /* client/addresses.c; NULL until it is needed */
    struct mk_fault roster_warning;    /* mk_network_roster_warning() */
    struct mk_deployment_acks *acks;   /* consistency.c */
    struct mk_list capped;             /* of struct mk_capped (caps.h) */
    struct mk_streams streams;
    struct mk_id *surfaces, *deployments; /* what the node's hosts offer */
    size_t n_surfaces, n_deployments;
    struct mk_witness *witness; /* NULL: none */
    struct mk_witness_watch evidence;
    struct mk_net_watch links;
    struct mk_discovery_watch records;
    uint64_t tags_seen;             /* mk_discovery_tags_seq() by which streams were judged */
    struct mk_standings *standings; /* standing.c */
    struct mk_signal signal;        /* what is known of others changed */
    struct mk_service status;       /* protocol "status"; served if we listen */
    /** The status that this peer gets; NULL: what mk_network_json() says. */
    struct json_t *(*tell)(void *arg, const struct mk_peer *asker);
    struct mk_service renewals; /* protocol "tickets" (renew.c) */
    struct mk_list renewed;     /* peers that renewed within the last second */
    struct mk_timer renewing;
    /** A peer shows other tickets; NULL: no components here. */
    void (*retake)(void *arg, const struct mk_link *from, const struct mk_wire_tickets *tickets);
    void (*probe)(void *arg, struct mk_bytes stable_ids); /* NULL: it runs no component */
    void *tell_arg;                                       /* of all three */
    bool (*interrupted)(void *arg);                       /* mk_network_on_wait() */
    void *interrupted_arg;
    bool lists_origins; /* of mk_network_allow_origins() */
    bool has_warrant;   /* of mk_network_ask_as() */
    uint8_t warrant[MK_WARRANT_LEN];
};

/** An object on a bond that must be notified when the bond moves to a deployment. */
struct mk_bond_part {
    /** The bond has a (new) deployment: open or open again. */
    void (*rebind)(struct mk_bond_part *p);
    /** The bond closes or failed: end, and let go of the bond. */
    void (*end)(struct mk_bond_part *p, int status, const struct mk_fault *fault);
    /** mk_bond_trace() has its answer. May be NULL. */
    void (*traced)(struct mk_bond_part *p);
    /** A successor has the state, and the bond will not move there. May be NULL. */
    void (*outdated)(struct mk_bond_part *p, const struct mk_id *successor);
    struct mk_list node;
    bool follows_state; /* it can go on in a successor that keeps the state (client/carried.h) */
    bool is_lease;      /* it ends in any other */
    bool is_copy;       /* it can start again at any time, and does when its data may be false */
};

/** Whether members run the bond's deployment (probe.c). */
struct mk_bond_probe {
    bool asking, known; /* known: one runs it, or nobody can tell */
    bool elsewhere;     /* all that are linked run another */
    size_t next;        /* of the roster's peers */
    size_t n_asked, n_silent;
    struct mk_peer peer;
    struct mk_conv *greeting, *behind;
    unsigned close;
    struct mk_fault why;
    struct mk_timer again;
};

/** The trust that a stable id is known to have reached, and in which deployment. */
struct mk_bond_floor {
    struct mk_id deployment;
    uint8_t rule;
};

struct mk_bond {
    struct mk_bond_floor floor;
    struct mk_network *network;
    struct mk_list node; /* of network->bonds */
    struct mk_reference reference;
    struct mk_arena arena;             /* of reference */
    struct mk_peer operator_;          /* the reference's, or the key that it has passed to */
    struct mk_signature newest_record; /* of which the watchers were told */
    bool superseded;                   /* `version` is a former operator's */

    enum mk_bond_state state;
    int error;
    struct mk_fault why;

    bool bound; /* component below is valid */
    uint64_t version;
    struct mk_id content_hash;
    struct mk_component component;
    struct mk_arena deployed; /* of component */
    struct mk_reader_memory *memory;
    struct mk_client *client;
    struct mk_client_report report;
    uint64_t stored_ns;                    /* when memory was last written to disk */
    struct mk_peer members[MK_ROSTER_MAX]; /* of the newest roster */
    size_t n_members;
    uint64_t epoch; /* of the newest roster that was looked at; 0: none */

    struct mk_reader_hosts hosts; /* the reference's, or later ones */
    uint64_t retractions;         /* of the memory, when the parts were last told */
    uint64_t stored_epoch;        /* up to which the user's store has the chain (rosters.c) */
    uint64_t recalled_ns;         /* when that store was last read */
    struct mk_id origin;          /* selects the reference's part of that store */
    bool recalled;                /* it had a later roster */
    unsigned dropped_rosters;     /* how often its user has deleted what was recalled */
    bool contradicted;            /* a member has shown an earlier epoch, or another history */

    struct mk_estimate time; /* of its committee */
    uint64_t records_due_ns; /* mk_bond_wait() expects Deployments until then; 0: not yet */
    struct mk_bond_probe probe;
    struct mk_succession *succession;    /* while it is bound */
    struct mk_bond_carried *carried;     /* client/carried.c; NULL until it is needed */
    struct mk_stranger *strangers;       /* client/strangers.c; likewise */
    struct mk_bond_ancestors *ancestors; /* client/ancestors.c; likewise */
    struct mk_bond_ended *ended;         /* client/ended.c; likewise */
    bool omits_ancestry;

    struct mk_list parts;
    struct mk_bond_watch *watches;
    struct mk_signal signal;
    struct mk_task tell;              /* watchers, at the end of the turn */
    char said[MK_BOND_SAID_MAX][320]; /* newest first */
    struct mk_cause_tag said_cause;   /* of the newest */
    bool said_link_ended; /* the newest tells no more than that, so later dials know better */
};

/** What our entry offers: this (copied), and the surfaces of the producers that are open. */
void mk_network_offer(struct mk_network *n, const struct mk_id *surfaces, size_t n_surfaces,
                      const struct mk_id *deployments, size_t n_deployments);

/** The newest roster that a bound bond knows; lent while it stays on its deployment. */
const struct mk_roster *mk_bond_newest_roster(const struct mk_bond *b);
/** Closes *io, which may be NULL, and follows the surface on the present deployment instead.
 * from says only where to begin. */
int mk_bond_follow(struct mk_bond *b, struct mk_follow **io, const struct mk_surface_spec *spec,
                   struct mk_follow_options from, const struct mk_follow_cbs *cbs, void *owner);
/** The search for later rosters (succession.c); it lives as long as the bond's memory. */
void mk_succession_open(struct mk_bond *b);
void mk_succession_close(struct mk_bond *b);
void mk_succession_advance(struct mk_bond *b); /* links or entries changed */
void mk_succession_doubt(struct mk_bond *b);   /* the linked members may be former ones */
/** The members of its newest roster that are linked now. */
unsigned mk_bond_linked(const struct mk_bond *b);
/** Links to those that surfaces are read through. */
unsigned mk_bond_through_linked(const struct mk_bond *b);
/** Looks again at files, Deployments and links; moves the state. */
void mk_bond_advance(struct mk_bond *b);
void mk_bond_end_all(struct mk_network *n);
/** Lent until mk_network_acks_end(), which follows the end of the bonds. */
struct mk_acks *mk_network_acks(struct mk_network *n, const struct mk_id *deployment);
void mk_network_acks_end(struct mk_network *n);
/** What a member said, for people; the newest is shown while the bond is not ready. */
void mk_bond_note(struct mk_bond *b, const struct mk_peer *peer, unsigned close,
                  const struct mk_fault *why);
/** Why no member serves a reader: as mk_bond_fault(), or else what a member said last, if any. */
void mk_bond_why_unserved(const struct mk_bond *b, struct mk_fault *ret);
/** Asks the linked members whether they run the deployment, if that is not under way. */
void mk_bond_probe_begin(struct mk_bond *b);
void mk_bond_probe_init(struct mk_bond *b);
/** Nothing is known any more, and nobody is asked. */
void mk_bond_probe_end(struct mk_bond *b);
const char *mk_bond_state_name(enum mk_bond_state s);
/** The name of what refuses a subscription, for MK_BY_...; NULL for a clause's index. */
const char *mk_refused_by(int clause);
/** Serves the protocol "status": opening a conversation is the question, one message the answer.
 * The opening may list the stable ids of components that should begin a probe. */
int mk_network_status_serve(struct mk_network *n);
struct mk_status_answer;
/** Opens a conversation with each of the peers, whose opening is the question and whose first
 * message is the answer; blocks until the one deadline. answers are written anew. */
void mk_network_ask(struct mk_network *n, const char *proto, struct mk_bytes first,
                    const struct mk_peer *peers, struct mk_status_answer *answers, size_t n_answers,
                    uint32_t timeout_ms);
/** A certificate was accepted by the bond's memory: note its time, and keep it (memory.c). */
void mk_bond_remember(struct mk_bond *b, bool now);
/** Links are wanted to the members of the newest roster that the memory knows. */
void mk_bond_follow_roster(struct mk_bond *b);
/** The memory of a deployment from disk, or NULL. */
struct mk_reader_memory *mk_bond_recall(struct mk_env *e, const struct mk_id *deployment);
/** The user's store of roster changes (rosters.c). Both do nothing on a loop with a directory. */
void mk_bond_recall_rosters(struct mk_bond *b);
void mk_bond_store_rosters(struct mk_bond *b);
/** Returns to the first roster if the stored chain is gone, and no later roster has served data. */
void mk_bond_drop_deleted_rosters(struct mk_bond *b);
/** Sets the network's roster_warning if another folder's chain goes beyond the bond's. */
void mk_bond_compare_rosters(struct mk_bond *b);
/** The highest Deployment version ever used for a stable id, durably. */
struct mk_bond_floor mk_bond_recall_floor(struct mk_env *e, const struct mk_id *stable_id);
void mk_bond_remember_floor(struct mk_env *e, const struct mk_id *stable_id,
                            const struct mk_bond_floor *floor);
/** For a reference that names no roster under a trust: does d continue the rosters that the bond
 * has verified under one? If not, b->why says so. If d names another roster for the same
 * deployment, *io_first becomes the verified one, lent from a. */
bool mk_bond_record_descends(struct mk_bond *b, const struct mk_roster **io_first,
                             const struct mk_deployment *d, const struct mk_trust *trust,
                             struct mk_arena *a);
/** The last key that the reference's operator is known to have passed to, or else that one. */
struct mk_peer mk_bond_recall_operator(struct mk_env *e, const struct mk_reference *r);
void mk_bond_remember_operator(struct mk_env *e, const struct mk_reference *r,
                               const struct mk_peer *present);
/** The highest that was used of the bond's present operator. */
uint64_t mk_bond_recall_version(const struct mk_bond *b);
void mk_bond_remember_version(const struct mk_bond *b);

/** Copies the tickets; the caller updates the streams and the entry. */
void mk_network_keep_tickets(struct mk_network *n, const struct mk_bytes *tickets,
                             size_t n_tickets);
int mk_network_renewals_serve(struct mk_network *n);
void mk_network_renewals_end(struct mk_network *n);
void mk_network_renewals_link_down(struct mk_network *n, const struct mk_peer *peer);
/** Keeps new revocation lists and judges by them; reads those of an earlier run (revocations.c). */
void mk_network_lists_changed(struct mk_network *n);
void mk_network_lists_recall(struct mk_network *n);
void mk_network_lists_end(struct mk_network *n);
/** 0, or why the newest lists are not on disk. */
int mk_network_lists_stored(const struct mk_network *n, struct mk_fault *reterr);

struct mk_standings *mk_standings_new(void);
struct mk_standing *mk_standings_standing(struct mk_standings *s);
/** Closes the bonds: before those of the network end. */
void mk_standings_free(struct mk_standings *s);

/* Blocking helpers: run the loop until done or the deadline. */
struct mk_wait {
    bool done;
    int status;
    struct mk_fault fault;
};
bool mk_wait_done(void *wait); /* for mk_loop_run_until() */

#endif
