/* signing.c - see signing.h. */
#include "signing.h"

#include <stdio.h>
#include <string.h>

static bool signing_read(struct mk_peer_signature *ret, const char *text, bool peer_known)
{
    const char *equals = strchr(text, '='), *hex = equals != NULL ? equals + 1 : text;

    if (mk_unhex(ret->signature.b, sizeof ret->signature.b, hex, strlen(hex)) != 0)
        return false;
    if (equals == NULL)
        return peer_known;
    return mk_peer_unhex(&ret->peer, (struct mk_str){text, (size_t)(equals - text)}) == 0;
}

static void signing_check_room(const struct signing *s)
{
    if (s->by.n_keys + s->by.n_made == MK_ROSTER_MAX)
        wrong_usage("give at most %u keys and signatures", MK_ROSTER_MAX);
}

void signing_take_key(const struct cli_option *o, const char *value)
{
    struct signing *s = o->to;

    signing_check_room(s);
    s->files[s->by.n_keys++] = value;
}

/* What --message printed for an owner: the message, then a line for each key. */
static bool signing_take_file(struct signing *s, const char *path)
{
    const size_t before = s->by.n_made;
    struct mk_buf text = {0};
    char *rest = NULL;

    if (read_file(path, &text, NULL) != 0) {
        mk_buf_done(&text);
        return false;
    }
    mk_buf_put_u8(&text, 0);
    for (char *word = strtok_r((char *)text.p, " \r\n", &rest); word != NULL;
         word = strtok_r(NULL, " \r\n", &rest)) {
        struct mk_peer_signature one;

        if (signing_read(&one, word, /* peer_known= */ false)) {
            signing_check_room(s);
            s->made[s->by.n_made++] = one;
        }
    }
    mk_buf_done(&text);
    if (s->by.n_made == before)
        wrong_usage("--signature: %s has no line PEER=HEX; make it with --message and --key", path);
    return true;
}

void signing_take_signature(const struct cli_option *o, const char *value)
{
    struct signing *s = o->to;

    if (signing_take_file(s, value))
        return;
    signing_check_room(s);
    if (!signing_read(&s->made[s->by.n_made++], value, s->peer_known))
        wrong_usage("--signature: expected %s128 hex digits",
                    s->peer_known ? "" : "a peer's 64 hex digits, \"=\" and ");
}

bool signing_given(const struct signing *s)
{
    return s->message || s->by.n_keys + s->by.n_made > 0;
}

int signing_load(struct signing *s)
{
    struct mk_fault fault = {{0}};
    int rv = 0;

    s->by.keys = s->keys;
    s->by.made = s->made;
    for (size_t i = 0; i < s->by.n_keys && rv == 0; i++)
        rv = load_key(&s->keys[i], s->files[i], &fault);
    return complain_of(rv, &fault);
}

void signing_done(struct signing *s)
{
    for (size_t i = 0; i < s->by.n_keys; i++)
        mk_key_done(&s->keys[i]);
}

int signing_print(const struct signing *s, struct mk_buf *message, bool json)
{
    json_t *hex = json_hex(message->p, message->n), *signatures = json_array();

    if (!json)
        puts(json_string_value(hex));
    for (size_t i = 0; i < s->by.n_keys; i++) {
        struct mk_signature signature;
        char text[MK_ID_HEX + 2 * sizeof signature.b + 1];

        mk_sign(&s->keys[i], mk_buf_bytes(message), &signature);
        mk_peer_hex(&s->keys[i].peer, text);
        text[MK_ID_HEX - 1] = '=';
        mk_hex(text + MK_ID_HEX, signature.b, sizeof signature.b);
        json_array_append_new(signatures, json_string(text));
        if (!json)
            puts(text);
    }
    if (json)
        print_json(json_pack("{s:O, s:O}", "message", hex, "signatures", signatures));
    json_decref(hex);
    json_decref(signatures);
    mk_buf_done(message);
    return STATUS_DONE;
}
