/* damage.c - notes which records were repaired or skipped, and where they are. */
#include "backlog/formats.h"

#include <stdio.h>
#include <string.h>

#define NAME_SHOWN 200u /* bytes; a fault must have room for the line and the reason */

/* --- places ----------------------------------------------------------------------------------- */

size_t backlog_line(struct mk_str text, size_t offset)
{
    size_t line = 1;

    for (size_t i = 0; i < offset && i < text.n; i++)
        line += text.p[i] == '\n';
    return line;
}

size_t backlog_line_at(struct backlog_reader *r, size_t offset)
{
    for (; r->counted < mk_min(offset, r->text.n); r->counted++)
        r->line_feeds += r->text.p[r->counted] == '\n';
    for (; r->counted > offset; r->counted--)
        r->line_feeds -= r->text.p[r->counted - 1] == '\n';
    return r->line_feeds + 1;
}

/* jansson keeps no positions, but it keeps the order: the nth object is at the nth brace. */
static void damage_locate(struct backlog_reader *r, size_t *io_offset, json_t *value)
{
    const uintptr_t address = (uintptr_t)value;
    const char *key;
    json_t *member;

    if (json_is_object(value)) {
        *io_offset = backlog_find_unquoted(r->text, *io_offset, "{") + 1;
        json_object_setn_new_nocheck(r->lines, (const char *)&address, sizeof address,
                                     json_integer((json_int_t)backlog_line_at(r, *io_offset)));
    }
    json_object_foreach(value, key, member)
    {
        damage_locate(r, io_offset, member);
    }
    for (size_t i = 0; i < json_array_size(value); i++)
        damage_locate(r, io_offset, json_array_get(value, i));
}

static size_t damage_line(struct backlog_reader *r, const char *field)
{
    const uintptr_t address = (uintptr_t)r->at;
    const json_t *line;

    if (r->root != NULL && json_object_size(r->lines) == 0)
        damage_locate(r, &(size_t){r->offset}, r->root);
    line = r->root != NULL ? json_object_getn(r->lines, (const char *)&address, sizeof address)
                           : json_object_get(r->lines, field);
    return line != NULL ? (size_t)json_integer_value(line) : backlog_line_at(r, r->offset);
}

static void damage_describe(char out[MK_FAULT_MAX], const struct backlog_reader *r, size_t line,
                            const char *what)
{
    const size_t cut = mk_sub_sat(strlen(r->name), NAME_SHOWN);

    snprintf(out, MK_FAULT_MAX, "%s%.200s:%zu: %.170s", cut > 0 ? "..." : "", r->name + cut,
             r->lines_before + line, what);
}

void backlog_fail_at(struct backlog_reader *r, size_t line, const char *what)
{
    char text[MK_FAULT_MAX];

    damage_describe(text, r, line, what);
    if (r->error == 0)
        r->error = mk_fault(r->fault, MK_EMALFORMED, "%s", text);
}

/* --- the current record ----------------------------------------------------------------------- */

void backlog_flaw_at(struct backlog_reader *r, enum backlog_damage damage, size_t line,
                     const char *what)
{
    if (damage <= r->damage)
        return;
    r->damage = damage;
    damage_describe(r->flaw, r, line, what);
}

void backlog_expected(struct backlog_reader *r, enum backlog_damage damage, const char *field,
                      const char *expected)
{
    char what[MK_FAULT_MAX];

    snprintf(what, sizeof what, "%s must be %s", field, expected);
    backlog_flaw_at(r, damage, damage_line(r, field), what);
}

void backlog_end_record(struct backlog_reader *r, const char *id)
{
    if (r->damage != BACKLOG_SOUND)
        backlog_note_damage(r->backlog, r->damage, id, r->flaw);
    r->damage = BACKLOG_SOUND;
}

/* --- the whole backlog ------------------------------------------------------------------------ */

void backlog_note_unread(struct backlog *b, const char *id, bool is_record)
{
    struct mk_arena arena = {0};
    const char *key = backlog_spelling(id, &arena);

    if (is_record || !web_has(b->unread, key))
        json_object_set_new(b->unread, key, json_boolean(is_record));
    mk_arena_done(&arena);
}

const json_t *backlog_unread(const struct backlog *b, const char *id)
{
    struct mk_arena arena = {0};
    const json_t *entry = json_object_size(b->unread) > 0
                              ? json_object_get(b->unread, backlog_spelling(id, &arena))
                              : NULL;

    mk_arena_done(&arena);
    return entry;
}

void backlog_note_damage(struct backlog *b, enum backlog_damage damage, const char *id,
                         const char *why)
{
    const bool skipped = damage == BACKLOG_UNUSABLE;

    json_array_append_new(b->damaged, json_pack("{s:o,s:s,s:o}", "id", json_text(mk_str_of(id)),
                                                "action", skipped ? "skipped" : "repaired", "why",
                                                json_text(mk_str_of(why))));
    b->n_skipped += skipped;
    if (skipped)
        backlog_note_unread(b, id, true);
    else
        web_set_number(b->damage, id, damage);
}

int backlog_check_readable(const struct backlog *b, struct mk_fault *reterr)
{
    if (b->format != NULL || b->n_skipped == 0)
        return 0;
    return mk_fault(reterr, MK_EMALFORMED, "%s",
                    web_get_text(json_array_get(b->damaged, 0), "why"));
}
