/* up_lay_out.c - a new directory of `coalition up`, whole before anything runs:
 *
 *   DIR/coalition.id         the fingerprint this directory belongs to; last of all
 *   DIR/operator.key         operator of the coalition and of every component, except for
 *   DIR/<organism>.operator.key  an organism that another observes, or whose key lay in seats/
 *   DIR/local.toml           the file an integrator on this machine binds through
 *   DIR/<organism>.toml      organism files that it names
 *   DIR/<component>-<n>/     a member: node.toml, node.key, its state, its log
 *   DIR/releases/            for the folders of `coalition rotate`
 *   DIR/tdx-emulator         with --tdx-emulator: where it is
 *   DIR/<component>.deployment   the signed Deployment that nodes spread */
#include "host/emit.h"
#include "up.h"

#include <internal/choices.h>
#include <mosaik/deployment.h>

int up_put_file(const char *path, struct mk_buf *taken)
{
    int status = save_file(path, mk_buf_bytes(taken), 0600);

    mk_buf_done(taken);
    return status;
}

static const char *layout_hex_of(struct up *u, const struct mk_key *key)
{
    return mk_peer_hex(&key->peer, mk_arena_take(&u->arena, MK_ID_HEX));
}

static struct emit_component layout_anchors_of(struct up *u, const struct part *p)
{
    return (struct emit_component){.operator_ = layout_hex_of(u, &p->operator_),
                                   .committee = p->list,
                                   .n_committee = p->n,
                                   .trust = p->trust};
}

static int layout_write_deployment(struct up *u, const struct part *p)
{
    struct mk_deployment d = {
        .stable_id = p->ids.stable_id,
        .deployment = p->ids.organism_id,
        .content_hash = p->ids.content_hash,
        .version = 1,
        .addresses = {p->list, p->n},
    };
    struct mk_buf b = {0};

    d.roster =
        (struct mk_roster){.deployment = d.deployment, .epoch = 1, .peers = {p->peers, p->n}};
    mk_deployment_state_trust(&d, &p->trust, &u->arena);
    mk_deployment_sign(&d, &p->operator_);
    mk_encode(&b, &mk_deployment_type, &d);
    return up_put_file(up_below(u, p->record), &b);
}

static int layout_write_organism(struct up *u, const struct part *p)
{
    struct emit_component anchors = layout_anchors_of(u, p);
    struct mk_buf b = {0};

    emit_organism(&b, p->organism, &anchors);
    return up_put_file(up_below(u, p->file_name), &b);
}

/** The file an integrator binds through; read back and compared by its fingerprint. */
static int layout_write_local(struct up *u)
{
    const struct coa_coalition_config *c = &u->file.config;
    struct emit_component *organisms =
        mk_arena_take(&u->arena, (c->organisms.n + 1) * sizeof *organisms);
    struct emit_coalition e = {.config = c,
                               .source = &u->file,
                               .operator_ = layout_hex_of(u, &u->operator_),
                               .organisms = organisms};
    struct coa_coalition_file back;
    struct mk_id id;
    struct mk_buf b = {0};
    int rv;

    for (size_t i = 0; i < c->organisms.n; i++) {
        const struct part *p = up_part_of(u, &c->organisms.v[i].stable_id);

        organisms[i].operator_ = e.operator_;
        if (p != NULL) {
            organisms[i] = layout_anchors_of(u, p);
            organisms[i].config = p->file_name;
            organisms[i].config_optional =
                u->file.organisms != NULL && u->file.organisms[i].config_optional;
        }
    }
    e.peers = u->parts[0].list;
    e.n_peers = u->parts[0].n;
    for (const struct part *p = u->parts; p < u->parts + u->n_parts && p->organism == NULL; p++)
        e.modules[p->kind] = layout_anchors_of(u, p);
    e.issuer = layout_anchors_of(u, &u->parts[0]);
    e.issuer.operator_ = e.operator_;
    e.issuer.trust =
        (struct mk_trust){u->file.issuer.trust.rule, u->file.issuer.trust.rule != MK_TRUST_ALL};
    if (e.issuer.trust.rule != MK_TRUST_ALL && e.issuer.n_committee < MK_TRUST_MEMBERS_MIN)
        return complain(
            STATUS_USAGE,
            "%s: the issuer's trust needs %u signers, and they are the %u members of %s",
            u->in.file, MK_TRUST_MEMBERS_MIN, u->parts[0].n, u->parts[0].name);
    rv = up_write_lattices(u, &e);
    if (rv != 0)
        return rv;
    emit_coalition(&b, &e);
    rv = up_put_file(up_below(u, "local.toml"), &b);
    if (rv == 0)
        rv = load_coalition(&back, up_below(u, "local.toml"));
    if (rv != 0)
        return rv;
    id = coa_coalition_id(&back.config);
    if (!mk_id_eq(&id, &u->ids.coalition_id))
        rv = complain(STATUS_CHECK, "%s: it does not give the same fingerprint as %s",
                      up_below(u, "local.toml"), u->in.file);
    coa_coalition_file_done(&back);
    return rv;
}

int up_lay_out(struct up *u)
{
    struct mk_buf b = {0};
    int rv = up_plan_nodes(u);

    for (unsigned i = 0; i < u->n_parts; i++)
        u->parts[i].trust = coa_choices_new_trust(u->parts[i].notes, u->parts[i].n);
    if (rv == 0)
        rv = up_save_operators(u);
    if (rv == 0)
        rv = up_write_nodes(u);
    if (rv == 0)
        rv = up_make_dir(up_below(u, "releases"));
    up_forget_plan(u);
    for (unsigned i = 0; rv == 0 && i < u->n_parts; i++) {
        if (!u->parts[i].service->succeeds_itself)
            rv = layout_write_deployment(u, &u->parts[i]);
        if (rv == 0 && u->parts[i].organism != NULL)
            rv = layout_write_organism(u, &u->parts[i]);
    }
    if (rv == 0)
        rv = layout_write_local(u);
    mk_buf_printf(&b, "%s\n", MK_HEX(&u->ids.coalition_id));
    if (rv == 0)
        rv = up_put_file(up_below(u, "coalition.id"), &b); /* last: the directory is whole */
    mk_buf_done(&b);
    return rv;
}
