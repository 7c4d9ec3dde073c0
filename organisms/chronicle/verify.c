/* verify.c - holds a log against witnesses. A majority can cosign a rewritten history that is sound
 * by itself; what convicts it is an archive, an anchor or a proof from before.
 *
 * The witnesses are read before the log, so an honest live log is never shorter than they are. */
#include "chronicle/anchor.h"
#include "chronicle/copy.h"

#include <inttypes.h>
#include <mosaik/files.h>
#include <mosaik/roster.h>
#include <mosaik/trust.h>
#include <stdio.h>

MK_STRUCT_DEFINE(chronicle_finding, "ChronicleFinding", CHRONICLE_FINDING_TABLE)
MK_SEQ_DEFINE(chronicle_findings, chronicle_finding, UINT16_MAX, 0)
MK_SEQ_DEFINE(chronicle_warnings, mk_text, UINT16_MAX, 0)
MK_STRUCT_DEFINE(chronicle_report, "ChronicleReport", CHRONICLE_REPORT_TABLE)

/** A witness as it was read; its kind says which field is filled. */
struct verify_witness {
    enum chronicle_witness_kind kind;
    const char *name;
    struct chronicle_copy copy;
    struct mk_buf anchors;
    uint64_t threshold; /* of a contract: the writers that must have sent each anchor */
    struct chronicle_proven proven;
    bool walked;
};

struct verify {
    const struct chronicle_trust *trust;
    struct mk_arena *arena;
    struct verify_witness *witnesses;
    size_t n_witnesses;
    struct chronicle_copy subject;
    struct mk_buf warnings;
    uint64_t anchors, anchored_seq; /* how many agree, and the highest of them */
    uint32_t segments;
    bool behind; /* the subject ends before a witness does */
};

__attribute__((format(printf, 2, 3))) static void verify_warn(struct verify *v, const char *fmt,
                                                              ...)
{
    char text[MK_FAULT_MAX];
    struct mk_str kept;
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    kept = mk_arena_str(v->arena, mk_str_of(text));
    mk_buf_put(&v->warnings, &kept, sizeof kept);
}

static int verify_read_file(struct verify *v, struct verify_witness *w, struct mk_env *loop,
                            struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    struct mk_fault why;
    int rv = mk_files_read(loop, &file, w->name, 0, CHRONICLE_ANCHOR_FILE_MAX, reterr);

    if (rv == 0 && w->kind == CHRONICLE_ANCHORS)
        rv = chronicle_anchors_parse(&w->anchors, w->name, mk_buf_bytes(&file), reterr);
    else if (rv == 0 &&
             chronicle_proof_check(v->trust, &w->proven, mk_buf_bytes(&file), v->arena, &why) != 0)
        rv = mk_fault_from(reterr, MK_EINVALID, &why, "%s: %s", w->name, why.text);
    mk_buf_done(&file);
    return rv;
}

static int verify_read(struct verify *v, struct verify_witness *w,
                       const struct chronicle_witness *given, struct mk_fault *reterr)
{
    w->kind = given->kind;
    w->name = given->source.name;
    switch (w->kind) {
    case CHRONICLE_ARCHIVE:
        return chronicle_copy_load_sound(&w->copy, v->trust, &given->source, v->arena, reterr);
    case CHRONICLE_EARLIER:
        return chronicle_copy_load(&w->copy, NULL, &given->source, v->arena, reterr);
    case CHRONICLE_RPC:
        w->name = mk_arena_str(v->arena, v->trust->content.anchor).p; /* a URL may hold a secret */
        return chronicle_contract_read(&w->anchors, &w->threshold, v->trust, &given->source,
                                       reterr);
    case CHRONICLE_ANCHORS:
    case CHRONICLE_PROOF:
        break;
    }
    return verify_read_file(v, w, given->source.loop, reterr);
}

/** A witness has more entries. An archive or a mirror may simply be older; the committee may not.
 */
static void verify_shorter(struct verify *v, struct chronicle_copy *c, const char *by,
                           const char *name)
{
    v->behind |= c == &v->subject;
    if (c->source->current)
        chronicle_convict(c, c->log.size, "dropped", by, name, "the log ends before it");
    else
        verify_warn(v, "%s ends earlier than %s: it is out of date or was cut", c->source->name,
                    name);
}

/* --- archives and proofs ---------------------------------------------------------------------- */

/** What became of the entry that a witness has at an index where the log has another. `whole` is
 * the witness's log, or NULL. */
static const char *verify_diagnose(const struct chronicle_log *l, uint64_t index,
                                   const struct chronicle_entry *was,
                                   const struct chronicle_log *whole)
{
    struct chronicle_entry is = chronicle_log_entry(l, index);
    bool is_new = whole != NULL && chronicle_log_find(whole, &is) == CHRONICLE_NOWHERE;
    uint64_t moved_to = chronicle_log_find(l, was);

    if (moved_to == CHRONICLE_NOWHERE)
        return is_new ? "forked" : "dropped";
    if (moved_to != index)
        return is_new ? "inserted" : "reordered";
    if (is.unix_ms != was->unix_ms)
        return is.unix_ms < was->unix_ms ? "backdated" : "postdated";
    return "changed";
}

/** Each roster names the one before, so it is enough to compare the last of `start`. */
static bool verify_chain_begins(struct mk_proof_chain chain, struct mk_proof_chain start)
{
    struct mk_id ours, theirs;

    if (start.n == 0 || start.n > chain.n)
        return start.n == 0;
    ours = mk_roster_id(&chain.v[start.n - 1].roster);
    theirs = mk_roster_id(&start.v[start.n - 1].roster);
    return mk_id_eq(&ours, &theirs);
}

static void verify_archive(struct verify *v, const struct verify_witness *w)
{
    const struct chronicle_log *old = &w->copy.log;
    struct mk_proof_chain changes = w->copy.head.manifest.changes;
    struct chronicle_copy *c = &v->subject;
    struct mk_fault why;
    uint64_t i = 0;

    while (i + TLOG_WIDTH <= mk_min(old->size, c->log.size) &&
           tlog_hash_eq(chronicle_log_bundle_root(old, i / TLOG_WIDTH),
                        chronicle_log_bundle_root(&c->log, i / TLOG_WIDTH)))
        i += TLOG_WIDTH;
    while (i < old->size && i < c->log.size && c->pager.status == 0 &&
           mk_bytes_eq(chronicle_log_bytes(old, i), chronicle_log_bytes(&c->log, i)))
        i++;
    if (i < old->size && i < c->log.size) {
        struct chronicle_entry was = chronicle_log_entry(old, i);

        chronicle_convict(c, i, verify_diagnose(&c->log, i, &was, old), "archive", w->name,
                          "the committee cosigned another entry in its place");
    } else if (i < old->size) {
        verify_shorter(v, c, "archive", w->name);
    }
    /* A replaced roster could go on signing, and hide or redo the change that replaced it. */
    if (!verify_chain_begins(c->head.manifest.changes, changes) &&
        chronicle_checkpoint_check(c->head.note, &v->trust->first, &v->trust->committee, changes,
                                   &why) != 0)
        chronicle_convict(c, CHRONICLE_NOWHERE, "unsigned", "archive", w->name, why.text);
}

static void verify_proof(struct verify *v, const struct verify_witness *w)
{
    struct chronicle_copy *c = &v->subject;
    struct chronicle_entry was = w->proven.entry;
    uint64_t index = was.seq - chronicle_log_seq(&c->log, 0);
    bool inside = index < c->log.size;

    if (inside)
        was.previous = chronicle_log_previous(&c->log, index); /* no fault of this entry */
    if (inside && !mk_bytes_eq(mk_encode_in(v->arena, &chronicle_entry_type, &was),
                               chronicle_log_bytes(&c->log, index)))
        chronicle_convict(c, index, verify_diagnose(&c->log, index, &was, NULL), "proof", w->name,
                          "the committee cosigned another entry in its place");
    else if (w->proven.size > c->log.size)
        verify_shorter(v, c, "proof", w->name);
    else if (!chronicle_log_has_root(&c->log, w->proven.size, &w->proven.root))
        chronicle_convict(c, CHRONICLE_NOWHERE, "forked", "proof", w->name,
                          "the log does not extend the proof's checkpoint");
}

/* --- anchors and segments --------------------------------------------------------------------- */

static void verify_anchors(struct verify *v, struct chronicle_copy *c,
                           const struct verify_witness *w)
{
    const struct coa_continuation *anchors = (const void *)w->anchors.p;
    uint64_t before = c->log.before.size, agreed = before;
    struct mk_fault why;

    for (size_t i = 0; i < w->anchors.n / sizeof *anchors; i++) {
        if (!mk_id_eq(&anchors[i].module, &c->log.module))
            continue;
        if (anchors[i].size > before + c->log.size) {
            verify_shorter(v, c, "anchor", w->name);
            return;
        }
        if (!chronicle_log_has_state(&c->log, &anchors[i])) {
            mk_fault(&why, 0,
                     "the entries from here to %" PRIu64 " are not those that were anchored",
                     anchors[i].size);
            chronicle_convict(c, agreed - before, "rewritten", "anchor", w->name, why.text);
            return;
        }
        agreed = anchors[i].size;
        v->anchors++;
        v->anchored_seq = mk_max(v->anchored_seq, agreed);
    }
}

/* An anchor that differs convicts all the same, since nothing tells a false one from a rewrite. */
static void verify_threshold(struct verify *v, const struct verify_witness *w)
{
    const struct mk_proof_chain changes = v->subject.head.manifest.changes;
    const struct mk_roster *r = &v->trust->first;
    struct mk_trust trust = v->trust->committee.trust;

    for (size_t i = 0; i < changes.n && mk_trust_check_change(&trust, &changes.v[i], r, NULL) == 0;
         i++)
        r = &changes.v[i].roster;
    if (w->threshold < mk_trust_to_forge(&trust, r))
        verify_warn(v,
                    "majority trust does not cover %s, since %" PRIu64
                    " of its writers can write a false "
                    "anchor; use a contract with --threshold %zu",
                    w->name, w->threshold, mk_trust_to_forge(&trust, r));
}

static void verify_anchor_cover(struct verify *v)
{
    const struct coa_chronicle_content *content = &v->trust->content;
    const struct chronicle_log *l = &v->subject.log;
    bool in_file = mk_str_is(content->anchor, "file");

    if (mk_str_is(content->anchor, "none"))
        verify_warn(v, "this Chronicle has no external anchor: only an archive or a proof can "
                       "convict a majority that rewrites it");
    else if (v->anchored_seq < l->before.size + l->size)
        verify_warn(v,
                    "no anchor given with %s covers the entries from %" PRIu64
                    " on; one is due every %u entries%s",
                    in_file ? "--anchors" : "--rpc", v->anchored_seq + 1,
                    (unsigned)content->anchor_every,
                    in_file ? ", by default in the folder `anchors` of each member's `dir`" : "");
}

struct mk_id chronicle_successor_id(const struct chronicle_trust *t)
{
    struct coa_coalition_config config = t->file->config;
    struct coa_chronicle_config module = *config.chronicle;
    struct coa_chronicle_content content = t->content;
    struct mk_buf encoded = {0};
    struct mk_id id;

    content.continues.some = false;
    mk_encode(&encoded, &coa_chronicle_content_type, &content);
    module.body.content = mk_buf_bytes(&encoded);
    config.chronicle = &module;
    id = coa_coalition_id(&config);
    mk_buf_done(&encoded);
    return id;
}

static void verify_seal(struct verify *v, struct chronicle_copy *old,
                        const struct chronicle_copy *next)
{
    const struct coa_continuation *pin = &next->log.before;
    struct mk_id successor = chronicle_successor_id(v->trust);
    uint64_t size = pin->size - old->log.before.size;
    struct chronicle_published published;
    struct chronicle_entry seal;

    if (size == 0 || !chronicle_log_has_state(&old->log, pin)) {
        chronicle_convict(old, 0, "rewritten", "continuation", NULL,
                          "the segment from here on is not the one that its successor pins");
        return;
    }
    seal = chronicle_log_entry(&old->log, size - 1);
    if (seal.kind.tag != chronicle_kind_Published ||
        mk_decode(&published, &chronicle_published_type, seal.payload, NULL, NULL) != 0)
        chronicle_convict(old, size - 1, "unsealed", "continuation", NULL,
                          "the log is continued here, but this entry is no Published");
    else if (next == &v->subject && (!mk_id_eq(&published.coalition, &successor) ||
                                     !chronicle_is_authoritative(&seal, v->trust->file)))
        verify_warn(v, "the seal, entry %" PRIu64 ", %s", seal.seq,
                    mk_id_eq(&published.coalition, &successor) ? "is not by this file's operator"
                                                               : "names another coalition");
    if (size < old->log.size)
        verify_warn(v, "%s has entries after its seal, which are not continued", old->source->name);
}

/** The segment that c continues, if it was given. */
static struct chronicle_copy *verify_earlier(struct verify *v, const struct chronicle_copy *c)
{
    if (mk_id_is_zero(&c->log.before.module) && c->log.before.size == 0)
        return NULL;
    for (struct verify_witness *w = v->witnesses; w < v->witnesses + v->n_witnesses; w++) {
        if (w->kind == CHRONICLE_EARLIER && !w->walked &&
            mk_id_eq(&w->copy.log.module, &c->log.before.module)) {
            w->walked = true;
            verify_seal(v, &w->copy, c);
            return &w->copy;
        }
    }
    verify_warn(v, "entries 1 to %" PRIu64 " were not read; give the log %s with --earlier",
                c->log.before.size, MK_HEX(&c->log.before.module));
    return NULL;
}

static void verify_all(struct verify *v)
{
    for (struct chronicle_copy *c = &v->subject; c != NULL; c = verify_earlier(v, c)) {
        v->segments++;
        for (size_t i = 0; i < v->n_witnesses; i++)
            verify_anchors(v, c, &v->witnesses[i]);
    }
    for (struct verify_witness *w = v->witnesses; w < v->witnesses + v->n_witnesses; w++) {
        if (w->kind == CHRONICLE_ARCHIVE)
            verify_archive(v, w);
        else if (w->kind == CHRONICLE_PROOF)
            verify_proof(v, w);
        else if (w->kind == CHRONICLE_RPC)
            verify_threshold(v, w);
        else if (w->walked)
            mk_buf_put(&v->subject.findings, w->copy.findings.p, w->copy.findings.n);
        else if (w->kind == CHRONICLE_EARLIER)
            verify_warn(v, "no segment that was read continues %s", w->name);
    }
    verify_anchor_cover(v);
}

static struct chronicle_report verify_report(const struct verify *v)
{
    struct coa_continuation end = chronicle_log_state(&v->subject.log, v->subject.log.size);
    const struct mk_buf *findings = &v->subject.findings, *warnings = &v->warnings;

    return (struct chronicle_report){
        .verdict = mk_str_of(findings->n > 0 ? "convicted"
                             : v->behind     ? "behind"
                                             : "ok"),
        .size = end.size,
        .root = end.root,
        .digest = end.digest,
        .segments = v->segments,
        .anchors = v->anchors,
        .findings = {mk_arena_copy(v->arena, findings->p, findings->n),
                     findings->n / sizeof(struct chronicle_finding)},
        .warnings = {mk_arena_copy(v->arena, warnings->p, warnings->n),
                     warnings->n / sizeof(struct mk_str)},
    };
}

int chronicle_verify(const struct chronicle_trust *t, const struct chronicle_source *s,
                     struct chronicle_report *ret, const struct chronicle_witness *witnesses,
                     size_t n_witnesses, struct mk_arena *a, struct mk_fault *reterr)
{
    struct verify v = {t, a, mk_arena_take(a, (n_witnesses + 1) * sizeof *v.witnesses),
                       n_witnesses};
    struct chronicle_report report = {0};
    int rv = 0;

    for (size_t i = 0; i < n_witnesses && rv == 0; i++)
        rv = verify_read(&v, &v.witnesses[i], &witnesses[i], reterr);
    if (rv == 0)
        rv = chronicle_copy_load(&v.subject, t, s, a, reterr);
    if (rv == 0) {
        verify_all(&v);
        report = verify_report(&v);
        rv = chronicle_copy_status(&v.subject, reterr);
    }
    for (size_t i = 0; i < n_witnesses && rv == 0; i++)
        rv = chronicle_copy_status(&v.witnesses[i].copy, reterr);
    if (rv == 0)
        *ret = report;
    for (size_t i = 0; i < n_witnesses; i++) {
        chronicle_copy_done(&v.witnesses[i].copy);
        mk_buf_done(&v.witnesses[i].anchors);
    }
    chronicle_copy_done(&v.subject);
    mk_buf_done(&v.warnings);
    return rv == MK_ESIGNATURE || rv == MK_ENOTFOUND ? MK_EINVALID : rv;
}
