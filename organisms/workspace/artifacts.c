/* artifacts.c - the commands on artifacts.
 *
 * Declare reserves the size, and the bytes go to the members' file stores (pending.c). Released
 * gateways send the bytes through the log instead: Begin reserves the size, Put stores chunks in
 * any order, and Finish checks the hash. A whole artifact never changes, so any owner's copy is as
 * good as another's. */
#include "workspace/state.h"

#include <internal/apply.h>

#include <inttypes.h>

#define LIFTED_MIB (1u << 20) /* more than the disks of most hosts, which are then the limit */

/* The content is part of the id, so a society cannot change the limits that were meant for memory.
 */
static bool artifacts_are_lifted(const struct workspace_machine *w)
{
    return workspace_has_files(w) && w->retention.retains;
}

static uint32_t artifacts_total_mib(const struct workspace_machine *w)
{
    const struct workspace_content *usual = workspace_service.content.defaults;
    const uint32_t mib = w->terms.artifacts_mib;

    return artifacts_are_lifted(w) &&
                   (mib == usual->artifacts_mib || mib == WORKSPACE_ARTIFACTS_MIB_MAX)
               ? LIFTED_MIB
               : mib;
}

static uint32_t artifacts_quota_mib(const struct workspace_machine *w)
{
    const struct workspace_content *usual = workspace_service.content.defaults;

    return artifacts_are_lifted(w) && w->terms.quota_mib == usual->quota_mib ? LIFTED_MIB
                                                                             : w->terms.quota_mib;
}

static const char *artifacts_remedy(const struct workspace_machine *w)
{
    if (artifacts_are_lifted(w))
        return "remove artifacts with `coalition artifact rm`";
    return w->retention.retains
               ? "remove artifacts with `coalition artifact rm`, or wait until old ones are "
                 "archived"
               : "remove artifacts with `coalition artifact rm`, or wait until they expire";
}

struct mk_cap workspace_artifacts_cap(const struct workspace_machine *w,
                                      const struct mk_surfaces *s)
{
    return (struct mk_cap){"artifacts", mk_map_count(s, WORKSPACE_ARTIFACTS),
                           artifacts_are_lifted(w) ? WORKSPACE_RETAINED_MAX
                                                   : WORKSPACE_ARTIFACTS_MAX,
                           .remedy = artifacts_remedy(w)};
}

struct mk_cap workspace_bytes_cap(const struct workspace_machine *w)
{
    return (struct mk_cap){"artifact_bytes", w->totals.artifact_bytes,
                           (uint64_t)artifacts_total_mib(w) << 20, .remedy = artifacts_remedy(w)};
}

bool workspace_chunk(const struct mk_surfaces *s, struct mk_bytes *ret,
                     const struct workspace_place *place, struct mk_arena *arena)
{
    struct mk_bytes key = mk_encode_in(arena, &workspace_place_type, place), stored;

    return mk_map_get(s, WORKSPACE_CHUNKS, key, &stored) == 0 &&
           mk_decode(ret, &workspace_data_type, stored, NULL, NULL) == 0;
}

static int artifacts_remove(struct workspace_machine *w, struct mk_apply *a,
                            const struct workspace_copy *copy)
{
    workspace_set_copy(w, a, copy, NULL, WORKSPACE_IN_CHUNKS);
    return 0;
}

/* --- room ------------------------------------------------------------------------------------- */

static struct workspace_usage artifacts_usage(const struct workspace_machine *w, struct mk_apply *a,
                                              const struct mk_peer *owner)
{
    const struct workspace_usage *known = coa_table_find(&w->usage, owner);
    struct workspace_usage own = {*owner};
    struct workspace_entries all;

    if (workspace_has_files(w))
        return known != NULL ? *known : own;
    all = workspace_entries_of(a, WORKSPACE_ARTIFACTS);
    for (const struct workspace_entry *e = all.v; e < all.v + all.n; e++) {
        if (mk_peer_eq(&((const struct workspace_copy *)e->key)->owner, owner)) {
            own.count++;
            own.bytes += ((const struct workspace_artifact *)e->value)->bytes;
        }
    }
    return own;
}

static int artifacts_admit(struct workspace_machine *w, struct mk_apply *a,
                           const struct mk_peer *owner, uint32_t bytes, uint32_t quota_mib)
{
    const struct workspace_usage own = artifacts_usage(w, a, owner);
    const struct mk_cap count = workspace_artifacts_cap(w, mk_apply_surfaces(a));
    const struct mk_cap size = workspace_bytes_cap(w);

    if (bytes > WORKSPACE_ARTIFACT_MAX)
        return mk_refuse(a, "bytes: an artifact has %u MiB at most", WORKSPACE_ARTIFACT_MAX >> 20);
    if (own.bytes + bytes > (uint64_t)quota_mib << 20)
        return mk_refuse(a, "full: a key keeps %" PRIu32 " MiB at most; %s", quota_mib,
                         artifacts_remedy(w));
    if (own.unfinished >= WORKSPACE_UNFINISHED_OF_KEY)
        return mk_refuse(a, "full: this key has %u unfinished uploads; each ends after an hour",
                         WORKSPACE_UNFINISHED_OF_KEY);
    return mk_cap_admit(a, &count, owner, own.count, 1) != 0
               ? MK_EREFUSED
               : mk_cap_admit(a, &size, owner, own.bytes, bytes);
}

/* Chunks are in memory, so the limits of the content go on applying to them. */
static int artifacts_admit_chunks(struct workspace_machine *w, struct mk_apply *a, uint32_t bytes)
{
    const struct mk_cap cap = {"chunk_bytes", w->storage.chunk_bytes,
                               (uint64_t)w->terms.artifacts_mib << 20,
                               .remedy = "wait for other uploads to end, or upgrade the gateway"};
    uint64_t own;

    if (!artifacts_are_lifted(w))
        return 0;
    own = artifacts_usage(w, a, mk_apply_sender(a)).chunk_bytes;
    if (own + bytes > (uint64_t)w->terms.quota_mib << 20)
        return mk_refuse(a, "full: a key uploads %" PRIu32 " MiB at a time; %s", w->terms.quota_mib,
                         cap.remedy);
    return mk_cap_admit(a, &cap, mk_apply_sender(a), own, bytes);
}

/* --- attaching -------------------------------------------------------------------------------- */

static bool artifacts_is_stored(struct mk_apply *a, const struct mk_id *artifact, uint32_t bytes)
{
    const struct workspace_file *file = mk_apply_get(a, WORKSPACE_FILES, artifact);

    return file != NULL && file->bytes == bytes;
}

/* Adds or renews a copy. `wanted` is how its bytes will come, unless they are here. */
static int artifacts_open(struct workspace_machine *w, struct mk_apply *a,
                          const struct workspace_begin *c, const struct mk_peer *owner,
                          enum workspace_medium wanted, uint32_t quota_mib)
{
    const struct workspace_copy copy = {c->artifact, *owner};
    const struct workspace_artifact *was = mk_apply_get(a, WORKSPACE_ARTIFACTS, &copy);
    const bool had_chunks =
        was != NULL && workspace_medium_of(a, &copy, was) == WORKSPACE_IN_CHUNKS;
    struct workspace_artifact now = {c->bytes, c->name, .whole = true};
    enum workspace_medium medium = wanted;

    if (was != NULL && was->bytes != c->bytes)
        return mk_refuse(a, "bytes: it was begun with another size; drop it first");
    if (was == NULL && artifacts_admit(w, a, owner, c->bytes, quota_mib) != 0)
        return MK_EREFUSED;
    if (artifacts_is_stored(a, &c->artifact, c->bytes))
        medium = WORKSPACE_IN_FILE;
    else if (was != NULL && was->whole)
        medium = WORKSPACE_IN_CHUNKS;
    else
        now.whole = false;
    if (medium == WORKSPACE_IN_CHUNKS && !had_chunks && artifacts_admit_chunks(w, a, c->bytes) != 0)
        return MK_EREFUSED;
    workspace_renew(w, a, &now);
    workspace_set_copy(w, a, &copy, &now, medium);
    return 0;
}

int workspace_begin(struct workspace_machine *w, struct mk_apply *a,
                    const struct workspace_begin *c)
{
    return artifacts_open(w, a, c, mk_apply_sender(a), WORKSPACE_IN_CHUNKS, artifacts_quota_mib(w));
}

int workspace_declare(struct workspace_machine *w, struct mk_apply *a,
                      const struct workspace_begin *c)
{
    return artifacts_open(w, a, c, mk_apply_sender(a), WORKSPACE_IN_UPLOAD, artifacts_quota_mib(w));
}

/* The file was within its owner's quota once, so only the caps of all keys apply. Until a
 * quorum says so, the copy is the host's own. The endorsement stands even if that is refused. */
int workspace_adopt(struct workspace_machine *w, struct mk_apply *a,
                    const struct workspace_adopt *c, struct mk_bytes command)
{
    const struct workspace_copy copy = {c->file.artifact, c->owner};
    const struct mk_roster *roster = mk_apply_roster(a);
    const struct workspace_artifact *was = mk_apply_get(a, WORKSPACE_ARTIFACTS, &copy);
    const enum workspace_adoption adoption = workspace_adoption_of(&w->base.machine, &copy);

    if (!society_sent_by_member(a) || !w->retention.retains)
        return mk_refuse(a, "sender: only a host of a society adopts an artifact");
    if (mk_peer_eq(&c->owner, &(struct mk_peer){{0}}))
        return mk_refuse(a, "owner: it must be a key");
    if (was != NULL || adoption == WORKSPACE_REMOVED)
        return 0;
    if (adoption == WORKSPACE_MAYBE_REMOVED)
        return mk_refuse(a, "removed: its owner may have removed it");
    if (!society_endorse(&w->endorsements, a, command)) {
        const uint32_t quota_mib =
            workspace_limits_hosts(w, a) ? artifacts_quota_mib(w) : LIFTED_MIB;

        if (artifacts_open(w, a, &c->file, mk_apply_sender(a), WORKSPACE_IN_UPLOAD, quota_mib) != 0)
            return MK_EREFUSED;
        coa_table_put(&w->adopted,
                      &(struct workspace_adopted){{copy.artifact, *mk_apply_sender(a)}, c->owner});
        return 0;
    }
    if (artifacts_open(w, a, &c->file, &c->owner, WORKSPACE_IN_UPLOAD, LIFTED_MIB) != 0)
        return MK_EREFUSED;
    society_endorsements_spend(&w->endorsements, a, command);
    for (size_t i = 0; i < roster->peers.n; i++) {
        if (!mk_peer_eq(&roster->peers.v[i], &c->owner))
            artifacts_remove(w, a, &(struct workspace_copy){copy.artifact, roster->peers.v[i]});
    }
    return 0;
}

int workspace_put(struct mk_apply *a, const struct workspace_put *c)
{
    const struct workspace_place place = {{c->artifact, *mk_apply_sender(a)}, c->index};
    const struct workspace_artifact *begun = mk_apply_get(a, WORKSPACE_ARTIFACTS, &place.copy);

    if (begun == NULL || workspace_medium_of(a, &place.copy, begun) == WORKSPACE_IN_UPLOAD)
        return mk_refuse(a, "artifact: this key has not begun it");
    if (c->data.n == 0 || c->data.n != workspace_chunk_bytes(begun->bytes, c->index))
        return mk_refuse(a, "data: the artifact has no such chunk of that size");
    return begun->whole ? 0 : mk_apply_set(a, WORKSPACE_CHUNKS, &place, &c->data);
}

/* A copy with the wrong hash is removed, so that hashing it again costs its owner a new upload. */
int workspace_finish(struct workspace_machine *w, struct mk_apply *a, const struct mk_id *artifact)
{
    const struct workspace_copy copy = {*artifact, *mk_apply_sender(a)};
    struct workspace_artifact *begun = mk_apply_get(a, WORKSPACE_ARTIFACTS, &copy);
    struct mk_bytes *chunks;
    struct mk_hasher hasher;
    struct mk_id hash;
    uint32_t n;

    if (begun == NULL || workspace_medium_of(a, &copy, begun) == WORKSPACE_IN_UPLOAD)
        return mk_refuse(a, "artifact: this key has not begun it");
    if (begun->whole)
        return 0;
    n = workspace_chunks(begun->bytes);
    chunks = mk_arena_take(mk_apply_arena(a), (n + 1) * sizeof *chunks);
    for (uint32_t i = 0; i < n; i++) {
        if (!workspace_chunk(mk_apply_surfaces(a), &chunks[i], &(struct workspace_place){copy, i},
                             mk_apply_arena(a)))
            return mk_refuse(a, "missing: chunk %" PRIu32 " has not been put", i);
    }
    mk_hasher_init(&hasher);
    for (uint32_t i = 0; i < n; i++)
        mk_hasher_put(&hasher, chunks[i].p, chunks[i].n);
    hash = mk_hasher_end(&hasher);
    if (!mk_id_eq(&hash, artifact))
        return artifacts_remove(w, a, &copy);
    begun->whole = true;
    workspace_renew(w, a, begun);
    workspace_set_copy(w, a, &copy, begun,
                       artifacts_is_stored(a, artifact, begun->bytes) ? WORKSPACE_IN_FILE
                                                                      : WORKSPACE_IN_CHUNKS);
    return 0;
}

/* --- keeping and removing --------------------------------------------------------------------- */

/* Removes those among these adopted copies that hosts hold in the key's name. */
static void artifacts_remove_adopted(struct workspace_machine *w, struct mk_apply *a,
                                     struct coa_range rows, const struct mk_peer *key)
{
    for (size_t i = rows.end; i > rows.first; i--) {
        const struct workspace_adopted row =
            *(struct workspace_adopted *)coa_table_at(&w->adopted, i - 1);

        if (mk_peer_eq(&row.named, key))
            artifacts_remove(w, a, &row.copy);
    }
}

/* It is recorded even without a copy, which a host may be about to adopt. */
int workspace_drop(struct workspace_machine *w, struct mk_apply *a, const struct mk_id *artifact)
{
    const struct mk_peer *owner = mk_apply_sender(a);

    workspace_note_removal(w, owner, artifact);
    artifacts_remove_adopted(w, a, coa_table_range(&w->adopted, artifact, sizeof *artifact), owner);
    return artifacts_remove(w, a, &(struct workspace_copy){*artifact, *owner});
}

void workspace_evict_artifacts(struct workspace_machine *w, struct mk_apply *a,
                               const struct mk_peer *key)
{
    workspace_note_removal(w, key, NULL);
    artifacts_remove_adopted(w, a, (struct coa_range){0, w->adopted.n}, key);
    workspace_expire_artifacts(w, a, key);
}

/* Each `until_ms` moves by a century, so it still tells when `keep` has passed. */
int workspace_retain(struct workspace_machine *w, struct mk_apply *a)
{
    struct workspace_entries all;

    if (w->retention.retains)
        return 0;
    w->retention = (struct society_retention){.retains = true};
    coa_table_clear(&w->expiring);
    if (workspace_has_files(w))
        mk_apply_save_memory(a);
    all = workspace_entries_of(a, WORKSPACE_ARTIFACTS);
    for (const struct workspace_entry *e = all.v; e < all.v + all.n; e++) {
        struct workspace_artifact artifact = *(const struct workspace_artifact *)e->value;

        artifact.until_ms += artifact.whole ? SOCIETY_CENTURY_MS : 0;
        mk_apply_set(a, WORKSPACE_ARTIFACTS, e->key, &artifact);
    }
    return 0;
}

int workspace_forget(struct workspace_machine *w, struct mk_apply *a,
                     const struct workspace_forget *c)
{
    const struct workspace_artifact *kept = mk_apply_get(a, WORKSPACE_ARTIFACTS, &c->copy);

    return kept != NULL && kept->until_ms == c->until_ms ? artifacts_remove(w, a, &c->copy) : 0;
}

void workspace_expire_artifacts(struct workspace_machine *w, struct mk_apply *a,
                                const struct mk_peer *evicted)
{
    struct workspace_entries all;

    if (workspace_has_files(w) && evicted == NULL) {
        workspace_expire_copies(w, a);
        return;
    }
    all = workspace_entries_of(a, WORKSPACE_ARTIFACTS);
    for (const struct workspace_entry *e = all.v; e < all.v + all.n; e++) {
        const struct workspace_artifact *artifact = e->value;
        const struct workspace_copy *copy = e->key;
        const bool expires = !artifact->whole || society_timers_run(&w->retention);

        if (expires)
            workspace_wake_at(w, a, artifact->until_ms);
        if ((expires && artifact->until_ms <= mk_apply_time_ms(a)) ||
            (evicted != NULL && mk_peer_eq(evicted, &copy->owner)))
            artifacts_remove(w, a, copy);
    }
}
