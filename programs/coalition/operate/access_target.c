/* access_target.c - see access_target.h. */
#include "access_target.h"
#include "node_address.h"
#include "target.h"

#include "rotation/rosters.h"

#define ACCESS_OPEN_MS 10000u
#define ACCESS_ASK_MS 3000u
#define ACCESS_RETRY_MS 100u

static int access_find(struct coa_component *ret, struct coa_coalition_file *f, const char *name,
                       struct mk_fault *reterr)
{
    if (name == NULL && f->config.organisms.n == 1)
        name = f->config.organisms.v[0].role.p;
    return coa_file_component(ret, f, name, &f->arena, reterr);
}

bool access_target_is_listed(const char *path, const char *component)
{
    struct coa_coalition_file f = {0};
    struct coa_component c;
    struct mk_fault ignored;
    const bool is_listed = coa_file_open(&f, target_openable(path), disk_loader(), &ignored) == 0 &&
                           access_find(&c, &f, component, &ignored) == 0 &&
                           mk_acl_first_writers(c.reference.acl) != NULL;

    coa_coalition_file_done(&f);
    return is_listed;
}

int access_target_need_listed(const struct access_target *t, const char *path)
{
    if (t->view.is_listed)
        return 0;
    return complain(STATUS_CHECK,
                    "%s does not keep its writers in its log; %s `%s --component %s %s --key KEY "
                    "-o DIR`",
                    t->name, t->component.is_module ? "change them with" : "convert it with",
                    target_fill("coalition rotate @", path), t->name,
                    t->component.is_module ? "--admit PEER" : "--listed");
}

/* It stops at a majority, and asks those first the next time, so a dead host costs one timeout. */
int access_target_read(struct access_target *t, struct mk_fault *reterr)
{
    struct mk_id answers[MK_ROSTER_MAX];
    struct mk_arena arena = {0};
    struct mk_access_view view = {0};
    size_t same = 0, refusals = 0;
    int rv = mk_fault(reterr, MK_ETIMEDOUT, "its hosts give different answers");

    t->n_answering = 0;
    for (size_t i = 0; i < t->n_addresses && 2 * same <= t->n_addresses; i++) {
        const struct mk_str address = t->addresses[i];
        const int error =
            mk_node_ask_access(t->agent.net, &view, address, &t->component.reference.deployment,
                               ACCESS_ASK_MS, &arena, reterr);

        refusals += error == MK_EREFUSED;
        if (2 * refusals > t->n_addresses) {
            rv = error;
            break;
        }
        if (error != 0) {
            rv = error == MK_EREFUSED ? MK_ETIMEDOUT : error; /* one host may lie */
            continue;
        }
        t->addresses[i] = t->addresses[t->n_answering];
        t->addresses[t->n_answering] = address;
        answers[t->n_answering] = mk_hash(mk_encode_in(&arena, &mk_access_view_type, &view));
        same = 1;
        for (size_t k = 0; k < t->n_answering; k++)
            same += mk_id_eq(&answers[k], &answers[t->n_answering]);
        t->n_answering++;
    }
    if (2 * same <= t->n_addresses) {
        mk_arena_done(&arena);
        return rv;
    }
    mk_arena_done(&t->view_arena);
    t->view_arena = arena;
    t->view = view;
    return 0;
}

static bool access_node_runs(const char *path, const struct mk_id *stable_id)
{
    struct present p;
    bool runs = false;

    (void)present_read(&p, path, NULL); /* it lists whatever it can read */
    for (size_t i = 0; i < p.n; i++)
        runs |= !p.v[i].replica && mk_id_eq(&p.v[i].stable_id, stable_id);
    present_done(&p);
    return runs;
}

static int access_find_members(struct access_target *t, const char *path, uint32_t timeout_ms)
{
    struct rotation_roster roster = {&t->component.reference};
    struct mk_fault why = {{0}};
    int rv;

    t->is_own = target_kind_of(path) == TARGET_NODE &&
                access_node_runs(path, &t->component.reference.stable_id);
    if (t->is_own) {
        const int status = host_owner_open(&t->owner, path);

        t->addresses[t->n_addresses++] = t->owner.client.address;
        return status;
    }
    if (!t->component.reference.has_version0)
        return complain(STATUS_USAGE, "%s states no hosts for %s; give its handshake", path,
                        t->name);
    rv = rotation_ask_rosters(t->agent.loop, &roster, 1, t->known, timeout_ms, &t->agent.arena,
                              &why);
    for (size_t i = 0; i < roster.members.n; i++)
        t->addresses[t->n_addresses++] = roster.members.v[i].address;
    return complain_of(rv, &why);
}

int access_target_open(struct access_target *ret, const char *path, const char *component,
                       const char *key, uint32_t timeout_ms)
{
    const uint64_t deadline = deadline_in(timeout_ms != 0 ? timeout_ms : ACCESS_OPEN_MS);
    struct mk_fault why = {{0}};
    int rv, status;

    *ret = (struct access_target){0};
    status = agent_open(&ret->agent, path, NULL);
    if (status == 0 && target_kind_of(path) != TARGET_NODE)
        status = node_ask_with_key(ret->agent.net, key);
    if (status != 0)
        return status;
    if (access_find(&ret->component, &ret->agent.file, component, &why) != 0)
        return complain_from(STATUS_USAGE, &why, "%s", why.text);
    ret->name = ret->component.reference.label.p;
    ret->known = coa_file_contacts(&ret->agent.file, &ret->agent.arena);
    status = access_find_members(ret, path, left_until(deadline));
    if (status != 0)
        return status;
    while ((rv = access_target_read(ret, &why)) != 0 && rv != MK_EREFUSED &&
           left_until(deadline) > ACCESS_RETRY_MS)
        agent_pause(&ret->agent, ACCESS_RETRY_MS);
    if (rv == MK_EREFUSED)
        return complain_from(STATUS_CHECK, &why,
                             "%s: %s; give your node's directory, or the operator's key with --key",
                             ret->name, why.text);
    if (rv == 0 || (rv == MK_EUNREACHABLE && ret->is_own))
        return host_owner_complain(&ret->owner, rv, &why);
    return complain_from(rv == MK_ERETIRED ? STATUS_CHECK : STATUS_TIMEOUT, &why,
                         "%s: %s; see `%s`", ret->name, why.text,
                         target_fill("coalition status @", path));
}

void access_target_close(struct access_target *t)
{
    if (t->is_own)
        host_owner_close(&t->owner);
    agent_close(&t->agent);
    mk_arena_done(&t->view_arena);
}
