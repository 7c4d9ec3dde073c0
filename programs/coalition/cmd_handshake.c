/* cmd_handshake.c - `coalition handshake`: what an operator publishes, as a page and as JSON. */
#include "handshake.h"
#include "program.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define PATH_BYTES 4096u

struct input {
    struct words words; /* FILE */
    const char *dir;
    bool strict;
};

static void handshake_parse(struct input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"output", 'o', "DIR", "Where to write both files (default: the current directory)",
         .text = &in->dir},
        {"strict", 's', NULL, "Exit with 1 if any fact is not stated", .given = &in->strict},
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE",
        .about = "Write the handshake of a coalition, an organism or a lattice as NAME.html and "
                 "NAME.json.\vA fact that integrators need and the file lacks appears as \"not "
                 "stated\".",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };

    parse_command(&in->words, &syntax, argc, argv);
}

static int handshake_of_coalition(struct handshake *ret, const char *path)
{
    struct coa_coalition_file f;
    int status = load_coalition(&f, path);

    if (status != 0)
        return status;
    handshake_coalition(ret, &f);
    coa_coalition_file_done(&f);
    return 0;
}

static int handshake_of_organism(struct handshake *ret, const char *path)
{
    struct coa_organism_file f;
    int status = load_organism(&f, path);

    if (status != 0)
        return status;
    handshake_organism(ret, &f);
    coa_organism_file_done(&f);
    return 0;
}

static int handshake_of_lattice(struct handshake *ret, const char *path)
{
    struct coa_lattice_file f;
    int status = load_lattice(&f, path);

    if (status != 0)
        return status;
    handshake_lattice(ret, &f);
    coa_lattice_file_done(&f);
    return 0;
}

static int handshake_read(struct handshake *ret, const char *path)
{
    enum coa_file_kind kind;
    int status = load_kind(&kind, path);

    if (status != 0)
        return status;
    switch (kind) {
    case COA_FILE_COALITION:
        return handshake_of_coalition(ret, path);
    case COA_FILE_ORGANISM:
        return handshake_of_organism(ret, path);
    case COA_FILE_LATTICE:
        return handshake_of_lattice(ret, path);
    }
    return STATUS_USAGE;
}

#define FILE_NAME_BYTES (MK_NAME_MAX + 18)

/* A file name out of a name. An ASCII character that is no letter, digit, dot, dash or underscore
 * becomes a dash, as does a dot in front; then a hash of the name follows, to keep names apart. */
static void handshake_file_name(char out[FILE_NAME_BYTES], const char *name)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    struct mk_id hash = mk_hash(MK_BYTES(name, strlen(name)));
    char hex[MK_ID_HEX];

    snprintf(out, MK_NAME_MAX + 1, "%s", name);
    for (char *c = out; *c != '\0'; c++) {
        if (((unsigned char)*c < 0x80 && strchr(plain, *c) == NULL) || (c == out && *c == '.'))
            *c = '-';
    }
    if (strcmp(out, name) != 0)
        snprintf(out + strlen(out), FILE_NAME_BYTES - MK_NAME_MAX, "-%.16s", mk_id_hex(&hash, hex));
}

static int handshake_put_file(const char *dir, const char *name, const struct mk_buf *content,
                              json_t *files)
{
    struct mk_fault fault = {{0}};
    char path[PATH_BYTES];
    int rv;

    if (snprintf(path, sizeof path, "%s/%s", dir, name) >= (int)sizeof path)
        return complain(STATUS_USAGE, "%s: the path is too long; use a shorter one", dir);
    rv = write_file(path, mk_buf_bytes(content), 0644, &fault);
    if (rv != 0)
        return complain_of(rv, &fault);
    json_array_append_new(files, json_string(path));
    return 0;
}

static int handshake_dump_json(const char *bytes, size_t n, void *out)
{
    mk_buf_put(out, bytes, n);
    return 0;
}

static void handshake_put_json(struct mk_buf *out, const struct handshake *h)
{
    json_t *all = json_copy(h->facts);

    json_object_set(all, "missing", h->missing);
    json_dump_callback(all, handshake_dump_json, out, JSON_INDENT(2));
    mk_buf_put_u8(out, '\n');
    json_decref(all);
}

static int handshake_write_both(const struct input *in, const struct handshake *h, json_t *files)
{
    const char *dir = in->dir != NULL ? in->dir : ".";
    char base[FILE_NAME_BYTES], page_name[FILE_NAME_BYTES + 5], json_name[FILE_NAME_BYTES + 5];
    struct mk_buf page = {0}, text = {0};
    int status;

    if (mkdir_durably(dir, 0755) != 0 && errno != EEXIST)
        return complain(errno == ENOENT || errno == ENOTDIR ? STATUS_USAGE : STATUS_CHECK, "%s: %s",
                        dir, strerror(errno));
    handshake_file_name(base, json_string_value(json_object_get(h->facts, "name")));
    snprintf(page_name, sizeof page_name, "%s.html", base);
    snprintf(json_name, sizeof json_name, "%s.json", base);
    handshake_page(&page, h, json_name);
    handshake_put_json(&text, h);
    status = handshake_put_file(dir, page_name, &page, files);
    if (status == 0)
        status = handshake_put_file(dir, json_name, &text, files);
    mk_buf_done(&page);
    mk_buf_done(&text);
    return status;
}

static void handshake_print_text(const json_t *files, const json_t *missing)
{
    size_t i;
    json_t *v;

    json_array_foreach(files, i, v)
    {
        puts(json_string_value(v));
    }
    json_array_foreach(missing, i, v)
    {
        printf("not stated: %s\n", json_string_value(v));
    }
}

int cmd_handshake(int argc, char **argv)
{
    struct input in = {0};
    struct handshake h;
    json_t *files;
    size_t n;
    int status;

    handshake_parse(&in, argc, argv);
    status = handshake_read(&h, in.words.v[0]);
    if (status != 0)
        return status;
    files = json_array();
    status = handshake_write_both(&in, &h, files);
    n = json_array_size(h.missing);
    if (status == 0 && in.words.json)
        print_json(json_pack("{s:O, s:O}", "files", files, "missing", h.missing));
    else if (status == 0)
        handshake_print_text(files, h.missing);
    if (status == 0 && in.strict && n > 0)
        status = complain(STATUS_CHECK, "%s: %zu facts of the handshake are not stated, first %s",
                          in.words.v[0], n, json_string_value(json_array_get(h.missing, 0)));
    json_decref(files);
    handshake_done(&h);
    return status;
}
