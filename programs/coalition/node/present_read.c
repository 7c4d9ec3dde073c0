/* present_read.c - see present.h. */
#include "present.h"
#include "target.h"

#include <sys/stat.h>

void generations_read(struct generations *ret, const char *path)
{
    const enum target_kind kind = target_kind_of(path);
    const char *config = file_in_folder(path, "node.toml");
    struct stat st;

    *ret = (struct generations){program_io()};
    if (kind == TARGET_UP)
        generations_scan(ret, file_in_folder(path, "local.toml"), MK_STR("releases"));
    if (kind != TARGET_NODE && kind != TARGET_SOCIETY && kind != TARGET_FILE)
        return;
    if (stat(config, &st) == 0 && S_ISREG(st.st_mode)) /* a pipe can be opened only once */
        generations_load(program_io(), ret, config);
}

int present_read(struct present *ret, const char *path, struct mk_fault *reterr)
{
    *ret = (struct present){0};
    generations_read(&ret->generations, path);
    return present_complete(ret, path, reterr);
}
