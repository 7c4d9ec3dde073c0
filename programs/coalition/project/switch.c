/* switch.c - chooses the program that runs a command, and executes it (project.h). */
#include "code.h"
#include "known_services.h"
#include "native.h"
#include "node/host.h"
#include "past/past.h"
#include "present.h"
#include "project.h"
#include "self.h"
#include "target.h"

#include "wasm/locate.h"
#include "wasm/module.h"

#include <internal/libc.h>
#include <internal/node_program.h>
#include <internal/os.h>
#include <mosaik/text.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Set for a process whose program was already chosen, so that it does not switch again. Its
 * value is the path of the executable that chose it, if that is known. */
#define CHOSEN "COALITION_PROGRAM_CHOSEN"
#define ADVICE "; for an organism with its own program, "
#define ADVICE_HANDSHAKE                                                      \
    "; clients can instead name the directory that its operator writes with " \
    "`coalition handshake FILE -o DIR --program PROGRAM`"

static const char *const *arguments;
static const char *option_value; /* the last --program */
/* Its distinct values, if all are scripts. In a node file, the interpreter takes one more word. */
static const char *scripts[COA_PROGRAM_WORDS_MAX];
static const char *running = "";   /* the command's name */
static struct mk_buf host_modules; /* the paths of those that a `host` command names */
static bool chosen, wants_layouts;
static const char *chooser, *trusted_engine;
static struct mk_arena arena; /* until the program ends */

void project_note_arguments(char **argv)
{
    const char *value = getenv(CHOSEN);

    arguments = words_join(&arena, (const char *const *)argv + 1, (const char *const[]){NULL});
    chosen = value != NULL;
    if (chosen && value[0] == '/')
        chooser = mk_arena_printf(&arena, "%s", value);
    wasm_locate_set_launcher(chooser);
    unsetenv(CHOSEN);
}

const char *const *project_arguments(void)
{
    return arguments;
}

const char *project_origin(void)
{
    return chooser != NULL ? chooser : self_executable();
}

bool project_was_named(void)
{
    return option_value != NULL || (!chosen && *coa_added_services() != NULL);
}

bool project_has_option(void)
{
    return option_value != NULL || host_modules.n > 0;
}

void project_pin_children(void)
{
    if (setenv(CHOSEN, project_origin() != NULL ? project_origin() : "1", 1) != 0)
        complain_exit(complain(STATUS_CHECK, "cannot set " CHOSEN ": %s", strerror(errno)));
}

void project_unpin_children(void)
{
    unsetenv(CHOSEN);
}

static bool switch_needs_code(const char *command)
{
    static const char *const commands[] = {
        "backup", "check organism", "compose",  "handshake", "host", "organism",
        "replay", "restore",        "services", "up",        "fork", "check upgrade"};

    for (size_t i = 0; i < MK_COUNT(commands); i++) {
        if (strcmp(command, commands[i]) == 0)
            return true;
    }
    return mk_str_starts(mk_str_of(command), "host ") && strcmp(command, "host stop") != 0;
}

static void switch_take_program(const struct cli_option *o, const char *value)
{
    const char *path = host_absolute(&arena, value);
    size_t i = 0;

    (void)o;
    if (option_value != NULL && !(project_is_script(option_value) && project_is_script(value))) {
        if (!chosen && strcmp(option_value, value) != 0)
            complain(STATUS_DONE,
                     "warning: only Python scripts can be combined, so --program %s replaces the "
                     "earlier ones",
                     value);
        memset(scripts, 0, sizeof scripts);
    }
    option_value = value;
    while (scripts[i] != NULL && strcmp(scripts[i], path) != 0)
        i++;
    if (i == MK_COUNT(scripts) - 1)
        wrong_usage("--program may be given at most %zu times", i);
    scripts[i] = project_is_script(value) ? path : NULL;
}

/* A node runs any number of modules, beside one executable or several scripts. */
static void switch_take_for_host(const struct cli_option *o, const char *value)
{
    if (code_is_module_path(value))
        mk_buf_put(&host_modules, &value, sizeof value);
    else
        switch_take_program(o, value);
}

static bool switch_give_host_modules(void)
{
    const char *const *paths = (const void *)host_modules.p;

    for (size_t i = 0; i < host_modules.n / sizeof *paths; i++) {
        if (code_give(paths[i]) != 0)
            complain_exit(STATUS_USAGE);
    }
    return host_modules.n > 0;
}

const struct cli_option *project_option(const char *command)
{
    static const struct cli_option option = {
        "program", 0, "FILE",
        "The executable, Python script or WebAssembly module of an organism that is not built in; "
        "repeat it for several scripts",
        .take = switch_take_program};
    static const struct cli_option of_host = {
        "program", 0, "FILE",
        "The executable, Python script or WebAssembly module of an organism that is not built in; "
        "repeat it for several scripts or modules",
        .take = switch_take_for_host};
    const bool is_client = strcmp(command, "call") == 0 || strcmp(command, "committee") == 0 ||
                           strcmp(command, "status") == 0;

    if (mk_str_starts(mk_str_of(command), "host") && switch_needs_code(command))
        return &of_host;
    return is_client || switch_needs_code(command) ? &option : NULL;
}

const char *project_advice(void)
{
    if (option_value != NULL)
        return "; the program of --program does not define that type, so name this organism's own";
    if (switch_needs_code(running))
        return ADVICE "run that or name it with --program";
    if (project_option(running) != NULL)
        return ADVICE "add `--program NAME.py` or `--program ./NAME`" ADVICE_HANDSHAKE;
    return ADVICE "repeat the command with that in place of `coalition`, such as `./NAME` or "
                  "`python3 NAME.py`" ADVICE_HANDSHAKE;
}

static bool switch_has_extension(const char *path, const char *extension)
{
    const char *dot = strrchr(path, '.');

    return dot != NULL && strcmp(dot, extension) == 0;
}

bool project_is_script(const char *path)
{
    return switch_has_extension(path, ".py");
}

/* Somebody else's file must not run because its name looks like that of a coalition file. A text
 * with `#!` is valid TOML, so only machine code counts: ELF, and thin or universal Mach-O. */
static bool switch_is_executable(const char *path)
{
    static const char *const marks[] = {"\177ELF", "\xcf\xfa\xed\xfe", "\xca\xfe\xba\xbe"};
    char first[4] = {0};
    struct stat st;
    bool is = false;
    int fd;

    if (strchr(mk_file_name(path), '.') != NULL || stat(path, &st) != 0 || !S_ISREG(st.st_mode) ||
        access(path, X_OK) != 0)
        return false;
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    if (mk_os_read(fd, first, sizeof first) == sizeof first) {
        for (size_t i = 0; i < MK_COUNT(marks); i++)
            is |= memcmp(first, marks[i], sizeof first) == 0;
    }
    close(fd);
    return is;
}

bool project_is_program(const char *path)
{
    return project_is_script(path) ? target_kind_of(path) == TARGET_FILE
                                   : switch_is_executable(path);
}

/* pipx and uv install the wheel into an environment that is never activated. */
const char *project_python(void)
{
    const char *beside = self_beside("python3");

    if (getenv("VIRTUAL_ENV") == NULL && beside != NULL && self_beside("../pyvenv.cfg") != NULL)
        return beside;
    return "python3";
}

/** Never returns. file is a path, and is not searched for; `more` goes before the arguments. */
static void switch_execute(const char *file, const char *const *more)
{
    const char *path = file[0] == '/' ? file : mk_arena_printf(&arena, "./%s", file);
    const char *const start[] = {project_python(), path, NULL};
    const char *const *words = words_join(&arena, project_is_script(path) ? start : start + 1,
                                          words_join(&arena, more, arguments));

    if (!path_exists(path))
        complain_exit(complain(STATUS_USAGE,
                               "cannot run %s: %s; build it, or give its path with --program", file,
                               strerror(errno)));
    project_pin_children();
    execvp(words[0], (char *const *)words);
    complain_exit(complain(STATUS_USAGE, "cannot run %s: %s", words[0], strerror(errno)));
}

/* It only warns, since a script may extend its own search path. The current folder is taken off
 * that path before anything is imported. */
static void switch_check_package(const char *script)
{
    static const char probe[] =
        "import sys; sys.path[0:sys.path[0] == ''] = [sys.argv[1]]\n"
        "import importlib.util\n"
        "if not getattr(importlib.util.find_spec('coalition'), 'origin', None):\n"
        "    print('warning:', sys.executable, 'lacks the package `coalition`; install it with "
        "`pipx install .` in a clone and use that command, or with pip in the active virtual "
        "environment', file=sys.stderr)";
    const char *const words[] = {project_python(), "-c", probe,
                                 mk_files_beside(&arena, script, MK_STR(".")), NULL};
    const pid_t child = fork();

    if (child == 0) {
        execvp(words[0], (char *const *)words);
        _exit(EXIT_FAILURE);
    }
    if (child > 0)
        (void)mk_os_wait(child);
}

/* A script without an organism would ignore the command and report success. The organism package
 * reports one that imports it, and one that imports or executes other code may be a wrapper. */
static void switch_check_organism(const char *script)
{
    struct mk_bytes bytes;

    if (load_kept(&arena, script, &bytes, NULL) != 0)
        return;
    for (struct mk_str rest = mk_bytes_str(bytes); rest.n > 0;) {
        const char *line = mk_arena_str(&arena, mk_str_cut(&rest, '\n')).p;

        if (strstr(line, "organism") != NULL || strstr(line, "exec") != NULL ||
            /* messages: data, an author's source code */
            (strstr(line, "import") != NULL && strstr(line, "from coalition import") != line))
            return;
    }
    complain(STATUS_DONE,
             "warning: %s seems to run no organism; name a script that defines a subclass of "
             "coalition.organism.Organism and calls its main()",
             script);
}

/** Never returns. The user named the file. Frequent commands, like `call`, check no package. */
static void switch_execute_named(const char *file)
{
    if (project_is_script(file))
        switch_check_organism(file);
    if (project_is_script(file) && path_exists(file) && switch_needs_code(running))
        switch_check_package(file);
    switch_execute(file, scripts + 1); /* the first script loads the others */
}

/** Never returns. */
static void switch_execute_trial(const char *file)
{
    if (code_given_path() != NULL ||
        (option_value != NULL && (scripts[1] != NULL || strcmp(option_value, file) != 0)))
        wrong_usage("%s is a program; leave --program out", file);
    if (!path_exists(file))
        complain_exit(complain(STATUS_USAGE, "%s: %s", file, strerror(errno)));
    switch_execute_named(file);
}

/** Why a node file is not this user's own settings; NULL if it is. */
static const char *switch_distrust(const char *config, const struct stat *st)
{
    char path[PATH_MAX];

    if (st->st_uid != geteuid() && st->st_uid != 0)
        return "belongs to another user";
    if ((st->st_mode & S_IWOTH) != 0)
        return "is writable by everybody";
    if (realpath(config, path) == NULL)
        return "has no absolute path";
    for (char *slash = strrchr(path, '/'); slash > path; slash = strrchr(path, '/')) {
        *slash = '\0';
        if (target_kind_of(path) == TARGET_BACKUP)
            return "is part of a backup";
    }
    return NULL;
}

/* The command itself reports a file that cannot be read. A pipe could not be read twice. */
static bool switch_read_program(struct coa_node_program *ret, struct stat *ret_st,
                                const char *config)
{
    struct mk_bytes text;

    return stat(config, ret_st) == 0 && S_ISREG(ret_st->st_mode) &&
           load_kept(&arena, config, &text, NULL) == 0 && project_read(ret, config, text, &arena) &&
           ret->words[0] != NULL;
}

/** Never returns. The words are the `program` of that node file. */
static void switch_execute_stored(const char *config, const char *const *words)
{
    switch_execute(mk_files_beside(&arena, config, mk_str_of(words[0])),
                   past_script_words(&arena, config, words + 1));
}

static void switch_by_node_file(const char *command, const char *config)
{
    struct coa_node_program program;
    const char *reason;
    struct stat st;

    if (!switch_read_program(&program, &st, config))
        return;
    reason = switch_distrust(config, &st);
    if (reason != NULL)
        complain_exit(
            complain(STATUS_USAGE,
                     "%s %s, so its `program` is not run; name one that you trust with --program",
                     config, reason));
    if (strcmp(command, PROJECT_RUNS_NODE) == 0)
        native_resume(config);
    reason = project_missing(&arena, config);
    if (reason != NULL)
        complain_exit(complain(STATUS_USAGE, "%s", reason));
    if (strcmp(command, PROJECT_RUNS_NODE) == 0)
        project_record_node(target_directory(config), program.words);
    switch_execute_stored(config, program.words);
}

/* For a node that was started by its organism's program, and not through its node file. */
static void switch_record_self(const char *config)
{
    struct coa_node_program program;
    struct stat st;

    if (switch_read_program(&program, &st, config) && project_is_self(&program))
        project_record_node(target_directory(config), program.words);
}

static bool switch_node_lacks_code(const char *dir)
{
    struct mk_fault why = {{0}};
    struct present p;
    const bool lacks = mk_cause_of(present_read(&p, dir, &why), &why) == MK_CAUSE_UNKNOWN_CONTENT;

    present_done(&p);
    return lacks;
}

static void switch_by_node_record(const char *command, const char *dir)
{
    const char *config = file_in_folder(dir, "node.toml"), *missing;
    const bool diagnoses = strcmp(command, "doctor") == 0;
    struct coa_node_program program;
    struct stat st;

    if (!switch_read_program(&program, &st, config) || switch_distrust(config, &st) != NULL ||
        !project_is_node_recorded(dir, program.words))
        return;
    /* A proposed program may have added layouts. */
    wants_layouts |= (strcmp(command, "call") == 0 || strcmp(command, "get") == 0) &&
                     target_has(dir, PROGRAM_SWITCH);
    if (!switch_needs_code(command) && !diagnoses && !wants_layouts && !switch_node_lacks_code(dir))
        return;
    missing = project_missing(&arena, config);
    if (missing == NULL)
        switch_execute_stored(config, program.words);
    if (!diagnoses) /* `doctor` reports it as a finding */
        complain(STATUS_DONE, "warning: %s", missing);
}

/** The node's directory in an argument such as DIR, ROLE=DIR or DIR:PART; else NULL. */
static const char *switch_node_in(const char *argument)
{
    const char *equals = strchr(argument, '=');
    const char *rest = equals != NULL ? equals + 1 : argument;
    const char *const paths[] = {argument, rest,
                                 mk_arena_printf(&arena, "%.*s", (int)strcspn(rest, ":"), rest)};

    for (size_t i = 0; i < MK_COUNT(paths); i++) {
        if (target_kind_of(paths[i]) == TARGET_NODE)
            return paths[i];
    }
    return NULL;
}

/* These options name a node to ask or a directory to write, whose files are not read. */
static bool switch_stands_for_file(const char *before, const char *argument)
{
    static const char *const options[] = {"--node", "-n", "--dir", "-d", "--output", "-o"};
    const struct mk_str option =
        argument[0] == '-' ? (struct mk_str){argument, strcspn(argument, "=")} : mk_str_of(before);

    for (size_t i = 0; i < MK_COUNT(options); i++) {
        if (mk_str_is(option, options[i]))
            return false;
    }
    return true;
}

/* These must work while the organism's program is broken, and read none of its files. */
static bool switch_is_about_process(const char *command)
{
    return strcmp(command, "host stop") == 0 || strcmp(command, "page") == 0;
}

void project_switch_by_node(const char *command)
{
    if (chosen || *coa_added_services() != NULL || switch_is_about_process(command))
        return;
    for (size_t i = 1; arguments[0] != NULL && arguments[i] != NULL; i++) {
        const char *dir = switch_node_in(arguments[i]);

        if (dir != NULL && switch_stands_for_file(arguments[i - 1], arguments[i]))
            switch_by_node_record(command, dir);
    }
}

void project_switch_for_layouts(void)
{
    wants_layouts = true;
    project_switch_by_node(running);
}

/* Other commands need the code only to read a hand-written file. They stay fast otherwise, and
 * keep working while the project is broken. */
static void switch_by_project(const char *command, const struct words *w)
{
    const bool needs_code = switch_needs_code(command);
    const char *program = NULL;

    for (unsigned i = 0; i < w->n && program == NULL; i++) {
        if (needs_code || switch_has_extension(w->v[i], ".toml"))
            program = project_find(&arena, w->v[i]);
    }
    if (program == NULL && needs_code)
        program = project_find(&arena, ".");
    for (unsigned i = 0; program != NULL && i < w->n; i++) {
        if (code_is_named_in(w->v[i]))
            return;
    }
    if (program != NULL && path_exists(program))
        switch_execute(program, (const char *const[]){NULL});
    if (program != NULL)
        complain(STATUS_DONE, "warning: %s does not exist; build the project first", program);
    else if (needs_code && path_exists(PROJECT_RECORD))
        complain(STATUS_DONE, "warning: this project was moved, copied or created by another user, "
                              "so its code is not run; if you trust it, name it with --program");
}

/* Root must not run a program that the service's user can name, so it first becomes that user. */
static void switch_to_service_user(const char *dir)
{
    const int status = host_is_service(dir) ? host_become_owner(HOST_DIR) : 0;

    if (status != 0)
        complain_exit(status);
}

/** Does the command line name a WebAssembly module? Then no other program is needed. */
static bool switch_takes_module(const char *command, const struct words *w)
{
    static const char *const commands[] = {"check organism", "compose", "organism", "services",
                                           "up"};
    const char *path =
        option_value != NULL && code_is_module_path(option_value) ? option_value : NULL;

    for (size_t k = 0; k < MK_COUNT(commands); k++) {
        const unsigned i = strcmp(command, "compose") == 0 ? 2 : 0;

        if (strcmp(command, commands[k]) == 0 && i < w->n && code_is_module_path(w->v[i]))
            path = w->v[i];
    }
    if (path == NULL)
        return false;
    if (option_value != NULL && strcmp(option_value, path) != 0)
        wrong_usage("%s is a WebAssembly module; leave --program out", path);
    option_value = NULL;
    if (code_give(path) != 0)
        complain_exit(STATUS_USAGE);
    if (strcmp(command, "handshake") == 0 || strcmp(command, "call") == 0)
        code_view_given_as_upgrade();
    return true;
}

/* The library is native code, so it needs the same trust as `program`. `up` pins its members,
 * because its directory may have come from somebody else. */
static void switch_choose_engine(const char *config)
{
    struct coa_node_program file;
    const char *reason;
    struct mk_bytes text;
    struct stat st;

    if (stat(config, &st) != 0 || !S_ISREG(st.st_mode) ||
        load_kept(&arena, config, &text, NULL) != 0 || !project_read(&file, config, text, &arena) ||
        file.engine == NULL ||
        (chosen && !project_is_self(&file) &&
         !project_is_node_recorded(target_directory(config), file.words)))
        return;
    reason = switch_distrust(config, &st);
    if (reason != NULL)
        complain_exit(complain(STATUS_USAGE,
                               "%s %s, so its `wasmtime` is not loaded; remove that key, and "
                               "set COALITION_WASMTIME",
                               config, reason));
    trusted_engine = host_absolute(&arena, mk_files_beside(&arena, config, mk_str_of(file.engine)));
    wasm_engine_set_library(trusted_engine);
}

const char *project_engine(void)
{
    return trusted_engine;
}

void project_switch(const char *command, const struct words *w)
{
    const bool decides = strcmp(command, "host agree") == 0 ||
                         strcmp(command, "host remove") == 0 ||
                         strcmp(command, "host recover") == 0;
    const bool acts_as_node = decides || strcmp(command, PROJECT_RUNS_NODE) == 0 ||
                              strcmp(command, "backup") == 0 || strcmp(command, "fork") == 0;
    bool takes_module;

    running = command;
    if (decides || strcmp(command, "upgrade") == 0)
        switch_to_service_user(w->v[0]);
    if (strcmp(command, PROJECT_RUNS_NODE) == 0 && *coa_added_services() != NULL)
        switch_record_self(file_in_folder(w->v[0], "node.toml"));
    if (acts_as_node)
        switch_choose_engine(file_in_folder(w->v[0], "node.toml"));
    takes_module = switch_give_host_modules() || switch_takes_module(command, w);
    if (chosen)
        return;
    if (strcmp(command, "up") == 0 && project_is_program(w->v[0]))
        switch_execute_trial(w->v[0]);
    if (option_value != NULL)
        switch_execute_named(scripts[1] != NULL ? scripts[0] : option_value);
    if (strcmp(command, "compose") == 0 && w->n > 2 && strcmp(w->v[0], "organism") == 0 &&
        project_is_script(w->v[2]))
        switch_execute_named(w->v[2]);
    if (*coa_added_services() != NULL) /* the user has started an organism's program directly */
        return;
    if (strcmp(command, "host start") == 0 && (w->n == 0 || target_has(w->v[0], "node.toml")))
        return; /* the node switches by itself */
    if (acts_as_node)
        switch_by_node_file(command, file_in_folder(w->v[0], "node.toml"));
    project_switch_by_node(command);
    if (!takes_module)
        switch_by_project(command, w);
}
