/* judge.c - finds the sections of a file, runs their cases, and reports.
 *
 * Sections are known by their place and form, never by the file's name. Each member of an object
 * that a case asks for is remembered, so that the report can name the members nobody looked at. */
#include "judge.h"

#include <setjmp.h>
#include <stdio.h>
#include <string.h>

struct judge_deferred {
    struct judge_deferred *next;
    void (*release)(void *p);
    void *p;
};

struct judge {
    const char *file;
    json_t *root, *pinned;
    struct judge_count *count;
    json_t *unjudged; /* the set of paths */
    /* of the running case */
    const char *path;
    json_t *current;
    json_t *asked; /* the set of judge_member()s */
    bool differs;
    jmp_buf leave;
    struct mk_arena arena;
    struct judge_deferred *deferred;
};

static struct judge_section *judge_sections;

void judge_register(struct judge_section *s)
{
    s->next = judge_sections;
    judge_sections = s;
}

#define JUDGE_PATH_MAX 256u

/* A path is for people; one that is too long is cut. */
__attribute__((format(printf, 2, 3))) static char *judge_path(char *out, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(out, JUDGE_PATH_MAX, fmt, ap);
    va_end(ap);
    return out;
}
#define JUDGE_PATH(...) judge_path((char[JUDGE_PATH_MAX]){0}, __VA_ARGS__)
#define judge_member(object, key) JUDGE_PATH("%p %s", (void *)(object), key)

/* --- what a case uses ------------------------------------------------------------------------ */

struct mk_arena *judge_arena(struct judge *j)
{
    return &j->arena;
}

void judge_defer(struct judge *j, void (*release)(void *p), void *p)
{
    struct judge_deferred d = {j->deferred, release, p};

    j->deferred = mk_arena_copy(&j->arena, &d, sizeof d);
}

static void judge_buf_release(void *b)
{
    mk_buf_done(b);
}

struct mk_buf *judge_buf(struct judge *j)
{
    struct mk_buf *b = mk_arena_take(&j->arena, sizeof *b);

    judge_defer(j, judge_buf_release, b);
    return b;
}

static json_t *judge_find(struct judge *j, json_t *v, const char *key)
{
    size_t i = 0;

    if (key == NULL)
        return v;
    if (json_is_object(v)) {
        json_object_set_new_nocheck(j->asked, judge_member(v, key), json_true());
        return json_object_get(v, key);
    }
    for (; *key >= '0' && *key <= '9'; key++)
        i = i * 10 + (size_t)(*key - '0');
    return *key == 0 ? json_array_get(v, i) : NULL;
}

json_t *judge_optional(struct judge *j, json_t *v, const char *key)
{
    v = judge_find(j, v, key);
    return json_is_null(v) ? NULL : v;
}

json_t *judge_at(struct judge *j, json_t *v, const char *key)
{
    json_t *found = judge_find(j, v, key);

    if (found == NULL)
        judge_stop(j, v, key, "it is missing");
    return found;
}

json_t *judge_root(struct judge *j)
{
    return j->root;
}

json_t *judge_lookup(struct judge *j, const char *section, const char *key, struct mk_str name)
{
    json_t *files[] = {j->root, j->pinned};

    for (size_t f = 0; f < 2; f++) {
        json_t *cases = json_object_get(files[f], section), *c;

        for (size_t i = 0; (c = json_array_get(cases, i)) != NULL; i++) {
            const char *its = json_string_value(json_object_get(c, key));

            if (its != NULL && mk_str_is(name, its))
                return c;
        }
    }
    if (json_object_get(j->root, section) == NULL && json_object_get(j->pinned, section) == NULL)
        judge_leave(j, JUDGE_PATH("it needs the section %s in the same file", section));
    judge_stop(j, NULL, NULL, "the file's section %s has no case \"%s\"", section, name.p);
}

/* Prints the path of `wanted` if it lies in v. */
static bool judge_print_place(const char *path, json_t *v, json_t *wanted)
{
    const char *key;
    json_t *inner;

    if (v == wanted)
        return fputs(path, stdout) >= 0;
    for (size_t i = 0; i < json_array_size(v); i++)
        if (judge_print_place(JUDGE_PATH("%s[%zu]", path, i), json_array_get(v, i), wanted))
            return true;
    json_object_foreach(v, key, inner)
    {
        if (judge_print_place(JUDGE_PATH("%s.%s", path, key), inner, wanted))
            return true;
    }
    return false;
}

void judge_differs(struct judge *j, json_t *v, const char *key, const char *fmt, ...)
{
    va_list ap;

    j->differs = true;
    printf("%s: ", j->file);
    if (!judge_print_place(j->path, j->current, v))
        printf("%s%s", j->path, v != NULL ? ", in a case that it names" : "");
    if (key != NULL)
        printf(json_is_array(v) ? "[%s]" : ".%s", key);
    printf(" differs: ");
    va_start(ap, fmt);
    vprintf(fmt, ap);
    va_end(ap);
    putchar('\n');
}

void judge_leave(struct judge *j, const char *unjudged)
{
    if (unjudged != NULL)
        printf("%s: not judged: %s: %s\n", j->file, j->path, unjudged);
    longjmp(j->leave, 1);
}

/* --- running --------------------------------------------------------------------------------- */

static void judge_note_unasked(struct judge *j, const char *path, json_t *v)
{
    const char *key;
    json_t *inner;

    for (size_t i = 0; i < json_array_size(v); i++)
        judge_note_unasked(j, path, json_array_get(v, i));
    json_object_foreach(v, key, inner)
    {
        const char *below = JUDGE_PATH("%s.%s", path, key);

        if (json_object_get(j->asked, judge_member(v, key)) != NULL)
            judge_note_unasked(j, below, inner);
        else
            json_object_set_new_nocheck(j->unjudged, below, json_true());
    }
}

static bool judge_fits(const struct judge_section *s, const char *path, json_t *v)
{
    if (strcmp(s->path, path) != 0)
        return false;
    for (size_t i = 0; i < json_array_size(v); i++)
        if (judge_fits(s, path, json_array_get(v, i)))
            return true;
    return s->mark == NULL || json_object_get(v, s->mark) != NULL;
}

/* The case c at `path`, of the section `all` at `section`. */
static void judge_case(struct judge *j, const char *section, json_t *all, const char *path,
                       json_t *c)
{
    j->path = path;
    j->current = c;
    j->differs = false;
    if (setjmp(j->leave) == 0) {
        for (const struct judge_section *s = judge_sections; s != NULL; s = s->next)
            if (judge_fits(s, section, all))
                s->run(j, c);
        judge_note_unasked(j, section, c);
        j->count->agreeing += !j->differs;
        j->count->cases++;
    } else {
        j->count->cases += j->differs;
    }
    for (; j->deferred != NULL; j->deferred = j->deferred->next)
        j->deferred->release(j->deferred->p);
    mk_arena_done(&j->arena);
    json_object_clear(j->asked);
    j->path = NULL;
}

static void judge_walk(struct judge *j, const char *path, json_t *v)
{
    size_t len = strlen(path);
    bool has_sections = false;
    const char *key;
    json_t *inner;

    for (const struct judge_section *s = judge_sections; s != NULL; s = s->next) {
        has_sections |= strncmp(s->path, path, len) == 0 && s->path[len] == '.';
        if (!judge_fits(s, path, v))
            continue;
        if (!json_is_array(v))
            judge_case(j, path, v, path, v);
        for (size_t i = 0; i < json_array_size(v); i++)
            judge_case(j, path, v, JUDGE_PATH("%s[%zu]", path, i), json_array_get(v, i));
        return;
    }
    if (!has_sections || !json_is_object(v)) {
        json_object_set_new_nocheck(j->unjudged, path, json_true());
        return;
    }
    json_object_foreach(v, key, inner)
    {
        judge_walk(j, JUDGE_PATH("%s.%s", path, key), inner);
    }
}

/* These describe a file to its readers, and hold no cases. */
static bool judge_is_prose(const char *key)
{
    return strcmp(key, "spec") == 0 || strcmp(key, "about") == 0 || strcmp(key, "notation") == 0 ||
           strcmp(key, "fields") == 0;
}

void judge_file(struct judge_count *count, const char *name, json_t *root, json_t *pinned)
{
    struct judge j = {name, root, pinned, count, json_object(), .asked = json_object()};
    size_t left;
    const char *key;
    json_t *v;

    json_object_foreach(root, key, v)
    {
        if (!judge_is_prose(key))
            judge_walk(&j, key, v);
    }
    left = json_object_size(j.unjudged);
    if (left > 0)
        printf("%s: not judged: ", name);
    json_object_foreach(j.unjudged, key, v)
    {
        printf("%s%s", key, --left > 0 ? ", " : "\n");
    }
    json_decref(j.unjudged);
    json_decref(j.asked);
}
