/* up_operators.c - who operates each part of `coalition up`, and the contents that follow.
 *
 * A content names whom it observes by a struct with `stable_id` and `operator`, and perhaps
 * `deployment`. Nobody here has the operator's key, unless it lies in seats/. So where such a
 * struct names a part that runs here, it gets that part's operator and deployment. This changes the
 * observer's own deployment, which another content may name in turn. */
#include "code.h"
#include "up.h"

#include <mosaik/text.h>

#include <string.h>
#include <unistd.h>

/** One such struct, inside of a content that may be changed. */
struct mention {
    struct part *by, *of;
    struct mk_peer *operator_;
    struct mk_id *deployment; /* NULL: it names none */
};

static void *operator_mention_field(const struct mk_type *t, uint8_t *value, const char *name,
                                    enum mk_kind kind)
{
    for (size_t i = 0; i < t->n_fields; i++) {
        if (t->fields[i].type->kind == kind && strcmp(t->fields[i].name, name) == 0)
            return value + t->fields[i].offset;
    }
    return NULL;
}

static void operator_mention_add(struct up *u, struct part *by, const struct mk_type *t,
                                 uint8_t *value, struct mk_buf *found)
{
    const struct mk_id *stable_id = operator_mention_field(t, value, "stable_id", MK_KIND_ID);
    const struct part *of = stable_id != NULL ? up_part_of(u, stable_id) : NULL;
    struct mention m = {.by = by,
                        .operator_ = operator_mention_field(t, value, "operator", MK_KIND_PEER),
                        .deployment = operator_mention_field(t, value, "deployment", MK_KIND_ID)};

    if (stable_id == NULL || m.operator_ == NULL)
        return;
    if (of == NULL) {
        by->looks_outside = true;
        return;
    }
    m.of = &u->parts[of - u->parts];
    m.of->observed = true;
    mk_buf_put(found, &m, sizeof m);
}

static void operator_mentions_find(struct up *u, struct part *by, const struct mk_type *t,
                                   uint8_t *value, struct mk_buf *found)
{
    if (t->kind == MK_KIND_OPTION && *(bool *)value) {
        operator_mentions_find(u, by, t->inner, value + t->offset, found);
    } else if (t->kind == MK_KIND_SEQ) {
        const struct mk_ids *seq = (void *)value;

        for (size_t i = 0; i < seq->n; i++)
            operator_mentions_find(u, by, t->inner, (uint8_t *)seq->v + i * t->inner->size, found);
    } else if (t->kind == MK_KIND_STRUCT || t->kind == MK_KIND_ENUM) {
        if (t->kind == MK_KIND_STRUCT)
            operator_mention_add(u, by, t, value, found);
        for (size_t i = 0; i < t->n_fields; i++) {
            if (t->kind == MK_KIND_STRUCT || t->fields[i].tag == *(uint32_t *)(void *)value)
                operator_mentions_find(u, by, t->fields[i].type, value + t->fields[i].offset,
                                       found);
        }
    }
}

/* --- operators ------------------------------------------------------------------------------- */

static const char *operator_path(struct up *u, const struct part *p)
{
    return up_below(u, mk_arena_printf(&u->arena, "%s.operator.key", p->name));
}

/** Observers count voices by operator, so each observed organism has one of its own. */
static int operator_choose(struct up *u, struct part *p)
{
    const char *path = NULL;
    int status = 0;

    p->operator_ = u->operator_;
    if (p->organism == NULL)
        return 0;
    if (!u->fresh && path_exists(operator_path(u, p)))
        path = operator_path(u, p);
    if (u->fresh && p->notes->operator.some)
        status = up_find_seat(u, p, &p->notes->operator.v, &path);
    if (status == 0 && (path != NULL || (u->fresh && p->observed)))
        status = up_take_key(&p->operator_, path);
    return status;
}

int up_save_operators(struct up *u)
{
    int status = up_save_key(&u->operator_, up_below(u, "operator.key"));

    for (struct part *p = u->parts; status == 0 && p < u->parts + u->n_parts; p++) {
        if (mk_peer_cmp(&p->operator_.peer, &u->operator_.peer) != 0)
            status = up_save_key(&p->operator_, operator_path(u, p));
    }
    return status;
}

/* --- contents -------------------------------------------------------------------------------- */

/** Takes the changed content through its text, which sorts and checks it again. */
static int operator_content_renew(struct part *p)
{
    const struct coa_form *form = &p->service->content;
    struct coa_organism_file *f = p->organism;
    void *value = mk_arena_take(&f->arena, form->type->size);
    struct mk_id before = p->ids.content_hash;
    struct mk_fault fault = {{0}};
    struct mk_buf b = {0}, encoded = {0};
    struct coa_code code;

    coa_print_toml(&b, form, f->content);
    if (coa_read(value, form, "content", mk_str_of(mk_arena_keep(&f->arena, &b).p), &f->arena,
                 &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s: with the operators of `up`: %s", p->path,
                             fault.text);
    f->content = value;
    if (coa_code_of(&code, f->config.content)) {
        code.fields.n = 0;
        coa_code_encode(&encoded, &code);
    }
    coa_form_encode(&encoded, form, value);
    f->config.content = mk_arena_bytes(&f->arena, mk_buf_bytes(&encoded));
    mk_buf_done(&encoded);
    coa_organism_file_ids(f, &p->ids);
    p->rewritten = !mk_id_eq(&before, &p->ids.content_hash);
    return 0;
}

/** Depth first, since a deployment follows from its content. trail: the names that led here. */
static int operator_content_settle(struct up *u, struct part *p, const struct mk_buf *mentions,
                                   const char *trail)
{
    const struct mention *v = (const void *)mentions->p;
    bool touched = false;
    int status = 0;

    if (p->progress == PART_SETTLED)
        return 0;
    if (p->progress == PART_SETTLING)
        return complain(STATUS_USAGE,
                        "%s: contents name each other's deployments in a circle (%s); no ids fit "
                        "that, so take one of these references out",
                        p->path, trail);
    p->progress = PART_SETTLING;
    for (size_t i = 0; status == 0 && i < mentions->n / sizeof *v; i++) {
        if (v[i].by != p)
            continue;
        touched = true;
        *v[i].operator_ = v[i].of->operator_.peer;
        if (v[i].deployment == NULL)
            continue;
        status = operator_content_settle(
            u, v[i].of, mentions, mk_arena_printf(&u->arena, "%s -> %s", trail, v[i].of->name));
        *v[i].deployment = v[i].of->ids.organism_id;
    }
    p->progress = PART_SETTLED;
    return status == 0 && touched ? operator_content_renew(p) : status;
}

static int operator_content_check_pins(struct up *u, const char *file,
                                       const struct coa_organism_refs *refs)
{
    for (size_t i = 0; i < refs->n; i++) {
        const struct part *p = up_part_of(u, &refs->v[i].stable_id);

        if (p != NULL && p->rewritten && refs->v[i].content_hash.some)
            return complain(STATUS_USAGE,
                            "%s: it pins the content of %s, into which `up` must put its own "
                            "operators; take that content_hash out, or put the keys of the "
                            "operators into seats/",
                            file, p->name);
    }
    return 0;
}

int up_choose_operators(struct up *u)
{
    struct part *end = u->parts + u->n_parts;
    struct mk_buf mentions = {0};
    int status = up_take_key(&u->operator_, u->fresh ? NULL : up_below(u, "operator.key"));

    if (status != 0)
        return STATUS_CHECK;
    for (struct part *p = u->parts; p < end; p++) {
        const struct mk_type *type = p->service->content.type;
        struct coa_organism_file *f = p->organism;
        void *copy; /* the value that was read may share lists with the service's defaults */

        if (f == NULL || f->content == NULL)
            continue;
        copy = mk_arena_take(&f->arena, type->size);
        mk_datum_copy(copy, type, f->content, &f->arena);
        f->content = copy;
        operator_mentions_find(u, p, type, copy, &mentions);
    }
    for (struct part *p = u->parts; status == 0 && p < end; p++)
        status = operator_choose(u, p);
    for (struct part *p = u->parts; status == 0 && p < end; p++)
        status = operator_content_settle(u, p, &mentions, p->name);
    for (struct part *p = u->parts; status == 0 && p < end; p++) {
        if (p->organism != NULL)
            status = operator_content_check_pins(u, p->path, &p->organism->config.organisms);
    }
    mk_buf_done(&mentions);
    return status != 0 ? status
                       : operator_content_check_pins(u, u->in.file, &u->file.config.organisms);
}
