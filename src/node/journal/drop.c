/* drop.c - an owner's request to delete old segments: sending it, and carrying it out (keeper.h).
 *
 * The node's key only signs, since a second link with that key would pass for the node itself. The
 * signature names the asker's link, so nobody else can repeat the request. */
#include "node/journal/keeper.h"

#include "journal/recorder.h"
#include "node/status/question.h"

#include <internal/cleanup.h>
#include <mosaik/values.h>

#include <stdio.h>
#include <string.h>

MK_STRUCT_DEFINE(mk_journal_dropped, "JournalDropped", MK_JOURNAL_DROPPED_TABLE)

static struct mk_bytes drop_message(struct mk_buf *out, const struct mk_peer *asker,
                                    struct mk_str organism, uint64_t before_ms)
{
    mk_buf_put_str(out, "mosaik.journal.drop.v1");
    mk_buf_put(out, asker->b, sizeof asker->b);
    mk_encode(out, &mk_u64_type, &before_ms);
    if (organism.p != NULL)
        mk_encode(out, &mk_name_type, &organism);
    return mk_buf_bytes(out);
}

int mk_node_drop_journal(struct mk_network *n, struct mk_journal_dropped *ret,
                         const struct mk_key *owner, struct mk_str address, const char *organism,
                         uint64_t before_ms, uint32_t timeout_ms, struct mk_fault *reterr)
{
    const struct mk_str name = organism != NULL ? mk_str_of(organism) : (struct mk_str){0};
    struct mk_journal_drop_request request = {before_ms};
    struct mk_status_answer answer = {.address = address};
    struct mk_buf message = {0}, first = {0};
    struct mk_journal_opening opening;
    int rv;

    mk_sign(owner, drop_message(&message, mk_network_peer(n), name, before_ms), &request.signature);
    opening =
        organism != NULL
            ? (struct mk_journal_opening){mk_journal_opening_DropOne, .u.drop_one = {name, request}}
            : (struct mk_journal_opening){mk_journal_opening_Drop, .u.drop = request};
    mk_encode(&first, &mk_journal_opening_type, &opening);
    mk_question_ask(n, &answer, MK_JOURNAL_PROTO, mk_buf_bytes(&first), timeout_ms);
    rv = answer.status != 0
             ? mk_fault_from(reterr, answer.status, &answer.fault, "%s", answer.fault.text)
             : mk_decode(ret, &mk_journal_dropped_type, mk_buf_bytes(&answer.json), NULL, reterr);
    mk_buf_done(&answer.json);
    mk_buf_done(&message);
    mk_buf_done(&first);
    return rv;
}

/* --- deleting --------------------------------------------------------------------------------- */

bool mk_keeper_was_dropped(struct mk_keeper *k, struct mk_journals line)
{
    for (size_t i = 0; i < line.n; i++) {
        if (mk_keeper_journal(k, &line.deployments[i])->was_dropped)
            return true;
    }
    return false;
}

/* A segment without a certificate has no time, so it goes only with a later one. The newest of a
 * running member stays, since that says where the journal goes on. */
static size_t drop_count_old(const struct mk_journal *j, uint64_t before_ms, bool is_running)
{
    size_t n, old = 0;
    const struct mk_segment *v = mk_journal_segments(j, &n);

    for (size_t i = 0; i + is_running < n && v[i].end.time_ms < before_ms; i++) {
        if (v[i].end.time_ms != 0 || (!is_running && i + 1 == n))
            old = i + 1;
    }
    return old;
}

static void drop_close(struct mk_journal *j)
{
    mk_journal_end_segment(j);
    mk_journal_flush(j);
}

static int drop_line(struct mk_keeper *k, struct mk_journal_dropped *io, struct mk_journals line,
                     uint64_t before_ms)
{
    size_t n = 0, old = 0;
    int rv = 0;

    for (size_t i = 0; i < line.n && old == n && rv == 0; i++) {
        const struct mk_host *h = mk_node_host_of(k->node, &line.deployments[i]);
        const bool is_running = mk_keeper_of_host(h) != NULL;
        const struct mk_segment *v;
        bool is_noted;

        if (is_running)
            mk_recorder_end_segment(h->group->recorder, before_ms);
        else
            drop_close(line.v[i]);
        old = drop_count_old(line.v[i], before_ms, is_running);
        v = mk_journal_segments(line.v[i], &n);
        if (old == 0)
            continue;
        for (size_t s = 0; s < old; s++)
            io->bytes += v[s].size;
        io->segments += old;
        mk_keeper_journal(k, &line.deployments[i])->was_dropped = true;
        /* The note comes first, or a crash would have the rest fetched again. A full disk, which is
         * the usual reason to drop, may refuse it until afterwards. */
        is_noted = mk_journal_store_file(line.v[i], MK_DROPPED_FILE, MK_BYTES("", 0)) == 0;
        rv = mk_journal_drop(line.v[i], old);
        if (rv == 0 && !is_noted)
            rv = mk_journal_store_file(line.v[i], MK_DROPPED_FILE, MK_BYTES("", 0));
    }
    return rv;
}

/* Release 0.7.0 stored no name, so its journal of an ended organism goes only with all others. */
static bool drop_is_of(struct mk_keeper *k, const struct mk_id *deployment, struct mk_str organism)
{
    const struct mk_journal_path folder = mk_journal_folder(deployment);
    const struct mk_host *h = mk_node_host_of(k->node, deployment);
    MK_AUTO_BUF(name);

    if (organism.p == NULL)
        return true;
    if (h != NULL)
        return mk_str_eq(h->label, organism);
    return mk_journal_load_file(k->node->env, &folder, MK_ORGANISM_FILE, &name) == 0 &&
           mk_str_eq(mk_buf_str(&name), organism);
}

/* The journals that no member continues, such as that of an organism which has ended. */
static int drop_others(struct mk_keeper *k, struct mk_journal_dropped *io, struct mk_bytes in_lines,
                       struct mk_str organism, uint64_t before_ms)
{
    struct mk_buf names = {0};
    int rv = 0;

    mk_journal_list_folders(k->node->env, &names);
    for (size_t i = 0; rv == 0 && i < names.n / sizeof(struct mk_id); i++) {
        const struct mk_id *id = (const struct mk_id *)(const void *)names.p + i;
        struct mk_kept_journal *x;

        if (mk_id_among(id, (const void *)in_lines.p, in_lines.n / sizeof *id) ||
            !drop_is_of(k, id, organism))
            continue;
        x = mk_keeper_journal(k, id);
        rv = x == NULL ? MK_EIO
                       : drop_line(k, io,
                                   (struct mk_journals){
                                       .n = 1, .deployments = &x->deployment, .v = &x->journal},
                                   before_ms);
    }
    mk_buf_done(&names);
    return rv;
}

int mk_keeper_drop(struct mk_keeper *k, struct mk_journal_dropped *io, struct mk_str organism,
                   uint64_t before_ms)
{
    struct mk_buf in_lines = {0};
    struct mk_arena arena = {0};
    struct mk_journals line;
    int rv = 0;

    mk_fill_cancel(k);
    mk_keeper_end_reads(k);
    mk_list_each_of (const struct mk_host, h, &k->node->hosts, node) {
        if (rv != 0 || !drop_is_of(k, &h->deployment, organism) ||
            !mk_keeper_line(h, &line, &arena))
            continue;
        mk_buf_put(&in_lines, line.deployments, line.n * sizeof(struct mk_id));
        rv = drop_line(k, io, line, before_ms);
    }
    if (rv == 0)
        rv = drop_others(k, io, mk_buf_bytes(&in_lines), organism, before_ms);
    mk_buf_done(&in_lines);
    mk_arena_done(&arena);
    return rv;
}

/* --- answering -------------------------------------------------------------------------------- */

static void drop_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    mk_conv_close(c, MK_CLOSE_MALFORMED, NULL);
}

unsigned mk_keeper_accept_drop(struct mk_keeper *k, struct mk_conv *c, struct mk_str organism,
                               const struct mk_journal_drop_request *r, char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = drop_on_message};
    struct mk_journal_dropped dropped = {0};
    struct mk_buf message = {0};
    const int rv = mk_verify(mk_net_self(k->node->network->net),
                             drop_message(&message, mk_link_peer(c->link), organism, r->before_ms),
                             &r->signature);

    mk_buf_done(&message);
    if (rv != 0) {
        (void)snprintf(detail, MK_REASON_MAX, "only the node's own key can drop its journal");
        return MK_CLOSE_REFUSED;
    }
    if (mk_keeper_drop(k, &dropped, organism, r->before_ms) != 0) {
        (void)snprintf(detail, MK_REASON_MAX, "the disk has failed; see the node's log");
        return MK_CLOSE_NOT_READY;
    }
    if (dropped.segments > 0)
        mk_node_log(k->node, NULL, "journal", /* warning= */ false,
                    "the owner has dropped %llu segments of the journal",
                    (unsigned long long)dropped.segments);
    c->cbs = &cbs;
    return mk_conv_send_datum(c, &mk_journal_dropped_type, &dropped) == 0 ? 0 : MK_CLOSE_BUSY;
}
