/* deleting.h - whether this library may close a member or delete a file, and if not, why.
 *
 * These functions read nothing but their argument, and the code that closes or deletes asserts
 * their verdict. For a copy they check what only the releases show. The node then checks what only
 * its members show (internal/freed.h). */
#ifndef HOST_DELETING_H
#define HOST_DELETING_H

#include <stdbool.h>
#include <stddef.h>

/** The first condition that is not met. */
enum deleting_verdict {
    DELETING_INCOMPLETE,   /* its rotation is not complete */
    DELETING_UNSIGNED,     /* the operator has not signed the successor's Deployment */
    DELETING_NO_GRACE,     /* the release states none */
    DELETING_UNKNOWN,      /* a file or a member that could forbid it cannot be consulted now */
    DELETING_ONLY_COPY,    /* it may have data that exists nowhere else */
    DELETING_NO_SUCCESSOR, /* none is known */
    DELETING_OWES_CARDS,   /* to the next Atlas */
    DELETING_LISTED,       /* a release still has this node run it */
    DELETING_IN_USE,
    DELETING_IN_FORCE, /* the module is, or has been */
    DELETING_WANTED,   /* the module is allowed, loaded or proposed */
    DELETING_UNFOUNDED,
    DELETING_SAFE
};

/** The copy that a component of a release replaces. */
struct deleting_predecessor {
    bool is_complete, is_detached, has_record, states_grace; /* by the manifest */
    bool is_readable; /* the files with the grace and the predecessor's id */
    bool is_carried;
};
enum deleting_verdict deleting_check_predecessor(const struct deleting_predecessor *f);

/** A copy whose successor has started empty. */
struct deleting_retired {
    bool is_atlas;
    bool has_successor; /* by its stored marker */
    bool takes_cards;   /* a release has brought that successor in its place */
    bool is_complete;   /* that release */
    bool is_successor_retired;
    bool has_reported_cards;
};
enum deleting_verdict deleting_check_retired(const struct deleting_retired *f);

/** A member that a release has started, after that release has changed. */
struct deleting_started {
    bool is_abandoned; /* the release */
    bool is_listed, is_listed_elsewhere;
    bool carries; /* it takes over a predecessor's state */
    bool has_state, has_other_file;
};
/** May it be closed? Its log stays, and a release can start it again. */
enum deleting_verdict deleting_check_outdated(const struct deleting_started *f);
/** May its log be deleted too? */
enum deleting_verdict deleting_check_abandoned(const struct deleting_started *f);

/** A member that has started its own successor. It is only closed, until the node restarts. */
struct deleting_deserted {
    bool is_recorded; /* the successor's file is written */
    bool has_rosters; /* the node runs both */
    bool is_ahead;    /* its own roster has a later epoch than the successor's */
    size_t n_hosts, n_staying;
};
enum deleting_verdict deleting_check_deserted(const struct deleting_deserted *f);

/** A module or an interpreter that came with a proposal. */
struct deleting_module {
    bool is_in_force, is_wanted; /* itself, or a module that needs it */
    bool knows_all;              /* every member is open, and its record can be read */
};
enum deleting_verdict deleting_check_module(const struct deleting_module *f);

/** The file that permits founding blank committees. */
struct deleting_found_mark {
    bool knows_all; /* each component's file was read */
    bool is_ready;  /* the node */
};
enum deleting_verdict deleting_check_found_mark(const struct deleting_found_mark *f);

#endif
