/* carry.c - a rotation that keeps an organism's state: whether it can, and what the members must
 * report before and after the marker. The members do the carrying (spec/committees.md).
 *
 * The marker cannot be undone, so everything that could stop the successor is checked before it. */
#include "organism/definition.h"
#include "rotation/internal.h"
#include "rotation/rosters.h"

#include <internal/code_key.h>
#include <internal/toml.h>
#include <internal/freed.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#define CARRY_BESIDE "undo that, or run the new one beside it under another name"
#define CARRY_UNFIT \
    "its content or its surfaces change, so the old state would not fit; " CARRY_BESIDE

/* --- the plan --------------------------------------------------------------------------------- */

static bool carry_is_authored(const struct coa_organism_file *f)
{
    return f->published != NULL || organism_of(f->service) != NULL;
}

static bool carry_same_surfaces(const struct coa_surface *a, const struct coa_surface *b, size_t n)
{
    bool same = true;

    for (size_t i = 0; same && i < n; i++)
        same = mk_str_eq(a[i].kind, b[i].kind) && mk_str_eq(a[i].name, b[i].name) &&
               mk_str_eq(a[i].layout, b[i].layout);
    return same;
}

/* The others follow: a module's code map, and then those that the file declares. */
static size_t carry_count_own_surfaces(const struct coa_organism_file *f)
{
    return mk_sub_sat(f->surfaces.n - f->n_declared, coa_code_of(NULL, f->config.content));
}

/* A file lists the surfaces of the program that composed it, and a revision appends to them. The
 * members run both deployments with the same rules, and compare them (state/adoption.h). */
static bool carry_surfaces_fit(const struct rotation *r, const struct coa_organism_file *old,
                               const struct coa_organism_file *new)
{
    const size_t had = carry_count_own_surfaces(old), has = carry_count_own_surfaces(new);
    const bool may_be_revised =
        r->keeps >= ROTATION_KEEPS_REVISED && carry_is_authored(old) && carry_is_authored(new);

    return (had == has || may_be_revised) && old->n_declared == new->n_declared &&
           carry_same_surfaces(old->surfaces.v, new->surfaces.v, mk_min(had, has)) &&
           (old->n_declared == 0 ||
            carry_same_surfaces(&old->surfaces.v[old->surfaces.n - old->n_declared],
                                &new->surfaces.v[new->surfaces.n - new->n_declared],
                                old->n_declared));
}

static bool carry_changes_module(const struct coa_organism_file *old,
                                 const struct coa_organism_file *new)
{
    struct coa_code was, is;

    return coa_code_of(&was, old->config.content) && coa_code_of(&is, new->config.content) &&
           !mk_id_eq(&was.module.hash, &is.module.hash);
}

bool rotation_becomes_module(const struct coa_change *c)
{
    const struct coa_organism_file *was = c->before->component.organism;
    const struct coa_organism_file *is = c->after->component.organism;

    return was != NULL && is != NULL && !coa_code_of(NULL, was->config.content) &&
           coa_code_of(NULL, is->config.content);
}

const struct coa_organism_file *rotation_new_code(const struct rotation_move *m,
                                                  const struct mk_peer *host)
{
    const bool keeps_code = m->carries && !rotation_becomes_module(&m->change);
    const struct coa_component *new = m->starts && !keeps_code ? &m->change.after->component : NULL;

    return new != NULL && new->organism != NULL &&
                   (m->joins || mk_roster_has(&new->reference.roster, host)) &&
                   coa_code_of(NULL, new->organism->config.content)
               ? new->organism
               : NULL;
}

json_t *rotation_content_of(struct rotation *r, const struct rotation_side *side,
                            const struct coa_part *p)
{
    struct coa_loader *loader = rotation_loader(r);
    const char *path = side->file.alone != NULL
                           ? side->path
                           : mk_files_beside(&r->arena, side->path, p->notes->config);
    struct mk_buf text = {0};
    struct mk_fault unused; /* the same text has been read before */
    json_t *file = loader->load(loader, path, &text, &unused) == 0
                       ? coa_toml_to_json("", mk_buf_bytes(&text), &unused)
                       : NULL;
    json_t *table = json_incref(json_object_get(file, "content"));

    json_decref(file);
    mk_buf_done(&text);
    return table;
}

/* The snapshot of an author's organism does not depend on its content, apart from a composite's
 * members and how they enrol. Whoever lacks the program cannot tell it from another service, but
 * the nodes have the program, and each makes the plan of a proposal again. */
static bool carry_same_key(const json_t *was, const json_t *is, const char *key)
{
    const json_t *old = json_object_get(was, key), *new = json_object_get(is, key);

    return old == new || json_equal(old, new);
}

static const char *carry_content_obstacle(struct rotation *r, const struct coa_change *c)
{
    const struct coa_organism_file *old = c->before->component.organism;
    const struct coa_organism_file *new = c->after->component.organism;
    json_t *was = rotation_content_of(r, &r->before, c->before);
    json_t *is = rotation_content_of(r, &r->after, c->after);
    const bool fits =
        carry_is_authored(old) && carry_is_authored(new) &&
        json_equal(json_object_get(was, "type"), json_object_get(is, "type")) &&
        coa_code_of(NULL, old->config.content) == coa_code_of(NULL, new->config.content);
    const bool same_sources =
        carry_same_key(was, is, "members") && carry_same_key(was, is, "enrol");

    json_decref(was);
    json_decref(is);
    if (!fits)
        return CARRY_UNFIT;
    if (!same_sources)
        return "its `members` or `enrol` change, so the old state would not fit; leave both as "
               "they are written, and change what it observes with `coalition enrol` and `dismiss`";
    return r->keeps >= ROTATION_KEEPS_CHANGED
               ? NULL
               : "only a proposal carries it to other settings; add --propose";
}

/* The members compare the rest of the two definitions before the marker (state/adoption.h). */
static const char *carry_module_obstacle(const struct rotation *r,
                                         const struct coa_organism_file *native,
                                         const struct coa_organism_file *module)
{
    struct coa_code code = {0};

    (void)coa_code_of(&code, module->config.content);
    if (!carry_surfaces_fit(r, native, module))
        return "the module has other maps or streams than the native program; build it from the "
               "same source";
    if (!mk_bytes_eq(native->config.content, code.fields))
        return "its content must stay the same while it becomes a module; compose it with the same "
               "settings and sources";
    return NULL;
}

const char *rotation_carry_obstacle(struct rotation *r, const struct coa_change *c)
{
    const struct coa_organism_file *old = c->before->component.organism,
                                   *new = c->after->component.organism;

    if (!coa_change_stays(c))
        return "its stable id changes, which makes it another organism; undo that, or add the new "
               "one beside it with --add";
    if (old == NULL || new == NULL)
        return "both of its own files must be at hand; name them with `config`";
    if (carry_changes_module(old, new))
        return "its WebAssembly module changes; `coalition upgrade` does that and keeps the data. "
               "To change settings after an upgrade, give a node's directory as OLD, and --propose";
    if (rotation_becomes_module(c))
        return carry_module_obstacle(r, old, new);
    if (!carry_surfaces_fit(r, old, new))
        return CARRY_UNFIT;
    if (new->service != NULL && (new->service->signs != NULL || new->service->succeeds_itself))
        return "its members hold keys or sign records that are bound to the deployment; its page "
               "in `coalition services` says how to replace it";
    return mk_bytes_eq(old->config.content, new->config.content) ? NULL
                                                                 : carry_content_obstacle(r, c);
}

static int carry_check_trust(struct rotation *r, const struct coa_change *c)
{
    const struct mk_reference *old = &c->before->component.reference,
                              *new = &c->after->component.reference;

    if (new->trust.since <= 1 && new->trust.rule >= old->trust.rule)
        return 0;
    return mk_fault(r->fault, MK_EINVALID,
                    "%s: to keep the state of %s, give it the old `trust` and `quorum`, without "
                    "`trust_since`",
                    rotation_file_to_edit(r), new->label.p);
}

int rotation_plan_carry(struct rotation *r, struct rotation_move *m)
{
    const struct coa_change *c = &m->change;

    if (!m->starts || !m->ends || c->after->component.is_module ||
        r->keeps < (rotation_becomes_module(c) ? ROTATION_KEEPS_REVISED : ROTATION_KEEPS_SAME))
        return 0;
    m->carries = rotation_carry_obstacle(r, c) == NULL;
    return m->carries ? carry_check_trust(r, c) : 0;
}

void rotation_describe_carry(struct rotation *r, const struct rotation_move *m)
{
    rotation_note(r, "the new %s keeps the state; writes pause briefly at the step `retire`",
                  m->change.after->ref.role.p);
    if (rotation_grace_ms(r) == 0)
        rotation_note(r,
                      "the hosts delete its old log after a day, or at the next rotation, "
                      "and at once if its snapshot exceeds %u MiB; make a backup to keep it",
                      (unsigned)(MK_FREED_LOG_BYTES >> 20));
    else if (r->o->keeps_no_log)
        rotation_note(r, "the hosts delete its old log at once; make a backup first to keep it");
    else
        rotation_note(r, "the hosts delete its old log after %s; make a backup to keep it",
                      rotation_duration(&r->arena, rotation_grace_ms(r)));
}

/* --- what members say ------------------------------------------------------------------------- */

/* The status of that deployment at the i-th member's node; mk_no_component: it has none. */
static const struct mk_component_status *carry_status_at(const struct rotation_view *v, size_t i,
                                                         const struct mk_id *of)
{
    const struct mk_component_status *c = mk_peer_component(mk_survey_status(v->survey, 0, i), of);

    return c != NULL ? c : &mk_no_component;
}

/* The time makes it differ from the placeholders of earlier files. */
static const char *carry_advise_placeholder(struct rotation *r)
{
    const uint64_t now_ms = mk_wall_ms(r->o->loop);
    struct mk_peer key = {};

    for (size_t i = 0; i < sizeof now_ms; i++)
        key.b[sizeof key.b - 1 - i] = (uint8_t)(now_ms >> (8 * i));
    key = rotation_next_placeholder(&key);
    return mk_arena_printf(&r->arena,
                           "the new file must differ from all earlier ones, which are retired for "
                           "good; also admit this key in it, which nobody has: %s",
                           MK_HEX(&key));
}

static const char *carry_old_lacks(struct rotation *r, const struct mk_component_status *old,
                                   const struct mk_reference *new)
{
    if (old->has_malformed_roster ||
        !rotation_has_peers(&(struct mk_roster){.peers = old->roster}, new->roster.peers))
        return "the new `committee` must be the present members, as `coalition committee` lists "
               "them; change hosts before or after this rotation";
    if (old->trust.in_force.rule != new->trust.rule)
        return "the new file must have the committee's present `trust` and `quorum`";
    if (mk_component_is_carried_from(old, &new->deployment))
        return carry_advise_placeholder(r);
    return NULL;
}

static int carry_verify_old(struct rotation *r, const struct rotation_view *v, void *change)
{
    const struct mk_reference *new =
        &((const struct coa_change *)change)->after->component.reference;
    const char *lack;

    if (v->marked)
        return 0;
    if (v->health.best < 0)
        return mk_fault(r->fault, MK_ETIMEDOUT, "no member of the old %s answers", v->of->label.p);
    lack = carry_old_lacks(r, carry_status_at(v, (size_t)v->health.best, &v->of->deployment), new);
    return lack == NULL
               ? 0
               : mk_fault(r->fault, MK_EREFUSED, "to keep the state of %s, %s", new->label.p, lack);
}

int rotation_check_carry(struct rotation *r, const struct rotation_move *m)
{
    struct coa_change c = m->change;

    return rotation_await(r, &c.before->component.reference, carry_verify_old, &c);
}

struct carry_count {
    size_t ready, running, quorum;
    struct mk_fault lack; /* what the last of the others said */
};

static void carry_count_member(struct carry_count *io, const struct rotation_view *v, size_t i,
                               const struct mk_id *from, const struct mk_id *successor)
{
    const struct mk_status_answer *a = mk_survey_member(v->survey, 0, i);
    const struct mk_component_status *status = carry_status_at(v, i, successor);

    if (status->carry.is_ready && mk_id_eq(&status->carry.from, from))
        io->ready++;
    else if (mk_component_is_carried_from(status, from) && status->why.cause == MK_WHY_NONE)
        io->running++;
    else if (status != &mk_no_component)
        mk_fault(&io->lack, 0, "%.16s says: %.250s", a->address.p,
                 status->carry.awaits || status->carried_from.n > 0
                     ? status->why.text
                     : "another release has started that deployment without the old state; change "
                       "the `acl` once more");
    else if (io->lack.text[0] == '\0')
        mk_fault(&io->lack, 0, "%.16s %s", a->address.p,
                 a->status != 0 ? "does not answer"
                                : "does not run it: is the rotation's folder in its `releases`, "
                                  "and what does its log say");
}

static struct carry_count carry_count(const struct rotation_view *v, const struct mk_id *from,
                                      const struct mk_id *successor)
{
    struct carry_count n = {.quorum = v->health.n / 2 + 1};

    for (size_t i = 0; i < v->health.n; i++)
        carry_count_member(&n, v, i, from, successor);
    if (v->health.best >= 0)
        n.quorum = mk_max(
            n.quorum, carry_status_at(v, (size_t)v->health.best, &v->of->deployment)->trust.quorum);
    return n;
}

int rotation_successor_is_ready(const struct rotation_view *old, const struct mk_id *successor,
                                struct mk_fault *reterr)
{
    struct carry_count n;

    if (old->marked)
        return 0;
    n = carry_count(old, &old->of->deployment, successor);
    if (n.ready >= n.quorum)
        return 0;
    return mk_fault_from(reterr, MK_ETIMEDOUT, &n.lack,
                         "%zu members are ready to take over the state of %s, and %zu must be; %s",
                         n.ready, old->of->label.p, n.quorum, n.lack.text);
}

static int carry_verify_ready(struct rotation *r, const struct rotation_view *v, void *successor)
{
    return rotation_successor_is_ready(v, successor, r->fault);
}

int rotation_await_ready(struct rotation *r, const struct rotation_move *m)
{
    struct mk_id successor = m->change.after->component.reference.deployment;

    return rotation_await(r, &m->change.before->component.reference, carry_verify_ready,
                          &successor);
}

static int carry_verify_running(struct rotation *r, const struct rotation_view *v, void *from)
{
    const struct carry_count n = carry_count(v, from, &v->of->deployment);

    if (n.running >= n.quorum)
        return 0;
    return mk_fault_from(
        r->fault, MK_ETIMEDOUT, &n.lack,
        "the old %s is retired, and the new one has not started yet; its members go on "
        "by themselves; %s",
        v->of->label.p, n.lack.text);
}

int rotation_await_carried(struct rotation *r, const struct rotation_move *m)
{
    struct mk_id from = m->change.before->component.reference.deployment;

    return rotation_await(r, &m->change.after->component.reference, carry_verify_running, &from);
}
