/* copies.c - keeps whole copies of what offline work needs fresh and saved (offline.h).
 *
 * The board's maps are saved together, at a moment when all have reached the heads of one query.
 * So the files agree with each other, unless a crash interrupts the save. */
#include "gateway/calls/member.h"
#include "gateway/calls/names.h"
#include "gateway/directory/home.h"
#include "gateway/tools/offline.h"
#include "gateway/tools/reservations.h"
#include "gateway/tools/tasks/tasks.h"
#include "gateway/tools/workspace.h"

#define COPIES_TICK_MS 900u /* a little less than the time between two steps of a call */
#define COPIES_QUICK_MS 20u /* between the ticks of a new gateway that is idle */
#define COPIES_RETRY_MS 5000u
#define COPIES_SILENT_MS 4000u
#define COPIES_OVERDUE_MS 10000u /* after that, a board that never rests is saved as it is */
#define COPIES_BYTES_PER_MS 128u /* that saving may cost on average */
#define COPIES_WANTED_NS (120 * MK_S)

struct copies_state {
    struct mk_id mandate; /* the hash at which `opted_in` was read */
    bool opted_in, active, was_away;
    bool complete; /* all copies have been whole and settled at once */
    uint64_t ticked_ms, retry_ms, save_ms, silent_ms; /* ages of the chore */
    uint64_t traces;                                  /* their head at the last query */
};
DOOR_CALL_STATE(copies_state, NULL)

void door_copies_want(struct door *d)
{
    d->copies_wanted_ns = mk_now(d->loop) + COPIES_WANTED_NS;
}

bool door_copy_is_coming(const struct door_surface *s)
{
    return s->is_kept && s->archive != NULL && mk_archive_status(s->archive)->error == 0 &&
           !door_has_part(s, DOOR_WHOLE);
}

/* A refusal may pass, as when expired tickets are renewed. */
static void copies_follow(struct door *d, struct door_surface *s, bool retry)
{
    if (s == NULL || s->component->hosted != NULL || s->component->rollback != NULL)
        return;
    if (retry && s->archive != NULL && mk_archive_status(s->archive)->error == MK_EREFUSED)
        door_unfollow(s);
    s->is_kept = door_follow(d, s) != NULL;
    if (s->is_kept)
        mk_archive_store_manually(s->archive, true);
}

static void copies_follow_all(struct door_call *c, bool retry)
{
    static const unsigned board[] = {
        BOARD_TRACES,  BOARD_BACKLOG,  BOARD_FINISHED,  BOARD_TALLIES,        BOARD_DETAILS,
        BOARD_TEXTS,   BOARD_TIMELINE, BOARD_ADMINS,    BOARD_SEGMENTS,       BOARD_INDEX,
        BOARD_SOURCES, BOARD_CHILDREN, BOARD_TRANSFERS, BOARD_ARCHIVE_TALLIES};
    static const unsigned workspace[] = {WORKSPACE_HOLDS, WORKSPACE_LAPSES, WORKSPACE_MAIL,
                                         WORKSPACE_ARTIFACTS};
    struct door *d = c->door;
    const struct door_board v = {c, door_board_traces(d)};

    for (size_t i = 0; v.traces != NULL && i < MK_COUNT(board); i++)
        copies_follow(d, door_board_surface(&v, board[i]), retry);
    for (size_t i = 0; i < MK_COUNT(workspace); i++)
        copies_follow(d, door_workspace(d, workspace[i]), retry);
    copies_follow(d, door_repository_holds(c, &(bool){false}), retry);
    copies_follow(d, door_surface_named(&d->catalog, MK_STR(DOOR_MEMORY)), retry);
    door_need_names(c); /* these copies are small, and save themselves */
}

/* Asks the board how far its maps have come whenever it has changed. True: the copies are there. */
static bool copies_are_settled(struct door_call *c)
{
    struct copies_state *own = copies_state(c);
    const struct door_surface *traces = door_board_traces(c->door);
    struct door_board v;

    if (traces == NULL)
        return true;
    if (!door_has_part(traces, DOOR_HEAD))
        return false;
    if (mk_archive_status(traces->archive)->last != own->traces)
        door_board_ask_again(c);
    own->traces = mk_archive_status(traces->archive)->last;
    door_board_light_peek(&v, c);
    return door_board_is_settled(c->door);
}

static bool copies_are_whole(const struct door *d)
{
    for (const struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (door_copy_is_coming(s))
            return false;
    }
    return true;
}

static void copies_save(struct door_call *c)
{
    struct door *d = c->door;
    uint64_t bytes = 0;

    for (struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (s->is_kept && door_has_part(s, DOOR_WHOLE))
            bytes += mk_archive_store(s->archive);
    }
    door_board_keep_heads(d);
    copies_state(c)->save_ms = c->elapsed_ms + bytes / COPIES_BYTES_PER_MS;
}

static void copies_stop(struct door *d)
{
    for (struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (s->is_kept && s->archive != NULL)
            mk_archive_store_manually(s->archive, false);
        s->is_kept = false;
    }
}

/* So that no call waits for long, whatever its timeout. */
static bool copies_notice_outage(struct door_call *c)
{
    struct copies_state *own = copies_state(c);
    const struct door_surface *s = door_board_traces(c->door);

    if (s == NULL)
        return false;
    if (!door_hosts_are_silent(c->door, s))
        own->silent_ms = c->elapsed_ms;
    else if (own->opted_in && c->elapsed_ms >= own->silent_ms + COPIES_SILENT_MS)
        door_note_outage(c, s);
    return door_hosts_are_away(c->door, s) || own->silent_ms != c->elapsed_ms;
}

static bool copies_has_caller(const struct door *d)
{
    mk_list_each_of (const struct door_call, c, &d->calls, node) {
        if (c->request != NULL)
            return true;
    }
    return false;
}

/* A gateway that `agent do` starts may have the network only for a moment. So it begins to copy as
 * soon as that call has its answer. */
static bool copies_tick_is_due(struct door_call *c)
{
    const struct copies_state *own = copies_state(c);
    const bool due = c->elapsed_ms >= own->ticked_ms + COPIES_TICK_MS;

    if (own->complete || c->elapsed_ms >= COPIES_OVERDUE_MS || (own->ticked_ms > 0 && !own->active))
        return due;
    door_before(c, c->elapsed_ms + COPIES_QUICK_MS);
    return due ||
           (c->elapsed_ms >= own->ticked_ms + COPIES_QUICK_MS && !copies_has_caller(c->door));
}

static void copies_step(struct door_call *c)
{
    struct copies_state *own = copies_state(c);
    struct door *d = c->door;
    const bool retry = c->elapsed_ms >= own->retry_ms, was_active = own->active;
    char why[MK_FAULT_MAX];
    bool away, settled;

    if (!copies_tick_is_due(c))
        return;
    own->ticked_ms = c->elapsed_ms;
    door_copies_release(d, /* all= */ false);
    if (!mk_id_eq(&own->mandate, &d->upkeep.offered))
        own->opted_in = door_may_work_offline(d);
    own->mandate = d->upkeep.offered;
    own->active = (own->opted_in || mk_now(d->loop) < d->copies_wanted_ns) &&
                  door_member_obstacle(d, why) == NULL;
    if (was_active && !own->active)
        copies_stop(d);
    if (!own->active) {
        own->silent_ms = own->save_ms = c->elapsed_ms;
        return;
    }
    if (retry)
        own->retry_ms = c->elapsed_ms + COPIES_RETRY_MS;
    copies_follow_all(c, retry && door_member_expiry(d) == NULL);
    away = copies_notice_outage(c);
    settled = !away && copies_are_settled(c);
    /* Saving a part must not put off saving the whole. */
    if (settled && !own->complete && door_board_last_revision(d) > 0 && copies_are_whole(d)) {
        own->complete = true;
        own->save_ms = c->elapsed_ms;
    }
    if (away ? !own->was_away : c->elapsed_ms >= own->save_ms + (settled ? 0 : COPIES_OVERDUE_MS))
        copies_save(c);
    own->was_away = away;
}

const struct door_tool door_copies_chore = {"keep_copies", copies_step};
