/* state.c - stores what the fork keeps of each part (fork.h).
 *
 * An organism keeps its state. A module cannot: its records are signed for its deployment id, and
 * readers would take them for forgeries under another. So the new node founds its modules. */
#include "chronicle/export.h"
#include "fork/fork.h"
#include "host/exposure.h"
#include "host/node_journal.h"
#include "node/host.h"
#include "target.h"

#include <mosaik/loop.h>

#include <inttypes.h>
#include <string.h>

/* --- organisms -------------------------------------------------------------------------------- */

/* Authors sign a workspace's messages for one deployment. */
static uint64_t state_emptied(struct fork_part *p)
{
    for (unsigned i = 0; i < mk_replay_surfaces(p->copy.replay); i++) {
        struct mk_replay_surface s;

        mk_replay_surface(p->copy.replay, &s, i);
        if (strcmp(p->service->type, "workspace") == 0 && strcmp(s.name, "mail") == 0) {
            fork_note(p, "Its messages are not kept, because each is signed for the original.");
            return UINT64_C(1) << i;
        }
    }
    return 0;
}

static void state_note_sources(struct fork *f, struct fork_part *p)
{
    const struct coa_organism_refs *span = &p->fork.config.organisms;

    for (size_t i = 0; i < span->n; i++) {
        const struct fork_part *source = fork_chosen(f, &span->v[i].stable_id);

        if (source != NULL)
            fork_note(p, "It still observes the original %s, which its content names.",
                      source->name);
    }
}

static int state_store_organism(struct fork *f, struct fork_part *p, struct mk_env *to)
{
    struct mk_fault why = {{0}};

    complain(STATUS_DONE, "storing %s", p->name);
    fork_note(p, "Its state is kept.");
    state_note_sources(f, p);
    if (coa_copy_continue(&p->copy, to, &p->fork, state_emptied(p), &why) != 0)
        return complain_from(STATUS_CHECK, &why, "%s: %s", p->name, why.text);
    if (p->copy.files.missing > 0)
        fork_note(p, "%s. Another host may have them.",
                  mk_stored_files_text(&p->copy.files, &f->arena));
    return fork_code_write(f, p);
}

/* --- modules ---------------------------------------------------------------------------------- */

static int state_archive_chronicle(struct fork *f, struct fork_part *p)
{
    const char *folder = mk_arena_printf(&f->arena, "archive/%s", p->coalition->original);
    struct chronicle_exported x;
    struct mk_fault why = {{0}};

    fork_note(p, "It starts a new log.");
    if (f->store.some) {
        fork_note(p, "The original's entries are encrypted, so they stay only in the source.");
        return 0;
    }
    complain(STATUS_DONE, "archiving %s", p->name);
    if (chronicle_export(p->copy.machine, &x, f->from, fork_path(f, "%s", folder), &why) != 0)
        return complain_from(STATUS_CHECK, &why,
                             "%s: %s; fork another host, or choose the other components with "
                             "--component",
                             p->name, why.text);
    if (x.entries > 0)
        fork_note(p, "The original's %" PRIu64 " cosigned entries are archived in %s.", x.entries,
                  folder);
    if (x.unsigned_ > 0)
        fork_note(p, "%" PRIu64 " later entries were not cosigned, and are only in the source.",
                  x.unsigned_);
    return 0;
}

static int state_keep_module(struct fork *f, struct fork_part *p)
{
    struct coa_start start = {0};

    switch (p->component.kind) {
    case COA_ATLAS:
        fork_note(p, "It has no cards, because each is signed for the original. Operators publish "
                     "theirs again with `coalition atlas publish`.");
        break;
    case COA_ALMANAC:
        coa_module_start(&start, &p->coalition->fork.config, COA_ALMANAC, &f->arena, NULL);
        fork_note(p, "It continues with tick %" PRIu64 ".",
                  ((const struct coa_almanac_content *)start.content)->first_seq);
        break;
    case COA_CHRONICLE:
        return state_archive_chronicle(f, p);
    case COA_COMPUTE:
        fork_note(p, "It has no providers, requests or grants, because each is signed for the "
                     "original. Providers register again.");
        break;
    case COA_RANDOMNESS:
        fork_note(p, "It has no earlier rounds. A source whose key shares are lost gives no new "
                     "ones.");
        break;
    }
    return 0;
}

/* --- all parts -------------------------------------------------------------------------------- */

static bool state_needs_tickets(const struct mk_acl_composition *acl)
{
    for (size_t i = 0; i < acl->clauses.n; i++) {
        const uint32_t tag = acl->clauses.v[i].tag;

        if (tag == mk_acl_clause_RecogniseIssuer || tag == mk_acl_clause_RecogniseOwnIssuer ||
            tag == mk_acl_clause_RecogniseAnyIssuer || tag == mk_acl_clause_RequireJwt)
            return true;
    }
    return false;
}

static int state_write_part(struct fork *f, struct fork_part *p, struct mk_env *to)
{
    const struct mk_reference *old = &p->component.reference;
    const int status =
        p->component.is_module ? state_keep_module(f, p) : state_store_organism(f, p, to);

    if (state_needs_tickets(old->acl))
        fork_note(p, "Clients and new hosts need new tickets.");
    coa_copy_close(&p->copy);
    return status;
}

/* An encrypted store stays encrypted, under a key of its own. */
static int state_open(struct fork *f, struct mk_env **ret)
{
    struct store_key key = {f->store.some};
    struct mk_fault fault = {{0}};
    int rv = key.some ? make_key(&key.key, fork_path(f, FORK_STORE_KEY), &fault) : 0;

    if (rv == 0)
        rv = store_loop_open(ret, fork_path(f, HOST_STATE), &key, &fault);
    mk_key_done(&key.key);
    return complain_of(rv, &fault);
}

int fork_write_state(struct fork *f)
{
    struct mk_env *to = NULL;
    bool founds = false;
    int status = host_make_folder(fork_path(f, HOST_STATE));

    if (status == 0)
        status = state_open(f, &to);
    FORK_EACH_CHOSEN(p, f)
    {
        if (status == 0)
            status = state_write_part(f, p, to);
        founds |= p->component.is_module;
    }
    mk_loop_free(to);
    if (status == 0) /* its organisms are new, although they have data at the first start */
        status = fork_write(fork_path(f, HOST_STATE "/" NODE_JOURNAL_EARLIER_FILE),
                            &(struct mk_buf){0}, 0600);
    /* Its organisms keep their ACLs, so its first start must check what the original's would. */
    if (status == 0 &&
        exposure_is_marked(program_io(), f->generations.config, &f->generations.node))
        status = fork_write(fork_path(f, HOST_STATE "/" EXPOSURE_MARK), &(struct mk_buf){0}, 0600);
    if (status == 0 && founds)
        status = fork_write(host_found_mark(&f->arena, fork_path(f, HOST_STATE)),
                            &(struct mk_buf){0}, 0600);
    return status;
}
