/* host_edit.c - changes one key of an existing node file (host.h). */
#include "host.h"
#include "target.h"

#include <coalition/changes.h>

#include <sys/stat.h>

int host_set_key(struct mk_buf *io, const char *key, const char *value)
{
    struct mk_fault why = {{0}};
    struct coa_node_file check;
    int rv = coa_text_set(io, key, value, &why);

    if (rv == 0)
        rv = coa_node_file_parse(&check, HOST_CONFIG, mk_buf_bytes(io), &why);
    if (rv != 0)
        return complain_from(STATUS_CHECK, &why,
                             "cannot set `%s` (%s); edit the node file, and restart the node", key,
                             why.text);
    coa_node_file_done(&check);
    return 0;
}

int host_rewrite_file(const char *config, struct mk_bytes text)
{
    const char *dir = target_directory(config);
    struct stat mode; /* the file may hold a proxy's password */
    int status = host_is_service(dir) ? host_become_owner(dir) : 0;

    if (status == 0) /* the new file is the caller's, so a later check would pass */
        status = host_check_owner(dir, config);
    if (status == 0)
        status = save_file(config, text, stat(config, &mode) == 0 ? mode.st_mode & 0777 : 0600);
    return status;
}

int host_replace_file(const char *config, struct mk_bytes text)
{
    const int status = host_rewrite_file(config, text);

    return status == 0 ? host_restart(target_directory(config)) : status;
}
