/* program.c - the helpers of program.h. */
#include "program.h"
#include "code.h"
#include "overlay.h"
#include "project.h"
#include "target.h"
#include "known_services.h"

#include <coalition/bind.h>
#include <coalition/service.h>
#include <internal/cleanup.h>
#include <mosaik/key.h>
#include <mosaik/text.h>

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* --- what is printed ------------------------------------------------------------------ */

static int output_lost; /* the first errno of a flush; the next one may not know it any more */

void flush_output_quietly(void)
{
    if (fflush(stdout) != 0 && output_lost == 0)
        output_lost = errno;
}

static bool output_has_no_reader(void)
{
    struct pollfd p = {STDOUT_FILENO, POLLOUT};

    return poll(&p, 1, 0) == 1 && (p.revents & (POLLERR | POLLHUP)) != 0;
}

/* An open loop ignores SIGPIPE, for its sockets: a reader that went shows in the flush alone. */
void flush_output(void)
{
    flush_output_quietly();
    if (output_lost == 0 && ferror(stdout)) /* an earlier write failed, and its reason is gone */
        output_lost = output_has_no_reader() ? EPIPE : EIO;
    if (output_lost == 0)
        return;
    if (output_lost == EPIPE) {
        signal(SIGPIPE, SIG_DFL);
        raise(SIGPIPE);
    }
    fprintf(stderr, "standard output: %s\n", strerror(output_lost));
    _exit(STATUS_CHECK);
}

void print_hex(struct mk_bytes b)
{
    for (size_t i = 0; i < b.n; i++)
        printf("%02x", b.p[i]);
    putchar('\n');
}

#define LIKELY_HEX 8u /* so many hex digits are hardly a word */

struct mk_id id_of_word(const char *what, const char *word, bool *ret_hashed)
{
    struct mk_id id;
    size_t n = strlen(word), hex = strspn(word, "0123456789abcdefABCDEF");

    *ret_hashed = mk_id_unhex(&id, mk_str_of(word)) != 0;
    if (*ret_hashed && ((hex == n && n >= LIKELY_HEX) || (n == 64 && hex >= LIKELY_HEX) ||
                        strncasecmp(word, "0x", 2) == 0))
        fprintf(stderr, "warning: %s: \"%s\" is hashed as a text; an id is 64 hex digits\n", what,
                word);
    return mk_id_of_text(mk_str_of(word));
}

/* --- files ------------------------------------------------------------------------------- */

#define PIPE_WAIT_MS 10000 /* for each piece of what is named and no regular file */

/** Nobody may ever write to a named pipe; a file always has what it has. */
static int program_wait_readable(int fd, const char *path, struct mk_fault *reterr)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    int n;

    do
        n = poll(&p, 1, PIPE_WAIT_MS);
    while (n < 0 && errno == EINTR);
    if (n == 0)
        return mk_fault(reterr, MK_EIO, "%s: not a regular file, and nobody wrote to it for %d s",
                        path, PIPE_WAIT_MS / 1000);
    return 0;
}

/** patient: a read may wait for as long as it takes. */
static int program_read_all(int fd, const char *path, bool patient, struct mk_buf *ret,
                            struct mk_fault *reterr)
{
    for (;;) {
        uint8_t *p;
        ssize_t n;

        if (!patient && program_wait_readable(fd, path, reterr) != 0)
            return MK_EIO;
        mk_buf_reserve(ret, 65536);
        p = ret->p + ret->n;
        n = read(fd, p, 65536);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return mk_fault(reterr, MK_EIO, "%s: %s", path, strerror(errno));
        if (n == 0)
            return 0;
        ret->n += (size_t)n;
        if (ret->n > COA_SERIALISED_MAX) /* the TOML parser has a lower limit */
            return mk_fault(reterr, MK_ELIMIT, "%s:1:1: the file is larger than %u bytes", path,
                            COA_SERIALISED_MAX);
    }
}

int read_file(const char *path, struct mk_buf *ret, struct mk_fault *reterr)
{
    struct stat st;
    int fd, rv;

    if (strcmp(path, "-") == 0)
        return program_read_all(0, "standard input", /* patient= */ true, ret, reterr);
    if (coa_overlay_read(path, ret))
        return 0;
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* a pipe without a writer opens too */
    if (fd < 0 || fstat(fd, &st) != 0)
        rv = mk_fault(reterr, errno == ENOENT ? MK_ENOTFOUND : MK_EIO, "%s: %s", path,
                      strerror(errno));
    else if (S_ISDIR(st.st_mode))
        rv = target_mismatch(path, "a single file", reterr);
    else
        rv = program_read_all(fd, path, S_ISREG(st.st_mode), ret, reterr);
    if (fd < 0)
        return rv;
    close(fd);
    return rv;
}

int read_named(const char *path, struct mk_buf *ret, struct mk_fault *reterr)
{
    return read_file(path, ret, reterr) != 0 ? MK_EINVALID : 0;
}

int save_file(const char *path, struct mk_bytes content, unsigned mode)
{
    struct mk_fault fault = {{0}};

    return complain_of(write_file(path, content, mode, &fault), &fault);
}

bool path_exists(const char *path)
{
    return access(path, F_OK) == 0;
}

const char *file_in_folder(const char *path, const char *name)
{
    static struct mk_arena arena; /* of the few paths that a command line names */
    const char *inside = mk_arena_printf(&arena, "%s/%s", path, name);

    return path[0] != '\0' && access(inside, F_OK) == 0 ? inside : path;
}

int load_kept(struct mk_arena *arena, const char *path, struct mk_bytes *ret,
              struct mk_fault *reterr)
{
    struct mk_buf b = {0};
    int rv = read_named(path, &b, reterr);

    if (rv == 0)
        *ret = mk_arena_bytes(arena, mk_buf_bytes(&b));
    mk_buf_done(&b);
    return rv;
}

static int program_loader_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                               struct mk_fault *reterr)
{
    (void)l;
    return read_file(path, ret, reterr);
}

struct coa_loader *disk_loader(void)
{
    static struct coa_service_loader disk = COA_SERVICE_LOADER(program_loader_load, NULL);

    disk.services = coa_known_services();
    return &disk.loader;
}

/* The warnings about pins so far, as keys. A file that others refer to is read several times. */
static json_t *program_unpinned;

/** Notes a warning about pins. False: it was noted before. */
static bool program_note_unpinned(struct mk_str warning)
{
    if (program_unpinned == NULL)
        program_unpinned = json_object();
    if (json_object_get(program_unpinned, warning.p) != NULL)
        return false;
    json_object_set_new_nocheck(program_unpinned, warning.p, json_text(warning));
    return true;
}

void print_warnings(const struct coa_warnings *w)
{
    for (size_t i = 0; i < w->n; i++) {
        if (!coa_warning_is_unpinned(w, i) || program_note_unpinned(w->v[i]))
            complain(STATUS_DONE, "warning: %.*s", (int)w->v[i].n, w->v[i].p);
    }
}

void print_json_warned(json_t *taken)
{
    json_t *list = json_array(), *warning;
    const char *key;

    json_object_foreach(program_unpinned, key, warning)
    {
        json_array_append(list, warning);
    }
    if (json_array_size(list) > 0)
        json_object_set(taken, "unpinned", list);
    json_decref(list);
    print_report(taken);
}

/** Reports the error of a parser, or else its warnings. A status. */
static int program_loaded(int rv, const struct mk_fault *fault, const struct coa_warnings *w)
{
    if (rv != 0)
        return complain_from(STATUS_USAGE, fault, "%s", fault->text);
    print_warnings(w);
    return 0;
}

int load_coalition(struct coa_coalition_file *ret, const char *path)
{
    struct mk_buf b = {0};
    struct mk_fault fault = {{0}};
    int rv = read_file(path, &b, &fault);

    if (rv == 0)
        rv = coa_coalition_file_parse(ret, path, mk_buf_bytes(&b), disk_loader(), &fault);
    mk_buf_done(&b);
    return program_loaded(rv, &fault, &ret->warnings);
}

/* Under `up`, such a path stands for a file in memory. */
static bool program_is_code(const char *path)
{
    struct mk_buf text = {0};
    const bool is = path_exists(path) && (project_is_program(path) || code_is_module_path(path)) &&
                    !coa_overlay_read(path, &text);

    mk_buf_done(&text);
    return is;
}

int load_bindable(struct coa_coalition_file *ret, const char *path)
{
    struct mk_fault fault = {{0}};
    int rv;

    *ret = (struct coa_coalition_file){0};
    if (target_need_file(path) != 0)
        return STATUS_USAGE;
    path = target_file(path);
    rv = coa_file_open(ret, path, disk_loader(), &fault);
    if (rv != 0 && program_is_code(path))
        return complain_from(STATUS_USAGE, &fault, "%s",
                             target_fill("@ is an organism's code, but this command needs a "
                                         "coalition file; run `coalition up @ --dir run`, and name "
                                         "that directory instead",
                                         path));
    return program_loaded(rv, &fault, &ret->warnings);
}

int load_organism(struct coa_organism_file *ret, const char *path)
{
    struct mk_buf b = {0};
    struct mk_fault fault = {{0}};
    int rv = read_file(path, &b, &fault);

    if (rv == 0)
        rv = coa_organism_file_read(ret, path, mk_buf_bytes(&b), disk_loader(), &fault);
    mk_buf_done(&b);
    return program_loaded(rv, &fault, &ret->warnings);
}

int load_lattice(struct coa_lattice_file *ret, const char *path)
{
    struct mk_buf b = {0};
    struct mk_fault fault = {{0}};
    int rv = read_file(path, &b, &fault);

    if (rv == 0)
        rv = coa_lattice_file_parse(ret, path, mk_buf_bytes(&b), disk_loader(), &fault);
    mk_buf_done(&b);
    return program_loaded(rv, &fault, &ret->warnings);
}

int load_node(struct coa_node_file *ret, const char *path, struct mk_fault *reterr)
{
    struct mk_buf b = {0};
    int rv = target_kind_of(path) == TARGET_FILE ? read_file(path, &b, reterr)
                                                 : target_mismatch(path, "a node file", reterr);

    if (rv == 0)
        rv = coa_node_file_parse(ret, path, mk_buf_bytes(&b), reterr);
    if (rv == 0)
        code_view_node(path);
    mk_buf_done(&b);
    return rv;
}

int load_kind(enum coa_file_kind *ret, const char *path)
{
    struct mk_buf b = {0};
    struct mk_fault fault = {{0}};
    int rv;

    if (strcmp(path, "-") == 0)
        return complain(STATUS_USAGE, "FILE is -; this command reads it from a path");
    rv = read_file(path, &b, &fault);
    if (rv == 0)
        rv = coa_file_kind(ret, path, mk_buf_bytes(&b), &fault);
    mk_buf_done(&b);
    return rv == 0 ? 0 : complain_from(STATUS_USAGE, &fault, "%s", fault.text);
}

const struct mk_type *type_named(const char *text)
{
    static struct mk_arena arena; /* of the few types that a command line names */
    const struct mk_type *t = NULL;

    return coa_type_of(&t, coa_known_services(), mk_str_of(text), &arena, NULL) == 0 ? t : NULL;
}

/* --- JSON ----------------------------------------------------------------------------------- */

void print_json(json_t *taken)
{
    complain_release_report();
    json_dumpf(taken, stdout, JSON_COMPACT);
    putchar('\n');
    flush_output_quietly();
    json_decref(taken);
}

void print_report(json_t *taken)
{
    MK_AUTO_BUF(line);

    mk_json_write(&line, taken);
    complain_hold_report(mk_buf_str(&line));
}

json_t *json_surfaces(struct coa_surfaces s, const struct mk_id *stable_id)
{
    json_t *all = json_object();

    for (size_t i = 0; i < s.n; i++) {
        struct mk_id id = coa_surface_id_of(&s.v[i], stable_id);

        json_object_setn_new_nocheck(all, s.v[i].name.p, s.v[i].name.n, json_id(&id));
    }
    return all;
}
