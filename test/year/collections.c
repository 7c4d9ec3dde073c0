/* collections.c - the workload of the example's collections: jobs pass through a queue, their
 * results stay for a week, and workers come and go. */
#include "workload.h"

#include <mosaik/collection.h>

enum { EVENTS, JOBS, RESULTS, WORKERS }; /* the machine sorts them by name */

#define RESULT_DAYS 7u

static int collections_write(struct run *r, const struct mk_key *writer, unsigned surface,
                             struct mk_op op)
{
    const struct mk_surface_spec *spec = &run_machine(r)->ops->surfaces[surface];

    return run_send(r, writer,
                    &(struct mk_collection_command){mk_str_of(spec->name), op,
                                                    mk_surface_id(spec, &MK_ZERO_ID)});
}

static struct mk_bytes collections_key(struct run *r, uint64_t number)
{
    return mk_encode_in(&r->scratch, &mk_u64_type, &number);
}

static int collections_enqueue(struct run *r, const struct mk_key *writer, uint64_t job)
{
    /* Its title is "job", and it has no tags. */
    const struct mk_op_ranked entry = {job, collections_key(r, job), MK_BYTES("\3job\0", 5)};

    return collections_write(r, writer, JOBS,
                             (struct mk_op){mk_op_Enqueue, .u.enqueue = {{&entry, 1}}});
}

static void collections_remove(struct run *r, const struct mk_key *writer, unsigned surface,
                               struct mk_bytes key)
{
    run_must(r, collections_write(r, writer, surface,
                                  (struct mk_op){mk_op_Remove, .u.remove = {{&key, 1}}}));
}

static void collections_use(struct run *r, unsigned n)
{
    const struct mk_key *writer = run_writer(r, 0);
    const struct mk_bytes name = MK_BYTES("\6worker", 7);
    const struct mk_op_items items = {{&name, 1}};
    const uint64_t results = run_commits(r, RESULTS);

    run_must(r, collections_write(r, writer, WORKERS, (struct mk_op){mk_op_Add, .u.add = items}));
    for (unsigned i = 0; i < n; i++) {
        const uint64_t job = run_serial(r);
        const struct mk_op_entry result = {collections_key(r, r->day % RESULT_DAYS * n + i),
                                           MK_BYTES("\0", 1)};

        run_must(r, collections_enqueue(r, writer, job));
        collections_remove(r, writer, JOBS, collections_key(r, job));
        collections_remove(r, writer, RESULTS, result.key);
        run_must(r, collections_write(r, writer, RESULTS,
                                      (struct mk_op){mk_op_Extend, .u.extend = {{&result, 1}}}));
        run_must(r, collections_write(r, writer, EVENTS,
                                      (struct mk_op){mk_op_Append, .u.append = items}));
    }
    collections_remove(r, writer, WORKERS, name);
    run_await(r, RESULTS, results + n, "a result was not stored");
}

/* The queue's capacity drops what it cannot hold. */
static void collections_careless(struct run *r)
{
    const struct mk_key *writer = run_stranger(r);

    for (unsigned i = 0; i < 1500; i++)
        collections_enqueue(r, writer, run_serial(r));
}

const struct workload collections_workload = {"collections", collections_use, collections_careless};
