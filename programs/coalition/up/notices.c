/* notices.c - see notices.h. */
#include "notices.h"

#include <mosaik/text.h>

#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/types.h>
#include <unistd.h>

static const char *const notices_kinds[] = {
    [MK_NOTICE_RULE_FAILED] = "rule_failed", [MK_NOTICE_TIMER_FAILED] = "timer_failed",
    [MK_NOTICE_SKIPPED] = "skipped",         [MK_NOTICE_LAYOUT] = "layout",
    [MK_NOTICE_OUTSIDE] = "outside",         [MK_NOTICE_STOPPED] = "stopped",
    [MK_NOTICE_LISTENING] = "listening",     [MK_NOTICE_ENDED] = "ended"};

void notices_append(const char *path, const struct mk_notice *notice)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    struct mk_buf line = {0};

    if (fd < 0)
        return;
    mk_buf_printf(&line, "%s %s ", notices_kinds[notice->kind], mk_cause_name(notice->cause));
    for (const char *c = notice->text; *c != '\0'; c++) /* a text must not begin another line */
        mk_buf_put_u8(&line, iscntrl((unsigned char)*c) ? '?' : (uint8_t)*c);
    mk_buf_put_u8(&line, '\n');
    (void)!write(fd, line.p, line.n);
    close(fd);
    mk_buf_done(&line);
}

static bool notices_parse(struct mk_notice *ret, const char *line)
{
    struct mk_str rest = mk_str_of(line);
    const struct mk_str kind = mk_str_cut(&rest, ' '), cause = mk_str_cut(&rest, ' ');

    for (size_t i = 0; i < MK_COUNT(notices_kinds); i++) {
        if (mk_str_is(kind, notices_kinds[i])) {
            *ret = (struct mk_notice){(enum mk_notice_kind)i, mk_cause_named(cause),
                                      rest.n > 0 ? rest.p : ""};
            return true;
        }
    }
    return false;
}

bool notices_read(const char *path, uint64_t *io_offset,
                  void (*visit)(void *arg, const struct mk_notice *notice), void *arg)
{
    FILE *file = fopen(path, "re");
    struct mk_notice notice;
    char *line = NULL;
    size_t size = 0;
    ssize_t n;

    if (file == NULL)
        return false;
    (void)fseeko(file, (off_t)*io_offset, SEEK_SET);
    while ((n = getline(&line, &size, file)) > 0 && line[n - 1] == '\n') {
        *io_offset += (uint64_t)n;
        line[n - 1] = '\0';
        if (notices_parse(&notice, line))
            visit(arg, &notice);
    }
    free(line);
    (void)fclose(file);
    return true;
}
