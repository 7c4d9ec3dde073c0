/* story.c - what a rotation writes into the Chronicle.
 *
 * An entry's nonce follows from the rotation and from the entry's subject, and the Chronicle takes
 * a nonce once. So a step that runs twice appends nothing twice. */
#include "chronicle/copy.h"
#include "rotation/internal.h"

#include <mosaik/refusal.h>
#include <mosaik/text.h>

#define STORY_NONCE_BYTES 6u /* so that JSON shows it as a number */
#define STORY_IMAGES_MAX 8u  /* of one side, in an advisory */
#define STORY_WITHDRAWN "Withdrawn: "
#define STORY_REPEATED "author_nonce" /* the rule by which a chronicle refuses a repeat */

static uint64_t story_nonce(const struct rotation *r, uint8_t kind, const struct mk_id *subject)
{
    struct mk_hasher h;
    struct mk_id id;
    uint64_t nonce = 0;

    mk_hasher_init(&h);
    mk_hasher_put(&h, r->plan.b, sizeof r->plan.b);
    mk_hasher_put(&h, subject->b, sizeof subject->b);
    mk_hasher_put(&h, &kind, sizeof kind);
    /* One log may see the same change again, after it was undone or withdrawn. */
    if (!r->republishes || (r->proposal != NULL && r->step <= ROTATION_SEAL))
        mk_hasher_put_u64le(&h, r->journal.started_ms);
    id = mk_hasher_end(&h);
    for (unsigned i = 0; i < STORY_NONCE_BYTES; i++)
        nonce = nonce << 8 | id.b[i];
    return nonce;
}

static int story_append(struct rotation *r, const struct rotation_side *home,
                        enum chronicle_kind_tag kind, const struct mk_id *subject,
                        const void *value)
{
    const struct mk_key *key = rotation_key(r, &home->file.operator);
    struct chronicle_draft d = {
        {kind}, home->ids.coalition_id, .author_nonce = story_nonce(r, kind, subject)};
    uint64_t seq;
    int rv;

    if (!rotation_ships(home, COA_CHRONICLE))
        return 0;
    d.payload = mk_encode_in(&r->arena, chronicle_payload_type_of(&d.kind), value);
    chronicle_draft_sign(&d, &home->ids.modules[COA_CHRONICLE].module_id,
                         key != NULL ? key : &r->o->keys.v[0]);
    if (r->presigned != NULL) {
        const struct mk_bytes draft = mk_encode_in(&r->arena, &chronicle_draft_type, &d);

        mk_buf_put(r->presigned, &draft, sizeof draft);
        return 0;
    }
    rv = rotation_bind_module(r, home, COA_CHRONICLE);
    if (rv != 0)
        return rv;
    rv = chronicle_append_wait(r->bond, &seq, &d, r->o->timeout_ms, r->fault);
    if (rv == MK_EREFUSED && mk_fault_is(r->fault, STORY_REPEATED))
        return 0;
    return rotation_blame(r, rv, "chronicle");
}

/* --- the announcement ------------------------------------------------------------------------- */

static void story_put_images(struct mk_buf *text, const char *title, struct mk_measurements_set set)
{
    mk_buf_put_str(text, title);
    for (size_t i = 0; i < set.n && i < STORY_IMAGES_MAX; i++)
        mk_buf_printf(text, " %s", MK_HEX(&set.v[i].mr_td));
}

/** What the users of one part must do ahead of the cutover. */
static int story_warn_users(struct rotation *r, const struct coa_change *c)
{
    struct chronicle_advisory a;
    struct mk_buf text = {0};

    if (coa_change_moves_root(c))
        mk_buf_printf(&text,
                      "Its ticket root changes from %s to %s. Get new tickets before the cutover. ",
                      MK_HEX(&c->before->ticket_root.v), MK_HEX(&c->after->ticket_root.v));
    if (coa_change_staging(c) != COA_IMAGES_SAME) {
        story_put_images(&text, "Its measurements change from mr_td", c->before->images);
        story_put_images(&text, " to", c->after->images);
        mk_buf_put_str(&text,
                       ". Admit both until the cutover; the handshakes have all registers. ");
    }
    if (text.n == 0)
        return 0;
    text.n--; /* the last blank */
    a = (struct chronicle_advisory){c->before->ref, mk_arena_keep(&r->arena, &text)};
    return story_append(r, r->old_home, chronicle_kind_Advisory, &a.component.stable_id, &a);
}

static struct mk_component_ref story_subject(const struct rotation *r)
{
    const struct mk_component_ref whole = {MK_COMPONENT_COALITION,
                                           r->old_home->file.config.instance_name,
                                           r->old_home->ids.coalition_id};

    return r->before.file.alone != NULL ? r->moves->change.before->ref : whole;
}

/* It ends with the id in the seal, so that a later rotation can tell which seal is void. */
int rotation_tell_withdrawal(struct rotation *r)
{
    const struct chronicle_advisory a = {
        story_subject(r),
        mk_str_of(mk_arena_printf(
            &r->arena,
            STORY_WITHDRAWN "%s. The present file stays in force; do not use the planned one, %s",
            r->summary, MK_HEX(&r->successor)))};

    return story_append(r, r->old_home, chronicle_kind_Advisory, &r->successor, &a);
}

int rotation_tell_announcement(struct rotation *r)
{
    const struct rotation_side *home = r->old_home;
    const struct chronicle_coalition_retired end = {
        {r->after.path != NULL, r->after.file.config.instance_name}};
    struct chronicle_advisory a = {story_subject(r)};
    struct mk_buf text = {0};
    int rv;

    mk_buf_printf(&text, "Planned: %s.", r->summary);
    if (r->republishes && r->after.path != NULL)
        mk_buf_put_str(&text, " The fingerprint changes, so get the new file.");
    if (r->ends)
        mk_buf_printf(&text, " The old deployments retire after a window of %s.",
                      rotation_duration(&r->arena, r->journal.window_ms));
    if (r->is_detached)
        mk_buf_put_str(&text, " It takes place only if a quorum of the owners agrees.");
    if (r->o->notes != NULL)
        mk_buf_printf(&text, " %s", r->o->notes);
    a.text = mk_arena_keep(&r->arena, &text);
    rv = story_append(r, home, chronicle_kind_Advisory, &r->plan, &a);
    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++)
        rv = story_warn_users(r, &m->change);
    if (rv == 0 && r->renames)
        rv = story_append(r, home, chronicle_kind_CoalitionRetired, &r->plan, &end);
    return rv;
}

/* --- the seal --------------------------------------------------------------------------------- */

struct old_log {
    struct chronicle_trust trust;
    struct chronicle_source source;
};

static int story_open_old(struct rotation *r, struct old_log *ret)
{
    int rv = rotation_bind_module(r, &r->before, COA_CHRONICLE);

    ret->source = chronicle_source_live(r->o->loop, r->bond, r->o->timeout_ms);
    return rv != 0 ? rv
                   : chronicle_trust_open(&ret->trust, &r->before.file, MK_BYTES(NULL, 0),
                                          &r->arena, r->fault);
}

struct seals {
    struct coa_opt_continuation ours; /* the log as it was with the seal for this successor */
    uint64_t other;                   /* the seq of a seal for another one; 0: none */
    struct mk_id other_id;
};

static void story_note_seal(struct rotation *r, struct seals *io, const struct chronicle_log *log,
                            uint64_t index)
{
    struct chronicle_entry e = chronicle_log_entry(log, index);
    struct chronicle_published p;

    if (e.kind.tag != chronicle_kind_Published ||
        !chronicle_is_authoritative(&e, &r->before.file) ||
        mk_decode(&p, &chronicle_published_type, e.payload, NULL, NULL) != 0 || !p.previous.some ||
        !mk_id_eq(&p.previous.v, &r->before.ids.coalition_id))
        return;
    if (mk_id_eq(&p.coalition, &r->successor)) {
        io->ours = (struct coa_opt_continuation){true, chronicle_log_state(log, index + 1)};
    } else {
        io->other = e.seq;
        io->other_id = p.coalition;
    }
}

static void story_note_withdrawal(struct rotation *r, struct seals *io,
                                  const struct chronicle_entry *e)
{
    const struct mk_opt_peer *by = &r->before.file.operator;
    struct chronicle_advisory a;

    if (io->other != 0 && e->kind.tag == chronicle_kind_Advisory && by->some &&
        mk_peer_eq(&e->author, &by->v) &&
        mk_decode(&a, &chronicle_advisory_type, e->payload, NULL, NULL) == 0 &&
        mk_str_starts(a.text, STORY_WITHDRAWN) &&
        strstr(mk_arena_str(&r->arena, a.text).p, MK_HEX(&io->other_id)) != NULL)
        io->other = 0;
}

static int story_find_seals(struct rotation *r, struct seals *ret)
{
    struct chronicle_copy copy = {0};
    struct old_log log;
    int rv = story_open_old(r, &log);

    *ret = (struct seals){0};
    if (rv == 0)
        rv = chronicle_copy_load_sound(&copy, &log.trust, &log.source, &r->arena, r->fault);
    for (uint64_t i = 0; rv == 0 && i < copy.log.size; i++) {
        const struct chronicle_entry e = chronicle_log_entry(&copy.log, i);

        story_note_withdrawal(r, ret, &e);
        story_note_seal(r, ret, &copy.log, i);
        rv = chronicle_copy_status(&copy, r->fault);
    }
    chronicle_copy_done(&copy);
    return rotation_blame(r, rv, "the old Chronicle");
}

int rotation_check_seal(struct rotation *r)
{
    struct seals seals;
    int rv;

    if (rotation_describe(r, ROTATION_SEAL) == NULL)
        return 0;
    rv = story_find_seals(r, &seals);
    if (rv == 0 && seals.other != 0 && !r->o->supersede)
        return mk_fault(r->fault, MK_EREFUSED,
                        "entry %" PRIu64
                        " sealed the Chronicle of %s for another successor; finish "
                        "that rotation and start from its file, or abandon it with --supersede",
                        seals.other, r->before.path);
    return rv;
}

static int story_publish(struct rotation *r, const struct rotation_side *home,
                         const struct mk_id *next)
{
    struct chronicle_published p = {*next, {true, r->before.ids.coalition_id}};

    if (r->o->notes != NULL)
        p.notes = mk_id_of_text(mk_str_of(r->o->notes));
    return story_append(r, home, chronicle_kind_Published, next, &p);
}

int rotation_seal(struct rotation *r)
{
    struct seals seals;
    int rv = story_publish(r, &r->before, &r->successor);

    if (rv == 0)
        rv = story_find_seals(r, &seals);
    if (rv != 0 || !rotation_ships(&r->after, COA_CHRONICLE))
        return rv;
    if (!seals.ours.some)
        return mk_fault(r->fault, MK_ECONFLICT, "the committee's checkpoint lacks the seal");
    return rotation_complete_file(r, &seals.ours.v);
}

bool rotation_continues_log(struct rotation *r)
{
    return rotation_describe(r, ROTATION_SEAL) != NULL && rotation_ships(&r->after, COA_CHRONICLE);
}

struct coa_opt_continuation rotation_seal_of(struct rotation *r)
{
    struct coa_chronicle_content content = {0};

    /* The content was checked when its file was opened. */
    if (rotation_continues_log(r))
        (void)mk_decode(&content, &coa_chronicle_content_type,
                        coa_module_body(&r->after.file.config, COA_CHRONICLE)->content, &r->arena,
                        NULL);
    return content.continues;
}

int rotation_verify_seal(struct rotation *r, const struct chronicle_log *log,
                         const struct coa_continuation *seal)
{
    const uint64_t size = mk_sub_sat(seal->size, log->before.size);
    struct seals found = {0};

    if (size > log->size)
        return mk_fault(r->fault, MK_ETIMEDOUT, "waits until the old Chronicle has the seal here");
    if (size > 0)
        story_note_seal(r, &found, log, size - 1);
    if (found.ours.some &&
        mk_bytes_eq(mk_encode_in(&r->arena, &coa_continuation_type, seal),
                    mk_encode_in(&r->arena, &coa_continuation_type, &found.ours.v)))
        return 0;
    return mk_fault(r->fault, MK_EREFUSED,
                    "refused a stage: the old Chronicle has no such seal for the agreed file");
}

/* Beside the folder, which goes to hosts that the Chronicle's ACL may not let read. */
int rotation_archive(struct rotation *r)
{
    const char *folder = mk_arena_printf(&r->arena, "%s.chronicle", r->o->folder);
    struct old_log log;
    uint64_t size;
    int rv = story_open_old(r, &log);

    return rv != 0 ? rv : chronicle_copy_to(&log.trust, &log.source, &size, folder, r->fault);
}

/* --- the new log ------------------------------------------------------------------------------ */

static int story_member(struct rotation *r, enum chronicle_kind_tag kind, const struct coa_part *p)
{
    struct coa_atlas_member entry;

    if (p == NULL)
        return 0;
    entry = rotation_catalogue_entry(p);
    return story_append(r, &r->after, kind, &entry.stable_id, &entry);
}

/** A module's config without what every republication changes: the catalogue and `continues`. */
static struct mk_bytes story_own_config(struct rotation *r, const struct coa_part *module)
{
    enum coa_module_kind kind = module->component.kind;
    const struct coa_module_config *body = coa_module_body(&module->file->config, kind);
    const struct mk_type *type = coa_module_content_type(kind);
    void *content = mk_arena_take(&r->arena, type->size);
    struct mk_buf all = {0};

    /* The content was checked when its file was opened. */
    (void)mk_decode(content, type, body->content, &r->arena, NULL);
    if (kind == COA_ATLAS)
        ((struct coa_atlas_content *)content)->members.n = 0;
    if (kind == COA_CHRONICLE)
        ((struct coa_chronicle_content *)content)->continues.some = false;
    mk_encode(&all, type, content);
    mk_encode(&all, &mk_acl_composition_type, &body->acl);
    mk_buf_put(&all, body->instance.p, body->instance.n);
    return mk_arena_keep_bytes(&r->arena, &all);
}

static int story_module(struct rotation *r, const struct coa_change *c)
{
    struct chronicle_module_changed e = {c->after->component.kind,
                                         .new = c->after->ref.deployment.v};

    if (c->before == NULL)
        return story_append(r, &r->after, chronicle_kind_ModuleShipped, &e.new, &e);
    if (mk_bytes_eq(story_own_config(r, c->before), story_own_config(r, c->after)))
        return 0;
    e.old = c->before->ref.deployment;
    return story_append(r, &r->after, chronicle_kind_ModuleUpgraded, &e.new, &e);
}

static int story_change(struct rotation *r, const struct coa_change *c)
{
    int rv;

    if (c->after != NULL && c->after->component.is_module)
        return story_module(r, c);
    if (coa_change_stays(c) || (c->before != NULL && c->before->component.is_module))
        return 0;
    rv = story_member(r, chronicle_kind_MemberRemoved, c->before);
    return rv != 0 ? rv : story_member(r, chronicle_kind_MemberAdded, c->after);
}

int rotation_tell_publication(struct rotation *r)
{
    const struct chronicle_issuer_rotated roots = {
        {r->before.file.config.ticket_issuer != NULL, r->before.ids.tickets_root},
        {r->after.file.config.ticket_issuer != NULL, r->after.ids.tickets_root}};
    int rv = story_publish(r, &r->after, &r->after.ids.coalition_id);

    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++)
        rv = story_change(r, &m->change);
    if (rv == 0 && (roots.old.some || roots.new.some))
        rv = story_append(r, &r->after, chronicle_kind_TicketIssuerRotated, &r->plan, &roots);
    return rv;
}

int rotation_tell_cutover(struct rotation *r, const struct rotation_side *home,
                          const struct rotation_move *m)
{
    const struct coa_part *old = m->change.before;
    struct chronicle_retired retired;
    int rv;

    if (!rotation_ships(home, COA_CHRONICLE))
        return 0;
    if (coa_change_moves_content(&m->change)) {
        const struct chronicle_member_rotated e = {old->ref.stable_id, old->content,
                                                   m->change.after->content};

        return story_append(r, home, chronicle_kind_MemberRotated, &e.stable_id, &e);
    }
    if (!m->ends)
        return 0;
    retired.component = old->ref;
    rv = rotation_find_marker(r, &retired.marker, old);
    if (rv != 0)
        return rv;
    return story_append(r, home,
                        old->component.is_module ? chronicle_kind_ModuleRetired
                                                 : chronicle_kind_OrganismRetired,
                        &old->ref.stable_id, &retired);
}
