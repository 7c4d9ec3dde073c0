/* remove_artifact.c - the tools `detach` and `artifact_erase` (artifact.h).
 *
 * `detach` sends only Drop, which removes no copy of another member, whoever sends it.
 * Drop succeeds whether or not it removes anything, so the certified maps decide what a call
 * answers. It is still sent for a copy that is not there, which a host may be about to adopt.
 *
 * The id that `attach` returned also stands for the staged file, and for each encrypted form that a
 * private message has uploaded. These are removed one after the other. */
#include "gateway/calls/lookups.h"
#include "gateway/tools/artifact.h"
#include "gateway/tools/staged.h"
#include "gateway/tools/table.h"

#include <mosaik/files.h>
#include <mosaik/refusal.h>

enum removal_stage { REMOVAL_NEW, REMOVAL_DROPS, REMOVAL_ERASES };

/* What a Drop or an erasure has done. */
struct removal {
    bool removed, others_remain;
};

struct removal_state {
    enum removal_stage stage;
    struct mk_id given, artifact; /* the argument, and the form whose turn it is */
    size_t encrypted;             /* how many encrypted forms have had their turn */
    struct removal total;
    bool begun;
    bool had_own;  /* the copy of the agent's own key was there before the Drop */
    size_t before; /* otherwise, how many copies there were */
};
DOOR_CALL_STATE(removal_state, NULL)

static struct door_surface *removal_target(const struct door_call *c)
{
    return door_workspace(c->door, WORKSPACE_ARTIFACTS);
}

/* Reads the argument, and deletes the staged file. */
static bool removal_begin(struct door_call *c)
{
    struct removal_state *s = removal_state(c);
    const char *path;

    if (s->begun)
        return true;
    if (!door_artifact_parse(c, &s->given, "artifact", json_object_get(c->arguments, "artifact")))
        return false;
    s->begun = true;
    s->artifact = s->given;
    s->total.removed = door_is_staged(c, &s->given);
    if (!s->total.removed)
        return true;
    path = door_staged_path(c->door, &s->given, &c->arena);
    mk_files_remove(c->door->loop, path, 0);
    return !door_is_staged(c, &s->given) || door_fail(c, "refused", "cannot delete %s", path);
}

/* Adds r to the total. False: another form has its turn in the next step. */
static bool removal_was_last(struct door_call *c, struct removal r)
{
    struct removal_state *s = removal_state(c);
    const struct mk_ids forms = door_staged_encrypted(c, &s->given);

    s->total.removed |= r.removed;
    s->total.others_remain |= r.others_remain;
    if (s->encrypted >= forms.n)
        return true;
    s->artifact = forms.v[s->encrypted++];
    s->stage = REMOVAL_NEW;
    c->limit_ms = mk_max(c->limit_ms, c->elapsed_ms + c->timeout_ms);
    door_wake(c->door);
    return false;
}

static void removal_send(struct door_call *c, enum removal_stage stage)
{
    struct removal_state *s = removal_state(c);

    s->stage = stage;
    door_send(c, removal_target(c)->component, &workspace_command_type,
              &(struct workspace_command){stage == REMOVAL_DROPS ? workspace_command_Drop
                                                                 : workspace_command_EraseArtifact,
                                          .u.drop = {s->artifact}});
}

/* This copies the map, so it is only for a caller without a copy under its own key. */
static bool removal_count(struct door_call *c, size_t *ret)
{
    struct door_surface *map = removal_target(c);
    struct mk_id cursor = MK_ZERO_ID;
    struct workspace_copy copy;
    struct mk_bytes key, value;

    if (!door_need_current(c, map))
        return false;
    *ret = 0;
    while (mk_archive_each(door_present(map), &cursor, &key, &value))
        *ret += mk_decode(&copy, &workspace_copy_type, key, NULL, NULL) == 0 &&
                mk_id_eq(&copy.artifact, &removal_state(c)->artifact);
    return true;
}

static void removal_begin_drop(struct door_call *c)
{
    struct removal_state *s = removal_state(c);
    const struct workspace_copy own = {s->artifact, c->door->key.peer};
    struct mk_bytes value;
    const int rv = door_lookup(c, removal_target(c), &value,
                               mk_encode_in(&c->arena, &workspace_copy_type, &own), 0);

    s->had_own = rv == 0;
    if (s->had_own || (rv == MK_ENOTFOUND && removal_count(c, &s->before)))
        removal_send(c, REMOVAL_DROPS);
}

static bool removal_await_drop(struct door_call *c, struct removal *ret)
{
    const struct removal_state *s = removal_state(c);
    uint64_t version;
    size_t after;

    if (!door_workspace_shows(c, removal_target(c), &version))
        return false;
    *ret = (struct removal){true};
    if (s->had_own && c->raw) /* a program reads no note */
        return true;
    if (!removal_count(c, &after))
        return false;
    ret->removed = s->had_own || after < s->before;
    ret->others_remain = after > 0;
    return true;
}

/* One host's answer is believed once the certified stream has the record. */
static bool removal_await_erasure(struct door_call *c, struct workspace_artifact_erased *ret)
{
    struct door_surface *erasures = door_workspace(c->door, WORKSPACE_ERASURES);
    const struct mk_id *artifact = &removal_state(c)->artifact;
    struct workspace_erasure e;
    struct mk_fault fault;
    uint64_t at;

    if (!door_workspace_shows(c, erasures, &at))
        return false;
    if (!door_decode(&e, erasures, &workspace_surfaces[WORKSPACE_ERASURES], at, &c->arena) ||
        e.tag != workspace_erasure_Artifact || !mk_id_eq(&e.u.artifact.artifact, artifact))
        return door_fail(c, "unreachable", "a host's answer is not certified; try again");
    *ret = e.u.artifact;
    return door_artifact_forget(c->door, artifact, ret->gone, &fault) == 0 ||
           door_fail(c, "refused", "the hosts have erased it, but this directory has not: %s",
                     fault.text);
}

static bool removal_was_refused(const struct door_call *c, const char *rule)
{
    return c->status == MK_EREFUSED && mk_fault_is(&c->fault, rule);
}

/* --- detach ----------------------------------------------------------------------------------- */

#define REMOVAL_ADVICE "An admin can remove that with `coalition agent erase HOME --attachment ID`."

static void removal_end_drop(struct door_call *c, struct removal r)
{
    if (r.removed || json_is_true(json_object_get(c->arguments, "missing_ok"))) {
        c->result = json_pack("{s:s*}", "note",
                              r.others_remain ? "Another member has attached the same file, so it "
                                                "can still be fetched. " REMOVAL_ADVICE
                                              : NULL);
    } else if (r.others_remain) {
        door_fail(c, "refused",
                  "artifact: nothing was removed, since only another member has a copy");
        door_advise(c, REMOVAL_ADVICE);
    } else {
        door_fail(c, "not_found",
                  "artifact: nothing was removed, since the workspace does not have it");
        door_advise(c, "Check the id. It may have been removed already.");
    }
}

/* It undoes an upload, so whoever may attach may do it, as often as they like. */
static void removal_detach(struct door_call *c)
{
    struct removal_state *s = removal_state(c);
    struct removal r;

    if (s->stage == REMOVAL_DROPS) {
        if (removal_await_drop(c, &r) && removal_was_last(c, r))
            removal_end_drop(c, s->total);
    } else if (!door_offers(c->door, "attach")) {
        door_fail(c, "mandate", "mandate: it needs `attach` in mandate.toml, and a workspace");
    } else if (removal_begin(c)) {
        removal_begin_drop(c);
    }
}

const struct door_tool door_detach = {"detach", removal_detach};

/* --- artifact_erase --------------------------------------------------------------------------- */

/* The journal has the file's name under the given id, which the hosts may never have seen. */
static void removal_end_erasure(struct door_call *c)
{
    const struct removal_state *s = removal_state(c);
    struct mk_fault fault;

    if (!s->total.removed)
        c->result = json_pack("{s:i}", "erased", 0);
    else if (door_artifact_forget(c->door, &s->given, false, &fault) == 0)
        c->result = json_pack("{s:i,s:i}", "erased", 1, "denied", s->total.others_remain);
    else
        door_fail(c, "refused", "it is erased, but this directory still has its name: %s",
                  fault.text);
}

static void removal_erase(struct door_call *c)
{
    struct removal_state *s = removal_state(c);
    struct workspace_artifact_erased record = {0};

    if (!c->raw || removal_target(c) == NULL) {
        door_fail(c, "not_found", "the coalition has no attachments");
    } else if (s->stage == REMOVAL_NEW) {
        if (removal_begin(c) && door_need_current_part(c, removal_target(c), DOOR_HEAD))
            removal_send(c, REMOVAL_ERASES);
    } else if (removal_was_refused(c, "nothing")) {
        if (removal_was_last(c, (struct removal){0}))
            removal_end_erasure(c);
    } else if (removal_await_erasure(c, &record) &&
               removal_was_last(c, (struct removal){true, record.remaining > 0})) {
        removal_end_erasure(c);
    }
}

const struct door_tool door_artifact_erase = {"artifact_erase", removal_erase};
