/* files.c - the files that `coalition compose` would write (pairs.h). */
#include "pairs.h"

#include <coalition/report.h>
#include <internal/calls.h>

const char *files_contact(unsigned host)
{
    return TEXT("n%u=%s@n%u:7000", host, MK_HEX(&scene.hosts[host].peer), host);
}

static const char *files_committee(unsigned hosts)
{
    const char *list = "";

    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        if ((hosts & BIT(i)) != 0)
            list = TEXT("%s\"%s\", ", list, files_contact(i));
    }
    /* Only the plan raises the quorum. */
    return TEXT("committee = [%s]\n%s", list,
                __builtin_popcount(hosts) >= 3 ? "trust = \"majority\"\nquorum = \"majority\"\n"
                                               : "");
}

void files_write(struct mk_env *e, const char *path, struct mk_str text)
{
    MUST(mk_files_write(e, path, 0, mk_str_bytes(text), &scene.fault));
}

const char *files_save(struct mk_env *e, const char *folder, struct rotation_texts texts)
{
    for (size_t i = 0; i < texts.n; i++)
        files_write(e, mk_files_join(&scene.arena, folder, texts.v[i].name), texts.v[i].text);
    return mk_files_join(&scene.arena, folder, texts.v[0].name);
}

struct coa_coalition_file *files_open(struct mk_env *e, const char *path)
{
    struct coa_coalition_file *f = mk_arena_take(&scene.arena, sizeof *f);
    struct coa_disk_loader loader = coa_disk_loader(e);

    MUST(coa_file_open(f, path, &loader.base.loader, &scene.fault));
    return f;
}

struct mk_reference files_reference(const struct coa_coalition_file *f, const char *name)
{
    struct coa_component c;

    MUST(coa_file_component(&c, f, name, &scene.arena, &scene.fault));
    return c.reference;
}

static struct coa_organism_ids files_parse(struct coa_organism_file *ret, struct mk_str text)
{
    struct coa_organism_ids ids;

    MUST(coa_disk_parse(ret, "organism.toml", mk_str_bytes(text), &scene.fault));
    coa_organism_file_ids(ret, &ids);
    return ids;
}

void files_describe(struct mk_buf *io_text)
{
    struct coa_organism_file f;

    files_parse(&f, mk_buf_str(io_text));
    coa_neutral_put(io_text, &f, COA_FILE_MAX);
}

const char *files_row(struct rotation_text organism)
{
    struct coa_organism_file f;
    const struct coa_organism_ids ids = files_parse(&f, organism.text);

    return TEXT(
        "[[organism]]\nrole = \"%s\"\nstable_id = \"%s\"\nconfig = \"%s\"\noperator = \"%s\"\n",
        f.config.name.p, MK_HEX(&ids.stable_id), organism.name.p, MK_HEX(&f.notes.operator.v));
}

static const char *files_head(const char *name, unsigned hosts)
{
    return TEXT("schema_version = 1\nkind = \"organism\"\nname = \"%s\"\noperator = \"%s\"\n%s",
                name, MK_HEX(&scene.operators[NOTES].peer), files_committee(hosts));
}

struct rotation_text files_added(struct planned *c)
{
    const char *name = TEXT("added%u", c->index);
    const struct mk_str text =
        mk_str_of(TEXT("%spublic = \"write\"\n"
                       "surface = [{ kind = \"map\", name = \"levels\", layout = \"u16>str\" }]\n",
                       files_head(name, plan_lasting_hosts())));
    struct coa_organism_file f;

    c->added = files_parse(&f, text).organism_id;
    return (struct rotation_text){mk_str_of(TEXT("%s.toml", name)), text};
}

static struct rotation_text files_notes(void)
{
    struct mk_buf text = {0};

    mk_buf_printf(&text, "%spublic = \"read\"\nacl = [{ require = \"%s\", peers = [\"%s\"",
                  files_head("notes", BIT(scene.n_first) - 1), scene.is_listed ? "listed" : "peers",
                  MK_HEX(&scene.writer.peer));
    for (const struct planned *c = scene.changes; c < scene.changes + CHANGES; c++) {
        if (c->kind == EXCLUDE)
            mk_buf_printf(&text, ", \"%s\"", MK_HEX(&c->key.peer));
    }
    /* `peers` admits the hosts anyway, and a founding requires that it says so. */
    for (unsigned i = 0; !scene.is_listed && i < scene.n_first; i++)
        mk_buf_printf(&text, ", \"%s\"", MK_HEX(&scene.hosts[i].peer));
    mk_buf_put_str(&text, "] }]\n\n[content]\ntype = \"notes\"\nsetting = 0\n");
    if (scene.is_wasm) {
        const struct mk_id hash = mk_hash(notes_module(0));

        mk_buf_printf(&text, "code = \"%s\"\n", MK_HEX(&hash));
    }
    files_describe(&text);
    return (struct rotation_text){MK_STR("notes.toml"), mk_arena_keep(&scene.arena, &text)};
}

struct rotation_texts files_first(void)
{
    static struct rotation_text v[2];
    const struct rotation_texts all = {v, MK_COUNT(v)};
    const char *operator_ = TEXT("%s", MK_HEX(&scene.operators[ATLAS].peer));
    struct coa_disk_loader loader = coa_disk_loader(world_node(scene.w, CHECKER));
    struct coa_handshake handshake;

    v[1] = files_notes();
    v[0].name = MK_STR("coalition.toml");
    v[0].text = mk_str_of(
        TEXT("schema_version = 1\ninstance_name = \"harbour\"\noperator = \"%s\"\n\n%s\n"
             "[atlas]\ninstance = \"default\"\npublic = \"read\"\n"
             "acl = [{ require = \"peers\", peers = [\"%s\"] }]\n%s",
             operator_, files_row(v[1]), operator_, files_committee(BIT(scene.n_first) - 1)));
    MUST(coa_handshake_make(&handshake, files_save(loader.loop, "first", all), &loader.base.loader,
                            &scene.fault));
    scene.handshake = handshake.json;
    return all;
}
