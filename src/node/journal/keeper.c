/* keeper.c - see keeper.h. */
#include "node/journal/keeper.h"

#include "journal/recorder.h"
#include "node/host/history.h"
#include "node/status.h"

#include <mosaik/values.h>

#define KEEPER_TURN_NS MK_S

struct mk_kept_journal *mk_keeper_journal(struct mk_keeper *k, const struct mk_id *deployment)
{
    const struct mk_journal_path folder = mk_journal_folder(deployment);
    struct mk_kept_journal *kept;
    struct mk_buf unused = {0};
    struct mk_journal *j;

    mk_list_each_of (struct mk_kept_journal, x, &k->kept, node) {
        if (mk_id_eq(&x->deployment, deployment))
            return x;
    }
    if (mk_journal_load(k->node->env, &j, &folder, /* read_only= */ false) != 0)
        return NULL;
    kept = mk_alloc(sizeof *kept);
    kept->deployment = *deployment;
    kept->journal = j;
    kept->was_dropped =
        mk_journal_load_file(k->node->env, &folder, MK_DROPPED_FILE, &unused) != MK_ENOTFOUND;
    mk_buf_done(&unused);
    mk_list_add_tail(&k->kept, &kept->node);
    return kept;
}

struct mk_kept_journal *mk_keeper_of_host(const struct mk_host *h)
{
    return h != NULL && h->group->recorder != NULL
               ? mk_keeper_journal(h->of->keeper, &h->deployment)
               : NULL;
}

bool mk_keeper_sees_erasure(const struct mk_host *h)
{
    return mk_state_surfaces(h->group->st)->erased_at != 0;
}

/* --- the line of deployments ------------------------------------------------------------------ */

/* It is stored too, so that a copy of the folder verifies by itself. */
static bool keeper_update_lineage(const struct mk_host *h, struct mk_kept_journal *io)
{
    struct mk_journal_lineage l = {h->deployment};
    struct mk_arena arena = {0};
    struct mk_buf changes = {0};
    struct mk_ancestors earlier;
    uint64_t epoch = h->roster.epoch;

    if (io->lineage.n > 0 && io->lineage_has_first &&
        mk_group_change(h->group, io->lineage_epoch + 1) == NULL)
        return true;
    if (mk_state_founding(h->group->st) != NULL && mk_history_ancestors(h, &earlier, &arena)) {
        l.ancestors =
            (struct mk_lineage_ancestors){earlier.first, {earlier.steps.v, earlier.steps.n}};
        for (; mk_group_change(h->group, epoch + 1) != NULL; epoch++)
            mk_buf_put(&changes, mk_group_change(h->group, epoch + 1), sizeof *l.changes.v);
        l.changes = (struct mk_carry_changes){(const void *)changes.p, epoch - h->roster.epoch};
        if (!mk_bytes_eq(mk_encode_in(&arena, &mk_journal_lineage_type, &l),
                         mk_buf_bytes(&io->lineage)) &&
            epoch >= io->lineage_epoch) {
            mk_buf_clear(&io->lineage);
            mk_encode(&io->lineage, &mk_journal_lineage_type, &l);
            io->lineage_epoch = epoch;
            io->is_lineage_stored = false;
        }
        io->lineage_has_first = l.ancestors.steps.n == 0 || l.ancestors.first.some ||
                                l.ancestors.steps.v[0].changes.n == 0;
    }
    mk_buf_done(&changes);
    mk_arena_done(&arena);
    return io->lineage.n > 0;
}

bool mk_keeper_line(const struct mk_host *h, struct mk_journals *ret, struct mk_arena *arena)
{
    struct mk_kept_journal *own = mk_keeper_of_host(h);
    const struct mk_journal_lineage *l;

    if (own == NULL || !keeper_update_lineage(h, own))
        return false;
    l = mk_decode_in(arena, &mk_journal_lineage_type, mk_buf_bytes(&own->lineage));
    MK_ASSERT(l != NULL);
    ret->n = l->ancestors.steps.n + 1;
    ret->deployments = mk_arena_take(arena, ret->n * sizeof(struct mk_id));
    ret->v = mk_arena_take(arena, ret->n * sizeof(struct mk_journal *));
    for (size_t i = 0; i < ret->n; i++) {
        const struct mk_kept_journal *x =
            mk_keeper_journal(h->of->keeper, mk_lineage_deployment(l, i));

        if (x == NULL)
            return false;
        ret->deployments[i] = x->deployment;
        ret->v[i] = x->journal;
    }
    return true;
}

/* --- reporting -------------------------------------------------------------------------------- */

static const char *keeper_error_name(int error)
{
    return error == MK_ENOSPACE ? "full" : error == MK_EFULL ? "slow" : "io";
}

/* It is reported until the owner has dropped it. */
static void keeper_put_withheld(json_t *io, const struct mk_host *h)
{
    mk_list_each_of (const struct mk_kept_journal, x, &h->of->keeper->kept, node) {
        size_t n;
        const struct mk_segment *v = mk_journal_segments(x->journal, &n);
        uint64_t bytes = 0;
        json_t *o;

        if (!x->is_withheld || n == 0 || !mk_id_eq(&x->deployment, &h->deployment))
            continue;
        for (size_t i = 0; i < n; i++)
            bytes += v[i].size;
        o = json_pack("{s:s}", "error", "erased");
        mk_json_u64(o, "bytes", bytes);
        mk_json_u64(o, "segments", n);
        json_object_set_new(io, "journal", o);
    }
}

void mk_keeper_put_status(json_t *io, const struct mk_host *h)
{
    const struct mk_kept_journal *own = mk_keeper_of_host(h);
    uint64_t bytes = 0, segments = 0, begins_ms = 0;
    const struct mk_journal_gap *gap;
    struct mk_journals line = {0};
    struct mk_arena arena = {0};
    struct mk_buf gaps = {0};
    bool is_whole;
    json_t *o;

    if (own == NULL && h->of->keeper != NULL)
        keeper_put_withheld(io, h);
    if (own == NULL)
        return;
    if (!mk_keeper_line(h, &line, &arena))
        line.n = 0;
    for (size_t i = 0, n; i < line.n; i++) {
        const struct mk_segment *v = mk_journal_segments(line.v[i], &n);

        for (size_t s = 0; s < n; s++) {
            bytes += v[s].size;
            begins_ms = begins_ms != 0 ? begins_ms : v[s].start.time_ms;
        }
        segments += n;
    }
    mk_journals_gaps(line, &gaps);
    gap = (const void *)gaps.p;
    is_whole = gaps.n == 0 || gap->from.place.deployment != 0;
    o = json_pack("{s:b, s:b, s:b}", "from_the_start", is_whole, "dropped",
                  mk_keeper_was_dropped(h->of->keeper, line), "public", own->readers.is_public);
    if (mk_keeper_has_closed(h))
        json_object_set_new(o, "closed", json_true());
    mk_json_u64(o, "readers", own->readers.n);
    mk_json_u64(o, "bytes", bytes);
    mk_json_u64(o, "segments", segments);
    mk_json_u64(o, "begins_ms", begins_ms);
    mk_json_u64(o, "gaps", gaps.n / sizeof *gap - !is_whole);
    if (mk_journal_error(own->journal) != 0)
        json_object_set_new(o, "error",
                            json_string(keeper_error_name(mk_journal_error(own->journal))));
    json_object_set_new(io, "journal", o);
    mk_buf_done(&gaps);
    mk_arena_done(&arena);
}

static void keeper_log_changes(const struct mk_host *h, struct mk_kept_journal *io)
{
    const unsigned divergences = mk_recorder_divergences(h->group->recorder);
    const int error = mk_journal_error(io->journal);

    if (error != io->logged_error)
        mk_node_log(
            h->of, h, "journal", error != 0, "%s",
            error == 0 ? "the journal is written again"
            : error == MK_ENOSPACE
                ? "the journal is not written, because the log needs the remaining disk "
                  "space; free some, or run `coalition host journal NODE --drop-before`"
            : error == MK_EFULL
                ? "the journal is not written, because the disk is too slow or memory is short"
                : "the journal is not written, because the disk fails");
    if (divergences != io->logged_divergences)
        mk_node_log(h->of, h, "journal", /* warning= */ true,
                    "the journal has commands that the committee no longer has, as after a "
                    "restore; their segments are kept in %s as *.old-*, and are not served",
                    mk_journal_folder_of(io->journal)->text);
    io->logged_error = error;
    io->logged_divergences = divergences;
}

/* Only the owner deletes a journal that it has asked for: otherwise whoever may erase one item
 * could destroy it all. But a default must not undo the service's promise. */
static void keeper_withhold(const struct mk_host *h, struct mk_kept_journal *io)
{
    io->is_withheld = true;
    mk_fill_cancel(h->of->keeper);
    mk_group_record(h->group, NULL);
    mk_journal_end_segment(io->journal);
    mk_journal_flush(io->journal);
    if (!io->is_chosen &&
        mk_keeper_drop(h->of->keeper, &(struct mk_journal_dropped){0}, h->label, UINT64_MAX) == 0)
        mk_node_log(h->of, h, "journal", /* warning= */ false,
                    "this service erases data, so it has no journal");
    else
        mk_node_log(h->of, h, "journal", /* warning= */ true,
                    "this service erases data, so its journal is no longer written or served; "
                    "`coalition host journal NODE --component NAME --drop-before now` deletes what "
                    "it still holds");
}

static void keeper_timer_cb(struct mk_timer *t)
{
    struct mk_keeper *k = mk_container_of(t, struct mk_keeper, timer);

    mk_list_each_of (const struct mk_host, h, &k->node->hosts, node) {
        struct mk_kept_journal *own = mk_keeper_of_host(h);

        if (own == NULL)
            continue;
        if (mk_keeper_sees_erasure(h)) {
            keeper_withhold(h, own);
            continue;
        }
        keeper_log_changes(h, own);
        if (keeper_update_lineage(h, own) && !own->is_lineage_stored && mk_host_founded(h))
            own->is_lineage_stored = mk_journal_store_file(own->journal, MK_ORGANISM_FILE,
                                                           mk_str_bytes(h->label)) == 0 &&
                                     mk_journal_store_file(own->journal, MK_LINEAGE_FILE,
                                                           mk_buf_bytes(&own->lineage)) == 0;
        mk_fill_consider(h);
    }
    mk_timer_start(k->node->env, t, mk_now(k->node->env) + KEEPER_TURN_NS);
}

/* --- opening ---------------------------------------------------------------------------------- */

static void keeper_open(struct mk_node *n)
{
    struct mk_keeper *k = n->keeper = mk_alloc(sizeof *k);

    k->node = n;
    k->timer.cb = keeper_timer_cb;
    mk_list_init(&k->kept);
    mk_keeper_serve(k);
    mk_timer_start(n->env, &k->timer, mk_now(n->env) + KEEPER_TURN_NS);
}

int mk_node_keep_journal(struct mk_node *n, const struct mk_id *deployment,
                         const struct mk_journal_options *o, struct mk_fault *reterr)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_kept_journal *kept;

    if (h == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "no member of that deployment runs here");
    if (n->keeper == NULL)
        keeper_open(n);
    kept = mk_keeper_journal(n->keeper, deployment);
    if (kept == NULL)
        return mk_fault(reterr, MK_EIO, "%s cannot be read", mk_journal_folder(deployment).text);
    kept->is_chosen = o->is_chosen;
    mk_node_set_journal_readers(n, deployment, &o->readers);
    if (mk_keeper_sees_erasure(h))
        keeper_withhold(h, kept);
    else if (h->group->recorder == NULL) /* a second call only replaces the options */
        mk_group_record(h->group, kept->journal);
    return 0;
}

bool mk_node_has_stored(struct mk_node *n, const struct mk_id *deployment)
{
    return deployment != NULL ? mk_store_find(n->store, deployment) != NULL
                              : mk_store_next(n->store, &(size_t){0}) != NULL;
}

void mk_keeper_close(struct mk_node *n)
{
    struct mk_keeper *k = n->keeper;

    if (k == NULL)
        return;
    mk_timer_stop(&k->timer);
    mk_fill_cancel(k);
    mk_keeper_unserve(k);
    mk_list_each_of (struct mk_kept_journal, x, &k->kept, node) {
        mk_journal_free(x->journal);
        mk_buf_done(&x->lineage);
        mk_free((void *)x->readers.v);
        mk_free(x);
    }
    mk_free(k);
    n->keeper = NULL;
}
