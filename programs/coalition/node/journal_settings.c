/* journal_settings.c - see journal_settings.h. */
#include "journal_settings.h"
#include "host.h"
#include "host/node_journal.h"
#include "toml_out.h"

#include <internal/cleanup.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void journal_check_words(struct journal_words words)
{
    if (words.on && words.off)
        wrong_usage("give either --journal or --no-journal");
}

void journal_choose_for_all(struct coa_journal_settings *io, bool keeps)
{
    io->keep = keeps ? COA_JOURNAL_ON : COA_JOURNAL_OFF;
    for (size_t i = 0; i < io->n; i++)
        io->v[i].keep = COA_JOURNAL_UNSTATED;
}

int journal_check_convertible(const struct node_journals *j, const char *config)
{
    return j->unconverted == NULL
               ? 0
               : complain(
                     STATUS_CHECK,
                     "nothing was changed, because the `journal_readers` of %s would be lost "
                     "for an organism that cannot be read; correct that, or delete the key: %s",
                     config, j->unconverted);
}

int journal_load(struct coa_journal_settings *ret, const char *config, struct journal_words words,
                 struct mk_arena *a)
{
    const struct node_journals j = node_journals_load(program_io(), config, a);

    MK_TRY(journal_check_convertible(&j, config));
    *ret = j.stated;
    if (words.on || words.off)
        journal_choose_for_all(ret, words.on);
    return 0;
}

static const char *journal_readers_value(const struct mk_journal_readers *r, struct mk_arena *a)
{
    struct mk_buf value = {0};
    const char *text;

    for (size_t i = 0; i < r->n; i++)
        mk_buf_printf(&value, "%s\"%s\"", i > 0 ? ", " : "", MK_HEX(&r->v[i]));
    text = r->is_public ? "\"everyone\"" : mk_arena_printf(a, "[%s]", mk_buf_text(&value));
    mk_buf_done(&value);
    return text;
}

static const char *journal_entries_value(const struct coa_journal_settings *s, struct mk_arena *a)
{
    MK_AUTO_BUF(value);

    for (size_t i = 0; i < s->n; i++) {
        const struct coa_journal *x = &s->v[i];
        const bool has_readers = x->readers.is_public || x->readers.n > 0;

        if (x->keep == COA_JOURNAL_UNSTATED && !has_readers)
            continue;
        mk_buf_put_str(&value, value.n > 0 ? ", " : "");
        coa_toml_put(&value, "{ name = \"%.*s\"", (int)x->name.n, x->name.p);
        if (x->keep != COA_JOURNAL_UNSTATED)
            mk_buf_printf(&value, ", keep = %s", x->keep == COA_JOURNAL_ON ? "true" : "false");
        if (has_readers)
            mk_buf_printf(&value, ", readers = %s", journal_readers_value(&x->readers, a));
        mk_buf_put_str(&value, " }");
    }
    return mk_arena_printf(a, "[%s]", mk_buf_text(&value));
}

int journal_put(struct mk_buf *io, const struct coa_journal_settings *s)
{
    MK_AUTO_ARENA(a);
    const struct coa_journal_settings old = coa_journal_settings_read(mk_buf_bytes(io), &a);
    const char *entries = journal_entries_value(s, &a);

    if (s->keep != old.keep)
        MK_TRY(host_set_key(io, "journal", s->keep == COA_JOURNAL_ON ? "true" : "false"));
    if (strcmp(entries, journal_entries_value(&old, &a)) != 0)
        MK_TRY(host_set_key(io, "journals", entries));
    /* journal_load() has moved them to the entries. */
    if (old.wide_readers.is_public || old.wide_readers.n > 0)
        MK_TRY(host_set_key(io, "journal_readers", "[]"));
    return 0;
}

int journal_apply_words(const char *config, struct journal_words words, const char *organism,
                        const struct mk_peer *reader)
{
    MK_AUTO_ARENA(a);
    MK_AUTO_BUF(text);
    struct mk_fault why = {{0}};
    struct coa_journal_settings s;
    struct mk_bytes old;

    if (!words.on && !words.off)
        return 0;
    MK_TRY(complain_of(read_file(config, &text, &why), &why));
    old = mk_arena_bytes(&a, mk_buf_bytes(&text));
    MK_TRY(journal_load(&s, config, words, &a));
    if (words.on && organism != NULL)
        coa_journal_add_reader(&coa_journal_edit(&s, mk_str_of(organism), &a)->readers, reader, &a);
    MK_TRY(journal_put(&text, &s));
    return mk_bytes_eq(old, mk_buf_bytes(&text)) ? 0
                                                 : host_rewrite_file(config, mk_buf_bytes(&text));
}

void journal_print(const char *lead, struct mk_reported_journal j)
{
    char date[MK_DATE_TEXT];

    if (!j.is_kept)
        return;
    printf("%s%" PRIu64 " bytes", lead, j.bytes);
    if (j.is_from_the_start)
        printf(", from the first command");
    else if (j.begins_ms != 0)
        printf(", from %s", mk_date_text(j.begins_ms / 1000, date));
    if (!j.is_from_the_start && j.is_served)
        printf(j.was_dropped ? "; the earlier records were dropped" : "; it lacks earlier records");
    if (j.gaps > 0)
        printf("; %" PRIu64 " gap%s", j.gaps, j.gaps == 1 ? "" : "s");
    putchar('\n');
    if (j.problem != NULL)
        printf("    warning: the journal %s; %s\n", j.problem, j.advice);
}
