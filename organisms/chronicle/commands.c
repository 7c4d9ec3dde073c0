/* commands.c - `coalition chronicle ...`. */
#include "chronicle/anchor.h"
#include "chronicle/batch.h"
#include "chronicle/commands.h"
#include "chronicle/copy.h"
#include "chronicle/member.h"
#include "evm/txmgr.h"

#include <inttypes.h>
#include <mosaik/refusal.h>
#include <mosaik/text.h>
#include <string.h>

#define COMMAND_NONCE_BITS 53u /* so that JSON shows it as a number */
#define COMMAND_LINES_MAX 1000000u
#define COMMAND_DEPLOY_MS 120000u

static void command_print_entry(struct coa_tool *t, const struct mk_id *module,
                                const struct chronicle_entry *e)
{
    struct mk_buf line = {0};

    chronicle_entry_print_unbatched(&line, e, module, t->coalition, t->json);
    coa_tool_print_buf(t, &line);
}

static void command_progress(const struct chronicle_source *s, uint64_t entries, uint64_t of)
{
    struct coa_tool *t = s->owner;

    if (!t->json)
        coa_tool_print(t, "# %s: checked %" PRIu64 " of %" PRIu64 " entries", s->name, entries, of);
}

/** location NULL: the committee. --timeout counts for each file, since a log has any length. */
static int command_source(struct coa_tool *t, struct chronicle_source *ret, const char *location)
{
    uint32_t timeout_ms = coa_tool_left_ms(t);
    struct mk_bond *bond = NULL;
    int status = 0;

    if (location == NULL)
        status = coa_tool_bond(t, coa_tool_word(t, "FILE", 0), "chronicle", &bond);
    *ret = location == NULL ? chronicle_source_live(t->loop, bond, timeout_ms)
                            : chronicle_source_at(t->loop, location, timeout_ms);
    ret->progress = command_progress;
    ret->owner = t;
    return status;
}

static int command_trust(struct coa_tool *t, struct chronicle_trust *ret, const char *word,
                         const char *deployment)
{
    struct mk_bytes record = {0};
    struct mk_fault fault;
    int status = coa_tool_coalition(t, coa_tool_word(t, word, 0));

    if (status == 0 && deployment != NULL)
        status = coa_tool_read(t, deployment, false, &record);
    if (status != 0)
        return status;
    if (deployment != NULL && record.n == 0)
        return coa_tool_error(t, MK_EINVALID, "%s is empty; it must be a Deployment", deployment);
    status = chronicle_trust_open(ret, t->coalition, record, &t->arena, &fault);
    if (status == 0)
        return 0;
    return coa_tool_error_from(
        t, MK_EINVALID, &fault, "%s: %s",
        status == MK_EINVALID && record.n > 0 ? deployment : coa_tool_word(t, word, 0), fault.text);
}

int chronicle_tool_open(struct coa_tool *t, struct command_log *ret)
{
    int status = command_trust(t, &ret->trust, "FILE", coa_tool_word(t, "--deployment", 0));

    return status != 0 ? status : command_source(t, &ret->source, coa_tool_word(t, "--from", 0));
}

/* --- writing ---------------------------------------------------------------------------------- */

static int command_nonce(struct coa_tool *t, uint64_t *ret)
{
    mk_entropy(t->loop, ret, sizeof *ret);
    *ret %= UINT64_C(1) << COMMAND_NONCE_BITS;
    return coa_tool_value(t, "--nonce", 0, &mk_u64_type, ret);
}

static int command_send(struct coa_tool *t, const struct command_log *log, uint64_t *ret_seq,
                        struct chronicle_draft *d)
{
    const struct mk_key *key;
    struct mk_fault fault = {{0}};
    int rv, status = coa_tool_key(t, 0, &key);

    if (status == 0)
        status = command_nonce(t, &d->author_nonce);
    if (status != 0)
        return status;
    chronicle_draft_sign(d, &log->trust.module, key);
    rv = chronicle_append_wait(log->source.bond, ret_seq, d, coa_tool_left_ms(t), &fault);
    if (rv == MK_ETIMEDOUT || rv == MK_EUNREACHABLE || rv == MK_ENOMAJORITY)
        return coa_tool_error_from(
            t, rv, &fault, "%.290s; a retry with --nonce %" PRIu64 " cannot append it twice",
            fault.text, d->author_nonce);
    return coa_tool_fail(t, rv, &fault);
}

static int command_draft(struct coa_tool *t, struct chronicle_draft *io, struct mk_bytes payload)
{
    struct coa_coalition_ids ids;
    struct mk_fault fault;

    coa_coalition_derive(&t->coalition->config, &ids, NULL);
    if (chronicle_draft_parse(io, &ids.coalition_id, coa_tool_word(t, "KIND", 0), payload,
                              &t->arena, &fault) != 0)
        return coa_tool_fail(t, MK_EINVALID, &fault);
    io->tick.some = coa_tool_has(t, "--tick");
    io->tick.v.almanac = ids.modules[COA_ALMANAC].module_id;
    if (io->tick.some && !ids.modules[COA_ALMANAC].shipped)
        return coa_tool_misuse(t, "--tick: this coalition ships no Almanac");
    return coa_tool_value(t, "--tick", 0, &mk_u64_type, &io->tick.v.tick);
}

int chronicle_tool_append(struct coa_tool *t, struct chronicle_draft *d)
{
    struct command_log log;
    uint64_t seq = 0;
    int status = chronicle_tool_open(t, &log);

    if (status == 0)
        status = command_send(t, &log, &seq, d);
    if (status == 0)
        coa_tool_print(t, t->json ? "{\"seq\":%" PRIu64 "}" : "appended entry %" PRIu64, seq);
    return status;
}

/** One item for each line of the text; lent from it and from the tool's arena. */
static int command_items(struct coa_tool *t, struct chronicle_items *ret, struct mk_bytes text)
{
    struct mk_str rest = mk_bytes_str(mk_without_bom(text));
    struct chronicle_draft d = {0};
    struct chronicle_item *v;
    struct mk_fault fault;
    size_t n = 0;
    int status;

    if (chronicle_kind_parse(&d.kind, coa_tool_word(t, "KIND", 0), &fault) != 0 ||
        chronicle_item_check(&(struct chronicle_item){d.kind}, &fault) != 0)
        return coa_tool_misuse(t, "%s", fault.text);
    for (struct mk_str left = rest; left.n > 0; n++)
        tlog_cut(&left, '\n');
    if (n == 0 || n > COMMAND_LINES_MAX)
        return coa_tool_misuse(t, "--lines: PAYLOAD needs 1 to %u lines", COMMAND_LINES_MAX);
    status = command_draft(t, &d, MK_BYTES("", 0));
    if (status == 0)
        status = command_nonce(t, &d.author_nonce);
    v = mk_arena_take(&t->arena, n * sizeof *v);
    for (size_t i = 0; i < n && status == 0; i++) {
        struct mk_str line = tlog_cut(&rest, '\n');

        line.n -= line.n > 0 && line.p[line.n - 1] == '\r';
        v[i] = (struct chronicle_item){d.kind, d.coalition, d.tick, MK_BYTES(line.p, line.n),
                                       d.author_nonce + i};
        if (chronicle_item_check(&v[i], &fault) != 0)
            status = coa_tool_misuse(t, "line %zu: %s", i + 1, fault.text);
    }
    *ret = (struct chronicle_items){v, n};
    return status;
}

/** Says how to go on after the batch of n items from `at` on has failed. */
static int command_batch_failed(struct coa_tool *t, int rv, const struct mk_fault *why,
                                struct chronicle_items items, size_t at, size_t n)
{
    const bool repeated = rv == MK_EREFUSED && mk_fault_is(why, "author_nonce");

    if (repeated && at + n < items.n)
        return coa_tool_error_from(
            t, rv, why,
            "%.200s; if lines %zu to %zu are there, go on from line %zu with "
            "--nonce %" PRIu64,
            why->text, at + 1, at + n, at + n + 1, items.v[at + n].author_nonce);
    if (repeated || (rv == MK_EREFUSED && mk_fault_is(why, CHRONICLE_RULE_ENVELOPE)))
        return coa_tool_error_from(t, rv, why, "%.240s (lines %zu to %zu)", why->text, at + 1,
                                   at + n);
    return coa_tool_error_from(t, rv, why,
                               "%.240s; a retry from line %zu with --nonce %" PRIu64
                               " cannot append a line twice",
                               why->text, at + 1, items.v[at].author_nonce);
}

/* --timeout counts for each batch. */
static int command_append_lines(struct coa_tool *t, struct mk_bytes text)
{
    const uint32_t timeout_ms = coa_tool_left_ms(t);
    struct chronicle_items items = {0};
    const struct mk_key *key = NULL;
    struct command_log log;
    struct mk_fault fault;
    int status = command_items(t, &items, text);

    if (status == 0)
        status = chronicle_tool_open(t, &log);
    if (status == 0)
        status = coa_tool_key(t, 0, &key);
    for (size_t at = 0, n; at < items.n && status == 0; at += n) {
        uint64_t seq;
        int rv;

        n = chronicle_batch_fit(items.v + at, items.n - at);
        rv = chronicle_append_batch_wait(log.source.bond, &seq, items.v + at, n, &log.trust.module,
                                         key, timeout_ms, &fault);
        if (rv != 0)
            return command_batch_failed(t, rv, &fault, items, at, n);
        coa_tool_print(t,
                       t->json ? "{\"seq\":%" PRIu64 ",\"last\":%" PRIu64 "}"
                               : "appended entries %" PRIu64 " to %" PRIu64,
                       seq, seq + n - 1);
    }
    return status;
}

static int command_append(struct coa_tool *t)
{
    struct chronicle_draft d = {0};
    struct mk_bytes payload = {0};
    int status = coa_tool_coalition(t, coa_tool_word(t, "FILE", 0));

    if (status == 0)
        status = coa_tool_text(t, "PAYLOAD", &payload);
    if (status == 0 && coa_tool_has(t, "--lines"))
        return command_append_lines(t, payload);
    if (status == 0)
        status = command_draft(t, &d, payload);
    return status != 0 ? status : chronicle_tool_append(t, &d);
}

static int command_print_continuation(struct coa_tool *t, const struct command_log *log,
                                      uint64_t seq)
{
    struct chronicle_copy c;
    struct mk_fault fault;
    int rv = chronicle_copy_load_sound(&c, &log->trust, &log->source, &t->arena, &fault);

    if (rv == 0 && seq - c.log.before.size > c.log.size)
        rv = mk_fault(&fault, MK_ECONFLICT, "the committee's checkpoint lacks the seal");
    if (rv == 0)
        rv = chronicle_log_load(&c.log, seq - c.log.before.size, &fault);
    if (rv == 0) {
        struct coa_continuation end = chronicle_log_state(&c.log, seq - c.log.before.size);

        if (t->json)
            coa_tool_say(t, &coa_continuation_type, &end);
        else
            coa_tool_print(t,
                           "continues = { module = \"%s\", size = %" PRIu64
                           ", root = \"%s\", digest = \"%s\" }",
                           MK_HEX(&end.module), seq, MK_HEX(&end.root), MK_HEX(&end.digest));
    }
    chronicle_copy_done(&c);
    return coa_tool_fail(t, rv, &fault);
}

static int command_seal(struct coa_tool *t)
{
    struct chronicle_draft d = {.kind.tag = chronicle_kind_Published};
    struct chronicle_published published = {0};
    struct chronicle_trust next;
    struct command_log log;
    uint64_t seq = 0;
    int status = command_trust(t, &next, "NEXT", NULL);

    if (status == 0)
        status = coa_tool_value(t, "--notes", 0, &coa_text_id_type, &published.notes);
    if (status == 0)
        status = chronicle_tool_open(t, &log);
    if (status != 0)
        return status;
    published.coalition = chronicle_successor_id(&next);
    published.previous = (struct mk_opt_id){true, log.trust.coalition};
    d.coalition = log.trust.coalition;
    d.payload = mk_encode_in(&t->arena, &chronicle_published_type, &published);
    status = command_send(t, &log, &seq, &d);
    return status != 0 ? status : command_print_continuation(t, &log, seq);
}

static int command_contract_data(struct coa_tool *t, struct mk_buf *out, struct evm_address writer)
{
    struct evm_abi writers[1 + MK_ROSTER_MAX] = {evm_abi_address(&writer)};
    struct mk_fault fault;
    const char *text;
    uint32_t threshold = 1;
    unsigned n = 1;
    const int status = coa_tool_value(t, "--threshold", 0, &mk_u32_type, &threshold);

    if (status != 0)
        return status;
    for (; (text = coa_tool_word(t, "--writer", n - 1)) != NULL; n++) {
        if (n > MK_ROSTER_MAX)
            return coa_tool_misuse(t, "--writer: at most %u", MK_ROSTER_MAX);
        if (evm_address_parse(&writer, mk_str_of(text), &fault) != 0)
            return coa_tool_misuse(t, "--writer: %s", fault.text);
        writers[n] = evm_abi_address(&writer);
    }
    if (threshold == 0 || threshold > n)
        return coa_tool_misuse(
            t, "--threshold: expected 1 to %u, the number of writers with --account", n);
    chronicle_contract_create(out, writers, n, threshold);
    return 0;
}

static int command_contract(struct coa_tool *t)
{
    struct evm_account account;
    struct evm_request r = {
        {coa_tool_word(t, "--rpc", 0), &account, .timeout_ms = COMMAND_DEPLOY_MS},
        coa_tool_word(t, "--account", 0)};
    char address[EVM_ADDRESS_TEXT];
    struct evm_txmgr m = {.tool = t};
    struct mk_buf data = {0};
    struct mk_fault fault;
    int status = evm_tool_account(t, "--account", &account);

    if (status == 0)
        status = command_contract_data(t, &data, account.address);
    r.tx.data = mk_buf_bytes(&data);
    if (status == 0)
        status = coa_tool_fail(t, evm_txmgr_wait(t->loop, &m, &r, &fault), &fault);
    if (status == 0)
        coa_tool_print(
            t, t->json ? "{\"anchor\":\"evm:%" PRIu64 ":%s\"}" : "anchor = \"evm:%" PRIu64 ":%s\"",
            m.receipt.chain_id, evm_address_text(&m.receipt.contract, address));
    mk_wipe(&account, sizeof account);
    mk_buf_done(&data);
    return evm_txmgr_end_command(&m, status);
}

/* --- reading ---------------------------------------------------------------------------------- */

/* A certificate alone would let a majority speak in the operator's name. */
static int command_show_checked(struct coa_tool *t, const void *module, uint64_t index,
                                const void *entry, struct mk_fault *reterr)
{
    int rv = chronicle_entry_check(entry, module, reterr);

    (void)index;
    if (rv == 0)
        command_print_entry(t, module, entry);
    return rv;
}

static int command_tail(struct coa_tool *t)
{
    struct command_log log;
    struct coa_tool_tail tail = {chronicle_surfaces, command_show_checked, &log.trust.module,
                                 UINT64_MAX};
    int status = coa_tool_value(t, "--count", 0, &mk_u64_type, &tail.count);

    if (status == 0)
        status = chronicle_tool_open(t, &log);
    return status != 0 ? status : coa_tool_tail(t, log.source.bond, &tail);
}

static void command_list_entry(void *arg, const struct chronicle_entry *e)
{
    const struct command_log *log = arg;

    command_print_entry(log->source.owner, &log->trust.module, e);
}

static int command_list(struct coa_tool *t)
{
    struct command_log log;
    struct mk_fault fault;
    int status = chronicle_tool_open(t, &log);

    if (status != 0)
        return status;
    return coa_tool_fail(
        t, chronicle_each(&log.trust, &log.source, command_list_entry, &log, &fault), &fault);
}

static int command_archive(struct coa_tool *t)
{
    const char *folder = coa_tool_word(t, "DIR", 0);
    struct command_log log;
    struct mk_fault fault;
    uint64_t size = 0;
    int status = chronicle_tool_open(t, &log);

    if (status == 0)
        status = coa_tool_fail(t, chronicle_copy_to(&log.trust, &log.source, &size, folder, &fault),
                               &fault);
    if (status == 0)
        coa_tool_print(
            t, t->json ? "{\"entries\":%" PRIu64 "}" : "the archive has %" PRIu64 " entries", size);
    return status;
}

static int command_keys(struct coa_tool *t)
{
    char name[CHRONICLE_KEY_NAME_MAX];
    const struct mk_roster *roster;
    struct chronicle_head h;
    struct command_log log;
    struct mk_fault fault;
    int rv, status = chronicle_tool_open(t, &log);

    if (status != 0)
        return status;
    rv = chronicle_head_read(&log.source, &h, &t->arena, &fault);
    if (rv == 0)
        rv = chronicle_checkpoint_check(h.note, &log.trust.first, &log.trust.committee,
                                        h.manifest.changes, &fault);
    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    roster = chronicle_roster_after(&log.trust.first, h.manifest.changes, h.manifest.changes.n);
    for (size_t i = 0; i < roster->peers.n; i++) {
        struct tlog_key key = chronicle_cosigner(name, &log.trust.module, &roster->peers.v[i]);
        struct mk_buf text = {0}, quoted = {0};

        tlog_key_put(&text, &key);
        if (t->json)
            mk_print_json_str(&quoted, mk_buf_str(&text));
        coa_tool_print(t, t->json ? "{\"vkey\":%s}" : "%s", mk_buf_text(t->json ? &quoted : &text));
        mk_buf_done(&quoted);
        mk_buf_done(&text);
    }
    return 0;
}

static int command_prove(struct coa_tool *t)
{
    struct mk_buf proof = {0}, line = {0};
    struct command_log log;
    struct mk_fault fault;
    uint64_t seq = 0;
    int status = coa_tool_value(t, "SEQ", 0, &mk_u64_type, &seq);

    if (status == 0)
        status = chronicle_tool_open(t, &log);
    if (status == 0)
        status =
            coa_tool_fail(t, chronicle_prove(&log.trust, &log.source, &proof, seq, &fault), &fault);
    if (status == 0 && t->json) {
        mk_buf_printf(&line, "{\"seq\":%" PRIu64 ",\"proof\":", seq);
        mk_print_json_str(&line, mk_buf_str(&proof));
        mk_buf_put_u8(&line, '}');
        coa_tool_print_buf(t, &line);
    } else if (status == 0) {
        coa_tool_print_buf(t, &proof);
    }
    mk_buf_done(&proof);
    return status;
}

static int command_check(struct coa_tool *t)
{
    struct chronicle_proven proven;
    struct chronicle_trust trust;
    struct mk_bytes proof;
    struct mk_fault fault;
    const char *path = coa_tool_word(t, "PROOF", 0);
    int rv, status = command_trust(t, &trust, "FILE", coa_tool_word(t, "--deployment", 0));

    if (status == 0)
        status = coa_tool_read(t, path, false, &proof);
    if (status != 0)
        return status;
    rv = chronicle_proof_check(&trust, &proven, proof, &t->arena, &fault);
    if (rv != 0)
        return coa_tool_error_from(t, rv, &fault, "%s: %s", path, fault.text);
    command_print_entry(t, &trust.module, &proven.entry);
    return 0;
}

static void command_print_report(struct coa_tool *t, const struct chronicle_report *r)
{
    if (t->json) {
        coa_tool_say(t, &chronicle_report_type, r);
        return;
    }
    coa_tool_print(t, "%s: entries %" PRIu64 ", segments %u, matching anchors %" PRIu64,
                   r->verdict.p, r->size, r->segments, r->anchors);
    if (mk_str_is(r->verdict, "ok") && (coa_tool_has(t, "--archive") || coa_tool_has(t, "--proof")))
        coa_tool_print(t, "the log extends each archive and proof given");
    for (size_t i = 0; i < r->findings.n; i++) {
        const struct chronicle_finding *f = &r->findings.v[i];
        struct mk_buf line = {0};

        mk_buf_printf(&line, f->seq != 0 ? "entry %" PRIu64 : "the log", f->seq);
        mk_buf_printf(&line, " %s: %s (evidence: %s, from %s)", f->what.p, f->detail.p, f->by.p,
                      f->source.p);
        coa_tool_print_buf(t, &line);
    }
    for (size_t i = 0; i < r->warnings.n; i++)
        coa_tool_print(t, "warning: %s", r->warnings.v[i].p);
}

/* A member replaces its anchor file by way of FILE.N.new, so a wildcard may name both. */
static bool command_is_draft(struct coa_tool *t, const char *option, const char *path)
{
    size_t n = strlen(path);
    const char *other;

    if (n < 4 || strcmp(path + n - 4, ".new") != 0)
        return false;
    for (unsigned i = 0; (other = coa_tool_word(t, option, i)) != NULL; i++)
        if (strlen(other) < n && strncmp(other, path, strlen(other)) == 0 &&
            path[strlen(other)] == '.')
            return true;
    return false;
}

static int command_verify(struct coa_tool *t)
{
    static const char *const options[] = {[CHRONICLE_ARCHIVE] = "--archive",
                                          [CHRONICLE_EARLIER] = "--earlier",
                                          [CHRONICLE_ANCHORS] = "--anchors",
                                          [CHRONICLE_RPC] = "--rpc",
                                          [CHRONICLE_PROOF] = "--proof"};
    struct mk_buf witnesses = {0};
    struct chronicle_report report;
    struct chronicle_witness w;
    struct command_log log;
    struct mk_fault fault;
    const char *location;
    int rv, status = chronicle_tool_open(t, &log);

    t->reports = true;
    if (status != 0)
        return status;
    for (w.kind = 0; w.kind < MK_COUNT(options); w.kind++) {
        for (unsigned i = 0; (location = coa_tool_word(t, options[w.kind], i)) != NULL; i++) {
            if (w.kind == CHRONICLE_ANCHORS && command_is_draft(t, options[w.kind], location))
                continue;
            command_source(t, &w.source, location); /* cannot fail: it binds nothing */
            mk_buf_put(&witnesses, &w, sizeof w);
        }
    }
    rv = chronicle_verify(&log.trust, &log.source, &report, (const void *)witnesses.p,
                          witnesses.n / sizeof w, &t->arena, &fault);
    mk_buf_done(&witnesses);
    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    command_print_report(t, &report);
    return !mk_str_is(report.verdict, "ok");
}

#define COMMAND_SOURCE " [--from SOURCE] [--deployment FILE]"
#define COMMAND_ENTRY_KEYS "the fields of an entry, value, authoritative"

static const char *const help[] = {
    "--from: Read the log from this directory or URL instead of the committee",
    "--deployment: The operator's record, if FILE states no committee",
    "--nonce: Unique among the author's entries (default: random)",
    "--lines: Append each line as an entry, in batches under one signature; --nonce applies to the "
    "first",
    "--tick: An Almanac tick to note in the entry",
    "--notes: Release notes, or their hash",
    "--about: A member or module, by role, name or stable id (default: the coalition)",
    "-o: Replace this file instead of printing the feed",
    "--oldest: Begin with the oldest entry that the stream retains",
    "--count: Stop after N entries",
    "--archive: The directory or URL of an archive to compare with",
    "--earlier: The directory or URL of a segment that this log continues",
    "--anchors: An anchor file",
    "--proof: A proof that `chronicle prove` gave earlier",
    "--rpc: A node of the anchor contract's chain",
    "--account: The account file that pays for the contract, and is a writer. Without a threshold "
    "it also owns the contract",
    "--writer: Another address that may anchor",
    "--threshold: How many writers must send the same anchor, or agree to other writers (default: "
    "1)",
    NULL,
};

const struct coa_command chronicle_commands[] = {
    {"chronicle append", "FILE KIND PAYLOAD --key FILE [--lines] [--nonce N] [--tick N] [--trace]",
     "Sign an entry and append it.\nKIND is advisory or other:TAG with any text, or a kind such as "
     "member-added with JSON. PAYLOAD - reads standard input.",
     "seq, last (only with --lines, which prints a line for each batch)", command_append, help},
    {"advise", "FILE TEXT --key FILE [--about COMPONENT] [--nonce N]",
     "Announce something to a coalition's integrators.\nThe advisory goes into the Chronicle, and "
     "from there to the feed and to `coalition watch`. TEXT - reads standard input.",
     "seq", chronicle_command_advise, help},
    {"chronicle feed", "FILE [-o OUT]" COMMAND_SOURCE,
     "Verify the log and print its operators' entries as an Atom feed.", NULL,
     chronicle_command_feed, help},
    {"chronicle tail", "FILE [--oldest] [-n/--count N]", "Print entries as they are certified.",
     COMMAND_ENTRY_KEYS, command_tail, help},
    {"chronicle list", "FILE" COMMAND_SOURCE, "Verify the log and print all its entries.",
     COMMAND_ENTRY_KEYS, command_list, help},
    {"chronicle verify",
     "FILE" COMMAND_SOURCE " [--archive SOURCE...] [--anchors FILE...] [--rpc URL] "
     "[--proof FILE...] [--earlier SOURCE...]",
     "Audit the log against archives and anchors.\n"
     "If an entry was forged, this names the entry and the evidence, and exits with status 1.",
     "verdict, size, root, digest, segments, anchors, findings, warnings", command_verify, help},
    {"chronicle prove", "FILE SEQ" COMMAND_SOURCE, "Print the .tlog-proof of an entry.",
     "seq, proof", command_prove, help},
    {"chronicle check", "FILE PROOF [--deployment FILE] [--expect HEX]",
     "Check a proof offline and print its entry.", COMMAND_ENTRY_KEYS, command_check, help, true},
    {"chronicle archive", "FILE DIR" COMMAND_SOURCE, "Verify the log and copy it into a directory.",
     "entries", command_archive, help},
    {"chronicle keys", "FILE" COMMAND_SOURCE, "Print the verifier keys of the log's cosigners.",
     "vkey", command_keys, help},
    {"chronicle seal", "FILE NEXT --key FILE [--notes TEXT] [--nonce N] [--deployment FILE]",
     "Seal the log before a republication.\nIt prints the `continues` line for the coalition file "
     "NEXT.",
     "module, size, root, digest", command_seal, help},
    {"chronicle contract", "--rpc URL --account FILE [--writer ADDRESS...] [--threshold N]",
     "Deploy the anchor contract and print the `anchor` line.", "anchor", command_contract, help,
     true},
    {0},
};
