/* redact.c - a cloud's error message for the operator (backend.h).
 *
 * A message may quote the request, and that holds credentials and the machine's host key, perhaps
 * cut off or encoded. So a word is left out if it has a piece of a secret, or looks like a key. */
#include "bridge/backend.h"

#include <ctype.h>
#include <string.h>

#define REDACT_READ_MAX 2048u
#define REDACT_SHOWN_MAX 240u
#define REDACT_PIECE 8u /* characters in a row that a word may not share with a secret */
#define REDACT_RUN 20u  /* letters and digits in a row that make it look like a key */
#define REDACT_WORD_MARKS "+/=_.~%&-"

static bool redact_shares(struct mk_str word, const struct mk_buf *secret)
{
    const size_t piece = mk_min(word.n, REDACT_PIECE);

    if (piece < REDACT_PIECE || secret->n < REDACT_PIECE)
        return mk_str_eq(word, mk_buf_str(secret));
    for (size_t i = 0; i + piece <= word.n; i++)
        if (memmem(secret->p, secret->n, word.p + i, piece) != NULL)
            return true;
    return false;
}

/* A long name in camel case has no digits, and few capitals. */
static bool redact_looks_like_key(struct mk_str word)
{
    size_t run = 0, odd = 0;

    for (size_t i = 0; i < word.n; i++) {
        const bool goes_on = isalnum((unsigned char)word.p[i]);

        run = goes_on ? run + 1 : 0;
        odd = goes_on ? odd + !islower((unsigned char)word.p[i]) : 0;
        if (run >= REDACT_RUN && 3 * odd >= run)
            return true;
    }
    return false;
}

static bool redact_hides(const struct bridge_site *s, struct mk_str word)
{
    return redact_looks_like_key(word) || redact_shares(word, &s->password) ||
           redact_shares(word, &s->token) ||
           (s->identity.n > 0 && mk_str_eq(word, mk_buf_str(&s->identity)));
}

const char *bridge_redact(struct bridge_task *t, const char *message)
{
    const char *end = message + strnlen(message, REDACT_READ_MAX);
    struct mk_buf shown = {0};

    while (message < end && shown.n < REDACT_SHOWN_MAX) {
        struct mk_str word = {message, 0};

        while (compute_is_plain((struct mk_str){message + word.n, 1}, REDACT_WORD_MARKS))
            word.n++;
        if (word.n > 0 && redact_hides(t->site, word))
            mk_buf_put_str(&shown, "[hidden]");
        else if (word.n > 0)
            mk_buf_put(&shown, word.p, mk_min(word.n, REDACT_SHOWN_MAX - shown.n));
        else if (isascii(*message) && ispunct(*message))
            mk_buf_put_u8(&shown, (uint8_t)*message);
        else if (shown.n > 0 && shown.p[shown.n - 1] != ' ')
            mk_buf_put_u8(&shown, ' ');
        message += mk_max(word.n, 1);
    }
    return bridge_scratch(t, &shown);
}
