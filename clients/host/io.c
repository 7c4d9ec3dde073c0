/* io.c - see io.h. */
#include "host/io.h"

#include <coalition/service.h>
#include <mosaik/text.h>

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int io_read(struct host_io *io, const char *path, struct mk_buf *out, struct mk_fault *reterr)
{
    return io->loader->load(io->loader, path, out, reterr);
}

int io_load(struct host_io *io, struct mk_arena *a, const char *path, struct mk_bytes *ret,
            struct mk_fault *reterr)
{
    struct mk_buf b = {0};
    const int rv = io_read(io, path, &b, reterr);

    if (rv == 0)
        *ret = mk_arena_bytes(a, mk_buf_bytes(&b));
    mk_buf_done(&b);
    return rv == 0 ? 0 : MK_EINVALID;
}

int io_load_organism(struct host_io *io, struct coa_organism_file *ret, const char *path,
                     struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv = io_read(io, path, &text, reterr);

    if (rv == 0)
        rv = coa_organism_file_read(ret, path, mk_buf_bytes(&text), io->loader, reterr);
    mk_buf_done(&text);
    return rv;
}

int io_write(struct host_io *io, const char *path, struct mk_bytes content, struct mk_fault *reterr)
{
    return mk_files_write(io->files, path, MK_FILES_SPARE_SECRETS, content, reterr);
}

bool io_has(struct host_io *io, const char *path)
{
    return mk_files_has(io->files, path);
}

const char *io_folder_of(struct mk_arena *a, const char *file)
{
    const char *slash = strrchr(file, '/');

    if (slash == NULL)
        return ".";
    return mk_arena_printf(a, "%.*s", slash == file ? 1 : (int)(slash - file), file);
}

void io_log(struct host_io *io, const struct mk_log_line *line)
{
    if (io->log != NULL)
        io->log(io, line);
}

void io_log_warning(struct host_io *io, const char *event, const char *what, const char *why)
{
    char text[512];

    (void)snprintf(text, sizeof text, "%s: %.400s", what, why);
    io_log(io, &(struct mk_log_line){event, .warning = true, .text = text});
}

void io_warn_all(struct host_io *io, const struct coa_warnings *w)
{
    if (io->warn != NULL)
        io->warn(io, w);
}

void io_warn(struct host_io *io, const char *fmt, ...)
{
    char text[1024];
    struct mk_str warning;
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    warning = mk_str_of(text);
    io_warn_all(io, &(struct coa_warnings){.v = &warning, .n = 1});
}

void io_enter_node(struct host_io *io, const char *config)
{
    if (io->reads_node != NULL)
        io->reads_node(config);
}
