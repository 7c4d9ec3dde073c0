/* host_files.c - see host_files.h.
 *
 * The committees themselves hold back a change of hosts that would lose a file. The check here only
 * tells the user at once, and also covers a host without a vote. */
#include "host_files.h"

#include "internal.h"

#include <internal/stored_files.h>

#define HOST_FILES_MS 2000u

json_t *society_host_files_ask(struct mk_network *net, const struct membership_hosts *hosts)
{
    struct mk_arena a = {0};
    struct mk_status_answer *answers = mk_arena_take(&a, (hosts->n + 1) * sizeof *answers);
    size_t *places = mk_arena_take(&a, (hosts->n + 1) * sizeof *places), n = 0;
    json_t *all = json_array();

    for (size_t i = 0; i < hosts->n; i++) {
        const struct membership_host *h = &hosts->v[i];

        json_array_append_new(all, json_null());
        if (!mk_network_reaches(net, &h->peer))
            continue;
        places[n] = i;
        answers[n++].address =
            mk_str_of(mk_arena_printf(&a, "%s@%.*s", MK_HEX(&h->peer), SOCIETY_STR(h->address)));
    }
    if (n > 0)
        mk_node_ask_all(net, answers, n, HOST_FILES_MS);
    for (size_t i = 0; i < n; i++) {
        json_t *status =
            answers[i].status == 0 ? web_parse(mk_buf_bytes(&answers[i].json), NULL) : NULL;

        if (json_is_array(json_object_get(status, "components")))
            json_array_set(all, places[i], json_object_get(status, "components"));
        json_decref(status);
        mk_buf_done(&answers[i].json);
    }
    mk_arena_done(&a);
    return all;
}

static uint64_t host_files_count(const json_t *component, const char *key)
{
    return web_get_number(json_object_get(component, "files"), key);
}

void society_host_files_put(json_t *io_row, const json_t *components)
{
    uint64_t missing = 0, lost = 0;
    struct mk_buf text = {0};

    for (size_t i = 0; i < json_array_size(components); i++) {
        const json_t *c = json_array_get(components, i);
        struct mk_files_problem problem;

        missing += host_files_count(c, "missing");
        lost += host_files_count(c, "lost");
        if (text.n == 0 && mk_files_problem_of(&problem, c))
            mk_buf_printf(&text, "%s; %s", problem.text, problem.advice);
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

static const json_t *host_files_component(const json_t *components, const struct mk_id *deployment)
{
    for (size_t i = 0; i < json_array_size(components); i++) {
        if (web_is(json_array_get(components, i), "deployment", MK_HEX(deployment)))
            return json_array_get(components, i);
    }
    return NULL;
}

/* A host that has just started may have files that its state does not name yet. One that is not
 * linked to the leaving host calls itself complete, whatever it lacks. */
static bool host_files_may_need(const json_t *staying, const json_t *leaving)
{
    const uint64_t named = host_files_count(staying, "count");
    const uint64_t missing = host_files_count(staying, "missing");
    const uint64_t named_there = host_files_count(leaving, "count");
    const uint64_t missing_there = host_files_count(leaving, "missing");

    if (named_there < named)
        return missing > 0;
    return named_there > missing_there &&
           (named < named_there || missing > missing_there ||
            json_is_false(json_object_get(json_object_get(staying, "files"), "complete")));
}

/* Do the leaving host and others answer, and may each of those need its files? */
static bool host_files_are_needed(const json_t *all, size_t leaves, const struct mk_id *deployment)
{
    const json_t *leaving = host_files_component(json_array_get(all, leaves), deployment);
    bool needed = false;

    for (size_t i = 0; leaving != NULL && i < json_array_size(all); i++) {
        const json_t *c = host_files_component(json_array_get(all, i), deployment);

        if (i == leaves || c == NULL)
            continue;
        if (!host_files_may_need(c, leaving))
            return false;
        needed = true;
    }
    return needed;
}

int society_host_files_check_removal(struct coa_tool *t, const struct membership *m,
                                     const struct membership_list *l,
                                     const struct membership_record *x)
{
    const struct membership_hosts hosts = membership_list_hosts(l, &t->arena);
    bool needed = false;
    size_t leaves = 0;
    json_t *all;

    while (leaves < hosts.n && !(x->peer.some && mk_peer_eq(&hosts.v[leaves].peer, &x->peer.v)))
        leaves++;
    if (leaves == hosts.n)
        return 0;
    all = society_hosts_components(t, m, &hosts);
    for (size_t i = 0; i < m->charter->n_organisms; i++)
        needed |= host_files_are_needed(all, leaves, &m->charter->deployments[i]);
    json_decref(all);
    if (!needed)
        return 0;
    return coa_tool_error(t, MK_EREFUSED,
                          "%.*s may have the only copy of some attachments or archived tasks. Try "
                          "again once `coalition society members` shows a host that lacks none; to "
                          "remove it in spite of that, stop it first",
                          SOCIETY_STR(x->name));
}
