/* confirm.c - see confirm.h. */
#include "confirm.h"
#include "program.h"
#include "prompt.h"

#include <internal/output.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

/* {NAME} stands for the values of that argument. */
static const struct consequence {
    const char *command, *text;
} confirm_consequences[] = {
    {"agent leave", "This ends the membership of {HOME}, and rejoining needs a new invitation. To "
                    "stop only its gateway, use `coalition agent stop`."},
    {"agent resync", "This makes {HOME} accept its hosts' older data, without the work that they "
                     "have lost."},
    {"society remove", "This removes {NAME} from {DIR}, and rejoining needs a new invitation."},
    {"host remove",
     "This removes the host {NAME} from {DIR}, and rejoining needs a new invitation."},
    {"artifact rm", "This deletes the agent's shared copy of {ID}."},
    {"workspace evict", "This deletes all artifacts and file reservations of {PEER}."},
    {"board cancel", "This permanently cancels every task that matches {--task}{--author}."},
    {"market withdraw", "This withdraws every lot that matches {--lot}{--poster}, with its bids."},
    {"atlas set-operator", "This gives the card of {--member} to {--to}, who alone can return it."},
    {"chronicle seal", "This seals the Chronicle of {FILE}, which then accepts no more entries."},
    {"bridge retire", "This permanently retires the bridge of {NODE}."},
    {"signer rotate", "This replaces the key of {ORGANISM}, and permanently retires the old one."},
    {"signer carry", "This permanently retires the signer {OLD}, and moves its key to {NEW}."},
    {"signer guard free", "This lowers a slashing guard of {ORGANISM}. The validator can be "
                          "slashed unless {JSON} lists everything that its key has signed."},
};

int confirm(bool yes, const char *fmt, ...)
{
    va_list ap;

    if (yes || !mk_os_is_interactive())
        return 0;
    flush_output();
    va_start(ap, fmt);
    vfprintf(stderr, fmt, ap);
    va_end(ap);
    if (coa_prompt_ask(stdin, "\nContinue?"))
        return 0;
    return complain(STATUS_CHECK, "nothing was changed; answer y or add --yes to go ahead");
}

static const struct consequence *confirm_find(const char *command)
{
    for (size_t i = 0; i < MK_COUNT(confirm_consequences); i++) {
        if (strcmp(confirm_consequences[i].command, command) == 0)
            return &confirm_consequences[i];
    }
    return NULL;
}

bool confirm_applies(const char *command)
{
    return confirm_find(command) != NULL;
}

static void confirm_put_argument(struct mk_buf *out, const struct usage *u, struct mk_str name)
{
    const int at = usage_find(u, mk_arena_str(u->arena, name).p);

    for (unsigned i = 0; at >= 0 && i < u->v[at].n_given; i++)
        mk_buf_printf(out, "%s%s", i > 0 ? ", " : "", u->v[at].given[i]);
}

int confirm_command(const char *command, const struct usage *u)
{
    const struct consequence *c = confirm_find(command);
    const int yes = usage_find(u, "--yes");
    struct mk_buf text = {0};

    if (c == NULL)
        return 0;
    for (struct mk_str rest = mk_str_of(c->text); rest.p != NULL;) {
        const struct mk_str plain = mk_str_cut(&rest, '{');

        mk_buf_put(&text, plain.p, plain.n);
        if (rest.p != NULL)
            confirm_put_argument(&text, u, mk_str_cut(&rest, '}'));
    }
    return confirm(yes >= 0 && u->v[yes].n_given > 0, "%s", mk_arena_keep(u->arena, &text).p);
}
