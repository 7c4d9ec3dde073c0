/* cmd_check.c - what the commands of `coalition check` share. */
#include "check.h"

#include <internal/assert.h>
#include <internal/utf16.h>
#include <mosaik/text.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/* Is it hex as tools print it: in lines or groups, perhaps after a byte order mark and 0x? */
static bool check_hex_digits(struct mk_buf *digits, struct mk_bytes text)
{
    text = mk_without_bom(text);
    for (size_t i = 0; i < text.n; i++) {
        if (isxdigit(text.p[i]))
            mk_buf_put_u8(digits, text.p[i]);
        else if (tolower(text.p[i]) == 'x' && digits->n == 1 && text.p[i - 1] == '0')
            mk_buf_clear(digits);
        else if (!isspace(text.p[i]))
            return false;
    }
    return digits->n > 0;
}

int read_raw_or_hex(const char *path, struct mk_buf *ret)
{
    struct mk_buf raw = {0}, hex = {0};
    struct mk_fault fault = {{0}};
    int status = STATUS_DONE;

    if (read_file(path, &raw, &fault) != 0)
        status = complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    else if (raw.n >= 4 && mk_has_utf16_mark(mk_buf_bytes(&raw)) && isxdigit(raw.p[2]) &&
             raw.p[3] == 0)
        status = complain(STATUS_USAGE, "%s: it is UTF-16; save it as UTF-8", path);
    else if (raw.n > 10 && memcmp(raw.p, "00000000: ", 10) == 0)
        status = complain(STATUS_USAGE, "%s: it is a hex dump with offsets; use `xxd -p`", path);
    else if (!check_hex_digits(&hex, mk_buf_bytes(&raw)))
        mk_buf_put(ret, raw.p, raw.n);
    else if (hex.n % 2 != 0)
        status = complain(STATUS_USAGE, "%s: an odd number of hex digits; was it cut?", path);
    else
        MK_MUST(mk_unhex(mk_buf_grow(ret, hex.n / 2), hex.n / 2, (const char *)hex.p, hex.n));
    mk_buf_done(&raw);
    mk_buf_done(&hex);
    return status;
}

static void check_print_value(const char *key, const json_t *v)
{
    size_t i;
    const json_t *item;

    if (json_is_string(v)) {
        printf("%-16s %s\n", key, json_string_value(v));
    } else if (json_is_integer(v)) {
        printf("%-16s %lld\n", key, (long long)json_integer_value(v));
    } else if (json_is_array(v) && json_array_size(v) > 0) {
        printf("%-16s", key);
        json_array_foreach(v, i, item) printf(" %s", json_string_value(item));
        puts("");
    }
}

void print_item(json_t *taken, bool json)
{
    const char *key;
    json_t *v;

    if (json) {
        print_report(taken);
        return;
    }
    json_object_foreach(taken, key, v)
    {
        check_print_value(key, v);
    }
    json_decref(taken);
}

json_t *json_of_time(uint64_t unix_ms)
{
    char date[MK_DATE_TEXT];

    return unix_ms == 0 ? json_null() : json_string(mk_date_text(unix_ms / 1000, date));
}

uint64_t unix_now(void)
{
    return (uint64_t)time(NULL);
}
