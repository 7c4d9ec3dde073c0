/* queries.c - the workspace's queries. A gateway that fetches a file by them, a chunk at a time,
 * checks the hash itself. */
#include "workspace/state.h"

static void queries_stored(const struct mk_surfaces *s, const struct workspace_copy *copy,
                           struct mk_buf *answer, struct mk_arena *arena)
{
    const struct workspace_artifact *begun = workspace_get(s, WORKSPACE_ARTIFACTS, copy, arena);
    struct mk_bytes data;

    for (uint32_t i = 0; begun != NULL && i < workspace_chunks(begun->bytes); i++)
        mk_buf_put_u8(answer,
                      begun->whole ||
                          workspace_chunk(s, &data, &(struct workspace_place){*copy, i}, arena));
}

static int queries_chunk(const struct workspace_machine *w, const struct mk_surfaces *s,
                         const struct workspace_place *place, struct mk_buf *answer,
                         struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct workspace_file *file =
        workspace_get(s, WORKSPACE_FILES, &place->copy.artifact, arena);
    struct mk_bytes data;

    if (workspace_chunk(s, &data, place, arena)) {
        mk_buf_put(answer, data.p, data.n);
        return 0;
    }
    if (file == NULL || place->index >= workspace_chunks(file->bytes))
        return mk_fault(reterr, MK_EREFUSED, "chunk: it is not stored");
    if (mk_filestore_read(w->store, answer, &(struct mk_file_id){place->copy.artifact, file->bytes},
                          (uint64_t)place->index * WORKSPACE_CHUNK,
                          workspace_chunk_bytes(file->bytes, place->index)) == 0)
        return 0;
    /* The clients of every release repeat a query after this code. */
    return mk_fault(reterr, MK_EFULL, "busy: this host is still fetching the file from the others");
}

int workspace_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                    struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct workspace_machine *w = workspace_machine_of(m);
    struct mk_arena arena = {0};
    struct workspace_query q;
    int rv = 0;

    if (mk_decode(&q, &workspace_query_type, query, NULL, reterr) != 0)
        return MK_EMALFORMED;
    if (q.tag == workspace_query_Retains)
        mk_encode(answer, &mk_bool_type, &w->retention.retains);
    else if (q.tag == workspace_query_Stored)
        queries_stored(s, &q.u.stored, answer, &arena);
    else
        rv = queries_chunk(w, s, &q.u.chunk, answer, &arena, reterr);
    mk_arena_done(&arena);
    return rv;
}
