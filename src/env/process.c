/* process.c - texts from and to a world's child, and the commands of mk_input on top of that.
 *
 * A task hands out one text each time it runs and queues itself again before it calls the owner. So
 * the owner may pause or close from any callback. */
#include "env/env_ops.h"

#include "base/assert.h"
#include "env/lines.h"
#include <mosaik/process.h>
#include <string.h>

struct process {
    struct mk_process *owner;
    struct mk_child child;
    struct mk_lines texts;
    struct mk_task deliver;
    bool paused, ended, end_told, calling;
    int status;
};

static void process_free(struct process *p)
{
    mk_lines_done(&p->texts);
    mk_free(p);
}

/* After a pause, reading resumes only when all that was read has been delivered. */
static void process_throttle(struct process *p, bool paused)
{
    p->child.paused = paused;
    p->owner->env->ops->child_update(&p->child);
}

static void process_deliver_cb(struct mk_task *t)
{
    struct process *p = mk_container_of(t, struct process, deliver);
    struct mk_str text;
    int rv;

    if (p->paused || p->end_told)
        return;
    rv = mk_lines_next(&p->texts, &text, /* at_end= */ p->ended);
    p->calling = true; /* the text is lent for the whole call, also past a close */
    if (rv != MK_ENOTFOUND) {
        mk_later(p->owner->env, t);
        p->owner->text(p->owner, text, rv);
    } else if (p->ended) {
        p->end_told = true;
        p->owner->end(p->owner, p->status);
    } else {
        process_throttle(p, false);
    }
    p->calling = false;
    if (p->owner == NULL)
        process_free(p);
}

void mk_child_output(struct mk_child *c, struct mk_bytes bytes)
{
    struct process *p = mk_container_of(c, struct process, child);

    mk_lines_put(&p->texts, bytes.p, bytes.n);
    mk_later(p->owner->env, &p->deliver);
}

void mk_child_ended(struct mk_child *c, int status)
{
    struct process *p = mk_container_of(c, struct process, child);

    p->ended = true;
    p->status = status;
    mk_later(p->owner->env, &p->deliver);
}

static int process_start(struct mk_env *e, struct mk_process *owner, const char *command,
                         struct mk_child child, size_t text_max, struct mk_fault *reterr)
{
    struct process *p = mk_alloc(sizeof *p);
    int rv;

    p->owner = owner;
    p->child = child;
    p->texts = (struct mk_lines){.max = text_max, .nul = child.separator == '\0'};
    p->deliver.cb = process_deliver_cb;
    rv = e->ops->child_open(e, &p->child, command, reterr);
    owner->env = e;
    owner->impl = rv == 0 ? p : NULL;
    if (rv != 0)
        process_free(p);
    return rv;
}

int mk_process_open(struct mk_env *e, struct mk_process *p, const char *command, char separator,
                    size_t text_max, struct mk_fault *reterr)
{
    MK_ASSERT(p->text != NULL && p->end != NULL);
    if (separator != '\n' && separator != '\0')
        return mk_fault(reterr, MK_EINVALID, "texts are separated by a newline or by a NUL");
    return process_start(e, p, command, (struct mk_child){.separator = separator, .reads = true},
                         text_max > 0 ? text_max : MK_PROCESS_TEXT_MAX, reterr);
}

int mk_process_write(struct mk_process *owner, struct mk_str text)
{
    struct process *p = owner->impl;

    if (p == NULL || p->ended || !p->child.reads)
        return MK_ECLOSED;
    if (text.n > 0 && memchr(text.p, p->child.separator, text.n) != NULL)
        return MK_EINVALID;
    if (p->child.input.n >= MK_PROCESS_QUEUE_MAX)
        return MK_EFULL;
    mk_buf_put(&p->child.input, text.p, text.n);
    mk_buf_put_u8(&p->child.input, (uint8_t)p->child.separator);
    owner->env->ops->child_update(&p->child);
    return 0;
}

void mk_process_close(struct mk_process *owner)
{
    struct process *p = owner->impl;

    if (p == NULL)
        return;
    owner->impl = NULL;
    p->owner = NULL;
    owner->env->ops->child_close(&p->child);
    mk_later_cancel(&p->deliver);
    mk_buf_done(&p->child.input);
    if (!p->calling)
        process_free(p);
}

/* --- a command as an input: its standard input is empty, and it can be paused ----------------- */

struct command {
    struct mk_input_impl base; /* first */
    struct mk_input *in;
    struct mk_process process;
};

static void process_command_text(struct mk_process *p, struct mk_str text, int status)
{
    struct mk_input *in = mk_container_of(p, struct command, process)->in;

    in->line(in, text, status);
}

static void process_command_end(struct mk_process *p, int status)
{
    struct mk_input *in = mk_container_of(p, struct command, process)->in;

    in->end(in, status);
}

static void process_command_pause(struct mk_input *in, bool paused)
{
    struct command *c = in->impl;
    struct process *p = c->process.impl;

    if (p->paused == paused)
        return;
    p->paused = paused;
    process_throttle(p, true);
    mk_later(in->env, &p->deliver);
}

static void process_command_close(struct mk_input *in)
{
    struct command *c = in->impl;

    mk_process_close(&c->process);
    mk_free(c);
}

int mk_input_command_open(struct mk_env *e, struct mk_input *in, const struct mk_input_spec *spec,
                          struct mk_fault *reterr)
{
    struct command *c = mk_alloc(sizeof *c);
    int rv;

    *c = (struct command){{process_command_pause, process_command_close},
                          in,
                          {process_command_text, process_command_end}};
    rv = process_start(e, &c->process, spec->command, (struct mk_child){.separator = '\n'},
                       spec->line_max > 0 ? spec->line_max : MK_INPUT_LINE_MAX, reterr);
    if (rv == 0)
        in->impl = c;
    else
        mk_free(c);
    return rv;
}
