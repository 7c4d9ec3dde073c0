/* withhold.c - takes out of a status what a stranger must not learn (spec/committees.md, "What
 * strangers are told").
 *
 * Only the fields that are listed here keep their ids and addresses. Every other text loses them,
 * whoever wrote it, so a new field or message cannot give a client away. An id that a listed field
 * shows anyway may be quoted everywhere, and so may the asker's own. */
#include "node/status.h"

#include <internal/cleanup.h>
#include <mosaik/cap.h>

#include <stdio.h>
#include <string.h>

#define WITHHOLD_TEXT "(withheld)"
#define WITHHOLD_HEX "0123456789abcdef"
#define WITHHOLD_DIGITS 16u /* messages shorten an id to so many */
#define WITHHOLD_PATH_MAX 96u

/* They name only hosts, operators, deployments and code. A path leaves out the places in lists. */
static const char *const withhold_public[] = {
    ".attestation.peers.mr_td",
    ".attestation.unpinned",
    ".bonds.deployment",
    ".bonds.stable_id",
    ".build",
    ".code",
    ".components.carried_from",
    ".components.carry",
    ".components.check",
    ".components.component",
    ".components.conduct",
    ".components.conflicts",
    ".components.course",
    ".components.deployment",
    ".components.driver.gaps.member", /* an observer's source, by the start of its stable id */
    ".components.driver.legacy", /* a retired signer's public record, which `signer carry` reads */
    ".components.driver.members.member",
    ".components.first_roster",
    ".components.leader",
    ".components.members",
    ".components.operator",
    ".components.previous_roster_id",
    ".components.raft_id",
    ".components.remains",
    ".components.results_differ",
    ".components.retired",
    ".components.roster",
    ".components.roster_id",
    ".components.stable_id",
    ".components.stall",
    ".components.surfaces",
    ".components.turns",
    ".components.unpinned",
    ".components.view_leader",
    ".consumers.surface",
    ".freed",
    ".issuers",
    ".kept_logs",
    ".peer",
    ".producers.surface",
    ".program",
    ".proposals.agreed",
    ".proposals.hash",
    ".proposals.proposer",
    ".relays",
    ".replicas.component",
    ".replicas.deployment",
    ".replicas.driver.gaps.member",
    ".replicas.driver.members.member",
    ".replicas.stable_id",
    ".tags",
    ".through",
    ".tickets",
    ".wasm",
};

struct withholding {
    json_t *public_ids; /* by their first digits */
    char path[WITHHOLD_PATH_MAX];
    bool edits; /* else it only collects those ids */
};

static bool withhold_is_public(const char *path)
{
    for (size_t i = 0; i < MK_COUNT(withhold_public); i++) {
        if (strcmp(path, withhold_public[i]) == 0)
            return true;
    }
    return false;
}

static void withhold_note_id(struct withholding *w, const char *text)
{
    if (strlen(text) == MK_ID_HEX - 1)
        json_object_setn_new(w->public_ids, text, WITHHOLD_DIGITS, json_string(text));
}

static bool withhold_is_public_id(const struct withholding *w, const char *digits, size_t n)
{
    const char *id = json_string_value(json_object_getn(w->public_ids, digits, WITHHOLD_DIGITS));

    return id != NULL && strncmp(id, digits, n) == 0;
}

/* The length of the IP address with which text begins, with its port; or 0. */
static size_t withhold_address_at(const char *text)
{
    size_t n = 0;

    if (text[0] == '[') {
        n = 1 + strspn(text + 1, WITHHOLD_HEX ":.");
        if (text[n] != ']' || memchr(text, ':', n) == NULL)
            return 0;
        n++;
    }
    for (unsigned part = 0; text[0] != '[' && part < 4; part++) {
        const size_t digits = strspn(text + n, "0123456789");

        if (digits == 0 || digits > 3 || (part < 3 && text[n + digits] != '.'))
            return 0;
        n += digits + (part < 3);
    }
    if (text[n] == ':' && text[n + 1] >= '0' && text[n + 1] <= '9')
        n += 1 + strspn(text + n + 1, "0123456789");
    return n;
}

/* Appends it without addresses and other ids than the public ones. False: it has none. */
static bool withhold_text(struct mk_buf *out, const struct withholding *w, const char *text)
{
    bool has_changed = false;

    while (*text != '\0') {
        const size_t address = withhold_address_at(text), digits = strspn(text, WITHHOLD_HEX);
        const size_t n = address > 0 ? address : mk_max(digits, 1);
        const bool withholds =
            address > 0 || (digits >= WITHHOLD_DIGITS && !withhold_is_public_id(w, text, digits));

        if (withholds)
            mk_buf_put_str(out, WITHHOLD_TEXT);
        else
            mk_buf_put(out, text, n);
        has_changed |= withholds;
        text += n;
    }
    return has_changed;
}

/* NOLINTNEXTLINE(misc-no-recursion): jansson limits the depth */
static void withhold_walk(struct withholding *w, json_t *io, bool is_public)
{
    const size_t end = strlen(w->path);
    const char *key;
    json_t *value;
    void *next;
    MK_AUTO_BUF(text);

    if (json_is_string(io) && !w->edits && is_public)
        withhold_note_id(w, json_string_value(io));
    if (json_is_string(io) && w->edits && withhold_text(&text, w, json_string_value(io)))
        json_string_setn_nocheck(io, (const char *)text.p, text.n);
    for (size_t i = 0; i < json_array_size(io); i++)
        withhold_walk(w, json_array_get(io, i), is_public);
    json_object_foreach_safe(io, next, key, value)
    {
        bool is_listed;

        mk_buf_clear(&text);
        if (w->edits && withhold_text(&text, w, key)) {
            json_object_del(io, key);
            continue;
        }
        if (json_is_number(value) || json_is_boolean(value))
            continue;
        snprintf(w->path + end, sizeof w->path - end, ".%s", key);
        is_listed = is_public || withhold_is_public(w->path);
        if (!is_listed || !w->edits)
            withhold_walk(w, value, is_listed);
    }
    w->path[end] = '\0';
}

void mk_status_withhold(json_t *io, const struct mk_peer *asker)
{
    struct withholding w = {json_object()};
    const json_t *components = json_object_get(io, "components");

    json_object_del(io, "links");
    json_object_del(io, "last_refusal");
    /* An author's driver may quote any data in it. */
    for (size_t i = 0; i < json_array_size(components); i++)
        json_object_del(json_object_get(json_array_get(components, i), "driver"), "error");
    if (asker != NULL)
        withhold_note_id(&w, MK_HEX(asker));
    withhold_walk(&w, io, /* is_public= */ false);
    w.edits = true;
    withhold_walk(&w, io, /* is_public= */ false);
    json_decref(w.public_ids);
}

void mk_status_withhold_sizes(json_t *io)
{
    json_t *surfaces = json_object_get(io, "surfaces"), *caps = json_object_get(io, "caps");

    for (size_t i = 0; i < json_array_size(surfaces); i++)
        json_object_del(json_array_get(surfaces, i), "entries");
    for (size_t i = json_array_size(caps); i-- > 0;) {
        const json_t *verdict = json_object_get(json_array_get(caps, i), "verdict");

        if (json_is_string(verdict) &&
            strcmp(json_string_value(verdict), mk_cap_verdict_name(MK_CAP_OK)) == 0)
            json_array_remove(caps, i);
    }
}
