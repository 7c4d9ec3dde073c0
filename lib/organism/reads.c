/* reads.c - see reads.h. */
#include "organism/reads.h"
#include "organism/run.h"

#include <mosaik/text.h>

#define READS_KEY_SHOWN 120u

void organism_reads_clear(struct organism_reads *reads)
{
    mk_buf_done(&reads->key);
    *reads = (struct organism_reads){0};
}

/* A rule in C may go on after coa_fail() or coa_refuse(). */
static void reads_note(const struct organism_run *r, unsigned map, const struct mk_bytes *key,
                       bool is_iterating)
{
    struct organism_reads *reads = &r->machine->reads;

    if (r->result != ORGANISM_OK)
        return;
    reads->is_known = key != NULL;
    reads->is_iterating = is_iterating;
    reads->map = map;
    mk_buf_clear(&reads->key);
    if (key != NULL)
        mk_buf_put(&reads->key, key->p, key->n);
}

void organism_reads_found(const struct organism_run *r, unsigned map, struct mk_bytes key)
{
    if (!r->machine->reads.is_iterating)
        reads_note(r, map, &key, /* is_iterating= */ false);
}

void organism_reads_iterated(const struct organism_run *r, unsigned map, const struct mk_bytes *key)
{
    reads_note(r, map, key, /* is_iterating= */ key != NULL);
}

void organism_reads_explain(struct organism_run *r)
{
    const struct organism_reads *reads = &r->machine->reads;
    const struct mk_surface_spec *spec;
    struct mk_buf json = {0};
    const void *key;
    size_t n;

    if (!reads->is_known)
        return;
    spec = &r->changes.specs[reads->map];
    key = mk_decode_in(&r->arena, spec->key, mk_buf_bytes(&reads->key));
    if (key == NULL)
        return;
    mk_print_json(&json, spec->key, key);
    for (n = mk_min(json.n, READS_KEY_SHOWN); !mk_utf8_valid(mk_buf_text(&json), n);)
        n--;
    r->why = mk_arena_printf(&r->arena, "%s; it was reading %s[%.*s%s]", r->why, spec->name, (int)n,
                             mk_buf_text(&json), n < json.n ? "..." : "");
    mk_buf_done(&json);
}
