/* calls.c - the list of a component's commands and queries, from its service or as published. */
#include <internal/calls.h>

#include "codec/scalar.h"

#include <coalition/service.h>
#include <internal/about.h>
#include <internal/growth.h>
#include <internal/logical.h>
#include <mosaik/text.h>

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#define DEPTH_MAX 32u
#define LAYOUT_MAX 16384u   /* bytes */
#define ITEM_SIZE_MAX 8192u /* the JSON reader allocates a list before it reads the items */

/* --- limits ----------------------------------------------------------------------------------- */

static bool calls_is_name(const char *name)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789";
    const size_t n = name != NULL ? strspn(name, allowed) : 0;

    return n > 0 && n <= COA_CALL_NAME_MAX && name[n] == '\0' && !isdigit((unsigned char)name[0]);
}

/* With a repeated name or tag, one JSON value could stand for something that the caller did not
 * mean. */
static bool calls_is_distinct(const struct mk_type *t, const struct mk_field *f)
{
    for (const struct mk_field *other = t->fields; other < f; other++) {
        if (strcmp(other->name, f->name) == 0 || (t->kind == MK_KIND_ENUM && other->tag == f->tag))
            return false;
    }
    return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static bool calls_is_usable(const struct mk_type *t, unsigned depth)
{
    if (depth == DEPTH_MAX || (t->kind == MK_KIND_SEQ && t->inner->size > ITEM_SIZE_MAX))
        return false;
    if (t->kind == MK_KIND_OPTION || t->kind == MK_KIND_SEQ)
        return calls_is_usable(t->inner, depth + 1);
    if (t->kind != MK_KIND_STRUCT && t->kind != MK_KIND_ENUM)
        return true;
    if (t->n_fields == 0 || t->n_fields > COA_CALLS_MAX)
        return false;
    for (const struct mk_field *f = t->fields; f < t->fields + t->n_fields; f++) {
        const struct mk_type *inner = t->kind == MK_KIND_ENUM ? mk_variant_payload(f) : f->type;

        if (!calls_is_name(f->name) || !calls_is_distinct(t, f))
            return false;
        if (inner != NULL && ((t->kind == MK_KIND_ENUM && inner->kind != MK_KIND_STRUCT) ||
                              !calls_is_usable(inner, depth + 1)))
            return false;
    }
    return true;
}

static void calls_add(struct mk_buf *list, struct coa_call c)
{
    if (c.answer != NULL && !calls_is_usable(c.answer, 0))
        c.answer = NULL;
    if (list->n / sizeof c < COA_CALLS_MAX && calls_is_name(c.name) &&
        (c.arguments == NULL || calls_is_usable(c.arguments, 0)))
        mk_buf_put(list, &c, sizeof c);
}

static struct coa_calls calls_keep(struct mk_buf *taken, struct mk_arena *a)
{
    const struct coa_calls calls = {mk_arena_copy(a, taken->p, taken->n),
                                    taken->n / sizeof *calls.v};

    mk_buf_done(taken);
    return calls;
}

static const char *calls_kind(const struct coa_call *c)
{
    return c->is_query ? "query" : "command";
}

/* --- of a service ----------------------------------------------------------------------------- */

static const struct mk_type *calls_answer(const struct coa_answer *answers, const char *name)
{
    for (; answers != NULL && answers->name != NULL; answers++) {
        if (strcmp(answers->name, name) == 0)
            return answers->type;
    }
    return NULL;
}

/* c holds what all calls of the type share. */
static void calls_add_type(struct mk_buf *list, struct coa_call c, const struct mk_type *t,
                           const struct coa_answer *answers)
{
    const bool is_enum = t->kind == MK_KIND_ENUM;

    for (size_t i = 0; i < (is_enum ? t->n_fields : 1); i++) {
        c.name = is_enum ? t->fields[i].name : calls_kind(&c);
        c.tag = is_enum ? (int64_t)t->fields[i].tag : -1;
        c.arguments = is_enum ? mk_variant_payload(&t->fields[i]) : t;
        if (c.arguments != NULL && c.arguments->kind == MK_KIND_STRUCT &&
            c.arguments->n_fields == 0)
            c.arguments = NULL;
        c.answer = calls_answer(answers, c.name);
        calls_add(list, c);
    }
}

static int64_t calls_own_tag(const struct coa_service *s)
{
    for (size_t i = 0; s->own_command != NULL && i < s->command->n_fields; i++) {
        if (strcmp(s->command->fields[i].name, "Own") == 0)
            return s->command->fields[i].tag;
    }
    return -1;
}

struct coa_calls coa_service_calls(const struct coa_service *s, struct mk_arena *a)
{
    struct mk_buf list = {0};

    if (s != NULL && s->command != NULL) {
        const struct coa_call c = {.evidenced = s->evidenced, .outer_tag = calls_own_tag(s)};

        calls_add_type(&list, c, c.outer_tag >= 0 ? s->own_command : s->command,
                       s->command_answers);
    }
    if (s != NULL && s->query != NULL)
        calls_add_type(&list, (struct coa_call){.is_query = true, .outer_tag = -1}, s->query,
                       s->query_answers);
    for (size_t i = 0; i < list.n / sizeof(struct coa_call); i++) {
        struct coa_call *c = (struct coa_call *)(void *)list.p + i;
        const struct mk_str defaults = coa_about_text(
            s, c->is_query ? "query defaults" : "command defaults", mk_str_of(c->name));

        c->about = coa_about_part(s, calls_kind(c), mk_str_of(c->name), a);
        c->defaults = defaults.n > 0 ? mk_arena_str(a, defaults).p : NULL;
    }
    return calls_keep(&list, a);
}

struct coa_calls coa_module_calls(const struct coa_service *const *services, unsigned kind,
                                  struct mk_arena *a)
{
    return coa_service_calls(coa_service_of(services, mk_str_of(coa_module_name(kind))), a);
}

/* --- as published ----------------------------------------------------------------------------- */

/* A type's own name changes no byte, and differs between languages, so it is replaced. */
static const char *calls_layout(const struct mk_type *t, const char *name, uint16_t revision,
                                struct mk_arena *a)
{
    struct mk_buf text = {0};
    struct mk_type renamed;

    if (t == NULL || (t->kind == MK_KIND_STRUCT && t->fields[0].since > revision))
        return NULL;
    for (; t->kind == MK_KIND_OPTION || t->kind == MK_KIND_SEQ; t = t->inner)
        mk_buf_put_u8(&text, t->kind == MK_KIND_OPTION ? '?' : '*');
    renamed = *t;
    renamed.name = t->kind == MK_KIND_STRUCT || t->kind == MK_KIND_ENUM ? name : NULL;
    mk_layout_at(&text, &renamed, revision);
    return mk_arena_keep(a, &text).p;
}

static const char *calls_grown_layout(const struct mk_type *t, const char *name, struct mk_arena *a)
{
    return mk_type_newest(t) != NULL ? calls_layout(t, name, MK_REVISION_ANY, a) : NULL;
}

/* NULL if it has none, or all are withheld. */
static const char *calls_allowed_arguments(const struct coa_call *c, struct mk_arena *a)
{
    return calls_layout(c->arguments, "", c->withheld > 0 ? c->withheld - 1 : MK_REVISION_ANY, a);
}

json_t *coa_calls_json(struct coa_calls calls)
{
    json_t *list = json_array();
    struct mk_arena arena = {0};

    for (size_t i = 0; i < calls.n; i++) {
        const struct coa_call *c = &calls.v[i];

        json_array_append_new(
            list, json_pack("{s:s,s:s,s:s*,s:s*,s:o*,s:o*,s:o*,s:s*,s:s*,s:s*,s:o*,s:o*}", "kind",
                            calls_kind(c), "name", c->name, "arguments",
                            calls_layout(c->arguments, c->name, 0, &arena), "answer",
                            calls_layout(c->answer, "Answer", 0, &arena), "tag",
                            c->tag >= 0 ? json_integer(c->tag) : NULL, "outer_tag",
                            c->outer_tag >= 0 ? json_integer(c->outer_tag) : NULL, "evidenced",
                            c->evidenced ? json_true() : NULL, "grown_arguments",
                            calls_grown_layout(c->arguments, c->name, &arena), "grown_answer",
                            calls_grown_layout(c->answer, "Answer", &arena), "about", c->about,
                            "defaults", coa_defaults_of(c), "defaults_unpinned",
                            c->defaults != NULL && c->defaults_unpinned ? json_true() : NULL));
    }
    mk_arena_done(&arena);
    return list;
}

static const struct mk_type *calls_parse_layout(const json_t *layout, struct mk_arena *a)
{
    const struct mk_str text = {json_string_value(layout), json_string_length(layout)};
    const struct mk_type *key = NULL, *t = NULL;

    /* A malformed layout leaves t NULL. */
    if (text.n > 0 && text.n <= LAYOUT_MAX)
        (void)mk_type_of_grown_layout(&key, &t, text, a, NULL);
    return key == NULL ? t : NULL;
}

/* The first layout still serves if this build cannot use the grown one. */
static const struct mk_type *calls_parse_type(const json_t *o, const char *first, const char *grown,
                                              struct mk_arena *a)
{
    const struct mk_type *t = calls_parse_layout(json_object_get(o, grown), a);

    return t != NULL && calls_is_usable(t, 0) ? t
                                              : calls_parse_layout(json_object_get(o, first), a);
}

static bool calls_parse_tag(int64_t *ret, const json_t *tag)
{
    *ret = json_is_integer(tag) ? json_integer_value(tag) : -1;
    return tag == NULL || (*ret >= 0 && *ret <= UINT32_MAX);
}

static const char *calls_parse_defaults(const json_t *defaults, struct mk_arena *a)
{
    struct mk_buf text = {0};

    if (json_object_size(defaults) == 0)
        return NULL;
    mk_json_dump(&text, defaults, JSON_COMPACT);
    return mk_arena_keep(a, &text).p;
}

static bool calls_parse_one(struct coa_call *ret, const json_t *o, struct mk_arena *a)
{
    const char *kind = json_string_value(json_object_get(o, "kind"));
    const char *name = json_string_value(json_object_get(o, "name"));
    const json_t *arguments = json_object_get(o, "arguments"), *about = json_object_get(o, "about");

    if (kind == NULL || name == NULL)
        return false;
    *ret = (struct coa_call){.name = mk_arena_str(a, mk_str_of(name)).p,
                             .is_query = strcmp(kind, "query") == 0,
                             .evidenced = json_is_true(json_object_get(o, "evidenced")),
                             .arguments = calls_parse_type(o, "arguments", "grown_arguments", a),
                             .answer = calls_parse_type(o, "answer", "grown_answer", a)};
    ret->about =
        coa_about_line((struct mk_str){json_string_value(about), json_string_length(about)}, a);
    ret->defaults = calls_parse_defaults(json_object_get(o, "defaults"), a);
    return strcmp(kind, calls_kind(ret)) == 0 && (arguments == NULL || ret->arguments != NULL) &&
           calls_parse_tag(&ret->tag, json_object_get(o, "tag")) &&
           calls_parse_tag(&ret->outer_tag, json_object_get(o, "outer_tag"));
}

struct coa_calls coa_calls_parse(const json_t *list, struct mk_arena *a)
{
    struct mk_buf parsed = {0};
    struct coa_call c;

    for (size_t i = 0; i < json_array_size(list) && i < COA_CALLS_MAX; i++) {
        if (calls_parse_one(&c, json_array_get(list, i), a))
            calls_add(&parsed, c);
    }
    return calls_keep(&parsed, a);
}

/* --- one call --------------------------------------------------------------------------------- */

bool coa_call_name_matches(const char *a, const char *b)
{
    for (;; a++, b++) {
        a += strspn(a, "-_");
        b += strspn(b, "-_");
        if (*a == '\0' || tolower((unsigned char)*a) != tolower((unsigned char)*b))
            return *a == *b;
    }
}

const char *coa_call_snake_case(const struct coa_call *c, struct mk_arena *a)
{
    struct mk_buf out = {0};

    for (const char *p = c->name; *p != '\0'; p++) {
        const bool is_upper = *p >= 'A' && *p <= 'Z';

        if (is_upper && p > c->name && p[-1] != '_')
            mk_buf_put_u8(&out, '_');
        mk_buf_put_u8(&out, (uint8_t)(is_upper ? *p - 'A' + 'a' : *p));
    }
    return mk_arena_keep(a, &out).p;
}

const struct coa_call *coa_call_find(struct coa_calls calls, const char *name, bool only_queries)
{
    const struct coa_call *similar = NULL;

    for (size_t i = 0; i < calls.n; i++) {
        const struct coa_call *c = &calls.v[i];

        if (only_queries && !c->is_query)
            continue;
        if (strcmp(c->name, name) == 0)
            return c;
        if (similar == NULL && coa_call_name_matches(c->name, name))
            similar = c;
    }
    return similar;
}

/* Mandates store this hash, so its text must never change. */
struct mk_id coa_call_pin(const struct coa_call *c, const struct mk_id *stable_id)
{
    struct mk_arena arena = {0};
    const char *arguments = calls_allowed_arguments(c, &arena);
    const char *text =
        mk_arena_printf(&arena, "coalition.call.v1|%s|%s|%s|%" PRId64 "|%" PRId64 "|%d|%s",
                        MK_HEX(stable_id), calls_kind(c), c->name, c->tag, c->outer_tag,
                        c->evidenced, arguments != NULL ? arguments : "");
    const struct mk_id pin = mk_hash(MK_BYTES(text, strlen(text)));

    mk_arena_done(&arena);
    return pin;
}

bool coa_call_take_pin(struct coa_call *io, const struct mk_id *stable_id, const struct mk_id *pin)
{
    struct coa_call c = *io;

    for (uint16_t revision = MK_REVISION_ANY;; revision = c.withheld - 1) {
        const struct mk_field *newest = mk_type_newest_at(c.arguments, revision);
        const struct mk_id own = coa_call_pin(&c, stable_id);

        if (mk_id_eq(&own, pin)) {
            *io = c;
            return true;
        }
        if (newest == NULL)
            return false;
        c.withheld = newest->since;
    }
}

const char *coa_call_signature(const struct coa_call *c, struct mk_arena *a)
{
    const char *arguments = calls_allowed_arguments(c, a);
    const char *answer = calls_layout(c->answer, "", MK_REVISION_ANY, a);
    struct mk_buf text = {0};

    mk_buf_put_str(&text, c->name);
    if (arguments != NULL) {
        mk_buf_put_str(&text, " ");
        mk_logical_put_short(&text, mk_str_of(arguments));
    }
    if (answer != NULL) {
        mk_buf_put_str(&text, " -> ");
        mk_logical_put_short(&text, mk_str_of(answer));
    }
    return mk_arena_keep(a, &text).p;
}
