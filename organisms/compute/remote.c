/* remote.c - see remote.h.
 *
 * ssh takes keys only from files. So a shell opens three, unlinks them, fills them from the first
 * lines of its input, and lets ssh read them through /proc. Not even kill -9 leaves a key behind.
 * Without /proc the files keep their names, and the key is deleted once ssh has logged in or
 * failed.
 */
#include "compute/remote.h"
#include "threshold/threshold.h"

#include <internal/escape.h>
#include <internal/libc.h>

static const char remote_script[] =
    "; umask 077; d=$(mktemp -d) && exec 3>\"$d/3\" 4>\"$d/4\" 5>\"$d/5\" || exit\n"
    "f=" MK_SHELL_DESCRIPTORS " named=no\n"
    "if [ -d $f ] && [ \"$COALITION_PORTABLE\" != 1 ]; then rm -r \"$d\" || exit\n"
    "else trap 'rm -rf \"$d\"' EXIT; trap 'exit 255' HUP INT TERM; cd \"$d\" || exit\n"
    "f=. named=yes; fi\n"
    "for n in 3 4 5; do read -r text && printf %b \"$text\" >&$n || exit; done\n"
    "ssh -T -F none -o BatchMode=yes -o LogLevel=ERROR -o ServerAliveInterval=30"
    " -o StrictHostKeyChecking=yes -o HostKeyAlias=grant -o GlobalKnownHostsFile=none"
    " -o UserKnownHostsFile=$f/3 -o UpdateHostKeys=no"
    " -o PermitLocalCommand=$named -o 'LocalCommand=rm -f 4'"
    " -o IdentitiesOnly=yes -o IdentityAgent=none -i $f/4";

static void remote_put_argument(struct mk_buf *out, struct mk_str text)
{
    mk_buf_put_u8(out, ' ');
    mk_escape_sh(out, text);
}

/* Sends a file as one line for printf's %b, without the BOM and CRs that ssh would refuse. */
static void remote_send_file(struct mk_process *p, const char *prefix, struct mk_bytes text)
{
    struct mk_buf line = {0};

    mk_buf_reserve(&line, 2 * text.n + MK_NAME_MAX);
    mk_buf_put_str(&line, prefix);
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '\n')
            mk_buf_put_str(&line, "\\n");
        else if (text.p[i] >= ' ' && text.p[i] <= '~' && text.p[i] != '\\')
            mk_buf_put_u8(&line, text.p[i]);
    }
    mk_buf_put_str(&line, "\\n");
    mk_process_write(p, mk_buf_str(&line));
    mk_buf_wipe(&line);
}

int compute_ssh_open(struct mk_env *e, struct mk_process *p, const struct compute_remote *r,
                     const char *command, size_t text_max, struct mk_fault *reterr)
{
    struct mk_buf shell = {0};
    int rv;

    mk_buf_put_str(&shell, "set --");
    remote_put_argument(&shell, r->user);
    remote_put_argument(&shell, r->host);
    remote_put_argument(&shell, mk_str_of(command));
    mk_buf_put_str(&shell, remote_script);
    if (r->certificate.n > 0)
        mk_buf_put_str(&shell, " -o CertificateFile=$f/5");
    if (r->control)
        mk_buf_put_str(&shell, " -o KexAlgorithms=^curve25519-sha256 2>&1");
    /* The `exit` keeps the shell, which holds the files, from replacing itself with ssh. */
    mk_buf_printf(&shell, " -p %u -l \"$1\" -- \"$2\" \"$3\"; exit%c", r->port, 0);
    rv = mk_process_open(e, p, (const char *)shell.p, '\n', text_max, reterr);
    mk_buf_done(&shell);
    if (rv != 0)
        return rv;
    remote_send_file(p, "grant ", r->host_key);
    remote_send_file(p, "", r->key);
    remote_send_file(p, "", r->certificate);
    return 0;
}
