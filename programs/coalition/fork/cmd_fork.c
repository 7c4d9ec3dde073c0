/* cmd_fork.c - `coalition fork NODE -o NEW`: continues a node's copies after a lost majority. */
#include "confirm.h"
#include "fork/fork.h"
#include "node/host.h"
#include "operate/backup.h"

#include <internal/contacts.h>
#include <internal/reach.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FORK_SURVEY_MS 5000u

static void fork_parse(struct fork *f, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"output", 'o', "NEW", "The node's directory to create", .text = &f->output,
         .required = true},
        {"component", 'c', "NAME",
         "Fork only this component: a name, a role, or the start of a deployment id; may be "
         "repeated",
         .text = f->names, .count = &f->n_names, .max = WORDS_MAX},
        {"retired", 0, NULL, "Fork each component's newest retired log, not its present one",
         .given = &f->retired},
        {"at", 0, "HOST[:PORT]", "The address at which others reach the fork (default: NODE's)",
         .text = &f->at},
        {"listen", 0, "HOST:PORT",
         "Listen here (default: as NODE; with --at, there or at its port on all addresses)",
         .text = &f->listen},
        {"http", 0, "[HOST:]PORT",
         "Serve the web page and metrics here (default: as NODE; with --at, nowhere)",
         .text = &f->http},
        {"operator", 0, "PEER", "The fork's operator (default: a new key, NEW/operator.key)",
         .text = &f->operator_text},
        {"store-key", 0, "FILE", "The key of an encrypted backup", .text = &f->store_key_path},
        {"force", 0, NULL, "Fork a committee that still has a majority", .given = &f->force},
        {"timeout", 't', "S", "How long to wait for the original members (default: 5s)",
         .ms = &f->timeout_ms},
        OPTION_YES(&f->yes),
        {0},
    };
    const struct syntax syntax = {
        .usage = "NODE|BACKUP -o NEW",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };
    struct mk_str output;

    parse_command(&f->words, &syntax, argc, argv);
    for (output = mk_str_of(f->output); output.n > 1 && output.p[output.n - 1] == '/';)
        output.n--;
    f->output = mk_arena_str(&f->arena, output).p;
    if (output.n == 0)
        wrong_usage("-o needs the name of a new directory");
    if (f->operator_text != NULL && mk_unhex(f->operator_.b, sizeof f->operator_.b,
                                             f->operator_text, strlen(f->operator_text)) != 0)
        wrong_usage("--operator needs a peer id, as `coalition key show` prints it");
}

/* --- before anything is written --------------------------------------------------------------- */

static int fork_refuse_inside(struct fork *f, const char *folder)
{
    char outer[PATH_MAX], parent[PATH_MAX];

    if (realpath(folder, outer) == NULL ||
        realpath(mk_files_beside(&f->arena, f->output, MK_STR(".")), parent) == NULL ||
        backup_below(backup_join(&f->arena, parent, ""), backup_join(&f->arena, outer, "")) == NULL)
        return 0;
    return complain(STATUS_USAGE, "%s is inside %s, which must stay unchanged; name another -o",
                    f->output, folder);
}

static int fork_check_output(struct fork *f)
{
    struct stat st;

    if (lstat(f->output, &st) == 0)
        return complain(STATUS_USAGE, "%s exists; name a new directory with -o", f->output);
    if (access(mk_files_beside(&f->arena, f->output, MK_STR(".")), W_OK | X_OK) != 0)
        return complain(STATUS_USAGE, "cannot create %s: %s", f->output, strerror(errno));
    return fork_refuse_inside(f, f->words.v[0]);
}

static void fork_choose_address(struct fork *f, const struct coa_contact *known)
{
    const struct coa_node_file *old = &f->generations.node;

    if (f->at != NULL) {
        f->address = host_address(&f->arena, f->at);
        if (f->listen == NULL)
            f->listen = host_listen_address(&f->arena, f->address);
        return;
    }
    f->address = old->advertise.p != NULL ? old->advertise.p
                 : known != NULL          ? strchr(known->address.p, '@') + 1
                                          : old->listen.p;
    f->listen = f->listen != NULL ? f->listen : old->listen.p;
    f->http = f->http != NULL ? f->http : old->http.p;
}

/* The host gets a new key: the original node may go on running, and a backup may lack its key. */
static int fork_make_host(struct fork *f)
{
    const struct mk_opt_peer *self = &f->generations.peer;
    const struct coa_contact *known = self->some ? coa_contacts_find(f->hosts, &self->v) : NULL;
    struct mk_fault fault = {{0}};
    struct coa_contact contact;

    draw_key(&f->key);
    if (f->operator_text == NULL) {
        draw_key(&f->operator_key);
        f->operator_ = f->operator_key.peer;
    }
    fork_choose_address(f, known);
    if (coa_contact_parse(
            &contact,
            mk_str_of(mk_arena_printf(&f->arena, "%s@%s", MK_HEX(&f->key.peer), f->address)),
            &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s: %s; give an address with --at", f->address,
                             fault.text);
    if (known != NULL)
        contact.name = known->name;
    f->contact = coa_contact_text(&contact, &f->arena);
    return 0;
}

static int fork_plan(struct fork *f)
{
    int status = fork_check_output(f);

    if (status == 0)
        status = fork_source_open(f);
    if (status == 0)
        status = fork_refuse_inside(f, f->data);
    if (status == 0)
        status = fork_make_host(f);
    if (status == 0)
        status = fork_choose(f);
    if (status == 0)
        status = fork_code_check_given(f);
    if (status == 0)
        status = fork_survey(f);
    return status != 0 ? status : fork_confirm(f);
}

/* --- writing ---------------------------------------------------------------------------------- */

static int fork_write_keys(struct fork *f)
{
    struct mk_fault fault = {{0}};
    int rv = write_key(fork_path(f, HOST_KEY), &f->key, &fault);

    if (rv == 0 && f->operator_text == NULL)
        rv = write_key(fork_path(f, FORK_OPERATOR_KEY), &f->operator_key, &fault);
    return complain_of(rv, &fault);
}

/* The node file comes last, so that a folder which a crash has left cannot be started. */
static int fork_create(struct fork *f, json_t **ret_description)
{
    struct mk_buf text = {0};
    int status = fork_stage_open(f);

    if (status == 0)
        status = fork_write_keys(f);
    if (status == 0)
        status = fork_write_public(f);
    if (status == 0)
        status = fork_write_state(f);
    if (status != 0)
        return status;
    *ret_description = fork_describe(f);
    mk_json_dump(&text, *ret_description, JSON_INDENT(2));
    mk_buf_put_u8(&text, '\n');
    status = fork_write(fork_path(f, FORK_PUBLIC "/fork.json"), &text, 0644);
    return status != 0 ? status : fork_write_node(f);
}

int cmd_fork(int argc, char **argv)
{
    struct fork f = {.timeout_ms = FORK_SURVEY_MS, .lock = -1};
    json_t *description = NULL;
    int status;

    fork_parse(&f, argc, argv);
    status = fork_plan(&f);
    if (status == 0)
        status = fork_create(&f, &description);
    status = fork_stage_close(&f, status);
    if (status == 0 && f.words.json)
        print_report(json_incref(description));
    else if (status == 0)
        fork_print(&f, description);
    json_decref(description);
    fork_source_close(&f);
    mk_key_done(&f.key);
    mk_key_done(&f.operator_key);
    mk_arena_done(&f.arena);
    return status;
}
