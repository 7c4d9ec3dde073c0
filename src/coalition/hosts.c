/* hosts.c - a society's later hosts, from the roster.json that lib/membership verifies and writes.
 *
 * It has a roster of the workspace and no signatures, and is trusted like the files beside it. It
 * can only add to what a reader demands: certificates are still verified from the first roster. */
#include <coalition/service.h>
#include <internal/bond_hosts.h>
#include <mosaik/text.h>

#include <string.h>

#define COA_STORED_HOSTS_TABLE(F, S) \
    F(S, mk_roster, roster)          \
    F(S, mk_trust, trust)
MK_STRUCT_DECLARE(coa_stored_hosts, COA_STORED_HOSTS_TABLE)
MK_STRUCT_DEFINE(coa_stored_hosts, "StoredHosts", COA_STORED_HOSTS_TABLE)

static struct mk_id hosts_deployment(const struct coa_organism_file *f)
{
    struct coa_organism_ids ids;

    coa_organism_file_ids(f, &ids);
    return ids.organism_id;
}

/* The committees take majority trust one by one, and until then the founder rightly signs alone. */
struct mk_peers coa_later_hosts(const struct coa_organism_file *f,
                                const struct mk_roster *workspace)
{
    const bool shared = workspace->epoch > 1 && f->notes.committee.n == 1 &&
                        (f->notes.trust.rule != MK_TRUST_ALL ||
                         !mk_roster_has(workspace, &f->notes.committee.v[0].peer));

    return shared ? workspace->peers : (struct mk_peers){0};
}

static const char *hosts_beside(struct mk_arena *a, const char *path, const char *name)
{
    const char *slash = strrchr(path, '/');

    return mk_arena_printf(a, "%.*s%s", slash != NULL ? (int)(slash + 1 - path) : 0, path, name);
}

/* Every organism of a society began with the founder alone, and recognises the society's issuer. */
static bool hosts_may_apply(const struct coa_organism_file *f)
{
    for (size_t i = 0; f != NULL && f->notes.committee.n == 1 && i < f->config.acl.clauses.n; i++) {
        if (f->config.acl.clauses.v[i].tag == mk_acl_clause_RecogniseIssuer)
            return true;
    }
    return false;
}

/* The organism of f that has this deployment, or NULL. */
static const struct coa_organism_file *hosts_find(const struct coa_coalition_file *f,
                                                  const struct mk_id *deployment)
{
    for (size_t i = 0; i < f->config.organisms.n && f->organisms != NULL; i++) {
        const struct coa_organism_file *own = f->organisms[i].organism;
        const struct mk_id id = hosts_may_apply(own) ? hosts_deployment(own) : MK_ZERO_ID;

        if (hosts_may_apply(own) && mk_id_eq(&id, deployment))
            return own;
    }
    return NULL;
}

static void hosts_warn(struct coa_coalition_file *io, const struct mk_fault *why)
{
    struct mk_str *v = mk_arena_take(&io->arena, (io->warnings.n + 1) * sizeof *v);
    bool *is_unpinned = mk_arena_take(&io->arena, (io->warnings.n + 1) * sizeof *is_unpinned);

    for (size_t i = 0; i < io->warnings.n; i++) {
        v[i] = io->warnings.v[i];
        is_unpinned[i] = coa_warning_is_unpinned(&io->warnings, i);
    }
    v[io->warnings.n] = mk_str_of(mk_arena_printf(
        &io->arena,
        "%s; warning: former hosts may be trusted; delete the file, and run `coalition society "
        "members` on its directory",
        why->text));
    io->warnings = (struct coa_warnings){v, io->warnings.n + 1, is_unpinned};
}

/* The roster is lent from io. */
static bool hosts_read(struct coa_coalition_file *io, struct mk_roster *ret, const char *path,
                       struct coa_loader *loader)
{
    struct coa_stored_hosts stored;
    struct mk_buf text = {0};
    struct mk_fault why;
    int rv = loader->load(loader, path, &text, &why);
    const struct mk_str kept = mk_arena_keep(&io->arena, &text);

    if (rv != 0)
        return false;
    rv = coa_read_json(&stored, &coa_stored_hosts_type, path, kept, &io->arena, &why);
    if (rv != 0)
        hosts_warn(io, &why);
    else
        *ret = stored.roster;
    return rv == 0;
}

static void hosts_apply(struct coa_coalition_file *io, const struct coa_coalition_file *society,
                        const struct mk_roster *workspace)
{
    struct coa_notes *notes =
        mk_arena_copy(&io->arena, io->organisms, io->config.organisms.n * sizeof *notes);

    for (size_t i = 0; i < io->config.organisms.n; i++) {
        const struct coa_organism_file *own = notes[i].organism;
        const struct mk_id id = own != NULL ? hosts_deployment(own) : MK_ZERO_ID;

        if (own != NULL && hosts_find(society, &id) != NULL)
            notes[i].hosts = coa_later_hosts(own, workspace);
    }
    io->organisms = notes;
}

/* An organism's file names only the founder, who may be gone. */
static void hosts_take_peers(struct coa_coalition_file *io, const struct coa_contacts *peers)
{
    struct coa_contact *v = mk_arena_take(&io->arena, (peers->n + 1) * sizeof *v);

    for (size_t i = 0; i < peers->n; i++)
        v[i] =
            (struct coa_contact){peers->v[i].peer, mk_arena_str(&io->arena, peers->v[i].address)};
    io->peers = (struct coa_contacts){v, peers->n};
}

static void hosts_apply_alone(struct coa_coalition_file *io, const char *path,
                              struct coa_loader *loader, const struct mk_roster *workspace)
{
    const char *name = hosts_beside(&io->arena, path, "coalition.toml");
    struct coa_coalition_file society = {0};
    struct mk_buf text = {0};
    struct mk_fault ignored;

    if (loader->load(loader, name, &text, &ignored) == 0 &&
        coa_coalition_file_parse(&society, name, mk_buf_bytes(&text), loader, &ignored) == 0 &&
        hosts_find(&society, &workspace->deployment) != NULL)
        hosts_apply(io, &society, workspace);
    if (io->organisms[0].hosts.n > 0)
        hosts_take_peers(io, &society.peers);
    coa_coalition_file_done(&society);
    mk_buf_done(&text);
}

static bool hosts_has_workspace(const struct coa_coalition_file *f)
{
    for (size_t i = 0; i < f->config.organisms.n; i++) {
        if (mk_str_is(f->config.organisms.v[i].role, "workspace"))
            return hosts_may_apply(f->organisms[i].organism);
    }
    return false;
}

void coa_hosts_load(struct coa_coalition_file *io, const char *path, struct coa_loader *loader)
{
    struct mk_roster workspace;

    if (io->organisms == NULL ||
        !(io->alone != NULL ? hosts_may_apply(io->alone) : hosts_has_workspace(io)) ||
        !hosts_read(io, &workspace, hosts_beside(&io->arena, path, COA_HOSTS_FILE), loader))
        return;
    if (io->alone != NULL)
        hosts_apply_alone(io, path, loader, &workspace);
    else if (hosts_find(io, &workspace.deployment) != NULL)
        hosts_apply(io, io, &workspace);
}
