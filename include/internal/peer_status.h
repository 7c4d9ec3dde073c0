/* peer_status.h - a node's status, decoded. It is not installed.
 *
 * Programs decide by these structs, and use `json` only for what they pass on to an output. The
 * node may be of any release, and may lie. What is missing or malformed reads as zero, false or "",
 * and what exceeds a list's limit is left out. All texts are valid UTF-8, and never NULL. */
#ifndef INTERNAL_PEER_STATUS_H
#define INTERNAL_PEER_STATUS_H

#include <internal/code_status.h>
#include <internal/json.h>
#include <internal/proposal_state.h>
#include <internal/stored_files.h>
#include <internal/why.h>
#include <mosaik/retention.h>
#include <mosaik/roster.h>
#include <mosaik/survey.h>

#define MK_STATUS_ITEMS_MAX 16384u /* of a node's lists; no message holds more true ones */
#define MK_STATUS_ROWS_MAX 256u    /* of a component's lists */

enum mk_reported_state {
    MK_REPORTED_UNKNOWN,
    MK_REPORTED_BLANK,
    MK_REPORTED_DAMAGED,
    MK_REPORTED_LOST_DISK,
    MK_REPORTED_OUTSIDE,
    MK_REPORTED_JOINING,
    MK_REPORTED_FOLLOWING,
    MK_REPORTED_LEADING,
    MK_REPORTED_FAILED,
};

enum mk_reported_probe {
    MK_REPORTED_NO_PROBE, /* it cannot probe */
    MK_REPORTED_READING,
    MK_REPORTED_SIGNATURES,
    MK_REPORTED_PROBE_IDLE,
};

struct mk_reported_reason {
    const char *text;
    enum mk_why cause;
};

/** What a member says of its link to another, or to itself. */
struct mk_reported_link {
    struct mk_peer peer;
    bool is_linked, is_voter, has_spare_relay;
    struct mk_opt_peer relay;
    uint64_t protocol, rtt_us;
    struct mk_reported_reason detail;
};

struct mk_reported_surface {
    struct mk_id id;
    uint64_t index, oldest, entries, certified_index, certified_ms, uncertified_ms;
    bool has_entries, has_retention, is_cut;
    struct mk_retention promised;
};

struct mk_reported_conduct {
    struct mk_peer peer;
    unsigned verdict; /* enum mk_conduct */
    uint64_t late_ms;
};

struct mk_reported_trust {
    bool is_stated;
    struct mk_trust in_files, in_force; /* they differ once the quorum was raised */
    uint64_t members, quorum;
};

struct mk_reported_journal {
    bool is_kept, is_served, is_from_the_start, was_dropped, is_public, has_closed;
    uint64_t bytes, begins_ms, gaps, readers;
    const char *problem, *advice; /* static; NULL: it is being written */
};

struct mk_component_status {
    const json_t *json;
    const char *label, *state_name;
    struct mk_id stable_id, deployment;
    enum mk_reported_state state;
    struct mk_reported_reason why, warning, writes_blocked;
    struct mk_opt_peer leader, operator_;
    uint64_t epoch, term, last_term, last, commit, applied, failed_terms, protocol;
    uint64_t time_ms, clock_ms, readers, clients;
    bool is_summary; /* of a retired one, which leaves most out */
    bool is_simplex, is_settled, is_silent;
    bool cannot_certify;     /* it says that its roster has not shown that yet */
    bool has_log, lacks_log; /* neither: its release does not say */
    bool has_disk_id;
    uint64_t disk_id;
    struct {
        bool is_reported; /* too few members can sign */
        uint64_t view;    /* and hash of the last block that it has */
        struct mk_id block;
        uint64_t backup_ms; /* the time of the backup that was last restored there; 0: none */
    } remains;
    bool awaits_revision; /* it knows one that is not in force, and has not failed */

    bool is_marked;         /* it has applied a retirement marker */
    bool is_retired;        /* which is in effect */
    bool is_replaced;       /* and names a replacement */
    bool has_ended;         /* is_marked, or else a release or a successor on its node says so */
    struct mk_id successor; /* the marker's; zero: it names none */
    struct {
        bool awaits, before_marker, is_ready;
        struct mk_id from;
    } carry;
    struct mk_ids carried_from; /* oldest first */

    struct mk_peers roster, first_roster;
    bool has_malformed_roster, has_first_roster;
    struct mk_opt_id roster_id, previous_roster_id;
    struct mk_reported_trust trust;
    const struct mk_reported_link *links;
    size_t n_links;
    const struct mk_reported_conduct *conduct;
    size_t n_conduct;
    const struct mk_reported_surface *surfaces;
    size_t n_surfaces;
    bool has_surfaces;

    bool is_disk_full, is_blocked_by_disk;
    const char *lacks_room, *not_caught_up;
    uint64_t rule_failed_ms; /* when a rule of the organism last failed; 0: not since its start */
    struct mk_opt_peer results_differ; /* from those of that member */
    bool has_undecided, is_undecided_own, undecided_blocks;
    enum mk_reported_probe probe;
    struct {
        bool is_reported;
        uint64_t waited_ms;
        struct mk_opt_peer leader;
        struct mk_peers not_signing;
    } stall;
    uint64_t files_named, files_missing, files_lost;
    bool files_are_incomplete;
    const struct mk_files_problem *files_problem; /* NULL: none */
    struct mk_reported_journal journal;
};

/** An organism whose code is a WebAssembly module. */
struct mk_reported_code {
    const char *label, *why;
    struct mk_id deployment;
    const struct mk_code_problem *problem; /* NULL: it runs */
    bool is_fetching;
    struct mk_id module; /* the one in force, if it runs */
};

struct mk_reported_proposal {
    struct mk_opt_id hash;
    const char *kind, *summary, *note;
    enum mk_proposal_state state;
    struct mk_peers agreed;
    uint64_t needed;
};

struct mk_peer_status {
    json_t *json;
    struct mk_peer peer; /* its own claim */
    uint64_t unix_ms, newest_protocol;
    struct mk_component_status *components; /* in the order of the JSON */
    size_t n_components;
    const struct mk_reported_code *code;
    size_t n_code;
    const struct mk_reported_proposal *proposals; /* the open ones */
    size_t n_proposals;
    bool knows_proposals, is_forwarded;
    const struct mk_str *relays; /* contacts, unchecked */
    size_t n_relays;
    bool lists_origins;
    struct mk_ids freed; /* retired deployments whose copies it has deleted */

    struct mk_arena arena;
    unsigned owners;
};

/** Stands for a component that a node does not report, so that readers need no test for NULL. */
extern const struct mk_component_status mk_no_component;

/** Given; NULL if the text is no JSON object. */
[[nodiscard]] struct mk_peer_status *mk_peer_status_decode(struct mk_bytes text);
/** The same for a caller that has parsed it for an output; json is shared, and may be NULL. */
struct mk_peer_status *mk_peer_status_of(const json_t *json);
/** Asks a node, as mk_node_ask_status(). *ret is given; NULL after an error, or if it is no JSON.
 */
int mk_peer_status_ask(struct mk_network *n, struct mk_peer_status **ret, struct mk_str address,
                       uint32_t timeout_ms, struct mk_fault *reterr);
/** The answer of mk_survey_member(), lent as that is; NULL: there is none. */
struct mk_peer_status *mk_survey_status(const struct mk_survey *s, size_t committee, size_t i);
/** The key `trust` of a component, or of an output that has copied it. */
struct mk_reported_trust mk_reported_trust_of(const json_t *trust);
/** The key `journal` of a component. */
struct mk_reported_journal mk_reported_journal_of(const json_t *journal);

/* In all of these, s may be NULL. Results are lent from it. */

/** Adds an owner, and returns s. */
struct mk_peer_status *mk_peer_status_share(struct mk_peer_status *s);
void mk_peer_status_free(struct mk_peer_status *s);
/** The i-th component; NULL past the last. */
const struct mk_component_status *mk_peer_component_at(const struct mk_peer_status *s, size_t i);
/** NULL: the node does not run that deployment. */
const struct mk_component_status *mk_peer_component(const struct mk_peer_status *s,
                                                    const struct mk_id *deployment);
/** NULL: that deployment has no WebAssembly module there. */
const struct mk_reported_code *mk_peer_code(const struct mk_peer_status *s,
                                            const struct mk_id *deployment);
/** NULL: it has none, or runs it. With a problem, `lacks_log` may hold although the log is whole.
 */
const struct mk_code_problem *mk_peer_code_problem(const struct mk_peer_status *s,
                                                   const struct mk_id *deployment);
bool mk_peer_has_freed(const struct mk_peer_status *s, const struct mk_id *deployment);

/** NULL: it says nothing of that peer. */
const struct mk_reported_link *mk_component_link(const struct mk_component_status *c,
                                                 const struct mk_peer *peer);
/** Does it report a link to that peer which needs no relaying by `gone`? */
bool mk_component_links_without(const struct mk_component_status *c, const struct mk_peer *peer,
                                const struct mk_peer *gone);

static inline bool mk_component_votes(const struct mk_component_status *c)
{
    return c->state == MK_REPORTED_LEADING || c->state == MK_REPORTED_FOLLOWING;
}

static inline bool mk_component_lists(const struct mk_component_status *c,
                                      const struct mk_peer *peer)
{
    return mk_peer_among(peer, c->roster.v, c->roster.n);
}

static inline bool mk_component_is_carried_from(const struct mk_component_status *c,
                                                const struct mk_id *deployment)
{
    return mk_id_among(deployment, c->carried_from.v, c->carried_from.n);
}

static inline bool mk_opt_peer_is(const struct mk_opt_peer *x, const struct mk_peer *peer)
{
    return x->some && mk_peer_eq(&x->v, peer);
}

/** The same peers, in the same order? */
bool mk_peers_are_same(struct mk_peers a, struct mk_peers b);

#endif
