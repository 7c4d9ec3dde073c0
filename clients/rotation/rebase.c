/* rebase.c - gives a successor that takes over a state the hosts that its predecessor has now.
 *
 * Such a successor's first roster must be the old committee's last one, and the hosts may change
 * after the proposal. No id covers them, so the operator and each node edit their own copy. */
#include "rotation/internal.h"
#include "rotation/rosters.h"

#include <internal/libc.h>

#define REBASE_DONE "rebased" /* in the operator's folder; written before its files are edited */

bool rotation_needs_rebase(const struct rotation_move *m, const struct rotation_predecessor *old)
{
    const struct mk_reference *new = m->carries ? &m->change.after->component.reference : NULL;

    return new != NULL && old->roster.peers.n > 0 &&
           (!rotation_has_peers(&new->roster, old->roster.peers) ||
            new->trust.rule < old->trust.rule);
}

/** table is empty, or ends with a dot. */
static int rebase_edit(struct rotation *r, const char *path, const char *table,
                       const char *committee, uint8_t rule)
{
    struct coa_loader *loader = rotation_loader(r);
    struct mk_arena *a = &r->arena;
    struct rotation_text file = {mk_str_of(mk_file_name(path))};
    struct mk_buf text = {0};
    int rv = loader->load(loader, path, &text, r->fault);

    if (rv == 0)
        rv = coa_text_set(&text, mk_arena_printf(a, "%scommittee", table), committee, r->fault);
    if (rv == 0 && rule != MK_TRUST_ALL)
        rv = coa_text_set(&text, mk_arena_printf(a, "%strust", table), "\"majority\"", r->fault);
    if (rv == 0 && rule == MK_TRUST_TWO_THIRDS)
        rv = coa_text_set(&text, mk_arena_printf(a, "%squorum", table), "\"two-thirds\"", r->fault);
    file.text = mk_arena_keep(a, &text);
    if (rv != 0)
        return rv;
    if (r->bundle == NULL)
        return mk_files_write(r->o->loop, path, MK_FILES_SPARE_SECRETS, mk_str_bytes(file.text),
                              r->fault);
    rotation_texts_put(&r->bundle->texts[ROTATION_NEW], file, a);
    return 0;
}

int rotation_rebase(struct rotation *r, const struct rotation_move *m, const char *committee,
                    uint8_t rule)
{
    const struct coa_part *p = m->change.after;
    const bool is_listed = r->after.file.alone == NULL;
    int rv = rebase_edit(
        r, is_listed ? mk_files_beside(&r->arena, r->after.path, p->notes->config) : r->after.path,
        "", committee, rule);

    if (rv == 0 && is_listed && p->notes->committee.n > 0)
        rv = rebase_edit(r, r->after.path, mk_arena_printf(&r->arena, "organism.%zu.", p->index),
                         committee, rule);
    if (rv == 0)
        rv = rotation_load(r, &r->after);
    return rv != 0 ? rv : rotation_plan(r);
}

bool rotation_was_rebased(struct rotation *r)
{
    struct mk_bytes unused;

    return r->o->propose &&
           rotation_read(r->o->loop, &unused, rotation_path(r, REBASE_DONE), &r->arena, NULL) == 0;
}

static int rebase_move(struct rotation *r, const struct rotation_move *m)
{
    const struct rotation_predecessor old = rotation_ask_predecessor(r, m);
    struct coa_contacts hosts = {0};
    int rv;

    if (!rotation_needs_rebase(m, &old))
        return 0;
    rv = rotation_find_contacts(r, &hosts, m, old.roster.peers, rotation_hosts(r));
    if (rv == 0)
        rv = rotation_write(r, REBASE_DONE, MK_BYTES("", 0));
    if (rv != 0)
        return rv;
    rotation_note(r,
                  "the committee of %s has changed since the proposal, so its new file is updated",
                  m->change.after->ref.role.p);
    return rotation_rebase(r, m, rotation_committee_text(hosts, &r->arena), old.trust.rule);
}

int rotation_rebase_files(struct rotation *r)
{
    int rv = 0;

    for (size_t i = 0; rv == 0 && r->proposal != NULL && r->moves + i < r->moves_end; i++) {
        if (r->moves[i].carries)
            rv = rebase_move(r, &r->moves[i]);
    }
    return rv;
}
