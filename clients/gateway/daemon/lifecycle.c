/* lifecycle.c - opening and closing a gateway (lifecycle.h). */
#include "gateway/calls/approvals.h"
#include "gateway/calls/attempts.h"
#include "gateway/calls/member.h"
#include "gateway/calls/scans.h"
#include "gateway/calls/transactions.h"
#include "gateway/calls/tickets.h"
#include "gateway/daemon/share.h"
#include "gateway/daemon/upkeep.h"
#include "gateway/directory/floor.h"
#include "gateway/directory/home.h"
#include "gateway/directory/proxy.h"
#include "gateway/directory/repositories.h"
#include "gateway/past/convert.h"
#include "gateway/tools/news.h"
#include "gateway/tools/offline.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/tasks.h"

#include <internal/pin.h>
#include <mosaik/files.h>

#include <string.h>

static int door_add_replica(struct door *d, const char *text, struct mk_fault *reterr)
{
    struct mk_str role = {text, strcspn(text, "=")}, *all;
    struct door_component *k = door_component_named(&d->catalog, role);
    struct coa_contact contact;
    struct mk_reference *r;

    if (k == NULL || text[role.n] == '\0' ||
        coa_contact_parse(&contact, mk_str_of(text + role.n + 1), NULL) != 0)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: a replica is ROLE=PEER@host:port, with a role of the coalition", text);
    r = &k->reference;
    all = mk_arena_take(&d->catalog.arena, (r->n_through + 1) * sizeof *all);
    for (size_t i = 0; i < r->n_through; i++)
        all[i] = r->through[i];
    all[r->n_through++] = mk_arena_str(&d->catalog.arena, contact.address);
    r->through = all;
    return 0;
}

/* Gossip tells where the components are that a file knows only by their operators. */
static void door_hint(struct door *d)
{
    const struct coa_contacts *peers = &d->catalog.file.peers;

    for (size_t i = 0; i < peers->n; i++)
        mk_network_hint(d->net, peers->v[i].address, NULL);
    for (size_t i = 0; d->catalog.modules != &d->catalog.file && i < d->catalog.modules->peers.n;
         i++)
        mk_network_hint(d->net, d->catalog.modules->peers.v[i].address, NULL);
    for (struct door_component *k = d->catalog.components; peers->n == 0 && k != NULL;
         k = k->next) {
        for (size_t i = 0; k != d->home.component && i < k->reference.n_addresses; i++)
            mk_network_hint(d->net, k->reference.addresses[i], NULL);
    }
}

int door_add(struct door *d, const char *with, struct mk_fault *reterr)
{
    int rv = door_catalog_add(&d->catalog, NULL, with, reterr);

    if (rv == 0) {
        door_hint(d);
        door_floor_follow(d);
    }
    return rv;
}

static int door_know_issuers(struct door *d, const char *expect, struct mk_fault *reterr)
{
    if (!coa_file_pins_issuers(&d->catalog.file, expect))
        return 0;
    return coa_know_issuers(&d->catalog.file, &d->catalog.ids, mk_network_issuers(d->net), reterr);
}

static int door_connect(struct door *d, const struct door_options *o, struct mk_fault *reterr)
{
    struct mk_network_options net = {.key = &d->key};
    int rv = o->home != NULL ? door_proxy_and_roots_recall(d->loop, o->home, reterr) : 0;

    for (const char *const *path = o->tickets; rv == 0 && path != NULL && *path != NULL; path++)
        rv = door_tickets_name(d, *path, reterr);
    if (rv == 0)
        rv = door_tickets_read(d, &net, reterr);
    if (rv == 0 && o->attest != NULL) {
        rv = credentials_attest_read(&d->attest, d->loop, o->attest, /* of_node= */ false, reterr);
        net.witness = &d->attest.options;
    }
    if (rv == 0)
        rv = o->home != NULL ? door_home_start(d, &net, reterr)
                             : mk_network_open(d->loop, &d->net, &net, reterr);
    if (rv == 0 && o->home != NULL)
        rv = door_past_convert(d, reterr);
    if (rv == 0 && o->home != NULL)
        rv = door_acts_open(d, reterr);
    if (rv == 0 && o->home != NULL)
        rv = door_budget_open(d, reterr);
    if (rv != 0)
        return rv;
    door_hint(d);
    door_floor_open(d);
    door_bid_extend(d);
    door_read_extend(d);
    door_broker_open(d, net.n_tickets > 0 || net.witness != NULL);
    return door_know_issuers(d, o->expect, reterr);
}

static int door_open_loop(struct door *d, const struct door_options *o, struct mk_fault *reterr)
{
    struct mk_arena *arena = &d->catalog.arena;
    const char *state = mk_files_join(arena, o->home, MK_STR("state"));

    if (o->home != NULL && door_home_check(o->home, reterr) != 0)
        return MK_EINVALID;
    if (o->home != NULL && !o->offline && door_folder_check_user(o->home, reterr) != 0)
        return MK_EREFUSED;
    return mk_loop_open(&d->loop, o->home != NULL && !o->offline ? state : NULL, reterr);
}

static int door_find_file(struct door *d, struct door_options *io, struct mk_fault *reterr)
{
    if (io->file != NULL)
        return 0;
    if (io->home == NULL)
        return mk_fault(reterr, MK_EINVALID,
                        "name an agent directory or a coalition file; `coalition mcp` also reads "
                        "COALITION_AGENT");
    io->file = mk_files_join(&d->catalog.arena, io->home, MK_STR(DOOR_HOME_FILE));
    if (!door_path_exists(io->file))
        return mk_fault(reterr, MK_EINVALID,
                        "%s has no coalition.toml, which `coalition agent join` writes; name the "
                        "coalition's file",
                        io->home);
    return 0;
}

/* A society has no modules, so its member may use those of another coalition. */
static int door_read_modules(struct door *d, const char *home, struct mk_fault *reterr)
{
    const char *path = mk_files_join(&d->catalog.arena, home, MK_STR("modules.json"));

    return door_path_exists(path) ? door_catalog_add_modules(&d->catalog, path, reterr) : 0;
}

static void door_digest(struct door *d, struct mk_bytes part)
{
    d->files = mk_derive(&d->files, mk_bytes_str(part));
}

static void door_digest_component(struct door *d, const struct door_component *k)
{
    const struct mk_reference *r = &k->reference;

    door_digest(d, MK_ID_BYTES(&r->deployment));
    door_digest(d, MK_BYTES(&r->operator_.v, sizeof r->operator_.v));
    for (size_t i = 0; i < r->n_addresses; i++)
        door_digest(d, mk_str_bytes(r->addresses[i]));
}

static void door_digest_coalition(struct door *d)
{
    d->files = d->catalog.fingerprint;
    for (size_t i = 0; i < d->catalog.file.peers.n; i++)
        door_digest(d, mk_str_bytes(d->catalog.file.peers.v[i].address));
    for (const struct door_component *k = d->catalog.components; k != NULL; k = k->next)
        door_digest_component(d, k);
}

static void door_digest_home(struct door *d)
{
    struct mk_bytes text = {0};

    /* An unreadable file counts as an empty one. */
    (void)door_read_file(d, &text, door_home_file(d, "agent.toml"), NULL);
    door_digest(d, text);
    door_digest(d, MK_BYTES(&d->key.peer, sizeof d->key.peer));
}

int door_open(struct door **ret, const struct door_options *given, struct mk_fault *reterr)
{
    struct door_options options = *given, *o = &options;
    struct door *d = mk_alloc(sizeof *d);
    int rv = door_open_loop(d, o, reterr);

    mk_list_init(&d->calls);
    d->tools = door_tools;
    d->program_tools = door_life_tools;
    d->answer_offline = door_offline_answer;
    d->before_step = door_queue_before_step;
    d->after_step = door_queue_after_step;
    d->add_news = door_news_add;
    d->is_connected = door_share_is_connected;
    d->schema = door_schema_open();
    d->catalog.folder = o->folder;
    d->counts = json_object();
    d->timeout_ms = o->timeout_ms;
    d->upkeep = (struct door_upkeep){
        .named_tickets = json_object(), .added = json_object(), .troubles = json_object()};
    if (rv == 0)
        rv = door_find_file(d, o, reterr);
    if (rv == 0)
        rv = door_catalog_open(&d->catalog, d->loop, o->file, reterr);
    if (rv == 0 && o->home != NULL)
        rv = door_read_modules(d, o->home, reterr);
    if (rv == 0)
        door_digest_coalition(d);
    if (rv == 0 && o->expect != NULL)
        rv = coa_file_expect(&d->catalog.file, mk_str_of(o->expect), o->file, reterr);
    for (const char *const *path = o->with; rv == 0 && path != NULL && *path != NULL; path++)
        rv = door_catalog_add(&d->catalog, NULL, *path, reterr);
    for (const char *const *text = o->through; rv == 0 && text != NULL && *text != NULL; text++)
        rv = door_add_replica(d, *text, reterr);
    if (rv == 0 && o->home != NULL)
        rv = door_home_read(d, o->home, reterr);
    else if (rv == 0 && o->key != NULL)
        rv = credentials_key_read(d->loop, &d->key, o->key, reterr);
    else if (rv == 0)
        credentials_key_draw(d->loop, &d->key);
    if (rv == 0 && !o->offline && o->home != NULL)
        door_workers_open(d);
    if (rv == 0 && !o->offline)
        rv = door_connect(d, o, reterr);
    if (rv == 0 && !o->offline && o->home != NULL)
        rv = door_member_open(d, reterr);
    if (rv != 0) {
        door_close(d);
        return rv;
    }
    d->opened_ns = mk_now(d->loop);
    d->file = door_path_absolute(&d->catalog.arena, o->file);
    if (o->home != NULL)
        door_digest_home(d);
    if (o->home != NULL && !o->offline) {
        door_share_open(d, o);
        door_queue_open(d);
        door_upkeep_start(d);
    }
    *ret = d;
    return 0;
}

void door_warn(struct door *d, struct coa_tool *t)
{
    const struct coa_warnings all[] = {d->catalog.file.warnings, d->attest.warnings};
    json_t *mandate = door_mandate(d, NULL);

    for (size_t i = 0; i < MK_COUNT(all); i++) {
        for (size_t k = 0; k < all[i].n; k++)
            coa_tool_note(t, "warning: %s", all[i].v[k].p);
    }
    if (web_has(mandate, "compatibility"))
        coa_tool_note(t, "`compatibility` in mandate.toml has no effect; remove that line");
    json_decref(mandate);
}

void door_close(struct door *d)
{
    if (d == NULL)
        return;
    door_share_close(d);
    door_broker_close(d);
    door_member_close(d);
    door_upkeep_done(&d->upkeep);
    door_copies_release(d, /* all= */ true);
    door_board_keep_heads(d);
    door_watches_close(d);
    for (struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        mk_archive_close(s->archive);
        door_ranges_forget(s);
    }
    mk_network_close(d->home.reader);
    if (d->home.node != NULL)
        mk_node_close(d->home.node);
    else
        mk_network_close(d->net);
    mk_list_each_of (struct door_call, call, &d->calls, node)
        door_call_free(call);
    door_scans_close(d);
    door_transactions_close(d);
    door_repositories_free(d->workers.repositories);
    door_queue_close(d);
    if (d->loop != NULL)
        mk_loop_turn(d->loop, 0); /* sends the farewells */
    mk_loop_free(d->loop);
    door_approvals_close(d);
    door_attempts_close(d);
    door_board_close(d);
    mk_buf_done(&d->searched.bytes);
    door_workers_done(&d->workers);
    credentials_attest_done(&d->attest);
    door_journal_close(&d->home.acts_file);
    door_journal_close(&d->home.purse_file);
    json_decref(d->home.acts);
    door_deeds_done(&d->home.deeds);
    json_decref(d->home.purse);
    json_decref(d->home.history);
    json_decref(d->schema);
    json_decref(d->counts);
    door_catalog_done(&d->catalog);
    mk_key_done(&d->key);
    mk_key_done(&d->home.reader_key);
    mk_free(d);
}

struct mk_env *door_loop(const struct door *d)
{
    return d->loop;
}
