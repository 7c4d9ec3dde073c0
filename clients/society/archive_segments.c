/* archive_segments.c - see archive_segments.h.
 *
 * Only the board's state says which files are segments and which of their records are current, so
 * this replays the host's log. */
#include "archive_segments.h"

#include "board/archiving.h"
#include "board/words.h"
#include "internal.h"
#include "kit/forking.h"
#include "adoption.h"

#include <internal/fork.h>
#include <mosaik/loop.h>

#include <string.h>

struct segment_reader {
    struct coa_tool *t;
    struct membership membership;
    struct membership_list members; /* empty if the host has no copy */
    struct mk_env *store;
    struct coa_copy board, names;
    struct mk_id deployment; /* of the board */
    struct society_local local;
    bool has_archive;
};

static int reader_replay(struct segment_reader *r, struct coa_copy *ret,
                         struct mk_hosted *ret_state, const char *file, struct mk_fault *reterr)
{
    const struct membership_charter *c = r->membership.charter;
    struct coa_organism_ids ids;
    size_t i = 0;
    int rv;

    while (i < c->n_organisms && !mk_str_is(c->files.v[1 + i].name, file))
        i++;
    if (i == c->n_organisms)
        return mk_fault(reterr, MK_ENOTFOUND, "the society has no %s", file);
    rv = coa_copy_open_organism(r->store, ret, &c->organisms[i], reterr);
    if (rv != 0)
        return rv;
    *ret_state = (struct mk_hosted){ret->machine, mk_replay_content(ret->replay)};
    coa_organism_file_ids(&c->organisms[i], &ids);
    if (c->organisms[i].service == &board_service) {
        r->deployment = ids.organism_id;
        r->has_archive = board_archive_of(ret->machine) != NULL;
    }
    return 0;
}

static int reader_open(struct segment_reader *r, const char *dir)
{
    struct coa_tool *t = r->t;
    struct mk_fault why;
    int rv;

    r->local = (struct society_local){t->loop, dir};
    if (!door_path_exists(mk_files_join(&t->arena, dir, MK_STR("state/log"))))
        return 0;
    rv = society_read(t, &r->membership, dir);
    if (rv != 0)
        return rv;
    /* Without a copy of the members, authors have no names. */
    (void)society_copy_read(&r->membership, &r->members, &(uint64_t){0}, NULL);
    rv = society_open_store(t, &r->store, NULL, dir, &why);
    if (rv != 0)
        return coa_tool_fail(t, rv, &why);
    rv = reader_replay(r, &r->board, &r->local.board, "board" MEMBERSHIP_ORGANISM, &why);
    if (rv == 0 && r->has_archive)
        rv = reader_replay(r, &r->names, &r->local.names, SOCIETY_NAMES MEMBERSHIP_ORGANISM, &why);
    if (rv == 0 || (rv == MK_ENOTFOUND && !r->has_archive))
        return 0;
    return coa_tool_error_from(t, rv, &why, "cannot read the board's archive in %s: %s", dir,
                               why.text);
}

static void reader_close(struct segment_reader *r)
{
    coa_copy_close(&r->board);
    coa_copy_close(&r->names);
    mk_loop_free(r->store);
    membership_list_done(&r->members);
    membership_done(&r->membership);
}

/* --- segments --------------------------------------------------------------------------------- */

/* A segment that was stored a moment ago may be only in the state. */
static int reader_load(struct segment_reader *r, struct mk_buf *out, const struct board_file *file)
{
    const struct board_archive *x = board_archive_of(r->board.machine);

    for (const struct board_sealed *s = coa_table_oldest(&x->sealed); s != NULL;
         s = coa_table_newer(s)) {
        if (mk_id_eq(&s->hash, &file->hash)) {
            mk_buf_put(out, s->bytes.p, s->bytes.n);
            return 0;
        }
    }
    return mk_filestore_load(r->store, out, &r->deployment,
                             &(struct mk_file_id){file->hash, file->size});
}

/* The map `names` has only agents. */
static json_t *reader_host_name(const struct segment_reader *r, const struct mk_peer *host)
{
    const struct membership_record *x = membership_list_of(&r->members, host);

    return x != NULL ? json_text(x->name) : json_id(host);
}

static void reader_show_record(struct segment_reader *r, struct society_segment_walk *io,
                               const struct board_place *place, const struct board_segment *segment,
                               struct mk_bytes bytes)
{
    const struct mk_peer *host = board_segment_stated_by(segment, place->position);
    struct mk_arena a = {0};
    struct board_archived record;

    if (board_archived_decode(&record, bytes, &a, NULL) == 0 &&
        (io->source == NULL ||
         (record.detail.source.some &&
          board_words_equal(record.detail.source.v.id, mk_str_of(io->source)))) &&
        !(segment->hosts.n > 0 &&
          door_path_exists(mk_arena_printf(&a, "%s/" SOCIETY_ARCHIVE "/tasks/%s.json", io->dir,
                                           MK_HEX(&record.card.id))))) {
        json_t *row;

        record.card.name_bytes = (uint8_t)mk_max(record.card.name_bytes, place->name_bytes);
        board_archived_update(
            &record, place->segment, board_key_changes_of(r->local.board.surfaces, &a),
            society_local_get(&r->local.board, BOARD_CHILDREN, &record.card.id, &a));
        row = society_archive_record_json(&r->local, &record);
        if (host != NULL)
            json_object_set_new(row, "stated_by", reader_host_name(r, host));
        if (place->standing.tag == board_standing_Replaced)
            json_object_set_new(row, "replaced", json_true());
        io->show(r->t, row);
        io->shown++;
        json_decref(row);
    }
    mk_arena_done(&a);
}

/* Shows the record at one place, or else all current ones of that segment. */
static int reader_show_segment(struct segment_reader *r, struct society_segment_walk *io,
                               uint32_t number, const struct board_place *only)
{
    struct mk_arena a = {0};
    const struct board_segment *segment = board_segment_at(r->local.board.surfaces, number, &a);
    struct mk_buf file = {0};
    const int rv = reader_load(r, &file, &segment->file);
    struct mk_reader rest = {file.p, rv == 0 ? file.n : 0};
    struct mk_bytes record;

    for (unsigned i = 0; board_segment_next(&rest, &record); i++)
        if (only != NULL ? i == only->position : !board_segment_is_superseded(segment, i))
            reader_show_record(
                r, io,
                only != NULL ? only
                             : &(struct board_place){.segment = number, .position = (uint8_t)i},
                segment, record);
    mk_buf_done(&file);
    mk_arena_done(&a);
    if (rv == 0)
        return 0;
    return coa_tool_error(r->t, rv,
                          "segment %u of the archive is %s; a running host fetches it from the "
                          "others within a minute of its start or of the file's removal. If none "
                          "has it, restore a backup",
                          number, rv == MK_ENOTFOUND ? "not on this host" : "unreadable");
}

/* A damaged segment does not hide the others. */
static int reader_show(struct segment_reader *r, struct society_segment_walk *io)
{
    const struct mk_surfaces *s = r->local.board.surfaces;
    const struct board_places bucket =
        io->task != NULL ? board_bucket_of(s, io->task, &r->t->arena) : (struct board_places){0};
    const size_t n = io->task != NULL ? bucket.n : mk_map_count(s, BOARD_SEGMENTS);
    int status = 0;

    for (uint32_t i = 0; i < n; i++) {
        int shown = 0;

        if (io->task == NULL)
            shown = reader_show_segment(r, io, i, NULL);
        else if (memcmp(&bucket.v[i].task, io->task, io->bytes) == 0)
            shown = reader_show_segment(r, io, bucket.v[i].segment, &bucket.v[i]);
        status = status != 0 ? status : shown;
    }
    return status;
}

int society_segments_walk(struct coa_tool *t, struct society_segment_walk *io)
{
    struct segment_reader r = {t};
    int status = reader_open(&r, io->dir);

    if (status == 0 && r.has_archive)
        status = reader_show(&r, io);
    reader_close(&r);
    return status;
}

/* --- what is missing -------------------------------------------------------------------------- */

static void reader_print_missing(struct segment_reader *r)
{
    struct coa_tool *t = r->t;
    const struct mk_ids ids = society_missing_tasks(&r->local, /* reads_files= */ true, &t->arena);

    for (size_t i = 0; i < ids.n; i++) {
        const struct board_name name = board_name(&ids.v[i], BOARD_NAME_BYTES);

        if (t->json)
            web_print(t, json_pack("{s:s,s:s}", "task", name.text, "id", MK_HEX(&ids.v[i])));
        else
            coa_tool_print(t, "%s", name.text);
    }
    if (t->json)
        return;
    if (ids.n == 0)
        coa_tool_note(t,
                      "no task that left the board under an earlier release is missing, as far as "
                      "this host knows; `coalition doctor` reports lost files of the archive");
    else
        coa_tool_note(t,
                      "no host has sent these tasks (%zu in all); if a backup or a former host has "
                      "archive/tasks, copy its files into that folder of a voting host, and "
                      "restart it",
                      ids.n);
}

int society_segments_print_missing(struct coa_tool *t, const char *dir)
{
    struct segment_reader r = {t};
    int status = reader_open(&r, dir);

    if (status == 0 && r.has_archive)
        reader_print_missing(&r);
    else if (status == 0)
        status = coa_tool_error(
            t, MK_ENOTSUP, "the board has no archive of its own yet; start a quorum of the hosts");
    reader_close(&r);
    return status;
}
