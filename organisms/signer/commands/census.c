/* census.c - what a command learns from the members' status, which they still give when their
 * machine is retired; and retiring it (commands.h). */
#include "signer/commands/commands.h"

#include <mosaik/survey.h>

static void census_count_legacy(const struct signer_session *s, struct signer_census *io,
                                struct mk_bytes encoded)
{
    const struct signer_session *twin = signer_session_with(s, MK_BYTES(NULL, 0));
    struct signer_legacy l;

    if (mk_decode(&l, &signer_legacy_type, encoded, &s->tool->arena, NULL) != 0 ||
        (!mk_id_eq(&l.shares.deployment, &s->key.deployment) &&
         !mk_id_eq(&l.shares.deployment, &twin->key.deployment)) ||
        !signer_record_valid(&s->key, &l.shares.record, &l.shares.deployment))
        return;
    io->legacies++;
    signer_guard_raise(&io->guard, &l.highest);
    if (l.shares.record.epoch > io->shares.record.epoch)
        io->shares = l.shares;
}

static void census_count(const struct signer_session *s, struct signer_census *io,
                         const struct mk_status_answer *member)
{
    struct web_reader j;
    const json_t *components;

    web_reader_open(&j, mk_buf_bytes(&member->json), &s->tool->arena);
    components = web_read_list(&j, j.root, "components");
    for (size_t i = 0; i < json_array_size(components); i++) {
        const json_t *c = json_array_get(components, i), *driver = json_object_get(c, "driver");

        if (!mk_bytes_eq(web_read_hex(&j, c, "deployment"), MK_ID_BYTES(&s->key.deployment)))
            continue;
        io->addresses[io->running++] = mk_arena_str(&s->tool->arena, member->address);
        io->pages = (uint16_t)mk_max(
            io->pages, mk_min(web_get_number(driver, "pages"), SIGNER_VALIDATORS_MAX));
        io->held += web_has(driver, "held_at_epoch");
        io->held_at_epoch = mk_max(io->held_at_epoch, web_get_number(driver, "held_at_epoch"));
        io->unguarded |= web_has(driver, "unguarded");
        io->retired += web_has(c, "retired");
        io->address = mk_arena_str(&s->tool->arena, member->address);
        census_count_legacy(s, io, web_read_hex(&j, driver, "legacy"));
        break;
    }
    /* A field that a member omits counts as 0. */
    (void)web_reader_close(&j, NULL);
}

struct signer_census signer_session_census(struct signer_session *s)
{
    struct mk_survey *survey = mk_survey_new(s->tool->network);
    struct mk_reference reference = signer_session_reference(s);
    const struct mk_status_answer *member;
    struct signer_census census = {0};

    mk_survey_add(survey, &reference);
    mk_survey_ask(survey, signer_session_ask_ms(s));
    for (size_t i = 0; (member = mk_survey_member(survey, 0, i)) != NULL; i++)
        if (member->status == 0)
            census_count(s, &census, member);
    mk_survey_free(survey);
    /* One member's word must not make a guard vanish. */
    census.unguarded &= !census.guard.highest.slot.some && !census.guard.highest.target.some;
    return census;
}

/* A fault's text is too short for two commands with their paths. */
static int census_refuse_operator(const struct signer_session *s, const struct signer_session *next)
{
    const char *retire =
        mk_arena_printf(&s->tool->arena, "coalition retire %s %s --reason rotation --to %s:%s",
                        s->path, s->key.name, next->path, next->key.name);

    coa_tool_note(s->tool, "A quorum of the owners each sign with the key of their node:");
    coa_tool_note(s->tool, "  %s --message --key NODE/node.key > NAME.sig", retire);
    coa_tool_note(s->tool, "Then anybody commits that, with one --signature for each file:");
    coa_tool_note(s->tool, "  %s --signature NAME.sig", retire);
    return coa_tool_error(s->tool, MK_EREFUSED,
                          "%s: only a quorum of its members retires it; run the two `coalition "
                          "retire` commands above, then this command again",
                          s->path);
}

int signer_session_retire(struct signer_session *s, const struct signer_session *replacement)
{
    const struct signer_key *next = &replacement->key;
    struct mk_component_ref ref = {MK_COMPONENT_ORGANISM, mk_str_of(next->name), next->stable_id,
                                   .deployment = {true, next->deployment},
                                   .operator = replacement->file.notes.operator};
    struct mk_retirement_marker marker = {.reason = {mk_retirement_reason_Rotation},
                                          .replacement = {true, ref}};
    struct mk_signers by = {signer_session_operator(s), 1};
    struct mk_fault fault;
    int rv = mk_fault(&fault, MK_EUNREACHABLE, "%s: no member answers that runs it", s->path);

    do {
        struct signer_census census = signer_session_census(s);

        if (census.retired > 0)
            return 0;
        if (census.held > 0)
            return coa_tool_error(s->tool, MK_EREFUSED, "%s: " SIGNER_HELD_RULE, s->path);
        if (census.running > 0 && s->file.notes.trust.rule != MK_TRUST_ALL)
            return census_refuse_operator(s, replacement);
        if (by.keys == NULL)
            return signer_session_need_operator(s);
        if (census.running > 0)
            rv = mk_node_retire(s->tool->network, census.address, &s->key.deployment, &marker, &by,
                                signer_session_left_ms(s), &fault);
    } while ((rv == MK_ENOTLEADER || rv == MK_EUNREACHABLE || rv == MK_ENOTSUP) &&
             signer_session_again(s));
    return coa_tool_fail(s->tool, rv, &fault);
}

int signer_session_legacy(struct signer_session *s, struct signer_census *ret)
{
    unsigned members = s->key.content.committee_size - s->key.content.threshold + 1u;

    do {
        *ret = signer_session_census(s);
        if (ret->legacies >= members)
            return 0;
        if (ret->retired == 0 && 2 * ret->running > s->key.content.committee_size)
            return coa_tool_error(s->tool, MK_EREFUSED, "%s still signs; retire it first", s->path);
    } while (signer_session_again(s));
    return coa_tool_error(s->tool, MK_ETIMEDOUT, "%s: %u retired members answer, and %u are needed",
                          s->path, ret->legacies, members);
}
