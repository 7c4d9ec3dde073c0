/* phases.c - see phases.h. */
#include "rotation/phases.h"
#include "rotation/rotation.h"

enum rotation_phase rotation_phase_after(unsigned steps_done)
{
    if (steps_done == ROTATION_CHECK)
        return ROTATION_PHASE_NEW;
    if (steps_done == ROTATION_ANNOUNCE)
        return ROTATION_PHASE_CHECKED;
    if (steps_done < ROTATION_RETIRE)
        return ROTATION_PHASE_ANNOUNCED;
    if (steps_done == ROTATION_RETIRE)
        return ROTATION_PHASE_RETIRING;
    return steps_done < ROTATION_STEPS ? ROTATION_PHASE_RETIRED : ROTATION_PHASE_FINISHED;
}

bool rotation_may_pass(enum rotation_phase from, enum rotation_phase to, bool by_nodes)
{
    if (!by_nodes)
        return to == from || to == from + 1;
    return from >= ROTATION_PHASE_CHECKED && from <= ROTATION_PHASE_RETIRING &&
           (to == ROTATION_PHASE_RETIRING || to == ROTATION_PHASE_FINISHED);
}

/* A node that does not take part keeps the window too, and a late one finds the markers there. */
bool rotation_node_may_pass(enum rotation_node_phase from, enum rotation_node_phase to)
{
    return to >= from && (to != ROTATION_NODE_SIGNED || from >= ROTATION_NODE_READY);
}

/* A rotation that starts nothing, or is finished after all, has nothing to drop. */
bool rotation_undoing_may_pass(enum rotation_undoing from, enum rotation_undoing to)
{
    return to >= from && (to != ROTATION_UNDOING_DROPPED || from >= ROTATION_UNDOING_BEGUN);
}

enum rotation_move_phase rotation_move_phase_of(const struct rotation_move_facts *f)
{
    if (!f->ends)
        return ROTATION_MOVE_ENDS_NOTHING;
    if (!f->is_marked)
        return ROTATION_MOVE_PENDING;
    if (!f->names_successor || f->only_lists)
        return ROTATION_MOVE_RETIRED;
    return f->starts && f->names_own ? ROTATION_MOVE_SUCCEEDED : ROTATION_MOVE_LOST;
}

/* A host that waits for a seat knows only the first roster, and the members decide on its seat. */
enum rotation_seat rotation_next_seat(enum rotation_seat stored,
                                      const struct rotation_seat_facts *f)
{
    if (stored == ROTATION_SEAT_JOINS ||
        (f->awaits_old_seat && !f->is_first_host && f->phase == ROTATION_MOVE_SUCCEEDED))
        return ROTATION_SEAT_JOINS;
    if (f->carries) /* its first roster is the old committee's newest */
        return ROTATION_SEAT_KEEPS_HOSTS;
    if (stored == ROTATION_SEAT_AS_PROPOSED && !f->has_same_hosts)
        return ROTATION_SEAT_AS_PROPOSED;
    return f->is_old_member ? ROTATION_SEAT_JOINS : ROTATION_SEAT_KEEPS_HOSTS;
}

/* The operator's word counts only where this node cannot see the marker. */
enum rotation_wait rotation_check_complete(const struct rotation_completion_facts *f)
{
    if (f->phase != ROTATION_MOVE_PENDING)
        return ROTATION_WAITS_NOT;
    if (f->runs_old && !f->is_outsider)
        return ROTATION_WAITS_FOR_MARKER;
    return f->is_said_complete ? ROTATION_WAITS_NOT : ROTATION_WAITS_FOR_OPERATOR;
}

enum rotation_successor_phase rotation_successor_phase_of(const struct rotation_successor_facts *f)
{
    if (!f->runs_here || f->carries || f->is_elsewhere || f->is_in_effect || f->is_deserted)
        return ROTATION_SUCCESSOR_NEEDLESS;
    return f->is_marked ? ROTATION_SUCCESSOR_IN_GRACE : ROTATION_SUCCESSOR_RUNNING;
}
