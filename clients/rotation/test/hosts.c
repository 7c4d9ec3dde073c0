/* hosts.c - see hosts.h. */
#include "hosts.h"

#include "node/node.h"

#include <mosaik/issuance.h>
#include <mosaik/redeploy.h>
#include <mosaik/text.h>

struct host {
    struct hosts *all;
    struct mk_node *node;
    struct mk_network *network;
    struct mk_proposals *proposals;
    struct mk_issuer_signer *signers[HOSTS_RELEASES_MAX + 1];
    unsigned n_signers;
};

void hosts_must(const struct hosts *h, int rv, const char *call)
{
    if (rv != 0)
        fail_msg("%s: %s: %s", call, mk_strerror(rv), h->fault.text);
}

static int hosts_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                      struct mk_fault *reterr)
{
    struct hosts *h = mk_container_of(l, struct hosts, loader.loader);

    return mk_files_read(world_node(h->w, SHELF), ret, path, 0, COA_FILE_MAX, reterr);
}

void hosts_init(struct hosts *h, struct world *w)
{
    char hex[MK_ID_HEX];

    *h = (struct hosts){w, .committee = "", .loader = COA_SERVICE_LOADER(hosts_load, coa_services)};
    for (unsigned i = 0; i < HOSTS; i++) {
        mk_key_from_seed(&h->keys[i], (const uint8_t[32]){'h', (uint8_t)i});
        h->committee = mk_arena_printf(&h->arena, "%s'%s@n%u:7000',", h->committee,
                                       mk_peer_hex(&h->keys[i].peer, hex), i);
    }
    h->committee = mk_arena_printf(&h->arena, "committee = [%s]\n", h->committee);
}

static void hosts_add_signer(struct host *x, const struct coa_coalition_file *f)
{
    const struct mk_issuer_options o = {coa_tickets_root(&f->config), f->config.ticket_issuer->acl,
                                        f->operator, MK_ISSUER_POLICY_DEFAULT };

    x->n_signers += mk_issuer_signer_open(x->network, &x->signers[x->n_signers], &o, NULL) == 0;
}

static void hosts_add_member(struct host *x, const struct coa_coalition_file *f,
                             const struct coa_component *c, bool found)
{
    struct hosts *h = x->all;
    const struct mk_reference *r = &c->reference;
    const struct coa_service *service =
        c->is_module ? coa_service_of(coa_services, r->label) : c->organism->service;
    const struct mk_founding founding = {r->deployment, r->roster,
                                         .default_operator = r->operator_};
    struct mk_component_options o = {r->label,
                                     r->stable_id,
                                     r->deployed_content,
                                     r->deployment,
                                     &r->roster,
                                     r->addresses,
                                     r->n_addresses,
                                     &founding,
                                     r->acl,
                                     coa_tickets_root(&f->config),
                                     .found = found,
                                     .type = service->type,
                                     .signs = service->signs};
    struct coa_start start = {.member = true};

    if (mk_node_host_of(x->node, &r->deployment) != NULL)
        return;
    if (c->is_module)
        MUST(h, coa_module_start(&start, &f->config, c->kind, &h->arena, &h->fault));
    else
        coa_organism_start(&start, c->organism);
    MUST(h, service->machine(&o.machine, &start, &h->fault));
    start.machine = o.machine;
    if (service->settings.type != NULL) {
        void *settings = mk_arena_take(&h->arena, service->settings.type->size);

        MUST(h, coa_read(settings, &service->settings, "", MK_STR("{}"), &h->arena, &h->fault));
        start.settings = settings;
    }
    if (service->driver != NULL)
        MUST(h, service->driver(&o.driver, &start, &h->fault));
    MUST(h, mk_node_add(x->node, &o, &h->fault));
}

/** One deployment of a file, or with NULL all of them. */
static void hosts_add(struct host *x, const char *path, const struct mk_id *only, bool found)
{
    struct hosts *h = x->all;
    struct coa_coalition_file f;
    struct coa_coalition_ids ids;
    struct coa_component *v;
    size_t n;

    MUST(h, coa_file_open(&f, path, &h->loader.loader, &h->fault));
    coa_coalition_derive(&f.config, &ids, NULL);
    MUST(h, coa_know_issuers(&f, &ids, mk_network_issuers(x->network), &h->fault));
    n = coa_file_components(&f, &ids, &v, &f.arena);
    for (size_t i = 0; i < n; i++) {
        if (only == NULL || mk_id_eq(only, &v[i].reference.deployment))
            hosts_add_member(x, &f, &v[i], found);
    }
    if (f.config.ticket_issuer != NULL && (only == NULL || mk_id_eq(only, &ids.issuer_deployment)))
        hosts_add_signer(x, &f);
    coa_coalition_file_done(&f);
}

static void hosts_show_ticket(struct host *x, struct mk_bytes ticket)
{
    const struct mk_wallet *wallet = &x->network->wallet;
    struct mk_bytes all[MK_TICKETS_MAX + 1] = {ticket};
    struct hosts *h = x->all;

    for (size_t i = 0; i < wallet->n; i++) {
        if (mk_bytes_eq(wallet->v[i], ticket))
            return;
        all[i + 1] =
            MK_BYTES(mk_arena_copy(&h->arena, wallet->v[i].p, wallet->v[i].n), wallet->v[i].n);
    }
    MUST(h, mk_network_renew(x->network, all, wallet->n + 1, &h->fault));
}

static void hosts_take(struct host *x, const char *folder)
{
    struct hosts *h = x->all;
    struct mk_env *shelf = world_node(h->w, SHELF);
    struct rotation_release release;
    struct mk_arena a = {0};

    MUST(h, rotation_release_read(shelf, &release, folder, &a, &h->fault));
    MUST(h, rotation_release_check(shelf, &release, folder, &h->fault));
    for (size_t i = 0; i < release.components.n; i++) {
        const struct rotation_component *c = &release.components.v[i];
        const char *ticket =
            rotation_ticket_path(&a, folder, mk_network_peer(x->network), &c->stable_id);
        struct mk_bytes bytes;

        if (rotation_read(shelf, &bytes, ticket, &a, NULL) == 0)
            hosts_show_ticket(x, bytes);
        hosts_add(x, mk_files_join(&a, folder, c->file), &c->deployment,
                  release.stage.tag == rotation_stage_Founding);
        if (c->record.some) {
            MUST(h, rotation_read(shelf, &bytes, mk_files_join(&a, folder, c->record.v), &a,
                                  &h->fault));
            assert_int_not_equal(mk_network_publish(x->network, bytes, NULL), MK_ECONFLICT);
        }
    }
    mk_arena_done(&a);
}

static int hosts_admit(void *arg, struct mk_buf *summary, const struct mk_proposal_header *h,
                       bool by_stranger, struct mk_fault *reterr)
{
    (void)arg, (void)h, (void)by_stranger, (void)reterr;
    mk_buf_put_str(summary, "a rotation");
    return 0;
}

static void *hosts_start(struct mk_env *e, unsigned i, void *arg)
{
    struct hosts *h = arg;
    const struct mk_node_options o = {
        &h->keys[i], .listen = mk_arena_printf(&h->arena, "n%u:7000", i), .vouched = true};
    struct host *x = mk_arena_take(&h->arena, sizeof *x);

    mk_env_vouch(e, &o.key->peer);
    MUST(h, mk_node_open(e, &x->node, &o, &h->fault));
    x->all = h;
    x->network = mk_node_network(x->node);
    hosts_add(x, h->first, NULL, h->n_releases == 0);
    for (unsigned k = 0; k < h->n_releases; k++)
        hosts_take(x, h->releases[k]);
    if (h->take_proposals)
        x->proposals = mk_proposals_open(x->node, &(struct mk_proposals_options){hosts_admit});
    return x;
}

static void hosts_stop(void *state)
{
    struct host *x = state;

    while (x->n_signers > 0)
        mk_issuer_signer_close(x->signers[--x->n_signers]);
    mk_proposals_close(x->proposals);
    mk_node_close(x->node);
}

void hosts_boot(struct hosts *h, const char *first)
{
    static const struct world_program program = {hosts_start, hosts_stop};

    h->first = first;
    for (unsigned i = 0; i < HOSTS; i++)
        world_boot(h->w, i, &program, h);
}

void hosts_shelve(struct hosts *h, struct mk_env *from, const char *path)
{
    struct mk_bytes content;

    if (rotation_read(from, &content, path, &h->arena, NULL) == 0)
        MUST(h, mk_files_write(world_node(h->w, SHELF), path, 0, content, &h->fault));
}

void hosts_deliver(struct hosts *h, struct mk_env *from, const char *folder)
{
    struct rotation_release release;

    MUST(h, rotation_release_read(from, &release, folder, &h->arena, &h->fault));
    hosts_shelve(h, from, mk_files_join(&h->arena, folder, MK_STR(ROTATION_MANIFEST)));
    for (size_t i = 0; i < release.files.n; i++)
        hosts_shelve(h, from, mk_files_join(&h->arena, folder, release.files.v[i].name));
    if (h->n_releases == 0 || h->releases[h->n_releases - 1] != folder)
        h->releases[h->n_releases++] = folder;
    for (unsigned i = 0; i < HOSTS; i++) {
        for (size_t k = 0; k < release.components.n; k++)
            hosts_shelve(h, from,
                         rotation_ticket_path(&h->arena, folder, &h->keys[i].peer,
                                              &release.components.v[k].stable_id));
        hosts_take(world_state(h->w, i), folder);
    }
}
