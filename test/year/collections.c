/* collections.c - the workload of the example's collections: jobs pass through a queue, their
 * results stay for a week, and workers come and go. */
#include "workload.h"

#include "collections/request.h"

#include <inttypes.h>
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

/* --- to the caps ------------------------------------------------------------------------------ */

#define LEASED_NAMES 64u /* of one lease */
#define NAME_BYTES 16u   /* longer ones would add to the set, and not to the cap */

static int collections_request(struct run *r, const struct mk_key *writer,
                               struct mk_request request)
{
    struct mk_buf command = {0};
    int rv;

    mk_request_put(&command, &request);
    rv = run_send_bytes(r, writer, mk_buf_bytes(&command));
    mk_buf_done(&command);
    return rv;
}

static int collections_add_lease(struct run *r, const struct mk_key *holder)
{
    return collections_request(r, holder,
                               (struct mk_request){mk_request_Grant, .u.grant = {COA_DAY_MS}});
}

static int collections_add_leased(struct run *r, const struct mk_key *holder)
{
    const struct mk_surface_spec *spec = &run_machine(r)->ops->surfaces[WORKERS];
    const struct mk_txn_surface workers = {MK_STR("workers"), mk_surface_id(spec, &MK_ZERO_ID)};
    struct mk_bytes names[LEASED_NAMES];
    struct mk_txn_step step = {mk_txn_step_Write,
                               .u.write.op = {mk_op_Add, .u.add = {{names, LEASED_NAMES}}}};
    const struct mk_lease_answer *granted;

    run_must(r, collections_add_lease(r, holder));
    granted = run_answer(r, &mk_lease_answer_type);
    step.u.write.lease = granted->n > 0 ? granted->v[0].info.id : 0;
    for (unsigned i = 0; i < LEASED_NAMES; i++) {
        const struct mk_str name =
            mk_str_of(mk_arena_printf(&r->scratch, "%0*" PRIu64, (int)NAME_BYTES, run_serial(r)));

        names[i] = mk_encode_in(&r->scratch, spec->value, &name);
    }
    return collections_request(
        r, holder,
        (struct mk_request){mk_request_Transaction, .u.txn = {{&workers, 1}, .then = {&step, 1}}});
}

static const struct fill fills[] = {
    {"leases", collections_add_lease, .reserve = true, .slow = true},
    {"leased_key_bytes", collections_add_leased, .reserve = true, .slow = true},
    {0},
};

const struct workload collections_workload = {"collections", collections_use, collections_careless,
                                              fills};
