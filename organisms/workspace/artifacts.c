/* artifacts.c - the rules of artifacts. Begin reserves the size, Put stores chunks in any order,
 * and Finish checks the hash. A whole artifact never changes, so any owner's copy is as good as
 * another's. Readers ask for chunks by query and check the hash themselves. */
#include "workspace/state.h"

#include <inttypes.h>

static const char *artifacts_remedy(const struct workspace_machine *w)
{
    return w->retention.retains
               ? "remove artifacts with `coalition artifact rm`, or wait until old ones are "
                 "archived"
               : "remove artifacts with `coalition artifact rm`, or wait until they expire";
}

struct mk_cap workspace_artifacts_cap(const struct workspace_machine *w,
                                      const struct mk_surfaces *s)
{
    return (struct mk_cap){"artifacts", mk_map_count(s, WORKSPACE_ARTIFACTS),
                           WORKSPACE_ARTIFACTS_MAX, .remedy = artifacts_remedy(w)};
}

struct mk_cap workspace_bytes_cap(const struct workspace_machine *w)
{
    return (struct mk_cap){"artifact_bytes", w->totals.artifact_bytes,
                           (uint64_t)w->terms.artifacts_mib << 20, .remedy = artifacts_remedy(w)};
}

/* Lent until the next mutation. */
static bool artifacts_chunk(const struct mk_surfaces *s, struct mk_bytes *ret,
                            const struct workspace_place *place, struct mk_arena *arena)
{
    struct mk_bytes key = mk_encode_in(arena, &workspace_place_type, place), stored;

    return mk_map_get(s, WORKSPACE_CHUNKS, key, &stored) == 0 &&
           mk_decode(ret, &workspace_data_type, stored, NULL, NULL) == 0;
}

static int artifacts_remove(struct workspace_machine *w, struct mk_apply *a,
                            const struct workspace_copy *copy, uint32_t bytes)
{
    for (uint32_t i = 0; i < workspace_chunks(bytes); i++)
        mk_apply_set(a, WORKSPACE_CHUNKS, &(struct workspace_place){*copy, i}, NULL);
    w->totals.artifact_bytes = mk_sub_sat(w->totals.artifact_bytes, bytes);
    return mk_apply_set(a, WORKSPACE_ARTIFACTS, copy, NULL);
}

static int artifacts_keep(struct workspace_machine *w, struct mk_apply *a,
                          const struct workspace_copy *copy, struct workspace_artifact *io)
{
    io->until_ms = mk_apply_time_ms(a) + (io->whole ? w->terms.keep : WORKSPACE_UPLOAD_MS);
    if (io->whole && w->retention.retains)
        io->until_ms += SOCIETY_CENTURY_MS;
    else
        workspace_wake_at(w, a, io->until_ms);
    return mk_apply_set(a, WORKSPACE_ARTIFACTS, copy, io);
}

static int artifacts_admit(struct workspace_machine *w, struct mk_apply *a, uint32_t bytes)
{
    const struct workspace_entries all = workspace_entries_of(a, WORKSPACE_ARTIFACTS);
    const struct mk_cap count = workspace_artifacts_cap(w, mk_apply_surfaces(a));
    const struct mk_cap size = workspace_bytes_cap(w);
    const struct mk_peer *sender = mk_apply_sender(a);
    uint64_t own = 0, own_bytes = 0;

    if (bytes > WORKSPACE_ARTIFACT_MAX)
        return mk_refuse(a, "bytes: an artifact has %u MiB at most", WORKSPACE_ARTIFACT_MAX >> 20);
    for (const struct workspace_entry *e = all.v; e < all.v + all.n; e++) {
        if (mk_peer_eq(&((const struct workspace_copy *)e->key)->owner, sender)) {
            own++;
            own_bytes += ((const struct workspace_artifact *)e->value)->bytes;
        }
    }
    if (own_bytes + bytes > (uint64_t)w->terms.quota_mib << 20)
        return mk_refuse(a, "full: a key keeps %" PRIu32 " MiB at most; %s", w->terms.quota_mib,
                         artifacts_remedy(w));
    return mk_cap_admit(a, &count, sender, own, 1) != 0
               ? MK_EREFUSED
               : mk_cap_admit(a, &size, sender, own_bytes, bytes);
}

int workspace_begin(struct workspace_machine *w, struct mk_apply *a,
                    const struct workspace_begin *c)
{
    const struct workspace_copy copy = {c->artifact, *mk_apply_sender(a)};
    const struct workspace_artifact *was = mk_apply_get(a, WORKSPACE_ARTIFACTS, &copy);
    struct workspace_artifact now = {c->bytes, c->name, .whole = was != NULL && was->whole};

    if (was != NULL && was->bytes != c->bytes)
        return mk_refuse(a, "bytes: it was begun with another size; drop it first");
    if (was == NULL && artifacts_admit(w, a, c->bytes) != 0)
        return MK_EREFUSED;
    if (was == NULL)
        w->totals.artifact_bytes += c->bytes;
    return artifacts_keep(w, a, &copy, &now);
}

int workspace_put(struct mk_apply *a, const struct workspace_put *c)
{
    const struct workspace_place place = {{c->artifact, *mk_apply_sender(a)}, c->index};
    const struct workspace_artifact *begun = mk_apply_get(a, WORKSPACE_ARTIFACTS, &place.copy);

    if (begun == NULL)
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

    if (begun == NULL)
        return mk_refuse(a, "artifact: this key has not begun it");
    if (begun->whole)
        return 0;
    n = workspace_chunks(begun->bytes);
    chunks = mk_arena_take(mk_apply_arena(a), (n + 1) * sizeof *chunks);
    for (uint32_t i = 0; i < n; i++) {
        if (!artifacts_chunk(mk_apply_surfaces(a), &chunks[i], &(struct workspace_place){copy, i},
                             mk_apply_arena(a)))
            return mk_refuse(a, "missing: chunk %" PRIu32 " has not been put", i);
    }
    mk_hasher_init(&hasher);
    for (uint32_t i = 0; i < n; i++)
        mk_hasher_put(&hasher, chunks[i].p, chunks[i].n);
    hash = mk_hasher_end(&hasher);
    begun->whole = mk_id_eq(&hash, artifact);
    return begun->whole ? artifacts_keep(w, a, &copy, begun)
                        : artifacts_remove(w, a, &copy, begun->bytes);
}

int workspace_drop(struct workspace_machine *w, struct mk_apply *a, const struct mk_id *artifact)
{
    const struct workspace_copy copy = {*artifact, *mk_apply_sender(a)};
    const struct workspace_artifact *begun = mk_apply_get(a, WORKSPACE_ARTIFACTS, &copy);

    return begun != NULL ? artifacts_remove(w, a, &copy, begun->bytes) : 0;
}

/* Each `until_ms` moves by a century, so it still tells when `keep` has passed. */
int workspace_retain(struct workspace_machine *w, struct mk_apply *a)
{
    struct workspace_entries all;

    if (w->retention.retains)
        return 0;
    w->retention = (struct society_retention){.retains = true};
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

    return kept != NULL && kept->until_ms == c->until_ms
               ? artifacts_remove(w, a, &c->copy, kept->bytes)
               : 0;
}

void workspace_expire_artifacts(struct workspace_machine *w, struct mk_apply *a,
                                const struct mk_peer *evicted)
{
    const struct workspace_entries all = workspace_entries_of(a, WORKSPACE_ARTIFACTS);

    for (const struct workspace_entry *e = all.v; e < all.v + all.n; e++) {
        const struct workspace_artifact *artifact = e->value;
        const struct workspace_copy *copy = e->key;
        const bool expires = !artifact->whole || society_timers_run(&w->retention);

        if (expires)
            workspace_wake_at(w, a, artifact->until_ms);
        if ((expires && artifact->until_ms <= mk_apply_time_ms(a)) ||
            (evicted != NULL && mk_peer_eq(evicted, &copy->owner)))
            artifacts_remove(w, a, copy, artifact->bytes);
    }
}

static void artifacts_stored(const struct mk_surfaces *s, const struct workspace_copy *copy,
                             struct mk_buf *answer, struct mk_arena *arena)
{
    struct mk_bytes key = mk_encode_in(arena, &workspace_copy_type, copy), value;
    struct workspace_artifact begun;

    if (mk_map_get(s, WORKSPACE_ARTIFACTS, key, &value) != 0 ||
        mk_decode(&begun, &workspace_artifact_type, value, NULL, NULL) != 0)
        return;
    for (uint32_t i = 0; i < workspace_chunks(begun.bytes); i++)
        mk_buf_put_u8(answer,
                      artifacts_chunk(s, &value, &(struct workspace_place){*copy, i}, arena));
}

int workspace_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                    struct mk_buf *answer, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct workspace_query q;
    struct mk_bytes data;
    int rv = 0;

    if (mk_decode(&q, &workspace_query_type, query, NULL, reterr) != 0)
        return MK_EMALFORMED;
    if (q.tag == workspace_query_Retains)
        mk_encode(answer, &mk_bool_type, &workspace_machine_of(m)->retention.retains);
    else if (q.tag == workspace_query_Stored)
        artifacts_stored(s, &q.u.stored, answer, &arena);
    else if (artifacts_chunk(s, &data, &q.u.chunk, &arena))
        mk_buf_put(answer, data.p, data.n);
    else
        rv = mk_fault(reterr, MK_EREFUSED, "chunk: it is not stored");
    mk_arena_done(&arena);
    return rv;
}
