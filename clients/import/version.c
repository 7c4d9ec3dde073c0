/* version.c - see version.h. */
#include "import/version.h"

#include "board/aside.h"
#include "board/withholding.h"
#include "gateway/tools/tasks/source_fields.h"
#include "import/known.h"
#include "import/postponing.h"
#include "import/texts.h"

#include <mosaik/base64.h>

MK_SEQ_DEFINE(import_hashes, mk_u64, BOARD_TAGS_MAX, 0)
MK_STRUCT_DEFINE(import_version, "ImportVersion", IMPORT_VERSION_TABLE)

uint64_t import_hash(struct mk_str text)
{
    const struct mk_id hash = mk_hash(mk_str_bytes(text));

    return mk_read_u64le(&(struct mk_reader){hash.b, sizeof hash.b});
}

struct import_version import_version_of(struct mk_str text, enum board_stage_tag stage,
                                        const struct board_fields *f, struct mk_arena *a)
{
    uint64_t *tags = mk_arena_take(a, BOARD_TAGS_MAX * sizeof *tags);
    const bool ended = stage == board_stage_Done || stage == board_stage_Cancelled;
    struct import_version v = {.stage = {ended ? stage : board_stage_Open},
                               .priority = f->priority,
                               .parent = f->parent,
                               .assignee = f->assignee,
                               .after = f->after,
                               .tags = {tags}};

    /* Keeping a task and asking a question happen only on the board. */
    if (board_kept_until(f->tags) != 0)
        v.assignee = (struct mk_opt_peer){0};
    v.title = import_hash(mk_str_cut(&text, '\n'));
    v.body = import_hash(text);
    for (size_t i = 0; i < f->tags.n; i++) {
        const uint64_t until_ms = import_tag_until(f->tags.v[i]);

        if (mk_str_is(f->tags.v[i], BOARD_QUESTION) || board_tag_is_of_assignment(f->tags.v[i]))
            continue;
        v.postponed_until_ms = mk_max(v.postponed_until_ms, until_ms);
        if (until_ms == 0 && board_repository_of(f->tags.v[i]).name.n == 0)
            tags[v.tags.n++] = import_hash(f->tags.v[i]);
    }
    return v;
}

json_t *import_version_json(const struct import_version *v)
{
    struct mk_buf bytes = {0}, text = {0};

    mk_encode(&bytes, &import_version_type, v);
    mk_base64_put(&text, mk_buf_bytes(&bytes));
    mk_buf_done(&bytes);
    return web_json_string(&text);
}

const char *import_shown_key(const struct board_source *source, struct mk_bytes extra,
                             struct mk_arena *a)
{
    const struct board_record record = {.kind = {board_kind_Imported}, .text = extra};

    return import_key_of(json_pack("[o,o,o]", json_text(mk_arena_str(a, source->status)),
                                   json_text(mk_arena_str(a, source->assignee)),
                                   door_source_fields_of(&record)),
                         a);
}

/* --- a task on the board ---------------------------------------------------------------------- */

static struct mk_str version_whole_text(const struct import_task *t, struct mk_bytes start,
                                        struct mk_arena *a)
{
    return import_task_join(t, web_get_text(t->origin, "text"), start, NULL, NULL, a);
}

/* Its first blockers with those that the import added later. Release 0.4.0 also gave a task those
 * of its parent. An update removes them, except from a task that has ended, where they do no harm.
 */
static struct board_after version_first_blockers(const struct import_task *t,
                                                 struct board_after first, struct mk_ids pending,
                                                 struct mk_arena *a)
{
    const struct mk_ids late = import_origin_ids(t->origin, "late", a);
    const struct mk_ids inherited = import_origin_ids(t->origin, "inherited", a);
    const bool ended =
        t->card.stage.tag == board_stage_Done || t->card.stage.tag == board_stage_Cancelled;
    struct mk_id *ids = mk_arena_take(a, BOARD_AFTER_MAX * sizeof *ids);
    size_t n = 0;

    for (size_t i = 0; i < first.n + late.n && n < BOARD_AFTER_MAX; i++) {
        const struct mk_id *id = i < first.n ? &first.v[i] : &late.v[i - first.n];

        if (!mk_id_among(id, ids, n) && !mk_id_among(id, pending.v, pending.n) &&
            !(ended && mk_id_among(id, inherited.v, inherited.n)))
            ids[n++] = *id;
    }
    return (struct board_after){ids, n};
}

/* An edit's record has the values before it. */
static struct import_version version_as_posted(const struct import_task *t, struct board_fields f,
                                               struct mk_ids pending, struct mk_arena *a)
{
    const uint64_t stage = web_get_number(t->origin, "stage");
    struct mk_bytes text = t->text.v;
    struct import_version v;

    for (size_t i = t->n_records; i-- > 0;) {
        const struct board_record *r = &t->records[i];

        if (r->kind.tag != board_kind_Edited)
            continue;
        f = r->kind.u.edited.from;
        if ((r->kind.u.edited.changed & BOARD_SET_TEXT) != 0)
            text = r->text;
    }
    f.after = version_first_blockers(t, f.after, pending, a);
    v = import_version_of(version_whole_text(t, text, a),
                          stage < BOARD_STAGES ? (enum board_stage_tag)stage : board_stage_Open, &f,
                          a);
    v.updated_ms = t->detail.source.v.updated_ms;
    return v;
}

static void version_keep(void *ret, const struct mk_type *type, const void *value,
                         struct mk_arena *a)
{
    /* A value beyond the limits of its type is not kept. */
    (void)mk_decode(ret, type, mk_encode_in(a, type, value), a, NULL);
}

const struct import_state *import_state_of(const struct import_task *t, struct mk_ids pending,
                                           bool with_extra, struct mk_arena *a)
{
    const struct board_detail *d = &t->detail;
    const struct board_fields fields = {d->priority,    d->parent,     d->assignee, d->reviewer,
                                        t->card.review, t->card.after, t->card.tags};
    const struct mk_bytes extra = t->records[0].text;
    struct import_state *s = mk_arena_take(a, sizeof *s);
    struct mk_arena scratch = {0};
    const struct mk_str text = version_whole_text(t, t->text.v, &scratch);
    struct mk_buf buffer = {0};
    struct import_version base;

    version_keep(&s->fields, &board_fields_type, &fields, a);
    s->now = import_version_of(text, t->card.stage.tag, &s->fields, a);
    if (mk_base64_get(&buffer, web_get_str(t->origin, "base")) != 0 ||
        mk_decode(&base, &import_version_type, mk_buf_bytes(&buffer), &scratch, NULL) != 0)
        base = version_as_posted(t, fields, pending, &scratch);
    version_keep(&s->base, &import_version_type, &base, a);
    /* Only a text that is merged from both sides needs the board's words. */
    if (s->now.stage.tag == board_stage_Open || with_extra || s->now.title != base.title ||
        s->now.body != base.body)
        s->text = mk_arena_str(a, text);
    s->records = d->records;
    s->claimed_until_ms = t->card.stage.tag == board_stage_Submitted ? UINT64_MAX
                          : t->card.stage.tag == board_stage_Held    ? t->card.until_ms
                                                                     : 0;
    s->archived = t->archived;
    mk_buf_clear(&buffer);
    if (json_array_size(json_object_get(t->origin, "lengths")) > 0)
        web_dump(&buffer, json_object_get(t->origin, "lengths"), 0);
    s->lengths = mk_arena_keep(a, &buffer).p;
    s->shown = mk_arena_printf(a, "%s", import_shown_key(&d->source.v, extra, &scratch));
    if (with_extra)
        s->extra = mk_arena_str(a, mk_bytes_str(extra));
    mk_arena_done(&scratch);
    return s;
}
