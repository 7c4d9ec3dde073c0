/* composite.c - connects an organism's sources to the observer framework (span/span.h).
 *
 * The author's roles take the numbers of the framework's first four. In memory the content is the
 * author's struct followed by a frame, of which a file states only `members` and `enrol`. An
 * organism whose first source came with a revision keeps its content, and so its ids. */
#include "organism/growth.h"

#include <string.h>

#define ROLES_MAX ((unsigned)SPAN_FABRIC)

/* A commit's item, or the key that it sets followed by the value; lent from a and payload. */
static int composite_entry(struct mk_bytes *ret, const struct coa_observed *source,
                           uint16_t revision, struct mk_bytes payload, struct mk_arena *a,
                           struct mk_fault *reterr)
{
    const struct mk_type *t = source->surface.key;
    const struct mk_map_op *op = t != NULL ? mk_decode_in(a, &mk_map_op_type, payload) : NULL;
    struct mk_bytes key, value;
    struct mk_buf entry = {0};

    if (t == NULL) {
        *ret = payload;
        return 0;
    }
    if (op == NULL || (op->tag != mk_map_op_Insert && op->tag != mk_map_op_CompareSet))
        return MK_ENOTFOUND;
    key = op->tag == mk_map_op_Insert ? op->u.insert.key : op->u.compare_set.key;
    value = op->tag == mk_map_op_Insert ? op->u.insert.value : op->u.compare_set.value;
    revision = organism_adopted(source, revision);
    if (mk_decode_at(mk_arena_take(a, t->size), t, key, revision, /* open= */ false, a, NULL) !=
        0) {
        /* It only replaces the message, if the key is not merely of a later revision. */
        (void)mk_decode_at(mk_arena_take(a, t->size), t, key, revision, /* open= */ true, a,
                           reterr);
        return MK_EMALFORMED;
    }
    mk_buf_put(&entry, key.p, key.n);
    mk_buf_put(&entry, value.p, value.n);
    *ret = mk_arena_keep_bytes(a, &entry);
    return 0;
}

/* Builds before SPAN_REVISION_GROWTH drop a value that has unknown fields, so all members do until
 * none can have such a build. None of them has late sources or adoptions either. */
static bool composite_knows_growth(const struct coa_observed *source, const struct span *s,
                                   uint16_t revision)
{
    return span_revision(s) >= SPAN_REVISION_GROWTH || source->since > 0 ||
           organism_adopted(source, revision) > 0;
}

static int composite_commit(struct mk_machine *base, struct span *s, struct mk_apply *a,
                            const struct span_datum *d, struct mk_buf *ret_key)
{
    struct organism_machine *m = organism_machine_of(base);
    const struct coa_observed *source =
        mk_container_of(d->commit->spec, struct coa_observed, surface);
    const bool knows_growth = composite_knows_growth(source, s, base->revision);
    struct mk_arena *arena = mk_apply_arena(a);
    struct mk_fault why = {{0}};
    struct mk_bytes entry = {0};
    const int rv = composite_entry(&entry, source, base->revision, d->commit->payload, arena, &why);
    bool lost;

    (void)ret_key;
    if (rv == 0 && knows_growth)
        organism_trim_entry(&entry, source, base->revision, entry, arena, &why);
    lost = knows_growth && mk_is_later_variant(&why);
    if (!lost && rv == 0)
        lost = organism_machine_observe(m, a, (unsigned)(source - m->organism->author->sources),
                                        &d->commit->stable_id, entry, NULL) == MK_ELIMIT;
    if (lost)
        span_report_unreadable(s, a, d->commit);
    return MK_ENOTFOUND; /* it belongs to none of the framework's cases */
}

static void composite_missed(struct mk_machine *base, struct mk_apply *a,
                             const struct span_missed *gap)
{
    struct organism_machine *m = organism_machine_of(base);
    const struct coa_observed *source = mk_container_of(gap->spec, struct coa_observed, surface);

    organism_machine_miss(m, a, (unsigned)(source - m->organism->author->sources), gap->stable_id,
                          organism_gap_input(gap->first, gap->last, mk_apply_arena(a)), NULL);
}

static bool composite_holds(const struct mk_machine *base, const struct mk_id *stable_id)
{
    const struct organism_machine *m = organism_machine_of(base);

    return organism_penalties_hold_source(&m->penalties, stable_id, m->time_ms);
}

static bool composite_expects(const struct mk_machine *base, const struct mk_id *stable_id)
{
    return coa_table_find(&organism_machine_of(base)->waits.sources, stable_id) != NULL;
}

static bool composite_defers(const struct mk_machine *base, const struct mk_id *stable_id)
{
    return organism_waits_hold_source(&organism_machine_of(base)->waits, stable_id);
}

static int composite_command(struct mk_machine *m, struct span *s, struct mk_apply *a,
                             struct mk_bytes command)
{
    (void)s;
    return m->ops->apply(m, a, command);
}

static void composite_advanced(struct mk_machine *m, struct span *s, struct mk_apply *a)
{
    (void)s;
    m->ops->advanced(m, a);
}

bool organism_began_composite(const struct coa_organism *author)
{
    return author->n_sources > 0 && author->sources[0].since == 0;
}

static int composite_check_source(const struct coa_organism *o, unsigned i, struct mk_fault *reterr)
{
    const struct coa_observed *s = &o->sources[i];
    const struct mk_surface_spec *spec = &s->surface;

    if (s->role == NULL || s->rule == NULL || spec->name == NULL || spec->value == NULL ||
        (spec->key != NULL ? !mk_surface_is_map(spec->kind) : spec->kind != MK_SURFACE_STREAM))
        return mk_fault(reterr, MK_EINVALID,
                        "source %u needs a role, a rule, and a map or a stream", i);
    if (s->since > o->revision)
        return mk_fault(reterr, MK_EINVALID, "%s of %s has since = %u; raise the revision to that",
                        spec->name, s->role, s->since);
    if (i > 0 && s[-1].since > s->since)
        return mk_fault(reterr, MK_EINVALID,
                        "%s of %s is newer than %s of %s, so it must come later",
                        s[-1].surface.name, s[-1].role, spec->name, s->role);
    return 0;
}

/* Lists each source under its role, and gives io_role the roles' names. */
static int composite_cite(struct organism *o, struct mk_type *io_role, struct mk_fault *reterr)
{
    struct mk_field *names = mk_arena_take(&o->arena, ROLES_MAX * sizeof *names);
    unsigned n_roles = 0, n_cited[ROLES_MAX] = {0};

    for (unsigned i = 0; i < o->author->n_sources; i++) {
        const struct coa_observed *s = &o->author->sources[i];
        const struct mk_surface_spec *spec = &s->surface;
        unsigned role = 0;

        if (composite_check_source(o->author, i, reterr) != 0)
            return MK_EINVALID;
        while (role < n_roles && strcmp(names[role].name, s->role) != 0)
            role++;
        if (role == ROLES_MAX || n_cited[role] == SPAN_CITED_MAX)
            return mk_fault(reterr, MK_EINVALID,
                            "sources have at most %u roles of %u surfaces each", ROLES_MAX,
                            SPAN_CITED_MAX);
        for (unsigned k = 0; k < n_cited[role]; k++)
            if (strcmp(o->span.cited[role][k].spec->name, spec->name) == 0)
                return mk_fault(reterr, MK_EINVALID, "%s of %s is observed twice", spec->name,
                                s->role);
        if (role == n_roles)
            names[n_roles++] = (struct mk_field){.name = s->role, .tag = role};
        o->span.role_names[role] = s->role;
        o->span.since[role][n_cited[role]] = s->since;
        o->span.cited[role][n_cited[role]++].spec = spec;
    }
    io_role->fields = names;
    io_role->n_fields = n_roles;
    return 0;
}

/* span_members with the author's names of roles. Its ids must be listed in the file's [span]. */
static const struct mk_type *composite_members_type(struct mk_arena *a, const struct mk_type *role)
{
    const struct mk_field fields[] = {
        {"stable_id", &coa_spanned_type, offsetof(struct span_member, stable_id)},
        {"role", mk_arena_copy(a, role, sizeof *role), offsetof(struct span_member, role)},
        {"operator", &mk_peer_type, offsetof(struct span_member, operator)}};
    struct mk_type member = span_member_type, members = span_members_type;

    member.fields = mk_arena_copy(a, fields, sizeof fields);
    members.inner = mk_arena_copy(a, &member, sizeof member);
    return mk_arena_copy(a, &members, sizeof members);
}

static void composite_extend_content(struct organism *o, const struct mk_type *members)
{
    const size_t align = _Alignof(max_align_t);
    struct coa_form *form = &o->service.content;
    struct mk_type t = *form->type;
    const size_t at = (t.size + align - 1) / align * align;
    struct mk_field *fields = mk_arena_take(&o->arena, (t.n_fields + 2) * sizeof *fields);
    void *defaults = mk_arena_take(&o->arena, at + sizeof(struct span_frame));

    /* These come first, because revisions add fields at the end. */
    fields[0] = (struct mk_field){"members", members, at + offsetof(struct span_frame, members)};
    fields[1] =
        (struct mk_field){"enrol", &span_enrolment_type, at + offsetof(struct span_frame, enrol)};
    for (size_t i = 0; i < t.n_fields; i++)
        fields[i + 2] = t.fields[i];
    if (form->defaults != NULL)
        memcpy(defaults, form->defaults, t.size);
    t.fields = fields;
    t.n_fields += 2;
    t.size = at + sizeof(struct span_frame);
    t.token = NULL;
    form->type = mk_arena_copy(&o->arena, &t, sizeof t);
    form->defaults = defaults;
    if (form->shorten == NULL)
        form->shorten = span_shorten;
    o->frame_offset = at;
}

static int composite_refuse_members(struct coa_tree *table, struct mk_fault *reterr)
{
    if (coa_tree_at(table, "members") == NULL && coa_tree_at(table, "enrol") == NULL)
        return 0;
    return mk_fault(reterr, MK_EMALFORMED,
                    "[content] cannot have `members` or `enrol`: all sources came with a revision, "
                    "and another content is another deployment; use `coalition enrol`");
}

/* Explains the likely mistake, unless those keys may be the author's own. */
static void composite_keep_content(struct coa_form *form)
{
    for (size_t i = 0; i < form->type->n_fields; i++) {
        const struct mk_field *f = &form->type->fields[i];

        if (strcmp(f->name, "members") == 0 || strcmp(f->name, "enrol") == 0 ||
            f->type->kind == MK_KIND_STRUCT)
            return;
    }
    if (form->shorten == NULL)
        form->shorten = composite_refuse_members;
}

static void composite_publish_roles(struct organism *o, struct mk_type role)
{
    const struct mk_type **values = mk_arena_take(&o->arena, 2 * sizeof(const struct mk_type *));

    role.name = SPAN_ROLE_NAMES;
    values[0] = mk_arena_copy(&o->arena, &role, sizeof role);
    o->service.values = values;
}

int organism_compose(struct organism *o, struct mk_fault *reterr)
{
    struct mk_type role = {.kind = MK_KIND_U8, .size = 1};

    o->span = (struct span_rules){.key = composite_commit,
                                  .command = composite_command,
                                  .advanced = composite_advanced,
                                  .missed = composite_missed,
                                  .holds = composite_holds,
                                  .defers = composite_defers,
                                  .expects = composite_expects,
                                  .unwrapped = organism_began_composite(o->author)};
    if (composite_cite(o, &role, reterr) != 0)
        return MK_EINVALID;
    if (organism_began_composite(o->author))
        composite_extend_content(o, composite_members_type(&o->arena, &role));
    else
        composite_keep_content(&o->service.content);
    composite_publish_roles(o, role);
    o->service.commands = span_commands;
    return 0;
}

static int composite_frame(const struct organism *o, struct mk_machine **ret,
                           struct mk_machine *inner, const void *content, struct mk_fault *reterr)
{
    const struct span_frame *stated = (const void *)((const char *)content + o->frame_offset);
    const struct span_frame frame = {.members = stated->members,
                                     .enrol = stated->enrol,
                                     .per_operator = 1,
                                     .clock = {coa_clock_Millis}};
    struct span_rules rules = o->span;

    rules.unpaced = frame.enrol != span_enrolment_Open; /* only strangers are rate-limited */
    return span_machine_new(ret, inner, &rules, &frame, reterr);
}

int organism_observe(const struct organism *o, struct mk_machine **ret, struct mk_machine *inner,
                     const void *content, struct mk_fault *reterr)
{
    const uint16_t since = o->author->sources[0].since;
    const int rv = since == 0 ? composite_frame(o, ret, inner, content, reterr)
                              : span_machine_new_late(ret, inner, &o->span, since, reterr);

    if (rv != 0)
        inner->ops->free(inner);
    return rv;
}
