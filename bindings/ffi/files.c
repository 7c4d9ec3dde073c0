/* files.c - what other languages do with a file: bind through it, and judge proofs by it (ffi.h).
 */
#include "ffi/private.h"
#include "known_services.h"

#include "atlas/earlier.h"
#include "organism/provenance.h"

#include <coalition/signers.h>
#include <coalition/members.h>
#include <coalition/report.h>
#include <coalition/service.h>
#include <internal/calls.h>
#include <internal/cleanup.h>
#include <internal/growth.h>
#include <mosaik/health.h>
#include <mosaik/proof.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static int files_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                      struct mk_fault *reterr)
{
    FILE *f = fopen(path, "rb");       /* tidy: ok, a file of the program's, not of a node's disk */
    size_t room = COA_FILE_MAX + 1, n; /* one more, so that the parser sees what is too large */
    bool failed = f == NULL;

    (void)l;
    if (f != NULL) {
        n = fread(mk_buf_grow(ret, room), 1, room, f);
        ret->n -= room - n;
        failed = ferror(f) != 0;
        fclose(f);
    }
    if (failed && strstr(path, "://") != NULL)
        return mk_fault(reterr, MK_ENOTFOUND,
                        "%s: cannot be read; download the handshake, and give its path", path);
    return failed ? mk_fault(reterr, MK_ENOTFOUND, "%s: cannot be read", path) : 0;
}

static struct coa_loader *files_disk(void)
{
    static _Thread_local struct coa_service_loader disk = COA_SERVICE_LOADER(files_load, NULL);

    disk.services = coa_known_services();
    return &disk.loader;
}

int mkf_file_id(const char *path, char hex[MK_ID_HEX], char *err)
{
    struct coa_coalition_file f;
    struct mk_id id;
    int rv = coa_file_open(&f, path, files_disk(), mkf_fault(err));

    if (rv != 0)
        return rv;
    id = coa_file_fingerprint(&f);
    mk_id_hex(&id, hex);
    coa_coalition_file_done(&f);
    return 0;
}

int mkf_layout_check(const char *layout, char *err)
{
    const struct mk_type *key = NULL;
    struct mk_arena arena = {0};
    int rv = mk_type_of_grown_layout(&key, NULL, mk_str_of(layout), &arena, mkf_fault(err));

    if (rv == 0 && key != NULL)
        rv = mk_fault(mkf_fault(err), MK_EMALFORMED, "these are two types; name one");
    mk_arena_done(&arena);
    return rv;
}

/* --- binding ------------------------------------------------------------------------------ */

int mkf_file_open(struct coa_coalition_file *ret, const char *path, const char *expect, char *err)
{
    struct mk_id pin;

    MK_TRY(coa_file_open(ret, path, files_disk(), mkf_fault(err)));
    if (expect == NULL)
        return 0;
    MK_TRY(mkf_parse_id(&pin, "the expected pin", expect, err));
    return coa_file_expect(ret, mk_str_of(MK_HEX(&pin)), path, mkf_fault(err));
}

#define FILES_FETCH_MS 5000u

/** A member that is down leaves f as it is: its bond says so later. */
static void files_fetch(struct mkf_agent *a, struct coa_coalition_file *f, const char *component)
{
    for (size_t i = 0; i < f->peers.n; i++)
        mk_network_hint(a->net, f->peers.v[i].address, NULL);
    for (unsigned kind = 0; kind < COA_MODULE_KINDS && f->peers.n == 0; kind++) {
        for (size_t i = 0; i < f->modules[kind].committee.n; i++)
            mk_network_hint(a->net, f->modules[kind].committee.v[i].address, NULL);
    }
    coa_file_fetch(f, component,
                   &(struct coa_fetch){a->loop, a->net, coa_known_services(), FILES_FETCH_MS},
                   NULL);
}

/** Lines like those of surfaces: "revised|observed|LAYOUT", and "member|STABLE ID|NAME". */
static void files_put_catalogue(struct mk_buf *out, const struct coa_coalition_file *f,
                                struct mk_arena *arena)
{
    struct coa_named *v;

    mk_buf_put_str(out, "revised|observed|[20]u8>");
    mk_layout(out, &atlas_observed_type);
    mk_buf_put_str(out, "\nrevised|earlier|[20]u8>");
    mk_layout(out, &atlas_earlier_type);
    mk_buf_put_u8(out, '\n');
    coa_file_names(f, &v, arena);
    for (size_t i = 0; i < f->config.lattices.n + f->config.organisms.n; i++)
        mk_buf_printf(out, "member|%s|%.*s\n", MK_HEX(&v[i].stable_id), (int)v[i].name.n,
                      v[i].name.p);
}

static int files_pin(struct mk_reference *io, const struct mk_id *pin, struct mk_fault *fault)
{
    if (io->content_hash.some && !mk_id_eq(&io->content_hash.v, pin))
        return mk_fault(fault, MK_EREFUSED, "%.*s: the file pins another content, %s",
                        (int)io->label.n, io->label.p, MK_HEX(&io->content_hash.v));
    io->content_hash = (struct mk_opt_id){true, *pin};
    return 0;
}

void mkf_put_calls(struct mk_buf *out, const struct coa_component *c, struct mk_arena *arena)
{
    mk_json_write(out, coa_calls_json(c->is_module
                                          ? coa_module_calls(coa_known_services(), c->kind, arena)
                                          : coa_organism_calls(c->organism, arena)));
}

static int files_bind(struct mkf_agent *a, struct mk_bond **ret, struct coa_coalition_file *f,
                      const char *component, const struct mk_id *pin, const char *expect,
                      struct mk_fault *fault)
{
    struct mk_arena arena = {0};
    struct coa_coalition_ids ids;
    struct coa_component c;
    const bool believes_issuers = coa_file_pins_issuers(f, expect); /* before a fetch changes f */
    int rv;

    coa_coalition_derive(&f->config, &ids, NULL);
    files_fetch(a, f, component);
    rv = believes_issuers ? coa_know_issuers(f, &ids, mk_network_issuers(a->net), fault) : 0;
    if (rv == 0)
        rv = coa_file_component(&c, f, component, &arena, fault);
    if (rv == 0 && pin != NULL)
        rv = files_pin(&c.reference, pin, fault);
    if (rv == 0)
        rv = mk_bond_open(a->net, ret, &c.reference, fault);
    mk_buf_clear(&a->lent);
    for (size_t i = 0; rv == 0 && i < c.surfaces.n; i++) {
        const struct coa_surface *s = &c.surfaces.v[i];

        mk_buf_printf(&a->lent, "%.*s|%.*s|%.*s\n", (int)s->kind.n, s->kind.p, (int)s->name.n,
                      s->name.p, (int)s->layout.n, s->layout.p);
    }
    if (rv == 0 && c.is_module && c.kind == COA_ATLAS)
        files_put_catalogue(&a->lent, f, &arena);
    a->bound_has_code = rv == 0 && organism_is_coded(c.organism);
    mk_buf_clear(&a->grown);
    if (rv == 0)
        mkf_put_grown(&a->grown, c.surfaces);
    mk_buf_clear(&a->calls);
    if (rv == 0)
        mkf_put_calls(&a->calls, &c, &arena);
    mk_arena_done(&arena);
    return rv;
}

/* A pin covers a committee only beside its config. With a config that is fetched
 * later, whoever wrote the file could choose the keys. */
static int files_check_covered(const struct coa_coalition_file *f, const char *component, char *err)
{
    struct mk_arena arena = {0};
    struct coa_component c;
    int rv = coa_file_component(&c, f, component, &arena, mkf_fault(err));

    if (rv == 0 && !c.reference.has_version0 &&
        (c.reference.n_addresses > 0 || !c.reference.operator_.some))
        rv = mk_fault(mkf_fault(err), MK_EIDENTITY,
                      "the expected pin does not cover the committee of %.*s; bind it through "
                      "its own handshake",
                      (int)c.reference.label.n, c.reference.label.p);
    mk_arena_done(&arena);
    return rv;
}

int mkf_bind_file(struct mkf_agent *a, struct mk_bond **ret, const char *path,
                  const char *component, const char *expect, char *err)
{
    return mkf_bind_pinned(a, ret, path, component, expect, NULL, err);
}

int mkf_bind_pinned(struct mkf_agent *a, struct mk_bond **ret, const char *path,
                    const char *component, const char *expect, const struct mk_id *pin, char *err)
{
    struct coa_coalition_file f;
    int rv = mkf_file_open(&f, path, expect, err);

    if (rv == 0 && expect != NULL)
        rv = files_check_covered(&f, component, err);
    if (rv == 0)
        rv = coa_file_locate(&f, path, files_disk(), mkf_fault(err));
    if (rv == 0)
        rv = files_bind(a, ret, &f, component, pin, expect, mkf_fault(err));
    coa_coalition_file_done(&f);
    return rv;
}

void mkf_bound_surfaces(const struct mkf_agent *a, struct mkf_bytes *ret)
{
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
}

void mkf_bound_calls(const struct mkf_agent *a, struct mkf_bytes *ret)
{
    *ret = mkf_bytes(mk_buf_bytes(&a->calls));
}

/* --- proofs ------------------------------------------------------------------------------- */

int mkf_prove(struct mkf_agent *a, struct mk_bond *b, const struct mkf_surface *s,
              const uint8_t *key, size_t n, uint64_t max_age_ms, uint32_t timeout_ms,
              struct mkf_bytes *ret, char *err)
{
    struct mk_buf proof = {0};
    int rv = mk_collection_prove_wait(b, mkf_spec(s), MK_BYTES(key, n), max_age_ms, timeout_ms,
                                      &proof, mkf_fault(err));

    if (rv == 0)
        mkf_lend(a, mk_buf_bytes(&proof), ret);
    mk_buf_done(&proof);
    return rv;
}

int mkf_open_file(struct coa_coalition_file *ret, const char *path, char *err)
{
    return coa_file_open(ret, path, files_disk(), mkf_fault(err));
}

void mkf_put_field(struct mk_buf *out, const char *name, const struct mk_type *t, const void *value)
{
    mk_buf_printf(out, ",\"%s\":", name);
    mk_print_json(out, t, value);
}

static struct mkf_bytes files_proven(const struct mk_proven *p)
{
    struct mk_str name = mk_str_of(p->surface.name);
    struct mk_buf out = {0};

    mk_buf_printf(&out,
                  "{\"kind\":\"%s\",\"priority\":%" PRIu64 ",\"version\":%" PRIu64
                  ",\"time_ms\":%" PRIu64 ",\"epoch\":%" PRIu64,
                  mk_surface_kind_name(p->surface.kind), p->priority, p->version, p->time_ms,
                  p->epoch);
    mkf_put_field(&out, "stable_id", &mk_id_type, &p->stable_id);
    mkf_put_field(&out, "deployment", &mk_id_type, &p->deployment);
    mkf_put_field(&out, "surface", &mk_text_type, &name);
    mkf_put_field(&out, "layout", &mk_text_type, &p->layout);
    mkf_put_field(&out, "key", &mk_blob_type, &p->key);
    mkf_put_field(&out, "present", &mk_bool_type, &p->present);
    mkf_put_field(&out, "value", &mk_blob_type, &p->value);
    mk_buf_put_u8(&out, '}');
    return mkf_bytes(mk_buf_bytes(&out));
}

int mkf_proof_check(const uint8_t *proof, size_t n, const char *path, const char *component,
                    uint64_t max_age_ms, uint64_t now_ms, struct mkf_bytes *ret, char *err)
{
    struct mk_proof_rules rules = {.max_age_ms = max_age_ms, .now_ms = now_ms};
    struct mk_arena arena = {0};
    struct coa_coalition_file f;
    struct mk_proven proven;
    int rv = coa_file_open(&f, path, files_disk(), mkf_fault(err));

    if (rv == 0)
        rv = coa_proof_check(&proven, MK_BYTES(proof, n), &f, component, &rules, &arena,
                             mkf_fault(err));
    if (rv == 0)
        rv = coa_proof_check_signers(NULL, MK_BYTES(proof, n), &f, mkf_fault(err));
    if (rv == 0)
        *ret = files_proven(&proven);
    coa_coalition_file_done(&f);
    mk_arena_done(&arena);
    return rv;
}

/* --- reports ------------------------------------------------------------------------------ */

static int files_read_coalition(struct coa_coalition_file *ret, const char *path, char *err)
{
    int rv = coa_file_open(ret, path, files_disk(), mkf_fault(err));

    if (rv == 0 && ret->alone != NULL)
        rv = mk_fault(mkf_fault(err), MK_EINVALID, "%s is an organism file; give a coalition file",
                      path);
    return rv;
}

int mkf_file_diff(const char *before, const char *after, struct mkf_bytes *ret, char *err)
{
    struct coa_coalition_file a = {0}, b = {0};
    struct mk_buf out = {0};
    int rv = files_read_coalition(&a, before, err);

    if (rv == 0)
        rv = files_read_coalition(&b, after, err);
    if (rv == 0) {
        coa_file_diff(&out, &a, &b);
        *ret = mkf_bytes(mk_buf_bytes(&out));
    }
    coa_coalition_file_done(&a);
    coa_coalition_file_done(&b);
    return rv;
}

int mkf_file_header(const char *path, struct mkf_bytes *ret, char *err)
{
    struct coa_coalition_file f;
    struct mk_buf out = {0};
    int rv = files_read_coalition(&f, path, err);

    if (rv == 0) {
        coa_print_header(&out, &f.config);
        *ret = mkf_bytes(mk_buf_bytes(&out));
    }
    coa_coalition_file_done(&f);
    return rv;
}

int mkf_file_handshake(const char *path, struct mkf_bytes *ret, char *err)
{
    struct coa_handshake h;
    struct mk_buf out = {0};
    int rv = coa_handshake_make(&h, path, files_disk(), mkf_fault(err));

    if (rv != 0)
        return rv;
    mk_buf_printf(&out, "{\"facts\":%s", h.json.p);
    mkf_put_field(&out, "name", &mk_text_type, &h.name);
    mkf_put_field(&out, "page", &mk_text_type, &h.page);
    mk_buf_put_u8(&out, '}');
    *ret = mkf_bytes(mk_buf_bytes(&out));
    coa_handshake_done(&h);
    return 0;
}

static struct mkf_bytes files_survey(struct mkf_agent *a, const struct mk_reference *r,
                                     uint32_t timeout_ms)
{
    struct mk_survey *survey = mk_survey_new(a->net);
    struct mk_health health;

    mk_survey_add(survey, r);
    mk_survey_ask(survey, timeout_ms);
    mk_survey_health(survey, &health, 0, r, /* any_deployment= */ !r->has_version0);
    mk_survey_free(survey);
    mk_buf_clear(&a->lent);
    mk_health_json(&a->lent, &health);
    return mkf_bytes(mk_buf_bytes(&a->lent));
}

int mkf_file_health(struct mkf_agent *a, const char *path, const char *component,
                    uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct coa_coalition_file f;
    struct coa_component c;
    int rv = coa_file_open(&f, path, files_disk(), mkf_fault(err));

    if (rv == 0)
        rv = coa_file_locate(&f, path, files_disk(), mkf_fault(err));
    if (rv == 0) {
        files_fetch(a, &f, component);
        rv = coa_file_component(&c, &f, component, &f.arena, mkf_fault(err));
    }
    if (rv == 0)
        *ret = files_survey(a, &c.reference, timeout_ms);
    coa_coalition_file_done(&f);
    return rv;
}

void mkf_free(void *given)
{
    mk_free(given);
}
