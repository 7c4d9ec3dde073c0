/* front.c - a task's front matter as JSON, through libyaml.
 *
 * Scalars stay strings, so that the id 1.10 and the label `no` keep their spelling. */
#include "backlog/formats.h"

#include <stdio.h>
#include <string.h>
#include <yaml.h>

#define NESTING_MAX 32u
#define ALIASED_MAX 65536u  /* bytes that aliases may add */
#define MASK "\xef\xb7\x90" /* U+FDD0, a noncharacter that stands for @ */

struct front {
    struct backlog_reader *reader;
    size_t first_line;
    yaml_parser_t parser;
    json_t *anchors;
    size_t aliased;
    bool masked, failed;
};

static void front_fail(struct front *f, yaml_mark_t mark, const char *problem)
{
    char what[MK_FAULT_MAX];

    snprintf(what, sizeof what, "invalid YAML: %s", problem);
    backlog_fail_at(f->reader, f->first_line + mark.line, what);
    f->failed = true;
}

static void front_replace(struct mk_buf *out, struct mk_str text, const char *from, const char *to)
{
    while (text.n > 0) {
        if (text.p[0] == from[0] && mk_str_skip(&text, from)) {
            mk_buf_put_str(out, to);
        } else {
            mk_buf_put_u8(out, (uint8_t)*text.p++);
            text.n--;
        }
    }
}

static json_t *front_scalar(const struct front *f, const yaml_event_t *e)
{
    const struct mk_str text = {(const char *)e->data.scalar.value, e->data.scalar.length};
    struct mk_buf unmasked = {0};

    if (e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
        (text.n == 0 || mk_str_is(text, "~") || mk_str_is(text, "null")))
        return json_null();
    if (!f->masked || strstr(text.p, MASK) == NULL)
        return json_text(text);
    front_replace(&unmasked, text, MASK, "@");
    return web_json_string(&unmasked);
}

static json_t *front_alias(struct front *f, const yaml_event_t *e)
{
    const json_t *value = json_object_get(f->anchors, (const char *)e->data.alias.anchor);

    f->aliased += value != NULL ? json_dumpb(value, NULL, 0, JSON_ENCODE_ANY) : 0;
    if (value != NULL && f->aliased <= ALIASED_MAX)
        return json_deep_copy(value);
    front_fail(f, e->start_mark, value == NULL ? "unknown alias" : "the aliases are too large");
    return NULL;
}

static json_t *front_node(struct front *f, yaml_mark_t *ret_mark, unsigned depth);

static json_t *front_mapping(struct front *f, unsigned depth)
{
    json_t *map = json_object(), *key;
    yaml_mark_t mark = {0};

    while ((key = front_node(f, &mark, depth + 1)) != NULL) {
        if (!json_is_string(key) || json_object_get(map, web_str(key).p) != NULL)
            front_fail(f, mark, "a key is repeated, or is not a string");
        if (depth == 0)
            web_set_number(f->reader->lines, web_str(key).p, f->first_line + mark.line);
        json_object_set_new(map, web_str(key).p, front_node(f, &mark, depth + 1));
        json_decref(key);
    }
    return map;
}

/* NULL at the end of a collection, and after a failure. */
static json_t *front_node(struct front *f, yaml_mark_t *ret_mark, unsigned depth)
{
    const yaml_char_t *anchor = NULL;
    json_t *value = NULL, *item;
    yaml_event_t e;

    f->failed = f->failed || !yaml_parser_parse(&f->parser, &e);
    if (f->failed)
        return NULL;
    *ret_mark = e.start_mark;
    if (depth > NESTING_MAX) {
        front_fail(f, e.start_mark, "it is nested too deeply");
    } else if (e.type == YAML_STREAM_START_EVENT || e.type == YAML_DOCUMENT_START_EVENT ||
               e.type == YAML_DOCUMENT_END_EVENT) {
        value = front_node(f, ret_mark, depth);
    } else if (e.type == YAML_ALIAS_EVENT) {
        value = front_alias(f, &e);
    } else if (e.type == YAML_SCALAR_EVENT) {
        anchor = e.data.scalar.anchor;
        value = front_scalar(f, &e);
    } else if (e.type == YAML_MAPPING_START_EVENT) {
        anchor = e.data.mapping_start.anchor;
        value = front_mapping(f, depth);
    } else if (e.type == YAML_SEQUENCE_START_EVENT) {
        anchor = e.data.sequence_start.anchor;
        value = json_array();
        while ((item = front_node(f, ret_mark, depth + 1)) != NULL)
            json_array_append_new(value, item);
    }
    if (anchor != NULL)
        json_object_set(f->anchors, (const char *)anchor, value);
    yaml_event_delete(&e);
    return value;
}

/* Backlog.md accepts `assignee: @name`, which YAML forbids. If the character at that index is an @,
 * this masks all of them, so that a second pass is enough. */
static bool front_mask_mentions(struct mk_buf *text, size_t index)
{
    struct mk_buf masked = {0};
    size_t i = 0;

    while (i < text->n && ((text->p[i] & 0xc0) == 0x80 || index-- > 0))
        i++;
    if (i == text->n || text->p[i] != '@' || strstr(mk_buf_text(text), MASK) != NULL)
        return false;
    front_replace(&masked, mk_buf_str(text), "@", MASK);
    mk_buf_done(text);
    *text = masked;
    return true;
}

static json_t *front_parse(struct front *f, struct mk_buf *text)
{
    yaml_parser_t *p = &f->parser;
    yaml_mark_t mark = {0};
    json_t *value, *more;

    if (!yaml_parser_initialize(p)) {
        front_fail(f, mark, "out of memory");
        return NULL;
    }
    yaml_parser_set_input_string(p, (const uint8_t *)mk_buf_text(text), text->n);
    value = front_node(f, &mark, 0);
    more = front_node(f, &mark, 0);
    if (p->error == YAML_READER_ERROR)
        p->problem_mark.line = backlog_line(mk_buf_str(text), p->problem_offset) - 1;
    if (p->error != YAML_NO_ERROR && !front_mask_mentions(text, p->problem_mark.index))
        front_fail(f, p->problem_mark, p->problem != NULL ? p->problem : "out of memory");
    if (!f->failed && (!json_is_object(value) || more != NULL))
        front_fail(f, (yaml_mark_t){0}, "expected keys such as id and title");
    yaml_parser_delete(p);
    json_decref(more);
    if (!f->failed)
        return value;
    json_decref(value);
    return NULL;
}

json_t *backlog_read_yaml(struct backlog_reader *r, struct mk_str yaml)
{
    struct mk_buf text = {0};
    json_t *value = NULL;

    mk_buf_put(&text, yaml.p, yaml.n);
    for (unsigned pass = 0; value == NULL && r->error == 0; pass++) {
        struct front f = {r, backlog_line(r->text, (size_t)(yaml.p - r->text.p)),
                          .anchors = json_object(), .masked = pass > 0};

        value = front_parse(&f, &text);
        json_decref(f.anchors);
    }
    mk_buf_done(&text);
    return value;
}
