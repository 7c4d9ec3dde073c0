/* node_tickets.c - see node_tickets.h. */
#include "host/node_tickets.h"
#include "disk.h"

static const char *node_tickets_path(const struct node_tickets *t, size_t i, struct mk_arena *arena)
{
    return mk_files_beside(arena, t->config, t->file->tickets[i]);
}

int node_tickets_read(struct node_tickets *t, const struct mk_bytes **ret, struct mk_arena *arena,
                      struct mk_fault *reterr)
{
    const size_t n = t->file->n_tickets;
    struct mk_bytes *v = mk_arena_take(arena, (n + 1) * sizeof *v);
    int rv = 0;

    if (n > MK_WALLET_MAX)
        return mk_fault(reterr, MK_EINVALID, "%s: `tickets` names more than %u files", t->config,
                        MK_WALLET_MAX);
    for (size_t i = 0; i < n; i++) {
        const int status =
            io_load(t->io, arena, node_tickets_path(t, i, arena), &v[i], rv == 0 ? reterr : NULL);

        t->read[i] = status == 0 ? mk_hash(v[i]) : MK_ZERO_ID;
        rv = rv != 0 ? rv : status;
    }
    *ret = v;
    return rv != 0 ? rv : mk_tickets_fit(v, n, reterr);
}

static bool node_tickets_have_changed(const struct node_tickets *t)
{
    struct mk_arena arena = {0};
    bool changed = false;

    for (size_t i = 0; !changed && i < t->file->n_tickets; i++) {
        struct mk_bytes ticket;
        struct mk_id hash;

        /* A missing file may be about to be replaced, so its ticket stays in use. */
        if (coa_disk_read(t->io->files, &ticket, node_tickets_path(t, i, &arena), COA_FILE_MAX,
                          &arena, NULL) != 0)
            continue;
        hash = mk_hash(ticket);
        changed = !mk_id_eq(&hash, &t->read[i]);
    }
    mk_arena_done(&arena);
    return changed;
}

void node_tickets_reload(struct node_tickets *t, struct mk_network *net)
{
    struct mk_arena arena = {0};
    struct mk_fault fault = {{0}};
    const struct mk_bytes *tickets = NULL;
    int rv = node_tickets_read(t, &tickets, &arena, &fault);

    if (rv == 0)
        rv = mk_network_renew(net, tickets, t->file->n_tickets, &fault);
    if (rv == 0)
        io_log(t->io, &(struct mk_log_line){
                          "tickets", .text = "the tickets' files changed: the new ones are shown"});
    else
        io_log_warning(t->io, "tickets",
                       "the ticket files changed, but the old tickets stay in use", fault.text);
    mk_arena_done(&arena);
}

void node_tickets_follow(struct node_tickets *t, struct mk_network *net)
{
    if (node_tickets_have_changed(t))
        node_tickets_reload(t, net);
}
