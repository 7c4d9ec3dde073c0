/* announce.c - the commands of the change channel: `advise` and `chronicle feed`. */
#include "chronicle/commands.h"
#include "chronicle/notice.h"
#include "tlog/tlog.h"

#include <string.h>

#define ANNOUNCE_TEXT_MAX 7000u /* leaves room in the payload for any reference */

static int announce_read_text(struct coa_tool *t, struct mk_str *ret)
{
    struct mk_bytes given;
    int status = coa_tool_text(t, "TEXT", &given);

    if (status != 0)
        return status;
    *ret = tlog_text_clean(given, &t->arena);
    ret->n--; /* without the last newline */
    if (ret->n == 0)
        return coa_tool_misuse(t, "the text is empty");
    if (!mk_utf8_valid(ret->p, ret->n) || memchr(ret->p, 0, ret->n) != NULL)
        return coa_tool_misuse(t, "the text is not UTF-8; convert it with iconv");
    if (ret->n > ANNOUNCE_TEXT_MAX)
        return coa_tool_misuse(t, "the text has %zu bytes and the limit is %u; link to the rest",
                               ret->n, ANNOUNCE_TEXT_MAX);
    return 0;
}

static int announce_find_subject(struct coa_tool *t, const struct chronicle_channel *c,
                                 struct mk_component_ref *ret)
{
    const char *name = coa_tool_word(t, "--about", 0);
    struct mk_buf known = {0};
    unsigned found = 0;
    int status = 0;

    *ret = c->subjects[0].ref;
    if (name == NULL)
        return 0;
    for (const struct chronicle_subject *s = c->subjects; s < c->subjects + c->n_subjects; s++) {
        mk_buf_printf(&known, "%s%s", known.n > 0 ? ", " : "", s->ref.role.p);
        if (mk_str_is(s->ref.role, name) || (s->name.n > 0 && mk_str_is(s->name, name)) ||
            strcmp(MK_HEX(&s->ref.stable_id), name) == 0) {
            *ret = s->ref;
            found++;
        }
    }
    if (found == 0)
        status = coa_tool_misuse(t, "--about: the file has no %s, but %.*s", name, (int)known.n,
                                 (const char *)known.p);
    else if (found > 1)
        status = coa_tool_misuse(t, "--about: several are called %s; give the stable id", name);
    mk_buf_done(&known);
    return status;
}

/* The committee would take anybody's advisory, but no reader would show it. */
static int announce_check_author(struct coa_tool *t, const struct chronicle_channel *c,
                                 const struct chronicle_draft *d)
{
    struct chronicle_entry e = {.kind = d->kind, .payload = d->payload};
    const struct mk_key *key;
    int status = coa_tool_key(t, 0, &key);

    if (status != 0)
        return status;
    e.author = key->peer;
    if (chronicle_is_notice(c, &e))
        return 0;
    return coa_tool_error(t, MK_EREFUSED,
                          "%s: readers would ignore this advisory; use the key of the coalition's "
                          "operator, or that of a member's operator with --about MEMBER",
                          coa_tool_word(t, "--key", 0));
}

int chronicle_command_advise(struct coa_tool *t)
{
    struct chronicle_draft d = {.kind.tag = chronicle_kind_Advisory};
    struct chronicle_channel channel;
    struct chronicle_advisory advisory;
    int status = coa_tool_coalition(t, coa_tool_word(t, "FILE", 0));

    if (status != 0)
        return status;
    if (coa_module_body(&t->coalition->config, COA_CHRONICLE) == NULL)
        return coa_tool_misuse(t, "this file ships no Chronicle; use your change channel");
    channel = chronicle_channel_of(t->coalition, &t->arena);
    status = announce_find_subject(t, &channel, &advisory.component);
    if (status == 0)
        status = announce_read_text(t, &advisory.text);
    if (status != 0)
        return status;
    d.coalition = channel.ids.coalition_id;
    d.payload = mk_encode_in(&t->arena, &chronicle_advisory_type, &advisory);
    status = announce_check_author(t, &channel, &d);
    return status != 0 ? status : chronicle_tool_append(t, &d);
}

struct gathering {
    struct chronicle_channel channel;
    struct chronicle_feed feed;
};

static void announce_gather(void *arg, const struct chronicle_entry *e)
{
    struct gathering *g = arg;

    chronicle_feed_add(&g->feed, &g->channel, e);
}

int chronicle_command_feed(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "-o", 0);
    struct gathering g = {0};
    struct mk_buf atom = {0};
    struct command_log log;
    struct mk_fault fault;
    int status = chronicle_tool_open(t, &log);

    if (status != 0)
        return status;
    if (path == NULL)
        log.source.progress = NULL; /* standard output is the feed */
    g.channel = chronicle_channel_of(t->coalition, &t->arena);
    status = coa_tool_fail(t, chronicle_each(&log.trust, &log.source, announce_gather, &g, &fault),
                           &fault);
    chronicle_feed_print(&atom, &g.feed, &g.channel);
    if (status == 0 && path != NULL)
        status = coa_tool_write(t, path, false, mk_buf_bytes(&atom));
    else if (status == 0)
        coa_tool_print_buf(t, &atom);
    mk_buf_done(&atom);
    chronicle_feed_done(&g.feed);
    return status;
}
