/* rotations.c - an operator writes the new file, and repeats `coalition rotate` (pairs.h). */
#include "pairs.h"

#include "rotation/rosters.h"
#include "rotation/rotation.h"

#include <coalition/changes.h>
#include <internal/toml.h>

#include <string.h>

#define ROTATIONS_TIMEOUT_MS 20000u
#define ROTATIONS_GRACE_MS 3000u

struct rotating {
    struct planned *change;
    enum committee which;
    struct rotation_options o;
    bool is_finished;
};

/* --- the new file ----------------------------------------------------------------------------- */

static void rotations_set(const struct rotating *r, struct mk_buf *text, const char *key,
                          const char *value)
{
    MUST(coa_text_set(text, TEXT("%s%s", r->which == ATLAS ? "atlas." : "", key), value,
                      &scene.fault));
}

static const char *rotations_writers(const struct planned *c, const struct mk_peer_list *old)
{
    const char *list = c->edit == ADMIT ? TEXT("\"%s\", ", MK_HEX(&c->key.peer)) : "";

    for (size_t i = 0; i < old->n; i++) {
        if (!mk_peer_eq(&old->v[i], &c->key.peer))
            list = TEXT("%s\"%s\", ", list, MK_HEX(&old->v[i]));
    }
    return TEXT("[%s]", list);
}

/* Each change of the setting has a bit of its own, so that neither can hide the other's loss. */
static void rotations_edit(const struct rotating *r, struct rotation_texts *files,
                           struct mk_buf *text, const struct coa_organism_file *old)
{
    struct planned *c = r->change;

    if (c->edit == ADD_ORGANISM) {
        const struct rotation_text added = files_added(c);

        rotation_texts_put(files, added, &scene.arena);
        MUST(coa_text_add_row(text, mk_str_of(files_row(added)), &scene.fault));
        return;
    }
    if (c->edit == CHANGE_SETTING)
        rotations_set(r, text, "content.setting",
                      TEXT("%u", old->config.content.p[old->config.content.n - 1] | BIT(c->index)));
    else
        rotations_set(r, text, "acl.0.peers",
                      rotations_writers(c, &old->config.acl.clauses.v[0].u.peer_list.peers));
    files_describe(text);
}

static void rotations_choose_signer(const struct rotating *r, const struct mk_peer *operator_)
{
    const struct mk_key *other = &scene.changes[1 - r->change->index].key;

    r->change->signer = mk_peer_eq(operator_, &other->peer) ? other : &scene.operators[r->which];
}

static bool rotations_draft(const struct rotating *r)
{
    struct mk_env *e = r->o.loop;
    const struct outlook outlook = hosts_look(e);
    struct rotation_texts files = outlook.files[r->which];
    const struct coa_coalition_file *old =
        files_open(e, files_save(e, TEXT("%s/old", r->o.folder), files));
    const struct mk_reference of = files_reference(old, committee_names[r->which]);
    struct rotation_roster now = {&of};
    struct mk_buf text = {0};

    MUST(rotation_ask_rosters(e, &now, 1, outlook.hosts, REQUEST_MS, &scene.arena, &scene.fault));
    for (size_t i = 0; i < now.members.n; i++)
        now.confirmed &= now.members.v[i].address.n > 0;
    if (!now.confirmed || now.retired || !now.operator_.some)
        return false;
    rotations_choose_signer(r, &now.operator_.v);
    mk_buf_put(&text, files.v[0].text.p, files.v[0].text.n);
    if (!mk_peer_eq(&now.operator_.v, &of.operator_.v)) {
        rotations_set(r, &text, "operator", TEXT("\"%s\"", MK_HEX(&now.operator_.v)));
        files_write(e, r->o.before, mk_buf_str(&text));
    }
    rotations_set(r, &text, "committee", rotation_committee_text(now.members, &scene.arena));
    if (now.trust == MK_TRUST_TWO_THIRDS)
        rotations_set(r, &text, "quorum", "\"two-thirds\"");
    rotations_edit(r, &files, &text, old->alone);
    files_save(e, TEXT("%s/new", r->o.folder), files);
    files_write(e, r->o.after, mk_buf_str(&text));
    return true;
}

/* --- the command ------------------------------------------------------------------------------ */

static void rotations_report(void *arg, const char *event, enum rotation_step step,
                             const char *text)
{
    struct rotating *r = arg;

    r->is_finished |= strcmp(event, "finished") == 0;
    if (strcmp(event, "detached") == 0)
        MUST(mk_id_unhex(&r->change->detached, mk_str_of(text)));
    if (strcmp(event, "skipped") != 0)
        pairs_say(PROPOSER + r->change->index, "rotate %s %s: %s", rotation_step_name(step), event,
                  text);
}

static int rotations_await_consent(const struct rotation_options *o, struct mk_fault *reterr)
{
    return rotation_await_consent(o, o->timeout_ms, reterr);
}

/* key NULL: a fresh one. */
static int rotations_call(struct rotating *r, const struct mk_key *key,
                          int (*call)(const struct rotation_options *o, struct mk_fault *reterr))
{
    struct mk_fault why = {{0}};
    int rv;

    r->o.keys = (struct rotation_keys){r->change->signer, 1};
    r->o.network = hosts_connect(r->o.loop, key);
    MUST(mk_network_hint(r->o.network, hosts_client(NULL, HOME).address, &scene.fault));
    rv = call(&r->o, &why);
    mk_network_close(r->o.network);
    if (rv < 0) {
        r->change->waits = why;
        pairs_say(PROPOSER + r->change->index, "rotate fails (%s): %s", mk_strerror(rv), why.text);
    }
    return rv;
}

/* These end the command with "the same command goes on from here". */
static bool rotations_may_resume(int rv)
{
    return rv == MK_ETIMEDOUT || rv == MK_EUNREACHABLE || rv == MK_ENOMAJORITY ||
           rv == MK_ENOTLEADER || rv == MK_ECANCELED;
}

static int rotations_run(struct rotating *r)
{
    while (mk_id_is_zero(&r->change->detached)) {
        int rv;

        while (!mk_files_has(r->o.loop, TEXT("%s/" ROTATION_PROPOSAL, r->o.folder)) &&
               !rotations_draft(r))
            mk_loop_pause(r->o.loop, 1000);
        rv = rotations_call(r, r->change->signer, rotation_run);
        if (rv == 0 && !mk_id_is_zero(&r->change->detached))
            break;
        if (rv == 0 && (r->is_finished || r->change->kind == WITHDRAW))
            return 0;
        if (rv == ROTATION_PROPOSED)
            rv = rotations_call(r, NULL, rotations_await_consent);
        if (rv != 0 && !rotations_may_resume(rv))
            return rv;
        mk_loop_pause(r->o.loop, (uint32_t)world_workload(scene.w, 3000));
    }
    return proposals_await_end(r->o.loop, r->change, &r->change->detached) ? 0 : MK_EREFUSED;
}

static int rotations_withdraw(struct rotating *r)
{
    int rv;

    r->change->is_withdrawing = true;
    while (rotations_may_resume(rv = rotations_call(r, r->change->signer, rotation_withdraw)))
        mk_loop_pause(r->o.loop, 1000);
    return rv;
}

bool rotations_attempt(struct mk_env *e, struct planned *c)
{
    struct rotating r = {c, c->edit == ADD_ORGANISM ? ATLAS : NOTES};
    const char *file = r.which == ATLAS ? "coalition.toml" : "organism.toml";
    const char *folder = TEXT("attempt%u", c->attempt);
    int rv = 0;

    r.o =
        (struct rotation_options){.loop = e,
                                  .before = TEXT("%s/old/%s", folder, file),
                                  .after = TEXT("%s/new/%s", folder, file),
                                  .folder = folder,
                                  .window_ms = &c->window_ms,
                                  .grace_ms = ROTATIONS_GRACE_MS,
                                  .timeout_ms = ROTATIONS_TIMEOUT_MS,
                                  .until = c->kind == WITHDRAW ? ROTATION_PUBLISH : ROTATION_RECORD,
                                  .report = rotations_report,
                                  .arg = &r,
                                  .propose = true,
                                  .detach = c->detaches,
                                  .is_draft = c->edit != CHANGE_SETTING,
                                  .lists_only = r.which == ATLAS,
                                  .accepts_loss = true};
    if (!c->is_withdrawing)
        rv = rotations_run(&r);
    if (rv == 0 && c->kind == WITHDRAW)
        rv = rotations_withdraw(&r);
    return rv == 0;
}
