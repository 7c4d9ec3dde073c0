/* closed.c - see closed.h.
 *
 * A path through a map's trie would show the hashes of its neighbours. So a client's own entries
 * are the answer to a query, which the members sign like any other. */
#include "organism/closed.h"

#include "organism/growth.h"

#include <internal/calls.h>
#include <internal/closed.h>
#include <mosaik/text.h>

#include <ctype.h>
#include <string.h>

#define CLOSED_PAGE_ENTRIES 1000u
#define CLOSED_PAGE_BYTES (48u << 10) /* of an answer's 64 KiB */
#define CLOSED_ENTRY_BYTES 16u        /* what the place of its added fields can take */

static bool closed_begins_with_peer(const struct mk_surface_spec *s)
{
    const struct mk_type *key = s->key;

    if (key != NULL && key->kind == MK_KIND_STRUCT && key->n_fields > 0 &&
        s->kind == MK_SURFACE_ORDERED)
        key = key->fields[0].type;
    return key != NULL && key->kind == MK_KIND_PEER;
}

int organism_check_closed(const struct coa_organism *author, struct mk_fault *reterr)
{
    for (const struct mk_surface_spec *s = author->specs; s < author->specs + author->n_specs;
         s++) {
        if (s->closed > MK_CLOSED_OWN_KEY || (s->closed == MK_OPEN && s->closed_since > 0))
            return mk_fault(reterr, MK_EINVALID, "%s has no valid `closed`", s->name);
        if (s->closed_since > author->revision)
            return mk_fault(reterr, MK_EINVALID,
                            "%s is closed by revision %u; raise the revision to that", s->name,
                            s->closed_since);
        if (s->closed == MK_CLOSED_OWN_KEY && !closed_begins_with_peer(s))
            return mk_fault(reterr, MK_EINVALID,
                            "clients can read their own entries of %s only if its key is a peer "
                            "id, or if it is an ordered map whose key's first field is one",
                            s->name);
    }
    return 0;
}

/* --- the query -------------------------------------------------------------------------------- */

struct closed_page {
    struct organism_run *run;
    const struct mk_type *entry;
    struct mk_buf entries;
    size_t bytes;
};

/* False: the page is full. */
static bool closed_add_entry(struct closed_page *p, struct mk_bytes key, struct mk_bytes value)
{
    const struct mk_field *f = p->entry->fields;
    uint8_t *entry;

    p->bytes += key.n + value.n + CLOSED_ENTRY_BYTES;
    if (p->entries.n > 0 &&
        (p->bytes > CLOSED_PAGE_BYTES || p->entries.n == CLOSED_PAGE_ENTRIES * p->entry->size))
        return false;
    entry = memset(mk_buf_grow(&p->entries, p->entry->size), 0, p->entry->size);
    if (mk_decode(entry + f[0].offset, f[0].type, key, &p->run->arena, NULL) != 0 ||
        mk_decode(entry + f[1].offset, f[1].type, value, &p->run->arena, NULL) != 0)
        coa_fail(&p->run->context, "a stored entry does not fit its layout");
    return true;
}

/* Returns whether more follow. The input is the key after which to begin, as an option. */
static bool closed_add_range(struct closed_page *p, unsigned map, struct mk_bytes owner)
{
    struct organism_run *r = p->run;
    const struct mk_type *type = r->changes.specs[map].key;
    struct mk_range_cursor cursor = {0};
    struct mk_range range = {0};
    struct mk_bytes key, value;
    struct mk_sort_key bound;

    if (mk_sort_key_prefix(&bound, type, owner, /* partial= */ false, NULL) != 0)
        return false;
    mk_range_narrow(&range, MK_RANGE_PREFIX, &bound, &r->arena);
    if (r->input.p[0] != 0) {
        if (mk_sort_key_of(&bound, type, MK_BYTES(r->input.p + 1, r->input.n - 1), NULL) != 0) {
            organism_run_refuse_long_key(r);
            return false;
        }
        mk_range_narrow(&range, MK_RANGE_AFTER, &bound, &r->arena);
    }
    while (organism_run_range_next(r, map, &range, &cursor, &key, &value)) {
        if (!closed_add_entry(p, key, value))
            return true;
    }
    return false;
}

static int closed_answer_own(struct coa_context *c, const void *input)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const unsigned map = r->index - ORGANISM_QUERY_OWN;
    const struct mk_type *type = r->machine->organism->own_queries[map].answer;
    const struct mk_bytes owner = MK_ID_BYTES(coa_caller(c));
    struct closed_page page = {r, type->fields[0].type->inner};
    uint8_t *answer = mk_arena_take(&r->arena, type->size);
    struct mk_bytes value;
    struct {
        const void *v;
        size_t n;
    } entries;
    bool more = false;

    (void)input;
    if (r->changes.specs[map].kind == MK_SURFACE_ORDERED)
        more = closed_add_range(&page, map, owner);
    else if (r->input.p[0] == 0 && organism_run_get(r, map, owner, &value))
        (void)closed_add_entry(&page, owner, value);
    entries.v = page.entries.p;
    entries.n = page.entries.n / page.entry->size;
    memcpy(answer + type->fields[0].offset, &entries, sizeof entries);
    memcpy(answer + type->fields[1].offset, &more, sizeof more);
    if (r->result == ORGANISM_OK)
        (void)coa_answer(c, answer);
    mk_buf_done(&page.entries);
    return 0;
}

/* --- its definition --------------------------------------------------------------------------- */

/* "Own", and each word of the map's name with a capital. */
static const char *closed_query_name(const char *map, struct mk_arena *a)
{
    struct mk_buf name = {0};
    bool begins_word = true;

    mk_buf_put_str(&name, "Own");
    for (const unsigned char *p = (const unsigned char *)map; *p != '\0'; p++) {
        const bool is_kept = *p < 0x80 && isalnum(*p);

        if (is_kept && name.n < COA_CALL_NAME_MAX)
            mk_buf_put_u8(&name, (uint8_t)(begins_word ? toupper(*p) : *p));
        begins_word = !is_kept;
    }
    return mk_arena_keep(a, &name).p;
}

/* Only an outermost type has a name. */
static const char *closed_inner_layout(const struct mk_type *t, struct mk_arena *a)
{
    struct mk_buf text = {0};
    struct mk_type unnamed;

    for (; t->kind == MK_KIND_OPTION || t->kind == MK_KIND_SEQ; t = t->inner)
        mk_buf_put_u8(&text, t->kind == MK_KIND_OPTION ? '?' : '*');
    unnamed = *t;
    unnamed.name = NULL;
    mk_layout_at(&text, &unnamed, MK_REVISION_ANY);
    return mk_arena_keep(a, &text).p;
}

static bool closed_name_is_taken(const struct organism *o, unsigned map)
{
    const char *name = o->own_queries[map].name;
    bool is_taken = false;

    for (unsigned i = 0; i < o->author->n_queries; i++)
        is_taken |= coa_call_name_matches(o->author->queries[i].name, name);
    for (unsigned i = 0; i < o->author->n_commands; i++)
        is_taken |= coa_call_name_matches(o->author->commands[i].name, name);
    for (const struct coa_handler *h = o->own_queries; h < o->own_queries + map; h++)
        is_taken |= h->name != NULL && coa_call_name_matches(h->name, name);
    return is_taken;
}

static int closed_define_query(struct organism *o, unsigned map, struct mk_fault *reterr)
{
    const struct mk_surface_spec *s = &o->author->specs[map];
    struct coa_handler *h = &o->own_queries[map];
    struct mk_arena *a = &o->arena;
    const char *key = closed_inner_layout(s->key, a), *value = closed_inner_layout(s->value, a);
    const char *answer =
        mk_arena_printf(a, "Entries{entries:*{key:%s,value:%s},more:bool}", key, value);
    struct mk_fault why;

    *h = (struct coa_handler){closed_query_name(s->name, a), .rule = closed_answer_own,
                              .since = mk_closing_revision(s)};
    if (closed_name_is_taken(o, map))
        return mk_fault(reterr, MK_EINVALID,
                        "clients read their own entries of %s with the query %s; give your own "
                        "call another name",
                        s->name, h->name);
    if (mk_type_of_grown_layout(NULL, &h->input,
                                mk_str_of(mk_arena_printf(a, "%s{after:?%s}", h->name, key)), a,
                                &why) != 0 ||
        mk_type_of_grown_layout(NULL, &h->answer, mk_str_of(answer), a, &why) != 0)
        return mk_fault_from(reterr, MK_EINVALID, &why, "an entry of %s cannot be an answer: %s",
                             s->name, why.text);
    return 0;
}

int organism_define_own_queries(struct organism *o, struct mk_fault *reterr)
{
    int rv = 0;

    o->own_queries = mk_arena_take(&o->arena, o->author->n_specs * sizeof *o->own_queries);
    for (unsigned i = 0; rv == 0 && i < o->author->n_specs; i++) {
        if (o->author->specs[i].closed == MK_CLOSED_OWN_KEY)
            rv = closed_define_query(o, i, reterr);
    }
    return rv;
}
