/* code_wait.c - a command waits for a module from other hosts (code.h). */
#include "code.h"
#include "host/code/code_fetch.h"
#include "program.h"

#include <mosaik/loop.h>

#include <string.h>

#define FETCH_TELL_MS 2000u /* between two lines of a command */

struct fetch_wait {
    struct code_fetch fetch;
    struct code_fetch *caller;
    struct mk_fault *fault;
    int status;
};

static bool fetch_find_for_caller(struct code_fetch *x, struct mk_buf *out,
                                  const struct mk_id *hash)
{
    struct code_fetch *caller = mk_container_of(x, struct fetch_wait, fetch)->caller;

    return caller->find != NULL && caller->find(caller, out, hash);
}

static void fetch_on_end(struct code_fetch *x, int status, const struct mk_fault *why)
{
    struct fetch_wait *w = mk_container_of(x, struct fetch_wait, fetch);

    w->status = status;
    if (status != 0)
        mk_fault_from(w->fault, status, why, "%s", why->text);
}

static bool fetch_has_ended(void *arg)
{
    return ((const struct code_fetch *)arg)->impl == NULL;
}

int code_fetch_wait(struct code_fetch *x, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct fetch_wait w = {
        {x->from, x->hash, x->names, fetch_find_for_caller, fetch_on_end}, x, reterr};
    struct mk_fault told = {{0}};

    code_fetch_start(&w.fetch, timeout_ms);
    while (!mk_loop_run_until(mk_code_sources_loop(&x->from), fetch_has_ended, &w.fetch,
                              FETCH_TELL_MS)) {
        const struct mk_fault line = code_fetch_progress(&w.fetch);

        if (strcmp(line.text, told.text) != 0)
            complain_from(STATUS_DONE, &line, "%s", line.text);
        told = line;
    }
    x->module = w.fetch.module;
    x->interpreter = w.fetch.interpreter;
    return w.status;
}
