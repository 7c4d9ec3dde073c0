/* workspace.c - the workload of a workspace: agents hold a folder, hand in a file and tell of it.
 */
#include "workload.h"

#include "workspace/workspace.h"

#include <inttypes.h>

static int workspace_hold_some(struct run *r, const struct mk_key *writer, uint64_t until_ms)
{
    const struct mk_str name =
        mk_str_of(mk_arena_printf(&r->scratch, "src/%" PRIu64 "/**", run_serial(r)));

    return run_send(
        r, writer,
        &(struct workspace_command){workspace_command_Take, .u.take = {{&name, 1}, until_ms}});
}

static int workspace_add_hold(struct run *r, const struct mk_key *writer)
{
    return workspace_hold_some(r, writer, run_machine_ms(r) + 8 * COA_HOUR_MS);
}

static int workspace_mail(struct run *r, const struct mk_key *writer, uint64_t sent_ms, size_t n)
{
    struct workspace_command c = {workspace_command_Post,
                                  .u.post = {writer->peer, .sent_ms = sent_ms,
                                             .act = {run_serial(r), .body = run_filler(r, n)}}};

    mk_sign_value(&workspace_letter_type, &c.u.post, WORKSPACE_LETTER_TAG, run_deployment(r),
                  writer);
    return run_send(r, writer, &c);
}

static int workspace_add_letter(struct run *r, const struct mk_key *writer)
{
    return workspace_mail(r, writer, run_machine_ms(r), 4000);
}

static int workspace_store(struct run *r, const struct mk_key *writer, uint32_t bytes)
{
    const uint64_t serial = run_serial(r);
    uint8_t *data = mk_arena_take(&r->scratch, bytes);
    struct workspace_command c = {workspace_command_Begin};
    struct mk_id id;
    int rv;

    for (unsigned i = 0; i < sizeof serial; i++)
        data[i] = (uint8_t)(serial >> 8 * i);
    id = mk_hash(MK_BYTES(data, bytes));
    c.u.begin = (struct workspace_begin){id, bytes, MK_STR("result.bin")};
    rv = run_send(r, writer, &c);
    c = (struct workspace_command){workspace_command_Put, .u.put = {id, 0, {data, bytes}}};
    if (rv == 0)
        rv = run_send(r, writer, &c);
    c = (struct workspace_command){workspace_command_Finish, .u.finish = {id}};
    return rv != 0 ? rv : run_send(r, writer, &c);
}

static int workspace_add_small(struct run *r, const struct mk_key *writer)
{
    return workspace_store(r, writer, 100);
}

static int workspace_add_large(struct run *r, const struct mk_key *writer)
{
    return workspace_store(r, writer, 32u << 10);
}

static void workspace_use(struct run *r, unsigned n)
{
    const struct mk_str all = MK_STR("**");
    const uint64_t letters = run_commits(r, WORKSPACE_MAIL);

    for (unsigned i = 0; i < n; i++) {
        const struct mk_key *writer = run_writer(r, i % 8);

        run_must(r, workspace_add_hold(r, writer));
        run_must(r, workspace_add_small(r, writer));
        run_must(r, workspace_mail(r, writer, run_machine_ms(r), 100));
        run_must(r, run_send(r, writer,
                             &(struct workspace_command){workspace_command_Release,
                                                         .u.release = {{&all, 1}}}));
    }
    run_await(r, WORKSPACE_MAIL, letters + n, "a letter was not stored");
}

static void workspace_careless(struct run *r)
{
    const struct mk_key *writer = run_stranger(r);

    for (unsigned i = 0; i < 8; i++) {
        workspace_hold_some(r, writer, run_wrong_ms(r));
        workspace_mail(r, writer, run_wrong_ms(r), 100);
    }
    run_flood(r, workspace_add_hold);
}

static const struct fill fills[] = {
    {"holds", workspace_add_hold, .reserve = true, .slow = true},
    {"mail_bytes", workspace_add_letter, .small = "mail_kib = 133", .reserve = true},
    {"artifacts", workspace_add_small, .reserve = true, .slow = true},
    {"artifact_bytes", workspace_add_large, .small = "artifacts_mib = 1",
     .large = "artifacts_mib = 64", .reserve = true},
    {0},
};

const struct workload workspace_workload = {"workspace", workspace_use, workspace_careless, fills};
