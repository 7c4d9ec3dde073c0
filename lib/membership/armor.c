/* armor.c - see armor.h. */
#include "membership/armor.h"

#include <mosaik/base64.h>
#include <mosaik/key.h>
#include <mosaik/text.h>

#include <string.h>

#define ARMOR_CHECK_BYTES 8u
#define ARMOR_COLUMNS 64u
#define ARMOR_BEGIN "BEGINCOALITIONINVITATION"
#define ARMOR_END "ENDCOALITIONINVITATION"

void membership_armor_put(struct mk_buf *out, struct mk_bytes payload, bool one_line)
{
    const struct mk_id check = mk_hash(payload);
    struct mk_buf bytes = {0}, text = {0};

    mk_buf_reserve(&bytes, payload.n + ARMOR_CHECK_BYTES);
    mk_buf_put(&bytes, payload.p, payload.n);
    mk_buf_put(&bytes, check.b, ARMOR_CHECK_BYTES);
    mk_base64_put(&text, mk_buf_bytes(&bytes));
    while (text.p[text.n - 1] == '=')
        text.n--;
    if (one_line) {
        mk_buf_printf(out, "BEGIN-COALITION-INVITATION-%s-END-COALITION-INVITATION\n",
                      mk_buf_text(&text));
    } else {
        mk_buf_put_str(out, "-----BEGIN COALITION INVITATION-----\n");
        for (size_t at = 0; at < text.n; at += ARMOR_COLUMNS) {
            mk_buf_put(out, text.p + at, mk_min(ARMOR_COLUMNS, text.n - at));
            mk_buf_put_u8(out, '\n');
        }
        mk_buf_put_str(out, "-----END COALITION INVITATION-----\n");
    }
    mk_buf_wipe(&bytes);
    mk_buf_wipe(&text);
}

/* Returns the characters of base64 in the text, terminated and lent from out. */
static const char *armor_filter(struct mk_buf *out, struct mk_bytes text)
{
    mk_buf_reserve(out, text.n + 1);
    for (size_t i = 0; i < text.n; i++) {
        const uint8_t c = text.p[i];

        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '/' && c <= '9') || c == '+')
            out->p[out->n++] = c;
    }
    return mk_buf_text(out);
}

/* False: the base64 or its checksum is wrong. */
static bool armor_decode(struct mk_buf *out, const char *from, const char *to)
{
    struct mk_buf padded = {0};
    struct mk_id check;
    bool valid;

    mk_buf_reserve(&padded, (size_t)(to - from) + sizeof "===");
    mk_buf_put(&padded, from, (size_t)(to - from));
    while (padded.n % 4 != 0)
        mk_buf_put_u8(&padded, '=');
    valid = mk_base64_get(out, mk_buf_str(&padded)) == 0 && out->n > ARMOR_CHECK_BYTES;
    mk_buf_wipe(&padded);
    if (!valid)
        return false;
    out->n -= ARMOR_CHECK_BYTES;
    check = mk_hash(mk_buf_bytes(out));
    return memcmp(check.b, out->p + out->n, ARMOR_CHECK_BYTES) == 0;
}

int membership_armor_read(struct mk_buf *out, struct mk_bytes text, struct mk_fault *reterr)
{
    struct mk_buf filtered = {0};
    const char *from = strstr(armor_filter(&filtered, text), ARMOR_BEGIN);
    const char *to = from != NULL ? strstr(from + strlen(ARMOR_BEGIN), ARMOR_END) : NULL;
    const char *why = NULL;

    if (text.n == 0)
        why = "this is not an invitation: it is empty";
    else if (from == NULL)
        why = "this is not an invitation: it lacks BEGIN-COALITION-INVITATION";
    else if (to == NULL)
        why = "the invitation is cut short; copy all of it, including END-COALITION-INVITATION";
    else if (!armor_decode(out, from + strlen(ARMOR_BEGIN), to))
        why = "the invitation was altered on its way; ask for it again, as an attachment";
    mk_buf_wipe(&filtered);
    return why == NULL ? 0 : mk_fault(reterr, MK_EMALFORMED, "%s", why);
}

/* Each END is paired with the last BEGIN before it, so the time is linear in the text's length. */
bool membership_armor_occurs(struct mk_bytes text)
{
    struct mk_buf filtered = {0};
    const char *from = NULL;
    bool found = false;

    for (const char *p = armor_filter(&filtered, text); !found && *p != '\0'; p++) {
        const size_t left = filtered.n - (size_t)((const uint8_t *)p - filtered.p);
        const struct mk_str rest = {p, left};

        if (*p == 'B' && mk_str_starts(rest, ARMOR_BEGIN)) {
            from = p + strlen(ARMOR_BEGIN);
        } else if (*p == 'E' && from != NULL && mk_str_starts(rest, ARMOR_END)) {
            struct mk_buf payload = {0};

            found = armor_decode(&payload, from, p);
            mk_buf_wipe(&payload);
            from = NULL;
        }
    }
    mk_buf_wipe(&filtered);
    return found;
}
