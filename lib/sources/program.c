/* program.c - what the commands `oracle read` and `feed read` share. */
#include "sources/child.h"
#include "disk.h"
#include "sources/client_cert.h"
#include "sources/header_files.h"
#include "web/http.h"

#include <mosaik/files.h>
#include <mosaik/loop.h>
#include <string.h>

#define COUNTS_INTERVAL_NS MK_S

static void program_changed(struct sources_reader *r, const struct sources_source *s)
{
    struct sources_program *p = mk_container_of(r, struct sources_program, reader);

    web_print(p->tool, json_pack("{si ss so}", "source", (int)(s - p->first), "state",
                                 sources_state_names[s->state], "why", json_string(s->why.text)));
}

static void program_warn(struct sources_reader *r, const char *text)
{
    struct sources_program *p = mk_container_of(r, struct sources_program, reader);

    if (p->driven)
        web_print(p->tool, json_pack("{so}", "warning", json_string(text)));
    else
        coa_tool_note(p->tool, "%s", text);
}

static void program_print_counts(struct mk_timer *t)
{
    struct sources_program *p = mk_container_of(t, struct sources_program, counts);
    const struct sources_reader *r = &p->reader;
    json_t *refused = json_object();

    for (size_t i = 0; i < SOURCES_RULES_MAX && r->refused[i].rule != NULL; i++)
        web_set_number(refused, r->refused[i].rule, r->refused[i].count);
    web_print(p->tool,
              json_pack("{s{sI sI sI so sI}}", "counts", "quotes", (json_int_t)r->quotes, "ignored",
                        (json_int_t)r->ignored, "connects", (json_int_t)r->connects, "refused",
                        refused, "light_head_ms", (json_int_t)r->light_head_ms));
    mk_timer_start(r->env, t, mk_now(r->env) + COUNTS_INTERVAL_NS);
}

struct program_input {
    struct mk_input input;
    struct sources_program *program;
    struct mk_str line;
};

static void program_input_end(struct mk_input *in, int status)
{
    (void)status;
    mk_loop_stop(mk_container_of(in, struct program_input, input)->program->reader.env);
}

static void program_input_line(struct mk_input *in, struct mk_str line, int status)
{
    struct program_input *job = mk_container_of(in, struct program_input, input);

    job->line = mk_arena_str(&job->program->tool->arena, line);
    program_input_end(in, status);
}

static int program_read_job(struct sources_program *p, void *ret_content,
                            const struct coa_form *form)
{
    struct program_input in = {{program_input_line, program_input_end}, p, MK_STR_INIT("")};
    struct mk_input_spec spec = {.kind = MK_INPUT_FD, .line_max = SOURCES_LINE_MAX};
    struct mk_arena *arena = &p->tool->arena;
    struct sources_job job = {0};
    struct mk_fault fault;
    int rv = mk_input_open(p->reader.env, &in.input, &spec, &fault);

    if (rv == 0) {
        mk_loop_run(p->reader.env);
        mk_input_close(&in.input);
        rv = coa_read_json(&job, &sources_job_type, "the node's job on standard input", in.line,
                           arena, &fault);
    }
    if (rv == 0)
        rv = mk_decode(ret_content, form->type, job.content, arena, &fault);
    if (rv == 0)
        rv = form->check(ret_content, &fault);
    p->reader.settings = job.settings;
    return coa_tool_fail(p->tool, rv, &fault);
}

static int program_read_content(struct coa_tool *t, void *ret, const char *path,
                                const struct coa_service *service)
{
    struct coa_organism_file file;
    struct mk_fault fault;
    struct mk_bytes text;
    int status = coa_tool_read(t, path, false, &text);

    if (status == 0)
        status = coa_tool_fail(t, coa_disk_parse(&file, path, text, &fault), &fault);
    if (status != 0)
        return status;
    if (file.service == service && file.content != NULL)
        mk_datum_copy(ret, service->content.type, file.content, &t->arena);
    else
        status = coa_tool_error(t, MK_EINVALID, "%s: its content is not of type %s", path,
                                service->type);
    for (size_t i = 0; status == 0 && i < file.warnings.n; i++)
        coa_tool_note(t, "warning: %s", file.warnings.v[i].p);
    coa_organism_file_done(&file);
    return status;
}

static int program_read_settings(struct sources_program *p, const char *path,
                                 const struct coa_form *form)
{
    const char *folder = mk_files_beside(&p->tool->arena, path, MK_STR("."));
    struct mk_fault fault;
    struct mk_bytes text;
    int rv, status = coa_tool_read(p->tool, path, false, &text);

    if (status != 0)
        return status;
    rv = coa_read(&p->reader.settings, form, path, mk_bytes_str(text), &p->tool->arena, &fault);
    if (rv == 0)
        rv = sources_client_certs_read(p->reader.env, &p->reader.settings.client_cert, folder,
                                       &p->tool->arena, &fault);
    if (rv == 0)
        rv = sources_headers_read(p->reader.env, &p->reader.settings.headers, folder,
                                  &p->tool->arena, &fault);
    return coa_tool_fail(p->tool, rv, &fault);
}

int sources_program_open(struct sources_program *p, void *ret_content, struct coa_tool *t,
                         const struct coa_service *service)
{
    const char *path = coa_tool_word(t, "ORGANISM", 0), *chain = coa_tool_word(t, "--chain", 0);
    const char *settings = coa_tool_word(t, "--settings", 0);
    int status;

    *p = (struct sources_program){
        .reader = {t->loop, .changed = program_changed, .warn = program_warn},
        .tool = t,
        .once = coa_tool_has(t, "--once"),
        .driven = strcmp(path, "-") == 0,
        .counts.cb = program_print_counts};
    status = p->driven ? program_read_job(p, ret_content, &service->content)
                       : program_read_content(t, ret_content, path, service);
    if (status == 0 && settings != NULL)
        status = program_read_settings(p, settings, &service->settings);
    if (chain == NULL && p->reader.settings.chain.some)
        chain = p->reader.settings.chain.v.p;
    if (status == 0 && chain != NULL)
        status = coa_tool_read(t, chain, false, &p->reader.chain);
    return status;
}

void sources_program_run(struct sources_program *p)
{
    if (p->driven || coa_tool_has(p->tool, "--counts"))
        program_print_counts(&p->counts);
    mk_loop_stop_on_signal(p->reader.env);
    mk_loop_run(p->reader.env);
    mk_timer_stop(&p->counts);
}
