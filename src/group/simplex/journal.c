/* journal.c - writes the log and the core's records to the store.
 *
 *   the store's entries:  finalized entries ... | records of the views that are still open
 *
 * New entries replace the records, and those that are still needed are appended again. One turn's
 * writes are one frame, so a crash never loses a vote between the two steps. Skipped blocks thus
 * leave the store like any replaced entry, and a purge removes their bytes. */
#include "base/planted.h"
#include "group/certificates/certificates.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/simplex/driver_int.h"

struct journal_record {
    struct mk_list node;
    struct mk_simplex_record r;
    struct mk_arena mem;
    uint64_t sequence;
};

struct journal_sync {
    struct mk_list node;
    struct mk_store_wait wait;
    struct mk_sx *x;
    uint64_t sequence, index;
};

/* --- records ---------------------------------------------------------------------------------- */

uint64_t mk_sx_journal_add(struct mk_sx *x, const struct mk_simplex_record *r)
{
    struct journal_record *kept = mk_alloc(sizeof *kept);

    mk_datum_copy(&kept->r, &mk_simplex_record_type, r, &kept->mem);
    kept->sequence = ++x->journal.sequence;
    mk_list_add_tail(&x->journal.records, &kept->node);
    return kept->sequence;
}

bool mk_sx_journal_recover(struct mk_sx *x, struct mk_bytes pc)
{
    struct mk_arena arena = {0};
    struct mk_simplex_record r;
    const int rv = mk_decode(&r, &mk_simplex_record_type, pc, &arena, NULL);

    if (rv == 0)
        x->journal.synced = x->journal.written = mk_sx_journal_add(x, &r);
    mk_arena_done(&arena);
    return rv == 0;
}

static void journal_free(struct journal_record *kept)
{
    mk_list_del(&kept->node);
    mk_arena_done(&kept->mem);
    mk_free(kept);
}

/* The log has the tip's block, but not its certificate. */
static bool journal_is_needed(const struct mk_sx_instance *in, const struct mk_simplex_record *r)
{
    if (in == NULL || !mk_id_eq(&r->instance, &in->id))
        return false;
    if (r->fact.tag == mk_simplex_fact_Block || r->fact.tag == mk_simplex_fact_Commit)
        return mk_simplex_record_view(r) > in->tip.view;
    return mk_simplex_record_view(r) >= in->tip.view;
}

bool mk_sx_journal_is_durable(const struct mk_sx_instance *in)
{
    mk_list_each_of (struct journal_record, kept, &in->x->journal.records, node) {
        if (kept->sequence > in->x->journal.synced && journal_is_needed(in, &kept->r))
            return false;
    }
    return true;
}

int mk_sx_journal_replay(struct mk_sx_instance *in)
{
    int rv = 0;

    mk_list_each_of (struct journal_record, kept, &in->x->journal.records, node) {
        if (rv == 0 && journal_is_needed(in, &kept->r))
            rv = mk_simplex_restore(in->core, &kept->r);
    }
    return rv;
}

bool mk_sx_journal_block(const struct mk_sx_instance *in, struct mk_simplex_block *ret,
                         const struct mk_simplex_ref *ref)
{
    mk_list_each_of (struct journal_record, kept, &in->x->journal.records, node) {
        const struct mk_simplex_block *b = &kept->r.fact.u.block;
        struct mk_simplex_ref found;

        if (kept->r.fact.tag != mk_simplex_fact_Block || b->view != ref->view)
            continue;
        found = mk_simplex_block_ref(&in->chain, b);
        if (mk_simplex_ref_eq(&found, ref)) {
            *ret = *b;
            return true;
        }
    }
    return false;
}

void mk_sx_journal_check(const struct mk_sx *x)
{
    uint64_t sequence = 0;

    mk_list_each_of (struct journal_record, kept, &x->journal.records, node) {
        MK_ASSERT_RULE(sequence < kept->sequence && kept->sequence <= x->journal.sequence);
        sequence = kept->sequence;
    }
}

/* --- writing ---------------------------------------------------------------------------------- */

static void journal_synced(struct mk_store_wait *w, int status)
{
    struct journal_sync *s = mk_container_of(w, struct journal_sync, wait);
    struct mk_sx *x = s->x;

    if (status != 0)
        mk_group_fail(x->g, status, "the disk failed");
    if (x->g->life.state != MK_GROUP_FAILED) {
        x->journal.durable = mk_max(x->journal.durable, s->index);
        x->journal.synced = mk_max(x->journal.synced, s->sequence);
        mk_sx_instances_durable(x, x->journal.synced);
    }
    mk_list_del(&s->node);
    mk_free(s);
    mk_group_wake(x->g);
}

static int journal_append(struct mk_sx *x, uint64_t index, enum mk_sx_stored type,
                          struct mk_bytes bytes)
{
    return mk_store_append(x->g->disk, &x->journal.lsn,
                           &(struct mk_store_entry){index, 1, (uint8_t)type, bytes});
}

/* Writes the records after that sequence number, from that index on. */
static int journal_write_records(struct mk_sx *x, uint64_t after, uint64_t index)
{
    struct mk_buf pc = {0};
    int rv = 0;

    mk_list_each_of (struct journal_record, kept, &x->journal.records, node) {
        if (!journal_is_needed(x->current, &kept->r) && !journal_is_needed(x->previous, &kept->r)) {
            journal_free(kept);
        } else if (rv == 0 && kept->sequence > after) {
            mk_buf_clear(&pc);
            mk_encode(&pc, &mk_simplex_record_type, &kept->r);
            rv = journal_append(x, index++, MK_SX_RECORD, mk_buf_bytes(&pc));
        }
    }
    mk_buf_done(&pc);
    return rv;
}

static int journal_write_all_from(struct mk_sx *x, uint64_t index)
{
    int rv = 0;

    MK_ASSERT(index >= x->log.first);
    mk_completed_store(x->g);
    for (const struct mk_sx_entry *e; rv == 0 && (e = mk_sx_log_at(x, index)) != NULL; index++)
        rv = journal_append(x, index, e->type, MK_BYTES(e->blob->p, e->blob->n));
    return rv != 0 ? rv : journal_write_records(x, 0, index);
}

/* Entries may be applied before they are durable here, since a quorum has stored their block. */
static void journal_written(struct mk_sx *x, int status)
{
    struct mk_group *g = x->g;
    struct journal_sync *s;

    if (status != 0) {
        mk_group_fail(g, status, "the log could not be written");
        return;
    }
    x->journal.written = x->journal.sequence;
    g->order.committed = x->journal.stored = mk_sx_last(x);
    s = mk_alloc(sizeof *s);
    *s = (struct journal_sync){.wait.cb = journal_synced,
                               .x = x,
                               .sequence = x->journal.written,
                               .index = x->journal.stored};
    mk_list_add_tail(&x->journal.syncs, &s->node);
    mk_store_wait(g->store, &s->wait, x->journal.lsn);
}

void mk_sx_journal_flush(struct mk_sx *x)
{
    struct mk_store_state disk;

    mk_store_state(x->g->disk, &disk);
    if (x->journal.stored < mk_sx_last(x))
        journal_written(x, journal_write_all_from(x, x->journal.stored + 1));
    else if (x->journal.written < x->journal.sequence)
        journal_written(x, journal_write_records(x, x->journal.written, disk.last_index + 1));
}

void mk_sx_journal_rewrite(struct mk_sx *x)
{
    struct mk_store_state disk;

    mk_store_state(x->g->disk, &disk);
    mk_store_rewriting(x->g->disk);
    journal_written(x, journal_write_all_from(x, disk.first_index));
}

void mk_sx_journal_close(struct mk_sx *x)
{
    mk_list_each_of (struct journal_record, kept, &x->journal.records, node)
        journal_free(kept);
    mk_list_each_of (struct journal_sync, s, &x->journal.syncs, node) {
        mk_store_wait_cancel(&s->wait);
        mk_free(s);
    }
}
