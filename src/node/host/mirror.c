/* mirror.c - a component that this node serves to readers without being in its committee: a read
 * replica (group/transport/replica.h) on a bond of its own.
 *
 * The bond finds the committee, remembers the chain of epochs durably, and moves on to another
 * deployment; the replica is then opened again there. Readers are judged by the component's ACL as
 * members judge them: where it holds GateReaders by their tickets and cards, and by their quotes
 * where it has a floor of attestation; again when what is known of them changes.
 *
 * It does not follow a committee's certificate of a successor: that has another ACL, which only its
 * file gives. */
#include "node/node.h"

#include "state/carry.h"

#include <internal/carry.h>
#include <mosaik/standing.h>

static void mirror_end(struct mk_bond_part *p, int status, const struct mk_fault *fault)
{
    struct mk_mirror *m = mk_container_of(p, struct mk_mirror, part);

    mk_replica_close(m->replica);
    m->replica = NULL;
    if (status != MK_ECANCELED)
        mk_mirror_log(m, fault != NULL ? fault->text : mk_strerror(status));
}

const char *mk_mirror_why(const struct mk_mirror *m)
{
    return m->ended.text[0] != '\0' || m->replica == NULL ? m->ended.text
                                                          : mk_replica_why(m->replica);
}

static void mirror_note_end(struct mk_mirror *m, const char *why)
{
    if (m->ended.text[0] != '\0' || why[0] == '\0')
        return;
    mk_fault(&m->ended, 0, "%s", why);
    mk_mirror_log(m, why);
}

/* The members have dropped the deployment, so its marker will never come. */
static void mirror_outdated(struct mk_bond_part *p, const struct mk_id *successor)
{
    struct mk_mirror *m = mk_container_of(p, struct mk_mirror, part);
    struct mk_fault why;

    mk_fault(&why, 0, "retired; " MK_CARRY_ADVICE, MK_HEX(successor));
    mirror_note_end(m, why.text);
    mk_replica_close(m->replica);
    m->replica = NULL;
}

static void mirror_changed(void *arg)
{
    struct mk_mirror *m = arg;
    const struct mk_surfaces *surfaces = mk_replica_surfaces(m->replica);

    if (surfaces->n > 0 && surfaces->v[0].retired)
        mirror_note_end(m, mk_replica_why(m->replica));
    if (m->host == NULL)
        return;
    mk_signal_raise(&m->host->signal, NULL);
    mk_driver_notify(m->host);
}

/* Has the operator's Deployment moved a replica that admits only some readers? */
static bool mirror_has_left_its_acl(const struct mk_mirror *m)
{
    return mk_acl_gates_readers(&m->acl) &&
           !mk_id_eq(&m->bond->component.deployment, &m->bond->reference.deployment);
}

static void mirror_rebind(struct mk_bond_part *p)
{
    struct mk_mirror *m = mk_container_of(p, struct mk_mirror, part);
    struct mk_network *net = m->of->network;
    struct mk_replica_options o = {.component = &m->bond->component,
                                   .specs = m->machine->ops->surfaces,
                                   .n_specs = m->machine->ops->n_surfaces,
                                   .memory = m->bond->memory,
                                   .acl = &m->acl,
                                   .own_issuer = m->own_issuer,
                                   .issuers = m->issuers,
                                   .witness = net->witness,
                                   .standing = mk_network_standing(net),
                                   .report = &m->bond->report,
                                   .changed = mirror_changed,
                                   .changed_arg = m};
    int rv;

    mk_replica_close(m->replica);
    m->replica = NULL;
    m->ended.text[0] = '\0';
    m->tracing = mirror_has_left_its_acl(m) && !mk_bond_trace(m->bond);
    if (m->tracing)
        return;
    /* A state is kept in order to change the ACL, so the file's would admit the wrong readers. */
    if (mirror_has_left_its_acl(m) && mk_bond_continues(m->bond, &m->bond->reference.deployment)) {
        mirror_outdated(p, &m->bond->component.deployment);
        return;
    }
    rv = mk_replica_open(m->of->env, net->net, &m->replica, &o);
    if (rv == 0)
        return;
    m->replica = NULL;
    mk_mirror_log(m, rv == MK_EEXISTS ? "this node runs or serves that deployment already"
                                      : mk_strerror(rv));
}

static void mirror_traced(struct mk_bond_part *p)
{
    if (mk_container_of(p, struct mk_mirror, part)->tracing)
        mirror_rebind(p);
}

static void mirror_describe(struct mk_mirror *m, const struct mk_component_options *o,
                            struct mk_reference *ret)
{
    m->label = mk_arena_str(&m->arena, o->label);
    m->stable_id = o->stable_id;
    mk_datum_copy(&m->acl, &mk_acl_composition_type, o->acl, &m->arena);
    m->own_issuer = o->own_issuer;
    m->issuers = o->issuers != NULL ? o->issuers : mk_issuer_book_issuers(m->of->network->issuers);
    *ret = (struct mk_reference){.label = o->label,
                                 .stable_id = o->stable_id,
                                 .has_version0 = true,
                                 .deployment = o->deployment,
                                 .deployed_content = o->content_hash,
                                 .roster = *o->roster,
                                 .addresses = o->addresses,
                                 .n_addresses = o->n_addresses,
                                 .acl = o->acl,
                                 .trust = o->trust};
    if (o->founding != NULL)
        ret->operator_ = o->founding->default_operator;
}

static int mirror_drive(struct mk_mirror *m, const struct mk_component_options *o,
                        struct mk_fault *reterr)
{
    int rv;

    mk_slewed_start(&m->clock, m->of->env);
    m->host = mk_host_new(m->of, o);
    m->host->mirror = m;
    rv = mk_driver_start(m->host, o, reterr);
    if (rv != 0)
        mk_mirror_close(m);
    return rv;
}

int mk_mirror_open(struct mk_node *n, const struct mk_component_options *o, struct mk_fault *reterr)
{
    struct mk_mirror *m = mk_alloc(sizeof *m);
    struct mk_reference ref;
    int rv;

    m->of = n;
    m->machine = o->machine;
    mirror_describe(m, o, &ref);
    rv = mk_bond_open(n->network, &m->bond, &ref, reterr);
    if (rv != 0) {
        mk_arena_done(&m->arena);
        mk_free(m); /* the machine is still the caller's */
        return rv;
    }
    m->part = (struct mk_bond_part){.rebind = mirror_rebind,
                                    .end = mirror_end,
                                    .outdated = mirror_outdated,
                                    .traced = mirror_traced,
                                    .is_copy = true};
    mk_list_add_tail(&m->bond->parts, &m->part.node);
    mk_list_add_tail(&n->mirrors, &m->node);
    if (m->bond->bound)
        mirror_rebind(&m->part);
    /* A program that names no type may pass a member's options for a replica too. */
    return o->driver != NULL && o->type != NULL ? mirror_drive(m, o, reterr) : 0;
}

void mk_mirror_close(struct mk_mirror *m)
{
    if (m->host != NULL)
        mk_host_stop(m->host);
    mk_replica_close(m->replica);
    mk_list_del(&m->part.node);
    mk_bond_close(m->bond);
    if (m->host != NULL)
        mk_host_free(m->host);
    mk_list_del(&m->node);
    m->machine->ops->free(m->machine);
    mk_arena_done(&m->arena);
    mk_free(m);
}

void mk_mirror_log(const struct mk_mirror *m, const char *text)
{
    mk_node_log(m->of, NULL, "replica", /* warning= */ true, "%.*s: %s", (int)m->label.n,
                m->label.p, text);
}
