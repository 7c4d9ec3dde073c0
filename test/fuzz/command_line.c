/* command_line.c - the program's option scanner: it ends, stays within the line, and takes every
 * word after `--` as it is. The input is the words, separated by NUL. */
#include "targets.h"

#include "../../programs/coalition/cli/arguments.h"

#include <string.h>

static bool command_line_is_value(const char *word)
{
    return word[0] == 'x';
}

static const struct cli_option options[] = {{"json", 'j'},
                                            {"key", 'k', "FILE"},
                                            {"key-type", 0, "TYPE"},
                                            {NULL, 'o', "OUT"},
                                            {"to", 't', "PEER", .is_value = command_line_is_value},
                                            {0}};

bool fuzz_command_line(const uint8_t *p, size_t n)
{
    char *text = mk_alloc(n + 1), **argv = mk_alloc((n + 1) * sizeof *argv);
    struct arguments line = {options, argv};
    size_t argc = 0, steps = 0;
    bool valid = true;

    if (n > 0)
        memcpy(text, p, n);
    for (size_t at = 0; at < n; at += strlen(text + at) + 1)
        argv[argc++] = text + at;
    for (struct argument a; (a = arguments_next(&line)).kind != ARGUMENT_END; steps++) {
        FUZZ_CHECK(steps < n && line.next <= argv + argc);
        FUZZ_CHECK(a.value == NULL || (a.value > a.typed && a.value <= text + n));
        FUZZ_CHECK(!line.options_ended || a.kind == ARGUMENT_POSITIONAL);
        if (a.kind == ARGUMENT_OPTION && a.option->is_value == NULL)
            FUZZ_CHECK((a.value != NULL) == (a.option->value != NULL));
        valid &=
            a.kind == ARGUMENT_OPTION || a.kind == ARGUMENT_JSON || a.kind == ARGUMENT_POSITIONAL;
    }
    FUZZ_CHECK(line.next == argv + argc);
    mk_free(argv);
    mk_free(text);
    return valid;
}

void fuzz_make_command_line(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const words[] = {"--js", "-jkx", "--key=", "--key-=a", "--out=b", "-t",
                                        "x",    "--",   "-5",     "-",        ""};

    for (uint64_t n = 1 + fuzz_below(r, 8); n > 0; n--) {
        const char *word = words[fuzz_below(r, MK_COUNT(words))];

        mk_buf_put(out, word, strlen(word) + 1);
    }
}
