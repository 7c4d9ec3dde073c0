/* node_tickets.c - see node_tickets.h. */
#include "node_tickets.h"
#include "issuer_remote.h"
#include "node_log.h"
#include "program.h"

#include <internal/os.h>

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
    for (size_t i = 0; i < n && rv == 0; i++) {
        const char *path = node_tickets_path(t, i, arena);

        if (stat(path, &t->read[i]) != 0)
            t->read[i] = (struct stat){0}; /* reading it says why */
        rv = load_kept(arena, path, &v[i], reterr);
    }
    *ret = v;
    return rv != 0 ? rv : mk_tickets_fit(v, n, reterr);
}

bool node_tickets_have_changed(const struct node_tickets *t)
{
    struct mk_arena arena = {0};
    bool changed = false;

    for (size_t i = 0; !changed && i < t->file->n_tickets; i++) {
        const struct stat *was = &t->read[i];
        struct stat is;

        /* A missing file may be about to be replaced, so its ticket stays in use. */
        changed = stat(node_tickets_path(t, i, &arena), &is) == 0 &&
                  (is.st_ino != was->st_ino || is.st_size != was->st_size ||
                   mk_os_modified(&is).tv_sec != mk_os_modified(was).tv_sec ||
                   mk_os_modified(&is).tv_nsec != mk_os_modified(was).tv_nsec);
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
        node_log_line(NULL,
                      &(struct mk_log_line){
                          "tickets", .text = "the tickets' files changed: the new ones are shown"});
    else
        node_log_warn("tickets", "the ticket files changed, but the old tickets stay in use",
                      fault.text);
    mk_arena_done(&arena);
}

void node_tickets_request(struct node_tickets *t, struct mk_network *net, const bool *stop)
{
    struct mk_arena arena = {0};
    struct mk_fault fault = {{0}};

    for (size_t i = 0; i < t->file->n_tickets && !*stop; i++) {
        if (remote_renew(net, node_tickets_path(t, i, &arena), &t->retry_s[i], &fault) != 0)
            node_log_warn("tickets", "a ticket is due and was not renewed", fault.text);
    }
    mk_arena_done(&arena);
}
