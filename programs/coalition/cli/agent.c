/* agent.c - see agent.h. */
#include "agent.h"
#include "gateway/directory/proxy.h"
#include "host_names.h"
#include "membership/advice.h"
#include "membership/membership.h"
#include "names.h"
#include "supervise.h"
#include "node_address.h"
#include "target.h"
#include "known_services.h"

#include <coalition/members.h>
#include <coalition/service.h>
#include <internal/access.h>
#include <internal/bond_hosts.h>
#include <internal/calls.h>
#include <internal/cause.h>
#include <internal/code_status.h>
#include <internal/libc.h>
#include <internal/pin.h>
#include <mosaik/distance.h>
#include <mosaik/http_guard.h>
#include <mosaik/node.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

/* --- opening --------------------------------------------------------------------------- */

static size_t agent_count_hints(const struct agent *a)
{
    size_t n = a->file.peers.n;

    for (size_t i = 0; i < COA_MODULE_KINDS; i++)
        n += a->file.modules[i].committee.n;
    return n;
}

static int agent_open_network(struct agent *a, const struct mk_bytes *tickets, size_t n_tickets,
                              struct mk_fault *fault)
{
    struct mk_str *hints = mk_arena_take(&a->arena, (agent_count_hints(a) + 1) * sizeof *hints);
    struct mk_network_options o = {.key = a->has_key ? &a->key : NULL,
                                   .hints = hints,
                                   .tickets = tickets,
                                   .n_tickets = n_tickets,
                                   .witness = a->attests ? &a->attest.options : NULL};

    for (size_t i = 0; i < a->file.peers.n; i++)
        hints[o.n_hints++] = a->file.peers.v[i].address;
    for (size_t k = 0; k < COA_MODULE_KINDS; k++) {
        for (size_t i = 0; i < a->file.modules[k].committee.n; i++)
            hints[o.n_hints++] = a->file.modules[k].committee.v[i].address;
    }
    return mk_network_open(a->loop, &a->net, &o, fault);
}

int load_tickets(const struct reach *r, const struct mk_bytes **ret, struct mk_arena *arena,
                 struct mk_fault *reterr)
{
    struct mk_bytes *v = mk_arena_take(arena, (r->n_tickets + 1) * sizeof *v);

    for (size_t i = 0; i < r->n_tickets; i++) {
        struct mk_fault fault = {{0}};
        struct mk_ticket t;

        if (load_kept(arena, r->tickets[i], &v[i], reterr) != 0)
            return MK_EINVALID;
        if (mk_decode(&t, &mk_ticket_type, v[i], arena, &fault) != 0)
            return mk_fault_from(reterr, MK_EINVALID, &fault,
                                 "%s: not a ticket: %s" TICKET_FILE_ADVICE, r->tickets[i],
                                 fault.text);
    }
    *ret = v;
    return 0;
}

static bool agent_has_surface(const struct coa_organism_file *f, const struct mk_surface_spec *s)
{
    struct mk_id wanted = mk_surface_id(s, &MK_ZERO_ID);

    for (unsigned i = 0; i < f->n_declared; i++) {
        struct mk_id id = mk_surface_id(&f->declared[i], &MK_ZERO_ID);

        if (mk_id_eq(&id, &wanted) && f->declared[i].capacity == s->capacity)
            return true;
    }
    return false;
}

bool agent_same_surfaces(const struct coa_organism_file *a, const struct coa_organism_file *b)
{
    bool same = a->n_declared == b->n_declared;

    for (unsigned i = 0; same && i < b->n_declared; i++)
        same = agent_has_surface(a, &b->declared[i]);
    return same;
}

/** Follows a file without a committee to the directory of `up`, whose copy of it counts. */
static int agent_locate(struct agent *a, const char *path)
{
    const struct coa_organism_file *own = a->file.alone;
    struct coa_organism_file named;
    struct mk_fault fault = {{0}};
    struct mk_buf text = {0};
    char dir[COA_UP_DIRECTORY_MAX];

    if (own == NULL || own->notes.committee.n > 0 || own->notes.operator.some)
        return 0;
    if (coa_file_locate(&a->file, path, disk_loader(), &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    a->shortcut = path;
    a->of_up = true;
    if (read_file(path, &text, &fault) == 0 &&
        coa_organism_file_read(&named, path, mk_buf_bytes(&text), disk_loader(), &fault) == 0) {
        if (!agent_same_surfaces(&named, a->file.alone))
            complain(STATUS_DONE,
                     "warning: %s: ./%s was founded with other surfaces, and those are used; undo "
                     "the change, or start afresh with `coalition up` in another --dir",
                     path, coa_up_directory(named.config.name, dir));
        coa_organism_file_done(&named);
    }
    mk_buf_done(&text);
    return 0;
}

static bool agent_is_of_up(const char *path)
{
    return strcmp(mk_file_name(target_file(path)), "local.toml") == 0;
}

/* A member's directory knows routes that the coalition file lacks: the proxy through which it
 * joined, and a local address of the founder. Without them the file's addresses are still tried. */
static void agent_learn_society(struct agent *a, const char *directory)
{
    struct membership m = {0};

    if (membership_read(&m, a->loop, directory, NULL) != 0)
        return;
    door_proxy_and_roots_recall(a->loop, directory, NULL);
    if (m.state.nearby.n > 0)
        mk_network_hint(a->net, m.state.nearby, NULL);
    a->society_advice = target_fill(
        target_kind_of(directory) == TARGET_SOCIETY
            ? "start the host with `coalition host start @`, or run `coalition doctor @`"
            : "check that its owner has run `coalition host start` on the host, or run `coalition "
              "doctor "
              "@`; if the host has moved or was replaced, " MEMBERSHIP_ADVICE_FOLLOW("@"),
        directory);
    membership_done(&m);
}

void agent_learn_node(struct agent *a, const char *path)
{
    const char *dir = target_directory(path);
    const enum target_kind kind = target_kind_of(dir);

    /* Any other file that lies beside a node's may be of hosts that need not learn who asks. */
    if (!a->has_key && (kind == TARGET_SOCIETY || (kind == TARGET_UP && a->of_up) ||
                        target_kind_of(path) == TARGET_NODE))
        node_ask_as_owner(a->net, dir);
    if (target_kind_of(path) == TARGET_NODE)
        a->node_advice = target_fill("if your node is not running, start it with `coalition host "
                                     "start @`, or through its service",
                                     path);
}

/* The status is that of a bad file, so that no script takes a forged one for an absent key. */
int agent_take_pin(enum coa_pin *ret, const struct coa_coalition_file *f, const char *path,
                   const struct reach *r)
{
    struct mk_fault fault = {{0}};
    struct mk_id pin;

    if (mk_id_unhex(&pin, mk_str_trim(mk_str_of(r->expect))) != 0)
        return complain(STATUS_USAGE, "--expect: a pin is 64 of the characters 0-9 and a-f");
    *ret = coa_file_take_pin(f, &pin);
    if (*ret != COA_PIN_NONE)
        return 0;
    coa_file_refuse_pin(f, &pin, path, &fault);
    return complain(STATUS_USAGE, "%s", fault.text);
}

int agent_check_pin_early(const char *path, const char *expect)
{
    struct agent a = {0};
    int status = 0;

    if (coa_file_open(&a.file, target_file(path), disk_loader(), &(struct mk_fault){{0}}) == 0)
        status = agent_take_pin(&a.pin, &a.file, path, &(struct reach){.expect = expect});
    coa_coalition_file_done(&a.file);
    return status;
}

/* For a command without a key. A peer cannot connect to itself, so a host's key is of use only if
 * there are other hosts. */
static const char *agent_suggest_key(struct agent *a, const char *path)
{
    const char *dir = target_directory(path);
    const char *beside = mk_files_join(&a->arena, dir, MK_STR("operator.key"));
    const char *operators = path_exists(beside) ? target_fill(", such as `--key @`", beside)
                            : path_exists("operator.key") ? ", such as `--key operator.key`"
                                                          : ", such as the operator's";
    const char *hosts = mk_files_join(&a->arena, dir, MK_STR("node.key"));
    struct mk_status_answer *members;

    if (target_kind_of(path) != TARGET_NODE || !path_exists(hosts) ||
        agent_members(a, &members) < 2)
        return operators;
    return mk_arena_printf(&a->arena, "%s; a host can read with `--key %s`", operators,
                           target_fill("@", hosts));
}

static int agent_open_as(struct agent *a, const char *path, const struct reach *r)
{
    struct mk_fault fault = {{0}};
    const struct mk_bytes *shown = NULL;
    int rv;

    memset(a, 0, sizeof *a);
    rv = load_bindable(&a->file, path);
    if (rv == 0 && r->expect != NULL)
        rv = agent_take_pin(&a->pin, &a->file, path, r);
    if (rv != 0)
        return rv;
    a->of_up = agent_is_of_up(path);
    rv = agent_locate(a, path);
    if (rv != 0)
        return rv;
    if (a->file.serialised)
        return complain(STATUS_USAGE,
                        "%s: a serialised config holds no committees; give the coalition file, or "
                        "its handshake",
                        path);
    coa_coalition_derive(&a->file.config, &a->ids, NULL);
    names_learn(&a->file);
    host_names_learn(coa_file_contacts(&a->file, &a->arena));
    a->fetch_ms = r->timeout_ms;
    a->through = mk_arena_copy(&a->arena, r->through, sizeof r->through);
    a->n_through = r->n_through;
    rv = load_tickets(r, &shown, &a->arena, &fault);
    if (rv == 0 && r->key != NULL) {
        rv = load_key(&a->key, r->key, &fault);
        a->has_key = rv == 0;
    }
    a->loop = r->loop;
    a->borrows_loop = r->loop != NULL;
    if (rv == 0 && !a->borrows_loop)
        rv = mk_loop_open(&a->loop, NULL, &fault);
    if (rv == 0 && r->attest != NULL) {
        rv = credentials_attest_read(&a->attest, a->loop, r->attest, /* of_node= */ false, &fault);
        a->attests = rv == 0;
        print_warnings(&a->attest.warnings);
    }
    if (rv == 0)
        rv = agent_open_network(a, shown, r->n_tickets, &fault);
    if (rv == 0 && coa_file_pins_issuers(&a->file, r->expect))
        rv = coa_know_issuers(&a->file, &a->ids, mk_network_issuers(a->net), &fault);
    if (rv == 0) {
        complain_as_client(a->has_key ? &a->key.peer : NULL, agent_suggest_key(a, path));
        target_hint_later_hosts(a->net);
        agent_learn_society(a, target_directory(path));
        agent_learn_node(a, path);
    }
    return complain_of(rv, &fault);
}

int agent_open(struct agent *a, const char *path, const struct reach *r)
{
    struct reach lent = r != NULL ? *r : (struct reach){0};

    target_lend_credentials(&lent, path, /* reads= */ false);
    return agent_open_as(a, path, &lent);
}

int agent_open_to_read(struct agent *a, const char *path, const struct reach *r)
{
    struct reach lent = *r;

    target_lend_credentials(&lent, path, /* reads= */ true);
    return agent_open_as(a, path, &lent);
}

static void agent_warn(struct mk_fault warning)
{
    if (warning.text[0] != '\0')
        complain_from(STATUS_DONE, &warning, "warning: %s", warning.text);
}

void agent_close(struct agent *a)
{
    if (a->net != NULL)
        agent_warn(mk_network_roster_warning(a->net));
    mk_network_close(a->net);
    if (!a->borrows_loop)
        mk_loop_free(a->loop);
    credentials_attest_done(&a->attest);
    mk_key_done(&a->key);
    coa_coalition_file_done(&a->file);
    mk_arena_done(&a->arena);
}

/* --- components ---------------------------------------------------------------------------- */

/** What follows from its content, and what its file declares: all by their texts. */
static void agent_put_surfaces(struct agent *a, struct component *c, struct coa_surfaces s)
{
    struct mk_surface_spec *specs = mk_arena_take(&a->arena, (s.n + 1) * sizeof *specs);

    for (size_t i = 0; i < s.n; i++)
        c->n_surfaces += coa_surface_spec(&specs[c->n_surfaces], &s.v[i], &a->arena, NULL) == 0;
    c->surfaces = specs;
}

size_t agent_components(struct agent *a, struct component **ret)
{
    struct coa_component *named;
    size_t n = coa_file_components(&a->file, &a->ids, &named, &a->arena);
    struct component *v = mk_arena_take(&a->arena, (n + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++) {
        v[i] = (struct component){.reference = named[i].reference,
                                  .is_module = named[i].is_module,
                                  .kind = named[i].kind,
                                  .organism = named[i].organism,
                                  .choices = named[i].choices};
        agent_put_surfaces(a, &v[i], named[i].surfaces);
    }
    *ret = v;
    return n;
}

#define FETCH_ALL_MS 2000u /* members that are down must not use up a command's time */

/* A pin does not cover a fetched config, whose calls one member could have changed. */
static int agent_fetch(struct agent *a, const char *name, uint32_t timeout_ms,
                       struct mk_fault *fault)
{
    const struct coa_fetch how = {a->loop, a->net, coa_known_services(), timeout_ms};
    const bool fetches = timeout_ms > 0 && a->pin == COA_PIN_NONE;
    int rv = fetches ? coa_file_fetch(&a->file, name, &how, fault) : 0;

    names_learn(&a->file);
    return rv;
}

void agent_fetch_all(struct agent *a, uint32_t timeout_ms)
{
    agent_fetch(a, NULL, (uint32_t)mk_min(timeout_ms / 4, FETCH_ALL_MS), NULL);
}

bool agent_is_named(const struct component *c, const char *name)
{
    const struct coa_named own = {c->reference.label, c->reference.stable_id};

    return coa_named_by_word(&own, 1, mk_str_of(name)) != NULL ||
           (c->organism != NULL && mk_str_is(c->organism->config.name, name));
}

static int agent_check_usable(const struct agent *a, const struct component *c)
{
    struct mk_fault fault = {{0}};
    const int rv = coa_member_check_readable(&a->file, &c->reference.stable_id, &fault);

    if (rv == 0 && a->pin != COA_PIN_NONE && !c->is_module && c->organism == NULL)
        return complain(STATUS_USAGE,
                        "--expect does not cover %.*s, because the file lacks its config; use its "
                        "own handshake",
                        (int)c->reference.label.n, c->reference.label.p);
    return complain_of(rv, &fault);
}

int agent_find(struct agent *a, const char *name, struct component *ret)
{
    struct mk_fault fault = {{0}};
    struct mk_buf known = {0};
    struct component *v;
    int rv = agent_fetch(a, name, a->fetch_ms, &fault);
    size_t n = agent_components(a, &v);

    if (rv == MK_ENOTFOUND) /* it runs, and some commands need no config */
        complain_from(STATUS_DONE, &fault, "warning: %s", fault.text);
    else if (rv != 0)
        return complain_of(rv, &fault);
    for (size_t i = 0; i < n; i++) {
        if (agent_is_named(&v[i], name)) {
            *ret = v[i];
            mk_buf_done(&known);
            return agent_check_usable(a, ret);
        }
        mk_buf_printf(&known, "%s%.*s", i > 0 ? ", " : "", (int)v[i].reference.label.n,
                      v[i].reference.label.p);
    }
    rv = complain_because(STATUS_CHECK, MK_CAUSE_NOT_FOUND,
                          "%s: no such component in this coalition; it has: %s", name,
                          known.n > 0 ? mk_buf_text(&known) : "none");
    mk_buf_done(&known);
    return rv;
}

#define COMMAND_TRIPS 12u /* what a command gets by default: enough to outlast a fail-over */
#define PEERS_ASK_MS 1000u
#define ADVICE_UP "if `coalition up` runs this file, give up's directory instead"
#define ADVICE_DOWN "check that the nodes run and are reachable"
#define ADVICE_REPLACED \
    ADVICE_DOWN "; if all first members were replaced, name a present one in `peers`"

/** A file that names a member on another machine is not one that `up` runs. */
static bool agent_may_run_here(struct agent *a)
{
    struct mk_status_answer *members;
    size_t n = agent_members(a, &members);

    for (size_t i = 0; i < n; i++) {
        struct mk_str where = members[i].address;

        mk_str_cut(&where, '@');
        if (where.n > 0 && !mk_http_is_loopback(where))
            return false;
    }
    return true;
}

static bool agent_lacks_code(const struct mk_status_answer *answer)
{
    json_t *node = json_loadb((const char *)answer->json.p, answer->json.n, 0, NULL);
    const json_t *all = json_object_get(node, "wasm");
    bool lacks = false;

    for (size_t i = 0; i < json_array_size(all); i++)
        lacks |= mk_code_problem_of(json_array_get(all, i)) != NULL;
    json_decref(node);
    return lacks;
}

const char *agent_silence_advice(struct agent *a)
{
    return agent_silence_advice_within(a, PEERS_ASK_MS);
}

const char *agent_silence_advice_within(struct agent *a, uint32_t timeout_ms)
{
    size_t n = a->file.peers.n;
    struct mk_status_answer *v = mk_arena_take(&a->arena, (n + 1) * sizeof *v);
    bool answered = false, lacks_code = false;

    if (a->society_advice != NULL)
        return a->society_advice;
    for (size_t i = 0; i < n; i++)
        v[i].address = a->file.peers.v[i].address;
    if (n > 0)
        mk_node_ask_all(a->net, v, n, timeout_ms);
    for (size_t i = 0; i < n; i++) {
        answered |= v[i].status == 0;
        lacks_code |= v[i].status == 0 && agent_lacks_code(&v[i]);
        mk_buf_done(&v[i].json);
    }
    if (lacks_code)
        return "a host answers, but does not run its WebAssembly module or program; `coalition "
               "status` says why";
    if (answered)
        return "the file's `peers` answer, but led to no member of this deployment; compare "
               "the file with theirs, using `coalition diff`";
    if (a->of_up)
        return ADVICE_DOWN;
    if (a->node_advice != NULL)
        return a->node_advice;
    return agent_may_run_here(a) ? ADVICE_REPLACED "; " ADVICE_UP : ADVICE_REPLACED;
}

static bool agent_is_only_member(const struct agent *a, const struct mk_reference *r)
{
    struct coa_contact member;

    return a->has_key && r->n_through == 0 && r->n_addresses == 1 &&
           coa_contact_parse(&member, r->addresses[0], NULL) == 0 &&
           mk_peer_eq(&member.peer, &a->key.peer);
}

/** Could the file's `peers` lead to a member that joined later? */
static bool agent_has_other_peers(const struct agent *a)
{
    for (size_t i = 0; i < a->file.peers.n; i++) {
        if (!mk_peer_eq(&a->file.peers.v[i].peer, &a->key.peer))
            return true;
    }
    return false;
}

static int agent_refuse_own_key(const struct mk_reference *r)
{
    return complain(STATUS_USAGE,
                    "--key is the key of the only member of %.*s, and a peer cannot connect to "
                    "itself; give another key, or none",
                    (int)r->label.n, r->label.p);
}

bool agent_excludes(const struct component *c, const struct mk_peer *peer)
{
    const struct mk_acl_composition *acl = c->reference.acl;

    for (size_t i = 0; acl != NULL && i < acl->clauses.n; i++) {
        const struct mk_clause_peers *list = &acl->clauses.v[i].u.peer_list;

        if (acl->clauses.v[i].tag == mk_acl_clause_PeerList &&
            (peer == NULL || !mk_peer_among(peer, list->peers.v, list->peers.n)))
            return true;
    }
    return peer == NULL && (mk_acl_first_writers(acl) != NULL || mk_acl_map(acl) != NULL);
}

int agent_bond_open(struct agent *a, const char *name, struct component *ret_component,
                    struct mk_bond **ret)
{
    struct mk_fault fault = {{0}};
    int rv = agent_find(a, name, ret_component);

    if (rv != 0)
        return rv;
    ret_component->reference.through = a->through;
    ret_component->reference.n_through = a->n_through;
    if (agent_is_only_member(a, &ret_component->reference) && !agent_has_other_peers(a))
        return agent_refuse_own_key(&ret_component->reference);
    return complain_of(mk_bond_open(a->net, ret, &ret_component->reference, &fault), &fault);
}

uint32_t agent_patience_ms(const struct mk_bond *bond, uint32_t timeout_ms)
{
    return timeout_was_given() ? timeout_ms : mk_bond_patience_ms(bond, timeout_ms, COMMAND_TRIPS);
}

int agent_bond_wait(struct agent *a, const struct component *c, struct mk_bond *bond,
                    uint64_t *deadline)
{
    struct mk_fault fault = {{0}};
    int rv = mk_bond_wait(bond, left_until(*deadline), &fault);

    if (rv == 0 && !timeout_was_given())
        *deadline = mk_max(*deadline, deadline_in(agent_patience_ms(bond, 0)));
    if (agent_is_only_member(a, &c->reference) && status_of(rv) == STATUS_TIMEOUT)
        return agent_refuse_own_key(&c->reference);
    if (rv != 0)
        mk_fault_set_effect(&fault, MK_EFFECT_NONE); /* nothing is sent before a bond is ready */
    if (rv == MK_EUNREACHABLE && mk_cause_of(rv, &fault) == MK_CAUSE_NOT_RUN)
        return complain_for(
            rv, &fault,
            "%s; its hosts may still be starting it (see `coalition status`), or this "
            "file may have been replaced, so get the present one from %s",
            fault.text,
            a->file.publish.change_channel.p != NULL ? a->file.publish.change_channel.p
                                                     : "its operator");
    if (rv == MK_ERETIRED && a->file.publish.change_channel.p != NULL)
        return complain_for(rv, &fault, "%s, or get the present one from %s", fault.text,
                            a->file.publish.change_channel.p);
    if (a->society_advice != NULL && status_of(rv) == STATUS_TIMEOUT)
        return complain_for(rv, &fault, "%s; %s", fault.text, a->society_advice);
    if (a->shortcut != NULL && status_of(rv) == STATUS_TIMEOUT)
        return complain_for(rv, &fault, "%s; is `coalition up %s` running?", fault.text,
                            a->shortcut);
    if (rv == MK_EUNREACHABLE && a->node_advice != NULL)
        return complain_for(rv, &fault, "%s; %s", fault.text, a->node_advice);
    if (rv == MK_EUNREACHABLE && !a->of_up && agent_may_run_here(a))
        return complain_for(rv, &fault, "%s; " ADVICE_UP, fault.text);
    return complain_of(rv, &fault);
}

int agent_bond_by(struct agent *a, const char *name, uint64_t *deadline,
                  struct component *ret_component, struct mk_bond **ret)
{
    int rv = agent_bond_open(a, name, ret_component, ret);

    return rv != 0 ? rv : agent_bond_wait(a, ret_component, *ret, deadline);
}

int agent_bond(struct agent *a, const char *name, uint32_t timeout_ms,
               struct component *ret_component, struct mk_bond **ret)
{
    uint64_t deadline = deadline_in(timeout_ms);

    return agent_bond_by(a, name, &deadline, ret_component, ret);
}

static bool agent_is_known(const struct mk_status_answer *v, size_t n, struct mk_str address)
{
    for (size_t i = 0; i < n; i++) {
        if (mk_str_eq(v[i].address, address))
            return true;
    }
    return false;
}

size_t agent_members(struct agent *a, struct mk_status_answer **ret)
{
    struct component *v;
    size_t n_components = agent_components(a, &v), most = 0, n = 0;

    for (size_t i = 0; i < n_components; i++)
        most += v[i].reference.n_addresses;
    *ret = mk_arena_take(&a->arena, (most + 1) * sizeof **ret);
    for (size_t i = 0; i < n_components; i++) {
        for (size_t k = 0; k < v[i].reference.n_addresses; k++) {
            if (!agent_is_known(*ret, n, v[i].reference.addresses[k]))
                (*ret)[n++] = (struct mk_status_answer){.address = v[i].reference.addresses[k]};
        }
    }
    return n;
}

uint64_t deadline_in(uint32_t ms)
{
    return monotonic_ms() + ms;
}

uint32_t left_until(uint64_t deadline)
{
    uint64_t now = monotonic_ms();

    return now < deadline ? (uint32_t)(deadline - now) : 1;
}

static bool agent_is_of_kind(const struct mk_surface_spec *s, enum mk_surface_kind kind)
{
    return s->kind == kind || (kind == MK_SURFACE_MAP && mk_surface_is_map(s->kind));
}

int agent_surface(const struct component *c, const char *name, enum mk_surface_kind kind,
                  const struct mk_surface_spec **ret)
{
    struct mk_buf known = {0};
    int rv;

    for (unsigned i = 0; i < c->n_surfaces; i++) {
        if (strcmp(c->surfaces[i].name, name) == 0 && agent_is_of_kind(&c->surfaces[i], kind)) {
            *ret = &c->surfaces[i];
            return 0;
        }
    }
    for (unsigned i = 0; i < c->n_surfaces; i++) {
        if (agent_is_of_kind(&c->surfaces[i], kind))
            mk_buf_printf(&known, "%s%s", known.n > 0 ? ", " : "", c->surfaces[i].name);
    }
    if (!c->is_module && c->organism == NULL)
        return complain(STATUS_CHECK,
                        "%.*s: its surfaces are not known here; name its file or its handshake as "
                        "`config` in the coalition file",
                        (int)c->reference.label.n, c->reference.label.p);
    rv = complain(STATUS_CHECK, "%.*s: no %s named \"%s\"; it has: %s", (int)c->reference.label.n,
                  c->reference.label.p, mk_surface_kind_name(kind), name,
                  known.n > 0 ? mk_buf_text(&known) : "none");
    mk_buf_done(&known);
    return rv;
}

void agent_pause(struct agent *a, uint32_t ms)
{
    uint64_t until = deadline_in(ms);

    while (left_until(until) > 1)
        mk_loop_turn(a->loop, left_until(until));
}
