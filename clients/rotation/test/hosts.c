/* hosts.c - see hosts.h. */
#include "hosts.h"

#include "sim_host.h"

#include <mosaik/text.h>

void hosts_must(const struct hosts *h, int rv, const char *call)
{
    if (rv != 0)
        fail_msg("%s: %s: %s", call, mk_strerror(rv), h->fault.text);
}

static void *hosts_open_network(struct mk_env *e, unsigned node, void *key)
{
    const struct mk_network_options o = {key, .vouched = true};
    struct mk_network *network;

    (void)node;
    mk_env_vouch(e, &o.key->peer);
    assert_int_equal(mk_network_open(e, &network, &o, NULL), 0);
    return network;
}

static void hosts_close_network(void *network)
{
    mk_network_close(network);
}

const struct world_program hosts_client = {hosts_open_network, hosts_close_network};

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
    h->committee = mk_arena_printf(&h->arena, "committee = [%s]\ntrust = 'all'\npublic = 'write'\n",
                                   h->committee);
}

static void *hosts_start(struct mk_env *e, unsigned i, void *arg)
{
    struct hosts *h = arg;
    struct sim_host *x = mk_arena_take(&h->arena, sizeof *x);

    mk_env_vouch(e, &h->keys[i].peer);
    MUST(h, sim_host_open(x, e, &h->keys[i], /* vouched= */ true, &h->fault));
    return x;
}

static void hosts_stop(void *state)
{
    sim_host_close(state);
}

static const char *hosts_list_components(struct hosts *h, const char *path)
{
    struct coa_coalition_file f;
    struct mk_buf list = {0};

    MUST(h, coa_file_open(&f, path, &h->loader.loader, &h->fault));
    if (f.alone != NULL)
        mk_buf_printf(&list, "{ file = '/%s' },", path);
    if (f.config.ticket_issuer != NULL)
        mk_buf_printf(&list, "{ file = '/%s', component = 'ticket_issuer' },", path);
    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        if (coa_module_body(&f.config, kind) != NULL)
            mk_buf_printf(&list, "{ file = '/%s', component = '%s' },", path,
                          coa_module_name(kind));
    }
    for (size_t i = 0; f.alone == NULL && i < f.config.organisms.n; i++) {
        if (f.organisms[i].organism != NULL)
            mk_buf_printf(&list, "{ file = '/%s', coalition = '/%s' },", f.organisms[i].config.p,
                          path);
    }
    coa_coalition_file_done(&f);
    return mk_arena_keep(&h->arena, &list).p;
}

void hosts_boot(struct hosts *h, const char *first)
{
    static const struct world_program program = {hosts_start, hosts_stop};
    const char *components = hosts_list_components(h, first);

    for (unsigned i = 0; i < HOSTS; i++) {
        world_disk_copy(h->w, i, SHELF, NULL);
        MUST(h, sim_host_configure(world_node(h->w, i), i, &h->keys[i], components,
                                   /* founds= */ true, &h->fault));
        world_kill(h->w, i);
        world_boot(h->w, i, &program, h);
    }
}

static void hosts_copy(struct hosts *h, unsigned to, struct mk_env *from, const char *path)
{
    const char *folder = to == SHELF ? NULL : SIM_HOST_DIR "/releases";
    struct mk_bytes content;

    if (rotation_read(from, &content, path, &h->arena, NULL) == 0)
        MUST(h,
             mk_files_write(world_node(h->w, to), mk_files_join(&h->arena, folder, mk_str_of(path)),
                            0, content, &h->fault));
}

void hosts_shelve(struct hosts *h, struct mk_env *from, const char *path)
{
    hosts_copy(h, SHELF, from, path);
}

void hosts_put_log(struct hosts *h, struct mk_env *e, const char *path,
                   const struct mk_peer *operator_, const char *acl)
{
    const char *text =
        mk_arena_printf(&h->arena,
                        "schema_version = 1\nkind = 'organism'\nname = 'log'\noperator = '%s'\n"
                        "acl = [%s]\n%s[[surface]]\nkind = 'stream'\nname = 'lines'\n"
                        "layout = 'u64'\n",
                        MK_HEX(operator_), acl, h->committee);

    MUST(h, mk_files_write(e, path, 0, MK_BYTES(text, strlen(text)), &h->fault));
    hosts_shelve(h, e, path);
}

void hosts_deliver(struct hosts *h, struct mk_env *from, const char *folder)
{
    struct rotation_release release;

    MUST(h, rotation_release_read(from, &release, folder, &h->arena, &h->fault));
    for (unsigned i = 0; i < HOSTS; i++) {
        struct sim_host *x = world_state(h->w, i);

        hosts_copy(h, i, from, mk_files_join(&h->arena, folder, MK_STR(ROTATION_MANIFEST)));
        for (size_t k = 0; k < release.files.n; k++)
            hosts_copy(h, i, from, mk_files_join(&h->arena, folder, release.files.v[k].name));
        for (size_t k = 0; k < release.components.n; k++)
            hosts_copy(h, i, from,
                       rotation_ticket_path(&h->arena, folder, &h->keys[i].peer,
                                            &release.components.v[k].stable_id));
        running_work(&x->run);
    }
}
