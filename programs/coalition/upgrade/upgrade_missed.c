/* upgrade_missed.c - see upgrade.h. It needs only the node's directory: the node has verified the
 * history and fetched the modules, and it notices the longer chain by itself. */
#include "prompt.h"
#include "target.h"
#include "upgrade/upgrade.h"

#include <internal/os.h>
#include <mosaik/display.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>
#include <strings.h>

/** An organism of the node with modules in force that its owner has not allowed. */
struct missed {
    const struct present_component *component;
    struct code_subject subject;
    struct mk_ids history;
    size_t allowed; /* of them */
    struct mk_str text;
    int status; /* of reading the modules */
    struct mk_fault why;
};

static const struct mk_id *missed_newest(const struct missed *m)
{
    return &m->history.v[m->history.n - 1];
}

static bool missed_find(struct missed *ret, const char *config, const struct present_component *c,
                        struct mk_arena *a)
{
    const struct mk_ids history =
        upgrade_history_read(program_io(), config, &c->deployment, a).modules;
    struct mk_ids allowed = {0};

    if (history.n < 2)
        return false;
    *ret = (struct missed){c, {c->stable_id, history.v[0], c->deployment}, history};
    code_allowed(program_io(), &allowed, config, &ret->subject, a,
                 NULL); /* a damaged record is replaced */
    ret->allowed = mk_max(upgrade_common(history, allowed), 1);
    return ret->allowed < history.n;
}

/* Each is shown, since the member runs them all while it catches up. */
static void missed_describe(struct missed *io, const char *config, struct mk_arena *a)
{
    const struct code_places at = {program_io(), .node_file = config};
    struct wasm_module *older = NULL;
    struct mk_buf text = {0};

    for (size_t i = io->allowed - 1; io->status == 0 && i < io->history.n; i++) {
        struct wasm_module *newer = NULL;

        io->status = upgrade_load(&newer, &at, &io->history.v[i], /* linked= */ true, &io->why);
        if (io->status == 0 && older != NULL) {
            upgrade_put_difference(&text, older, newer);
            upgrade_put_withdrawn_rules(&text, config, io->history, newer);
        } else if (io->status == MK_ENOTFOUND) {
            mk_fault(&io->why, 0,
                     "your node is still fetching the module %.16s; check that it runs, and try "
                     "again",
                     MK_HEX(&io->history.v[i]));
        }
        wasm_module_release(older);
        older = newer;
    }
    wasm_module_release(older);
    upgrade_put_caution(&text);
    upgrade_put_withdrawal(&text, config, &io->history.v[io->allowed - 1]);
    io->text = io->status == 0 ? mk_display_text(a, mk_buf_str(&text)) : MK_STR("");
    mk_buf_done(&text);
}

static void missed_print(const struct missed *m, const char *dir)
{
    printf("Missed upgrade %s\n  %s %s on your node, because its committee runs code that "
           "you have not agreed to.\n  The committee's certified code map names it.\n",
           MK_HEX(missed_newest(m)), m->component->name,
           m->component->replica ? "serves no added map or stream" : "has stopped");
    for (struct mk_str rest = m->text; rest.n > 0;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        printf("  %.*s\n", (int)line.n, line.p);
    }
    if (m->status != 0)
        printf("  You cannot agree to it: %s\n", m->why.text);
    else
        printf("  To run it and catch up:\n    %s %s\n", target_fill("coalition host agree @", dir),
               MK_HEX(missed_newest(m)));
    flush_output();
}

static json_t *missed_json(const struct missed *m, bool agreed)
{
    json_t *modules = json_array();

    for (size_t i = m->allowed; i < m->history.n; i++)
        json_array_append_new(modules, json_id(&m->history.v[i]));
    return json_pack("{s:o, s:s, s:o, s:o, s:b, s:b}", "hash", json_id(missed_newest(m)),
                     "component", m->component->name, "modules", modules, "description",
                     json_text(m->text), "ready", m->status == 0, "agreed", agreed);
}

static int missed_store(const struct missed *m, const char *config, bool json)
{
    struct mk_fault why = {{0}};
    int rv;

    if (m->status != 0)
        return complain(STATUS_CHECK, "you cannot agree to it: %s", m->why.text);
    rv = code_allow_chain(program_io(), config, &m->subject, m->history, &why);
    if (rv == 0 && !json)
        printf("You agree. Your node compiles the code, and %s then catches up.\n",
               m->component->name);
    return complain_of(rv, &why);
}

static bool missed_is_confirmed(const struct missed *m, const struct upgrade_missed_options *o,
                                size_t n)
{
    if (o->list || o->refuse)
        return false;
    if (o->is_whole || (o->yes && n == 1))
        return true;
    return !o->yes && !o->json && m->status == 0 && mk_os_is_interactive() &&
           coa_prompt_ask(stdin, "Agree?");
}

int upgrade_missed_agree(struct upgrade_missed *ret, const struct proposal_site *s, const char *dir,
                         const struct upgrade_missed_options *o)
{
    const struct present *p = proposal_site_present(s);
    struct mk_arena a = {0};
    struct missed *v = mk_arena_take(&a, (p->n + 1) * sizeof *v);
    int status = 0;

    *ret = (struct upgrade_missed){.json = json_array()};
    for (size_t i = 0; i < p->n; i++)
        ret->n += missed_find(&v[ret->n], s->config, &p->v[i], &a) &&
                  (o->digits == NULL || strncasecmp(MK_HEX(missed_newest(&v[ret->n])), o->digits,
                                                    strlen(o->digits)) == 0);
    for (size_t i = 0; status == 0 && i < ret->n; i++) {
        bool agrees;

        missed_describe(&v[i], s->config, &a);
        if (!o->json)
            missed_print(&v[i], dir);
        agrees = missed_is_confirmed(&v[i], o, ret->n);
        if (agrees)
            status = missed_store(&v[i], s->config, o->json);
        ret->decided |= agrees;
        json_array_append_new(ret->json, missed_json(&v[i], agrees && status == 0));
    }
    mk_arena_done(&a);
    return status;
}
