/* session.c - reaching one deployment of a signer from a command (commands.h).
 *
 * A twin, its signer and the next generation have one stable id and run at the same time, so a
 * session binds by the file alone and not by the operator's newest Deployment. */
#include "signer/commands.h"

#include <coalition/bind.h>
#include <mosaik/files.h>
#include <mosaik/survey.h>
#include <mosaik/world.h>
#include <string.h>

#define SESSION_POLL_MS 50u
#define SESSION_ASK_MS 3000u
#define SESSION_PROGRESS_NS (2 * MK_S)

/* --- files ------------------------------------------------------------------------------------ */

/* Keeps what a session needs of a file. */
static int session_new(struct coa_tool *t, struct signer_session **ret, const char *path,
                       const struct coa_organism_file *f)
{
    struct signer_session *s = mk_arena_take(&t->arena, sizeof *s);
    struct coa_contact *members =
        mk_arena_take(&t->arena, (f->notes.committee.n + 1) * sizeof *members);
    struct coa_organism_config *config = &s->file.config;
    struct mk_fault fault;

    for (size_t i = 0; i < f->notes.committee.n; i++)
        members[i] = (struct coa_contact){f->notes.committee.v[i].peer,
                                          mk_arena_str(&t->arena, f->notes.committee.v[i].address)};
    *s = (struct signer_session){
        t, path,
        {.service = f->service, .notes = {f->notes.operator, {members, f->notes.committee.n} } } };
    config->name = mk_arena_str(&t->arena, f->config.name);
    if (f->config.network != NULL)
        config->network = mk_arena_copy(&t->arena, f->config.network, sizeof *config->network);
    mk_datum_copy(&config->content, &mk_blob_type, &f->config.content, &t->arena);
    mk_datum_copy(&config->acl, &mk_acl_composition_type, &f->config.acl, &t->arena);
    *ret = s;
    return coa_tool_fail(t, signer_key_init(&s->key, config, &fault), &fault);
}

int signer_session_read(struct coa_tool *t, struct signer_session **ret, const char *path)
{
    struct coa_organism_file file = {0};
    struct signer_key key;
    struct mk_fault fault;
    struct mk_bytes text;
    int status = coa_tool_read(t, path, false, &text);

    if (status == 0)
        status = coa_tool_fail(t, signer_file_read(&file, &key, path, text, &fault), &fault);
    if (status == 0)
        status = session_new(t, ret, path, &file);
    coa_organism_file_done(&file);
    return status;
}

static int session_pick(struct coa_tool *t, struct signer_session **ret, const char *path,
                        const struct coa_coalition_file *c)
{
    const struct coa_organism_file *found = NULL;
    unsigned signers = 0;

    for (size_t i = 0; !c->serialised && i < c->config.organisms.n; i++) {
        const struct coa_organism_file *f = c->organisms[i].organism;

        if (f != NULL && f->service == &signer_service) {
            found = f;
            signers++;
        }
    }
    if (signers != 1)
        return coa_tool_error(
            t, MK_EINVALID, "%s: it has %u signers; name a signer's organism file", path, signers);
    return session_new(t, ret, path, found);
}

/* The first file of a command also gives it its network. */
static int session_open_first(struct coa_tool *t, struct signer_session **ret, const char *path)
{
    int status = coa_tool_coalition(t, path);

    return status != 0 ? status : session_pick(t, ret, path, t->coalition);
}

struct session_loader {
    struct coa_service_loader base;
    struct mk_env *loop;
};

static int session_load(struct coa_loader *l, const char *path, struct mk_buf *out,
                        struct mk_fault *reterr)
{
    return mk_files_read(mk_container_of(l, struct session_loader, base.loader)->loop, out, path, 0,
                         COA_FILE_MAX, reterr);
}

static int session_open_further(struct coa_tool *t, struct signer_session **ret, const char *path)
{
    static const struct coa_service *const services[] = {&signer_service, NULL};
    struct session_loader files = {COA_SERVICE_LOADER(session_load, services)};
    struct coa_coalition_file file = {0};
    struct mk_fault fault;
    int status = coa_tool_loop(t, &files.loop);

    if (status == 0)
        status = coa_tool_fail(t, coa_file_open(&file, path, &files.base.loader, &fault), &fault);
    if (status == 0)
        status = session_pick(t, ret, path, &file);
    coa_coalition_file_done(&file);
    return status;
}

int signer_session_need_committee(const struct signer_session *s)
{
    if (s->file.notes.committee.n > 0)
        return 0;
    return coa_tool_error(
        s->tool, MK_EINVALID,
        "%s states no committee; under `coalition up`, name the file in its directory", s->path);
}

int signer_session_open(struct coa_tool *t, struct signer_session **ret, const char *path)
{
    int status =
        t->network == NULL ? session_open_first(t, ret, path) : session_open_further(t, ret, path);

    if (status == 0)
        status = signer_session_need_committee(*ret);
    return status != 0 ? status : coa_tool_loop(t, &(*ret)->loop);
}

struct signer_session *signer_session_with(const struct signer_session *s, struct mk_bytes key)
{
    struct signer_session *other = mk_arena_copy(&s->tool->arena, s, sizeof *s);

    other->bond = NULL;
    signer_key_with(&other->key, &s->key, key, NULL);
    return other;
}

static bool session_begins(struct mk_str line, const char *word, const char *followers)
{
    size_t n = strlen(word);

    return line.n >= n && memcmp(line.p, word, n) == 0 &&
           (line.n == n || strchr(followers, line.p[n]) != NULL);
}

/* The user's comments and layout stay, so this works on lines. False: there is no [content]. */
static bool session_edit_lines(struct mk_buf *out, struct mk_bytes text,
                               const char *const edits[][2], size_t n)
{
    bool inside = false, found = false;

    while (text.n > 0) {
        const uint8_t *end = memchr(text.p, '\n', text.n);
        struct mk_bytes line = {text.p, end != NULL ? (size_t)(end - text.p) + 1 : text.n};
        struct mk_str bare = web_trim(line);
        bool header = bare.n > 0 && bare.p[0] == '[', replaced = false;

        inside = header ? session_begins(bare, "[content]", " \t#") : inside;
        found |= inside;
        for (size_t i = 0; inside && i < n; i++)
            replaced |= session_begins(bare, edits[i][0], " \t=");
        if (!replaced)
            mk_buf_put(out, line.p, line.n);
        for (size_t i = 0; inside && header && i < n; i++)
            if (edits[i][1] != NULL)
                mk_buf_printf(out, "%s = %s%s", edits[i][0], edits[i][1],
                              memchr(line.p, '\r', line.n) != NULL ? "\r\n" : "\n");
        text = MK_BYTES(text.p + line.n, text.n - line.n);
    }
    return found;
}

int signer_session_edit(const struct signer_session *s, const char *path,
                        const char *const edits[][2], size_t n)
{
    struct coa_organism_file file = {0};
    struct mk_buf edited = {0};
    struct signer_key key;
    struct mk_bytes text;
    int status = coa_tool_read(s->tool, s->path, false, &text);

    if (status == 0 && (!session_edit_lines(&edited, text, edits, n) ||
                        signer_file_read(&file, &key, path, mk_buf_bytes(&edited), NULL) != 0))
        status = coa_tool_error(
            s->tool, MK_EINVALID,
            "%s: write its content as a plain [content] table, so that %s = %s can be added",
            s->path, edits[0][0], edits[0][1]);
    if (status == 0)
        status = coa_tool_write(s->tool, path, false, mk_buf_bytes(&edited));
    coa_organism_file_done(&file);
    mk_buf_done(&edited);
    return status;
}

/* --- the machine ------------------------------------------------------------------------------ */

static struct mk_reference session_reference(const struct signer_session *s)
{
    return signer_reference(&s->key, &s->file.notes.committee, &s->file.config.acl,
                            &s->tool->arena);
}

static uint32_t session_left_ms(const struct signer_session *s)
{
    uint64_t now = mk_now(s->loop),
             extra_ms = s->extended_ns > now ? (s->extended_ns - now) / MK_MS : 0;

    return extra_ms > coa_tool_left_ms(s->tool) ? (uint32_t)extra_ms : coa_tool_left_ms(s->tool);
}

static uint32_t session_ask_ms(const struct signer_session *s)
{
    return session_left_ms(s) < SESSION_ASK_MS ? session_left_ms(s) : SESSION_ASK_MS;
}

static bool session_never(void *arg)
{
    (void)arg;
    return false;
}

void signer_session_pause(struct signer_session *s, uint32_t ms)
{
    mk_loop_run_until(s->loop, session_never, NULL, ms);
}

/* Pauses before another try; false where the time is up. */
static bool session_again(struct signer_session *s)
{
    if (session_left_ms(s) <= 2 * SESSION_POLL_MS)
        return false;
    signer_session_pause(s, SESSION_POLL_MS);
    return true;
}

static int session_ask_view(struct signer_session *s, struct mk_fault *reterr)
{
    static const uint8_t query[] = {signer_query_View};
    struct mk_outcome outcome;
    int rv = mk_bond_wait(s->bond, session_ask_ms(s), reterr);

    if (rv == 0)
        rv = mk_query_wait(s->bond, &outcome, MK_BYTES(query, sizeof query), MK_READ_LINEAR,
                           session_ask_ms(s), &s->tool->arena, reterr);
    return rv != 0
               ? rv
               : mk_decode(&s->view, &signer_view_type, outcome.answer, &s->tool->arena, reterr);
}

static void session_progress(const struct signer_session *s, struct mk_fault *ret)
{
    const struct signer_attempt *a = &s->view.attempt;

    if (a->running)
        mk_fault(ret, 0, "of %zu members, %u have joined and %u have confirmed; there are %u deals",
                 s->view.seats.n, threshold_count(a->joined), threshold_count(a->good),
                 threshold_count(a->dealt));
    else
        mk_fault(
            ret, 0,
            "no ceremony runs; one needs all %u members and none at fault (see `coalition status`)",
            s->key.content.committee_size);
}

int signer_session_await(struct signer_session *s, bool (*holds)(const struct signer_session *s),
                         const char *what)
{
    struct mk_reference reference = session_reference(s);
    uint64_t tell_ns = mk_now(s->loop) + SESSION_PROGRESS_NS;
    struct mk_fault state, told = {{0}};
    int rv = s->bond != NULL ? 0 : mk_bond_open(s->tool->network, &s->bond, &reference, &state);

    if (rv != 0)
        return coa_tool_fail(s->tool, rv, &state);
    do {
        rv = session_ask_view(s, &state);
        if (rv == MK_ERETIRED || rv == MK_EREFUSED || (rv == 0 && (holds == NULL || holds(s))))
            return coa_tool_fail(s->tool, rv, &state);
        if (rv == 0)
            session_progress(s, &state);
        if (holds != NULL && mk_now(s->loop) >= tell_ns && strcmp(state.text, told.text) != 0) {
            coa_tool_note(s->tool, "waiting for %s: %s", what, state.text);
            tell_ns = mk_now(s->loop) + SESSION_PROGRESS_NS;
            told = state;
        }
    } while (session_again(s));
    return coa_tool_error(s->tool, MK_ETIMEDOUT,
                          "timed out waiting for %s; run the command again to go on: %s", what,
                          state.text);
}

int signer_session_begin(struct coa_tool *t, struct signer_session **ret)
{
    int status = signer_session_open(t, ret, coa_tool_word(t, "ORGANISM", 0));

    return status != 0 ? status : signer_session_await(*ret, NULL, "the committee");
}

bool signer_has_shares(const struct signer_session *s)
{
    return s->view.record.some;
}

const struct mk_key *signer_session_operator(const struct signer_session *s)
{
    const struct mk_key *key;

    for (unsigned i = 0; coa_tool_word(s->tool, "--key", i) != NULL; i++)
        if (coa_tool_key(s->tool, i, &key) == 0 &&
            mk_peer_eq(&key->peer, &s->file.notes.operator.v))
            return key;
    return NULL;
}

int signer_session_need_operator(const struct signer_session *s)
{
    if (signer_session_operator(s) != NULL)
        return 0;
    return coa_tool_error(s->tool, MK_EREFUSED,
                          "%s: this needs --key with the key of its `operator`", s->path);
}

int signer_session_order(struct signer_session *s, struct signer_order order,
                         struct mk_outcome *ret)
{
    struct signer_command c = {signer_command_Order, .u.order = {++s->view.orders, order}};
    int status = signer_session_need_operator(s);

    if (status != 0)
        return status;
    c.u.order.signature =
        signer_sign_numbered(signer_session_operator(s), SIGNER_TAG_ORDER, &s->key.deployment,
                             c.u.order.number, &signer_order_type, &order);
    return coa_tool_execute(s->tool, s->bond, &signer_command_type, &c, ret);
}

/* --- the members' status ---------------------------------------------------------------------- */

static void session_count_legacy(const struct signer_session *s, struct signer_census *io,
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

static void session_count_hold(struct signer_census *io, const json_t *epoch)
{
    io->held += epoch != NULL;
    if ((uint64_t)json_integer_value(epoch) > io->held_at_epoch)
        io->held_at_epoch = (uint64_t)json_integer_value(epoch);
}

static void session_count(const struct signer_session *s, struct signer_census *io,
                          const struct mk_status_answer *member)
{
    struct web_reader j;
    const json_t *components;

    web_reader_open(&j, mk_buf_bytes(&member->json), &s->tool->arena);
    components = web_read_list(&j, j.root, "components");
    for (size_t i = 0; i < json_array_size(components); i++) {
        const json_t *c = json_array_get(components, i);

        if (!mk_bytes_eq(web_read_hex(&j, c, "deployment"), MK_ID_BYTES(&s->key.deployment)))
            continue;
        io->running++;
        session_count_hold(io, json_object_get(json_object_get(c, "driver"), "held_at_epoch"));
        io->retired += web_has(c, "retired");
        io->address = mk_arena_str(&s->tool->arena, member->address);
        session_count_legacy(s, io, web_read_hex(&j, json_object_get(c, "driver"), "legacy"));
        break;
    }
    web_reader_close(&j, NULL);
}

struct signer_census signer_session_census(struct signer_session *s)
{
    struct mk_survey *survey = mk_survey_new(s->tool->network);
    struct mk_reference reference = session_reference(s);
    const struct mk_status_answer *member;
    struct signer_census census = {0};

    mk_survey_add(survey, &reference);
    mk_survey_ask(survey, session_ask_ms(s));
    for (size_t i = 0; (member = mk_survey_member(survey, 0, i)) != NULL; i++)
        if (member->status == 0)
            session_count(s, &census, member);
    mk_survey_free(survey);
    return census;
}

int signer_session_retire(struct signer_session *s, const struct signer_session *replacement)
{
    const struct signer_key *next = &replacement->key;
    struct mk_component_ref ref = {MK_COMPONENT_ORGANISM, mk_str_of(next->name), next->stable_id,
                                   .deployment = {true, next->deployment},
                                   .operator= replacement->file.notes.operator};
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
        if (by.keys == NULL)
            return signer_session_need_operator(s);
        if (census.running > 0)
            rv = mk_node_retire(s->tool->network, census.address, &s->key.deployment, &marker, &by,
                                session_left_ms(s), &fault);
    } while ((rv == MK_ENOTLEADER || rv == MK_EUNREACHABLE || rv == MK_ENOTSUP) &&
             session_again(s));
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
    } while (session_again(s));
    return coa_tool_error(s->tool, MK_ETIMEDOUT, "%s: %u retired members answer, and %u are needed",
                          s->path, ret->legacies, members);
}
