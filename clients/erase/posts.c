/* posts.c - finds messages, versions of notes and names of reservations (finding.h). */
#include "erase/finding.h"

#include "web/json.h"

#include <internal/authored.h>
#include <mosaik/base64.h>

#include <inttypes.h>

#define POSTS_KEY_SHOWN 80u /* bytes */

/* --- messages --------------------------------------------------------------------------------- */

static void posts_add_message(json_t *io_findings, const json_t *row)
{
    json_t *index = json_object_get(row, "index");

    json_array_append_new(io_findings,
                          json_pack("{s:o,s:[{s:s,s:O}],s:s,s:{s:O}}", "subject",
                                    json_sprintf("message %" PRIu64, web_get_number(row, "index")),
                                    "texts", "what", "all of it", "by", json_object_get(row, "by"),
                                    "tool", "message_erase", "arguments", "index", index));
}

static void posts_mention_attachments(json_t *io_findings, const json_t *row)
{
    const json_t *ids = json_object_get(row, "attachments");

    for (size_t i = 0; i < json_array_size(ids); i++)
        erase_add_remark(io_findings,
                         json_sprintf("its attachment stays; erase that with --attachment %s",
                                      json_string_value(json_array_get(ids, i))));
}

/* Takes the numbers of the private messages that this agent cannot decrypt. */
static void posts_mention_unreadable(json_t *io_findings, json_t *numbers)
{
    const size_t n = json_array_size(numbers);
    struct mk_buf text = {0};

    mk_buf_printf(
        &text,
        "%zu private message%s not searched, since only the author and the recipient can read one:",
        n, n == 1 ? " was" : "s were");
    for (size_t i = 0; i < n; i++)
        mk_buf_printf(&text, "%s %lld", i > 0 ? "," : "",
                      (long long)json_integer_value(json_array_get(numbers, i)));
    if (n > 0)
        erase_add_gap(io_findings, web_json_string(&text));
    mk_buf_done(&text);
    json_decref(numbers);
}

int erase_find_in_messages(struct import_session *s, json_t *io_findings,
                           const struct erase_secret *secret, uint64_t index)
{
    uint64_t after = secret != NULL ? 0 : index - 1;
    json_t *unreadable = json_array();
    struct mk_buf text = {0};
    int status;

    while (erase_list(s, io_findings, &status, "message_texts",
                      json_pack("{s:I,s:b}", "after", (json_int_t)after, "only", secret == NULL),
                      secret != NULL ? "messages" : NULL)) {
        const json_t *rows = json_object_get(s->value, "texts");

        for (size_t i = 0; i < json_array_size(rows); i++) {
            const json_t *row = json_array_get(rows, i);

            mk_buf_clear(&text);
            (void)mk_base64_get(&text, web_get_str(row, "text")); /* the gateway has encoded it */
            if (secret == NULL || erase_secret_find(secret, mk_buf_bytes(&text)).n > 0)
                posts_add_message(io_findings, row);
            if (secret == NULL)
                posts_mention_attachments(io_findings, row);
            else if (web_has(row, "unreadable"))
                json_array_append(unreadable, json_object_get(row, "index"));
        }
        if (web_get_number(s->value, "next") <= after)
            break;
        after = web_get_number(s->value, "next");
    }
    posts_mention_unreadable(io_findings, unreadable);
    mk_buf_done(&text);
    return status;
}

/* --- reservations ----------------------------------------------------------------------------- */

int erase_find_in_reservations(struct import_session *s, json_t *io_findings,
                               const struct erase_secret *secret)
{
    uint64_t after = 0;
    bool found = false;
    int status;

    while (erase_list(s, io_findings, &status, "reserved_names",
                      json_pack("{s:I}", "after", (json_int_t)after), "reservations")) {
        const json_t *names = json_object_get(s->value, "names");

        for (size_t i = 0; i < json_array_size(names); i++)
            found |=
                erase_secret_find(secret, mk_str_bytes(web_str(json_array_get(names, i)))).n > 0;
        if (found || web_get_number(s->value, "next") <= after)
            break;
        after = web_get_number(s->value, "next");
    }
    if (found)
        erase_add_gap(io_findings,
                      json_string("the name of a reservation contains it, and cannot be erased"));
    return status;
}

/* --- notes ------------------------------------------------------------------------------------ */

struct note_finder {
    const struct erase_secret *secret;
    json_t *by_key;   /* in base64: the rows that were found, newest first */
    uint64_t version; /* whose text is being put together from pages */
    struct mk_buf text;
};

/* As pairs of offset and length; given. NULL: there are none, or too many for one command. */
static json_t *posts_cuts_of(const struct erase_secret *secret, struct mk_bytes text)
{
    json_t *cuts = json_array();
    struct mk_bytes hit;

    for (size_t at = 0; at < text.n; at = (size_t)(hit.p - text.p) + hit.n) {
        hit = erase_secret_find(secret, MK_BYTES(text.p + at, text.n - at));
        if (hit.n == 0)
            break;
        json_array_append_new(cuts,
                              json_pack("[I,I]", (json_int_t)(hit.p - text.p), (json_int_t)hit.n));
    }
    if (json_array_size(cuts) > 0 && json_array_size(cuts) <= MK_AUTHORED_CUTS_MAX)
        return cuts;
    json_decref(cuts);
    return NULL;
}

static bool posts_key_has(const struct erase_secret *secret, const char *base64)
{
    struct mk_buf key = {0};
    bool has;

    (void)mk_base64_get(&key, mk_str_of(base64)); /* the gateway has encoded it */
    has = secret != NULL && erase_secret_find(secret, mk_buf_bytes(&key)).n > 0;
    mk_buf_done(&key);
    return has;
}

static void posts_search_version(struct note_finder *f, json_t *row)
{
    const char *key = web_get_text(row, "key");
    bool found;

    if (web_get_number(row, "version") != f->version)
        mk_buf_clear(&f->text);
    f->version = web_get_number(row, "version");
    (void)mk_base64_get(&f->text, web_get_str(row, "text")); /* the gateway has encoded it */
    if (f->text.n < web_get_number(row, "bytes"))
        return;
    found = f->secret == NULL ? !json_is_true(json_object_get(row, "erased"))
                              : erase_secret_find(f->secret, mk_buf_bytes(&f->text)).n > 0;
    if (!found && !posts_key_has(f->secret, key))
        return;
    if (f->secret != NULL && json_is_true(json_object_get(row, "current")))
        json_object_set_new(row, "cuts", posts_cuts_of(f->secret, mk_buf_bytes(&f->text)));
    json_object_del(row, "text");
    if (!web_has(f->by_key, key))
        json_object_set_new(f->by_key, key, json_array());
    json_array_append(json_object_get(f->by_key, key), row);
}

/* Others chose the key, so it is shown only if it is plain. */
static json_t *posts_subject(const char *base64, bool has_secret)
{
    struct mk_buf key = {0};
    bool plain;
    json_t *subject;

    (void)mk_base64_get(&key, mk_str_of(base64)); /* the gateway has encoded it */
    plain = !has_secret && key.n > 0 && key.n <= POSTS_KEY_SHOWN;
    for (size_t i = 0; plain && i < key.n; i++)
        plain = key.p[i] >= ' ' && key.p[i] <= '~';
    subject = plain ? json_sprintf("note %.*s", (int)key.n, (const char *)key.p)
                    : json_string(has_secret ? "a note whose key contains it" : "a note");
    mk_buf_done(&key);
    return subject;
}

static const char *posts_describe(const json_t *row, bool keys)
{
    if (!json_is_true(json_object_get(row, "current")))
        return "an earlier version";
    return web_has(row, "cuts") && !keys ? "the present version"
                                         : "the present version, which is deleted";
}

/* Of as many rows from `first` on as one command takes; given. */
static json_t *posts_finding(const char *key, const json_t *rows, size_t first, bool keys)
{
    const json_t *pairs = json_object_get(json_array_get(rows, first), "cuts");
    const size_t n = mk_min(json_array_size(rows) - first, MK_AUTHORED_ARCHIVED_MAX);
    struct mk_authored_cut cuts[MK_AUTHORED_CUTS_MAX];
    uint64_t ids[MK_AUTHORED_ARCHIVED_MAX];
    const struct mk_authored_erase x = {{ids, n}, {cuts, json_array_size(pairs)}, keys};
    struct mk_buf command = {0};
    json_t *texts = json_array();
    struct mk_arena a = {0};

    for (size_t i = 0; i < x.cuts.n; i++)
        cuts[i] = (struct mk_authored_cut){
            (uint32_t)json_integer_value(json_array_get(json_array_get(pairs, i), 0)),
            (uint32_t)json_integer_value(json_array_get(json_array_get(pairs, i), 1))};
    for (size_t i = 0; i < n; i++) {
        const json_t *row = json_array_get(rows, first + i);

        ids[i] = web_get_number(row, "version");
        json_array_append_new(texts, json_pack("{s:s,s:O}", "what", posts_describe(row, keys), "by",
                                               json_object_get(row, "by")));
    }
    mk_base64_put(&command, mk_encode_in(&a, &mk_authored_erase_type, &x));
    mk_arena_done(&a);
    return json_pack("{s:o,s:o,s:s,s:{s:o}}", "subject", posts_subject(key, keys), "texts", texts,
                     "tool", "note_erase", "arguments", "command", web_json_string(&command));
}

int erase_find_in_notes(struct import_session *s, json_t *io_findings,
                        const struct erase_secret *secret, const char *key)
{
    struct note_finder f = {secret, json_object()};
    uint64_t from = 0, offset = 0;
    const char *found;
    json_t *rows;
    int status;

    while (erase_list(s, io_findings, &status, "note_texts",
                      json_pack("{s:I,s:I,s:o*}", "from", (json_int_t)from, "offset",
                                (json_int_t)offset, "key",
                                secret == NULL ? mk_json_string(key) : NULL),
                      secret != NULL ? "notes" : NULL)) {
        rows = json_object_get(s->value, "texts");
        for (size_t i = 0; i < json_array_size(rows); i++)
            posts_search_version(&f, json_array_get(rows, i));
        from = web_get_number(s->value, "from");
        offset = web_get_number(s->value, "offset");
        if (from == 0)
            break;
    }
    json_object_foreach(f.by_key, found, rows)
    {
        for (size_t i = 0; i < json_array_size(rows); i += MK_AUTHORED_ARCHIVED_MAX)
            json_array_append_new(io_findings,
                                  posts_finding(found, rows, i, posts_key_has(secret, found)));
    }
    json_decref(f.by_key);
    mk_buf_done(&f.text);
    return status;
}
