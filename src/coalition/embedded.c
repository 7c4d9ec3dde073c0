/* embedded.c - see coalition/embedded.h and internal/embedded.h. */
#include <coalition/embedded.h>

#include <internal/choices.h>
#include <internal/cleanup.h>
#include <internal/embedded.h>
#include <internal/hosted.h>
#include <mosaik/roster.h>

int coa_node_add_chosen(struct mk_node *n, const struct mk_component_options *o,
                        const struct coa_chooser *c, const char *listen, bool journal,
                        struct mk_fault *reterr)
{
    if (o->found && !mk_hosted_has_log(n, &o->deployment))
        MK_TRY(coa_choices_check_new(c, o->label, listen, reterr));
    return journal ? mk_node_add_with_journal(n, o, reterr) : mk_node_add(n, o, reterr);
}

int coa_node_add_organism(struct mk_node *n, const struct coa_organism_file *f,
                          const struct coa_member_options *o, struct mk_fault *reterr)
{
    const struct coa_contacts hosts = f->notes.committee;
    const struct coa_chooser chooser = coa_chooser_of_organism(f);
    struct mk_founding founding = {.default_operator = f->notes.operator};
    struct coa_organism_ids ids;
    struct mk_str *addresses;
    MK_AUTO_ARENA(arena);

    if (o->listen == NULL)
        return mk_fault(reterr, MK_EINVALID, "`listen` is NULL; give the node's address");
    coa_organism_file_ids(f, &ids);
    if (!coa_organism_first_roster(f, &ids.organism_id, &founding.roster, &arena))
        return mk_fault(reterr, MK_EINVALID, "%.*s: the file states no committee; add `committee`",
                        (int)f->config.name.n, f->config.name.p);
    founding.deployment = ids.organism_id;
    addresses = mk_arena_take(&arena, hosts.n * sizeof *addresses);
    for (size_t i = 0; i < hosts.n; i++)
        addresses[i] = hosts.v[i].address;
    return coa_node_add_chosen(n,
                               &(struct mk_component_options){.label = f->config.name,
                                                              .stable_id = ids.stable_id,
                                                              .content_hash = ids.content_hash,
                                                              .deployment = ids.organism_id,
                                                              .roster = &founding.roster,
                                                              .addresses = addresses,
                                                              .n_addresses = hosts.n,
                                                              .founding = &founding,
                                                              .acl = &f->config.acl,
                                                              .machine = o->machine,
                                                              .driver = o->driver,
                                                              .found = o->found,
                                                              .join = o->join,
                                                              .trust = f->notes.trust},
                               &chooser, o->listen, !o->no_journal, reterr);
}
