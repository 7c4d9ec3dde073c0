/* folder.c - writes the files of a committee of one (commands.h). */
#include "searcher/commands.h"
#include "toml_out.h"
#include "credentials/credentials.h"

#include <mosaik/files.h>
#include <mosaik/text.h>

/* Below the ports that the kernel gives to those who connect. */
#define FIRST_PORT 10000u
#define PORTS 10000u

void searcher_folder_open(struct searcher_folder *ret, struct coa_tool *t, const char *dir)
{
    struct coa_contact contact;
    uint32_t drawn;

    *ret =
        (struct searcher_folder){t, {t->loop, dir, &ret->fault}, coa_tool_word(t, "--listen", 0)};
    mk_entropy(t->loop, &drawn, sizeof drawn);
    if (ret->listen == NULL)
        ret->listen = mk_arena_printf(&t->arena, "127.0.0.1:%u", FIRST_PORT + drawn % PORTS);
    if (coa_contact_parse(
            &contact, mk_str_of(mk_arena_printf(&t->arena, "%064d@%s", 1, ret->listen)), NULL) != 0)
        ret->out.error = mk_fault(&ret->fault, MK_EINVALID, "--listen: expected HOST:PORT");
}

const char *searcher_folder_path(const struct searcher_folder *f, const char *name)
{
    return mk_files_join(&f->tool->arena, f->out.folder, mk_str_of(name));
}

bool searcher_folder_has(const struct searcher_folder *f, const char *name)
{
    return mk_files_exists(f->out.loop, searcher_folder_path(f, name), 0);
}

void searcher_folder_key(struct searcher_folder *f, struct mk_key *ret, const char *name)
{
    credentials_key_draw(f->out.loop, ret);
    coa_disk_save_key(&f->out, ret, name);
}

static void folder_sign(struct searcher_folder *f, const char *stem, const struct mk_key *operator_)
{
    struct mk_arena *a = &f->tool->arena;
    struct coa_coalition_file file;

    f->out.error = searcher_file_open(
        f->out.loop, &file, mk_arena_printf(a, "%s/%s.toml", f->out.folder, stem), &f->fault);
    if (f->out.error == 0) {
        struct mk_deployment record = searcher_record_of(file.alone, a);

        f->out.error = searcher_record_write(
            f->out.loop, &record, operator_,
            mk_arena_printf(a, "%s/%s.deployment", f->out.folder, stem), &f->fault);
    }
    coa_coalition_file_done(&file);
}

void searcher_folder_organism(struct searcher_folder *f, const char *stem, const char *name,
                              const struct coa_service *service, const void *content,
                              const struct mk_key *operator_)
{
    struct mk_key node = {0};

    if (f->node.some)
        node.peer = f->node.v;
    else
        searcher_folder_key(f, &node, "node.key");
    coa_toml_head(&f->out.text, "organism", mk_str_of(name), &operator_->peer);
    coa_toml_put(&f->out.text, "committee = [\"%s@%s\"]\n", MK_HEX(&node.peer), f->listen);
    mk_key_done(&node);
    if (f->open == COA_PUBLIC_READ)
        coa_toml_publisher(&f->out.text, &operator_->peer);
    else
        coa_toml_public(&f->out.text, f->open);
    coa_toml_content(&f->out.text, service->type, &service->content, content);
    coa_disk_save(&f->out, 0, mk_arena_printf(&f->tool->arena, "%s.toml", stem));
    if (f->out.error == 0)
        folder_sign(f, stem, operator_);
}
