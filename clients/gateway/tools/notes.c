/* notes.c - see notes.h. */
#include "gateway/tools/notes.h"
#include "gateway/calls/names.h"
#include "gateway/tools/tasks/tasks.h"

#include <internal/authored.h>
#include <internal/cause.h>

#include <inttypes.h>
#include <string.h>

static bool notes_query(struct door_call *c, struct mk_authored_query *ret,
                        const struct door_surface *s)
{
    struct mk_str after = web_get_str(c->arguments, "after");

    *ret = (struct mk_authored_query){.key.some = web_has(c->arguments, "key"),
                                      .prefix = mk_str_bytes(web_get_str(c->arguments, "prefix")),
                                      .from = UINT64_MAX,
                                      .limit = (uint8_t)web_get_number(c->arguments, "limit")};
    if (strcmp(s->spec.name, "notes") != 0)
        return door_fail(c, "argument", "history: only " DOOR_MEMORY " has one; leave it out");
    if (ret->key.some &&
        !door_key_parse(&ret->key.v, s, web_get_str(c->arguments, "key"), &c->arena))
        return door_fail(c, "argument", "key: give it as an item of %s shows it", s->name);
    return after.n == 0 ||
           (mk_str_u64(&ret->from, mk_str_cut(&after, '.'), UINT64_MAX) == 0 &&
            mk_str_u64(&ret->offset, after, UINT32_MAX) == 0) ||
           door_fail(c, "argument", "after: `next` of an earlier page of the history");
}

static json_t *notes_name(struct door_call *c, const struct mk_opt_peer *peer)
{
    return peer->some ? door_name_of(c->door, &peer->v) : NULL;
}

static bool notes_find_eraser(struct mk_peer *ret, const struct mk_authored_version *v)
{
    const size_t before = strlen(MK_AUTHORED_ERASED_BY);

    return mk_authored_is_erased(v) && v->value.n > before + 2 * sizeof *ret &&
           mk_unhex(ret->b, sizeof ret->b, (const char *)v->value.p + before, 2 * sizeof *ret) == 0;
}

static json_t *notes_row(struct door_call *c, const struct mk_authored_version *v, uint64_t offset)
{
    json_t *entry = json_pack("{s:o,s:o}", "key", door_body(v->key), "value", door_body(v->value));
    json_t *row =
        json_pack("{s:s,s:o*,s:o*,s:o*,s:o*,s:o}", "state",
                  v->ended == 0 ? "current"
                  : v->deleted  ? "deleted"
                                : "replaced",
                  "author", notes_name(c, &v->author), "at",
                  v->author.some ? door_task_date(v->written_ms) : NULL, "changed_by",
                  notes_name(c, &v->ended_by), "changed_at", door_task_date(v->ended_ms),
                  "untrusted", c->raw ? json_incref(entry) : door_shown(entry, SIZE_MAX, ""));
    struct mk_peer eraser;

    door_mark_optional(c->door, row, "author", &v->author);
    door_mark_optional(c->door, row, "changed_by", &v->ended_by);
    if (notes_find_eraser(&eraser, v)) {
        json_object_set_new(row, "erased_by", door_name_of(c->door, &eraser));
        json_object_set_new(json_object_get(row, "untrusted"), "value",
                            json_string(MK_AUTHORED_ERASED));
    }
    if (v->value.n < v->bytes) {
        web_set_number(row, "offset", offset);
        web_set_number(row, "bytes", v->bytes);
    }
    json_decref(entry);
    return row;
}

static void notes_answer(struct door_call *c, const struct mk_authored_query *q)
{
    struct mk_authored_page page;
    json_t *items;

    if (mk_decode(&page, &mk_authored_page_type, mk_buf_bytes(&c->answer), &c->arena, NULL) != 0) {
        door_fail(c, "unreachable", "history: a host's answer is malformed");
        return;
    }
    items = json_array();
    for (size_t i = 0; i < page.versions.n; i++) {
        const struct mk_authored_version *v = &page.versions.v[i];

        json_array_append_new(items, notes_row(c, v, v->id == q->from ? q->offset : 0));
    }
    c->result = json_pack(
        "{s:o,s:o?,s:b}", "items", items, "next",
        page.from != 0 ? json_sprintf("%" PRIu64 ".%" PRIu64, page.from, page.offset) : NULL,
        "more", page.from != 0);
}

void door_notes_history(struct door_call *c, struct door_surface *s)
{
    struct mk_authored_query q;

    if (!notes_query(c, &q, s) || !door_need_part(c, s, DOOR_HEAD) || !door_need_names(c))
        return;
    if (!c->queried)
        door_query(c, s->component, &mk_authored_query_type, &q);
    else if (c->status == MK_EREFUSED && !mk_is_acl_refusal(c->status, &c->fault))
        door_fail(c, "refused", "history: only a society's notes have one; leave it out");
    else if (c->status != 0)
        door_fail_by(c, s->component, c->status, &c->fault);
    else
        notes_answer(c, &q);
    door_add_vouching(c);
}
