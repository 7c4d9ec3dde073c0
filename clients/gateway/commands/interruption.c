/* interruption.c - see interruption.h. */
#include "gateway/commands/interruption.h"

#include <mosaik/text.h>

#include <unistd.h>

static const struct door_interruption *interruption_caught;

const char *door_interruption_key(const json_t *call)
{
    const json_t *arguments = json_object_get(call, "arguments");

    return web_has(arguments, "once") ? web_get_text(arguments, "once")
                                      : web_get_text(call, "word");
}

void door_interruption_prepare(struct door_interruption *ret, struct coa_tool *t,
                               const json_t *call)
{
    const char *said = mk_arena_printf(
        &t->arena,
        "\ninterrupted, but the action may still take effect; to retry safely, add --once %s\n",
        door_interruption_key(call));

    *ret = (struct door_interruption){.said = mk_str_of(said)};
}

static void interruption_on_signal(int signo)
{
    const struct mk_str said = interruption_caught->said;
    const ssize_t written = write(STDERR_FILENO, said.p, said.n);

    (void)written; /* there is nowhere else to report it */
    (void)raise(signo);
}

void door_interruption_catch(struct door_interruption *i)
{
    const struct sigaction warn = {.sa_handler = interruption_on_signal,
                                   .sa_flags = (int)SA_RESETHAND};

    i->catches = i->said.n > 0 && sigaction(SIGINT, NULL, &i->before) == 0 &&
                 i->before.sa_handler == SIG_DFL;
    if (!i->catches)
        return;
    interruption_caught = i;
    sigaction(SIGINT, &warn, NULL);
}

void door_interruption_release(struct door_interruption *i)
{
    if (i->catches)
        sigaction(SIGINT, &i->before, NULL);
    interruption_caught = NULL;
}
