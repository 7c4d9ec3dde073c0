/* start_lines.c - the command lines that 0.7.0 has left in units and in running processes:
 *
 *   society start DIR --foreground            a society's unit
 *   society start DIR --resume [--timeout 2]  a boot script, or a gateway after a reboot
 *   society run DIR                           a society's supervisor
 *   node --join --renew-tickets ... DIR       any other supervisor, and an organism's executable
 *   node FILE --found --rule-output ...       `up`
 *   node --log json $OPTIONS node.toml        the system service, and the Kubernetes manifest
 *
 * Today's unit of the system service still gets the $OPTIONS that its owner wrote for `node`.
 *
 * project_arguments() keeps the line as it came. So an organism's executable of 0.7.0, whose `host
 * start` executes our `node`, gets `node` back, and the two do not call each other for ever. */
#include "past.h"
#include "program.h"
#include "society/society.h"
#include "supervisor/supervisor.h"

#include <internal/cleanup.h>
#include <mosaik/text.h>

#include <string.h>

static struct mk_arena lines_arena; /* until the program ends */

/** Both end with NULL. `*` stands for any word, and `...` for all that are left. */
static bool lines_match(char *const *argv, const char *const *pattern)
{
    for (; *pattern != NULL && strcmp(*pattern, "...") != 0; pattern++, argv++) {
        if (*argv == NULL || (strcmp(*pattern, "*") != 0 && strcmp(*pattern, *argv) != 0))
            return false;
    }
    return *pattern != NULL || *argv == NULL;
}

#define LINES_MATCH(argv, ...) lines_match((argv) + 1, (const char *const[]){__VA_ARGS__, NULL})

/* Only the command changes, so that the owner's edits stay. The manager reads the file again at the
 * next boot or login. If it cannot be written, its line is simply translated again. */
static void lines_rewrite_unit(const char *dir)
{
    static const char *const changes[][2] = {{"\" society start \"", "\" host start \""},
                                             {"<string>society</string>", "<string>host</string>"},
                                             {"society start`", "host start`"},
                                             {"society stop`", "host stop`"}};
    const char *path = society_unit_path(&lines_arena, dir);
    MK_AUTO_BUF(text);
    struct mk_bytes old;

    if (load_kept(&lines_arena, path, &old, NULL) != 0)
        return;
    for (struct mk_str rest = mk_bytes_str(old); rest.n > 0;) {
        size_t i = 0;

        while (i < MK_COUNT(changes) && !mk_str_skip(&rest, changes[i][0]))
            i++;
        if (i < MK_COUNT(changes)) {
            mk_buf_put_str(&text, changes[i][1]);
        } else {
            mk_buf_put(&text, rest.p++, 1);
            rest.n--;
        }
    }
    if (!mk_bytes_eq(old, mk_buf_bytes(&text)))
        (void)write_file(path, mk_buf_bytes(&text), 0644, NULL); /* see above */
}

/** An option of `node` as `host start` spells it; NULL if it always does that. */
static const char *lines_option(const char *word)
{
    static const char *const options[][2] = {
        {"--join", NULL},          {"-j", NULL},
        {"--renew-tickets", NULL}, {"-f", "--found"},
        {"-H", "--http"},          {"-l", "--log"},
        {"-a", "--set-aside"},     {"--rule-output", "--under-up"}};

    for (size_t i = 0; i < MK_COUNT(options); i++) {
        if (strcmp(word, options[i][0]) == 0)
            return options[i][1];
    }
    return word;
}

static char **lines_unsupervised(int *io_argc, char **argv, int skipped)
{
    static char host[] = "host", start[] = "start", unsupervised[] = "--unsupervised";
    char **line = mk_arena_take(&lines_arena, ((size_t)*io_argc + 3) * sizeof *line);
    int n = 0;

    line[n++] = argv[0];
    line[n++] = host;
    line[n++] = start;
    line[n++] = unsupervised;
    for (int i = 1 + skipped; i < *io_argc; i++) {
        const char *word = lines_option(argv[i]);

        if (word != NULL)
            line[n++] = mk_arena_printf(&lines_arena, "%s", word);
    }
    *io_argc = n;
    return line;
}

static bool lines_name_node_file(int argc, char *const *argv)
{
    return strcmp(argv[argc - 1], "node.toml") == 0;
}

char **past_service_options(int *io_argc, char **argv)
{
    if (LINES_MATCH(argv, "host", "start", "--unsupervised", "--log", "json", "...") &&
        lines_name_node_file(*io_argc, argv))
        return lines_unsupervised(io_argc, argv, /* skipped= */ 3);
    return argv;
}

char **past_start_line(int *io_argc, char **argv)
{
    if (LINES_MATCH(argv, "society", "start", "*", "--foreground") ||
        LINES_MATCH(argv, "society", "start", "*", "--resume") ||
        LINES_MATCH(argv, "society", "start", "*", "--resume", "--timeout", "2")) {
        lines_rewrite_unit(argv[3]);
        argv[1] = mk_arena_printf(&lines_arena, "host");
        return argv;
    }
    if (LINES_MATCH(argv, "society", "run", "*") &&
        supervisor_holder(argv[3], SUPERVISOR_RUNS) != 0)
        return lines_unsupervised(io_argc, argv, /* skipped= */ 2);
    if (LINES_MATCH(argv, "node", "--join", "--renew-tickets", "...") ||
        LINES_MATCH(argv, "node", "*", "--found", "--rule-output", "...") ||
        (LINES_MATCH(argv, "node", "--log", "json", "...") && lines_name_node_file(*io_argc, argv)))
        return lines_unsupervised(io_argc, argv, /* skipped= */ 1);
    return argv;
}
