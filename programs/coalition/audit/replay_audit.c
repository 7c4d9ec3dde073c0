/* replay_audit.c - see the header.
 *
 * A majority can certify anything, but commits are hash-chained. If the certified head is a commit
 * that the log gives, so are all before it. If not, a stream is read from its oldest item to find
 * the first false one. The past of a map is not served, so its head is named. */
#include "replay_audit.h"

#include "agent.h"

#include <mosaik/feed.h>
#include <mosaik/loop.h>
#include <mosaik/proof.h>

#include <stdio.h>
#include <string.h>

enum verdict { VERDICT_FOLLOWS, VERDICT_FALSE, VERDICT_UNKNOWN };

struct audit {
    struct agent agent;
    const struct replayed *v;
    size_t n;
    uint32_t timeout_ms;
    struct mk_bond *bond;
    struct mk_fault fault;
};

/* One log may end with entries that were never committed, so any log that agrees is enough. */
static enum verdict audit_judge(const struct audit *a, const struct mk_feed_cursor *c)
{
    enum verdict verdict = c->index == 0 ? VERDICT_FOLLOWS : VERDICT_UNKNOWN;
    struct mk_id made;

    for (size_t i = 0; i < a->n && verdict != VERDICT_FOLLOWS; i++)
        if (mk_id_eq(&a->v[i].deployment, &c->deployment) &&
            mk_replay_commit(a->v[i].r, &made, &c->surface, c->index) == 0)
            verdict = mk_id_eq(&made, &c->commit) ? VERDICT_FOLLOWS : VERDICT_FALSE;
    return verdict;
}

/* --- the certified head ----------------------------------------------------------------------- */

static int audit_keyed_head(struct audit *a, const struct mk_surface_spec *spec,
                            struct mk_certificate *ret)
{
    struct mk_arena *arena = &a->agent.arena;
    struct mk_buf bytes = {0};
    struct mk_proof proof;
    int rv = mk_collection_prove_wait(a->bond, spec, MK_BYTES("", 0), 0, a->timeout_ms, &bytes,
                                      &a->fault);

    if (rv == 0) {
        mk_buf_drop_front(&bytes, strlen(MK_PROOF_MAGIC));
        rv = mk_decode(&proof, &mk_proof_type, mk_buf_bytes(&bytes), arena, &a->fault);
    }
    if (rv == 0)
        *ret = proof.certificate;
    mk_buf_done(&bytes);
    return rv;
}

static bool audit_served(void *feed)
{
    struct mk_feed_cursor cursor;

    return mk_feed_cursor(feed, &cursor);
}

/* Leaves *ret as it is if the stream is empty. */
static int audit_stream_head(struct audit *a, const struct mk_surface_spec *spec,
                             struct mk_certificate *ret)
{
    struct mk_feed_cursor newest = {.index = 0};
    struct mk_feed *feed;
    struct mk_exhibit e;
    int rv =
        mk_feed_open(a->bond, &feed, spec, &(struct mk_feed_options){MK_FEED_NEWEST}, NULL, NULL);

    if (rv == 0) {
        mk_loop_run_until(a->agent.loop, audit_served, feed, a->timeout_ms);
        rv = mk_feed_cursor(feed, &newest) ? 0 : MK_ETIMEDOUT;
        mk_feed_close(feed);
    }
    if (rv == 0 && newest.index > 0) {
        rv = mk_evidence_page_wait(a->bond, &(struct mk_evidence_surface){spec}, newest.index,
                                   newest.index, a->timeout_ms, &e, &a->agent.arena);
        if (rv == 0)
            *ret = e.certificate;
    }
    return rv == 0 ? 0 : mk_fault(&a->fault, rv, "its head was not read: %s", mk_strerror(rv));
}

/* --- one surface ------------------------------------------------------------------------------ */

/* The first retained item up to `last` that is false; 0 if none is found. */
static uint64_t audit_scan(struct audit *a, const struct mk_surface_spec *spec, uint64_t last)
{
    uint64_t index = 0, found = 0;
    struct mk_feed *feed;
    int rv = mk_feed_open(a->bond, &feed, spec, NULL, NULL, NULL);

    if (rv != 0)
        return 0;
    while (rv == 0 && found == 0 && index < last) {
        struct mk_arena arena = {0};
        struct mk_feed_cursor cursor;
        struct mk_bytes item;

        rv = mk_feed_next_wait(feed, &item, &index, a->timeout_ms, &arena, NULL);
        if (rv == 0 && mk_feed_cursor(feed, &cursor) && audit_judge(a, &cursor) == VERDICT_FALSE)
            found = index;
        mk_arena_done(&arena);
    }
    mk_feed_close(feed);
    return found;
}

static void audit_surface(struct audit *a, const struct mk_surface_spec *spec, json_t *finding)
{
    static const char *const words[] = {"follows", "false", "unknown"};
    bool keyed = mk_surface_keyed(spec->kind);
    struct mk_certificate c = {.head.index = 0};
    enum verdict verdict;
    uint64_t first = 0;

    if ((keyed ? audit_keyed_head(a, spec, &c) : audit_stream_head(a, spec, &c)) != 0)
        return;
    verdict = audit_judge(a, &(struct mk_feed_cursor){c.head.surface, c.head.deployment,
                                                      c.head.index, c.head.commit});
    if (verdict != VERDICT_FOLLOWS && !keyed && (first = audit_scan(a, spec, c.head.index)) > 0)
        verdict = VERDICT_FALSE;
    if (verdict == VERDICT_FALSE)
        mk_fault(&a->fault, 0, "commit %llu%s does not follow from the log",
                 (unsigned long long)(first > 0 ? first : c.head.index),
                 first > 0 ? "" : " or an earlier one");
    else
        mk_fault(&a->fault, 0,
                 verdict == VERDICT_FOLLOWS ? "all %llu commits follow from the log"
                                            : "no log at hand reaches its commit %llu",
                 (unsigned long long)c.head.index);
    json_object_set_new(finding, "verdict", json_string(words[verdict]));
    json_object_set_new(finding, "index",
                        json_integer((json_int_t)(first > 0 ? first : c.head.index)));
    for (size_t i = 0; i < c.signatures.n; i++)
        json_array_append_new(json_object_get(finding, "signers"),
                              json_hex(c.signatures.v[i].peer.b, sizeof(struct mk_peer)));
}

static void audit_component(struct audit *a, const struct component *c, const char *label,
                            json_t *findings)
{
    int rv = mk_bond_open(a->agent.net, &a->bond, &c->reference, &a->fault);

    if (rv == 0)
        rv = mk_bond_wait(a->bond, a->timeout_ms, &a->fault);
    for (unsigned i = 0; i < c->n_surfaces; i++) {
        json_t *finding = json_pack("{s:s, s:s, s:s, s:n, s:[]}", "component", label, "surface",
                                    c->surfaces[i].name, "verdict", "unknown", "index", "signers");

        if (rv == 0)
            audit_surface(a, &c->surfaces[i], finding);
        json_object_set_new(finding, "why", json_string(a->fault.text));
        json_array_append_new(findings, finding);
    }
    mk_bond_close(a->bond);
    a->bond = NULL;
}

int audit_certified(json_t *findings, const struct replayed *v, size_t n, const char *file,
                    const struct reach *reach)
{
    struct audit a = {.v = v, .n = n, .timeout_ms = reach->timeout_ms};
    struct component *components = NULL;
    int status = agent_open(&a.agent, file, reach);
    size_t n_components = status == 0 ? agent_components(&a.agent, &components) : 0;

    for (size_t k = 0; k < n_components; k++)
        for (size_t i = 0; i < n; i++)
            if (!v[i].beside &&
                mk_id_eq(mk_replay_stable_id(v[i].r), &components[k].reference.stable_id)) {
                audit_component(&a, &components[k], v[i].label, findings);
                break;
            }
    agent_close(&a.agent);
    return status;
}

/* --- reporting -------------------------------------------------------------------------------- */

const json_t *audit_first_false(const json_t *findings)
{
    for (size_t i = 0; i < json_array_size(findings); i++)
        if (strcmp(text_at(json_array_get(findings, i), "verdict"), "false") == 0)
            return json_array_get(findings, i);
    return NULL;
}

void audit_print(const json_t *findings)
{
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *f = json_array_get(findings, i);

        printf("certified by %s, %s: %s\n", text_at(f, "component"), text_at(f, "surface"),
               text_at(f, "why"));
    }
}

int audit_complain(const json_t *finding)
{
    const json_t *signers = json_object_get(finding, "signers");
    struct mk_buf names = {0};
    int status;

    for (size_t i = 0; i < json_array_size(signers); i++)
        mk_buf_printf(&names, "%s %.16s", i > 0 ? "," : "",
                      json_string_value(json_array_get(signers, i)));
    status = complain(STATUS_CHECK, "%s, %s: %s, but is certified by%.*s",
                      text_at(finding, "component"), text_at(finding, "surface"),
                      text_at(finding, "why"), (int)names.n, (const char *)names.p);
    mk_buf_done(&names);
    return status;
}
