/* deleting.c - see deleting.h. */
#include "host/deleting.h"

/* The operator needs the old members until it has signed the successor's Deployment. A release that
 * 0.5.0 stored states no grace, and frees nothing. */
enum deleting_verdict deleting_check_predecessor(const struct deleting_predecessor *f)
{
    if (!f->is_complete)
        return DELETING_INCOMPLETE;
    if (!f->has_record && !f->is_detached)
        return DELETING_UNSIGNED;
    if (!f->states_grace)
        return DELETING_NO_GRACE;
    if (!f->is_readable)
        return DELETING_UNKNOWN;
    return f->is_carried ? DELETING_SAFE : DELETING_ONLY_COPY;
}

/* An Atlas has only its cards. A successor that is retired itself takes none. */
enum deleting_verdict deleting_check_retired(const struct deleting_retired *f)
{
    if (!f->is_atlas)
        return DELETING_ONLY_COPY;
    if (!f->has_successor)
        return DELETING_NO_SUCCESSOR;
    if (!f->takes_cards)
        return DELETING_SAFE;
    if (!f->is_complete)
        return DELETING_INCOMPLETE;
    return f->has_reported_cards || f->is_successor_retired ? DELETING_SAFE : DELETING_OWES_CARDS;
}

/* Its rotation was abandoned, or it waits for a state and has been given other hosts. */
enum deleting_verdict deleting_check_outdated(const struct deleting_started *f)
{
    if (f->is_abandoned)
        return f->is_listed ? DELETING_LISTED : DELETING_SAFE;
    if (!f->has_other_file)
        return DELETING_LISTED;
    return f->carries && !f->has_state ? DELETING_SAFE : DELETING_IN_USE;
}

/* Another rotation may have had the same successor. Its marker then ends a deployment that was in
 * use, and not one that was abandoned. */
enum deleting_verdict deleting_check_abandoned(const struct deleting_started *f)
{
    if (!f->is_abandoned)
        return DELETING_IN_USE;
    if (f->is_listed || f->is_listed_elsewhere)
        return DELETING_LISTED;
    return f->carries ? DELETING_ONLY_COPY : DELETING_SAFE;
}

/* Most of its hosts must have been replaced in the successor. One whose own roster is further on
 * tells the successor which hosts it lacks. */
enum deleting_verdict deleting_check_deserted(const struct deleting_deserted *f)
{
    if (!f->is_recorded)
        return DELETING_NO_SUCCESSOR;
    if (!f->has_rosters)
        return DELETING_UNKNOWN;
    return f->is_ahead || 2 * f->n_staying > f->n_hosts ? DELETING_IN_USE : DELETING_SAFE;
}

/* All organisms of a node share one folder of modules. */
enum deleting_verdict deleting_check_module(const struct deleting_module *f)
{
    if (f->is_in_force)
        return DELETING_IN_FORCE;
    if (f->is_wanted)
        return DELETING_WANTED;
    return f->knows_all ? DELETING_SAFE : DELETING_UNKNOWN;
}

enum deleting_verdict deleting_check_found_mark(const struct deleting_found_mark *f)
{
    if (!f->knows_all)
        return DELETING_UNKNOWN;
    return f->is_ready ? DELETING_SAFE : DELETING_UNFOUNDED;
}
