/* machine.c - the workspace's machine: which rule takes a command, and when things end. */
#include "workspace/state.h"

#include <internal/checked.h>
#include <internal/apply.h>
#include <internal/growth.h>

MK_STRUCT_DEFINE(workspace_posted, "WorkspacePosted", WORKSPACE_POSTED_TABLE)
MK_STRUCT_DEFINE(workspace_author, "WorkspaceAuthor", WORKSPACE_AUTHOR_TABLE)
MK_STRUCT_DEFINE(workspace_totals, "WorkspaceTotals", WORKSPACE_TOTALS_TABLE)
MK_STRUCT_DEFINE(workspace_usage, "WorkspaceUsage", WORKSPACE_USAGE_TABLE)
MK_STRUCT_DEFINE(workspace_deadline, "WorkspaceDeadline", WORKSPACE_DEADLINE_TABLE)
MK_STRUCT_DEFINE(workspace_adopted, "WorkspaceAdopted", WORKSPACE_ADOPTED_TABLE)
MK_STRUCT_DEFINE(workspace_removal, "WorkspaceRemoval", WORKSPACE_REMOVAL_TABLE)
MK_STRUCT_DEFINE(workspace_floor, "WorkspaceFloor", WORKSPACE_FLOOR_TABLE)
MK_STRUCT_DEFINE(workspace_storage, "WorkspaceStorage", WORKSPACE_STORAGE_TABLE)

/* The tables of revision 4, in the order of a snapshot. */
#define STORAGE_TABLES(w)                                           \
    {&(w)->usage,  &(w)->floors,  &(w)->unfinished, &(w)->expiring, \
     &(w)->spares, &(w)->adopted, &(w)->removals,   &(w)->allowances}

const void *workspace_get(const struct mk_surfaces *s, unsigned surface, const void *key,
                          struct mk_arena *arena)
{
    const struct mk_surface_spec *spec = &workspace_surfaces[surface];
    struct mk_bytes value;

    if (mk_map_get(s, surface, mk_encode_in(arena, spec->key, key), &value) != 0)
        return NULL;
    return mk_decode_in(arena, spec->value, value);
}

struct workspace_entries workspace_entries_of(struct mk_apply *a, unsigned surface)
{
    const struct mk_surface_spec *spec = &workspace_surfaces[surface];
    const struct mk_surfaces *s = mk_apply_surfaces(a);
    struct mk_arena *arena = mk_apply_arena(a);
    struct workspace_entries all = {
        mk_arena_take(arena, (mk_map_count(s, surface) + 1) * sizeof *all.v)};
    struct mk_id cursor = {0};
    struct mk_bytes key, value;

    while (mk_map_next(s, surface, &cursor, &key, &value)) {
        all.v[all.n].key = mk_decode_in(arena, spec->key, mk_arena_bytes(arena, key));
        all.v[all.n].value = mk_decode_in(arena, spec->value, mk_arena_bytes(arena, value));
        all.n += all.v[all.n].key != NULL && all.v[all.n].value != NULL;
    }
    return all;
}

void workspace_wake_at(struct workspace_machine *w, const struct mk_apply *a, uint64_t ms)
{
    if (ms > mk_apply_time_ms(a))
        w->totals.due_ms = mk_min(w->totals.due_ms, ms);
}

static int machine_answer(struct mk_apply *a, unsigned surface, int rv)
{
    const uint64_t version = mk_surface_index(mk_apply_surfaces(a), surface);

    if (rv == 0)
        mk_apply_answer(a, &mk_u64_type, &version);
    return rv;
}

/* The operator's commands, which the members may send too (kit/endorse.h). */
static int machine_operate(struct workspace_machine *w, struct mk_apply *a,
                           const struct workspace_command *c, struct mk_bytes command)
{
    const bool revised = w->base.machine.revision >= WORKSPACE_MEMBERS_SINCE;
    const bool members_may =
        revised && (w->retention.retains || c->tag == workspace_command_Retain);
    /* A society's hosts endorse EndHolds by themselves, but never Evict. */
    const bool needs_admin = c->tag == workspace_command_Evict ||
                             (c->tag == workspace_command_EndHolds && !society_sent_by_member(a));
    struct mk_fault why = {{0}};
    const bool decides =
        society_sent_by_operator(a, revised && w->retention.retains) ||
        (revised && needs_admin && workspace_admin_may_evict(w, a, &c->u.evict.key, &why));

    if (why.text[0] != '\0')
        return mk_refuse(a, "%s", why.text);
    if (!decides && !(members_may && society_sent_by_member(a)))
        return mk_refuse(a, "operator: only %s %s",
                         mk_apply_is_operator(a, mk_apply_sender(a)) ? "a quorum of the hosts"
                                                                     : "the workspace's operator",
                         c->tag == workspace_command_Retain   ? "lifts its time limit"
                         : c->tag == workspace_command_Forget ? "removes another's artifact"
                                                              : "evicts");
    if (!decides && !society_endorse(&w->endorsements, a, command))
        return 0;
    society_endorsements_spend(&w->endorsements, a, command);
    if (c->tag == workspace_command_Retain)
        return workspace_retain(w, a);
    if (c->tag == workspace_command_Forget)
        return workspace_forget(w, a, &c->u.forget);
    workspace_expire_holds(w, a, &c->u.evict.key); /* EndHolds has the same type */
    if (c->tag == workspace_command_Evict)
        workspace_evict_artifacts(w, a, &c->u.evict.key);
    return 0;
}

/* Revision 3 added actions inside ChangeMembers. Until then they are refused in the words of a
 * build that cannot decode them, since a refusal's text is replicated. */
static const struct workspace_command *machine_decode(const struct mk_machine *m,
                                                      struct mk_apply *a, struct mk_bytes command)
{
    static const uint32_t last[] = {
        workspace_command_EndHolds,      workspace_command_Forget,
        workspace_command_ChangeMembers, workspace_command_ImportEntries,
        workspace_command_NotesErased,   workspace_command_EraseArtifact,
        workspace_command_Revoke,        workspace_command_StoreArchive};
    struct workspace_command c;
    struct mk_fault fault;

    if (m->revision == WORKSPACE_MEMBERS_SINCE &&
        mk_decode_at(&c, &workspace_command_type, command, m->revision, false, mk_apply_arena(a),
                     &fault) != 0) {
        mk_refuse_for(a, mk_cause_of_undecoded(&fault), "command: %.120s", fault.text);
        return NULL;
    }
    return mk_apply_command_until(a, &workspace_command_type, last[m->revision], command);
}

static int machine_dispatch(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const struct workspace_command *c = machine_decode(m, a, command);
    struct workspace_machine *w = workspace_machine_of(m);

    if (c == NULL)
        return MK_EREFUSED;
    if (mk_apply_sender(a) == NULL)
        return mk_refuse(a, "sender: a command needs one");
    if (coa_table_find(&w->readers, mk_apply_sender(a)) != NULL)
        return mk_refuse(a, "role: this key is a reader, and cannot change the workspace");
    switch ((enum workspace_command_tag)c->tag) {
    case workspace_command_Take:
        return machine_answer(a, WORKSPACE_HOLDS,
                              workspace_take(w, a, &(struct workspace_take_in){c->u.take}));
    case workspace_command_TakeIn:
        return machine_answer(a, WORKSPACE_HOLDS, workspace_take(w, a, &c->u.take_in));
    case workspace_command_Release:
        return machine_answer(a, WORKSPACE_HOLDS, workspace_release(w, a, &c->u.release));
    case workspace_command_ReleaseEach:
        return machine_answer(a, WORKSPACE_HOLDS, workspace_release_each(w, a, &c->u.release_each));
    case workspace_command_Revoke:
        return machine_answer(a, WORKSPACE_HOLDS, workspace_revoke(w, a, &c->u.revoke));
    case workspace_command_Post:
        return workspace_post(w, a, &c->u.post);
    case workspace_command_Begin:
        return machine_answer(a, WORKSPACE_ARTIFACTS, workspace_begin(w, a, &c->u.begin));
    case workspace_command_Declare:
        return machine_answer(a, WORKSPACE_ARTIFACTS, workspace_declare(w, a, &c->u.declare));
    case workspace_command_Have:
        return machine_answer(a, WORKSPACE_ARTIFACTS, workspace_have(w, a, &c->u.have));
    case workspace_command_Adopt:
        return machine_answer(a, WORKSPACE_ARTIFACTS, workspace_adopt(w, a, &c->u.adopt, command));
    case workspace_command_Erase:
        return workspace_erase(w, a, c->u.erase);
    case workspace_command_EraseArtifact:
        return machine_answer(a, WORKSPACE_ERASURES,
                              workspace_erase_artifact(w, a, &c->u.erase_artifact.artifact));
    case workspace_command_Rewritten:
        return machine_answer(a, WORKSPACE_MAIL_ARCHIVE,
                              workspace_rewritten(w, a, &c->u.rewritten, command));
    case workspace_command_NotesErased:
        return machine_answer(a, WORKSPACE_ERASURES,
                              workspace_announce_notes(w, a, c->u.notes_erased, command));
    case workspace_command_OfferArchive:
        return machine_answer(a, WORKSPACE_HOST_ARCHIVES,
                              workspace_offer_archive(w, a, &c->u.offer_archive, command));
    case workspace_command_StoreArchive:
        return machine_answer(a, WORKSPACE_HOST_ARCHIVES,
                              workspace_store_archive(w, a, &c->u.store_archive, command));
    case workspace_command_Put:
        return machine_answer(a, WORKSPACE_ARTIFACTS, workspace_put(a, &c->u.put));
    case workspace_command_Finish:
        return machine_answer(a, WORKSPACE_ARTIFACTS,
                              workspace_finish(w, a, &c->u.finish.artifact));
    case workspace_command_Evict:
    case workspace_command_EndHolds:
        return machine_answer(a, WORKSPACE_HOLDS, machine_operate(w, a, c, command));
    case workspace_command_Retain:
    case workspace_command_Forget:
        return machine_answer(a, WORKSPACE_ARTIFACTS, machine_operate(w, a, c, command));
    case workspace_command_ImportMembers:
        return machine_answer(a, WORKSPACE_MEMBERS,
                              workspace_import_members(w, a, c->u.import_members.records));
    case workspace_command_ImportEntries:
        return machine_answer(
            a, WORKSPACE_MEMBERS,
            workspace_import_members(w, a,
                                     (struct membership_records){c->u.import_entries.entries.v,
                                                                 c->u.import_entries.entries.n}));
    case workspace_command_ChangeMembers:
        return workspace_change_members(w, a, &c->u.change_members);
    case workspace_command_Drop:
        break;
    }
    return machine_answer(a, WORKSPACE_ARTIFACTS, workspace_drop(w, a, &c->u.drop.artifact));
}

static int machine_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const int rv = machine_dispatch(m, a, command);

    if (rv == 0)
        workspace_archive_mail(workspace_machine_of(m), a);
    return rv;
}

static void machine_advanced(struct mk_machine *m, struct mk_apply *a)
{
    struct workspace_machine *w = workspace_machine_of(m);
    const bool in_grace = w->retention.grace_ms > 0;

    if (in_grace)
        society_retention_advance(&w->retention, mk_apply_time_ms(a));
    if (!in_grace && mk_apply_time_ms(a) < w->totals.due_ms)
        return;
    w->totals.due_ms = UINT64_MAX;
    workspace_expire_holds(w, a, NULL);
    workspace_expire_mail(w, a);
    workspace_expire_allowances(w, a);
    workspace_expire_artifacts(w, a, NULL);
}

static uint64_t machine_waits_for(const struct mk_machine *m)
{
    const struct workspace_machine *w = workspace_machine_of(m);

    return mk_min(w->totals.due_ms, society_retention_due(&w->retention));
}

/* An operator who chose `keep` is not about to lift it. */
static void machine_revised(struct mk_machine *m, struct mk_apply *a)
{
    const struct workspace_content *usual = workspace_service.content.defaults;
    struct workspace_machine *w = workspace_machine_of(m);

    if (m->revision == 1 && w->terms.keep == usual->keep &&
        mk_map_count(mk_apply_surfaces(a), WORKSPACE_ARTIFACTS) > 0)
        w->retention =
            (struct society_retention){.grace_ms = SOCIETY_GRACE_MS, .now_ms = mk_apply_time_ms(a)};
    if (m->revision == MEMBERSHIP_DETAILS_SINCE)
        workspace_revise_members(w, a);
    if (m->revision == WORKSPACE_FILES_SINCE) {
        workspace_revise_copies(w, a);
        workspace_archive_mail(w, a);
        if (w->retention.retains)
            mk_apply_save_memory(a);
    }
}

static void machine_caps(const struct mk_machine *m, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    mk_caps_put(io, workspace_holds_cap(workspace_machine_of(m), s));
    mk_caps_put(io, workspace_mail_cap(workspace_machine_of(m)));
    mk_caps_put(io, workspace_artifacts_cap(workspace_machine_of(m), s));
    mk_caps_put(io, workspace_bytes_cap(workspace_machine_of(m)));
}

static void machine_save_storage(const struct workspace_machine *w, struct mk_buf *out)
{
    const struct coa_table *tables[] = STORAGE_TABLES(w);

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        coa_table_save(tables[i], out);
    mk_put_varint(out, mk_encoded_len(&workspace_storage_type, &w->storage));
    mk_encode(out, &workspace_storage_type, &w->storage);
}

static void machine_clear_storage(struct workspace_machine *w)
{
    struct coa_table *tables[] = STORAGE_TABLES(w);

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        coa_table_clear(tables[i]);
    w->storage = (struct workspace_storage){0};
}

static void machine_load_storage(struct workspace_machine *w, struct mk_reader *in)
{
    struct coa_table *tables[] = STORAGE_TABLES(w);

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        coa_table_load(tables[i], in);
    if (mk_decode(&w->storage, &workspace_storage_type, mk_read_stated(in, mk_read_varint(in)),
                  NULL, NULL) != 0)
        in->failed = true;
}

static void machine_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    if (m->revision >= WORKSPACE_MEMBERS_SINCE)
        coa_table_save(&workspace_machine_of(m)->endorsements, out);
    if (m->revision >= MEMBERSHIP_DETAILS_SINCE)
        coa_table_save(&workspace_machine_of(m)->readers, out);
    if (m->revision >= WORKSPACE_FILES_SINCE)
        machine_save_storage(workspace_machine_of(m), out);
    if (m->revision >= WORKSPACE_HOST_ARCHIVES_SINCE)
        coa_table_save(&workspace_machine_of(m)->archivers, out);
    society_machine_snapshot(m, out);
}

static int machine_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct coa_table *endorsements = &workspace_machine_of(m)->endorsements;
    struct mk_reader in = {snapshot.p, snapshot.n};

    coa_table_clear(endorsements);
    if (m->revision >= WORKSPACE_MEMBERS_SINCE)
        coa_table_load(endorsements, &in);
    coa_table_clear(&workspace_machine_of(m)->readers);
    if (m->revision >= MEMBERSHIP_DETAILS_SINCE)
        coa_table_load(&workspace_machine_of(m)->readers, &in);
    machine_clear_storage(workspace_machine_of(m));
    if (m->revision >= WORKSPACE_FILES_SINCE)
        machine_load_storage(workspace_machine_of(m), &in);
    coa_table_clear(&workspace_machine_of(m)->archivers);
    if (m->revision >= WORKSPACE_HOST_ARCHIVES_SINCE)
        coa_table_load(&workspace_machine_of(m)->archivers, &in);
    if (in.failed)
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: the state of workspace is damaged");
    return society_machine_restore(m, MK_BYTES(in.p, in.n), reterr);
}

static void machine_free(struct mk_machine *m)
{
    coa_table_clear(&workspace_machine_of(m)->endorsements);
    coa_table_clear(&workspace_machine_of(m)->readers);
    machine_clear_storage(workspace_machine_of(m));
    coa_table_clear(&workspace_machine_of(m)->archivers);
    society_machine_free(m);
}

int workspace_machine_open(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {.name = "workspace",
                                              .version = 1,
                                              .surfaces = workspace_surfaces,
                                              .n_surfaces = WORKSPACE_SURFACES,
                                              .apply = machine_apply,
                                              .query = workspace_query,
                                              .snapshot = machine_snapshot,
                                              .restore = machine_restore,
                                              .advanced = machine_advanced,
                                              .waits_for = machine_waits_for,
                                              .free = machine_free,
                                              .revision = WORKSPACE_HOST_ARCHIVES_SINCE,
                                              .baseline = WORKSPACE_LIMITS_HOSTS_SINCE,
                                              .revised = machine_revised,
                                              .caps = machine_caps,
                                              .file_hooks = &workspace_file_hooks};
    struct workspace_machine *w = mk_alloc(sizeof *w);

    (void)reterr;
    w->base = (struct society_machine){{&ops}, &workspace_totals_type, &w->totals};
    w->terms = *(const struct workspace_content *)s->content;
    w->totals.due_ms = 1; /* so that a new committee learns the time */
    society_machine_table(&w->base, &w->posted, &workspace_posted_type, sizeof(struct mk_id));
    society_machine_table(&w->base, &w->authors, &workspace_author_type, sizeof(struct mk_peer));
    society_machine_since(&w->base, 1, &society_retention_type, &w->retention);
    w->endorsements = society_endorsements();
    w->readers = (struct coa_table){&mk_peer_type, sizeof(struct mk_peer)};
    w->usage = (struct coa_table){&workspace_usage_type, sizeof(struct mk_peer)};
    w->floors = (struct coa_table){&workspace_floor_type, sizeof(struct mk_peer)};
    w->allowances = (struct coa_table){&workspace_allowance_type, sizeof(struct mk_peer)};
    w->unfinished = (struct coa_table){&workspace_deadline_type, sizeof(struct workspace_copy)};
    w->expiring = w->unfinished;
    w->adopted = (struct coa_table){&workspace_adopted_type, sizeof(struct workspace_copy)};
    w->removals =
        (struct coa_table){&workspace_removal_type, COA_KEY_SIZE(workspace_removal, artifact)};
    w->spares = (struct coa_table){&workspace_copy_type, sizeof(struct workspace_copy)};
    w->archivers = (struct coa_table){&workspace_author_type, sizeof(struct mk_peer)};
    *ret = &w->base.machine;
    return 0;
}
