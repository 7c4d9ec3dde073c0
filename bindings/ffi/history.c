/* history.c - a journal's reader, whose pages have one change for each key (ffi.h). */
#include "ffi/private.h"
#include "known_services.h"

#include <coalition/bind.h>
#include <coalition/service.h>
#include <internal/folders.h>
#include <internal/history.h>
#include <internal/outcome.h>
#include <mosaik/text.h>

#include <string.h>

#define HISTORY_RECORDS_MAX 1000u /* of a page */

struct mkf_history {
    struct mk_bond *bond; /* NULL: it reads a copy, with the next three */
    struct mk_env *folder;
    struct mkf_file *file;
    struct coa_component component;
    struct coa_history_view view;
    struct mk_bytes key;
    struct mk_journal_reader *reader;
    struct mk_journal_reading reading;
    mkf_done *done;
    void *arg;
    struct mk_buf lent;
    struct mk_arena arena;
};

/* --- opening ---------------------------------------------------------------------------------- */

/* What is no surface, such as a line about an Atlas's member, is skipped. */
static void history_set_surfaces(struct mkf_history *h, const struct coa_surface *v, size_t n)
{
    struct mk_surface_spec *specs = mk_arena_take(&h->arena, (n + 1) * sizeof *specs);

    for (size_t i = 0; i < n; i++)
        h->view.n_surfaces +=
            coa_surface_spec(&specs[h->view.n_surfaces], &v[i], &h->arena, NULL) == 0;
    h->view.surfaces = specs;
}

struct mkf_history *mkf_history_new(struct mk_bond *b, const char *surfaces, const char *calls)
{
    struct mkf_history *h = mk_alloc(sizeof *h);
    json_t *list = calls != NULL ? json_loads(calls, 0, NULL) : NULL;
    struct mk_str lines = mk_arena_str(&h->arena, mk_str_of(surfaces));
    struct mk_buf declared = {0};
    struct mk_bond_status status;

    while (lines.n > 0) {
        struct coa_surface s = {.layout = mk_str_cut(&lines, '\n')};

        s.kind = mk_str_cut(&s.layout, '|');
        s.name = mk_str_cut(&s.layout, '|');
        mk_buf_put(&declared, &s, sizeof s);
    }
    history_set_surfaces(h, (const void *)declared.p, declared.n / sizeof(struct coa_surface));
    mk_bond_status(b, &status);
    h->bond = b;
    h->view.stable_id = status.stable_id;
    h->view.calls = coa_calls_parse(list, &h->arena);
    json_decref(list);
    mk_buf_done(&declared);
    return h;
}

/* A loop would create its directory, so that is looked for first. */
static int history_open_folder(struct mkf_history *h, const char *folder, struct mk_fault *reterr)
{
    static const char *const places[] = {".", ".."};

    for (size_t i = 0; i < MK_COUNT(places); i++) {
        const char *dir = mk_arena_printf(&h->arena, "%s/%s", folder, places[i]);

        if (mk_files_has(mk_files_env(), mk_arena_printf(&h->arena, "%s/journal/.", dir)))
            return mk_loop_open(&h->folder, dir, reterr);
    }
    return mk_fault(reterr, MK_ENOTFOUND,
                    "%s: give a folder that contains a copy of a node's `journal`", folder);
}

int mkf_history_new_folder(struct mkf_history **ret, const char *folder, const char *trust,
                           const char *expect, const char *component, char *err)
{
    struct mkf_history *h = mk_alloc(sizeof *h);
    const struct coa_component *c = &h->component;
    int rv = mkf_file_new_pinned(&h->file, trust, expect, err);

    if (rv == 0)
        rv = coa_file_component(&h->component, mkf_parsed(h->file), component, &h->arena,
                                mkf_fault(err));
    if (rv == 0)
        rv = history_open_folder(h, folder, mkf_fault(err));
    if (rv != 0) {
        mkf_history_close(h);
        return rv;
    }
    history_set_surfaces(h, c->surfaces.v, c->surfaces.n);
    h->view.stable_id = c->reference.stable_id;
    h->view.calls = c->is_module ? coa_module_calls(coa_known_services(), c->kind, &h->arena)
                                 : coa_organism_calls(c->organism, &h->arena);
    *ret = h;
    return 0;
}

void mkf_history_describe(struct mkf_history *h, struct mkf_bytes *ret)
{
    const struct coa_surfaces all = h->component.surfaces;
    struct mk_buf calls = {0};

    mk_json_write(&calls, coa_calls_json(h->view.calls));
    mk_buf_clear(&h->lent);
    mkf_put_sized(&h->lent, mk_buf_bytes(&calls));
    mk_put_varint(&h->lent, all.n);
    for (size_t i = 0; i < all.n; i++) {
        mkf_put_sized(&h->lent, mk_str_bytes(all.v[i].kind));
        mkf_put_sized(&h->lent, mk_str_bytes(all.v[i].name));
        mkf_put_sized(&h->lent,
                      mk_str_bytes(all.v[i].grown.n > 0 ? all.v[i].grown : all.v[i].layout));
    }
    mk_buf_done(&calls);
    *ret = mkf_bytes(mk_buf_bytes(&h->lent));
}

int mkf_history_select(struct mkf_history *h, const char *after, const char *surface,
                       const uint8_t *key, size_t n, bool complete, char *err)
{
    struct mk_journal_request request = {.after = after,
                                         .complete = complete,
                                         .surfaces = h->view.surfaces,
                                         .n_surfaces = h->view.n_surfaces};

    if (h->reader != NULL)
        return mk_fault(mkf_fault(err), MK_EEXISTS, "this history has begun; open another");
    for (size_t i = 0; surface != NULL && i < h->view.n_surfaces; i++) {
        if (strcmp(h->view.surfaces[i].name, surface) == 0)
            request.surface = &h->view.surfaces[i];
    }
    if (surface != NULL && request.surface == NULL)
        return mk_fault(mkf_fault(err), MK_ENOTFOUND, "no surface \"%.128s\" is declared", surface);
    h->key = mk_arena_bytes(&h->arena, MK_BYTES(key, n));
    request.key = h->view.key = key != NULL ? &h->key : NULL;
    return h->bond != NULL ? mk_journal_open(h->bond, &h->reader, &request, mkf_fault(err))
                           : mk_journal_open_folder(h->folder, &h->reader, &h->component.reference,
                                                    &request, mkf_fault(err));
}

void mkf_history_close(struct mkf_history *h)
{
    mk_journal_close(h->reader);
    mk_loop_free(h->folder);
    if (h->file != NULL)
        mkf_file_free(h->file);
    mk_buf_done(&h->lent);
    mk_arena_done(&h->arena);
    mk_free(h);
}

/* --- pages ------------------------------------------------------------------------------------ */

static void history_put_text(struct mk_buf *out, const char *text)
{
    mkf_put_sized(out, mk_str_bytes(mk_str_of(text != NULL ? text : "")));
}

static void history_put_command(struct mk_buf *out, const struct mk_journal_record *r,
                                const struct coa_history_entry *e)
{
    struct mk_fault refusal = {{0}};
    const int status = mk_outcome_fault(&r->outcome, &refusal);

    mk_buf_put_u8(out, r->origin == MK_JOURNAL_CERTIFIED);
    mk_buf_put_u8(out, r->is_repeat);
    mk_buf_put_u8(out, e->is_runtime);
    mk_encode(out, &mk_peer_type, &r->sender);
    mk_put_varint(out, r->session);
    mk_put_varint(out, r->number);
    mkf_put_sized(out, r->command);
    history_put_text(out, e->command);
    mkf_put_sized(out, e->encoded_arguments);
    mkf_put_reply(out, status, r->outcome.answer, &refusal);
}

static void history_put_record(struct mk_buf *out, const struct coa_history_view *v,
                               const struct mk_journal_record *r)
{
    struct mk_arena a = {0};
    const struct coa_history_entry e = coa_history_decode(v, r, &a);

    history_put_text(out, r->cursor);
    mk_put_varint(out, r->time_ms);
    mk_put_varint(out, r->applied_ms);
    mk_encode(out, &mk_id_type, &r->deployment);
    mk_buf_put_u8(out, r->origin != MK_JOURNAL_NO_COMMAND);
    if (r->origin != MK_JOURNAL_NO_COMMAND)
        history_put_command(out, r, &e);
    mk_put_varint(out, e.n_changes);
    for (size_t i = 0; i < e.n_changes; i++) {
        const struct coa_history_change *c = &e.changes[i];

        history_put_text(out, c->op);
        history_put_text(out, c->surface);
        mk_put_varint(out, c->version);
        mk_buf_put_u8(out, c->is_attributed);
        mkf_put_sized(out, c->encoded_key);
        mkf_put_sized(out, c->encoded_value);
    }
    mk_arena_done(&a);
}

static void history_put_page(struct mk_buf *out, const struct mkf_history *h,
                             const struct mk_journal_page *p)
{
    const struct mk_fault *warning = mk_journal_warning(h->reader);

    mk_put_varint(out, p->missing);
    mk_put_varint(out, p->resumes_ms);
    mk_put_varint(out, p->behind);
    mk_buf_put_u8(out, p->more);
    mk_buf_put_u8(out, p->is_complete);
    history_put_text(out, p->cursor);
    history_put_text(out, warning != NULL ? warning->text : NULL);
    mk_put_varint(out, p->n);
    for (size_t i = 0; i < p->n; i++)
        history_put_record(out, &h->view, &p->records[i]);
}

static struct mk_journal_step history_step(uint32_t timeout_ms, uint32_t wait_ms)
{
    return (struct mk_journal_step){
        HISTORY_RECORDS_MAX, (uint32_t)mk_min((uint64_t)timeout_ms + wait_ms, UINT32_MAX), wait_ms};
}

int mkf_history_wait(struct mkf_history *h, uint32_t timeout_ms, uint32_t wait_ms,
                     struct mkf_bytes *ret, char *err)
{
    const struct mk_journal_step step = history_step(timeout_ms, wait_ms);
    struct mk_journal_page page;
    int rv;

    if (h->reader == NULL)
        return mk_fault(mkf_fault(err), MK_EINVALID, "call mkf_history_select() first");
    rv = mk_journal_read_wait(h->reader, &page, &step, mkf_fault(err));
    if (rv != 0)
        return rv;
    mk_buf_clear(&h->lent);
    history_put_page(&h->lent, h, &page);
    *ret = mkf_bytes(mk_buf_bytes(&h->lent));
    return 0;
}

static void history_page_cb(struct mk_journal_reading *x, int status,
                            const struct mk_journal_page *page, const struct mk_fault *fault)
{
    struct mkf_history *h = mk_container_of(x, struct mkf_history, reading);
    struct mk_buf out = {0};

    if (status == 0)
        history_put_page(&out, h, page);
    mkf_finish(h->done, h->arg, status, &out, fault);
}

int mkf_history_begin(struct mkf_history *h, uint32_t timeout_ms, uint32_t wait_ms, mkf_done *done,
                      void *arg, char *err)
{
    const struct mk_journal_step step = history_step(timeout_ms, wait_ms);
    int rv;

    if (h->reader == NULL || h->bond == NULL)
        return mk_fault(mkf_fault(err), MK_EINVALID, "it needs a bond and mkf_history_select()");
    h->reading.cb = history_page_cb;
    rv = mk_journal_read(h->reader, &h->reading, &step);
    if (rv == 0) {
        h->done = done;
        h->arg = arg;
    }
    return mkf_begun(rv, err);
}
