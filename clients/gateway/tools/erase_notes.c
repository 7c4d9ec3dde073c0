/* erase_notes.c - lists and erases the versions of shared notes (erase_posts.h). */
#include "gateway/calls/names.h"
#include "gateway/calls/surfaces.h"
#include "gateway/tools/erase_posts.h"
#include "gateway/tools/table.h"

#include <internal/authored.h>
#include <mosaik/base64.h>

static struct door_surface *versions_need(struct door_call *c)
{
    struct door_surface *s = door_surface_named(&c->door->catalog, MK_STR(DOOR_MEMORY));

    if (!c->raw || s == NULL) {
        door_fail(c, "not_found", "the coalition has no " DOOR_MEMORY);
        return NULL;
    }
    return door_need_part(c, s, DOOR_HEAD) && door_need_names(c) ? s : NULL;
}

static void versions_answer(struct door_call *c, const struct mk_authored_page *page)
{
    json_t *texts = json_array();

    for (size_t i = 0; i < page->versions.n; i++) {
        const struct mk_authored_version *v = &page->versions.v[i];
        const bool erased = mk_authored_is_erased(v);

        json_array_append_new(
            texts,
            json_pack("{s:I,s:o,s:b,s:b,s:o,s:o,s:I}", "version", (json_int_t)v->id, "by",
                      v->author.some ? door_name_of(c->door, &v->author.v) : json_string("unknown"),
                      "current", v->ended == 0, "erased", erased, "key", door_base64(v->key),
                      "text", door_base64(erased ? (struct mk_bytes){0} : v->value), "bytes",
                      (json_int_t)v->bytes));
    }
    c->result = json_pack("{s:o,s:I,s:I}", "texts", texts, "from", (json_int_t)page->from, "offset",
                          (json_int_t)page->offset);
}

static void versions_list(struct door_call *c)
{
    const struct mk_bytes key = mk_str_bytes(web_get_str(c->arguments, "key"));
    const uint64_t from = web_get_number(c->arguments, "from");
    const struct mk_authored_query q = {
        {web_has(c->arguments, "key"), mk_encode_in(&c->arena, &mk_blob_type, &key)},
        .from = from != 0 ? from : UINT64_MAX,
        .offset = web_get_number(c->arguments, "offset"),
        .limit = UINT8_MAX};
    const struct door_surface *s = versions_need(c);
    struct mk_authored_page page;

    if (s == NULL)
        return;
    if (!c->queried)
        door_query(c, s->component, &mk_authored_query_type, &q);
    else if (c->status != 0)
        door_fail_by(c, s->component, c->status, &c->fault);
    else if (mk_decode(&page, &mk_authored_page_type, mk_buf_bytes(&c->answer), &c->arena, NULL) !=
             0)
        door_fail(c, "unreachable", "a host's answer is malformed");
    else
        versions_answer(c, &page);
}

const struct door_tool door_note_texts = {"note_texts", versions_list};

static void versions_send(struct door_call *c, const struct door_surface *s)
{
    struct mk_buf command = {0};

    mk_buf_put(&command, MK_AUTHORED_ERASE_PREFIX.p, MK_AUTHORED_ERASE_PREFIX.n);
    if (mk_base64_get(&command, web_get_str(c->arguments, "command")) == 0)
        door_send_bytes(c, s->component, mk_buf_bytes(&command));
    else
        door_fail(c, "argument", "command: expected an AuthoredErase in base64");
    mk_buf_done(&command);
}

static void versions_erase(struct door_call *c)
{
    const struct door_surface *s = versions_need(c);
    struct mk_authored_erased answer;

    if (s != NULL && !c->sent)
        versions_send(c, s);
    if (s == NULL || !c->sent || door_erase_has_failed(c, s->component))
        return;
    if (mk_decode(&answer, &mk_authored_erased_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0)
        c->result = json_pack("{s:I,s:I}", "erased", (json_int_t)answer.erased, "denied",
                              (json_int_t)answer.denied);
    else
        door_fail(c, "unreachable", "a host's answer is malformed");
}

const struct door_tool door_note_erase = {"note_erase", versions_erase};
