/* contacts.c - see internal/contacts.h. */
#include <coalition/file.h>
#include <internal/contacts.h>
#include <mosaik/text.h>

#include <string.h>

/* Commands take so many hex digits as the beginning of a peer id. */
#define CONTACTS_PEER_PREFIX 8u

static bool contacts_only_of(struct mk_str text, const char *allowed)
{
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '\0' || strchr(allowed, text.p[i]) == NULL)
            return false;
    }
    return true;
}

int coa_host_name_check(struct mk_str name, struct mk_fault *reterr)
{
    if (name.n == 0 || name.n > COA_HOST_NAME_MAX || name.p[0] < 'a' || name.p[0] > 'z' ||
        !contacts_only_of(name, "abcdefghijklmnopqrstuvwxyz0123456789-_."))
        return mk_fault(reterr, MK_EMALFORMED,
                        "a host's name starts with a letter, and has at most %u of the characters "
                        "a-z, 0-9, '-', '_' and '.'",
                        COA_HOST_NAME_MAX);
    if (name.n >= CONTACTS_PEER_PREFIX && contacts_only_of(name, "0123456789abcdef"))
        return mk_fault(reterr, MK_EMALFORMED,
                        "a host's name must not look like a peer id; use a letter after f");
    return 0;
}

const char *coa_contact_text(const struct coa_contact *c, struct mk_arena *a)
{
    if (c->name.n == 0)
        return mk_arena_str(a, c->address).p;
    return mk_arena_printf(a, "%.*s=%.*s", (int)c->name.n, c->name.p, (int)c->address.n,
                           c->address.p);
}

const struct coa_contact *coa_contacts_find(struct coa_contacts list, const struct mk_peer *peer)
{
    for (size_t i = 0; i < list.n; i++) {
        if (mk_peer_eq(&list.v[i].peer, peer))
            return &list.v[i];
    }
    return NULL;
}

const struct coa_contact *coa_contacts_named(struct coa_contacts list, struct mk_str name)
{
    for (size_t i = 0; name.n > 0 && i < list.n; i++) {
        if (mk_str_eq(list.v[i].name, name))
            return &list.v[i];
    }
    return NULL;
}

int coa_contacts_check(struct coa_contacts list, size_t *ret_index, struct mk_fault *reterr)
{
    for (size_t i = 0; i < list.n; i++) {
        const struct coa_contact *c = &list.v[i];

        for (const struct coa_contact *other = list.v; c->name.n > 0 && other < c; other++) {
            const bool same_peer = mk_peer_eq(&other->peer, &c->peer);

            if (other->name.n == 0 || same_peer == mk_str_eq(other->name, c->name))
                continue;
            *ret_index = i;
            if (same_peer)
                return mk_fault(reterr, MK_EMALFORMED,
                                "one host is named both %.*s and %.*s; keep one name",
                                (int)other->name.n, other->name.p, (int)c->name.n, c->name.p);
            return mk_fault(reterr, MK_EMALFORMED, "two hosts are named %.*s; rename one",
                            (int)c->name.n, c->name.p);
        }
    }
    return 0;
}

struct coa_contacts coa_contacts_merge(struct coa_contacts first, struct coa_contacts then,
                                       struct mk_arena *a)
{
    struct coa_contact *v = mk_arena_take(a, (first.n + then.n + 1) * sizeof *v);
    struct coa_contacts merged = {v, 0};

    for (size_t i = 0; i < first.n + then.n; i++) {
        const struct coa_contact *c = i < first.n ? &first.v[i] : &then.v[i - first.n];
        const struct coa_contact *known = coa_contacts_find(merged, &c->peer);
        const size_t at = known != NULL ? (size_t)(known - v) : merged.n++;

        if (known == NULL)
            v[at] = (struct coa_contact){c->peer, mk_arena_str(a, c->address)};
        if (v[at].name.n == 0 && c->name.n > 0 && coa_contacts_named(merged, c->name) == NULL)
            v[at].name = mk_arena_str(a, c->name);
    }
    return merged;
}

static void contacts_append(struct mk_buf *all, struct coa_contacts more)
{
    if (more.n > 0)
        mk_buf_put(all, more.v, more.n * sizeof *more.v);
}

static void contacts_append_member(struct mk_buf *peers, struct mk_buf *committees,
                                   const struct coa_organism_file *own)
{
    if (own == NULL)
        return;
    contacts_append(peers, own->peers);
    contacts_append(committees, own->notes.committee);
}

static struct coa_contacts contacts_in(const struct mk_buf *b)
{
    return (struct coa_contacts){(const void *)b->p, b->n / sizeof(struct coa_contact)};
}

struct coa_contacts coa_file_contacts(const struct coa_coalition_file *f, struct mk_arena *a)
{
    struct mk_buf peers = {0}, committees = {0};
    struct coa_contacts merged;

    contacts_append(&peers, f->peers);
    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++)
        contacts_append(&committees, f->modules[kind].committee);
    contacts_append(&committees, f->issuer.committee);
    for (size_t i = 0; f->organisms != NULL && i < f->config.organisms.n; i++) {
        contacts_append(&committees, f->organisms[i].committee);
        contacts_append_member(&peers, &committees, f->organisms[i].organism);
    }
    for (size_t i = 0; f->lattices != NULL && i < f->config.lattices.n; i++) {
        for (unsigned k = 0; f->lattices[i].lattice != NULL && k < COA_LATTICE_ORGANISMS; k++)
            contacts_append_member(&peers, &committees, f->lattices[i].lattice->organisms[k]);
    }
    merged = coa_contacts_merge(contacts_in(&peers), contacts_in(&committees), a);
    mk_buf_done(&peers);
    mk_buf_done(&committees);
    return merged;
}
