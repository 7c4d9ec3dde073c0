/* files.c - a member's file store in its status, and what that means for an operator. */
#include "group/files/parts.h"
#include "group/files/files.h"
#include "node/node.h"
#include "node/status.h"

#include <internal/stored_files.h>

#include <stdio.h>

#define FILES_ADVICE \
    "start any host that is down, or copy `files` from a backup into a node's `dir`"

void mk_files_put_status(json_t *io, const struct mk_host *h)
{
    struct mk_filestore *store = mk_group_filestore(h->group);
    struct mk_filestore_status s;
    json_t *o;

    if (store == NULL)
        return;
    mk_filestore_status(store, &s);
    o = json_pack("{s:b}", "complete", s.complete);
    mk_json_u64(o, "count", s.files);
    mk_json_u64(o, "bytes", s.bytes);
    mk_json_u64(o, "missing", s.missing);
    mk_json_u64(o, "missing_bytes", s.missing_bytes);
    mk_json_u64(o, "unavailable", s.unavailable);
    mk_json_u64(o, "lost", s.lost);
    mk_json_u64(o, "damaged", s.damaged);
    if (s.error != 0)
        json_object_set_new(o, "error", json_string(s.error == MK_ENOSPACE ? "full" : "io"));
    json_object_set_new(io, "files", o);
}

static long long files_number(const json_t *files, const char *key)
{
    return json_integer_value(json_object_get(files, key));
}

static bool files_report(struct mk_files_problem *ret, const json_t *files, const char *key,
                         const char *cause, const char *advice)
{
    *ret = (struct mk_files_problem){.advice = advice, .lasts = true};
    snprintf(ret->text, sizeof ret->text, "lacks %lld of %lld files, %s", files_number(files, key),
             files_number(files, "count"), cause);
    return true;
}

bool mk_files_problem_of(struct mk_files_problem *ret, const json_t *component)
{
    const json_t *files = json_object_get(component, "files");
    const char *error = json_string_value(json_object_get(files, "error"));

    if (error != NULL) {
        const bool full = mk_str_is(mk_str_of(error), "full");

        *ret = (struct mk_files_problem){
            .advice = full ? "free some space on that disk; the node then recovers by itself"
                           : "check that disk, and the permissions of `files` in the node's `dir`",
            .lasts = true};
        snprintf(ret->text, sizeof ret->text, "cannot store files: %s",
                 full ? "its disk is too full" : "writing fails");
        return true;
    }
    if (files_number(files, "lost") > 0)
        return files_report(ret, files, "lost", "which no member has any more",
                            FILES_ADVICE "; `coalition replay DIR` names them");
    if (files_number(files, "missing") == 0)
        return false;
    if (json_is_true(json_object_get(files, "complete")))
        return files_report(ret, files, "missing", "which no reachable member has", FILES_ADVICE);
    files_report(ret, files, "missing", "and is fetching them",
                 "keep the other members running until it has them");
    ret->lasts = false;
    return true;
}
