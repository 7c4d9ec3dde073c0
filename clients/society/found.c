/* found.c - `society new`: a host's folder, which holds ordinary files. */
#include "credentials/credentials.h"
#include "gateway/directory/mandate.h"
#include "fork.h"
#include "internal.h"
#include "supervisor/supervisor.h"
#include "place.h"
#include "toml_out.h"

#include <internal/reach.h>
#include <mosaik/encryption.h>
#include <mosaik/gitignore.h>
#include <mosaik/loop.h>

#include <coalition/bind.h>

#include <string.h>

#define LIFE_MIN_MS (3 * COA_SECOND_MS)

static const struct role {
    const char *name, *about, *body;
} found_roles[] = {
    {"board", "The tasks.", "[content]\ntype = \"board\"\n"},
    {"memory", "Notes that every member may read and write.",
     "[[surface]]\nkind = \"map\"\nname = \"notes\"\nlayout = \"str>str\"\n"},
    {"workspace", "Holds on files, mail and artifacts.", "[content]\ntype = \"workspace\"\n"},
    {SOCIETY_NAMES, "The members' keys by name. Agents get a ticket that only reads it.",
     "[[surface]]\nkind = \"map\"\nname = \"names\"\nlayout = \"str>peer\"\n"},
};

const char society_mandate[] =
    "# What this agent may do besides reading. Changes take effect at once.\n" DOOR_MANDATE_ANSWERS
    "folders = [\"" DOOR_OUTBOX "\"] # where `attach` may read: full paths, or from this folder\n\n"
    "[may] # so many a minute (m), hour (h) or day (d); \"confirm 5/h\" asks you each time\n"
    "post_task   = \"120/h\"\n"
    "update_task = \"600/h\"\n"
    "take_task   = \"120/h\"\n"
    "finish_task = \"120/h\"\n"
    "review_task = \"120/h\"\n"
    "say         = \"120/h\"\n"
    "mail        = \"120/h\"\n"
    "write       = \"240/h\"\n"
    "hold        = \"240/h\"\n"
    "attach      = \"60/h\"\n"
    "fetch       = \"120/h\"\n";

static int found_check_settings(const void *value, struct mk_fault *reterr)
{
    const uint64_t life_ms = ((const struct society_settings *)value)->ticket_life;

    if (life_ms >= LIFE_MIN_MS && life_ms <= MK_TICKET_DAYS_MAX * COA_DAY_MS)
        return 0;
    return mk_fault(reterr, MK_EMALFORMED, "ticket_life: expected 3s to %ud", MK_TICKET_DAYS_MAX);
}

MK_STRUCT_DEFINE(society_settings, "SocietySettings", SOCIETY_SETTINGS_TABLE)
const struct coa_form society_settings_form = {&society_settings_type, .needs = "ticket_life",
                                               .check = found_check_settings};

/* --- addresses -------------------------------------------------------------------------------- */

bool society_is_loopback(const char *address)
{
    return strncmp(address, "127.", 4) == 0 || strncmp(address, "[::1]:", 6) == 0 ||
           strncmp(address, "localhost:", 10) == 0;
}

int society_relays(struct coa_tool *t, struct society_peers *ret)
{
    const unsigned n = coa_tool_count(t, "--via");
    struct coa_contacts relays = {0};
    struct mk_fault fault;

    if (n > SOCIETY_RELAYS_MAX)
        return coa_tool_misuse(t, "--via: give at most %u relays", SOCIETY_RELAYS_MAX);
    for (unsigned i = 0; i < n; i++) {
        if (coa_relays_add_option(&relays, coa_tool_word(t, "--via", i), &t->arena, &fault) != 0)
            return coa_tool_misuse(t, "%s", fault.text);
    }
    for (size_t i = 0; i < relays.n; i++)
        society_peers_add(ret, relays.v[i].address);
    return 0;
}

const char *society_place_text(const struct society_place *p, const struct mk_peer *host,
                               struct mk_arena *a)
{
    struct mk_buf out = {0};

    if (mk_address_is_url(mk_str_of(p->at)))
        mk_buf_printf(&out,
                      "  address      %s (have your web server forward this WebSocket to %s)\n",
                      p->at, p->listen);
    else if (strcmp(p->at, MK_ADDRESS_RELAYED) != 0)
        mk_buf_printf(&out, "  address      %s (open this TCP port; guests need none)\n", p->at);
    for (size_t i = 0; i < p->via.n; i++)
        mk_buf_printf(&out, "  relay        %s\n", p->via.v[i].address.p + MK_ID_HEX);
    if (p->via.n > 0)
        mk_buf_printf(&out,
                      "The relay's owner allows this host with:\n  coalition relay --allow %s\n",
                      MK_HEX(host));
    return mk_arena_keep(a, &out).p;
}

int society_place(struct coa_tool *t, struct society_place *ret)
{
    struct mk_fault fault;
    struct coa_place p;
    struct society_peers via = {0};
    const int status = society_relays(t, &via);

    if (status != 0)
        return status;
    if (!coa_tool_has(t, "--at") && via.n == 0)
        return coa_tool_misuse(t, "--at is missing: where do others reach this machine? Without an "
                                  "open port, name a relay with --via");
    if (coa_place_parse(&p, coa_tool_word(t, "--at", 0), coa_tool_word(t, "--listen", 0), &t->arena,
                        &fault) != 0)
        return coa_tool_misuse(t, "%s", fault.text);
    *ret = (struct society_place){p.at, p.listen, via};
    return 0;
}

struct mk_str society_nearby(const struct mk_peer *peer, const char *listen, struct mk_arena *a)
{
    const bool wild = coa_place_is_wildcard(listen);

    return mk_str_of(mk_arena_printf(a, "%s@%s%s", MK_HEX(peer), wild ? "127.0.0.1" : "",
                                     wild ? strrchr(listen, ':') : listen));
}

/* --- files ------------------------------------------------------------------------------------ */

int society_write_node_file(struct coa_tool *t, const struct membership *m,
                            const struct society_place *p, bool founder)
{
    struct mk_fault fault;
    struct coa_disk_writer w = {t->loop, m->folder, &fault};

    coa_toml_put(&w.text,
                 "# This host's node. `coalition host start` starts it.\n"
                 "key = \"node.key\"\nlisten = \"%s\"\nadvertise = \"%s\"\ndir = \"state\"\n"
                 "coalition = \"" MEMBERSHIP_COALITION "\"\ncomponents = [\n",
                 p->listen, p->at);
    if (founder)
        coa_toml_put(&w.text, "    { file = \"" MEMBERSHIP_COALITION
                              "\", component = \"ticket_issuer\" },\n");
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): callers stop if there is none */
    for (size_t i = 1; i < m->charter->files.n; i++)
        coa_toml_put(&w.text, "    { file = \"%s\" },\n", m->charter->files.v[i].name.p);
    coa_toml_put(&w.text, "]\n");
    if (p->store_key != NULL)
        coa_toml_put(&w.text, "store_key = \"%s\"\n", p->store_key);
    if (p->via.n > 0)
        society_peers_put(&w.text, &p->via);
    coa_disk_save(&w, 0, "node.toml");
    return coa_tool_fail(t, w.error, &fault);
}

int society_open_store(struct coa_tool *t, struct mk_env **ret, bool *ret_is_encrypted,
                       const char *dir, struct mk_fault *reterr)
{
    struct mk_arena *a = &t->arena;
    const char *path = mk_files_join(a, dir, MK_STR("node.toml"));
    struct coa_node_file node = {0};
    struct mk_key key = {0};
    struct mk_bytes text;
    int rv = coa_disk_read(t->loop, &text, path, COA_FILE_MAX, a, reterr);

    if (rv == 0)
        rv = coa_node_file_parse(&node, path, text, reterr);
    if (rv == 0 && node.store_key.p != NULL)
        rv = credentials_key_read(t->loop, &key, mk_files_beside(a, path, node.store_key), reterr);
    if (rv == 0)
        rv = mk_loop_open(ret, mk_files_join(a, dir, MK_STR("state")), reterr);
    if (rv == 0 && node.store_key.p != NULL)
        mk_encrypt_files(*ret, key.secret);
    if (rv == 0 && ret_is_encrypted != NULL)
        *ret_is_encrypted = node.store_key.p != NULL;
    mk_key_done(&key);
    coa_node_file_done(&node);
    return rv;
}

struct founding {
    struct mk_str name;
    struct society_place place;
    struct mk_key node, operator_;
    const char *contact;
    struct mk_arena *arena;
    const struct membership_charter *original; /* of a fork; else NULL */
};

static struct mk_str found_organism_name(const struct founding *f, const struct role *r)
{
    return mk_str_of(mk_arena_printf(f->arena, "%s.%s", f->name.p, r->name));
}

static struct mk_str found_coalition(const struct founding *f)
{
    struct society_peers peers = {0};
    struct mk_buf out = {0};

    coa_toml_put(&out, "# The society. Every member has a copy; the hosts keep `peers`.\n");
    coa_toml_head(&out, NULL, f->name, &f->operator_.peer);
    society_peers_add(&peers, mk_str_of(f->contact));
    for (size_t i = 0; i < f->place.via.n; i++)
        society_peers_add(&peers, f->place.via.v[i].address);
    society_peers_put(&out, &peers);
    coa_toml_put(&out,
                 "\n[ticket_issuer]\nname = \"%s.tickets\"\n"
                 "acl = [{ require = \"peers\", peers = [\"%s\"] }]\ncommittee = [\"%s\"]\n",
                 f->name.p, MK_HEX(&f->node.peer), f->contact);
    for (const struct role *r = found_roles; r < found_roles + MK_COUNT(found_roles); r++) {
        const struct mk_id id =
            coa_organism_stable_id(&(struct coa_organism_config){found_organism_name(f, r)});

        coa_toml_organism(&out, "organism", mk_str_of(r->name), &id, NULL,
                          mk_arena_printf(f->arena, "%s" MEMBERSHIP_ORGANISM, r->name));
    }
    return mk_arena_keep(f->arena, &out);
}

/* Copies the keys and tables `content` and `surface`, which define the state machine. */
static void found_put_machine(struct mk_buf *out, struct mk_str text)
{
    bool in_table = false, copies = false;

    while (text.n > 0) {
        const struct mk_str line = mk_str_cut(&text, '\n');
        struct mk_str name = line;
        bool is_heading = false;

        for (; name.n > 0 && strchr("[ \t", name.p[0]) != NULL; name.p++, name.n--)
            is_heading |= name.p[0] == '[';
        in_table |= is_heading;
        if (is_heading || !in_table)
            copies = mk_str_starts(name, "content") || mk_str_starts(name, "surface");
        if (copies)
            mk_buf_printf(out, "%.*s\n", SOCIETY_STR(line));
    }
}

static struct membership_file found_organism(const struct founding *f, const struct role *r,
                                             const struct mk_id *root)
{
    const char *name = mk_arena_printf(f->arena, "%s" MEMBERSHIP_ORGANISM, r->name);
    struct mk_str machine = mk_str_of(r->body);
    struct mk_buf out = {0};

    for (size_t i = 0; f->original != NULL && i < f->original->files.n; i++) {
        if (mk_str_is(f->original->files.v[i].name, name))
            machine = f->original->files.v[i].text;
    }
    coa_toml_put(&out, "# %s\n", r->about);
    coa_toml_head(&out, "organism", found_organism_name(f, r), &f->operator_.peer);
    coa_toml_put(&out,
                 "committee = [\"%s\"]\n"
                 "acl = [{ require = \"issuer\", root = \"%s\" }, { require = \"readers\" }]\n\n",
                 f->contact, MK_HEX(root));
    found_put_machine(&out, machine);
    return (struct membership_file){mk_str_of(name), mk_arena_keep(f->arena, &out)};
}

static int found_charter(struct membership_charter **ret, const struct founding *f,
                         struct mk_fault *reterr)
{
    struct membership_file v[1 + MK_COUNT(found_roles)] = {
        {MK_STR(MEMBERSHIP_COALITION), found_coalition(f)}};
    struct coa_coalition_file parsed;
    struct mk_id root;
    const int rv =
        coa_coalition_file_parse(&parsed, v->name.p, mk_str_bytes(v->text), NULL, reterr);

    if (rv != 0)
        return rv;
    root = coa_tickets_root(&parsed.config);
    coa_coalition_file_done(&parsed);
    for (size_t i = 0; i < MK_COUNT(found_roles); i++)
        v[1 + i] = found_organism(f, &found_roles[i], &root);
    return membership_charter_parse(ret, &(struct membership_files){v, MK_COUNT(v)}, reterr);
}

/* membership.json comes last, since it marks a whole folder. */
static int found_write(struct membership *m, const struct founding *f, struct mk_fault *reterr)
{
    const uint64_t now_s = society_now_s(m->loop);
    struct coa_disk_writer w = {m->loop, m->folder, reterr,
                                door_folder_make_secret(m->folder, reterr)};
    const struct membership_record founder = {.name = m->state.name,
                                              .host = true,
                                              .id = m->charter->digest,
                                              .identity = m->charter->digest,
                                              .invitation = m->charter->digest,
                                              .invited_s = now_s,
                                              .peer = {true, f->node.peer},
                                              .joined_s = now_s,
                                              .address = mk_str_of(f->place.at),
                                              .seated = true};

    coa_disk_save_key(&w, &f->node, "node.key");
    coa_disk_save_key(&w, &f->operator_, "operator.key");
    mk_buf_put_str(&w.text, society_mandate);
    coa_disk_save(&w, 0, "mandate.toml");
    mk_buf_put_str(&w.text, "# Members renew their tickets after a third of this time.\n"
                            "ticket_life = \"7d\"\n");
    coa_disk_save(&w, 0, SOCIETY_SETTINGS);
    coa_disk_save(&w, 0, "state/found-once");
    if (w.error == 0)
        w.error = membership_charter_write(m->charter, m->loop, m->folder, reterr);
    if (w.error == 0)
        w.error = society_records_save(m->loop, m->folder, &founder, reterr);
    return w.error != 0 ? w.error : membership_write_state(m, reterr);
}

static void found_print(struct coa_tool *t, const struct membership *m, const struct founding *f)
{
    const struct mk_id *fingerprint = &m->charter->ids.coalition_id;

    if (t->json) {
        web_print(t, json_pack("{s:s, s:s, s:o}", "society", f->name.p, "fingerprint",
                               MK_HEX(fingerprint), "dir", mk_json_string(m->folder)));
        return;
    }
    coa_tool_print(t,
                   "Made the society %s in %s. Only those whom you invite can read or write.\n"
                   "  fingerprint  %s\n%s\n"
                   "Next, start its host:\n  coalition host start %s",
                   f->name.p, m->folder, MK_HEX(fingerprint),
                   society_place_text(&f->place, &m->charter->founder.peer, &t->arena),
                   society_quote(&t->arena, m->folder));
}

int society_found(struct coa_tool *t, struct membership *io, struct mk_str name,
                  const struct society_place *place, const struct membership_charter *original)
{
    struct founding f = {name, *place, .arena = &t->arena, .original = original};
    struct mk_fault fault;
    int rv;

    credentials_key_draw(t->loop, &f.node);
    credentials_key_draw(t->loop, &f.operator_);
    f.contact = mk_arena_printf(&t->arena, "%s@%s", MK_HEX(&f.node.peer), f.place.at);
    io->state.nearby = society_nearby(&f.node.peer, f.place.listen, &t->arena);
    rv = found_charter(&io->charter, &f, &fault);
    if (rv == 0)
        rv = found_write(io, &f, &fault);
    mk_key_done(&f.node);
    mk_key_done(&f.operator_);
    return coa_tool_fail(t, rv, &fault);
}

int society_new(struct coa_tool *t)
{
    struct founding f = {.arena = &t->arena};
    struct membership m = {t->loop, .state.name = MK_STR("founder")};
    int status = society_name(t, &f.name, "NAME");

    if (status == 0)
        status = society_place(t, &f.place);
    if (status != 0)
        return status;
    m.folder = coa_tool_word_or(t, "-o", f.name.p);
    status = society_found(t, &m, f.name, &f.place, NULL);
    if (status == 0)
        status = society_write_node_file(t, &m, &f.place, true);
    if (status == 0)
        found_print(t, &m, &f);
    membership_done(&m);
    return status;
}

/* --- running ---------------------------------------------------------------------------------- */

bool society_is_running(struct coa_tool *t, const char *dir)
{
    return supervisor_data_in_use(mk_files_join(&t->arena, dir, MK_STR("state")));
}

int society_check_start(struct coa_tool *t)
{
    const char *dir = coa_tool_word(t, "DIR", 0);
    struct membership m = {0};
    const int status = society_open(t, &m, dir);

    membership_done(&m);
    if (status != 0)
        return status;
    if (!door_path_exists(mk_files_join(&t->arena, dir, MK_STR("node.toml"))))
        return coa_tool_error(t, MK_EINVALID,
                              "%s has no node.toml, so it is not a host's directory; an agent "
                              "needs only its MCP client, or `coalition agent do`",
                              dir);
    if (society_is_running(t, dir))
        return coa_tool_error(
            t, MK_EINUSE,
            "the host of %s is running already, and one is enough; to restart "
            "it, first stop that one by Ctrl-C or SIGTERM, or with `coalition host stop`",
            dir);
    /* Invitations and the owner's agents are usually beside the society's directory. */
    mk_gitignore_existing(mk_files_join(&t->arena, dir, MK_STR("..")));
    return 0;
}
