/* commands.c - the commands `coalition atlas ...`. */
#include "atlas/earlier.h"
#include "atlas/internal.h"

#include <coalition/members.h>
#include <mosaik/consistency.h>
#include <mosaik/distance.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#define COMMAND_OBSERVED_MS 2000u /* a committee at revision 0 never serves `observed` */
#define COMMAND_OBSERVED_TRIPS 4u

/** The members of the catalogue, by the file that was opened. */
static size_t command_names(struct coa_tool *t, struct coa_named **ret)
{
    coa_file_names(t->coalition, ret, &t->arena);
    return t->coalition->config.lattices.n + t->coalition->config.organisms.n;
}

static struct mk_str command_name_of(struct coa_tool *t, const struct mk_id *id,
                                     struct mk_str otherwise)
{
    struct mk_arena arena = {0};
    struct coa_named *v;
    size_t n = coa_file_names(t->coalition, &v, &arena);
    const struct coa_named *named = coa_named_by_id(v, n, MK_ID_BYTES(id));
    struct mk_str name = named != NULL ? mk_arena_str(&t->arena, named->name) : otherwise;

    mk_arena_done(&arena);
    return name;
}

/** The stable id that a word names. */
static int command_named(struct coa_tool *t, const char *name, struct mk_id *ret)
{
    const char *word = coa_tool_word(t, name, 0), *known = "none";
    const struct coa_named *found;
    struct coa_named *v;
    int status = coa_tool_coalition(t, coa_tool_word(t, "FILE", 0));
    size_t n;

    if (status != 0)
        return status;
    n = command_names(t, &v);
    found = coa_named_by_word(v, n, mk_str_of(word));
    if (found == NULL && t->coalition->config.lattices.n == 1 && strcmp(word, "lattice") == 0) {
        *ret = v[0].stable_id; /* the word is its role */
        return 0;
    }
    if (found != NULL) {
        *ret = found->stable_id;
        return 0;
    }
    for (size_t i = 0; i < n && i < 8; i++)
        known = mk_arena_printf(&t->arena, "%s%s%s", i > 0 ? known : "", i > 0 ? ", " : "",
                                v[i].name.p);
    return coa_tool_misuse(t,
                           "%s: expected a member id (40 hex digits) or stable id (64), or the "
                           "name or role of exactly one member; the file has: %s",
                           name, known);
}

static int command_member(struct coa_tool *t, const char *name, struct mk_member_id *ret)
{
    struct mk_str text = mk_str_of(coa_tool_word(t, name, 0));
    struct mk_id id = {{0}};
    int status = 0;

    if (mk_id_unhex(&id, text) != 0 && mk_unhex(id.b, sizeof ret->b, text.p, text.n) != 0)
        status = command_named(t, name, &id);
    *ret = mk_member_id_of(&id);
    return status;
}

static int command_bond(struct coa_tool *t, struct mk_bond **ret)
{
    return coa_tool_bond(t, coa_tool_word(t, "FILE", 0), "atlas", ret);
}

/** A hint is a stranger's text, so one that could drive the terminal is shown as a JSON string. */
static void command_print_hint(struct coa_tool *t, struct mk_str hint)
{
    struct mk_buf quoted = {0};

    for (size_t i = 0; i < hint.n && quoted.n == 0; i++) {
        if ((unsigned char)hint.p[i] < ' ')
            mk_print_json_str(&quoted, hint);
    }
    if (quoted.n > 0)
        hint = mk_buf_str(&quoted);
    coa_tool_print(t, "    %.*s", (int)hint.n, hint.p);
    mk_buf_done(&quoted);
}

/** c is NULL for a member without a card. */
static void command_print_member(struct coa_tool *t, const struct coa_named *m,
                                 const struct atlas_card *c, const struct atlas_standing *s)
{
    const struct mk_member_id id = mk_member_id_of(&m->stable_id);
    const struct atlas_report *seen = s->observed.some ? &s->observed.v : NULL;
    const bool retired = seen != NULL && seen->retired.some;

    coa_tool_print(t, "%s  %-10.*s %-8s %s", MK_HEX(&id), (int)m->name.n, m->name.p,
                   c != NULL || retired ? atlas_status_type.fields[s->status.tag].name : "-",
                   c != NULL ? mk_arena_printf(&t->arena, "version %" PRIu64, c->version)
                             : "no card");
    for (size_t i = 0; c != NULL && i < c->endpoint_hints.n; i++)
        command_print_hint(t, c->endpoint_hints.v[i]);
    if (retired && (c == NULL || c->status.tag != atlas_status_Retired))
        coa_tool_print(t, "    by its certified marker");
    else if (!retired && seen != NULL && seen->version > 1)
        coa_tool_print(t, "    Deployment %" PRIu64 " runs the content %s", seen->version,
                       MK_HEX(&seen->content_hash));
    if (s->successor.some) {
        const struct mk_str name = command_name_of(t, &s->successor.v, MK_STR(""));

        coa_tool_print(t, "    successor %s%s%s", MK_HEX(&s->successor.v), name.n > 0 ? "  " : "",
                       name.p);
    }
}

static void command_print_card(struct coa_tool *t, const struct atlas_card *c)
{
    if (t->json)
        coa_tool_say(t, &atlas_card_type, c);
    else
        command_print_member(
            t, &(struct coa_named){command_name_of(t, &c->stable_id, c->role), c->stable_id}, c,
            &(struct atlas_standing){true, c->status, c->successor_hint});
}

static void command_print_earlier(struct coa_tool *t, const struct atlas_opt_earlier_card *e)
{
    const struct atlas_card *c = &e->v.card;

    if (!e->some)
        return;
    coa_tool_print(t, "    earlier card, signed %" PRIu32 " rotation%s ago: %s, version %" PRIu64,
                   e->v.rotations, e->v.rotations == 1 ? "" : "s",
                   atlas_status_type.fields[c->status.tag].name, c->version);
    for (size_t i = 0; i < c->endpoint_hints.n; i++)
        command_print_hint(t, c->endpoint_hints.v[i]);
    if (c->successor_hint.some)
        coa_tool_print(t, "    successor %s", MK_HEX(&c->successor_hint.v));
}

#define LISTED_TABLE(F, S)           \
    F(S, mk_name, name)              \
    F(S, mk_id, stable_id)           \
    F(S, mk_bool, has_card)          \
    F(S, atlas_status, status)       \
    F(S, mk_opt_id, successor)       \
    F(S, atlas_opt_report, observed) \
    F(S, atlas_opt_earlier_card, earlier)
MK_STRUCT_DECLARE(atlas_listed, LISTED_TABLE)
MK_STRUCT_DEFINE(atlas_listed, "Listed", LISTED_TABLE)

/** The maps of an Atlas; the last two are NULL where they are not served or not needed. */
struct maps {
    struct mk_map *cards, *observed, *earlier;
};

static void command_print_json(struct coa_tool *t, const struct maps *m)
{
    struct mk_id cursor = {{0}};
    struct mk_buf json = {0};
    struct atlas_card card;
    struct coa_named *v;
    const size_t n = command_names(t, &v);

    mk_buf_put_str(&json, "{\"cards\":[");
    for (const char *comma = ""; atlas_next(m->cards, &cursor, &card, &t->arena); comma = ",") {
        mk_buf_put_str(&json, comma);
        mk_print_json(&json, &atlas_card_type, &card);
    }
    mk_buf_put_str(&json, "],\"members\":[");
    for (size_t i = 0; i < n; i++) {
        const struct atlas_standing s =
            atlas_standing_of(m->cards, m->observed, &v[i].stable_id, &t->arena);
        const struct mk_member_id id = mk_member_id_of(&v[i].stable_id);

        mk_buf_put_str(&json, i > 0 ? "," : "");
        mk_print_json(&json, &atlas_listed_type,
                      &(struct atlas_listed){v[i].name, v[i].stable_id, s.has_card, s.status,
                                             s.successor, s.observed,
                                             atlas_earlier_of(m->earlier, &id, &t->arena)});
    }
    mk_buf_printf(&json, "],\"version\":%" PRIu64 ",\"time_ms\":%" PRIu64 "}",
                  mk_map_version(m->cards), mk_map_time_ms(m->cards));
    coa_tool_print_buf(t, &json);
}

static void command_print_members(struct coa_tool *t, const struct maps *m)
{
    struct coa_named *v;
    const size_t n = command_names(t, &v);

    for (size_t i = 0; i < n; i++) {
        const struct atlas_standing s =
            atlas_standing_of(m->cards, m->observed, &v[i].stable_id, &t->arena);
        const struct mk_member_id id = mk_member_id_of(&v[i].stable_id);
        const struct atlas_opt_earlier_card earlier = atlas_earlier_of(m->earlier, &id, &t->arena);
        struct atlas_card card;

        command_print_member(
            t, &v[i], atlas_card_of(m->cards, &id, &card, &t->arena) == 0 ? &card : NULL, &s);
        if (!s.has_card)
            command_print_earlier(t, &earlier);
    }
}

/** Fills in what the catalogue says of the card's member. */
static int command_entry(struct coa_tool *t, const char *word, struct atlas_card *io)
{
    const struct coa_coalition_config *c = &t->coalition->config;
    struct coa_atlas_members m = coa_atlas_catalogue(&c->lattices, &c->organisms, &t->arena);

    for (size_t i = 0; i < m.n; i++) {
        struct mk_member_id id = mk_member_id_of(&m.v[i].stable_id);

        if (memcmp(id.b, io->member_id.b, sizeof id.b) == 0) {
            io->stable_id = m.v[i].stable_id;
            io->kind = m.v[i].kind;
            io->role = m.v[i].role;
            return 0;
        }
    }
    return coa_tool_error(t, MK_ENOTFOUND, "%s: not in this coalition's catalogue",
                          coa_tool_word(t, word, 0));
}

static void command_close(struct maps *m)
{
    if (m->cards != NULL)
        mk_map_close(m->cards);
    if (m->observed != NULL)
        mk_map_close(m->observed);
    if (m->earlier != NULL)
        mk_map_close(m->earlier);
    *m = (struct maps){0};
}

/** How long to wait for a surface that only adds to the cards. */
static uint32_t command_patience_ms(struct coa_tool *t, struct mk_bond *bond)
{
    return (uint32_t)mk_min(mk_bond_patience_ms(bond, COMMAND_OBSERVED_MS, COMMAND_OBSERVED_TRIPS),
                            coa_tool_left_ms(t));
}

static struct atlas_opt_earlier_card command_earlier(struct coa_tool *t, struct mk_bond *bond,
                                                     const struct mk_member_id *member)
{
    struct atlas_opt_earlier_card earlier = {0};

    atlas_earlier_wait(bond, &earlier, member, command_patience_ms(t, bond), &t->arena);
    return earlier;
}

/* A retired committee may lack the map. It refuses a lookup at once, while a follower would wait.
 */
static void command_copy_earlier(struct coa_tool *t, struct mk_bond *bond, struct maps *io)
{
    struct atlas_opt_earlier_card unused;
    struct coa_named *v;

    if (io->observed == NULL || mk_map_size(io->cards) == command_names(t, &v) ||
        atlas_earlier_wait(bond, &unused, &(struct mk_member_id){{0}}, command_patience_ms(t, bond),
                           &t->arena) != 0 ||
        atlas_read_earlier(bond, &io->earlier, NULL, NULL) != 0)
        return;
    if (mk_map_wait(io->earlier, 0, command_patience_ms(t, bond), NULL) != 0) {
        coa_tool_note(t, "earlier cards are not shown: they were not served in time");
        mk_map_close(io->earlier);
        io->earlier = NULL;
    }
}

/** Waits for verified copies. The caller closes them, also after a failure. */
static int command_copy(struct coa_tool *t, struct mk_bond *bond, struct maps *io,
                        struct mk_fault *reterr)
{
    int rv = atlas_read(bond, &io->cards, NULL, NULL);

    if (rv == 0)
        rv = atlas_read_observed(bond, &io->observed, NULL, NULL);
    if (rv == 0)
        rv = mk_map_wait(io->cards, t->max_age_ms, coa_tool_left_ms(t), reterr);
    if (rv != 0)
        return rv;
    if (mk_map_wait(io->observed, 0, command_patience_ms(t, bond), NULL) != 0) {
        coa_tool_note(t, "only cards are shown: what the committee has observed was not served");
        mk_map_close(io->observed);
        io->observed = NULL;
    }
    return 0;
}

/* Each command is a new agent, which knows nothing of what the one before it has published. */
static int command_bond_to_read(struct coa_tool *t, struct mk_bond **ret)
{
    const int status = command_bond(t, ret);

    if (status == 0)
        mk_bond_expect_newest(*ret, &atlas_surfaces[0], coa_tool_left_ms(t));
    return status;
}

static int command_maps(struct coa_tool *t, struct maps *io)
{
    struct mk_fault fault = {{0}};
    struct mk_bond *bond;
    const int status = command_bond_to_read(t, &bond);

    return status != 0 ? status : coa_tool_fail(t, command_copy(t, bond, io, &fault), &fault);
}

static int command_list(struct coa_tool *t)
{
    struct mk_fault fault = {{0}};
    struct maps m = {0};
    struct mk_bond *bond;
    int status = command_bond_to_read(t, &bond);

    if (status == 0)
        status = coa_tool_fail(t, command_copy(t, bond, &m, &fault), &fault);
    if (status == 0)
        command_copy_earlier(t, bond, &m);
    if (status == 0 && t->json)
        command_print_json(t, &m);
    else if (status == 0)
        command_print_members(t, &m);
    command_close(&m);
    return status;
}

/** A card, with what overrules it. Copies end at the Atlas's own marker, even before that takes
 * effect, and then the card stands alone. */
static void command_print_observed(struct coa_tool *t, struct mk_bond *bond,
                                   const struct atlas_card *card)
{
    struct maps m = {0};

    if (command_copy(t, bond, &m, NULL) != 0) {
        command_print_card(t, card);
    } else {
        const struct atlas_standing s =
            atlas_standing_of(m.cards, m.observed, &card->stable_id, &t->arena);

        command_print_member(
            t,
            &(struct coa_named){command_name_of(t, &card->stable_id, card->role), card->stable_id},
            card, &s);
    }
    command_close(&m);
}

/** A member without a card may still have an earlier one, or be known to have retired. */
static void command_print_cardless(struct coa_tool *t, struct mk_bond *bond,
                                   const struct mk_member_id *member)
{
    struct maps m = {0};
    struct coa_named *v;
    const size_t n = command_names(t, &v);

    for (size_t i = 0; i < n; i++) {
        const struct mk_member_id id = mk_member_id_of(&v[i].stable_id);
        struct atlas_opt_earlier_card earlier;
        struct atlas_standing s = {0};

        if (memcmp(id.b, member->b, sizeof id.b) != 0)
            continue;
        if (command_copy(t, bond, &m, NULL) == 0)
            s = atlas_standing_of(m.cards, m.observed, &v[i].stable_id, &t->arena);
        earlier = command_earlier(t, bond, member);
        if (earlier.some || (s.observed.some && s.observed.v.retired.some))
            command_print_member(t, &v[i], NULL, &s);
        command_print_earlier(t, &earlier);
        break;
    }
    command_close(&m);
}

static int command_get(struct coa_tool *t)
{
    struct mk_fault fault = {{0}};
    struct mk_member_id member;
    struct atlas_card card;
    struct mk_bond *bond;
    int rv, status = command_member(t, "MEMBER", &member);

    if (status == 0)
        status = command_bond_to_read(t, &bond);
    if (status != 0)
        return status;
    rv =
        atlas_get_wait(bond, &member, t->max_age_ms, coa_tool_left_ms(t), &card, &t->arena, &fault);
    if (rv == MK_ENOTFOUND && !t->json)
        command_print_cardless(t, bond, &member);
    if (rv == MK_ENOTFOUND)
        return coa_tool_error(t, rv, "%s: there is no card, and the committee proved it",
                              coa_tool_word(t, "MEMBER", 0));
    if (rv == 0 && !t->json)
        command_print_observed(t, bond, &card);
    else if (rv == 0)
        command_print_card(t, &card);
    return coa_tool_fail(t, rv, &fault);
}

#define SUCCESSOR_TABLE(F, S) \
    F(S, mk_id, stable_id)    \
    F(S, mk_bool, has_card)
MK_STRUCT_DECLARE(atlas_last_successor, SUCCESSOR_TABLE)
MK_STRUCT_DEFINE(atlas_last_successor, "LastSuccessor", SUCCESSOR_TABLE)

static int command_successor(struct coa_tool *t)
{
    struct atlas_last_successor last = {0};
    struct mk_fault fault = {{0}};
    struct atlas_card first = {0};
    struct maps m = {0};
    int rv = 0, status = command_member(t, "MEMBER", &first.member_id);

    if (status == 0)
        status = coa_tool_coalition(t, coa_tool_word(t, "FILE", 0));
    if (status == 0)
        status = command_entry(t, "MEMBER", &first);
    if (status == 0)
        status = command_maps(t, &m);
    if (status == 0)
        rv = atlas_successor_observed(m.cards, m.observed, &first.stable_id, &last.stable_id,
                                      &fault);
    command_close(&m);
    if (status != 0)
        return status;
    if (rv != 0 && rv != MK_ENOTFOUND)
        return coa_tool_fail(t, MK_EREFUSED, &fault);
    last.has_card = rv == 0;
    coa_tool_say(t, &atlas_last_successor_type, &last);
    return 0;
}

static int command_check_age(struct coa_tool *t, const char *path, uint64_t time_ms)
{
    uint32_t max_s = 0;
    int status = coa_tool_value(t, "--max-age", 0, &mk_u32_type, &max_s);

    if (status != 0 || max_s == 0 || mk_wall_ms(t->loop) <= time_ms + max_s * 1000ull)
        return status;
    return coa_tool_error(t, MK_EREFUSED,
                          "%s: it is valid, but %" PRIu64 " s old; download it again", path,
                          (mk_wall_ms(t->loop) - time_ms) / 1000);
}

static int command_verify(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "DIRECTORY", 0);
    struct atlas_directory d = {0};
    const struct mk_head *head = &d.proof.certificate.head;
    struct mk_fault fault = {{0}};
    struct mk_bytes text = {0};
    struct coa_component atlas;
    int rv, status = coa_tool_coalition(t, coa_tool_word(t, "FILE", 0));

    t->reports = true;
    if (status == 0)
        status = coa_tool_read(t, path, /* secret= */ false, &text);
    if (status != 0)
        return status;
    rv = coa_file_component(&atlas, t->coalition, "atlas", &t->arena, &fault);
    if (rv == 0)
        rv = coa_read_json(&d, &atlas_directory_type, path, mk_bytes_str(text), &t->arena, &fault);
    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    rv = atlas_directory_check(&d, &atlas.reference, &fault);
    if (rv != 0)
        return coa_tool_error_from(t, rv, &fault, "%s: %s", path, fault.text);
    status = command_check_age(t, path, head->time_ms);
    if (status != 0)
        return status;
    coa_tool_print(t,
                   t->json ? "{\"cards\":%zu,\"version\":%" PRIu64 ",\"time_ms\":%" PRIu64 "}"
                           : "valid: %zu cards, version %" PRIu64 ", certified at %" PRIu64,
                   d.cards.n, head->index, head->time_ms);
    return 0;
}

/* --- watch ------------------------------------------------------------------------------------ */

struct watch {
    struct coa_tool *tool;
    uint64_t left; /* cards to print */
    int status;
    struct mk_fault fault;
};

static void watch_changed_cb(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                             uint64_t version)
{
    struct watch *w = mk_map_owner(m);
    struct mk_arena arena = {0};
    struct atlas_card card;

    (void)key;
    (void)version;
    if (w->left > 0 && mk_decode(&card, &atlas_card_type, value, &arena, NULL) == 0) {
        command_print_card(w->tool, &card);
        w->left--;
    }
    mk_arena_done(&arena);
}

static void watch_synced_cb(struct mk_map *m)
{
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;

    while (mk_map_each(m, &cursor, &key, &value))
        watch_changed_cb(m, key, value, mk_map_version(m));
}

static void watch_ended_cb(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct watch *w = mk_map_owner(m);

    w->status = mk_fault_from(&w->fault, status, fault, "%s", fault != NULL ? fault->text : "");
}

static int command_watch(struct coa_tool *t)
{
    static const struct mk_map_cbs cbs = {watch_synced_cb, watch_changed_cb, watch_ended_cb};
    struct watch w = {.tool = t, .left = UINT64_MAX};
    struct mk_bond *bond = NULL;
    struct mk_map *m = NULL;
    int rv, status = coa_tool_value(t, "--count", 0, &mk_u64_type, &w.left);

    if (status == 0)
        status = command_bond(t, &bond);
    if (status == 0)
        status = coa_tool_fail(t, atlas_read(bond, &m, &cbs, &w), NULL);
    if (status != 0)
        return status;
    rv = mk_map_wait(m, 0, coa_tool_left_ms(t), &w.fault);
    while (rv == 0 && w.left > 0 && (rv = w.status) == 0)
        mk_loop_turn(t->loop, UINT16_MAX);
    mk_map_close(m);
    return coa_tool_fail(t, rv, &w.fault);
}

/* --- publish --------------------------------------------------------------------------------- */

/** The ids and measurements that a card may state. */
static int publish_pins(struct coa_tool *t, struct atlas_card *io)
{
    const char *json = coa_tool_word(t, "--measurements", 0);
    struct mk_fault fault = {{0}};
    const char *successor = coa_tool_word(t, "--successor", 0);
    int rv, status = 0;

    io->successor_hint.some |= successor != NULL;
    if (successor != NULL && mk_id_unhex(&io->successor_hint.v, mk_str_of(successor)) != 0)
        status = command_named(t, "--successor", &io->successor_hint.v);
    if (status == 0)
        status = coa_tool_value(t, "--content-hash", 0, &mk_opt_id_type, &io->content_hash);
    if (status == 0)
        status = coa_tool_value(t, "--issuer", 0, &mk_opt_id_type, &io->ticket_root);
    if (status != 0 || json == NULL)
        return status;
    rv = coa_read_json(&io->measurements, &mk_opt_measurements_type, "--measurements",
                       mk_str_of(json), &t->arena, &fault);
    return coa_tool_fail(t, rv, &fault);
}

/** Puts into a card what the options change. */
static int publish_options(struct coa_tool *t, struct atlas_card *io)
{
    struct mk_str *hints = mk_arena_take(&t->arena, ATLAS_HINTS_MAX * sizeof *hints);
    const char *hint, *status = coa_tool_word(t, "--status", 0);

    for (unsigned i = 0; (hint = coa_tool_word(t, "--hint", i)) != NULL; i++) {
        if (i == ATLAS_HINTS_MAX || strlen(hint) > ATLAS_HINT_MAX)
            return coa_tool_misuse(t, "--hint: at most %u of %u bytes", ATLAS_HINTS_MAX,
                                   ATLAS_HINT_MAX);
        hints[i] = mk_str_of(hint);
        io->endpoint_hints = (struct atlas_hints){hints, i + 1};
    }
    for (unsigned i = 0; status != NULL; i++) {
        if (i == atlas_status_type.n_fields)
            return coa_tool_error(t, MK_EINVALID,
                                  "--status is \"%s\"; it must be Active, Retiring or Retired",
                                  status);
        if (strcasecmp(status, atlas_status_type.fields[i].name) == 0) {
            io->status.tag = i;
            break;
        }
    }
    return publish_pins(t, io);
}

static int publish_complain(struct coa_tool *t, int err, const struct mk_fault *fault)
{
    if (err != MK_ETIMEDOUT && err != MK_EUNREACHABLE && err != MK_ENOMAJORITY &&
        err != MK_ENOTLEADER && err != MK_ECANCELED)
        return coa_tool_fail(t, err, fault);
    return coa_tool_error_from(
        t, err, fault,
        "%.290s; whether the card was committed is not known: `atlas get` tells, "
        "and publishing it again does no harm",
        fault->text);
}

/** A member's first card in this Atlas continues the earlier one, if this key signed that. */
static struct atlas_card publish_first(struct coa_tool *t, struct mk_bond *bond,
                                       const struct mk_key *key, const struct atlas_card *blank)
{
    struct atlas_opt_earlier_card earlier = command_earlier(t, bond, &blank->member_id);
    struct atlas_card *card = &earlier.v.card;

    if (!earlier.some || !mk_peer_eq(&card->operator, &key->peer) ||
        !mk_id_eq(&card->stable_id, &blank->stable_id))
        return *blank;
    card->role = blank->role;
    card->version = mk_min(card->version, ATLAS_VERSION_STEP_MAX - 1);
    return *card;
}

/** Publishes the next version of the stored card, or *io as the first. */
static int publish_next(struct coa_tool *t, struct mk_bond *bond, const struct mk_key *key,
                        struct atlas_card *io)
{
    const struct atlas_card first = *io;
    struct mk_fault fault = {{0}};
    struct coa_coalition_ids ids;

    coa_coalition_derive(&t->coalition->config, &ids, NULL);
    for (;;) {
        int rv =
            atlas_get_wait(bond, &first.member_id, 0, coa_tool_left_ms(t), io, &t->arena, &fault);

        if (rv == MK_ENOTFOUND)
            *io = publish_first(t, bond, key, &first);
        else if (rv != 0)
            return coa_tool_fail(t, rv, &fault);
        publish_options(t, io); /* they were found good before */
        io->version++;
        atlas_card_sign(io, &ids.modules[COA_ATLAS].module_id, key);
        rv = atlas_publish_wait(bond, io, coa_tool_left_ms(t), &fault);
        /* A member that was away for a while serves a card that is certified but behind. */
        if (rv != MK_ESTALE || coa_tool_left_ms(t) <= 1)
            return publish_complain(t, rv, &fault);
        mk_loop_turn(t->loop, 50);
    }
}

static int command_publish(struct coa_tool *t)
{
    struct atlas_card card = {0};
    const struct mk_key *key;
    struct mk_bond *bond;
    int status = command_member(t, "--member", &card.member_id);

    if (status == 0)
        status = publish_options(t, &card);
    if (status == 0)
        status = coa_tool_key(t, 0, &key);
    if (status == 0)
        status = command_bond(t, &bond);
    if (status == 0)
        status = command_entry(t, "--member", &card);
    if (status == 0)
        status = publish_next(t, bond, key, &card);
    if (status != 0)
        return status;
    if (t->json)
        coa_tool_print(t, "{\"member_id\":\"%s\",\"version\":%" PRIu64 "}", MK_HEX(&card.member_id),
                       card.version);
    else
        command_print_card(t, &card);
    return 0;
}

static int command_set_operator(struct coa_tool *t)
{
    struct atlas_member_state state;
    struct mk_fault fault = {{0}};
    struct atlas_card member = {0};
    const struct mk_key *key = NULL;
    struct mk_bond *bond = NULL;
    struct mk_peer next = {{0}};
    int rv, status = command_member(t, "--member", &member.member_id);

    if (status == 0)
        status = coa_tool_value(t, "--to", 0, &mk_peer_type, &next);
    if (status == 0)
        status = coa_tool_key(t, 0, &key);
    if (status == 0)
        status = command_bond(t, &bond);
    if (status == 0)
        status = command_entry(t, "--member", &member);
    if (status != 0)
        return status;
    rv = atlas_set_operator_wait(bond, &state, &member.stable_id, &next, key, coa_tool_left_ms(t),
                                 &fault);
    if (rv == 0)
        coa_tool_say(t, &atlas_member_state_type, &state);
    return coa_tool_fail(t, rv, &fault);
}

static const char *const verify_help[] = {"--max-age: Refuse a certificate older than this", NULL};
static const char *const watch_help[] = {"--count: Stop after N cards", NULL};
static const char *const set_operator_help[] = {
    "--member: The member's name, role, stable id or member id",
    "--to: The peer id of the new operator",
    "--key: The key of the member's current operator",
    NULL,
};
static const char *const publish_help[] = {
    "--member: The member's name, role, stable id or member id",
    "--key: The key to connect with; publishing needs the operator's key",
    "--hint: An endpoint hint; may be repeated",
    "--status: Active, Retiring or Retired",
    "--successor: The successor's stable id, or its name in FILE",
    "--content-hash: The content that the member runs",
    "--issuer: The root of the issuer whose tickets the member accepts",
    "--measurements: Its TDX registers, as {\"mr_td\": \"HEX\", ...}",
    NULL,
};

const struct coa_command atlas_commands[] = {
    {"atlas list", "FILE [--max-age S]",
     "List the members of a coalition, with their cards.\nA certificate of the Atlas committee "
     "covers them.",
     "cards, members, version, time_ms", command_list},
    {"atlas get", "FILE MEMBER [--max-age S]", "Print one card, or prove that it is absent.",
     "the fields of a card", command_get},
    {"atlas publish",
     "FILE --member ID --key FILE [-H/--hint TEXT...] [--status STATUS] [--successor ID] "
     "[--content-hash ID] [--issuer ID] [--measurements JSON] [--trace]",
     "Publish the next version of a member's card.", "member_id, version", command_publish,
     publish_help},
    {"atlas watch", "FILE [-n/--count N]",
     "Print all cards, then each new version as it is certified.", "the fields of a card",
     command_watch, watch_help},
    {"atlas successor", "FILE MEMBER [--max-age S]",
     "Follow a member's successor hints to the last one.\n"
     "For a member without a hint, this prints the member itself.",
     "stable_id, has_card", command_successor},
    {"atlas set-operator", "FILE --member ID --to PEER --key FILE",
     "Transfer a member's card to another operator.\n"
     "Only the new operator can transfer it back.",
     "operator, version", command_set_operator, set_operator_help},
    {"atlas verify", "FILE DIRECTORY [--max-age S] [--expect HEX]",
     "Check a downloaded /atlas.json offline.\nDIRECTORY may be - for standard input.",
     "cards, version, time_ms", command_verify, verify_help, .offline = true},
    {0},
};
