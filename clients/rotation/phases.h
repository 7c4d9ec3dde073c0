/* phases.h - how far a rotation has come, and what may follow (README.md, "Phases").
 *
 * No phase is stored. Each is computed from the journal, from a node's two files, or from what the
 * node sees of its committees. These functions read nothing but their arguments. */
#ifndef ROTATION_PHASES_H
#define ROTATION_PHASES_H

#include <stdbool.h>

/* --- the operator's command ------------------------------------------------------------------- */

enum rotation_phase {
    ROTATION_PHASE_NEW,
    ROTATION_PHASE_CHECKED,
    ROTATION_PHASE_ANNOUNCED, /* until the window has passed */
    ROTATION_PHASE_RETIRING,  /* markers may be signed, so it cannot be withdrawn */
    ROTATION_PHASE_RETIRED,
    ROTATION_PHASE_FINISHED
};
enum rotation_phase rotation_phase_after(unsigned steps_done);
/** by_nodes: they have completed a detached rotation, and the command catches up. */
bool rotation_may_pass(enum rotation_phase from, enum rotation_phase to, bool by_nodes);

/* --- a node that follows a proposal ----------------------------------------------------------- */

enum rotation_node_phase {
    ROTATION_NODE_WAITING, /* it has stored no progress */
    ROTATION_NODE_STARTED, /* the seal is fixed, and successors may start */
    ROTATION_NODE_READY,   /* it has seen the successors ready, so the window has begun */
    ROTATION_NODE_SIGNED,  /* it may have signed an old deployment's marker */
    ROTATION_NODE_COMPLETE /* its release permits freeing the old copies */
};
/** What it has done since the proposal ended. A withdrawal that comes too late is ignored, so the
 * phase above may still advance. */
enum rotation_undoing {
    ROTATION_UNDOING_NONE,
    ROTATION_UNDOING_BEGUN,   /* its release is flagged as abandoned */
    ROTATION_UNDOING_DROPPED, /* and has no deployments left */
    ROTATION_UNDOING_CLOSED   /* no marker can make the release needed again */
};
bool rotation_node_may_pass(enum rotation_node_phase from, enum rotation_node_phase to);
bool rotation_undoing_may_pass(enum rotation_undoing from, enum rotation_undoing to);

/* --- one move --------------------------------------------------------------------------------- */

/** Of its old deployment. A member that replays its log shows earlier phases again. */
enum rotation_move_phase {
    ROTATION_MOVE_ENDS_NOTHING,
    ROTATION_MOVE_PENDING,   /* no marker is known */
    ROTATION_MOVE_RETIRED,   /* the marker names no successor that concerns this rotation */
    ROTATION_MOVE_SUCCEEDED, /* it names the move's own */
    ROTATION_MOVE_LOST       /* it names another rotation's */
};
struct rotation_move_facts {
    bool starts, ends;
    bool only_lists; /* the new file has a part in its place, which others deploy */
    bool is_marked, names_successor;
    bool names_own; /* the move's new deployment, with its operator */
};
enum rotation_move_phase rotation_move_phase_of(const struct rotation_move_facts *f);

/** How a successor gets its hosts. It only ever advances. */
enum rotation_seat {
    ROTATION_SEAT_AS_PROPOSED,
    ROTATION_SEAT_KEEPS_HOSTS, /* changes of the old committee's hosts apply to it too */
    ROTATION_SEAT_JOINS        /* and this node runs it even if its first roster lacks the node */
};
struct rotation_seat_facts {
    enum rotation_move_phase phase;
    bool carries;
    bool has_same_hosts; /* its first roster is the old one of the named epoch */
    bool is_first_host;  /* this node, of the successor */
    bool is_old_member;
    bool awaits_old_seat; /* this node runs the old deployment, and has never had a seat there */
};
enum rotation_seat rotation_next_seat(enum rotation_seat stored,
                                      const struct rotation_seat_facts *f);

/* --- what lets a node delete ------------------------------------------------------------------ */

/** What keeps a move from being complete on this node. A complete release frees the old copies. */
enum rotation_wait { ROTATION_WAITS_FOR_OPERATOR, ROTATION_WAITS_FOR_MARKER, ROTATION_WAITS_NOT };
struct rotation_completion_facts {
    enum rotation_move_phase phase;
    bool is_said_complete; /* by the operator */
    bool runs_old;
    bool is_outsider; /* its state has a roster without this node, so it may never get the marker */
};
enum rotation_wait rotation_check_complete(const struct rotation_completion_facts *f);

/** A successor in a rotation that was abandoned. */
enum rotation_successor_phase {
    ROTATION_SUCCESSOR_RUNNING,
    ROTATION_SUCCESSOR_IN_GRACE,
    ROTATION_SUCCESSOR_NEEDLESS /* it may leave the release */
};
struct rotation_successor_facts {
    bool runs_here;
    bool carries;      /* so it has no state before the old deployment's marker */
    bool is_elsewhere; /* another release or the node file has it too */
    bool is_marked, is_in_effect;
    bool is_deserted; /* it was never founded, or the others have dropped it */
};
enum rotation_successor_phase rotation_successor_phase_of(const struct rotation_successor_facts *f);

#endif
