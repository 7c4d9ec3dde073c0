/* journal_settings.c - see journal_settings.h. */
#include "journal_settings.h"
#include "host.h"
#include "target.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct coa_journal_settings journal_load(const char *config, struct mk_arena *a)
{
    struct mk_bytes text;

    return load_kept(a, config, &text, NULL) == 0 ? coa_journal_settings_read(text, a)
                                                  : (struct coa_journal_settings){0};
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

int journal_put(struct mk_buf *io, const struct coa_journal_settings *s)
{
    struct mk_arena a = {0};
    const struct coa_journal_settings old = coa_journal_settings_read(mk_buf_bytes(io), &a);
    const char *readers = journal_readers_value(&s->readers, &a);
    int status = 0;

    if (s->is_kept != old.is_kept)
        status = host_set_key(io, "journal", s->is_kept ? "true" : "false");
    if (status == 0 && strcmp(readers, journal_readers_value(&old.readers, &a)) != 0)
        status = host_set_key(io, "journal_readers", readers);
    mk_arena_done(&a);
    return status;
}

void journal_add_reader(struct mk_journal_readers *io, const struct mk_peer *peer,
                        struct mk_arena *a)
{
    struct mk_peer *v;

    if (io->is_public || mk_peer_among(peer, io->v, io->n))
        return;
    v = mk_arena_take(a, (io->n + 1) * sizeof *v);
    for (size_t i = 0; i < io->n; i++)
        v[i] = io->v[i];
    v[io->n++] = *peer;
    io->v = v;
}

int journal_check_allowed(const char *config)
{
    return target_kind_of(target_directory(config)) == TARGET_SOCIETY
               ? complain(STATUS_USAGE, NODE_JOURNAL_NOT_IN_SOCIETY)
               : 0;
}

int journal_turn_on(const char *config, const struct mk_peer *reader)
{
    struct mk_fault why = {{0}};
    struct mk_buf text = {0};
    struct mk_arena a = {0};
    struct coa_journal_settings s = journal_load(config, &a);
    int status = complain_of(read_file(config, &text, &why), &why);
    const struct mk_bytes old = mk_arena_bytes(&a, mk_buf_bytes(&text));

    s.is_kept = true;
    if (reader != NULL)
        journal_add_reader(&s.readers, reader, &a);
    if (status == 0)
        status = journal_put(&text, &s);
    if (status == 0 && !mk_bytes_eq(old, mk_buf_bytes(&text)))
        status = host_rewrite_file(config, mk_buf_bytes(&text));
    mk_buf_done(&text);
    mk_arena_done(&a);
    return status;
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
