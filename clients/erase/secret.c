/* secret.c - see secret.h. */
#include "erase/secret.h"

#include "board/board.h"
#include "web/json.h"

#include <internal/output.h>

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define SECRET_PASTE_MS 200 /* within which the next line of a pasted text arrives */
#define SECRET_PIECE 4096u

static bool secret_has_more(void)
{
    return poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, SECRET_PASTE_MS) > 0;
}

/* All lines of a paste are read, so that none of them reaches the shell and its history. */
static bool secret_read_keys(struct mk_buf *out, const struct termios *usual)
{
    uint8_t key;

    while (read(STDIN_FILENO, &key, 1) == 1 && key != usual->c_cc[VINTR]) {
        if (key == usual->c_cc[VERASE] || key == '\b') {
            while (out->n > 1 && (out->p[out->n - 1] & 0xc0) == 0x80)
                out->n--;
            out->n = mk_sub_sat(out->n, 1);
        } else if (key == usual->c_cc[VKILL]) {
            out->n = 0;
        } else if (key == usual->c_cc[VEOF] || (key == '\n' && !secret_has_more())) {
            return true;
        } else {
            mk_buf_put_u8(out, key);
        }
    }
    return false;
}

static int secret_prompt(struct coa_tool *t, struct mk_buf *out, const struct termios *usual)
{
    struct termios hidden = *usual;
    bool entered;

    hidden.c_lflag &= ~(tcflag_t)(ECHO | ICANON | ISIG);
    hidden.c_cc[VMIN] = 1;
    hidden.c_cc[VTIME] = 0;
    if (tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden) != 0)
        return coa_tool_error(t, MK_EIO, "cannot hide the input; pipe the secret in instead");
    (void)fputs("Secret (not shown; end with Enter): ", stderr);
    entered = secret_read_keys(out, usual);
    tcsetattr(STDIN_FILENO, TCSAFLUSH, usual);
    (void)fputc('\n', stderr);
    return entered ? 0 : coa_tool_error(t, MK_EREFUSED, "nothing was erased");
}

static int secret_read_input(struct coa_tool *t, struct mk_buf *out)
{
    for (ssize_t n = 1; n != 0 && out->n <= BOARD_TEXT_MAX;) {
        n = read(STDIN_FILENO, mk_buf_grow(out, SECRET_PIECE), SECRET_PIECE);
        out->n -= SECRET_PIECE - (n > 0 ? (size_t)n : 0);
        if (n < 0 && errno != EINTR)
            return coa_tool_error(t, MK_EIO, "standard input: %s", strerror(errno));
    }
    return 0;
}

/* Without a zero at either end, it is the same in both byte orders. */
static void secret_widen(struct erase_secret *io)
{
    for (size_t i = 0; i < io->plain.n; i++) {
        if (io->plain.p[i] >= 0x80) {
            mk_buf_clear(&io->wide);
            return;
        }
        if (i > 0)
            mk_buf_put_u8(&io->wide, 0);
        mk_buf_put_u8(&io->wide, io->plain.p[i]);
    }
}

int erase_secret_read(struct erase_secret *ret, struct coa_tool *t)
{
    struct termios usual;
    const int status = tcgetattr(STDIN_FILENO, &usual) == 0 ? secret_prompt(t, &ret->plain, &usual)
                                                            : secret_read_input(t, &ret->plain);
    const struct mk_str text = mk_str_trim(mk_buf_str(&ret->plain));
    json_t *string;

    if (status != 0)
        return status;
    if (text.n < ERASE_SECRET_MIN || text.n > BOARD_TEXT_MAX)
        return coa_tool_misuse(t, "--containing: the secret must have %u bytes to 64 KiB",
                               ERASE_SECRET_MIN);
    memmove(ret->plain.p, text.p, text.n);
    ret->plain.n = text.n;
    string = json_stringn((const char *)ret->plain.p, text.n);
    if (string != NULL) {
        web_dump(&ret->escaped, string, JSON_ENCODE_ANY);
        ret->escaped.n -= 2; /* the quotes */
        memmove(ret->escaped.p, ret->escaped.p + 1, ret->escaped.n);
    }
    json_decref(string);
    secret_widen(ret);
    return 0;
}

void erase_secret_done(struct erase_secret *s)
{
    mk_buf_done(&s->plain);
    mk_buf_done(&s->escaped);
    mk_buf_done(&s->wide);
}

static const uint8_t *secret_find_form(const struct mk_buf *form, struct mk_bytes text)
{
    return form->n > 0 && text.n >= form->n ? memmem(text.p, text.n, form->p, form->n) : NULL;
}

struct mk_bytes erase_secret_find(const struct erase_secret *s, struct mk_bytes text)
{
    const uint8_t *plain = secret_find_form(&s->plain, text);
    const uint8_t *escaped = s->escaped.n > s->plain.n ? secret_find_form(&s->escaped, text) : NULL;

    if (escaped != NULL && (plain == NULL || escaped <= plain))
        return MK_BYTES(escaped, s->escaped.n);
    return MK_BYTES(plain, plain != NULL ? s->plain.n : 0);
}

bool erase_secret_is_in_file(const struct erase_secret *s, struct mk_bytes content)
{
    return erase_secret_find(s, content).n > 0 || secret_find_form(&s->wide, content) != NULL;
}
