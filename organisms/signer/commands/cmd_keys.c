/* cmd_keys.c - the commands of a key's life. Each reads how far things have come from the files and
 * the committee, so it can be interrupted and run again. */
#include "signer/commands/commands.h"

#include <inttypes.h>
#include <coalition/changes.h>
#include <internal/choices.h>
#include <mosaik/clock.h>
#include <mosaik/files.h>
#include <mosaik/world.h>
#include <string.h>

#define KEYS_OVERLAP_MS 3600000u
#define KEYS_RETIRE_NS (30 * MK_S) /* for the retirement after an overlap */

#define KEYS_FACTS_TABLE(F, S) \
    F(S, signer_value, key)    \
    F(S, mk_u64, epoch)        \
    F(S, mk_id, deployment)    \
    F(S, mk_text, file)
MK_STRUCT_DECLARE(signer_key_facts, KEYS_FACTS_TABLE)
MK_STRUCT_DEFINE(signer_key_facts, "SignerKeyFacts", KEYS_FACTS_TABLE)

static int keys_report(const struct signer_session *s, int status)
{
    if (status == 0)
        coa_tool_say(s->tool, &signer_key_facts_type,
                     &(struct signer_key_facts){s->key.content.key, s->view.record.v.epoch,
                                                s->key.deployment, mk_str_of(s->path)});
    return status;
}

/* The next generation is a new committee, whose file must state its trust, and from its founding.
 */
static int keys_state_trust(struct mk_buf *io_text, const struct coa_notes *n,
                            struct mk_fault *reterr)
{
    const struct mk_tolerance stated = mk_tolerance_of(n->trust.rule, n->committee.n);
    int rv = n->trust.since > 1 ? coa_text_set(io_text, "trust_since", "1", reterr) : 0;

    if (rv != 0 || coa_choices_check_trust(&n->choices, &stated, NULL) == 0)
        return rv;
    rv = coa_text_set(io_text, "trust", "\"majority\"", reterr);
    if (rv == 0 && coa_choices_new_trust(n, n->committee.n).rule == MK_TRUST_TWO_THIRDS)
        rv = coa_text_set(io_text, "quorum", "\"two-thirds\"", reterr);
    return rv;
}

/* Writes the session's file to `path` with this key and generation, and with that TOML list as
 * its committee unless it is NULL. The user's comments stay. */
static int keys_write_as(const struct signer_session *s, const char *path, struct mk_bytes key,
                         uint32_t generation, const char *committee)
{
    struct mk_arena *a = &s->tool->arena;
    struct coa_organism_file file = {0};
    struct mk_buf text = {0};
    struct signer_key checked;
    struct mk_fault fault;
    int rv = mk_files_read(s->tool->loop, &text, s->path, 0, COA_FILE_MAX, &fault);

    if (rv == 0)
        rv = coa_text_set(&text, "content.key", mk_arena_printf(a, "\"%s\"", web_hex(key, a)),
                          &fault);
    if (rv == 0 && generation != s->key.content.generation)
        rv = coa_text_set(&text, "content.generation", mk_arena_printf(a, "%" PRIu32, generation),
                          &fault);
    if (rv == 0 && committee != NULL)
        rv = coa_text_set(&text, "committee", committee, &fault);
    if (rv == 0)
        rv = signer_file_read(&file, &checked, path, mk_buf_bytes(&text), &fault);
    if (rv == 0 && generation != s->key.content.generation)
        rv = keys_state_trust(&text, &file.notes, &fault);
    coa_organism_file_done(&file);
    if (rv == 0)
        return coa_tool_write(s->tool, path, false, mk_arena_keep_bytes(a, &text));
    mk_buf_done(&text);
    return coa_tool_error_from(s->tool, MK_EINVALID, &fault,
                               "%s: %s; write its content as a plain [content] table", s->path,
                               fault.text);
}

static int keys_write(const struct signer_session *s)
{
    return keys_write_as(s, s->path, s->key.content.key, s->key.content.generation, NULL);
}

/* A command that writes needs the very file that the members run. */
static int keys_open_file(struct coa_tool *t, struct signer_session **ret)
{
    const char *path = coa_tool_word(t, "ORGANISM", 0);
    int status = signer_session_read(t, ret, path);

    if (status == 0)
        status = signer_session_need_committee(*ret);
    return status != 0 ? status : signer_session_open(t, ret, path);
}

static struct mk_peers keys_committee(const struct signer_session *s)
{
    return signer_session_reference(s).roster.peers;
}

/* For a committee that is about to get a key. Under ECDSA, fewer members compute it than sign. */
static int keys_check_threshold(const struct signer_session *s)
{
    const unsigned n = s->key.content.committee_size;

    if (2 * s->key.k > n || coa_tool_has(s->tool, "--minority"))
        return 0;
    return coa_tool_misuse(s->tool,
                           "%s: any %u of its %u members could compute the key; choose a higher "
                           "`threshold` or a smaller committee, or add --minority",
                           s->path, s->key.k, n);
}

/* --- create and rotate ------------------------------------------------------------------------ */

/* One member answers a view, so the key counts only by the signatures of the file's committee. */
static int keys_generate(struct signer_session *twin, struct signer_session **ret)
{
    const struct signer_record *r = &twin->view.record.v;
    int status = signer_session_await(twin, signer_has_shares, "the key");

    if (status != 0)
        return status;
    if (!signer_same_peers(r->holders, keys_committee(twin)) ||
        !signer_record_valid(&twin->key, r, &twin->key.deployment))
        return coa_tool_error(twin->tool, MK_ESIGNATURE,
                              "%s: its committee did not sign this key; after a change of the "
                              "roster, begin again with the next `generation`",
                              twin->path);
    *ret = signer_session_with(twin, MK_BYTES(r->commitments.p, mk_point_len(twin->key.suite)));
    return 0;
}

/* The file is written once the signer is founded, since a restart does not found it. */
static int keys_create(struct signer_session **io)
{
    struct signer_session *twin = signer_session_with(*io, MK_BYTES(NULL, 0));
    bool keyless = (*io)->key.content.key.n == 0;
    const size_t n = twin->file.notes.committee.n;
    int status;

    if (keyless && n > 0 && n != twin->key.content.committee_size)
        coa_tool_note(
            twin->tool,
            "warning: %s names %zu hosts, but a key needs exactly its `committee_size` of %u",
            twin->path, n, twin->key.content.committee_size);
    status = keyless ? keys_generate(twin, io) : 0;
    if (status == 0)
        status = signer_session_await(*io, signer_has_shares, "the signer");
    if (status == 0 && keyless)
        status = keys_write(*io);
    if (status == 0 && signer_session_operator(twin) != NULL &&
        twin->file.notes.trust.rule == MK_TRUST_ALL && /* else only its members can retire it */
        2 * signer_session_census(twin).running > twin->key.content.committee_size)
        status = signer_session_retire(twin, *io);
    return status;
}

int signer_cmd_create(struct coa_tool *t)
{
    struct signer_session *s = NULL;
    uint32_t total = 1;
    int status = coa_tool_value(t, "--keys", 0, &mk_u32_type, &total);

    if (status == 0 && (total == 0 || total > SIGNER_VALIDATORS_MAX + 1))
        return coa_tool_misuse(t, "--keys is from 1 to %u", SIGNER_VALIDATORS_MAX + 1);
    if (status == 0)
        status = keys_open_file(t, &s);
    if (status == 0 && s->key.content.key.n == 0)
        status = keys_check_threshold(s);
    if (status == 0 && total > 1)
        status = s->key.type == SIGNER_ETH2 ? signer_session_need_operator(s)
                                            : signer_session_need_table(s);
    if (status == 0)
        status = keys_create(&s);
    if (status == 0 && total > 1)
        status = signer_table_create(s, total);
    return keys_report(s, status);
}

/* NAME.toml and NAME.1.toml are followed by NAME.2.toml. */
static const char *keys_next_path(const struct signer_session *s)
{
    struct mk_arena *a = &s->tool->arena;
    uint32_t generation = s->key.content.generation;
    const char *const endings[] = {".toml", mk_arena_printf(a, ".%" PRIu32, generation)};
    size_t stem = strlen(s->path);

    for (size_t i = 0; i < 2; i++)
        if (stem > strlen(endings[i]) &&
            strncmp(s->path + stem - strlen(endings[i]), endings[i], strlen(endings[i])) == 0)
            stem -= strlen(endings[i]);
    return mk_arena_printf(a, "%.*s.%" PRIu32 ".toml", (int)stem, s->path, generation + 1);
}

/* The file states the first roster. *ret is NULL unless hosts have been replaced since. */
static int keys_present_committee(struct signer_session *s, const char **ret)
{
    const struct signer_census census = signer_session_census(s);
    const struct mk_peers first = keys_committee(s);
    struct mk_buf list = {0};
    bool is_changed = false;

    for (unsigned i = 0; i < census.running; i++) {
        struct mk_peer peer;
        struct mk_str address = census.addresses[i];

        is_changed |= mk_peer_unhex(&peer, mk_str_cut(&address, '@')) == 0 &&
                      threshold_number(first, &peer) == 0;
        mk_buf_put_str(&list, i == 0 ? "[" : ", ");
        mk_print_json_str(&list, census.addresses[i]);
    }
    mk_buf_put_str(&list, "]");
    *ret = is_changed ? mk_arena_printf(&s->tool->arena, "%s", mk_buf_text(&list)) : NULL;
    mk_buf_done(&list);
    if (!is_changed || census.running == s->key.content.committee_size)
        return 0;
    return coa_tool_error(s->tool, MK_EREFUSED, "%s: a new key needs all %u members, and %u answer",
                          s->path, s->key.content.committee_size, census.running);
}

static int keys_open_next(struct signer_session *s, struct signer_session **ret)
{
    const char *path = keys_next_path(s);
    uint32_t generation = s->key.content.generation + 1;
    int status = 0;

    if (!mk_files_exists(s->tool->loop, path, 0)) {
        const char *committee;

        status = keys_present_committee(s, &committee);
        if (status == 0)
            status = keys_write_as(s, path, MK_BYTES(NULL, 0), generation, committee);
        if (status == 0)
            coa_tool_note(s->tool,
                          "wrote %s; each owner adds it to the node's files with `coalition host "
                          "configure FILE... --found --force --dir NODE`, and restarts the node; a "
                          "host that came later adds --join %s",
                          path, s->key.name);
    }
    if (status == 0)
        status = signer_session_open(s->tool, ret, path);
    if (status == 0 && (!mk_id_eq(&(*ret)->key.stable_id, &s->key.stable_id) ||
                        (*ret)->key.content.generation != generation))
        return coa_tool_error(s->tool, MK_EINVALID, "%s is not generation %" PRIu32 " of %s", path,
                              generation, s->key.name);
    return status;
}

static void keys_overlap(struct signer_session *old, const struct signer_session *next,
                         uint64_t overlap_ms)
{
    uint64_t now = mk_bond_time(next->bond).ms, since = mk_min(next->view.created_ms, now);

    if (now - since < overlap_ms)
        coa_tool_note(old->tool, "both generations sign for %" PRIu64 " s more; hand out %s now",
                      (overlap_ms - (now - since)) / 1000, next->path);
    while (mk_bond_time(next->bond).ms - since < overlap_ms)
        coa_tool_pause(old->tool, 1000);
    old->extended_ns = mk_now(old->tool->loop) + KEYS_RETIRE_NS;
}

/* The next generation has none of a table's keys, so retiring this one would stop them all. */
static int keys_refuse_table(struct signer_session *s)
{
    int status = s->key.type == SIGNER_ETH2 && signer_session_census(s).retired == 0
                     ? signer_session_await(s, NULL, "the committee")
                     : 0;

    if (status != 0 || s->n_validators == 0)
        return status;
    return coa_tool_error(s->tool, MK_EREFUSED,
                          "%s holds further validators, which a rotation would leave behind; use "
                          "`coalition signer reshare` or `coalition signer carry`",
                          s->path);
}

int signer_cmd_rotate(struct coa_tool *t)
{
    struct signer_session *old, *next = NULL;
    uint64_t overlap_ms = KEYS_OVERLAP_MS;
    int status = coa_tool_value(t, "--overlap", 0, &coa_ms_type, &overlap_ms);

    if (status == 0)
        status = keys_open_file(t, &old);
    if (status == 0)
        status = signer_session_need_operator(old);
    if (status == 0)
        status = keys_refuse_table(old);
    if (status == 0)
        status = keys_open_next(old, &next);
    if (status == 0)
        status = keys_create(&next);
    if (status != 0)
        return status;
    keys_overlap(old, next, overlap_ms);
    return keys_report(next, signer_session_retire(old, next));
}

/* --- reshare and carry ------------------------------------------------------------------------ */

static bool keys_are_reshared(const struct signer_session *s)
{
    return !s->view.ordered;
}

int signer_cmd_reshare(struct coa_tool *t)
{
    struct signer_session *s = NULL;
    int status = signer_session_begin(t, &s);

    if (status == 0 && !signer_has_shares(s))
        return coa_tool_error(t, MK_EREFUSED, "%s: the members hold no shares yet", s->path);
    if (status == 0)
        status = signer_session_order(s, (struct signer_order){signer_order_Reshare}, NULL);
    if (status == 0)
        status = signer_session_await(s, keys_are_reshared, "the new shares");
    return keys_report(s, status);
}

static bool keys_have_time(const struct signer_session *s)
{
    return s->view.time_ms > 0;
}

/* A refusal does not count if an earlier run's ceremony has ended meanwhile. */
static int keys_adopt(struct signer_session *s, const struct signer_adopt *source)
{
    const struct signer_command c = {signer_command_Adopt, .u.adopt = *source};
    struct mk_arena *a = &s->tool->arena;
    struct mk_outcome outcome;
    struct mk_fault fault;
    int rv = mk_execute_wait(s->bond, &outcome, mk_encode_in(a, &signer_command_type, &c),
                             MK_STEP_RELIABLE, signer_session_left_ms(s), a, &fault);

    if (rv == MK_EREFUSED && signer_session_await(s, NULL, "the new committee") == 0 &&
        signer_has_shares(s))
        return 0;
    return coa_tool_fail(s->tool, rv, &fault);
}

/* The slashing guard and the table move with the key. */
static int keys_hand_over(struct signer_session *old, struct signer_session *next)
{
    struct signer_left_pages pages = {0};
    struct signer_census legacy;
    int status = old->key.type == SIGNER_ETH2 ? signer_session_copy_chain(old, next) : 0;

    if (status == 0)
        status = signer_session_retire(old, next);
    if (status == 0)
        status = signer_session_legacy(old, &legacy);
    if (status == 0 && old->key.type == SIGNER_ETH2 && !legacy.unguarded)
        status = signer_session_order(
            next, (struct signer_order){signer_order_Guard, .u.guard = legacy.guard.highest}, NULL);
    if (status == 0)
        status = signer_session_left_pages(old, &pages, &legacy);
    if (status == 0)
        status = signer_table_hand_over(next, pages);
    return status != 0 ? status : keys_adopt(next, &legacy.shares);
}

int signer_cmd_carry(struct coa_tool *t)
{
    struct signer_session *old, *next = NULL;
    int status = signer_session_open(t, &old, coa_tool_word(t, "OLD", 0));

    if (status == 0)
        status = signer_session_open(t, &next, coa_tool_word(t, "NEW", 0));
    if (status == 0)
        status = keys_check_threshold(next);
    if (status != 0)
        return status;
    if (!signer_may_carry(&old->key, &next->key))
        return coa_tool_error(
            t, MK_EINVALID,
            "%s must be another deployment with the key, scheme, type_tag, chain and rounds of %s",
            next->path, old->path);
    if (!mk_peer_eq(mk_network_peer(t->network), &next->file.notes.operator.v))
        return coa_tool_misuse(t, "the first --key must be that of NEW's operator");
    status = signer_session_await(next, keys_have_time, "the new committee");
    if (status == 0 && !signer_has_shares(next))
        status = keys_hand_over(old, next);
    if (status == 0)
        status =
            signer_session_await(next, signer_has_shares,
                                 "the old holders, whose settings must name NEW as `successor`");
    return keys_report(next, status);
}

/* --- import ----------------------------------------------------------------------------------- */

static bool keys_await_deal(const struct signer_session *s)
{
    struct threshold_ceremony c;

    return signer_has_shares(s) || (s->view.attempt.kind == THRESHOLD_IMPORT &&
                                    signer_view_ceremony(&c, &s->view, &s->key, keys_committee(s)));
}

static int keys_deal(struct signer_session *s, const struct mk_scalar *secret)
{
    struct signer_order order = {.tag = signer_order_Import};
    struct threshold_ceremony c;
    uint8_t seed[32];
    int rv, status = signer_session_order(s, (struct signer_order){signer_order_Reshare}, NULL);

    if (status == 0)
        status = signer_session_await(s, keys_await_deal, "all members of the file to join");
    if (status != 0 || s->view.attempt.dealt != 0 ||
        !signer_view_ceremony(&c, &s->view, &s->key, keys_committee(s)))
        return status;
    mk_entropy(s->tool->loop, seed, sizeof seed);
    rv =
        threshold_deal_make(&c, &order.u.import, THRESHOLD_IMPORTER, seed, secret, &s->tool->arena);
    mk_wipe(seed, sizeof seed);
    return rv == 0 ? signer_session_order(s, order, NULL)
                   : coa_tool_error(s->tool, rv, "a member joined with a key of small order");
}

int signer_import_own(struct signer_session *s, const struct mk_scalar *secret, struct mk_bytes key)
{
    struct coa_tool *t = s->tool;
    int status = 0;

    if (s->key.content.key.n == 0) {
        s = signer_session_with(s, key);
        coa_tool_note(
            t,
            "nothing is dealt yet: start the members with this file, then run the command again");
        return keys_write(s);
    }
    if (!mk_bytes_eq(key, s->key.content.key))
        return coa_tool_error(t, MK_EREFUSED, "%s states another key%s", s->path,
                              s->key.type == SIGNER_ETH2 ? "; to add keys, name their folder" : "");
    if (!signer_has_shares(s))
        status = keys_deal(s, secret);
    if (status == 0)
        status = signer_session_await(s, signer_has_shares, "the shares");
    if (status == 0)
        coa_tool_note(t,
                      "warning: this key has been held whole, and any copy can still sign alone");
    return status;
}

static int keys_import(struct signer_session *s, const struct mk_scalar *secret,
                       struct mk_bytes key)
{
    int status = mk_bytes_eq(key, s->key.content.key) ? signer_session_begin(s->tool, &s) : 0;

    if (status == 0)
        status = signer_import_own(s, secret, key);
    return keys_report(s->key.content.key.n == 0 ? signer_session_with(s, key) : s, status);
}

int signer_cmd_import(struct coa_tool *t)
{
    uint8_t key[MK_POINT_LEN_MAX];
    struct signer_session *s;
    struct mk_scalar secret;
    struct mk_bytes stated = {0};
    struct mk_point point;
    int status = signer_session_read(t, &s, coa_tool_word(t, "ORGANISM", 0));

    if (status == 0)
        status = keys_check_threshold(s);
    if (status == 0 && signer_is_folder(coa_tool_word(t, "KEYSTORE", 0))) {
        status = signer_import_folder(&s, coa_tool_word(t, "KEYSTORE", 0));
        return keys_report(s, status);
    }
    if (status == 0)
        status = signer_read_secret(s, &secret, &stated);
    if (status != 0)
        return status;
    mk_point_mul(s->key.suite, &point, &secret, NULL);
    mk_point_encode(s->key.suite, key, &point);
    if (stated.n > 0 && !mk_bytes_eq(stated, MK_BYTES(key, mk_point_len(s->key.suite))))
        status = coa_tool_error(
            t, MK_EREFUSED,
            "the keystore's pubkey is not its secret's: it is damaged, or of another scheme");
    else
        status = keys_import(s, &secret, MK_BYTES(key, mk_point_len(s->key.suite)));
    mk_wipe(&secret, sizeof secret);
    return status;
}
