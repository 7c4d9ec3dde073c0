/* described.c - see described.h. */
#include "group/admin/described.h"
#include "group/certificates/results.h"
#include "group/core/written.h"
#include "group/admin/code_in_force.h"
#include "state/revision.h"

#include <internal/description.h>
#include <mosaik/cause.h>

#define FACT_LAYOUTS "layouts"

static bool described_accepts_all;

void mk_process_accept_layouts(void)
{
    described_accepts_all = true;
}

int mk_described_check(const struct mk_store_group *disk, const struct mk_machine *m,
                       struct mk_buf *warnings, struct mk_fault *reterr)
{
    struct mk_fault why = {{0}};
    struct mk_buf own = {0}, lines = {0};
    struct mk_bytes stored;
    int rv = 0;

    if (mk_store_get(disk, &stored, FACT_LAYOUTS) == 0 &&
        mk_description_of(&own, m, MK_REVISION_ANY))
        rv = mk_description_compare(mk_bytes_str(stored), mk_buf_str(&own), &lines, &why);
    if (rv != 0 && described_accepts_all) {
        mk_buf_printf(&lines, MK_ACCEPT_LAYOUTS " allows this change: %s\n", why.text);
        rv = 0;
    }
    if (warnings != NULL)
        mk_buf_put(warnings, lines.p, lines.n);
    mk_buf_done(&lines);
    mk_buf_done(&own);
    return rv == 0 ? 0
                   : mk_fault_for(reterr, rv, MK_CAUSE_OTHER_LAYOUT,
                                  "the stored data has another layout: %s", why.text);
}

bool mk_description_is_too_long(const struct mk_machine *m, struct mk_fault *ret_warning)
{
    struct mk_buf own = {0};
    const bool too_long = mk_description_of(&own, m, MK_REVISION_ANY) && own.n > MK_STORE_VALUE_MAX;

    if (too_long)
        mk_fault(ret_warning, 0,
                 "this program's layouts are too long to be stored"
                 " (%zu KiB, the limit is %u), so members may not notice when a later program "
                 "changes one; keep this program's handshake, and compare each later program with "
                 "`check organism FILE --against HANDSHAKE`",
                 (own.n + 1023) >> 10, MK_STORE_VALUE_MAX >> 10);
    mk_buf_done(&own);
    return too_long;
}

/* A replay passes through earlier revisions, which must not replace a later one. A description that
 * is too long for a fact is not stored, of which the node warns when it starts. */
static void described_store(struct mk_group *g, const struct mk_machine *m)
{
    struct mk_bytes stored = {0};
    struct mk_buf own = {0};

    (void)mk_store_get(g->disk, &stored, FACT_LAYOUTS); /* there may be none */
    if (m->revision >= mk_description_revision(mk_bytes_str(stored)) &&
        mk_description_of(&own, m, m->revision) && own.n <= MK_STORE_VALUE_MAX &&
        !mk_bytes_eq(stored, mk_buf_bytes(&own)))
        mk_store_set(g->disk, NULL, FACT_LAYOUTS, mk_buf_bytes(&own));
    mk_buf_done(&own);
}

/* It waits until a quorum has this member's results. Until then the upgrade may yet be skipped, or
 * this program may turn out to be the wrong one. */
void mk_described_turn(struct mk_group *g)
{
    const struct mk_machine *m = mk_state_own_machine(g->st);
    struct mk_described *d = &g->described;

    if (m->ops->describe == NULL || mk_state_founding(g->st) == NULL)
        return;
    if (!d->seen || d->revision != m->revision)
        *d = (struct mk_described){true, false, m->revision, g->results.now.index, d->warnings};
    if (d->settled || !mk_results_agreed(g, d->result))
        return;
    described_store(g, m);
    d->settled = true;
    mk_code_in_force_tell(g, NULL);
}

const char *mk_group_layout_warnings(struct mk_group *g)
{
    return mk_buf_text(&g->described.warnings);
}

static int described_check_log(const struct mk_store_group *disk, const struct mk_machine *m,
                               struct mk_buf *warnings, struct mk_fault *reterr)
{
    const int rv = mk_described_check(disk, m, warnings, reterr);
    struct mk_bytes stored;

    if (mk_store_get(disk, &stored, FACT_LAYOUTS) != 0)
        mk_buf_put_str(warnings, "that data has no stored layouts yet, so only the surfaces and "
                                 "commands of revision 0 were compared; also try its handshake\n");
    else if (mk_description_revision(mk_bytes_str(stored)) > mk_machine_innermost(m)->ops->revision)
        return mk_fault(reterr, MK_ENOTSUP, "the data has revision %u, which this program lacks",
                        mk_description_revision(mk_bytes_str(stored)));
    return rv != 0 ? rv : mk_written_check(disk, m->ops, reterr);
}

int mk_description_check_logs(struct mk_env *e, unsigned *io_logs, const struct mk_machine *m,
                              struct mk_buf *warnings, struct mk_fault *reterr)
{
    struct mk_store *store = NULL;
    int rv = mk_store_open(e, &store, &(struct mk_store_options){.read_only = true}, reterr);
    const struct mk_id *id;
    size_t cursor = 0;

    while (rv == 0 && (id = mk_store_next_used(store, &cursor)) != NULL) {
        const struct mk_store_group *disk = mk_store_find(store, id);

        if (!mk_written_names(disk, m->ops->name))
            continue;
        ++*io_logs;
        rv = described_check_log(disk, m, warnings, reterr);
    }
    mk_store_close(store, NULL, NULL);
    return rv;
}
