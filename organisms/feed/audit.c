/* audit.c - `feed audit`: holds the certified records against archived bodies. */
#include "feed/internal.h"

#include <inttypes.h>

#define PROGRESS_EVERY 10000u

#define FEED_AUDITED_TABLE(F, S) \
    F(S, mk_u64, records)        \
    F(S, mk_u64, verified)       \
    F(S, mk_u64, missing)        \
    F(S, mk_u64, altered)
MK_STRUCT_DECLARE(feed_audited, FEED_AUDITED_TABLE)
MK_STRUCT_DEFINE(feed_audited, "FeedAudit", FEED_AUDITED_TABLE)

struct audit {
    struct coa_tool *tool;
    struct mk_bond *bond;
    uint64_t from;
    struct feed_audited count;
};

static void audit_record(struct audit *a, const struct feed_record *r)
{
    bool found = false, altered = false;
    const char *folder;

    for (unsigned i = 0; (folder = coa_tool_word(a->tool, "--archive", i)) != NULL; i++) {
        int rv = feed_archive_verify(a->tool->loop, folder, &r->evidence);

        found |= rv != MK_ENOTFOUND;
        altered |= rv == MK_ECORRUPT;
    }
    a->count.verified += found && !altered;
    a->count.missing += !found;
    a->count.altered += altered;
    if (!found || altered)
        coa_tool_note(a->tool, "record %" PRIu64 ": body %s is %s", r->seq, MK_HEX(&r->evidence),
                      altered ? "altered" : "missing");
    if (++a->count.records % PROGRESS_EVERY == 0)
        coa_tool_note(a->tool, "%" PRIu64 " records checked", a->count.records);
}

static int audit_stream(struct audit *a, const struct feed_content *c, struct mk_fault *reterr)
{
    struct mk_surface_spec stream = feed_surface(&c->datum, &a->tool->arena);
    uint32_t patience_ms = coa_tool_left_ms(a->tool); /* for each record */
    uint64_t index = 0, length = 0;
    struct mk_feed *feed = NULL;
    struct mk_outcome outcome;
    int rv = mk_query_wait(a->bond, &outcome, MK_BYTES("", 0), MK_READ_LINEAR, patience_ms,
                           &a->tool->arena, reterr);

    if (rv == 0)
        rv = mk_decode(&length, &mk_u64_type, outcome.answer, NULL, reterr);
    if (rv == 0)
        rv = mk_feed_open(a->bond, &feed, &stream, NULL, NULL, NULL);
    while (rv == 0 && index < length) {
        struct mk_arena arena = {0};
        struct feed_record record;
        struct mk_bytes item;

        rv = mk_feed_next_wait(feed, &item, &index, patience_ms, &arena, reterr);
        if (rv == 0 && index >= a->from &&
            (rv = mk_decode(&record, &feed_record_type, item, NULL, reterr)) == 0)
            audit_record(a, &record);
        mk_arena_done(&arena);
    }
    mk_feed_close(feed);
    return rv == MK_ERETIRED && feed != NULL ? 0 : rv;
}

int feed_audit(struct coa_tool *t)
{
    const struct feed_content *c;
    struct audit a = {.tool = t};
    struct mk_fault fault = {""};
    int status;

    t->reports = true;
    if ((status = coa_tool_value(t, "--from", 0, &mk_u64_type, &a.from)) != 0 ||
        (status = coa_tool_bond(t, coa_tool_word(t, "ORGANISM", 0), NULL, &a.bond)) != 0)
        return status;
    c = t->organism != NULL && t->organism->service == &feed_service ? t->organism->content : NULL;
    if (c == NULL || c->datum.tag != feed_datum_Record)
        return coa_tool_misuse(t, "ORGANISM must be the file of a feed of records");
    status = coa_tool_fail(t, audit_stream(&a, c, &fault), &fault);
    if (status != 0)
        return status;
    coa_tool_say(t, &feed_audited_type, &a.count);
    if (a.count.altered > 0)
        return coa_tool_error(t, MK_ECORRUPT, "the archive differs from what was certified");
    if (a.count.missing > 0)
        return coa_tool_error(t, MK_ENOTFOUND,
                              "bodies are missing; add the other members' --archive, or skip "
                              "pruned ones with --from");
    return 0;
}
