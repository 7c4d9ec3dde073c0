/* handshake_make.c - from a file to the finished texts of its handshake. */
#include "coalition/handshake.h"
#include "coalition/published.h"

#include <internal/pin.h>
#include <coalition/bind.h>
#include <coalition/service.h>
#include <internal/contacts.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

#define FILE_NAME_BYTES (MK_NAME_MAX + 18)

/* A file name out of a name. An ASCII character that is no letter, digit, dot, dash or underscore
 * becomes a dash, as does a dot in front; then a hash of the name follows, to keep names apart. */
static void handshake_file_name(char out[FILE_NAME_BYTES], const char *name)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    struct mk_id hash = mk_hash(MK_BYTES(name, strlen(name)));

    snprintf(out, MK_NAME_MAX + 1, "%s", name);
    for (char *c = out; *c != '\0'; c++) {
        if (((unsigned char)*c < 0x80 && strchr(plain, *c) == NULL) || (c == out && *c == '.'))
            *c = '-';
    }
    if (strcmp(out, name) != 0)
        snprintf(out + strlen(out), FILE_NAME_BYTES - MK_NAME_MAX, "-%.16s", MK_HEX(&hash));
}

/* The facts are taken. */
static void handshake_render(struct coa_handshake *ret, struct handshake *h)
{
    char name[FILE_NAME_BYTES], link[FILE_NAME_BYTES + sizeof ".json"];
    size_t n = json_array_size(h->missing);
    struct mk_str *missing = mk_arena_take(&ret->arena, (n + 1) * sizeof *missing);
    struct mk_buf page = {0}, json = {0};

    handshake_file_name(name, json_string_value(json_object_get(h->facts, "name")));
    snprintf(link, sizeof link, "%s.json", name);
    coa_handshake_page(&page, h, link);
    json_object_set_new(h->facts, "missing", h->missing);
    json_object_set_new(h->facts, "files", h->files);
    if (h->ancestry != NULL)
        json_object_set_new(h->facts, "ancestry", h->ancestry);
    mk_json_dump(&json, h->facts, JSON_INDENT(2));
    mk_buf_put_u8(&json, '\n');
    for (size_t i = 0; i < n; i++)
        missing[i] =
            mk_arena_str(&ret->arena, mk_str_of(json_string_value(json_array_get(h->missing, i))));
    ret->name = mk_arena_str(&ret->arena, mk_str_of(name));
    ret->page = mk_arena_keep(&ret->arena, &page);
    ret->json = mk_arena_keep(&ret->arena, &json);
    ret->missing = missing;
    ret->n_missing = n;
    json_decref(h->facts);
}

/* Serves a handshake that has not been written yet as the file `path`. */
struct handshake_draft {
    struct coa_service_loader base;
    const struct handshake *h;
    const char *path;
};

static int handshake_load_draft(struct coa_loader *l, const char *path, struct mk_buf *ret,
                                struct mk_fault *reterr)
{
    const struct handshake_draft *d = mk_container_of(l, struct handshake_draft, base.loader);
    json_t *facts;

    if (strcmp(path, d->path) != 0)
        return mk_fault(reterr, MK_ENOTFOUND, "the handshake does not carry %s", path);
    facts = json_copy(d->h->facts);
    json_object_set(facts, "files", d->h->files);
    mk_json_write(ret, facts);
    return 0;
}

static void handshake_add_pin(struct coa_handshake *io, struct handshake *h)
{
    struct coa_pins pins;

    if (h->opened == NULL || !coa_file_pins(h->opened, &pins))
        return;
    json_object_set_new(h->facts, "pin", json_id(&pins.full));
    io->pin = (struct mk_opt_id){true, pins.full};
}

static int handshake_finish(struct coa_handshake *ret, struct handshake *h, struct coa_warnings w,
                            const char *path, struct coa_loader *loader, struct mk_fault *reterr)
{
    struct handshake_draft draft = {COA_SERVICE_LOADER(handshake_load_draft, h->services), h, path};
    struct mk_arena arena = {0};
    struct mk_str *copies;
    struct coa_coalition_file opened;
    struct mk_fault ignored;
    int rv;

    h->files = json_array();
    rv = coa_published_gather(h->files, path, loader, reterr);
    if (rv != 0) {
        json_decref(h->files);
        json_decref(h->ancestry);
        json_decref(h->missing);
        json_decref(h->facts);
        return rv;
    }
    copies = mk_arena_take(&arena, (w.n + 1) * sizeof *copies);
    for (size_t i = 0; i < w.n; i++)
        copies[i] = mk_arena_str(&arena, w.v[i]);
    w.v = copies;
    if (w.is_unpinned != NULL)
        w.is_unpinned = mk_arena_copy(&arena, w.is_unpinned, w.n * sizeof *w.is_unpinned);
    *ret = (struct coa_handshake){.warnings = w, .arena = arena};
    /* Publishing adds the calls to the files, so the pin must come from what a client reads. */
    h->opened = coa_file_open(&opened, path, &draft.base.loader, &ignored) == 0 ? &opened : NULL;
    handshake_add_pin(ret, h);
    handshake_render(ret, h);
    h->opened = NULL;
    coa_coalition_file_done(&opened);
    return 0;
}

static struct coa_contacts handshake_lattice_contacts(const struct coa_lattice_file *f,
                                                      struct mk_arena *a)
{
    struct coa_contacts all = {0};

    for (unsigned i = 0; i < COA_LATTICE_ORGANISMS; i++)
        all = coa_contacts_merge(all, f->organisms[i]->notes.committee, a);
    return all;
}

/* f may be NULL. One that was read from a handshake passes that one's ancestry on. */
static void handshake_add_ancestry(struct handshake *h, const struct coa_organism_file *f)
{
    struct coa_organism_ids ids;
    struct mk_bytes pc;

    if (f == NULL)
        return;
    coa_organism_file_ids(f, &ids);
    pc = f->notes.ancestry;
    for (size_t i = 0; i < h->n_present; i++) {
        if (mk_id_eq(&h->present[i].stable_id, &ids.stable_id) && h->present[i].ancestry.n > 0)
            pc = h->present[i].ancestry;
    }
    if (pc.n == 0)
        return;
    if (h->ancestry == NULL)
        h->ancestry = json_object();
    json_object_set_new(h->ancestry, MK_HEX(&ids.organism_id), json_hex(pc.p, pc.n));
}

static int handshake_parse(struct coa_handshake *ret, struct handshake h, const char *path,
                           struct mk_bytes bytes, struct coa_loader *loader, struct mk_arena *a,
                           struct mk_fault *reterr)
{
    struct coa_coalition_file coalition;
    struct coa_organism_file organism;
    struct coa_lattice_file lattice;
    enum coa_file_kind kind;
    int rv = coa_file_kind(&kind, path, bytes, reterr);

    if (rv != 0)
        return rv;
    if (loader->load == coa_service_load)
        h.services = mk_container_of(loader, struct coa_service_loader, loader)->services;
    switch (kind) {
    case COA_FILE_COALITION:
        rv = coa_coalition_file_parse(&coalition, path, bytes, loader, reterr);
        if (rv != 0)
            return rv;
        h.contacts = coa_file_contacts(&coalition, a);
        coa_handshake_coalition(&h, &coalition);
        for (size_t i = 0; coalition.organisms != NULL && i < coalition.config.organisms.n; i++)
            handshake_add_ancestry(&h, coalition.organisms[i].organism);
        rv = handshake_finish(ret, &h, coalition.warnings, path, loader, reterr);
        coa_coalition_file_done(&coalition);
        break;
    case COA_FILE_ORGANISM:
        rv = coa_organism_file_read(&organism, path, bytes, loader, reterr);
        if (rv != 0)
            return rv;
        h.contacts = coa_contacts_merge(organism.peers, organism.notes.committee, a);
        coa_handshake_organism(&h, &organism);
        handshake_add_ancestry(&h, &organism);
        rv = handshake_finish(ret, &h, organism.warnings, path, loader, reterr);
        coa_organism_file_done(&organism);
        break;
    case COA_FILE_LATTICE:
        rv = coa_lattice_file_parse(&lattice, path, bytes, loader, reterr);
        if (rv != 0)
            return rv;
        h.contacts = handshake_lattice_contacts(&lattice, a);
        coa_handshake_lattice(&h, &lattice);
        rv = handshake_finish(ret, &h, lattice.warnings, path, loader, reterr);
        coa_lattice_file_done(&lattice);
        break;
    }
    return rv;
}

int coa_handshake_make_present(struct coa_handshake *ret, const char *path,
                               struct coa_loader *loader, const struct coa_present_hosts *v,
                               size_t n, struct mk_fault *reterr)
{
    const struct handshake h = {.present = v, .n_present = n};
    struct mk_arena arena = {0};
    struct mk_buf bytes = {0};
    int rv = loader->load(loader, path, &bytes, reterr);

    if (rv == 0)
        rv = handshake_parse(ret, h, path, mk_buf_bytes(&bytes), loader, &arena, reterr);
    mk_buf_done(&bytes);
    mk_arena_done(&arena);
    return rv;
}

int coa_handshake_make(struct coa_handshake *ret, const char *path, struct coa_loader *loader,
                       struct mk_fault *reterr)
{
    return coa_handshake_make_present(ret, path, loader, NULL, 0, reterr);
}

static bool handshake_agree_on(const json_t *a, const json_t *b, const char *key)
{
    return json_equal(json_object_get(a, key), json_object_get(b, key));
}

bool coa_handshake_supersedes(const struct coa_handshake *h, struct mk_bytes old)
{
    json_t *ours = json_loadb(h->json.p, h->json.n, 0, NULL);
    json_t *there = json_loadb((const char *)old.p, old.n, 0, NULL);
    const char *kind = json_string_value(json_object_get(ours, "kind"));
    const bool does = kind != NULL && handshake_agree_on(ours, there, "format") &&
                      (strcmp(kind, "coalition") == 0 || (handshake_agree_on(ours, there, "kind") &&
                                                          handshake_agree_on(ours, there, "name")));

    json_decref(ours);
    json_decref(there);
    return does;
}

void coa_handshake_done(struct coa_handshake *h)
{
    mk_arena_done(&h->arena);
    *h = (struct coa_handshake){0};
}
