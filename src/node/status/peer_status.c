/* peer_status.c - see internal/peer_status.h. It reads what status.c and its helpers write. */
#include <internal/peer_status.h>

#include "group/group.h"

#include <internal/levels.h>
#include <mosaik/text.h>

#include <string.h>

const struct mk_component_status mk_no_component = {.label = "",
                                                    .state_name = "",
                                                    .why = {""},
                                                    .warning = {""},
                                                    .writes_blocked = {""},
                                                    .lacks_room = "",
                                                    .not_caught_up = ""};

static const char *const peer_why_names[] = {
#define PEER_NAME(constant, name) name,
    MK_WHY_MAP(PEER_NAME)
#undef PEER_NAME
};

const char *mk_why_name(enum mk_why why)
{
    return peer_why_names[why];
}

/* --- values ----------------------------------------------------------------------------------- */

static const char *peer_text(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));

    return text != NULL ? text : "";
}

static bool peer_says(const json_t *o, const char *key, const char *name)
{
    return strcmp(peer_text(o, key), name) == 0;
}

static bool peer_has(const json_t *o, const char *key)
{
    return json_object_get(o, key) != NULL;
}

static bool peer_flag(const json_t *o, const char *key)
{
    return json_is_true(json_object_get(o, key));
}

static uint64_t peer_number(const json_t *o, const char *key)
{
    const json_int_t n = json_integer_value(json_object_get(o, key));

    return n > 0 ? (uint64_t)n : 0;
}

static struct mk_opt_id peer_id_of(const json_t *value)
{
    struct mk_id id;

    if (!json_is_string(value) || mk_id_unhex(&id, mk_str_of(json_string_value(value))) != 0)
        return (struct mk_opt_id){0};
    return (struct mk_opt_id){true, id};
}

static struct mk_opt_peer peer_key_of(const json_t *value)
{
    struct mk_peer peer;

    if (!json_is_string(value) || mk_peer_unhex(&peer, mk_str_of(json_string_value(value))) != 0)
        return (struct mk_opt_peer){0};
    return (struct mk_opt_peer){true, peer};
}

static struct mk_opt_id peer_id(const json_t *o, const char *key)
{
    return peer_id_of(json_object_get(o, key));
}

static struct mk_opt_peer peer_key(const json_t *o, const char *key)
{
    return peer_key_of(json_object_get(o, key));
}

/* Zeroed room for the first *ret_n items of a list. */
static void *peer_room(size_t *ret_n, const json_t *list, size_t most, size_t size,
                       struct mk_arena *a)
{
    *ret_n = mk_min(json_array_size(list), most);
    return *ret_n > 0 ? memset(mk_arena_take(a, *ret_n * size), 0, *ret_n * size) : NULL;
}

static struct mk_ids peer_ids(const json_t *list, struct mk_arena *a)
{
    size_t size, n = 0;
    struct mk_id *v = peer_room(&size, list, MK_STATUS_ITEMS_MAX, sizeof *v, a);

    for (size_t i = 0; i < size; i++) {
        const struct mk_opt_id id = peer_id_of(json_array_get(list, i));

        if (id.some)
            v[n++] = id.v;
    }
    return (struct mk_ids){v, n};
}

static struct mk_peers peer_keys(const json_t *list, size_t most, struct mk_arena *a)
{
    size_t size, n = 0;
    struct mk_peer *v = peer_room(&size, list, most, sizeof *v, a);

    for (size_t i = 0; i < size; i++) {
        const struct mk_opt_peer peer = peer_key_of(json_array_get(list, i));

        if (peer.some)
            v[n++] = peer.v;
    }
    return (struct mk_peers){v, n};
}

static struct mk_reported_reason peer_reason(const json_t *o, const char *key,
                                             const char *cause_key)
{
    struct mk_reported_reason r = {peer_text(o, key), MK_WHY_OTHER};

    if (r.text[0] == '\0')
        r.cause = MK_WHY_NONE;
    for (size_t i = MK_WHY_OTHER; r.cause == MK_WHY_OTHER && i < MK_COUNT(peer_why_names); i++) {
        if (peer_says(o, cause_key, peer_why_names[i]))
            r.cause = (enum mk_why)i;
    }
    return r;
}

/* --- a component ------------------------------------------------------------------------------ */

static enum mk_reported_state peer_state(const json_t *c)
{
    static const enum mk_group_state written[] = {
        [MK_REPORTED_BLANK] = MK_GROUP_BLANK,         [MK_REPORTED_DAMAGED] = MK_GROUP_DAMAGED,
        [MK_REPORTED_LOST_DISK] = MK_GROUP_LOST_DISK, [MK_REPORTED_OUTSIDE] = MK_GROUP_OUTSIDE,
        [MK_REPORTED_JOINING] = MK_GROUP_JOINING,     [MK_REPORTED_FOLLOWING] = MK_GROUP_FOLLOWING,
        [MK_REPORTED_LEADING] = MK_GROUP_LEADING,     [MK_REPORTED_FAILED] = MK_GROUP_FAILED};

    for (size_t i = MK_REPORTED_BLANK; i < MK_COUNT(written); i++) {
        if (peer_says(c, "state", mk_group_state_name(written[i])))
            return (enum mk_reported_state)i;
    }
    return MK_REPORTED_UNKNOWN;
}

static enum mk_reported_probe peer_probe(const json_t *c)
{
    if (!json_is_string(json_object_get(c, "probe")))
        return MK_REPORTED_NO_PROBE;
    return peer_says(c, "probe", "reading")      ? MK_REPORTED_READING
           : peer_says(c, "probe", "signatures") ? MK_REPORTED_SIGNATURES
                                                 : MK_REPORTED_PROBE_IDLE;
}

struct mk_reported_trust mk_reported_trust_of(const json_t *trust)
{
    struct mk_reported_trust t = {trust != NULL,
                                  {MK_TRUST_TWO_THIRDS, peer_number(trust, "since")},
                                  .members = peer_number(trust, "members"),
                                  .quorum = peer_number(trust, "quorum")};

    while (t.in_files.rule != MK_TRUST_ALL && !peer_says(trust, "rule", mk_trust_name(&t.in_files)))
        t.in_files.rule--;
    t.in_force = t.in_files;
    if (peer_number(trust, "raised") > 0)
        t.in_force.rule = MK_TRUST_TWO_THIRDS;
    return t;
}

static void peer_read_links(struct mk_component_status *io, struct mk_arena *a)
{
    const json_t *list = json_object_get(io->json, "members");
    struct mk_reported_link *v = peer_room(&io->n_links, list, MK_STATUS_ROWS_MAX, sizeof *v, a);

    for (size_t i = 0; i < io->n_links; i++) {
        const json_t *o = json_array_get(list, i);

        v[i] = (struct mk_reported_link){.peer = peer_key(o, "peer").v,
                                         .is_linked = peer_flag(o, "linked"),
                                         .is_voter = peer_says(o, "place", "voter"),
                                         .has_spare_relay = peer_key(o, "spare_relay").some,
                                         .relay = peer_key(o, "relay"),
                                         .protocol = peer_number(o, "protocol"),
                                         .rtt_us = peer_number(o, "rtt_us"),
                                         .detail = peer_reason(o, "detail", "detail_cause")};
    }
    io->links = v;
}

static void peer_read_conduct(struct mk_component_status *io, struct mk_arena *a)
{
    const json_t *list = json_object_get(io->json, "conduct");
    struct mk_reported_conduct *v =
        peer_room(&io->n_conduct, list, MK_STATUS_ROWS_MAX, sizeof *v, a);

    for (size_t i = 0; i < io->n_conduct; i++) {
        const json_t *o = json_array_get(list, i);
        unsigned verdict = MK_CONDUCT_FLOODING;

        while (verdict != MK_CONDUCT_FINE && !peer_says(o, "verdict", mk_conduct_name(verdict)))
            verdict--;
        v[i] =
            (struct mk_reported_conduct){peer_key(o, "peer").v, verdict, peer_number(o, "late_ms")};
    }
    io->conduct = v;
}

static void peer_read_surfaces(struct mk_component_status *io, struct mk_arena *a)
{
    const json_t *list = json_object_get(io->json, "surfaces");
    struct mk_reported_surface *v =
        peer_room(&io->n_surfaces, list, MK_STATUS_ROWS_MAX, sizeof *v, a);

    for (size_t i = 0; i < io->n_surfaces; i++) {
        const json_t *o = json_array_get(list, i), *kept = json_object_get(o, "retention");

        v[i] = (struct mk_reported_surface){.id = peer_id(o, "surface").v,
                                            .index = peer_number(o, "index"),
                                            .oldest = peer_number(o, "oldest"),
                                            .entries = peer_number(o, "entries"),
                                            .certified_index = peer_number(o, "certified_index"),
                                            .certified_ms = peer_number(o, "certified_time_ms"),
                                            .uncertified_ms = peer_number(o, "uncertified_ms"),
                                            .has_entries = peer_has(o, "entries"),
                                            .has_retention = kept != NULL,
                                            .is_cut = peer_flag(kept, "cut"),
                                            .promised = {peer_number(kept, "commits"),
                                                         peer_number(kept, "ms"),
                                                         peer_number(kept, "bytes")}};
    }
    io->surfaces = v;
    io->has_surfaces = list != NULL;
}

static void peer_read_remains(struct mk_component_status *io)
{
    const json_t *remains = json_object_get(io->json, "remains");

    io->remains.is_reported =
        mk_id_unhex(&io->remains.block, mk_str_of(peer_text(remains, "block"))) == 0;
    io->remains.view = peer_number(remains, "view");
    io->remains.backup_ms = peer_number(remains, "backup_ms");
}

static void peer_read_log(struct mk_component_status *io)
{
    const json_t *c = io->json, *revisions = json_object_get(c, "revisions");

    io->epoch = peer_number(c, "epoch");
    io->term = peer_number(c, "term");
    io->last_term = peer_number(c, "last_term");
    io->last = peer_number(c, "last");
    io->commit = peer_number(c, "commit");
    io->applied = peer_number(c, "applied");
    io->failed_terms = peer_number(c, "failed_terms");
    io->protocol = peer_number(c, "protocol");
    io->time_ms = peer_number(c, "time_ms");
    io->is_simplex = peer_says(c, "ordering", "simplex");
    io->is_silent = peer_flag(c, "silent");
    io->cannot_certify = json_is_false(json_object_get(c, "certifies"));
    io->has_log = peer_flag(c, "has_log");
    io->lacks_log = json_is_false(json_object_get(c, "has_log"));
    io->has_disk_id = mk_str_u64(&io->disk_id, mk_str_of(peer_text(c, "raft_id")), UINT64_MAX) == 0;
    peer_read_remains(io);
    for (size_t i = 0; i < json_array_size(revisions); i++) {
        const json_t *r = json_array_get(revisions, i);

        io->awaits_revision |=
            peer_number(r, "in_force") < peer_number(r, "known") && !peer_has(r, "failed");
    }
}

static void peer_read_roster(struct mk_component_status *io, struct mk_arena *a)
{
    const json_t *c = io->json, *roster = json_object_get(c, "roster");

    io->roster = peer_keys(roster, MK_ROSTER_MAX, a);
    io->has_malformed_roster = io->roster.n != json_array_size(roster);
    io->first_roster = peer_keys(json_object_get(c, "first_roster"), MK_ROSTER_MAX, a);
    io->has_first_roster = peer_has(c, "first_roster");
    io->roster_id = peer_id(c, "roster_id");
    io->previous_roster_id = peer_id(c, "previous_roster_id");
    io->is_settled = peer_flag(c, "settled");
    io->trust = mk_reported_trust_of(json_object_get(c, "trust"));
}

static void peer_read_succession(struct mk_component_status *io, struct mk_arena *a)
{
    const json_t *c = io->json, *retired = json_object_get(c, "retired");
    const json_t *replacement = json_object_get(json_object_get(retired, "marker"), "replacement");
    const json_t *carry = json_object_get(c, "carry");

    io->is_marked = json_is_object(retired);
    io->is_retired = peer_flag(retired, "in_effect");
    io->is_replaced = json_is_object(replacement);
    io->has_ended = io->is_marked || peer_flag(c, "ended");
    io->successor = peer_id(replacement, "deployment").v;
    io->carry.awaits = carry != NULL;
    io->carry.before_marker = peer_flag(carry, "before_marker");
    io->carry.is_ready = peer_flag(carry, "ready");
    io->carry.from = peer_id(carry, "from").v;
    io->carried_from = peer_ids(json_object_get(c, "carried_from"), a);
}

static void peer_read_problems(struct mk_component_status *io, struct mk_arena *a)
{
    const json_t *c = io->json, *stall = json_object_get(c, "stall");
    const json_t *undecided = json_object_get(c, "undecided");
    struct mk_files_problem problem;

    io->why = peer_reason(c, "why", "why_cause");
    io->warning = peer_reason(c, "warning", "warning_cause");
    io->writes_blocked = peer_reason(c, "writes_blocked", "writes_blocked_cause");
    io->is_disk_full = peer_text(c, "disk")[0] != '\0';
    io->is_blocked_by_disk = peer_says(c, "disk", "blocked");
    io->lacks_room = peer_text(c, "lacks_room");
    io->not_caught_up = peer_text(json_object_get(c, "driver"), "not_caught_up");
    io->rule_failed_ms = peer_number(json_object_get(c, "driver"), "rule_failed_ms");
    io->results_differ = peer_key(json_array_get(json_object_get(c, "results_differ"), 0), "peer");
    io->has_undecided = undecided != NULL;
    io->is_undecided_own = peer_flag(undecided, "own");
    io->undecided_blocks = peer_flag(undecided, "blocks");
    io->probe = peer_probe(c);
    io->stall.is_reported = json_is_object(stall);
    io->stall.waited_ms = peer_number(stall, "waited_ms");
    io->stall.leader = peer_key(stall, "leader");
    io->stall.not_signing = peer_keys(json_object_get(stall, "not_signing"), MK_ROSTER_MAX, a);
    io->files_named = peer_number(json_object_get(c, "files"), "count");
    io->files_are_incomplete =
        json_is_false(json_object_get(json_object_get(c, "files"), "complete"));
    io->files_missing = peer_number(json_object_get(c, "files"), "missing");
    io->files_lost = peer_number(json_object_get(c, "files"), "lost");
    if (mk_files_problem_of(&problem, c))
        io->files_problem = mk_arena_copy(a, &problem, sizeof problem);
}

struct mk_reported_journal mk_reported_journal_of(const json_t *journal)
{
    struct mk_reported_journal j = {.is_kept = json_is_object(journal),
                                    .is_served = json_object_get(journal, "readers") != NULL,
                                    .is_from_the_start = peer_flag(journal, "from_the_start"),
                                    .was_dropped = peer_flag(journal, "dropped"),
                                    .is_public = peer_flag(journal, "public"),
                                    .has_closed = peer_flag(journal, "closed"),
                                    .bytes = peer_number(journal, "bytes"),
                                    .begins_ms = peer_number(journal, "begins_ms"),
                                    .gaps = peer_number(journal, "gaps"),
                                    .readers = peer_number(journal, "readers")};

    if (peer_says(journal, "error", "full")) {
        j.problem = "is not written, because the log needs the remaining disk space";
        j.advice = "free some space, or run `coalition host journal NODE --drop-before TIME`";
    } else if (peer_says(journal, "error", "slow")) {
        j.problem = "is not written, because the disk is too slow or memory is short";
        j.advice = "reduce the load on that disk, or give the node a faster one or more memory";
    } else if (peer_says(journal, "error", "erased")) {
        j.problem = "may hold data that the service has erased, and is no longer written or served";
        j.advice =
            "delete it with `coalition host journal NODE --component NAME --drop-before now`";
    } else if (peer_text(journal, "error")[0] != '\0') {
        j.problem = "is not written, because the disk fails";
        j.advice = "see the node's log, and check that disk";
    }
    return j;
}

static void peer_read_component(struct mk_component_status *ret, const json_t *c,
                                struct mk_arena *a)
{
    *ret = (struct mk_component_status){.json = c,
                                        .label = peer_text(c, "component"),
                                        .state_name = peer_text(c, "state"),
                                        .stable_id = peer_id(c, "stable_id").v,
                                        .deployment = peer_id(c, "deployment").v,
                                        .state = peer_state(c),
                                        .leader = peer_key(c, "leader"),
                                        .operator_ = peer_key(c, "operator"),
                                        .clock_ms = peer_number(c, "clock_ms"),
                                        .readers = peer_number(c, "readers"),
                                        .clients = peer_number(c, "clients"),
                                        .is_summary = peer_flag(c, "summary")};
    peer_read_log(ret);
    peer_read_roster(ret, a);
    peer_read_succession(ret, a);
    peer_read_problems(ret, a);
    ret->journal = mk_reported_journal_of(json_object_get(c, "journal"));
    peer_read_links(ret, a);
    peer_read_conduct(ret, a);
    peer_read_surfaces(ret, a);
}

/* --- a node ----------------------------------------------------------------------------------- */

static void peer_read_code(struct mk_peer_status *io)
{
    const json_t *list = json_object_get(io->json, "wasm");
    struct mk_reported_code *v =
        peer_room(&io->n_code, list, MK_STATUS_ITEMS_MAX, sizeof *v, &io->arena);

    for (size_t i = 0; i < io->n_code; i++) {
        const json_t *o = json_array_get(list, i);

        v[i] = (struct mk_reported_code){peer_text(o, "component"),         peer_text(o, "why"),
                                         peer_id(o, "deployment").v,        mk_code_problem_of(o),
                                         peer_says(o, "state", "fetching"), peer_id(o, "module").v};
    }
    io->code = v;
}

static void peer_read_routes(struct mk_peer_status *io)
{
    const json_t *list = json_object_get(io->json, "relays");
    struct mk_str *v = peer_room(&io->n_relays, list, MK_STATUS_ROWS_MAX, sizeof *v, &io->arena);

    for (size_t i = 0; i < io->n_relays; i++) {
        const char *text = json_string_value(json_array_get(list, i));

        v[i] = mk_str_of(text != NULL ? text : "");
    }
    io->relays = v;
    io->lists_origins = peer_flag(io->json, "lists_origins");
}

static enum mk_proposal_state peer_proposal_state(const json_t *o)
{
    for (enum mk_proposal_state s = 0; s < MK_PROPOSAL_STATES; s++) {
        if (peer_says(o, "state", mk_proposal_state_name(s)))
            return s;
    }
    return MK_PROPOSAL_OPEN;
}

static void peer_read_proposals(struct mk_peer_status *io)
{
    const json_t *list = json_object_get(io->json, "proposals");
    struct mk_reported_proposal *v =
        peer_room(&io->n_proposals, list, MK_STATUS_ITEMS_MAX, sizeof *v, &io->arena);

    for (size_t i = 0; i < io->n_proposals; i++) {
        const json_t *o = json_array_get(list, i);

        v[i] = (struct mk_reported_proposal){
            .hash = peer_id(o, "hash"),
            .kind = peer_text(o, "kind"),
            .summary = peer_text(o, "summary"),
            .note = peer_text(o, "note"),
            .state = peer_proposal_state(o),
            .agreed = peer_keys(json_object_get(o, "agreed"), MK_STATUS_ROWS_MAX, &io->arena),
            .needed = peer_number(o, "needed")};
    }
    io->proposals = v;
    io->knows_proposals = list != NULL;
}

struct mk_peer_status *mk_peer_status_of(const json_t *json)
{
    const json_t *list = json_object_get(json, "components");
    struct mk_peer_status *s;

    if (!json_is_object(json))
        return NULL;
    s = mk_alloc(sizeof *s);
    *s = (struct mk_peer_status){.json = json_incref((json_t *)(uintptr_t)json),
                                 .peer = peer_key(json, "peer").v,
                                 .unix_ms = peer_number(json, "unix_ms"),
                                 .newest_protocol = peer_number(json, "newest_protocol"),
                                 .is_forwarded = peer_has(json, "through"),
                                 .owners = 1};
    if (s->newest_protocol != 0) /* 0.7.0 reports 6, although it speaks what its link needs */
        s->newest_protocol = mk_max(s->newest_protocol, MK_PROTOCOL_OLDEST);
    s->components =
        peer_room(&s->n_components, list, MK_STATUS_ITEMS_MAX, sizeof *s->components, &s->arena);
    for (size_t i = 0; i < s->n_components; i++)
        peer_read_component(&s->components[i], json_array_get(list, i), &s->arena);
    s->freed = peer_ids(json_object_get(json, "freed"), &s->arena);
    peer_read_code(s);
    peer_read_routes(s);
    peer_read_proposals(s);
    return s;
}

struct mk_peer_status *mk_peer_status_decode(struct mk_bytes text)
{
    json_t *json = text.n > 0 ? json_loadb((const char *)text.p, text.n, 0, NULL) : NULL;
    struct mk_peer_status *s = mk_peer_status_of(json);

    json_decref(json);
    return s;
}

int mk_peer_status_ask(struct mk_network *n, struct mk_peer_status **ret, struct mk_str address,
                       uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    const int rv = mk_node_ask_status(n, address, timeout_ms, &text, reterr);

    *ret = rv == 0 ? mk_peer_status_decode(mk_buf_bytes(&text)) : NULL;
    mk_buf_done(&text);
    return rv;
}

struct mk_peer_status *mk_peer_status_share(struct mk_peer_status *s)
{
    if (s != NULL)
        s->owners++;
    return s;
}

void mk_peer_status_free(struct mk_peer_status *s)
{
    if (s == NULL || --s->owners > 0)
        return;
    json_decref(s->json);
    mk_arena_done(&s->arena);
    mk_free(s);
}

/* --- lookups ---------------------------------------------------------------------------------- */

const struct mk_component_status *mk_peer_component_at(const struct mk_peer_status *s, size_t i)
{
    return s != NULL && i < s->n_components ? &s->components[i] : NULL;
}

const struct mk_component_status *mk_peer_component(const struct mk_peer_status *s,
                                                    const struct mk_id *deployment)
{
    const struct mk_component_status *c;

    /* A malformed id reads as zero, which a reference without a deployment has too. */
    for (size_t i = 0; (c = mk_peer_component_at(s, i)) != NULL; i++) {
        if (mk_id_eq(&c->deployment, deployment) && !mk_id_is_zero(deployment))
            return c;
    }
    return NULL;
}

const struct mk_reported_code *mk_peer_code(const struct mk_peer_status *s,
                                            const struct mk_id *deployment)
{
    for (size_t i = 0; s != NULL && i < s->n_code; i++) {
        if (mk_id_eq(&s->code[i].deployment, deployment) && !mk_id_is_zero(deployment))
            return &s->code[i];
    }
    return NULL;
}

const struct mk_code_problem *mk_peer_code_problem(const struct mk_peer_status *s,
                                                   const struct mk_id *deployment)
{
    const struct mk_reported_code *code = mk_peer_code(s, deployment);

    return code != NULL ? code->problem : NULL;
}

bool mk_peer_has_freed(const struct mk_peer_status *s, const struct mk_id *deployment)
{
    return s != NULL && mk_id_among(deployment, s->freed.v, s->freed.n);
}

const struct mk_reported_link *mk_component_link(const struct mk_component_status *c,
                                                 const struct mk_peer *peer)
{
    for (size_t i = 0; i < c->n_links; i++) {
        if (mk_peer_eq(&c->links[i].peer, peer))
            return &c->links[i];
    }
    return NULL;
}

bool mk_component_links_without(const struct mk_component_status *c, const struct mk_peer *peer,
                                const struct mk_peer *gone)
{
    const struct mk_reported_link *link = mk_component_link(c, peer);

    return link != NULL && link->is_linked &&
           (!mk_opt_peer_is(&link->relay, gone) || link->has_spare_relay);
}

bool mk_peers_are_same(struct mk_peers a, struct mk_peers b)
{
    return a.n == b.n && (a.n == 0 || memcmp(a.v, b.v, a.n * sizeof *a.v) == 0);
}
