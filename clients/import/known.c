/* known.c - see known.h. */
#include "import/known.h"

#include "board/erasure.h"
#include "import/postponing.h"
#include "import/texts.h"

#include <stdio.h>
#include <string.h>

void import_knowledge_init(struct import_knowledge *ret, const struct backlog *b, bool for_update)
{
    const char *name;
    json_t *record;

    *ret = (struct import_knowledge){json_object(),
                                     json_object(),
                                     json_object(),
                                     .open = json_object(),
                                     .unlisted = json_object(),
                                     .linked = json_object(),
                                     .for_update = for_update};
    json_object_foreach(b->records, name, record)
    {
        const char *task = web_get_text(json_object_get(record, "coalition"), "task");

        if (mk_id_unhex(&(struct mk_id){{0}}, mk_str_of(task)) == 0)
            json_object_set_new(ret->wanted, task, json_true());
    }
}

void import_knowledge_done(struct import_knowledge *k)
{
    json_decref(k->wanted);
    json_decref(k->by_id);
    json_decref(k->by_name);
    json_decref(k->open);
    json_decref(k->unlisted);
    json_decref(k->linked);
    mk_buf_done(&k->tasks);
    mk_buf_done(&k->movable);
    mk_arena_done(&k->arena);
}

static struct import_known *known_at(const struct import_knowledge *k, const json_t *index)
{
    struct import_known *const *all = (const void *)k->tasks.p;

    return index != NULL ? all[json_integer_value(index)] : NULL;
}

const struct import_known *import_known_by_id(const struct import_knowledge *k, const char *id)
{
    return known_at(k, json_object_get(k->by_id, id));
}

const struct import_known *import_known_by_name(const struct import_knowledge *k, const char *name)
{
    return known_at(k, json_object_get(k->by_name, name));
}

bool import_known_has_key(const struct import_known *t, const char *name, const char *key)
{
    return strcmp(key, strcmp(name, "text") == 0     ? t->text
                       : strcmp(name, "result") == 0 ? t->result
                                                     : t->rest) == 0;
}

bool import_known_has_part(const struct import_known *t, const char *id)
{
    char line[BOARD_SOURCE_MAX];

    snprintf(line, sizeof line, "\n%s\n", id);
    return t != NULL && strstr(t->parts, line) != NULL;
}

struct mk_ids import_origin_ids(const json_t *origin, const char *key, struct mk_arena *a)
{
    const json_t *list = json_object_get(origin, key);
    const size_t count = mk_min(json_array_size(list), BOARD_AFTER_MAX);
    struct mk_id *ids = count > 0 ? mk_arena_take(a, count * sizeof *ids) : NULL;
    size_t n = 0;

    for (size_t i = 0; i < count; i++)
        n += mk_id_unhex(&ids[n], web_str(json_array_get(list, i))) == 0;
    return (struct mk_ids){ids, n};
}

static void known_copy_key(char out[IMPORT_KEY_TEXT], const json_t *origin, const char *name)
{
    const struct mk_str key = web_get_str(origin, name);

    if (key.n == IMPORT_KEY_TEXT - 1)
        memcpy(out, key.p, key.n);
}

/* May its record have got another id (drafts.c)? */
static bool known_may_have_moved(const struct import_knowledge *k, const struct backlog *b,
                                 const struct import_task *t)
{
    return k->for_update && t->origin != NULL &&
           (t->card.stage.tag < board_stage_Done ||
            (t->card.stage.tag == board_stage_Done && t->rank != IMPORT_REPLACED &&
             web_get_number(t->origin, "stage") == board_stage_Open)) &&
           b->format != NULL && strcmp(b->format, BACKLOG_MARKDOWN) == 0;
}

/* It keeps its place among its namesakes. */
static void known_fill(struct import_knowledge *k, struct import_known *io, const struct backlog *b,
                       const struct import_task *t)
{
    struct mk_arena *a = &k->arena;
    const uint64_t late_links = import_nonce("links", "");
    struct mk_buf parts = {0};

    *io = (struct import_known){io->namesake,
                                t->card.id,
                                t->card.author,
                                t->card.stage.tag,
                                t->rank,
                                t->card.posted,
                                t->detail.source.v.created_ms,
                                t->stated_by.some,
                                mk_arena_str(a, web_get_str(t->origin, "source")).p,
                                .late = import_origin_ids(t->origin, "late", a),
                                .name_bytes = t->card.name_bytes,
                                .postponed_until_ms =
                                    import_tags_until(json_object_get(t->origin, "tags"))};
    io->name = mk_arena_str(a, t->detail.source.v.id).p;
    io->replaces = mk_arena_str(a, web_get_str(t->origin, "replaces")).p;
    io->assignee = mk_arena_str(a, t->detail.source.v.assignee);
    known_copy_key(io->title, t->origin, "title");
    known_copy_key(io->digest, t->origin, "digest");
    known_copy_key(io->text, t->origin, "text");
    known_copy_key(io->result, t->origin, "result");
    known_copy_key(io->rest, t->origin, "rest");
    for (size_t i = 0; i < t->n_records; i++) {
        const struct mk_str id = t->records[i].source.v.id;
        const enum board_kind_tag kind = t->records[i].kind.tag;

        io->has_work |=
            kind == board_kind_Claimed || (kind == board_kind_Note && !t->records[i].source.some);
        if (t->records[i].nonce == late_links)
            io->late.n = 0;
        if (board_record_is_erasure(&t->records[i]))
            io->erased_ms = mk_max(t->records[i].at_ms, 1);
        if (t->records[i].source.some && id.n > 0 && memchr(id.p, '\n', id.n) == NULL)
            mk_buf_printf(&parts, "\n%.*s\n", (int)id.n, id.p);
    }
    io->parts = parts.n > 0 ? mk_arena_str(a, mk_buf_str(&parts)).p : "";
    mk_buf_done(&parts);
    if (k->for_update && t->origin != NULL)
        io->state = import_state_of(t, io->late,
                                    io->erased_ms > 0 || backlog_lacks(b, BACKLOG_FIELD_URL) ||
                                        backlog_lacks(b, BACKLOG_FIELD_BODY) ||
                                        known_may_have_moved(k, b, t),
                                    a);
}

static bool known_is_older(const struct import_known *x, const struct import_known *y)
{
    return x->posted != y->posted ? x->posted < y->posted : mk_id_cmp(&x->id, &y->id) < 0;
}

static void known_link(struct import_knowledge *k, struct mk_str name, json_t *index)
{
    struct import_known *before = known_at(k, json_object_getn(k->by_name, name.p, name.n));
    struct import_known *added = known_at(k, index);

    if (before == NULL || known_is_older(added, before)) {
        added->namesake = before;
        json_object_setn(k->by_name, name.p, name.n, index);
        return;
    }
    while (before->namesake != NULL && known_is_older(before->namesake, added))
        before = before->namesake;
    added->namesake = before->namesake;
    before->namesake = added;
}

static void known_note_links(struct import_knowledge *k, const struct import_task *t,
                             const struct import_state *state)
{
    const struct import_version base = state != NULL ? state->base : (struct import_version){0};

    for (size_t i = 0; i < t->card.after.n; i++) {
        if (!mk_id_among(&t->card.after.v[i], base.after.v, base.after.n))
            json_object_set_new(k->linked, MK_HEX(&t->card.after.v[i]), json_true());
    }
    if (t->detail.parent.some &&
        !(base.parent.some && mk_id_eq(&base.parent.v, &t->detail.parent.v)))
        json_object_set_new(k->linked, MK_HEX(&t->detail.parent.v), json_true());
}

void import_knowledge_add(struct import_knowledge *k, const struct backlog *b,
                          const struct import_task *t)
{
    const struct mk_str name = t->detail.source.v.id;
    const bool named =
        t->origin != NULL && name.n > 0 && json_object_getn(b->records, name.p, name.n) != NULL;
    struct import_known *known, movable = {0};
    char hex[MK_ID_HEX];
    json_t *index;

    if (known_may_have_moved(k, b, t)) {
        known_fill(k, &movable, b, t);
        mk_buf_put(&k->movable, &movable, sizeof movable);
    }
    if (t->card.stage.tag < board_stage_Done) {
        mk_peer_hex(&t->card.author, hex);
        web_set_number(k->open, hex, web_get_number(k->open, hex) + 1);
        if (k->for_update)
            known_note_links(k, t, movable.state);
        if (movable.state == NULL && k->for_update && t->origin != NULL && !named) {
            backlog_tally(k->unlisted, web_get_text(t->origin, "source"),
                          mk_arena_str(&k->arena, name).p);
        }
    }
    mk_id_hex(&t->card.id, hex);
    known = known_at(k, json_object_get(k->by_id, hex));
    if (known != NULL && known->rank <= t->rank)
        known_fill(k, known, b, t);
    if (known != NULL || t->rank == IMPORT_REPLACED || (!named && !web_has(k->wanted, hex)))
        return;
    known = mk_arena_take(&k->arena, sizeof *known);
    known_fill(k, known, b, t);
    index = json_integer((json_int_t)json_object_size(k->by_id));
    mk_buf_put(&k->tasks, (const void *)&known, sizeof(struct import_known *));
    json_object_set_new(k->by_id, hex, index);
    if (named)
        known_link(k, name, index);
}
