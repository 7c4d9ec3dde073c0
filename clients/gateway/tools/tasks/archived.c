/* archived.c - finds one archived task by the certified index (archived.h). */
#include "gateway/tools/tasks/archived.h"

#include "board/words.h"
#include "gateway/tools/page.h"

#include <string.h>

#define NAMESAKES_MAX 16u /* whose records are fetched to see whether an imported id is theirs */

/* --- the maps --------------------------------------------------------------------------------- */

int door_archived_tally(const struct door_board *v, struct board_archive_tally *ret,
                        const struct mk_peer *author)
{
    return board_copy_archive_tally(&v->copy, ret, author);
}

/* Another map has named the segment, so this one will have it. */
int door_archived_segment(const struct door_board *v, struct board_segment *ret, uint32_t number)
{
    return board_copy_read(&v->copy, ret, BOARD_SEGMENTS, &number) == 0 ? 0 : MK_ESTALE;
}

int door_archived_key_changes(const struct door_board *v, struct board_key_changes *ret)
{
    return door_board_need(v, BOARD_TRANSFERS) != NULL ? board_copy_key_changes(&v->copy, ret)
                                                       : MK_ESTALE;
}

int door_archived_locate(const struct door_board *v, struct board_place *ret,
                         const struct mk_id *id, unsigned bytes)
{
    return board_copy_locate(&v->copy, ret, id, bytes);
}

/* An alias has only the start of an id, which may be shorter than the task's short id. */
static int archived_add_places(const struct door_board *v, struct mk_buf *io,
                               const struct mk_id *id)
{
    struct board_page_key key = board_index_key(id);
    struct board_index_page page = {.more = true};
    int rv = 0;

    for (; page.more && (rv = board_copy_read(&v->copy, &page, BOARD_INDEX, &key)) == 0;
         key.page++) {
        for (size_t i = 0; i < page.places.n; i++) {
            const struct board_place *p = &page.places.v[i];

            if (memcmp(&p->task, id, BOARD_ALIAS_BYTES) == 0 &&
                p->standing.tag != board_standing_Replaced)
                mk_buf_put(io, p, sizeof *p);
        }
    }
    return rv == MK_ENOTFOUND ? 0 : rv;
}

int door_archived_locate_imported(const struct door_board *v, struct mk_buf *io_places,
                                  struct mk_str name)
{
    struct board_page_key key = board_sources_key(name);
    struct board_sources_page page = {.more = true};
    bool waits = false;
    struct mk_id id;
    int rv = 0;

    for (; page.more && (rv = board_copy_read(&v->copy, &page, BOARD_SOURCES, &key)) == 0;
         key.page++)
        for (size_t at = 0; board_sources_next(&page, &at, &id, name);)
            waits |= archived_add_places(v, io_places, &id) != 0;
    return waits || rv == MK_ESTALE ? MK_ESTALE : 0;
}

/* --- records ---------------------------------------------------------------------------------- */

const struct door_archived *door_archived_loaded(const struct door_board *v, const struct mk_id *id)
{
    const struct door_archived *x = v->archived;

    while (x != NULL && !mk_id_eq(&x->place.task, id))
        x = x->next;
    return x;
}

/* The pages were looked up for the place, so they are here. */
struct board_page_key door_archived_page_of(const struct door_board *v,
                                            const struct board_place *place)
{
    struct board_page_key key = board_index_key(&place->task);
    struct board_index_page page;

    for (; board_copy_read(&v->copy, &page, BOARD_INDEX, &key) == 0 && page.more; key.page++)
        for (size_t i = 0; i < page.places.n; i++)
            if (mk_id_eq(&page.places.v[i].hash, &place->hash))
                return key;
    return key;
}

/* MK_ENOTFOUND: no host has it. All look-ups begin in the same step. */
static int archived_try_load(const struct door_board *v, const struct door_archived **ret,
                             const struct board_place *place)
{
    struct door_board *view = v->copy.arg;
    struct door_archived *x = mk_arena_take(&v->call->arena, sizeof *x);
    struct board_children children;
    struct board_key_changes changes;
    struct board_segment segment;
    const int has_children = board_copy_read(&v->copy, &children, BOARD_CHILDREN, &place->task);
    const int has_changes = door_archived_key_changes(v, &changes);
    const struct mk_peer *host;
    int rv = door_archived_segment(v, &segment, place->segment);

    if (rv == 0)
        rv = door_fetch_record(v, &x->bytes, &segment, place);
    if (rv != 0 || has_changes != 0 || has_children == MK_ESTALE)
        return rv != 0 ? rv : MK_ESTALE;
    if (!board_archived_open(&x->record, x->bytes, place, changes,
                             has_children == 0 ? &children : NULL, &v->call->arena))
        return MK_ENOTFOUND;
    x->place = *place;
    x->page = door_archived_page_of(v, place);
    host = board_segment_stated_by(&segment, place->position);
    if (host != NULL)
        x->stated_by = (struct mk_opt_peer){true, *host};
    x->next = view->archived;
    *ret = view->archived = x;
    return 0;
}

int door_archived_load(const struct door_board *v, const struct door_archived **ret,
                       const struct board_place *place)
{
    const int rv = archived_try_load(v, ret, place);

    if (rv != MK_ENOTFOUND || v->quiet)
        return rv;
    door_fail(v->call, "not_found",
              "%s is archived, but its file cannot be fetched: no host that answers has segment %u",
              board_name(&place->task, place->name_bytes).text, place->segment);
    door_advise(v->call, "Go on without it, and tell your owner: a host that is down may have the "
                         "file, or a backup. `coalition society members` shows what hosts lack.");
    json_object_set_new(json_object_get(v->call->result, "error"), "archived", json_true());
    return MK_ESTALE;
}

bool door_archived_serve(const struct door_board *v, unsigned surface, struct mk_bytes key,
                         struct mk_bytes *ret, int *ret_status)
{
    const struct door_archived *x;
    const void *value = NULL;
    struct board_note_key entry;

    if (v->archived == NULL || key.n < sizeof entry.task ||
        (surface != BOARD_DETAILS && surface != BOARD_TEXTS && surface != BOARD_TIMELINE))
        return false;
    memcpy(&entry.task, key.p, sizeof entry.task);
    x = door_archived_loaded(v, &entry.task);
    if (x == NULL)
        return false;
    if (surface == BOARD_DETAILS)
        value = &x->record.detail;
    else if (surface == BOARD_TEXTS && x->record.text.some)
        value = &x->record.text.v;
    else if (surface == BOARD_TIMELINE &&
             mk_decode(&entry, &board_note_key_type, key, NULL, NULL) == 0 &&
             entry.index < x->record.timeline.n)
        value = &x->record.timeline.v[entry.index];
    *ret_status = value != NULL ? 0 : MK_ENOTFOUND;
    if (value != NULL)
        *ret = mk_encode_in(&v->call->arena, board_surfaces_v5[surface].value, value);
    return true;
}

/* --- finding ---------------------------------------------------------------------------------- */

int door_archived_find(const struct door_board *v, const struct board_card **io, int status,
                       const struct mk_id *id, unsigned bytes)
{
    const struct door_archived *x;
    struct board_place place;
    int rv;

    /* A name with more digits than the board's task needs may be an archived one's. */
    if (status == 0 ? bytes == sizeof *id || (*io)->name_bytes == bytes : status != MK_ENOTFOUND)
        return status;
    rv = door_archived_locate(v, &place, id, bytes);
    if (rv != 0)
        return rv == MK_ENOTFOUND ? status : rv;
    if (status == 0 &&
        (place.name_bytes <= (*io)->name_bytes || place.standing.tag != board_standing_Certified))
        return 0;
    rv = door_archived_load(v, &x, &place);
    if (rv == 0)
        *io = &x->record.card;
    return rv;
}

int door_task_find_mentioned(const struct door_board *v, const struct board_card **ret,
                             const struct mk_id *id)
{
    const struct door_archived *x = door_archived_loaded(v, id);
    struct board_place place;
    int rv = x != NULL ? 0 : board_copy_find(&v->copy, ret, id, sizeof *id);

    if (rv == MK_ENOTFOUND && (rv = door_archived_locate(v, &place, id, sizeof *id)) == 0)
        rv = archived_try_load(v, &x, &place);
    if (x != NULL || rv != 0)
        *ret = x != NULL ? &x->record.card : NULL;
    return rv;
}

struct board_name door_task_exact_name(const struct door_board *v, const struct mk_id *id)
{
    const struct board_card *card;
    struct board_place place;
    const int rv = board_copy_find(&v->copy, &card, id, sizeof *id);

    if (rv == MK_ENOTFOUND && door_archived_locate(v, &place, id, sizeof *id) == 0)
        return board_name(id, place.name_bytes);
    return board_name(id, rv == 0 ? card->name_bytes : BOARD_NAME_BYTES);
}

int door_archived_match_imported(const struct door_board *v, struct mk_id *io_task,
                                 size_t *io_matches, struct mk_str name)
{
    struct mk_buf found = {0};
    int rv = door_archived_locate_imported(v, &found, name);
    const struct board_place *places = (const void *)found.p;
    const size_t n = found.n / sizeof *places;

    for (unsigned stated = 0; rv == 0 && stated <= (*io_matches == 0); stated++) {
        for (size_t i = 0; i < n && v->call->result == NULL; i++) {
            const struct door_archived *x;

            if ((places[i].standing.tag == board_standing_Stated) != stated ||
                (*io_matches > 0 && mk_id_eq(io_task, &places[i].task)))
                continue;
            if (n <= NAMESAKES_MAX && door_archived_load(v, &x, &places[i]) != 0) {
                rv = MK_ESTALE;
            } else if (n > NAMESAKES_MAX || board_words_equal(x->record.detail.source.v.id, name)) {
                *io_task = places[i].task;
                ++*io_matches;
            }
        }
    }
    mk_buf_done(&found);
    return rv;
}

bool door_archived_may_change(const struct door_board *v, const struct mk_id *id)
{
    const struct door_archived *x = door_archived_loaded(v, id);

    if (x == NULL || !x->stated_by.some)
        return true;
    door_fail(v->call, "refused",
              "task: only an uncertified record of it remains, from a host's old archive");
    door_advise(v->call, "It cannot be changed. Post a new task with what you need of its text.");
    return false;
}

void door_archived_mark(const struct door_board *v, json_t *io, const struct board_card *card)
{
    const struct door_archived *x = door_archived_loaded(v, &card->id);

    if (x != NULL)
        json_object_set_new(io, "archived", json_true());
    if (x != NULL && x->stated_by.some)
        json_object_update_new(io, json_pack("{s:b,s:o}", "uncertified", true, "stated_by",
                                             door_page_host_name(v->call->door, &x->stated_by.v)));
}
