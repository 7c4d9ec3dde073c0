/* changes.c - `read` for a program that has a collection's entries, and wants only the difference.
 *
 * `extra.changes` is {base?, target?, skip, known}: the ref of the state that the program has, the
 * one that it is being brought to, how many changes it has of those, and its number of entries.
 * If the archive no longer holds a state, the answer lists every entry and says `whole`. */
#include "gateway/calls/surfaces.h"
#include "gateway/tools/table.h"

#define CHANGES_PAGE_BYTES (4u << 20)
#define CHANGES_ENTRY_BYTES 128u /* counted for the ref and the other fields */
#define CHANGES_FEW 50u          /* entries of an ordered map, which then fit one page */

struct changes_page {
    uint64_t skip, seen, taken;
    size_t bytes;
    struct mk_buf entries; /* of struct mk_page_entry */
    json_t *removed;
};

static void changes_visit(void *arg, struct mk_bytes key, struct mk_bytes was, struct mk_bytes is)
{
    const struct mk_page_entry entry = {.key = key, .value = {true, is}};
    struct changes_page *p = arg;

    (void)was;
    if (p->seen++ < p->skip || p->bytes >= CHANGES_PAGE_BYTES)
        return;
    p->taken++;
    p->bytes += CHANGES_ENTRY_BYTES + key.n + is.n;
    if (is.p != NULL)
        mk_buf_put(&p->entries, &entry, sizeof entry);
    else
        json_array_append_new(p->removed, web_json_hex(key));
}

/* NULL: it is not held. */
static struct mk_archive_state *changes_state(const struct door_surface *s, struct mk_str text)
{
    struct door_ref ref;
    struct mk_archive_state *state =
        door_ref_parse(&ref, text) ? mk_archive_state(s->archive, ref.index) : NULL;

    return state != NULL && !mk_archive_state_is_partial(state) &&
                   door_ref_names(&ref, &mk_archive_head(state)->commit)
               ? state
               : NULL;
}

static void changes_answer(struct door_call *c, const struct door_surface *s,
                           const struct mk_archive_state *base, struct mk_archive_state *target,
                           uint64_t skip)
{
    const struct mk_head *head = mk_archive_head(target);
    struct changes_page p = {.skip = skip, .removed = json_array()};
    struct mk_answer_proof shown;

    mk_archive_diff(base, target, changes_visit, &p);
    mk_archive_prove_entries(s->archive, target, &shown, NULL, 0, &c->arena);
    shown.u.entries.entries = (struct mk_page_entries){(const void *)p.entries.p,
                                                       p.entries.n / sizeof(struct mk_page_entry)};
    c->result = json_pack("{s:o,s:o,s:b,s:s%,s:o,s:{s:o,s:b,s:I}}", "items",
                          door_items(s, &shown, /* raw= */ true), "next",
                          door_ref(s->name, head->index, &head->commit), "more",
                          skip + p.taken < p.seen, "layout", s->layout.p, s->layout.n, "deployment",
                          web_json_hex(MK_ID_BYTES(&head->deployment)), "changes", "removed",
                          p.removed, "whole", base == NULL, "skipped", (json_int_t)skip);
    mk_buf_done(&p.entries);
}

/* An ordered map is copied only where that saves pages, and the caller can wait for the copy. */
bool door_wants_changes(const struct door_call *c, const struct door_surface *s)
{
    const json_t *asked = door_extra(c, "changes");

    if (!json_is_object(asked) || !mk_surface_keyed(s->spec.kind))
        return false;
    return s->spec.kind != MK_SURFACE_ORDERED || web_has(asked, "target") ||
           (web_get_number(asked, "known") > CHANGES_FEW && door_extra(c, "held") == NULL);
}

/* The pages of an ordered map come from the members, so they can be ahead of the copy. */
static bool changes_is_behind(const struct door_call *c, const struct door_surface *s)
{
    struct door_ref after;

    return s->spec.kind == MK_SURFACE_ORDERED &&
           door_ref_parse(&after, web_get_str(c->arguments, "after")) &&
           mk_archive_status(s->archive)->newest->head.index < after.index;
}

void door_read_changes(struct door_call *c, struct door_surface *s)
{
    const struct mk_id followed = web_get_id(json_object_get(c->arguments, "extra"), "deployment");
    const json_t *asked = door_extra(c, "changes");
    struct mk_archive_state *present, *base = NULL, *target = NULL;
    const struct mk_archive_status *status;

    if (!door_need(c, s))
        return;
    status = mk_archive_status(s->archive);
    present = door_present(s); /* first, since it may displace another state */
    if (mk_id_eq(&followed, &status->newest->head.deployment)) {
        if (changes_is_behind(c, s))
            return;
        base = changes_state(s, web_get_str(asked, "base"));
        target = changes_state(s, web_get_str(asked, "target"));
    }
    if (target != NULL && (base != NULL || !web_has(asked, "base")))
        changes_answer(c, s, base, target, web_get_number(asked, "skip"));
    else if (web_has(asked, "target")) /* the program is between two states */
        changes_answer(c, s, NULL, present, 0);
    else if (base == present && status->error != 0)
        door_fail_by(c, s->component, status->error, &status->fault);
    else if (base != present || (!door_before(c, 1000 * web_get_number(c->arguments, "wait_s")) &&
                                 door_need_current(c, s)))
        changes_answer(c, s, base, present, 0);
}
