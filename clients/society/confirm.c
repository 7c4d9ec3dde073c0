/* confirm.c - `society remove` verifies that the removal has taken effect.
 *
 * Until the list is in the log, the evidence is the issuer's signed list, which must bar that very
 * key, and each host's status, which must show that list. A changed record alone proves nothing:
 * the running host may be unable to read it, or may run from another copy of the directory. */
#include "internal.h"
#include "web/json.h"

#define ROUND_MS 3000u
#define CONFIRM_PAUSE_MS 50u

struct confirmation {
    struct coa_tool *t;
    const struct membership *m;
    const struct membership_record *removed;
    struct mk_network *net;
    uint64_t deadline_ns;
    struct mk_fault fault;
};

/** What a host reports of the society's revocation list. */
struct host_list {
    bool answered, stored;
    uint64_t version;
};

static uint32_t confirm_left_ms(const struct confirmation *c)
{
    return (uint32_t)(mk_sub_sat(c->deadline_ns, mk_now(c->t->loop)) / MK_MS);
}

static struct host_list confirm_ask(struct confirmation *c, struct mk_str contact)
{
    struct host_list list = {0};
    struct mk_buf text = {0};
    json_t *status = NULL, *issuers;

    if (mk_node_ask_status(c->net, contact, ROUND_MS, &text, NULL) == 0)
        status = web_parse(mk_buf_bytes(&text), NULL);
    issuers = json_object_get(status, "issuers");
    for (size_t i = 0; i < json_array_size(issuers); i++) {
        const json_t *x = json_array_get(issuers, i);

        if (web_is(x, "root", MK_HEX(&c->m->charter->ids.tickets_root)))
            list = (struct host_list){true, !web_is(x, "storage", "unsaved"),
                                      web_get_number(x, "list_ms")};
    }
    json_decref(status);
    mk_buf_done(&text);
    return list;
}

/* The list itself reaches us by discovery. */
static int confirm_founder(struct confirmation *c, uint64_t *ret_version)
{
    const struct membership *m = c->m;

    do {
        const struct host_list list =
            confirm_ask(c, m->state.nearby.n > 0 ? m->state.nearby : m->charter->founder.address);

        *ret_version = list.version;
        if (list.answered &&
            mk_issuer_has_barred(c->net, &m->charter->ids.tickets_root, &c->removed->peer.v))
            return 0;
        mk_loop_turn(c->t->loop, CONFIRM_PAUSE_MS);
    } while (confirm_left_ms(c) > 0);
    return mk_fault(&c->fault, MK_EREFUSED,
                    "the host has not revoked its key; check that the host runs from this "
                    "directory, and read its log");
}

/* A host that is down may never return, so it does not fail the command. */
static int confirm_host(struct confirmation *c, const struct membership_host *h, uint64_t version)
{
    const char *contact =
        mk_arena_printf(&c->t->arena, "%s@%.*s", MK_HEX(&h->peer), SOCIETY_STR(h->address));

    do {
        const struct host_list list = confirm_ask(c, mk_str_of(contact));

        if (!list.answered)
            coa_tool_note(c->t,
                          "warning: the host %.*s does not answer; it accepts the tickets until it "
                          "reaches another host",
                          SOCIETY_STR(h->name));
        if (!list.answered || (list.stored && list.version >= version))
            return 0;
        mk_loop_turn(c->t->loop, CONFIRM_PAUSE_MS);
    } while (confirm_left_ms(c) > 0);
    return mk_fault(&c->fault, MK_ETIMEDOUT,
                    "the host %.*s has not stored the revocation; ask its owner to check its disk "
                    "and its clock",
                    SOCIETY_STR(h->name));
}

static int confirm_all(struct confirmation *c, const struct membership_hosts *hosts)
{
    const struct membership_request sync = {membership_request_Sync};
    struct membership_call call = {0};
    uint64_t version = 0;
    int rv = membership_call_run(&call, c->m, c->net, &sync, confirm_left_ms(c));

    c->fault = call.fault;
    membership_call_done(&call);
    if (rv == 0)
        rv = confirm_founder(c, &version);
    for (size_t i = 0; rv == 0 && i < hosts->n; i++) {
        if (hosts->v[i].seated && !mk_peer_eq(&hosts->v[i].peer, &c->m->charter->founder.peer))
            rv = confirm_host(c, &hosts->v[i], version);
    }
    return rv;
}

static int confirm_files(struct confirmation *c, const struct membership_hosts *hosts)
{
    struct mk_env *loop = c->t->loop;
    int rv = mk_network_open(loop, &c->net, &(struct mk_network_options){0}, &c->fault);
    uint32_t timeout_ms;

    society_timeout(c->t, &timeout_ms);
    c->deadline_ns = mk_now(loop) + timeout_ms * MK_MS;
    if (rv == 0)
        rv = confirm_all(c, hosts);
    mk_network_close(c->net);
    mk_loop_turn(loop, 0);
    return rv;
}

int society_confirm_removal(struct coa_tool *t, const struct membership *m,
                            const struct membership_record *x, const struct membership_hosts *hosts,
                            enum society_outcome outcome)
{
    struct confirmation c = {t, m, x};
    const char *dir = society_quote(&t->arena, m->folder);
    int rv = outcome == SOCIETY_COMMITTED
                 ? 0
                 : mk_fault(&c.fault, MK_EUNREACHABLE, "the host is just starting");
    bool stopped;

    if (outcome == SOCIETY_IN_FILES)
        rv = confirm_files(&c, hosts);
    stopped = rv == MK_EUNREACHABLE && !society_is_running(t, m->folder);
    if (rv == 0)
        coa_tool_print(t,
                       "Removed %.*s: its tickets are revoked, for reading too.\nIts holds end, "
                       "and the tasks that it had taken become ready. What it has read, it keeps.",
                       SOCIETY_STR(x->name));
    else if (stopped && hosts->n <= 1) /* a host without a vote serves reads too */
        coa_tool_print(t,
                       "Removed %.*s. The host does not answer; it revokes the tickets as it "
                       "starts.\nNext:\n  coalition host start %s",
                       SOCIETY_STR(x->name), dir);
    else if (stopped)
        return coa_tool_error(t, rv,
                              "the removal of %.*s is recorded, but the other hosts accept its "
                              "tickets until yours runs; start it with `coalition host start %s`",
                              SOCIETY_STR(x->name), dir);
    else
        return coa_tool_error_from(
            t, rv, &c.fault,
            "the removal of %.*s is recorded, but its tickets may still work: "
            "%s; repeat this command to check again",
            SOCIETY_STR(x->name), c.fault.text);
    return 0;
}
