/* node.h - a process that runs committee members: one key, one listener, one log for
 * all its components.
 *
 * A component is a machine (machine.h) and, where it needs I/O, a driver. The node founds,
 * replicates, serves readers and spreads the Deployments; the machine and the driver know nothing
 * of that. */
#ifndef MOSAIK_NODE_H
#define MOSAIK_NODE_H

#include <mosaik/input.h>
#include <mosaik/machine.h>
#include <mosaik/network.h>
#include <mosaik/retention.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_node;
struct mk_host; /* one component as it runs here; lent to its driver */

/* --- drivers: a component's I/O -------------------------------------------------------------- */

struct mk_driver;
struct mk_metrics; /* one scrape */
/** Reports the driver's metrics with mk_metric_put() and mk_metric_took() of driver.h. */
typedef void mk_driver_metrics(const struct mk_driver *d, struct mk_metrics *m);
/** Appends a page of the node's `http` to ret; false: it has no such page. path is what follows
 * /TYPE, lent and not decoded: "" for /broker, ".json" for /broker.json, "/a?b=1". The path's
 * ending (.json, .txt, .css, .js, .svg) gives the media type; any other page is HTML. */
typedef bool mk_driver_page(struct mk_driver *d, struct mk_str path, struct mk_buf *ret);

/** Use designated initialisers. driver.h has more functions that a driver may call on its host. */
struct mk_driver_ops {
    /** Called when the component starts running, founded or not. Returns 0, or an error with
     * reterr. May be NULL. */
    int (*start)(struct mk_driver *d, struct mk_host *h, struct mk_fault *reterr);
    /** Leadership, founding or applied state may have changed. May be NULL. */
    void (*changed)(struct mk_driver *d);
    /** Lines for `coalition status`: a JSON object's members, without braces. May be NULL. */
    void (*status)(const struct mk_driver *d, struct mk_buf *json);
    /** Stops and frees the driver; no call follows. */
    void (*stop)(struct mk_driver *d);
    mk_driver_metrics *metrics; /* may be NULL */
    mk_driver_page *page;       /* may be NULL */
    /** Adds the caps of this node alone, such as a day's budget (cap.h). May be NULL. */
    void (*caps)(const struct mk_driver *d, struct mk_caps *io);
};
struct mk_driver {
    const struct mk_driver_ops *ops;
};

/** Is this member the leader? Does it have state yet (a replica: for every surface)? Which loop
 * does it run on? */
bool mk_host_leads(const struct mk_host *h);
bool mk_host_founded(const struct mk_host *h);
struct mk_env *mk_host_loop(const struct mk_host *h);
/** The node's network handle, for binding the components that this one depends on. Lent. */
struct mk_network *mk_host_network(const struct mk_host *h);
const struct mk_surfaces *
mk_host_surfaces(const struct mk_host *h); /* lent until the loop is entered again */
/** Commits a command in this member's name; x as in network.h, with MK_STEP_COMMITTED. Commands
 * commit in order of submission.
 * MK_EFULL: too many wait; try again after a callback. A replica sends it through its bond, as any
 * client: the ACL judges it, and after 10 s it ends with an error of mk_execute(). */
int mk_host_execute(struct mk_host *h, struct mk_exec *x, struct mk_bytes command);
/** Writes a line to the node's log, as event "driver". */
void mk_host_log(struct mk_host *h, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* --- the node ----------------------------------------------------------------------------- */

/** One event of a node's log. Lent for the call. */
struct mk_log_line {
    const char *event;       /* "leader", "refused", ...: docs/reference/metrics.md lists them */
    struct mk_str component; /* its label; p NULL: the node itself */
    bool warning;            /* needs an operator's attention */
    const char *text;
};

struct mk_node_options {
    const struct mk_key *key;     /* borrowed */
    const struct mk_id *universe; /* NULL: MK_UNIVERSE */
    const char *listen;           /* "host:port" */
    const char *advertise;        /* NULL: what listen says */
    const struct mk_str *hints;
    size_t n_hints;
    const struct mk_bytes *tickets;
    size_t n_tickets;
    const char *lan;           /* multicast DNS on this interface, or "*"; NULL: none */
    const struct mk_str *tags; /* words that its entry shows; copied */
    size_t n_tags;
    const struct mk_witness_options *witness; /* quotes (witness.h); NULL: none */
    bool vouched;                             /* simulated world only */
    const char *http; /* "host:port" of /metrics, /livez, /readyz, /status; NULL: none */
    /** The node's log, one event at a time; may be NULL. */
    void (*log)(void *arg, const struct mk_log_line *line);
    void *log_arg;
    /** The node cannot continue: its disk failed, or all its components did. Called once, from the
     * loop, after the cause is logged. The owner should exit so that a supervisor restarts the
     * process. May be NULL. */
    void (*failed)(void *arg, const char *why);
    void *failed_arg;
};
/** Locks and opens the loop's directory (the log is recovered before this returns). A loop has one
 * node at a time, as its directory holds one log; another needs a loop and a directory of its own.
 * MK_EINUSE: the loop has a node already, or another process, or another loop of this one, has the
 * directory; MK_EEXISTS: an address is taken. */
int mk_node_open(struct mk_env *e, struct mk_node **ret, const struct mk_node_options *o,
                 struct mk_fault *reterr);
/** After mk_node_open() or mk_node_add() returned MK_ECORRUPT, and everything is closed: moves the
 * log into the folder "damaged" of the loop's directory, with why. The directory then opens as that
 * of a member that lost its disk: it founds nothing, and starts afresh if a majority is running
 * without it. MK_EINUSE: a node is open; MK_EIO, MK_ENOSPACE. */
int mk_node_set_aside(struct mk_env *e, const char *why, struct mk_fault *reterr);
/** Announces the node's departure, stops the drivers, and closes the members and the log. */
void mk_node_close(struct mk_node *n);
/** The node's own handle; lent until it closes. */
struct mk_network *mk_node_network(struct mk_node *n);
/** The port that it listens on. */
uint16_t mk_node_port(const struct mk_node *n);

struct mk_component_options {
    struct mk_str label; /* "atlas", "price-feed.eur" */
    struct mk_id stable_id, content_hash;
    struct mk_id deployment;
    const struct mk_roster *roster; /* the first roster */
    const struct mk_str *addresses; /* "<peer hex>@host:port" of every member */
    size_t n_addresses;
    const struct mk_founding *founding; /* operators; its raft_ids are ignored; NULL: none */
    /** Who is admitted; required and copied. All zero admits everybody. */
    const struct mk_acl_composition *acl;
    struct mk_id own_issuer;    /* zero: none */
    struct mk_issuers *issuers; /* NULL: the book of the node's network */
    struct mk_machine *machine; /* taken */
    struct mk_driver *driver;   /* taken; NULL: none */
    struct mk_bytes record;     /* pc(Deployment) to spread; empty: none */
    /** A network only for members, behind the same listener: derive(deployment, "private"); zero:
     * the public one. */
    struct mk_id inner;
    const struct mk_retention *retain; /* keeps more history than declared; may be NULL */
    bool found;                        /* --found */
    bool join;                         /* --join: the peer need not be on a roster yet */
    /** Not a committee member: its surfaces are followed, and served to readers with the
     * committee's certificates; found and join are unused, and so is a driver without `type`. */
    bool replica;
    /** The leader may answer MK_READ_LEASE without asking the others; must be equal in all members'
     * files (see MK_READ_LEASE). */
    bool read_leases;
    /** The type of its service, "broker": the driver's pages are served below /TYPE. Borrowed;
     * NULL: it has no pages. */
    const char *type;
    /** Prefixes of the tags that mk_host_sign() signs for the driver, "zipnet."; ends with NULL.
     * Borrowed; NULL: none. */
    const char *const *signs;
    /** The Almanac that a retirement marker's AtTick may name, with `deployment` set. Copied; NULL:
     * such a retirement never takes effect on this member. */
    const struct mk_reference *almanac;
    struct mk_trust trust; /* as the file has it; the same on every member */
};
/** Runs a component on this node. Its errors include MK_EINVALID: roster, acl or machine is NULL,
 * roster->deployment differs from deployment, a word of `signs` is malformed or reserved for the
 * substrate, or a replica is asked for where the first roster has this node's own key. MK_ENOTSUP:
 * the log was written by another machine; reterr names both. Start the build that wrote it. */
int mk_node_add(struct mk_node *n, const struct mk_component_options *o, struct mk_fault *reterr);
/** Appends one JSON object: peer, components with role, term, indices, members, what each waits
 * for, bonds. It is what `coalition status` prints; its keys are in docs/reference/cli.md. */
void mk_node_status(struct mk_node *n, struct mk_buf *json);

#define MK_BUILD_ID_TEXT 17
/** What tells two builds of one version apart: 16 hex digits of the linker's build id, or
 * "unknown". Returns out. */
const char *mk_build_id(char out[MK_BUILD_ID_TEXT]);

/** The status in the text format of Prometheus; docs/reference/metrics.md has the names. */
void mk_node_metrics(struct mk_node *n, struct mk_buf *out);
/** Is the node ready? It is if its log works and each component is founded, has not failed and
 * knows a leader. A line for each unmet condition is appended to why (may be NULL). */
bool mk_node_ready(struct mk_node *n, struct mk_buf *why);
/** The port of `http`; 0: none. */
uint16_t mk_node_http_port(const struct mk_node *n);

/** Asks the node at "<peer hex>@host:port" for its mk_node_status() object. Only a member or an
 * operator gets the keys and addresses of its clients. Blocks. MK_EUNREACHABLE with what happened.
 */
int mk_node_ask_status(struct mk_network *n, struct mk_str address, uint32_t timeout_ms,
                       struct mk_buf *json, struct mk_fault *reterr);

/** What one of several nodes said. */
struct mk_status_answer {
    struct mk_str address; /* whom to ask; borrowed */
    int status;            /* 0: json holds the object; else fault says what happened */
    struct mk_buf json;    /* given: mk_buf_done() */
    struct mk_fault fault;
};
/** Asks all at once; blocks until each has answered or the one deadline has passed. */
void mk_node_ask_all(struct mk_network *n, struct mk_status_answer *answers, size_t n_answers,
                     uint32_t timeout_ms);

/* --- administering a committee --------------------------------------------------------------- */

/** Proposes the next roster of a component to the member at "<peer hex>@host:port" (the leader
 * explains a refusal best), signed with the operator's key, or those of a majority of the present
 * roster. next->epoch and next->previous must be epoch + 1 and roster_id of the status. Blocks. 0:
 * it is on its way; status shows epoch and `settled`. MK_EREFUSED with the rule; MK_ENOTLEADER: ask
 * again; MK_EUNREACHABLE, MK_ETIMEDOUT. */
int mk_node_propose(struct mk_network *n, struct mk_str address, const struct mk_roster *next,
                    const struct mk_key *keys, size_t n_keys, uint32_t timeout_ms,
                    struct mk_fault *reterr);

/** Who authorises something: keys that sign here, and signatures that were made elsewhere. In any
 * order, MK_ROSTER_MAX together; borrowed for the call. */
struct mk_signers {
    const struct mk_key *keys;
    size_t n_keys;
    const struct mk_peer_signature *made;
    size_t n_made;
};
/** mk_node_propose() with such signers. Further errors: MK_ESIGNATURE, a signature in `made` does
 * not verify for this message; MK_ELIMIT. _message appends what is signed. */
int mk_node_propose_by(struct mk_network *n, struct mk_str address, const struct mk_roster *next,
                       const struct mk_signers *by, uint32_t timeout_ms, struct mk_fault *reterr);
void mk_proposal_message(struct mk_buf *out, const struct mk_roster *next);
/** The same, and the committee takes the rule from next->epoch on, for good. The peers may be the
 * present ones. What is signed is mk_trust_proposal_message(). From then on only a quorum of the
 * members authorises a roster, a retirement or a recovery. */
int mk_node_propose_trust(struct mk_network *n, struct mk_str address, const struct mk_roster *next,
                          enum mk_trust_rule rule, const struct mk_signers *by, uint32_t timeout_ms,
                          struct mk_fault *reterr);
/** Ends a deployment for good: commits the marker as the last commit of every surface, authorised
 * by the operator or a majority of the present roster. Blocks until that member has applied it:
 * returns 0, even if the same marker was already committed. Fails as mk_node_propose_by();
 * MK_EMALFORMED: the marker breaks a rule; MK_ENOTSUP: a member's build is too old. _message
 * appends what is signed: "mosaik.retire.v1" || deployment || pc(marker). */
int mk_node_retire(struct mk_network *n, struct mk_str address, const struct mk_id *deployment,
                   const struct mk_retirement_marker *m, const struct mk_signers *by,
                   uint32_t timeout_ms, struct mk_fault *reterr);
void mk_retire_message(struct mk_buf *out, const struct mk_id *deployment,
                       const struct mk_retirement_marker *m);

/** Transfers leadership to `to`, or to a suitable member when NULL. The network's key must be that
 * of the operator, or of a member. Blocks. As above; MK_ENOTFOUND: that peer has no vote. */
int mk_node_transfer(struct mk_network *n, struct mk_str address, const struct mk_id *deployment,
                     const struct mk_peer *to, uint32_t timeout_ms, struct mk_fault *reterr);
/** Asks a committee to take the hash of its state at one entry, on every member; each shows it in
 * its status under this nonce (a random one), with the entry's index. As above; MK_ENOTSUP: not
 * every member supports it (an upgrade is under way), reterr says which. */
MK_NODISCARD int mk_node_check(struct mk_network *n, struct mk_str address,
                               const struct mk_id *deployment, uint64_t nonce, uint32_t timeout_ms,
                               struct mk_fault *reterr);
/** Recovers a committee whose majority lost their logs, continuing from the log of the member at
 * address. Writes that this member lacks are lost, acknowledged or not. The network's key must be
 * the operator's. Blocks. 0: it is on its way; MK_ENOMAJORITY: not every member is linked to that
 * one; MK_EREFUSED with the rule; MK_EUNREACHABLE, MK_ETIMEDOUT. */
int mk_node_recover(struct mk_network *n, struct mk_str address, const struct mk_id *deployment,
                    uint32_t timeout_ms, struct mk_fault *reterr);
/** The same under a trust, authorised by a quorum of the members over mk_recovery_message(). Ask
 * every member, the survivor last: the others then sign again, though they lost their data. */
int mk_node_recover_by(struct mk_network *n, struct mk_str address, const struct mk_recovery *r,
                       const struct mk_signers *by, uint32_t timeout_ms, struct mk_fault *reterr);
/** Hands over every leadership that members of this node hold, for a restart that nobody notices:
 * runs the loop until that is done, or timeout_ms have passed. */
void mk_node_yield(struct mk_node *n, uint32_t timeout_ms);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_NODE_H */
