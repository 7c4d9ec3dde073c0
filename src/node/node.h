/* node.h - what node.c, host.c and status.c share: the node and its components. */
#ifndef NODE_NODE_H
#define NODE_NODE_H

#include "group/parts/parts.h"
#include "group/group.h"
#include "group/transport/replica.h"
#include "net/relay.h"
#include "node/network.h"
#include "state/table.h"
#include "store/store.h"
#include <internal/findings.h>
#include <internal/notice.h>
#include <mosaik/driver.h>
#include <mosaik/http.h>

#define MK_COMPONENTS_MAX 16384u
#define MK_HOST_WANTED_MAX (4u * MK_ROSTER_MAX)
#define MK_HOST_QUEUE_MAX 1024u /* commands of one driver that wait */

/** A host's own commands: one in flight, in order, retried under one number. */
struct mk_host_lane {
    struct mk_host *host;
    uint64_t session, number, answered_ns;
    struct mk_submit submit;
    struct mk_exec exec;  /* in its place on a replica */
    struct mk_list queue; /* struct queued_exec, host.c */
    unsigned queued;
    bool in_flight;
    struct mk_timer retry;
};

struct mk_host {
    struct mk_node *of;
    struct mk_list node; /* of of->hosts */
    struct mk_str label;
    struct mk_table_node by_label; /* in of->labels, while it is in of->hosts */
    struct mk_id stable_id, content_hash, deployment;
    struct mk_machine *machine; /* the group's */
    struct mk_driver *driver;
    struct mk_group *group;   /* NULL: it hosts a replica's driver, and is not of of->hosts */
    struct mk_mirror *mirror; /* NULL: it is a member's */
    size_t n_handovers;       /* that were given to discovery */
    bool ended;               /* see mk_node_note_ended() */
    struct mk_countdown *countdown;
    struct mk_page_citations *citations; /* NULL: none yet (page_commits.c) */
    struct mk_group_watch watch;
    struct mk_signal signal;
    struct mk_arena arena; /* label, roster */
    struct mk_roster roster;
    struct mk_roster logged; /* the newest in the log of a member that its owner has stopped */
    struct mk_bytes config;  /* of mk_node_describe(), in the arena */
    struct mk_peer *wanted;  /* members that we keep links to, up to MK_HOST_WANTED_MAX */
    size_t n_wanted;
    struct mk_net *inner; /* NULL: members speak where everybody does */
    struct inner_dial {
        struct mk_dial dial;
        bool is;
    } *dials;       /* on it, as wanted; NULL without */
    uint64_t epoch; /* seen last */
    enum mk_group_state state;

    /* While it has a driver (driver.c). */
    struct mk_list driven; /* of of->driven */
    const char *type, *const *signs;
    const char *page_type; /* of the page that its driver is making */
    const char *page_alias;
    bool gates_readers;
    struct mk_notes *notes;
    struct mk_witness_watch evidence;
    struct mk_task notice;
    struct mk_list quotes;
    unsigned n_quotes;
    mk_driver_health *health; /* NULL: it reports none */
    uint64_t health_since_ns;

    struct mk_host_lane commands;
    struct mk_host_lane approvals; /* of a module, which the driver's commands may wait for */
    struct mk_exec unawaited;      /* under way if it has a callback: hosted.c */
    bool closing;
    bool failed;                    /* the group has stopped, and the log says why */
    enum mk_group_state seen_state; /* what the log said last */
    uint64_t seen_term, refusals_logged, damages_logged, mended_logged;
    struct mk_skips_logged {
        uint64_t n_skips;
        uint64_t index; /* with the next two: the last doubt */
        uint32_t number, attempt;
        uint64_t undone; /* mk_group_undone() */
    } skips_logged;
    char estranged[MK_REASON_MAX]; /* what was logged of members of another version */
    uint64_t refused_ns;           /* when it last told of a refusal */
};

/** A component of another committee that is served to readers here (mirror.c). */
struct mk_mirror {
    struct mk_node *of;
    struct mk_list node; /* of of->mirrors */
    struct mk_bond_part part;
    struct mk_bond *bond;
    struct mk_replica *replica; /* NULL: not bound, or it could not open */
    struct mk_machine *machine; /* for its surfaces alone */
    struct mk_arena arena;      /* label, acl */
    struct mk_str label;
    struct mk_id stable_id, own_issuer;
    struct mk_acl_composition acl;
    struct mk_issuers *issuers;
    struct mk_host *host; /* of its driver; NULL: it has none */
    struct mk_slewed clock;
    bool tracing;          /* it serves nothing until it knows whether the state was kept */
    struct mk_fault ended; /* why its deployment gets no more commits; empty: it may */
};

struct mk_node {
    struct mk_env *env;
    struct mk_id program; /* with `restarts`: see mk_restart_claim */
    bool restarts;
    struct mk_network *network;
    struct mk_store *store;
    struct mk_list hosts;
    struct mk_table labels; /* the hosts again: each line of the log asks if its label is unique */
    struct mk_list mirrors;
    struct mk_list driven;   /* hosts with a driver, of members and of replicas */
    bool offered;            /* the first components have been added */
    struct mk_service trace; /* protocol "trace" */
    struct mk_service operate;
    bool http_is_loopback;
    struct mk_service describe; /* protocol "config" */
    struct mk_service carried;  /* host/carry.c */
    struct mk_history *past;    /* host/history.c */
    struct mk_keeper *keeper;   /* journal/keeper.c; NULL: it keeps no journal */
    bool has_successors;        /* a member has inherited its state */
    struct mk_store_wait purge; /* host/freed.c */
    struct mk_relaying *relaying;
    struct mk_signature_pool *signatures;
    struct mk_proposals *proposals;      /* NULL unless the program has opened them */
    struct mk_status_reporter *reporter; /* may be NULL */
    struct mk_code_reporter *code;       /* NULL: the program reports no code */
    struct mk_buf unstarted;             /* struct mk_unstarted */
    struct mk_service status_of;         /* status/forward.c */
    struct mk_list forwards;             /* its open questions */
    struct mk_task offer; /* our entry names all that is here, at the end of the turn */
    struct mk_discovery_watch records;
    uint64_t lists_seen; /* of the issuer book's changes: the groups were judged by them */
    void (*log)(void *arg, const struct mk_log_line *line);
    void *log_arg;
    void (*notice)(void *arg, const struct mk_notice *notice); /* may be NULL */
    void *notice_arg;
    struct mk_http_server http;
    struct mk_page_history *history; /* NULL without `http` */
    struct json_t *outline;          /* of mk_node_set_outline(); NULL: none */
    uint64_t http_requests, opened_ns;
    void (*failed)(void *arg, const char *why); /* NULL: nobody asks, or it was told */
    void *failed_arg;
    struct mk_bytes *tickets;
    struct mk_buf aside; /* why a damaged log was put away; empty: none was */
};

/** Appends a component's label, and "@" with the start of its deployment if another has that label.
 */
void mk_host_put_name(const struct mk_host *h, struct mk_buf *out);
/** One event of the log; h NULL: of the node itself. */
void mk_node_log(struct mk_node *n, const struct mk_host *h, const char *event, bool warning,
                 const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/** Serves the page, /metrics, /livez, /readyz and /status (http.c). */
int mk_node_http_open(struct mk_node *n, const char *address, struct mk_fault *reterr);
void mk_node_http_close(struct mk_node *n);
/** A component stopped: tells the owner when nothing is left. */
void mk_node_component_failed(struct mk_node *n, const char *why);
/** False if the log has failed, or the disk is full. */
bool mk_node_can_store(const struct mk_node *n);
/** Our entry in discovery names the surfaces and deployments of all components, at the end of
 * the turn. */
void mk_node_offer(struct mk_node *n);
/** NULL: no member of that deployment runs here. */
struct mk_host *mk_node_host_of(struct mk_node *n, const struct mk_id *deployment);
/** Appends a host to those of its node, or takes it out. Its label must not change in between. */
void mk_node_list(struct mk_host *h);
void mk_node_unlist(struct mk_host *h);
int mk_host_open(struct mk_node *n, const struct mk_component_options *o, struct mk_fault *reterr);
void mk_host_close(struct mk_host *h);
/** The roster whose owners decide on proposals; lent. */
const struct mk_roster *mk_host_deciders(const struct mk_host *h);
/** The parts of a host that a replica's has too. Between _stop and _free, whatever carries its
 * commands is closed. */
struct mk_host *mk_host_new(struct mk_node *n, const struct mk_component_options *o);
void mk_host_stop(struct mk_host *h);
void mk_host_free(struct mk_host *h);
/** MK_EINVALID: its `signs` would let a driver sign what is not its own. */
[[nodiscard]] int mk_driver_check(const struct mk_component_options *o, struct mk_fault *reterr);
/** Takes o->driver, also where it fails. _stop is fine without one. */
int mk_driver_start(struct mk_host *h, const struct mk_component_options *o,
                    struct mk_fault *reterr);
void mk_driver_stop(struct mk_host *h);
/** Calls the driver's `changed`: now; at the end of the turn. */
void mk_driver_changed(struct mk_host *h);
void mk_driver_notify(struct mk_host *h);
/** Fills ret with a driver's page and returns its media type; NULL: none has it. */
const char *mk_drivers_page(struct mk_node *n, struct mk_str target, struct mk_buf *ret);
/** Does the path begin with word? Then that is taken off. */
bool mk_path_take(struct mk_str *path, struct mk_str word);
/** By the path's ending; HTML for an unknown one. */
const char *mk_path_media_type(struct mk_str path);
/** As mk_host_open(): o->machine is taken on success. */
int mk_mirror_open(struct mk_node *n, const struct mk_component_options *o,
                   struct mk_fault *reterr);
void mk_mirror_close(struct mk_mirror *m);
/** Why it does not follow its committee; empty: it does. Lent. */
const char *mk_mirror_why(const struct mk_mirror *m);
void mk_mirror_log(const struct mk_mirror *m, const char *text);
/** Discovery knows more: members whose address was not known are dialed. */
void mk_host_redial(struct mk_host *h);
/** Dials the peers of a proposed roster. A newcomer knows only the first members, and the leader,
 * which needs a link to it, may be none of them. */
void mk_host_dial_roster(struct mk_host *h, const struct mk_roster *next);
struct mk_subjects;
/** Appends what the drivers of these hosts state (driver_metrics.c). */
void mk_drivers_metrics(const struct mk_subjects *hosts, struct mk_buf *out);
/** Its network answers the protocol "status" with what mk_node_status_for() says. */
void mk_status_serve(struct mk_node *n);
/** Serves the protocol "trace" (trace.c). */
int mk_trace_serve(struct mk_node *n);
/** The node as a relay (relaying.c). */
void mk_relaying_open(struct mk_node *n);
void mk_relaying_close(struct mk_node *n);
struct mk_relay_stats mk_relaying_stats(const struct mk_node *n);
/** Serves the protocol "config" (describe.c). */
int mk_describe_serve(struct mk_node *n);
/** Serves the protocol "operate". */
int mk_operate_serve(struct mk_node *n);

#endif
