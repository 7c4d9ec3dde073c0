/* host_progress.c - asks a node that was just started whether it works, and whom it waits for.
 *
 * It uses the node's status, which every release serves: the node may be an organism's program that
 * was built with an older one. */
#include "agent.h"
#include "change_text.h"
#include "host_start.h"
#include "node_address.h"
#include "operate/status_proposals.h"
#include "present.h"
#include "rotation/proposal.h"
#include "supervisor/supervisor.h"
#include "health.h"

#include <internal/pause.h>
#include <mosaik/loop.h>
#include <mosaik/node.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

#define PROGRESS_ASK_MS 2000u
#define PROGRESS_PAUSE_MS 200u
#define PROGRESS_LINK_MS 3000u /* for the hosts that run to link with this one */

struct progress_view {
    struct mk_peer self;
    struct mk_id proposal; /* of `host join`; zero: none */
    struct coa_contacts hosts;
    struct mk_arena arena;
};

/* The advertised address may be unreachable from here, as behind NAT. NULL: it cannot be asked. */
static const char *progress_address(struct progress_view *v, const char *config)
{
    struct coa_node_file file = {0};
    struct mk_key key = {0};
    struct mk_fault fault;
    const char *address = NULL;

    if (node_load(&v->arena, config, &file, &key, &fault) == 0) {
        v->self = key.peer;
        if (strcmp(strrchr(file.listen.p, ':'), ":0") != 0)
            address = mk_arena_printf(&v->arena, "%s@%s", MK_HEX(&key.peer),
                                      node_local_address(&v->arena, file.listen.p));
    }
    mk_key_done(&key);
    coa_node_file_done(&file);
    return address;
}

static void progress_read_proposal(struct progress_view *v, const char *dir)
{
    struct mk_proposal_record r;
    struct mk_bytes file;

    if (load_kept(&v->arena, host_path(&v->arena, dir, HOST_JOIN_FILE), &file, NULL) == 0 &&
        mk_decode(&r, &mk_proposal_record_type, file, &v->arena, NULL) == 0)
        v->proposal = mk_proposal_hash(&r.header);
}

static void progress_find_proposal(struct host_progress *p, const struct progress_view *v,
                                   const struct mk_peer_status *status)
{
    for (size_t i = 0; i < status->n_proposals; i++) {
        const struct mk_reported_proposal *x = &status->proposals[i];

        if (!x->hash.some || !mk_id_eq(&x->hash.v, &v->proposal))
            continue;
        p->joining = true;
        p->proposal = v->proposal;
        p->self = v->self;
        p->needs_consent = x->agreed.n < x->needed;
    }
}

static void progress_add_absent(struct host_progress *p, const struct progress_view *v,
                                const struct mk_reported_link *member)
{
    const char *peer = MK_HEX(&member->peer);
    json_t *entry;

    for (size_t i = 0; i < json_array_size(p->absent); i++) {
        if (strcmp(text_at(json_array_get(p->absent, i), "peer"), peer) == 0)
            return;
    }
    entry = json_pack("{s:s, s:n, s:n, s:s}", "peer", peer, "name", "address", "detail",
                      member->detail.text);
    if (member->detail.cause == MK_WHY_REFUSED)
        mk_buf_put(&p->refusing, &member->peer, sizeof member->peer);
    for (const struct coa_contact *c = v->hosts.v; c < v->hosts.v + v->hosts.n; c++) {
        if (strcmp(MK_HEX(&c->peer), peer) != 0)
            continue;
        json_object_set_new(entry, "address", mk_json_string(strchr(c->address.p, '@') + 1));
        if (c->name.n > 0)
            json_object_set_new(entry, "name", json_text(c->name));
    }
    json_array_append_new(p->absent, entry);
}

static bool progress_has_failed(const struct mk_component_status *c)
{
    return c->state == MK_REPORTED_FAILED && !c->has_ended && c->why.cause != MK_WHY_LACKS_CODE;
}

static void progress_add_component(struct host_progress *p, const struct progress_view *v,
                                   const struct mk_component_status *c)
{
    const bool ready = mk_component_votes(c) && c->leader.some && c->why.cause == MK_WHY_NONE;
    const bool is_first = mk_peer_among(&v->self, c->first_roster.v, c->first_roster.n);
    const bool left = (c->state == MK_REPORTED_OUTSIDE || is_first) && !p->joining &&
                      c->why.cause == MK_WHY_NOT_ON_ROSTER;

    p->n_left += left;
    p->n_waiting += !left && !ready;
    p->ready = p->ready && ready;
    p->unseated = p->unseated || !mk_component_lists(c, &v->self);
    p->unfounded = p->unfounded && c->state == MK_REPORTED_BLANK && is_first;
    json_array_append_new(
        p->components,
        json_pack("{s:s, s:b, s:s}", "component", c->label, "ready", ready, "why",
                  ready || c->why.cause != MK_WHY_NONE ? c->why.text : c->state_name));
    p->lacks_code |= c->why.cause == MK_WHY_LACKS_CODE;
    p->has_failed |= progress_has_failed(c);
    if (c->why.cause == MK_WHY_LACKS_CODE || progress_has_failed(c))
        return; /* it has closed its links itself */
    for (size_t i = 0; i < c->n_links; i++) {
        if (!c->links[i].is_linked && !mk_peer_eq(&c->links[i].peer, &v->self))
            progress_add_absent(p, v, &c->links[i]);
    }
}

static void progress_add_code(struct host_progress *p, const struct mk_reported_code *entry)
{
    const struct mk_code_problem *problem = entry->problem;
    const char *why = entry->why;

    if (problem == NULL || problem->has_member)
        return;
    p->n_waiting++;
    p->ready = p->unfounded = false;
    p->lacks_code |= problem->lasts || entry->is_fetching;
    json_array_append_new(p->components,
                          json_pack("{s:s, s:b, s:s}", "component", entry->label, "ready", false,
                                    "why", why[0] != '\0' ? why : problem->text));
}

static void progress_ask(struct host_progress *io, const struct progress_view *v,
                         struct mk_network *net, const char *address)
{
    struct mk_peer_status *status;

    (void)mk_peer_status_ask(net, &status, mk_str_of(address), PROGRESS_ASK_MS, NULL);
    if (status == NULL)
        return;
    host_progress_done(io);
    *io = (struct host_progress){true, true, .components = json_array(), .absent = json_array()};
    io->code = json_incref(json_object_get(status->json, "code"));
    progress_find_proposal(io, v, status);
    io->unfounded = status->n_components > 0;
    for (size_t i = 0; i < status->n_components; i++) {
        if (!status->components[i].has_ended)
            progress_add_component(io, v, &status->components[i]);
    }
    for (size_t i = 0; i < status->n_code; i++)
        progress_add_code(io, &status->code[i]);
    io->unfounded = io->unfounded && !io->ready && io->n_left == 0;
    io->status = status;
}

/* A node looks ready before it has worked on a rotation, which may turn out to need its owner. */
static bool progress_is_rotating(const struct host_progress *p)
{
    for (size_t i = 0; p->status != NULL && i < p->status->n_proposals; i++) {
        const struct mk_reported_proposal *x = &p->status->proposals[i];

        if (strcmp(x->kind, ROTATION_KIND) == 0 && x->note[0] == '\0')
            return true;
    }
    return false;
}

/* Restored from a backup, while too few members can sign. */
static bool progress_needs_recovery(const struct host_progress *p)
{
    const struct mk_component_status *c;

    for (size_t i = 0; (c = mk_peer_component_at(p->status, i)) != NULL; i++) {
        if (!c->has_ended && c->remains.backup_ms > 0)
            return true;
    }
    return false;
}

void host_progress_await(struct host_progress *ret, struct mk_env *loop, const char *dir,
                         uint32_t timeout_ms, bool patient)
{
    const uint64_t deadline = deadline_in(timeout_ms), linked_by = deadline_in(PROGRESS_LINK_MS);
    struct progress_view v = {0};
    const char *address = progress_address(&v, host_path(&v.arena, dir, HOST_CONFIG));
    struct mk_network *net = NULL;
    struct present present;
    struct mk_fault fault;

    *ret = (struct host_progress){.components = json_array(), .absent = json_array()};
    (void)present_read(&present, dir, &fault); /* only for names, and it lists what it can */
    v.hosts = present.hosts;
    progress_read_proposal(&v, dir);
    if (address != NULL)
        (void)mk_network_open(loop, &net, &(struct mk_network_options){0}, &fault);
    while (net != NULL && supervisor_holder(dir, SUPERVISOR_READY) != 0) {
        bool needs_others;

        progress_ask(ret, &v, net, address);
        needs_others = progress_needs_recovery(ret) || ret->unseated || ret->lacks_code ||
                       ret->has_failed || ret->n_left > 0 || json_array_size(ret->absent) > 0;
        if ((ret->ready && (!progress_is_rotating(ret) || left_until(linked_by) <= 1)) ||
            left_until(deadline) <= 1 || (!patient && needs_others && left_until(linked_by) <= 1))
            break;
        mk_loop_pause(loop, PROGRESS_PAUSE_MS);
    }
    mk_network_close(net);
    present_done(&present);
    mk_arena_done(&v.arena);
}

static void progress_print_absent(const json_t *host)
{
    const char *name = text_at(host, "name"), *address = text_at(host, "address");
    const char *detail = text_at(host, "detail");

    if (name[0] != '\0')
        printf("  %s", name);
    else
        printf("  %.16s", text_at(host, "peer"));
    printf("%s%s%s%s\n", address[0] != '\0' ? " at " : "", address, detail[0] != '\0' ? ": " : "",
           detail);
}

/* Members refuse a host until it is seated, so only the others are worth naming. Of two members the
 * one with the lower id calls, so the silence of such a one means nothing yet. */
static void progress_print_joining(const struct host_progress *p)
{
    unsigned n = 0;

    printf("It waits for the owners to agree. A quorum of them must run:\n"
           "  coalition host agree NODE %s\n",
           MK_HEX(&p->proposal));
    for (size_t i = 0; i < json_array_size(p->absent); i++) {
        const json_t *host = json_array_get(p->absent, i);
        struct mk_peer peer;

        if (mk_peer_unhex(&peer, mk_str_of(text_at(host, "peer"))) != 0 ||
            mk_peer_among(&peer, (const void *)p->refusing.p, p->refusing.n / sizeof peer) ||
            mk_peer_cmp(&peer, &p->self) < 0)
            continue;
        if (n++ == 0)
            puts("It has no link to:");
        progress_print_absent(host);
    }
}

static void progress_print_waiting(const struct host_progress *p)
{
    const size_t n_absent = json_array_size(p->absent);

    if (n_absent > 0)
        puts(p->ready ? "It has no link to:" : "It waits for:");
    for (size_t i = 0; i < n_absent; i++)
        progress_print_absent(json_array_get(p->absent, i));
    if (n_absent == 0 || p->ready)
        return;
    if (progress_needs_recovery(p))
        puts("Until it has a log, it also lists hosts that left before the backup.");
    printf("It continues by itself when they start. If they run already, check that %s, and that "
           "`host start FILE` prints the same digests for every owner. If not, the files differ.\n",
           p->status != NULL && p->status->n_relays > 0
               ? "the relay runs and its owner has run `coalition relay --allow FILE`"
               : "their ports are open");
}

static bool progress_needs_owner(const struct host_progress *p)
{
    for (size_t i = 0; p->status != NULL && i < p->status->n_proposals; i++) {
        const enum mk_proposal_state state = p->status->proposals[i].state;

        if (state == MK_PROPOSAL_ABSENT || state == MK_PROPOSAL_NEEDS_OWNER)
            return true;
    }
    return false;
}

/* Retired committees do not count as waiting, so such a node looks ready. */
static void progress_print_missed(const struct host_progress *p, const char *dir)
{
    struct mk_arena a = {0};
    const char *commands = status_missed_rotations(p->status, dir, &a);

    if (commands != NULL)
        printf("The other owners have agreed to a rotation%s. Review and accept it with %s.\n",
               progress_needs_owner(p) ? ", and this node takes no part in it until you do"
                                       : ". This node follows them, except where `coalition "
                                         "status` says that it needs your consent",
               commands);
    mk_arena_done(&a);
}

static void progress_print_additions(const struct host_progress *p, const char *dir)
{
    struct mk_arena a = {0};

    for (size_t i = 0; p->status != NULL && i < p->status->n_proposals; i++) {
        const struct mk_reported_proposal *x = &p->status->proposals[i];
        const char *advice = status_addition_advice(x, dir, &a);

        if (advice != NULL)
            printf("An organism is missing: %s. For that, %s.\n", x->note, advice);
    }
    mk_arena_done(&a);
}

void host_progress_warn(const struct host_progress *p, const char *dir)
{
    const struct mk_component_status *c;

    for (size_t i = 0; (c = mk_peer_component_at(p->status, i)) != NULL; i++) {
        if (progress_has_failed(c))
            complain(STATUS_DONE, "warning: %s: %s; see `coalition doctor %s`", c->label,
                     c->why.text, dir);
    }
}

void host_progress_print(const struct host_progress *p, const char *dir)
{
    const size_t n_absent = json_array_size(p->absent);

    for (size_t i = 0; i < json_array_size(p->components); i++) {
        const json_t *c = json_array_get(p->components, i);

        printf("  %s: %s\n", text_at(c, "component"),
               json_is_true(json_object_get(c, "ready"))            ? "ready"
               : p->needs_consent || (p->unfounded && n_absent > 0) ? "waiting"
                                                                    : text_at(c, "why"));
    }
    if (p->n_left > 0)
        printf("This host was replaced or removed, and is no longer a member of %s. To return, "
               "use `coalition host join`; to stop it, `coalition host stop %s`.\n",
               p->n_left == json_array_size(p->components) ? "its committees" : "some of them",
               dir);
    if (p->needs_consent && !p->ready)
        progress_print_joining(p);
    else if (p->n_left == 0 || p->n_waiting > 0)
        progress_print_waiting(p);
    progress_print_missed(p, dir);
    progress_print_additions(p, dir);
}

void host_progress_done(struct host_progress *p)
{
    json_decref(p->components);
    json_decref(p->absent);
    json_decref(p->code);
    mk_peer_status_free(p->status);
    mk_buf_done(&p->refusing);
    *p = (struct host_progress){0};
}
