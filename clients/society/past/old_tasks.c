/* old_tasks.c - offers the host's old files of tasks to the board (adoption.h).
 *
 * The board's index shows what is left to do, so a pass may be interrupted or repeated. A marker
 * only spares later starts the reading. */
#include "society/adoption.h"

#include "board/archiving.h"
#include "board/erasing.h"
#include "society/internal.h"

#include <mosaik/loop.h>

#include <errno.h>
#include <string.h>

#define ADOPTED_MARKER SOCIETY_ARCHIVE "/adopted-tasks"
#define ADOPTED_FILE_MAX (512u << 20) /* JSON takes up to six times a record's bytes */

#define ADOPTED_TABLE(F, S)                                                \
    F(S, mk_u64, files)                                                    \
    F(S, mk_u64, commits) /* of `segments`; a restored backup has fewer */ \
    F(S, mk_u64, turns)
MK_STRUCT_DECLARE(society_adopted, ADOPTED_TABLE)
MK_STRUCT_DEFINE(society_adopted, "SocietyAdopted", ADOPTED_TABLE)

static struct society_adopted old_tasks_position(const struct society_local *l, size_t files)
{
    return (struct society_adopted){files, mk_surface_index(l->board.surfaces, BOARD_SEGMENTS),
                                    board_archive_of(l->board.machine)->progress.turns};
}

static int old_tasks_begin(struct society_adoption *x, const struct society_local *l,
                           struct mk_fault *reterr)
{
    const char *marker = mk_files_join(&x->arena, l->folder, MK_STR(ADOPTED_MARKER));
    struct society_adopted then, now;

    x->paths = society_archive_list(l->folder, "tasks", ".json", &x->arena);
    if (x->paths == NULL) {
        mk_fault(reterr, MK_EIO, "%s/" SOCIETY_ARCHIVE "/tasks: %s", l->folder, strerror(errno));
        mk_arena_done(&x->arena);
        return MK_EIO;
    }
    while (x->paths[x->count] != NULL)
        x->count++;
    now = old_tasks_position(l, x->count);
    if (membership_json_read(l->loop, &then, &society_adopted_type, marker, &x->arena, NULL) == 0 &&
        then.files == now.files && then.commits <= now.commits && then.turns <= now.turns)
        x->count = 0;
    return 0;
}

static int old_tasks_end(struct society_node *s, const struct society_local *l,
                         struct mk_fault *reterr)
{
    struct society_adoption *x = &s->keeper.segments.adoption;
    const struct society_adopted now = old_tasks_position(l, x->count);
    int rv = 0;

    if (x->count > 0 && x->unreadable == 0)
        rv = membership_json_write(l->loop,
                                   mk_files_join(&x->arena, l->folder, MK_STR(ADOPTED_MARKER)),
                                   &society_adopted_type, &now, reterr);
    if (x->count > x->unreadable)
        society_tell(s, "The board has adopted the tasks of this host's old archive (%zu in all).",
                     x->count - x->unreadable);
    mk_arena_done(&x->arena);
    x->paths = NULL;
    x->ended_ns = mk_now(l->loop);
    return rv;
}

static bool old_tasks_is_stated_by(const struct board_segment *segment, unsigned position,
                                   const struct mk_peer *host)
{
    for (size_t i = 0; i < segment->hosts.n; i++)
        if (mk_peer_eq(&segment->hosts.v[i], host))
            return (segment->stated.v[position] >> i & 1) != 0;
    return false;
}

/* A host also copied tasks that then stayed on the board. */
static bool old_tasks_is_news(const struct society_local *l, const struct mk_peer *host,
                              const struct board_archived *r, struct mk_arena *a)
{
    const struct mk_id hash = mk_hash(mk_encode_in(a, &board_archived_type, r));
    const struct board_place *place =
        board_place_of_record(l->board.surfaces, &r->card.id, &hash, a);
    const struct board_card *card = society_local_get(&l->board, BOARD_FINISHED, &r->card.id, a);

    if (card == NULL)
        card = society_local_get(&l->board, BOARD_BACKLOG, &r->card.id, a);
    if ((card != NULL && card->posted == r->card.posted) ||
        board_has_erasure(l->board.surfaces, &r->card.id))
        return false;
    return place == NULL ||
           (place->standing.tag == board_standing_Stated &&
            !old_tasks_is_stated_by(board_segment_at(l->board.surfaces, place->segment, a),
                                    place->position, host));
}

/* Appends the file's record, if the board needs it. */
static int old_tasks_read(struct society_node *s, const struct society_local *l,
                          struct mk_buf *segment, const char *path, struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    struct mk_arena a = {0};
    struct board_archived r;
    int rv = mk_files_read(l->loop, &file, path, 0, ADOPTED_FILE_MAX, reterr);

    if (rv == 0 &&
        (society_old_task_parse(&r, l, mk_buf_bytes(&file), &a) != 0 ||
         strcmp(strrchr(path, '/'), mk_arena_printf(&a, "/%s.json", MK_HEX(&r.card.id))) != 0))
        rv = mk_fault(reterr, MK_ECORRUPT, "%s: it is damaged", path);
    else if (rv == 0 &&
             mk_encoded_len(&board_archived_type, &r) + sizeof(uint64_t) > BOARD_SEGMENT_MAX)
        rv = mk_fault(reterr, MK_ELIMIT, "%s: it is too large for a segment", path);
    else if (rv == 0 && old_tasks_is_news(l, &s->o.key->peer, &r, &a))
        board_segment_put(segment, &r);
    mk_buf_done(&file);
    mk_arena_done(&a);
    return rv == MK_ENOTFOUND ? 0 : rv; /* an erasure has removed it */
}

static int old_tasks_send(struct society_node *s, struct mk_bytes segment, struct mk_fault *reterr)
{
    const struct mk_id hash = mk_hash(segment);
    int rv = 0;

    for (uint32_t i = 0; rv == 0 && i < board_part_count(segment.n); i++)
        rv = society_send(s, SOCIETY_ROLE_BOARD, &board_command_type,
                          &(struct board_command){board_command_Adopt,
                                                  .u.adopt = board_part_of(&hash, segment, i)},
                          reterr);
    return rv;
}

/* A batch fits one command, unless a single record is larger. */
static int old_tasks_offer_batch(struct society_node *s, const struct society_local *l,
                                 struct mk_fault *reterr)
{
    struct society_adoption *x = &s->keeper.segments.adoption;
    size_t next = x->next, unreadable = 0;
    struct mk_buf segment = {0};
    int rv;

    for (; next < mk_min(x->count, x->next + BOARD_SEGMENT_TASKS); next++) {
        const size_t before = segment.n;

        unreadable += old_tasks_read(s, l, &segment, x->paths[next],
                                     x->unreadable + unreadable == 0 ? &x->damage : NULL) != 0;
        if (before > 0 && segment.n > BOARD_PART_BYTES) {
            segment.n = before;
            break;
        }
    }
    x->refused = true; /* while the loop runs, since a refusal is an entry of the log too */
    rv = old_tasks_send(s, mk_buf_bytes(&segment), reterr);
    x->refused = rv != 0;
    if (rv == 0) {
        x->next = next;
        x->unreadable += unreadable;
        s->due = true;
        mk_loop_turn(s->o.loop, 0);
    }
    mk_buf_done(&segment);
    return rv;
}

int society_adopt_old_tasks(struct society_node *s, struct mk_fault *reterr)
{
    struct society_adoption *x = &s->keeper.segments.adoption;
    struct society_local l;
    int rv = society_keep_look(s, &l, reterr);

    if (rv == 0 && x->ended_ns != 0 && x->unreadable > 0)
        return mk_fault_from(
            reterr, MK_ECORRUPT, &x->damage,
            "cannot read %zu of the old tasks; restore their files from a backup, and "
            "restart the host: %s",
            x->unreadable, x->damage.text);
    if (rv != 0 || x->ended_ns != 0 || l.names.replaying || !society_has_duties(s) ||
        board_archive_pending_of(board_archive_of(l.board.machine), &s->o.key->peer) >=
            BOARD_PENDING_OF_HOST)
        return rv;
    if (x->paths == NULL && old_tasks_begin(x, &l, reterr) != 0)
        return MK_EIO;
    return x->next < x->count ? old_tasks_offer_batch(s, &l, reterr) : old_tasks_end(s, &l, reterr);
}
