/* fleet.c - sites from settings, with their secrets from files (fleet.h). */
#include "bridge/fleet.h"
#include "bridge/os.h"
#include "threshold/threshold.h"

#include <coalition/bind.h>
#include <mosaik/files.h>

#include <stdio.h>
#include <string.h>

#define FLEET_FILE_MAX 65536u

uint64_t bridge_fleet_ms(const struct bridge_fleet *f)
{
    return mk_now(f->loop) / MK_MS;
}

static int fleet_read_secret(struct bridge_fleet *f, const char *path, struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    int rv = mk_files_read(f->loop, &file, path, MK_FILES_SECRET, FLEET_FILE_MAX, reterr);

    if (rv == 0 && file.n != sizeof f->secret)
        rv = mk_fault(reterr, MK_EINVALID, "%s: a secret is 32 raw bytes, and this has %zu", path,
                      file.n);
    if (rv == 0)
        memcpy(&f->secret, file.p, sizeof f->secret);
    mk_buf_wipe(&file);
    return rv;
}

/* A parser's message could quote a secret, so it is never passed on. */
static int fleet_take_login(struct bridge_site *s, const struct mk_buf *file,
                            struct mk_fault *reterr)
{
    const char *wrong = file->n > 0 ? s->backend->login(s, mk_buf_str(file)) : "it is empty";

    s->login_hash = mk_hash(mk_buf_bytes(file));
    if (wrong != NULL)
        return mk_fault(reterr, MK_EINVALID, "%s: %s; it must be %s", s->login_path, wrong,
                        s->backend->login_keys);
    s->token_until_ms = s->closed_until_ms = 0;
    s->trouble.text[0] = '\0';
    return 0;
}

static uint32_t fleet_site_id(const struct bridge_site *s)
{
    static const char *const scopes[] = {"project", "zone", "subscription", "subnet"};
    struct mk_id id =
        mk_derive(&s->stall.provider, s->host != NULL ? s->host->host : mk_str_of(s->endpoint));

    for (size_t i = 0; i < MK_COUNT(scopes); i++)
        id = mk_derive(&id, bridge_account_place(s->account, scopes[i]));
    return mk_read_u32le(&(struct mk_reader){id.b, sizeof id.b}) ^
           (s->host != NULL ? s->host->ssh_port : 0);
}

/* The clouds' tools and ssh keep their files below the home folder. */
static const char *fleet_login_path(struct bridge_fleet *f, const char *folder, struct mk_str path)
{
    const char *home = bridge_home();

    if (home != NULL && mk_str_skip(&path, "~/"))
        folder = home;
    return mk_files_join(&f->arena, folder, path);
}

static void fleet_add(struct bridge_fleet *f, const struct bridge_account *a,
                      const struct bridge_host *h, const char *folder)
{
    struct bridge_site *s = &f->sites[f->n_sites++];
    struct mk_str endpoint = a->endpoint.some ? a->endpoint.v : MK_STR("");
    struct bridge_keys keys;

    while (endpoint.n > 0 && endpoint.p[endpoint.n - 1] == '/')
        endpoint.n--;
    *s = (struct bridge_site){bridge_backend_of(a->kind), &f->settings, a, h, &f->secret};
    s->stall = (struct bridge_stall){h != NULL ? h->region : bridge_account_region(a),
                                     a->tdx || s->backend == &bridge_qemu};
    bridge_keys_of(&keys, &f->secret, &s->stall);
    s->stall.provider = keys.provider;
    s->endpoint = mk_arena_str(&f->arena, endpoint).p;
    s->login_path = fleet_login_path(f, folder, h != NULL ? h->key : a->login.v);
    s->id = fleet_site_id(s);
    mk_hex(s->mark, &keys.provider, COMPUTE_NAME_DIGITS / 2);
    snprintf(s->label, sizeof s->label, "%s-%zu", s->backend->kind, f->n_sites);
    mk_wipe(&keys, sizeof keys);
}

static void fleet_add_all(struct bridge_fleet *f, const char *folder)
{
    const struct bridge_accounts all = f->settings.backend;
    size_t most = all.n + 1;

    for (size_t i = 0; i < all.n; i++)
        most += all.v[i].hosts.n;
    f->sites = mk_arena_take(&f->arena, most * sizeof *f->sites);
    for (size_t i = 0; i < all.n; i++) {
        if (all.v[i].hosts.n == 0)
            fleet_add(f, &all.v[i], NULL, folder);
        for (size_t k = 0; k < all.v[i].hosts.n; k++)
            fleet_add(f, &all.v[i], &all.v[i].hosts.v[k], folder);
    }
}

int bridge_fleet_open(struct bridge_fleet *f, struct mk_env *loop, const struct bridge_settings *s,
                      const char *folder, struct mk_fault *reterr)
{
    int rv;

    *f = (struct bridge_fleet){loop};
    if (!s->secret.some)
        return mk_fault(reterr, MK_EINVALID, "the bridge's settings name no `secret`");
    bridge_forbid_core_files();
    mk_datum_copy(&f->settings, &bridge_settings_type, s, &f->arena);
    rv = fleet_read_secret(f, mk_files_join(&f->arena, folder, s->secret.v), reterr);
    fleet_add_all(f, folder);
    for (size_t i = 0; rv == 0 && i < f->n_sites; i++) {
        struct mk_buf file = {0};

        rv = mk_files_read(loop, &file, f->sites[i].login_path, MK_FILES_SECRET, FLEET_FILE_MAX,
                           reterr);
        if (rv == 0)
            rv = fleet_take_login(&f->sites[i], &file, reterr);
        mk_buf_wipe(&file);
    }
    return rv == 0 ? 0 : MK_EINVALID;
}

/* --- what the content allows ------------------------------------------------------------------ */

int bridge_site_check(const struct bridge_site *site, const struct bridge_content *c,
                      struct mk_fault *reterr)
{
    if (bridge_stall_of(c, &site->stall.provider) == NULL)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: deploy a content whose `stalls` have { region = \"%.*s\", tdx = %s, "
                        "provider = \"%s\" }",
                        site->label, BRIDGE_TEXT(site->stall.region),
                        site->stall.tdx ? "true" : "false", MK_HEX(&site->stall.provider));
    if (bridge_has_backend(c, site->account->kind))
        return 0;
    return mk_fault(reterr, MK_EINVALID, "%s: deploy a content whose `backends` have \"%s\"",
                    site->label, site->backend->kind);
}

int bridge_module_reference(struct mk_reference *ret, const struct bridge_content *c,
                            const struct coa_coalition_file *file, struct mk_arena *a,
                            struct mk_fault *reterr)
{
    struct coa_start of_module = {0};
    struct coa_component module;

    if (file == NULL || coa_module_start(&of_module, &file->config, COA_COMPUTE, a, NULL) != 0 ||
        coa_file_component(&module, file, "compute", a, NULL) != 0)
        return mk_fault(reterr, MK_EINVALID,
                        "a bridge's node needs a `coalition` that ships [compute]");
    if (((const struct coa_compute_content *)of_module.content)->clock.tag != coa_clock_Millis)
        return mk_fault(reterr, MK_EINVALID,
                        "a bridge needs a [compute] with the clock \"millis\"");
    if (!mk_id_eq(&c->module, &module.reference.deployment))
        return mk_fault(reterr, MK_EINVALID,
                        "the bridge's content names another module than the coalition's, which is "
                        "module = \"%s\"",
                        MK_HEX(&module.reference.deployment));
    *ret = module.reference;
    return 0;
}

/* --- logins that change ----------------------------------------------------------------------- */

static void fleet_forget_logins(struct bridge_fleet *f)
{
    for (size_t i = 0; f->logins != NULL && i < f->n_sites; i++)
        mk_buf_wipe(&f->logins[i]);
    mk_free(f->logins);
    f->logins = NULL;
}

static void fleet_read_logins(struct mk_work *w)
{
    struct bridge_fleet *f = mk_container_of(w, struct bridge_fleet, reading);

    /* An unreadable file stays empty, of which fleet_compare_logins() warns. */
    for (size_t i = 0; i < f->n_sites; i++)
        (void)mk_files_read(f->loop, &f->logins[i], f->sites[i].login_path, MK_FILES_SECRET,
                            FLEET_FILE_MAX, NULL);
}

static void fleet_compare_logins(struct mk_work *w)
{
    struct bridge_fleet *f = mk_container_of(w, struct bridge_fleet, reading);

    for (size_t i = 0; i < f->n_sites; i++) {
        const struct mk_id hash = mk_hash(mk_buf_bytes(&f->logins[i]));
        struct bridge_site *s = &f->sites[i];
        bool taken;

        if (mk_id_eq(&hash, &s->login_hash))
            continue;
        taken = fleet_take_login(s, &f->logins[i], NULL) == 0;
        if (f->warn != NULL)
            f->warn(f, s,
                    taken ? "its login has changed"
                          : "its login is missing, malformed or not of mode 0600; the last one "
                            "stays in use");
    }
    fleet_forget_logins(f);
}

void bridge_fleet_reload(struct bridge_fleet *f)
{
    if (f->logins != NULL || f->n_sites == 0)
        return;
    f->logins = mk_alloc(f->n_sites * sizeof *f->logins);
    f->reading = (struct mk_work){fleet_read_logins, fleet_compare_logins};
    mk_work_start(f->loop, &f->reading);
}

void bridge_fleet_done(struct bridge_fleet *f)
{
    mk_work_cancel(&f->reading);
    fleet_forget_logins(f);
    for (size_t i = 0; i < f->n_sites; i++)
        bridge_site_done(&f->sites[i]);
    mk_arena_done(&f->arena);
    mk_wipe(f, sizeof *f);
}
