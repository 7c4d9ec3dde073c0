/* cmd_freeze.c - `coalition freeze`: every id that follows from a coalition file. */
#include "program.h"
#include "target.h"

#include <coalition/bind.h>
#include <coalition/report.h>

#include <dirent.h>
#include <mosaik/deployment.h>

#include <stdio.h>
#include <string.h>

struct freeze_input {
    struct words words; /* FILE */
    bool c, hex, explain;
};

static void freeze_parse(struct freeze_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"c", 'c', NULL, "Print a C header that declares the config", .given = &in->c},
        {"hex", 'x', NULL,
         "Print the serialised config, which every offline command accepts as FILE",
         .given = &in->hex},
        {"explain", 'e', NULL, "Print each id with its preimage", .given = &in->explain},
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (in->words.json + in->c + in->hex + in->explain > 1)
        wrong_usage("--json, --c, --hex and --explain exclude each other");
}

/* --- JSON ------------------------------------------------------------------------- */

static json_t *freeze_json_lattices(const struct coa_lattice_refs *l)
{
    json_t *list = json_array();

    for (size_t i = 0; i < l->n; i++) {
        struct mk_member_id member = mk_member_id_of(&l->v[i].stable_id);

        json_array_append_new(list, json_pack("{s:o, s:o, s:o}", "name", json_text(l->v[i].name),
                                              "stable_id", json_id(&l->v[i].stable_id), "member_id",
                                              json_id(&member)));
    }
    return list;
}

static json_t *freeze_json_organisms(const struct coa_organism_refs *o)
{
    json_t *list = json_array();

    for (size_t i = 0; i < o->n; i++) {
        const struct coa_organism_ref *r = &o->v[i];
        struct mk_id fp = coa_organism_ref_fp(r);
        struct mk_member_id member = mk_member_id_of(&r->stable_id);

        json_array_append_new(
            list, json_pack("{s:o, s:o, s:o, s:o, s:o}", "role", json_text(r->role), "stable_id",
                            json_id(&r->stable_id), "content_hash",
                            r->content_hash.some ? json_id(&r->content_hash.v) : json_null(),
                            "fingerprint", json_id(&fp), "member_id", json_id(&member)));
    }
    return list;
}

static json_t *freeze_json_modules(const struct coa_coalition_config *c,
                                   const struct coa_coalition_ids *ids)
{
    json_t *all = json_object();

    for (unsigned i = 0; i < COA_MODULE_KINDS; i++) {
        enum coa_module_kind kind = (enum coa_module_kind)i;
        const struct coa_module_ids *m = &ids->modules[i];

        if (!m->shipped)
            continue;
        json_object_set_new(all, coa_module_name(kind),
                            json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "instance",
                                      json_text(coa_module_body(c, kind)->instance), "module_fp",
                                      json_id(&m->module_fp), "module_root",
                                      json_id(&m->module_root), "module_id", json_id(&m->module_id),
                                      "content_hash", json_id(&m->content_hash), "committee",
                                      json_id(&m->committee), "surfaces",
                                      json_surfaces(coa_module_surfaces(kind), &m->module_root)));
    }
    return all;
}

static json_t *freeze_json(const struct coa_coalition_file *f, const struct coa_coalition_ids *ids)
{
    const struct coa_coalition_config *c = &f->config;
    struct mk_id anchors = coa_file_anchors_digest(f, ids, NULL);
    struct mk_buf serial = {0};
    json_t *all;

    coa_coalition_encode(c, &serial);
    all = json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "coalition_id", json_id(&ids->coalition_id),
        "anchors_digest", f->serialised ? json_null() : json_id(&anchors), "hex",
        json_hex(serial.p, serial.n), "lattices", freeze_json_lattices(&c->lattices), "organisms",
        freeze_json_organisms(&c->organisms), "modules", freeze_json_modules(c, ids),
        "tickets_root", json_id(&ids->tickets_root), "ticket_issuer_fp",
        c->ticket_issuer != NULL ? json_id(&ids->ticket_issuer_fp) : json_null());
    mk_buf_done(&serial);
    return all;
}

/* --- text --------------------------------------------------------------------------- */

static void freeze_print_id(const char *what, struct mk_str of, const struct mk_id *id)
{
    printf("%-16s %s%s%.*s\n", what, MK_HEX(id), of.n > 0 ? "  " : "", (int)of.n, of.p);
}

static void freeze_print_module(enum coa_module_kind kind, const struct coa_module_ids *m)
{
    struct coa_surfaces surfaces = coa_module_surfaces(kind);

    printf("%s\n", coa_module_name(kind));
    freeze_print_id("  module_fp", MK_STR(""), &m->module_fp);
    freeze_print_id("  module_root", MK_STR(""), &m->module_root);
    freeze_print_id("  module_id", MK_STR(""), &m->module_id);
    freeze_print_id("  content_hash", MK_STR(""), &m->content_hash);
    freeze_print_id("  committee", MK_STR(""), &m->committee);
    for (size_t i = 0; i < surfaces.n; i++) {
        struct mk_id id = coa_surface_id_of(&surfaces.v[i], &m->module_root);

        freeze_print_id("  surface", surfaces.v[i].name, &id);
    }
}

static void freeze_print(const struct coa_coalition_file *f, const struct coa_coalition_ids *ids)
{
    const struct coa_coalition_config *c = &f->config;
    struct mk_id anchors = coa_file_anchors_digest(f, ids, NULL);

    freeze_print_id("coalition_id", c->instance_name, &ids->coalition_id);
    if (!f->serialised)
        freeze_print_id("anchors_digest", MK_STR(""), &anchors);
    for (size_t i = 0; i < c->lattices.n; i++)
        freeze_print_id("lattice", c->lattices.v[i].name, &c->lattices.v[i].stable_id);
    for (size_t i = 0; i < c->organisms.n; i++)
        freeze_print_id("organism", c->organisms.v[i].role, &c->organisms.v[i].stable_id);
    for (unsigned i = 0; i < COA_MODULE_KINDS; i++) {
        if (ids->modules[i].shipped)
            freeze_print_module((enum coa_module_kind)i, &ids->modules[i]);
        else
            printf("%s: not shipped\n", coa_module_name((enum coa_module_kind)i));
    }
    freeze_print_id("tickets_root", MK_STR(""), &ids->tickets_root);
    if (c->ticket_issuer != NULL)
        freeze_print_id("ticket_issuer_fp", c->ticket_issuer->name, &ids->ticket_issuer_fp);
    else
        puts("ticket_issuer: none");
}

/* One block an id: what it is, its preimage in hex, the id. */
static void freeze_print_derived(struct coa_explain *x, const char *what, struct mk_bytes preimage,
                                 const struct mk_id *id)
{
    char *digits = mk_alloc(2 * preimage.n + 1);

    (void)x;
    mk_hex(digits, preimage.p, preimage.n);
    printf("%s\n  H(%s)\n  = %s\n", what, digits, MK_HEX(id));
    mk_free(digits);
}

static void freeze_print_explained(const struct coa_coalition_file *f)
{
    struct coa_explain x = {.derived = freeze_print_derived};
    struct coa_coalition_ids ids;

    coa_coalition_derive(&f->config, &ids, &x);
    if (!f->serialised)
        coa_file_anchors_digest(f, &ids, &x);
}

/* --- first rosters ----------------------------------------------------------------------- */

static int freeze_check_deployment(const char *path, const struct coa_component *v, size_t n,
                                   struct mk_arena *arena)
{
    struct mk_deployment d;
    struct mk_trust signed_;
    struct mk_bytes bytes;

    if (load_kept(arena, path, &bytes, NULL) != 0 ||
        mk_decode(&d, &mk_deployment_type, bytes, arena, NULL) != 0)
        return STATUS_DONE;
    mk_deployment_subject(&d, &signed_);
    for (size_t i = 0; i < n; i++) {
        const struct mk_reference *r = &v[i].reference;
        struct mk_peers stated = r->roster.peers;

        if (!r->has_version0 || !mk_id_eq(&r->deployment, &d.deployment))
            continue;
        if (mk_trust_lowers(&signed_, &r->trust))
            return complain(STATUS_CHECK,
                            "stop: %.*s has less trust than %s states; restore `trust`, `quorum` "
                            "and `trust_since`",
                            (int)r->label.n, r->label.p, path);
        if (stated.n != d.roster.peers.n ||
            memcmp(stated.v, d.roster.peers.v, stated.n * sizeof *stated.v) != 0)
            return complain(STATUS_CHECK,
                            "stop: `committee` of %.*s is not the first roster that %s states. "
                            "Restore it, and put the addresses of later members into `peers`; if "
                            "that committee was never founded, run `coalition deploy` again",
                            (int)r->label.n, r->label.p, path);
    }
    return STATUS_DONE;
}

/* The fingerprint does not show an edited `committee`. Offline, the only record of the first roster
 * is a Deployment that was signed earlier. */
static int freeze_check_rosters(const char *path, const struct coa_coalition_file *f,
                                const struct coa_coalition_ids *ids)
{
    struct mk_arena arena = {0};
    struct coa_component *v;
    size_t n = coa_file_components(f, ids, &v, &arena);
    DIR *folder = opendir(mk_files_beside(&arena, path, MK_STR(".")));
    const struct dirent *e;
    int status = STATUS_DONE;

    while (folder != NULL && status == STATUS_DONE && (e = readdir(folder)) != NULL) {
        const char *suffix = strrchr(e->d_name, '.');

        if (suffix != NULL && strcmp(suffix, ".deployment") == 0)
            status = freeze_check_deployment(mk_files_beside(&arena, path, mk_str_of(e->d_name)), v,
                                             n, &arena);
    }
    if (folder != NULL)
        closedir(folder);
    mk_arena_done(&arena);
    return status;
}

int cmd_freeze(int argc, char **argv)
{
    struct freeze_input in = {0};
    struct coa_coalition_file f;
    struct coa_coalition_ids ids;
    struct mk_buf out = {0};
    int status;

    freeze_parse(&in, argc, argv);
    in.words.v[0] = target_file(in.words.v[0]);
    status = load_coalition(&f, in.words.v[0]);
    if (status != 0)
        return status;
    coa_coalition_derive(&f.config, &ids, NULL);
    if (in.words.json) {
        print_json_warned(freeze_json(&f, &ids));
    } else if (in.c) {
        coa_print_header(&out, &f.config);
        fwrite(out.p, 1, out.n, stdout);
    } else if (in.hex) {
        coa_coalition_encode(&f.config, &out);
        print_hex(mk_buf_bytes(&out));
    } else if (in.explain) {
        freeze_print_explained(&f);
    } else {
        freeze_print(&f, &ids);
    }
    if (!f.serialised)
        status = freeze_check_rosters(in.words.v[0], &f, &ids);
    coa_coalition_file_done(&f);
    mk_buf_done(&out);
    return status;
}
