/* host_files.c - see host_files.h.
 *
 * The committees themselves hold back a change of hosts that would lose a file. The check here only
 * tells the user at once, and also covers a host without a vote. It also covers the notes and
 * traces that a host has yet to offer (keep_shared.h). */
#include "host_files.h"

#include "internal.h"

#include <mosaik/text.h>

#define HOST_FILES_MS 2000u

void society_statuses_done(struct society_statuses all)
{
    for (size_t i = 0; i < all.n; i++)
        mk_peer_status_free(all.v[i]);
    mk_free(all.v);
}

struct society_statuses society_host_files_ask(struct mk_network *net,
                                               const struct membership_hosts *hosts)
{
    struct mk_arena a = {0};
    struct mk_status_answer *answers = mk_arena_take(&a, (hosts->n + 1) * sizeof *answers);
    size_t *places = mk_arena_take(&a, (hosts->n + 1) * sizeof *places), n = 0;
    const struct society_statuses all = {mk_alloc((hosts->n + 1) * sizeof(struct mk_peer_status *)),
                                         hosts->n};

    for (size_t i = 0; i < hosts->n; i++) {
        const struct membership_host *h = &hosts->v[i];

        all.v[i] = NULL;
        if (!mk_network_reaches(net, &h->peer))
            continue;
        places[n] = i;
        answers[n++].address =
            mk_str_of(mk_arena_printf(&a, "%s@%.*s", MK_HEX(&h->peer), SOCIETY_STR(h->address)));
    }
    if (n > 0)
        mk_node_ask_all(net, answers, n, HOST_FILES_MS);
    for (size_t i = 0; i < n; i++) {
        if (answers[i].status == 0)
            all.v[places[i]] = mk_peer_status_decode(mk_buf_bytes(&answers[i].json));
        mk_buf_done(&answers[i].json);
    }
    mk_arena_done(&a);
    return all;
}

void society_host_files_put(json_t *io_row, const struct mk_peer_status *status)
{
    uint64_t missing = 0, lost = 0;
    const struct mk_component_status *c;
    struct mk_buf text = {0};

    for (size_t i = 0; (c = mk_peer_component_at(status, i)) != NULL; i++) {
        missing += c->files_missing;
        lost += c->files_lost;
        if (text.n == 0 && c->files_problem != NULL)
            mk_buf_printf(&text, "%s; %s", c->files_problem->text, c->files_problem->advice);
    }
    if (text.n > 0)
        json_object_update_new(
            io_row, json_pack("{s:I, s:I, s:s}", "files_missing", (json_int_t)missing, "files_lost",
                              (json_int_t)lost, "files_problem", mk_buf_text(&text)));
    mk_buf_done(&text);
}

void society_host_files_warn(struct coa_tool *t, const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);

        if (web_has(row, "files_problem"))
            coa_tool_note(t, "warning: attachments and archive: the host %s %s",
                          web_get_text(row, "name"), web_get_text(row, "files_problem"));
    }
}

/* A host that has just started may have files that its state does not name yet. One that is not
 * linked to the leaving host calls itself complete, whatever it lacks. */
static bool host_files_may_need(const struct mk_component_status *staying,
                                const struct mk_component_status *leaving)
{
    if (leaving->files_named < staying->files_named)
        return staying->files_missing > 0;
    return leaving->files_named > leaving->files_missing &&
           (staying->files_named < leaving->files_named ||
            staying->files_missing > leaving->files_missing || staying->files_are_incomplete);
}

/* Do the leaving host and others answer, and may each of those need its files? */
static bool host_files_are_needed(struct society_statuses all, size_t leaves,
                                  const struct mk_id *deployment)
{
    const struct mk_component_status *leaving =
        leaves < all.n ? mk_peer_component(all.v[leaves], deployment) : NULL;
    bool needed = false;

    for (size_t i = 0; leaving != NULL && i < all.n; i++) {
        const struct mk_component_status *c = mk_peer_component(all.v[i], deployment);

        if (i == leaves || c == NULL)
            continue;
        if (!host_files_may_need(c, leaving))
            return false;
        needed = true;
    }
    return needed;
}

bool society_host_says(const struct mk_peer_status *status, const char *fact)
{
    return status != NULL &&
           json_is_true(json_object_get(json_object_get(status->json, "society"), fact));
}

int society_host_files_check_removal(struct coa_tool *t, const struct membership *m,
                                     const struct membership_list *l,
                                     const struct membership_record *x)
{
    const struct membership_hosts hosts = membership_list_hosts(l, &t->arena);
    bool needed;
    size_t leaves = 0;
    struct society_statuses all;

    while (leaves < hosts.n && !(x->peer.some && mk_peer_eq(&hosts.v[leaves].peer, &x->peer.v)))
        leaves++;
    if (leaves == hosts.n)
        return 0;
    all = society_hosts_statuses(t, m, &hosts);
    needed = leaves < all.n && society_host_says(all.v[leaves], "has_only_copy");
    for (size_t i = 0; i < m->charter->n_organisms; i++)
        needed |= host_files_are_needed(all, leaves, &m->charter->deployments[i]);
    society_statuses_done(all);
    if (!needed)
        return 0;
    return coa_tool_error(
        t, MK_EREFUSED,
        "%.*s may have the only copy of some attachments or archived history. Try "
        "again once `coalition society members` shows a host that lacks none; to remove it in "
        "spite of that, stop it first",
        SOCIETY_STR(x->name));
}
