/* join_mandate.c - see join_mandate.h. */
#include "join_mandate.h"

#include "gateway/directory/mandate.h"
#include "gateway/directory/mandate_edit.h"
#include "gateway/door.h"
#include "supervisor/supervisor.h"

#define JOIN_MANDATE_MAX (1u << 20)

/* Of what a mandate can allow, only files, money and calls reach beyond the society, and only
 * `answers` takes a decision from the owner. */
int society_mandate_review(struct society_mandate *io, struct mk_str proposed,
                           struct mk_fault *reterr)
{
    json_t *mandate = door_mandate_read("its mandate", mk_str_bytes(proposed), reterr);
    const json_t *folders = json_object_get(mandate, "folders");

    if (mandate == NULL)
        return MK_EINVALID;
    for (size_t i = 0; i < json_array_size(folders); i++) {
        if (!mk_str_is(web_str(json_array_get(folders, i)), DOOR_OUTBOX))
            io->warning = "hand your files to the society; see `folders`";
    }
    if (io->warning == NULL && web_get_number(mandate, "per_day") > 0)
        io->warning = "spend money; see [spend]";
    if (io->warning == NULL && web_has(mandate, "calls"))
        io->warning = "send commands to other organisms; see [[call]]";
    if (io->warning == NULL && web_is(mandate, "answers", "agent"))
        io->warning = "answer questions and accept its own results; see `answers`";
    if (io->warning == NULL && web_has(mandate, "history"))
        io->warning = "read the history of other organisms; see [[history]]";
    json_decref(mandate);
    return 0;
}

/* The inviter has no say in these two. A job does not come back to deliver its queue or to continue
 * a task, so for it they are off. */
static bool join_turns_on(struct coa_tool *t, const char *on, const char *off, bool is_job)
{
    return coa_tool_has(t, on) || (!is_job && !coa_tool_has(t, off));
}

int society_mandate_choose(struct coa_tool *t, struct society_mandate *io, struct mk_str proposed,
                           bool is_job)
{
    struct mk_buf text = {0};
    struct mk_fault fault;
    int rv;

    io->offline = join_turns_on(t, "--offline", "--no-offline", is_job);
    mk_buf_put(&text, proposed.p, proposed.n);
    rv = door_mandate_set_offline(&text, "the proposed mandate", io->offline, &fault);
    if (rv == 0)
        rv = door_mandate_set_keep_tasks(
            &text, "the proposed mandate",
            join_turns_on(t, "--keep-tasks", "--no-keep-tasks", is_job), &fault);
    io->text = mk_arena_printf(&t->arena, "%s", mk_buf_text(&text));
    mk_buf_done(&text);
    return coa_tool_fail(t, rv, &fault);
}

int society_mandate_change(struct coa_tool *t, const char *path)
{
    const bool on = coa_tool_has(t, "--offline"), keeps = coa_tool_has(t, "--keep-tasks");
    const bool sets_offline = on || coa_tool_has(t, "--no-offline");
    const bool sets_keeping = keeps || coa_tool_has(t, "--no-keep-tasks");
    struct mk_buf text = {0};
    struct mk_fault fault;
    int rv;

    if (!sets_offline && !sets_keeping)
        return 0;
    rv = mk_files_read(t->loop, &text, path, 0, JOIN_MANDATE_MAX, &fault);
    if (rv == 0 && sets_offline)
        rv = door_mandate_set_offline(&text, path, on, &fault);
    if (rv == 0 && sets_keeping)
        rv = door_mandate_set_keep_tasks(&text, path, keeps, &fault);
    if (rv == 0)
        rv = mk_files_write(t->loop, supervisor_resolve(&t->arena, path), MK_FILES_SECRET,
                            mk_buf_bytes(&text), &fault);
    mk_buf_done(&text);
    return coa_tool_fail(t, rv, &fault);
}
