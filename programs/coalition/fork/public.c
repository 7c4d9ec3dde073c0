/* public.c - writes the fork's coalition files and organism files (fork.h).
 *
 * The contents stay, since a state fits only the state machine that made it. Names, committees and
 * operators change. An ACL gains the new host and the new operator, and follows what was forked.
 *
 * An ACL may name the coalition's ticket root, which follows from the organisms' names. So the
 * organisms are drafted first, and get the new root before they are written. */
#include "fork/fork.h"
#include "host/emit.h"

#include <coalition/report.h>
#include <internal/calls.h>
#include <internal/choices.h>
#include <internal/libc.h>
#include <mosaik/text.h>

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#define PUBLIC_SUFFIX ".fork-"
#define PUBLIC_TAG_DIGITS 12
#define PUBLIC_SUFFIX_LEN (sizeof PUBLIC_SUFFIX - 1 + PUBLIC_TAG_DIGITS)

/* --- names ------------------------------------------------------------------------------------ */

/* The fork of a fork replaces the suffix, so names do not grow. */
static struct mk_str public_base_name(struct mk_str name)
{
    if (name.n > PUBLIC_SUFFIX_LEN &&
        memcmp(name.p + name.n - PUBLIC_SUFFIX_LEN, PUBLIC_SUFFIX, strlen(PUBLIC_SUFFIX)) == 0)
        name.n -= PUBLIC_SUFFIX_LEN;
    return name;
}

static struct mk_str public_rename(struct fork *f, struct mk_str old)
{
    struct mk_str name = public_base_name(old);

    while (name.n > MK_NAME_MAX - PUBLIC_SUFFIX_LEN || !mk_utf8_valid(name.p, name.n))
        name.n--;
    return mk_str_of(mk_arena_printf(&f->arena, "%.*s" PUBLIC_SUFFIX "%.*s", (int)name.n, name.p,
                                     PUBLIC_TAG_DIGITS, MK_HEX(&f->key.peer)));
}

/** A file name for a name, which `taken` does not have yet and then gains. */
static const char *public_stem(struct fork *f, json_t *taken, const char *name)
{
    char *plain =
        mk_arena_printf(&f->arena, "%.*s", (int)public_base_name(mk_str_of(name)).n, name);
    const char *stem = plain;

    for (char *c = plain; *c != '\0'; c++) {
        const bool kept = isalnum((unsigned char)*c) || (*c == '.' && c > plain);

        *c = (char)(kept ? tolower((unsigned char)*c) : '-');
    }
    for (unsigned n = 2; json_object_get(taken, stem) != NULL; n++)
        stem = mk_arena_printf(&f->arena, "%s-%u", plain, n);
    json_object_set_new(taken, stem, json_true());
    return stem;
}

static void public_name_files(struct fork *f)
{
    json_t *taken = json_pack("{s:b}", "ticket-issuer", true);

    FORK_EACH_CHOSEN(p, f)
    {
        struct fork_coalition *c = p->coalition;

        if (c != NULL && c->original == NULL) {
            c->original = public_stem(f, taken, "original");
            c->name = public_stem(f, taken, "coalition");
        }
    }
    FORK_EACH_CHOSEN(p, f)
    {
        p->stem = public_stem(f, taken, p->name);
    }
    json_decref(taken);
}

/* --- ACLs ------------------------------------------------------------------------------------- */

static int public_compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct mk_id));
}

static void public_admit(struct fork *f, struct mk_peer_list *io, const struct mk_peer *peer)
{
    struct mk_peer *v = mk_arena_take(&f->arena, (io->n + 1) * sizeof *v);

    for (size_t i = 0; i < io->n; i++) {
        if (mk_peer_eq(&io->v[i], peer))
            return;
        v[i] = io->v[i];
    }
    v[io->n] = *peer;
    mk_sort(v, io->n + 1, sizeof *v, public_compare_ids);
    *io = (struct mk_peer_list){v, io->n + 1};
}

static void public_follow_organism(const struct fork *f, struct mk_id *io_stable_id)
{
    const struct fork_part *p = fork_chosen(f, io_stable_id);

    if (p != NULL && !p->component.is_module)
        *io_stable_id = coa_organism_stable_id(&p->draft.config);
}

/* A coalition has no new root until it has been drafted. */
static void public_follow_root(const struct fork *f, struct mk_id *io_root)
{
    for (const struct fork_coalition *c = f->coalitions; c != NULL; c = c->next) {
        if (!mk_id_is_zero(&c->fork_ids.tickets_root) && mk_id_eq(io_root, &c->ids.tickets_root))
            *io_root = c->fork_ids.tickets_root;
    }
}

static void public_follow_roots(struct fork *f, struct mk_issuer_roots *io)
{
    struct mk_id *v = mk_arena_copy(&f->arena, io->v, io->n * sizeof *v);

    for (size_t i = 0; i < io->n; i++)
        public_follow_root(f, &v[i]);
    mk_sort(v, io->n, sizeof *v, public_compare_ids);
    io->v = v;
}

/* No clause is dropped, so whoever was refused by the original is refused by the fork. */
static struct mk_acl_composition public_acl(struct fork *f, const struct mk_acl_composition *old)
{
    struct mk_acl_clause *v = mk_arena_take(&f->arena, (old->clauses.n + 1) * sizeof *v);

    for (size_t i = 0; i < old->clauses.n; i++) {
        struct mk_acl_clause *c = &v[i];

        *c = old->clauses.v[i];
        if (c->tag == mk_acl_clause_PeerList) {
            public_admit(f, &c->u.peer_list.peers, &f->key.peer);
            public_admit(f, &c->u.peer_list.peers, &f->operator_);
        } else if (c->tag == mk_acl_clause_Listed) {
            public_admit(f, &c->u.listed.peers, &f->operator_);
        } else if (c->tag == mk_acl_clause_ReputationFloor) {
            public_follow_organism(f, &c->u.reputation_floor.organism);
        } else if (c->tag == mk_acl_clause_MarketSettlement) {
            public_follow_organism(f, &c->u.market_settlement.organism);
        } else if (c->tag == mk_acl_clause_RecogniseIssuer) {
            public_follow_root(f, &c->u.recognise_issuer.root);
        } else if (c->tag == mk_acl_clause_RecogniseAnyIssuer) {
            public_follow_roots(f, &c->u.recognise_any_issuer.roots);
        }
    }
    return (struct mk_acl_composition){{v, old->clauses.n}};
}

/** The issuers that an organism's file states, and that of its coalition if that goes on. A host
 * that joins may get only the organism's file. */
static struct coa_foreign_issuers public_issuers(struct fork *f, const struct fork_part *p)
{
    const struct coa_foreign_issuers *stated = &p->component.organism->foreign;
    const struct fork_coalition *c = p->coalition;
    struct coa_foreign_issuer *v = mk_arena_take(&f->arena, (stated->n + 1) * sizeof *v);
    size_t n = 0;

    for (; n < stated->n; n++)
        v[n] = stated->v[n];
    if (c != NULL && !c->forked && c->file.config.ticket_issuer != NULL)
        v[n++] = (struct coa_foreign_issuer){c->ids.tickets_root, c->file.issuer.operator,
                                             c->file.issuer.committee, c->file.issuer.trust};
    return (struct coa_foreign_issuers){v, n};
}

/* --- anchors ---------------------------------------------------------------------------------- */

/* A committee of one has no `trust`, so its operator's key alone can change it. The original's
 * operator must therefore not be the fork's. */
static struct emit_component public_own_anchors(struct fork *f, struct coa_foreign_issuers issuers)
{
    const struct mk_str contact = mk_str_of(f->contact);

    return (struct emit_component){mk_arena_printf(&f->arena, "%s", MK_HEX(&f->operator_)),
                                   mk_arena_copy(&f->arena, &contact, sizeof contact), 1,
                                   .issuers = issuers};
}

/** Of a member that is not forked. Its file is the copy that has this name. */
static struct emit_component public_kept_anchors(struct fork *f, const struct fork_coalition *c,
                                                 const struct coa_notes *n, const char *table,
                                                 size_t index)
{
    struct mk_str *committee = mk_arena_take(&f->arena, (n->committee.n + 1) * sizeof *committee);
    struct emit_component e = {NULL, committee, n->committee.n, NULL, n->trust, n->config_optional};

    for (size_t i = 0; i < n->committee.n; i++)
        committee[i] = n->committee.v[i].address;
    if (n->operator.some)
        e.operator_ = mk_arena_printf(&f->arena, "%s", MK_HEX(&n->operator.v));
    if (n->config.p != NULL)
        e.config = mk_arena_printf(&f->arena, "%s/%s-%zu.toml", c->original, table, index + 1);
    return e;
}

/* These texts would send a reader to the original's publisher. */
static struct coa_notes public_own_notes(struct coa_notes notes)
{
    notes.handshake = notes.failure_policy = (struct mk_str){0};
    notes.ticket_root.some = false;
    return notes;
}

/* --- organisms -------------------------------------------------------------------------------- */

static void public_draft_organism(struct fork *f, struct fork_part *p)
{
    struct coa_organism_file *d = &p->draft;

    *d = *p->component.organism;
    d->config.name = public_rename(f, d->config.name);
    d->notes = public_own_notes(d->notes);
    d->publish = (struct coa_publish){
        .notes = mk_str_of(mk_arena_printf(&f->arena, "This is a fork of %s.", fork_origin(f, p)))};
}

static int public_write_organism(struct fork *f, struct fork_part *p)
{
    const struct emit_component anchors = public_own_anchors(f, public_issuers(f, p));
    const char *path = fork_path(f, FORK_PUBLIC "/%s.toml", p->stem);
    struct mk_buf text = {0};
    int status;

    p->draft.config.acl = public_acl(f, &p->component.organism->config.acl);
    emit_organism(&text, &p->draft, &anchors);
    coa_neutral_put(&text, &p->draft, COA_FILE_MAX);
    status = fork_write(path, &text, 0644);
    if (status == 0)
        status = load_organism(&p->fork, path);
    if (status == 0 && !mk_bytes_eq(p->fork.config.content, p->draft.config.content))
        return complain(STATUS_CHECK, "%s: its content cannot be written back unchanged", p->name);
    return status;
}

/* --- modules ---------------------------------------------------------------------------------- */

static struct mk_bytes public_module_content(struct fork *f, struct fork_part *p)
{
    const enum coa_module_kind kind = p->component.kind;
    struct coa_start old = {0};

    coa_module_start(&old, &p->file.config, kind, &f->arena, NULL);
    if (kind == COA_ALMANAC) {
        struct coa_almanac_content c = *(const struct coa_almanac_content *)old.content;
        struct mk_replay_surface ticks;

        mk_replay_surface(p->copy.replay, &ticks, 0);
        c.first_seq += ticks.index;
        return mk_encode_in(&f->arena, &coa_almanac_content_type, &c);
    }
    if (kind == COA_CHRONICLE) {
        struct coa_chronicle_content c = *(const struct coa_chronicle_content *)old.content;

        c.continues.some = false; /* only a log that was sealed for it can be continued */
        if (!mk_str_is(c.anchor, "none"))
            c.anchor = MK_STR("file");
        return mk_encode_in(&f->arena, &coa_chronicle_content_type, &c);
    }
    return old.encoded;
}

/* The new node founds its modules and its issuer, so their tables must state their access. Where
 * the original admitted anybody without saying so, only the fork's host and operator write. */
static void public_state_access(struct fork *f, struct mk_acl_composition *io_acl,
                                struct coa_notes *io_notes, bool is_issuer)
{
    struct coa_contact host = {f->key.peer, .address = mk_str_of(f->contact)};
    const struct coa_notes notes = {.committee = {&host, 1}, .choices = io_notes->choices};
    const struct coa_chooser chooser = {&notes, io_acl, .is_issuer = is_issuer};

    if (coa_choices_are_local(&chooser, f->listen))
        return;
    if (coa_choices_check_writers(&chooser, NULL) != 0) {
        const size_t n = io_acl->clauses.n;
        struct mk_acl_clause *v = mk_arena_take(&f->arena, (n + 1) * sizeof *v);

        v[0] = (struct mk_acl_clause){mk_acl_clause_PeerList};
        public_admit(f, &v[0].u.peer_list.peers, &f->key.peer);
        public_admit(f, &v[0].u.peer_list.peers, &f->operator_);
        for (size_t i = 0; i < n; i++)
            v[i + 1] = io_acl->clauses.v[i];
        *io_acl = (struct mk_acl_composition){{v, n + 1}};
    }
    if (coa_choices_check_readers(&chooser, NULL) != 0)
        io_notes->choices.open = COA_PUBLIC_READ;
}

/** The body of a forked module, as the struct of its kind; NULL if the fork leaves it out. */
static const void *public_module(struct fork *f, const struct fork_coalition *c,
                                 enum coa_module_kind kind,
                                 struct coa_notes io_notes[COA_MODULE_KINDS])
{
    struct fork_part *p = fork_chosen(f, &c->ids.modules[kind].module_root);
    struct coa_module_config body;

    if (p == NULL)
        return NULL;
    body = *coa_module_body(&c->file.config, kind);
    body.content = public_module_content(f, p);
    body.acl = public_acl(f, &body.acl);
    public_state_access(f, &body.acl, &io_notes[kind], false);
    return mk_arena_copy(&f->arena, &body, sizeof body);
}

/* --- coalitions ------------------------------------------------------------------------------- */

/** A coalition file before it is text. */
struct public_draft {
    struct coa_coalition_config config;
    struct coa_coalition_file notes;
    struct emit_coalition emit;
};

static void public_draft_members(struct fork *f, const struct fork_coalition *c,
                                 struct public_draft *d)
{
    const size_t n = d->config.organisms.n, n_lattices = d->config.lattices.n;
    struct coa_organism_ref *refs = mk_arena_take(&f->arena, (n + 1) * sizeof *refs);
    struct coa_notes *notes = mk_arena_take(&f->arena, (n + 1) * sizeof *notes);
    struct emit_component *v = mk_arena_take(&f->arena, (n + n_lattices + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++) {
        const struct coa_organism_ref *old = &c->file.config.organisms.v[i];
        const struct fork_part *p = fork_chosen(f, &old->stable_id);

        if (p == NULL) {
            refs[i] = *old;
            notes[i] = c->file.organisms[i];
            v[i] = public_kept_anchors(f, c, &notes[i], "organism", i);
            continue;
        }
        refs[i] = coa_organism_reference(&p->draft.config, old->role, old->content_hash.some);
        notes[i] = public_own_notes(c->file.organisms[i]);
        v[i] = (struct emit_component){d->emit.operator_,
                                       .config = mk_arena_printf(&f->arena, "%s.toml", p->stem)};
    }
    for (size_t i = 0; i < n_lattices; i++)
        v[n + i] = public_kept_anchors(f, c, &c->file.lattices[i], "lattice", i);
    d->config.organisms.v = refs;
    d->notes.organisms = notes;
    d->emit.organisms = v;
    d->emit.lattices = v + n;
}

static struct mk_str public_statement(struct fork *f, const struct fork_coalition *c)
{
    const struct mk_str name = c->file.config.instance_name;
    struct mk_buf text = {0};

    mk_buf_printf(&text, "This is a fork of %.*s, whose fingerprint is %s.", (int)name.n, name.p,
                  MK_HEX(&c->ids.coalition_id));
    return mk_arena_keep(&f->arena, &text);
}

static void public_emit_coalition(struct fork *f, const struct fork_coalition *c,
                                  struct mk_buf *out)
{
    const struct emit_component own = public_own_anchors(f, c->file.foreign);
    struct public_draft d = {c->file.config, c->file};
    struct coa_ticket_issuer_config issuer;

    d.emit = (struct emit_coalition){&d.config, &d.notes, own.operator_, own.committee, 1};
    d.config.instance_name = public_rename(f, d.config.instance_name);
    d.notes.publish = (struct coa_publish){.notes = public_statement(f, c)};
    public_draft_members(f, c, &d);
    d.config.atlas = public_module(f, c, COA_ATLAS, d.notes.modules);
    d.config.almanac = public_module(f, c, COA_ALMANAC, d.notes.modules);
    d.config.chronicle = public_module(f, c, COA_CHRONICLE, d.notes.modules);
    d.config.compute = public_module(f, c, COA_COMPUTE, d.notes.modules);
    d.config.randomness = public_module(f, c, COA_RANDOMNESS, d.notes.modules);
    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        d.emit.modules[kind] = own;
        d.notes.modules[kind] = public_own_notes(d.notes.modules[kind]);
    }
    if (d.config.ticket_issuer != NULL) {
        issuer = *d.config.ticket_issuer;
        issuer.acl = public_acl(f, &issuer.acl);
        public_state_access(f, &issuer.acl, &d.notes.issuer, true);
        d.config.ticket_issuer = &issuer;
        d.emit.issuer = own;
    }
    emit_coalition(out, &d.emit);
}

/** Derives the fork's ids. Its members' files do not exist yet, and are not needed for that. */
static int public_draft_coalition(struct fork *f, struct fork_coalition *c)
{
    struct coa_coalition_file draft;
    struct mk_fault fault = {{0}};
    struct mk_buf text = {0};
    int rv;

    public_emit_coalition(f, c, &text);
    rv = coa_coalition_file_parse(&draft, "the fork's coalition file", mk_buf_bytes(&text), NULL,
                                  &fault);
    if (rv == 0)
        coa_coalition_derive(&draft.config, &c->fork_ids, NULL);
    coa_coalition_file_done(&draft);
    mk_buf_done(&text);
    return complain_of(rv, &fault);
}

static int public_write_coalition(struct fork *f, struct fork_coalition *c)
{
    const char *path = fork_path(f, FORK_PUBLIC "/%s.toml", c->name);
    struct mk_buf text = {0};
    struct mk_id id;
    int status;

    public_emit_coalition(f, c, &text);
    status = fork_write(path, &text, 0644);
    if (status == 0)
        status = load_coalition(&c->fork, path);
    if (status != 0)
        return status;
    id = coa_coalition_id(&c->fork.config);
    if (mk_id_eq(&id, &c->fork_ids.coalition_id))
        return 0;
    return complain(STATUS_CHECK,
                    "%s depends on the ticket root of another forked coalition; fork one at a "
                    "time, with --component",
                    c->path);
}

/* A handshake has a coalition's files side by side, whichever form and paths they had. */
static int public_copy_original(struct fork *f, const struct fork_coalition *c)
{
    struct coa_handshake h = {0};
    struct mk_fault fault = {{0}};
    int status = complain_of(coa_handshake_make(&h, c->path, disk_loader(), &fault), &fault);
    json_t *facts = status == 0 ? json_loadb(h.json.p, h.json.n, 0, NULL) : NULL;
    const json_t *files = json_object_get(facts, "files");

    for (size_t i = 0; status == 0 && i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        const char *name = i == 0 ? "coalition.toml" : text_at(file, "name");
        struct mk_buf text = {0};

        mk_buf_put_str(&text, text_at(file, "text"));
        status = fork_write(fork_path(f, FORK_PUBLIC "/%s/%s", c->original, name), &text, 0644);
    }
    json_decref(facts);
    coa_handshake_done(&h);
    return status;
}

int fork_write_public(struct fork *f)
{
    int status = 0;

    public_name_files(f);
    FORK_EACH_CHOSEN(p, f)
    {
        if (!p->component.is_module)
            public_draft_organism(f, p);
    }
    FORK_EACH_CHOSEN(p, f) /* a coalition may pin the ACL */
    {
        if (!p->component.is_module)
            p->draft.config.acl = public_acl(f, &p->draft.config.acl);
    }
    for (struct fork_coalition *c = f->coalitions; c != NULL && status == 0; c = c->next) {
        if (c->original != NULL)
            status = public_copy_original(f, c);
        if (status == 0 && c->forked)
            status = public_draft_coalition(f, c);
    }
    FORK_EACH_CHOSEN(p, f)
    {
        if (status == 0 && !p->component.is_module)
            status = public_write_organism(f, p);
    }
    for (struct fork_coalition *c = f->coalitions; c != NULL && status == 0; c = c->next) {
        if (c->forked)
            status = public_write_coalition(f, c);
    }
    return status;
}
