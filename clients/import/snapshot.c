/* snapshot.c - see snapshot.h. */
#include "import/snapshot.h"

#include <internal/libc.h>

#include <stdio.h>
#include <stdlib.h>

static int snapshot_by_age(const void *a, const void *b)
{
    const struct import_task *x = a, *y = b;

    if (x->card.posted != y->card.posted)
        return x->card.posted < y->card.posted ? -1 : 1;
    return mk_id_cmp(&x->card.id, &y->card.id);
}

static void snapshot_read_origin(struct import_task *t)
{
    for (size_t i = 0; t->origin == NULL && i < t->n_records; i++) {
        if (t->records[i].kind.tag == board_kind_Imported && t->records[i].text.n > 0) {
            struct mk_str line;

            t->rest = mk_bytes_str(t->records[i].text);
            line = mk_str_cut(&t->rest, '\n');
            t->origin = json_loadb(line.p, line.n, JSON_ALLOW_NUL, NULL);
        }
    }
}

void import_snapshot_index(struct import_snapshot *s)
{
    if (s->n > 0)
        mk_sort(s->tasks, s->n, sizeof *s->tasks, snapshot_by_age);
    s->index = json_object();
    for (size_t i = 0; i < s->n; i++) {
        web_set_number(s->index, MK_HEX(&s->tasks[i].card.id), i);
        snapshot_read_origin(&s->tasks[i]);
    }
}

void import_snapshot_done(struct import_snapshot *s)
{
    for (size_t i = 0; i < s->n; i++)
        json_decref(s->tasks[i].origin);
    json_decref(s->names);
    json_decref(s->index);
    mk_arena_done(&s->arena);
}

const struct import_task *import_snapshot_find(const struct import_snapshot *s, const char *id)
{
    return web_has(s->index, id) ? &s->tasks[web_get_number(s->index, id)] : NULL;
}

const struct board_record *import_task_part(const struct import_task *t, const char *key,
                                            size_t part)
{
    const struct board_record *found = NULL;
    char id[BOARD_SOURCE_MAX];

    snprintf(id, sizeof id, "%s.%zu", key, part);
    for (size_t i = 0; t != NULL && i < t->n_records; i++) {
        const struct board_record *r = &t->records[i];

        if (r->source.some && mk_str_is(r->source.v.id, id) &&
            (found == NULL || mk_peer_eq(&r->by, &t->card.author)))
            found = r;
    }
    return found;
}
