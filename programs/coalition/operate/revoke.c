/* revoke.c - `coalition tickets revoke`: an issuer's list of revoked tickets, signed by the key
 * files of a majority of its roster, and spread.
 *
 * A list takes the place of the one before, so it names every ticket that is to stay revoked:
 * those of the newest list that the members have, of --list, and of the list that --output would
 * overwrite. Its version is the time of its signing, or follows the newest one. It is spread like
 * any record, and the command waits until every member that answers has stored it. */
#include "revoke.h"
#include "agent.h"
#include "health.h"
#include "issuer.h"

#include <coalition/changes.h>
#include <internal/libc.h>
#include <mosaik/issuance.h>
#include <mosaik/issuers.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define ASK_MS 1000u     /* a round of questions */
#define SILENT_ROUNDS 2u /* after which members count as down, if the signers keep the list */
#define EARLIER_LISTS 3u /* --list, --output, and that of the members */

struct list {
    struct mk_b16 *jti;
    size_t n;
    uint64_t version;
    struct mk_buf bytes; /* pc(SignedRevocations) */
    struct mk_arena arena;
};

static int revoke_compare(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct mk_b16));
}

/** Adds the tickets of an earlier list of the same issuer; its version is a floor for ours. */
static int revoke_merge(struct list *l, struct mk_bytes bytes, const struct issuer *i,
                        struct mk_fault *reterr)
{
    struct mk_signed_revocations body;
    struct mk_ticket_revocations old;
    struct mk_fault fault = {{0}};

    if (mk_decode(&body, &mk_signed_revocations_type, bytes, &l->arena, &fault) != 0 ||
        mk_decode(&old, &mk_ticket_revocations_type, body.list, &l->arena, &fault) != 0)
        return mk_fault_from(reterr, MK_EINVALID, &fault, "not a list of revocations: %s",
                             fault.text);
    if (!mk_id_eq(&old.root, &i->ids.tickets_root))
        return mk_fault(reterr, MK_EINVALID, "it is another issuer's list");
    for (size_t k = 0; k < old.jti.n; k++)
        l->jti[l->n++] = old.jti.v[k];
    l->version = old.version > l->version ? old.version : l->version;
    return 0;
}

static int revoke_merge_files(struct list *l, const struct revoke *r, const struct issuer *i)
{
    struct mk_fault fault = {{0}};
    struct mk_bytes bytes;
    struct stat st;

    if (!r->replace && r->out != NULL && stat(r->out, &st) == 0 && S_ISREG(st.st_mode) &&
        load_kept(&l->arena, r->out, &bytes, &fault) == 0)
        revoke_merge(l, bytes, i, NULL); /* any other file is simply overwritten */
    if (r->list == NULL)
        return 0;
    if (load_kept(&l->arena, r->list, &bytes, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    if (revoke_merge(l, bytes, i, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s: %s", r->list, fault.text);
    return 0;
}

/* --- what the members have ------------------------------------------------------------- */

struct members {
    uint32_t ask_ms; /* what a round of questions gets beyond ASK_MS */
    struct agent agent;
    struct mk_survey *survey;
    struct component *committees;
    size_t n_committees;
    /* By the last round of questions: */
    unsigned answered, having, damaged, silent;
    uint64_t newest; /* the version of the newest list that any has */
    bool fresh;      /* that list is still spread */
};

static int revoke_connect(struct members *m, const char *file)
{
    int status = agent_open(&m->agent, file, NULL);

    if (status != 0)
        return status;
    m->survey = mk_survey_new(m->agent.net);
    m->n_committees = agent_components(&m->agent, &m->committees);
    for (size_t i = 0; i < m->n_committees; i++)
        mk_survey_add(m->survey, &m->committees[i].reference);
    return 0;
}

static void revoke_count(struct members *m, const json_t *node, uint64_t version)
{
    const json_t *issuer;
    char root[MK_ID_HEX];
    size_t i;

    mk_id_hex(&m->agent.ids.tickets_root, root);
    json_array_foreach(json_object_get(node, "issuers"), i, issuer)
    {
        uint64_t has = (uint64_t)number_of(issuer, "list_ms");
        const char *storage = text_at(issuer, "storage");

        if (strcmp(text_at(issuer, "root"), root) != 0)
            continue;
        m->answered++;
        m->having += has >= version && strcmp(storage, "unsaved") != 0;
        m->damaged += strcmp(storage, "damaged") == 0;
        if (has > m->newest) {
            m->newest = has;
            m->fresh = flag_at(issuer, "fresh") || storage[0] != '\0';
        }
    }
}

/** One round of questions; `having` counts the nodes with that version or a later one. */
static void revoke_ask(struct members *m, uint64_t version, uint64_t deadline)
{
    json_t *nodes = json_object(), *node; /* by address: a node may be on several committees */
    const struct mk_status_answer *a;
    const char *address;

    mk_loop_turn(m->agent.loop, 20);
    mk_survey_ask(m->survey, (uint32_t)mk_min(left_until(deadline), m->ask_ms + ASK_MS));
    for (size_t c = 0; c < m->n_committees; c++)
        for (size_t i = 0; (a = mk_survey_member(m->survey, c, i)) != NULL; i++)
            json_object_setn_new(nodes, a->address.p, a->address.n, health_node(a));
    m->answered = m->having = m->damaged = m->silent = 0;
    json_object_foreach(nodes, address, node)
    {
        m->silent += json_object_get(node, "error") != NULL;
        revoke_count(m, node, version);
    }
    json_decref(nodes);
    if (m->answered == 0) /* they may be far */
        m->ask_ms += ASK_MS;
}

/** The version of the issuer's list that discovery has brought to us; 0: none. */
static uint64_t revoke_received(struct members *m)
{
    struct mk_issuer_state st;

    for (size_t i = 0; mk_issuer_book_state(mk_network_issuers(m->agent.net), i, &st, 0); i++)
        if (mk_id_eq(&st.root, &m->agent.ids.tickets_root))
            return st.list_version;
    return 0;
}

/** Nothing is signed while the members may have a list whose tickets we do not know. */
static int revoke_merge_newest(struct list *l, struct members *m, const struct issuer *i,
                               uint64_t deadline)
{
    struct mk_bytes bytes;

    do {
        revoke_ask(m, l->version, deadline);
        if (m->damaged > 0 && m->newest == 0 && l->version == 0)
            return complain(STATUS_CHECK, "the members cannot read their stored list: give a copy "
                                          "with --list, or start a new list with --replace");
        if (m->answered > 0 && (m->newest <= l->version || m->newest <= revoke_received(m))) {
            if (mk_network_revocations(m->agent.net, &bytes, &i->ids.tickets_root) == 0)
                revoke_merge(l, bytes, i, NULL); /* the issuer book has verified it */
            return 0;
        }
        if (m->answered > 0 && !m->fresh)
            return complain(STATUS_CHECK,
                            "the members' list of %llu is over 24 hours old and cannot be fetched: "
                            "give its file with --list, or start a new list with --replace",
                            (unsigned long long)m->newest);
    } while (left_until(deadline) > 1);
    return complain(STATUS_TIMEOUT,
                    "the newest list could not be fetched from a member, so nothing was signed: "
                    "try again, or write a list with --offline");
}

/* --- the new list ---------------------------------------------------------------------- */

static int revoke_gather(struct list *l, const struct revoke *r)
{
    struct timespec now;
    uint64_t now_ms;
    size_t kept = 0;

    memcpy(l->jti + l->n, r->jti, r->n_jti * sizeof *l->jti);
    l->n += r->n_jti;
    mk_sort(l->jti, l->n, sizeof *l->jti, revoke_compare);
    for (size_t k = 0; k < l->n; k++) {
        if (kept == 0 || revoke_compare(&l->jti[kept - 1], &l->jti[k]) != 0)
            l->jti[kept++] = l->jti[k];
    }
    l->n = kept;
    if (l->n > MK_REVOCATIONS_MAX)
        return complain(STATUS_USAGE, "a list holds at most %u tickets", MK_REVOCATIONS_MAX);
    clock_gettime(CLOCK_REALTIME, &now);
    now_ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
    l->version = now_ms > l->version ? now_ms : l->version + 1;
    return 0;
}

static void revoke_sign_list(const struct mk_key *key, const struct issuer *i, struct mk_bytes list,
                             struct mk_signature *ret)
{
    mk_revocations_sign(key, &i->ids.tickets_root, i->roster.epoch, list, ret);
}

static int revoke_build(struct list *l, const struct revoke *r, const struct issuer *i)
{
    struct mk_ticket_revocations list = {.root = i->ids.tickets_root,
                                         .epoch = i->roster.epoch,
                                         .version = l->version,
                                         .jti = {l->jti, l->n}};
    struct mk_peer_signature shares[MK_ROSTER_MAX];
    struct mk_fault fault = {{0}};
    struct mk_buf body = {0};
    int status, rv;

    mk_encode(&body, &mk_ticket_revocations_type, &list);
    status = issuer_sign(i, shares, r->keys, r->n_keys, revoke_sign_list, mk_buf_bytes(&body));
    if (status == 0) {
        rv = mk_revocations_build(&l->bytes, mk_buf_bytes(&body), shares, r->n_keys, &fault);
        if (rv == 0 && l->bytes.n > MK_REVOCATIONS_BYTES_MAX)
            rv = mk_fault(&fault, MK_ELIMIT, "the list is larger than %u bytes",
                          MK_REVOCATIONS_BYTES_MAX);
        status = complain_of(rv, &fault);
    }
    mk_buf_done(&body);
    return status;
}

/* --- spreading ------------------------------------------------------------------------- */

/** Has a newer list, which lacks one of our tickets, replaced ours? */
static bool revoke_is_superseded(struct members *m, const struct list *l)
{
    struct mk_issuers *issuers = mk_issuer_book_issuers(mk_network_issuers(m->agent.net));

    for (size_t k = 0; k < l->n; k++) {
        if (!issuers->revoked(issuers, &m->agent.ids.tickets_root, l->jti[k].b, 0))
            return true;
    }
    return false;
}

/* A stored list locks nobody out unless a committee that still works asks for these tickets. */
static int revoke_check_readers(struct members *m)
{
    unsigned reading = 0, retired = 0, ended = 0;

    for (size_t i = 0; i < m->n_committees; i++) {
        const struct component *c = &m->committees[i];
        struct health h;

        if (c->reference.acl != NULL &&
            !coa_acl_names_issuer(c->reference.acl, &m->agent.ids.tickets_root, c->is_module))
            continue;
        health_read(&h, m->survey, i, &c->reference, /* any_deployment= */ true);
        reading++;
        retired += health_is_retired(&h);
        ended += h.verdict.retired;
        health_done(&h);
    }
    if (reading == 0 && m->n_committees > 0)
        return complain(STATUS_DONE, "warning: no component of this file asks for its issuer's "
                                     "tickets, so the list locks nobody out of them");
    if (reading == 0 || retired < reading)
        return 0;
    return complain(ended == reading ? STATUS_CHECK : STATUS_DONE,
                    "%sthe components that accept these tickets are retired, and their successors "
                    "do not read this list; revoke the bearer's tickets under the new file",
                    ended == reading ? "" : "warning: ");
}

/* signers_keep: running signers have the list, and give it to members that return. */
static int revoke_spread(struct members *m, const struct list *l, bool signers_keep,
                         uint64_t deadline)
{
    struct mk_fault fault = {{0}};
    int rv = mk_network_revoke(m->agent.net, mk_buf_bytes(&l->bytes), &fault);
    unsigned rounds = 0;

    if (rv != 0 && !(signers_keep && rv == MK_ESTALE))
        return complain_of(rv, &fault);
    do {
        revoke_ask(m, l->version, deadline);
        rounds++;
    } while ((m->having < mk_max(m->answered, !signers_keep || rounds < SILENT_ROUNDS) ||
              revoke_received(m) < m->newest) &&
             left_until(deadline) > 1);
    if (m->having == 0 && (m->answered > 0 || !signers_keep))
        return complain(STATUS_TIMEOUT,
                        "no member confirmed that it has the list; run it again until one does");
    if (revoke_received(m) < m->newest || revoke_is_superseded(m, l))
        return complain(STATUS_CHECK, "another list has replaced this one; run it again");
    if (m->having < m->answered)
        return complain(STATUS_TIMEOUT,
                        "only %u of the %u members that answer have stored the list; see "
                        "`coalition status`, and run it again",
                        m->having, m->answered);
    if (m->silent > 0)
        complain(STATUS_DONE,
                 "warning: members that did not answer: %u; each accepts the tickets until it "
                 "connects to a node that has the list",
                 m->silent);
    return revoke_check_readers(m);
}

static void revoke_disconnect(struct members *m)
{
    mk_survey_free(m->survey);
    agent_close(&m->agent);
}

int revoke_deliver(const struct revoke *r, struct mk_bytes list, uint64_t deadline)
{
    struct members m = {0};
    struct list l = {0};
    struct issuer i;
    int status = issuer_open(&i, r->file);

    if (status != 0)
        return status;
    l.jti = mk_arena_take(&l.arena, MK_REVOCATIONS_MAX * sizeof *l.jti);
    mk_buf_put(&l.bytes, list.p, list.n);
    revoke_merge(&l, list, &i, NULL); /* it was verified when it came */
    status = revoke_connect(&m, r->file);
    if (status == 0 && m.n_committees > 0)
        status = revoke_spread(&m, &l, /* signers_keep= */ true, deadline);
    revoke_disconnect(&m);
    mk_buf_done(&l.bytes);
    mk_arena_done(&l.arena);
    issuer_done(&i);
    return status;
}

/* --- the command ----------------------------------------------------------------------- */

static bool revoke_is_on_record(const struct mk_issued_list *records, const struct mk_b16 *jti)
{
    for (size_t i = 0; records != NULL && i < records->n; i++) {
        if (revoke_compare(&records->v[i].jti, jti) == 0)
            return true;
    }
    return false;
}

/* Tickets that were signed with key files are on no record, so an unknown id cannot be refused. */
static json_t *revoke_warn_of_unverified(const struct revoke *r,
                                         const struct mk_issued_list *records)
{
    json_t *ids = json_array();

    for (const struct mk_b16 *jti = r->jti + r->n_verified; jti < r->jti + r->n_jti; jti++) {
        if (revoke_is_on_record(records, jti))
            continue;
        json_array_append_new(ids, json_hex(jti->b, sizeof jti->b));
        complain(STATUS_DONE,
                 "warning: %s %s; nothing was revoked if it is mistyped or its ticket has expired. "
                 "--file TICKET takes the id from the ticket",
                 MK_HEX(jti),
                 records != NULL ? "is not on the signers' record" : "could not be verified");
    }
    return ids;
}

void revoke_report(const struct revoke *r, uint64_t version, size_t revoked, unsigned having,
                   const struct mk_issued_list *records)
{
    json_t *unverified = revoke_warn_of_unverified(r, records);

    if (r->offline)
        complain(STATUS_DONE,
                 "warning: no node has this list yet, so its tickets still work; distribute it by "
                 "repeating the command with --list %s and without --offline",
                 r->out);
    if (r->json)
        print_report(json_pack("{s:I, s:I, s:s?, s:i, s:O}", "version", (json_int_t)version,
                               "revoked", (json_int_t)revoked, "file", r->out, "nodes", (int)having,
                               "unverified", unverified));
    else
        printf("%zu on the list of %llu, which %u nodes have%s%s\n", revoked,
               (unsigned long long)version, having, r->out != NULL ? ", in " : "",
               r->out != NULL ? r->out : "");
    json_decref(unverified);
}

int revoke_run(const struct revoke *r)
{
    struct issuer i;
    struct list l = {0};
    struct members m = {0};
    uint64_t deadline = deadline_in(r->timeout_ms);
    int status = issuer_open(&i, r->file);

    if (status != 0)
        return status;
    l.jti =
        mk_arena_take(&l.arena, (EARLIER_LISTS * MK_REVOCATIONS_MAX + REVOKE_MAX) * sizeof *l.jti);
    status = revoke_merge_files(&l, r, &i);
    if (status == 0 && !r->offline)
        status = revoke_connect(&m, r->file);
    if (status == 0 && !r->offline && !r->replace)
        status = revoke_merge_newest(&l, &m, &i, deadline);
    if (status == 0 && !r->offline && r->replace) { /* theirs may be dated ahead of our clock */
        do {
            revoke_ask(&m, 0, deadline);
        } while (m.fresh && revoke_received(&m) < m.newest &&
                 left_until(deadline) > r->timeout_ms / 2);
        l.version = mk_max(l.version, revoke_received(&m));
    }
    if (status == 0)
        status = revoke_gather(&l, r);
    if (status == 0)
        status = revoke_build(&l, r, &i);
    if (status == 0 && r->out != NULL)
        status = save_file(r->out, mk_buf_bytes(&l.bytes), 0644);
    if (status == 0 && !r->offline)
        status = revoke_spread(&m, &l, /* signers_keep= */ false, deadline);
    if (status == 0)
        revoke_report(r, l.version, l.n, m.having, NULL);
    revoke_disconnect(&m);
    mk_buf_done(&l.bytes);
    mk_arena_done(&l.arena);
    issuer_done(&i);
    return status;
}
