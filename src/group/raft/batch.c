/* A leader's proposals. All that is queued becomes one batch: first the group's own entries, then
 * commands (commands.c). marks.c says which of its entries are points to sign.
 *
 * While a batch of ours is on its way to the disk the next one gathers: the disk takes one write at
 * a time anyway, and fewer batches mean fewer messages and signatures. It may gather longer
 * where certificates are costly (gather.c). */
#include "base/planted.h"
#include "group/certificates/seals.h"
#include "group/core/order.h"
#include "group/core/present.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/raft/raft_int.h"
#include "group/requests/pending.h"

#define BATCH_ENTRIES 1024u /* of one proposal at most */
#define BATCH_LOOK_BACK 64u /* entries that are searched for readings */

struct extra {
    struct mk_list node;
    struct mk_blob *blob;
};

void mk_batch_add(struct mk_group *g, struct mk_blob *blob)
{
    struct extra *x;

    /* A log that cannot be sealed cannot be cut either, so it must not grow with time alone. */
    if (blob->n > 1 && blob->p[1] == mk_logged_Advance && mk_seals_stalled(g)) {
        mk_blob_unref(blob);
        return;
    }
    x = mk_alloc(sizeof *x);
    x->blob = blob;
    mk_list_add_tail(&g->batch.extras, &x->node);
    mk_group_wake(g);
}

void mk_batch_persisted(struct mk_group *g, uint64_t index)
{
    if (g->batch.last != 0 && index >= g->batch.last) {
        g->batch.last = 0;
        mk_group_wake_log(g);
    }
}

/* Would commands see an old time, after the log and the n entries that this batch has so far? */
static bool batch_lacks_time(struct mk_group *g, struct mk_blob *const *blobs, unsigned n)
{
    const uint64_t last = mk_order_index(g, MK_ORDER_LAST), applied = mk_state_index(g->st);
    struct mk_forecast f;

    if (mk_list_empty(&g->commands.queue) || !mk_present_request(g))
        return false;
    f = mk_forecast_begin(g);
    for (uint64_t i = mk_max(applied, mk_sub_sat(last, BATCH_LOOK_BACK)) + 1; i <= last; i++) {
        const struct mk_order_entry e = mk_order_entry(g, i);

        if (mk_order_entry_is(e, mk_logged_Advance))
            (void)mk_forecast_add(g, &f, MK_BYTES(e.bytes.p + 1, e.bytes.n - 1));
    }
    for (unsigned i = 0; i < n; i++)
        (void)mk_forecast_add(g, &f, MK_BYTES(blobs[i]->p + 1, blobs[i]->n - 1));
    return !mk_present_suffices(g, &f, &f);
}

static unsigned batch_gather(struct mk_group *g, struct mk_blob **blobs)
{
    struct mk_list *at;
    unsigned n = 0;

    while (n < BATCH_ENTRIES && (at = mk_list_pop(&g->batch.extras)) != NULL) {
        struct extra *x = mk_container_of(at, struct extra, node);

        x->blob->p[0] |= MK_ENTRY_MARK;
        if (mk_settle_permits(g, x->blob, n))
            blobs[n++] = x->blob;
        else
            mk_blob_unref(x->blob);
        mk_free(x);
    }
    /* Commands wait until the Founding is applied. By then the newest protocol and revisions are
     * queued ahead of them, so a new committee never refuses a command that its members know. */
    if (mk_state_founding(g->st) == NULL || !mk_group_may(g, MK_SERVE) || mk_seals_stalled(g) ||
        mk_settle_holds(g) || batch_lacks_time(g, blobs, n))
        return n;
    return n + mk_pending_take(g, blobs + n, BATCH_ENTRIES - n);
}

/* Not taken (the log is full, or leadership is being handed over): what was gathered goes
 * back into the queue, all of it in order of arrival, until the next turn that consensus
 * or a client causes. Asking for one here would spin. Entries of the group's own are dropped:
 * the code that made them sees that they did not come, and makes them again. */
static void batch_put_back(struct mk_group *g, struct mk_blob **blobs, unsigned n)
{
    for (unsigned i = 0; i < n; i++)
        mk_blob_unref(blobs[i]);
    mk_commands_put_back(g);
}

static void batch_propose(struct mk_group *g)
{
    struct mk_blob *blobs[BATCH_ENTRIES];
    unsigned n = batch_gather(g, blobs), unmarked = g->marks.unmarked;
    uint64_t first;

    if (n == 0)
        return;
    mk_marks_set(g, blobs, n);
    if (mk_consensus_submit(g->drive.raft, &first, blobs, n, mk_drive_now_ms(g)) != 0) {
        batch_put_back(g, blobs, n);
        mk_marks_refused(g, unmarked);
        return;
    }
    MK_ASSERT_RULE(first > g->order.committed);
    g->batch.last = first + n - 1;
    mk_gather_proposed(g, n);
}

void mk_batch_turn(struct mk_group *g)
{
    if (mk_pending_reroute(g))
        g->batch.last = 0;
    if (g->drive.raft == NULL || !mk_group_leads(g) || g->batch.last != 0 || mk_gather_holds(g))
        return;
    if (!mk_list_empty(&g->commands.queue) || !mk_list_empty(&g->batch.extras))
        batch_propose(g);
}

void mk_batch_init(struct mk_group *g)
{
    mk_list_init(&g->batch.extras);
    mk_list_init(&g->commands.queue);
}

void mk_batch_close(struct mk_group *g)
{
    struct mk_list *at;

    while ((at = mk_list_pop(&g->batch.extras)) != NULL) {
        struct extra *x = mk_container_of(at, struct extra, node);

        mk_blob_unref(x->blob);
        mk_free(x);
    }
}

void mk_level_propose(struct mk_group *g, const struct mk_logged *e)
{
    mk_batch_add(g, mk_input_encode(e));
}

void mk_admit_received(struct mk_group *g, const struct mk_admit *a)
{
    if (mk_group_leads(g) && mk_state_tolerates_liars(g->st) && !mk_seals_stalled(g))
        mk_level_propose(g, &(struct mk_logged){mk_logged_Admit, .u.admit = *a});
}
