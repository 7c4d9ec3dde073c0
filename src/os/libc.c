/* libc.c - see internal/libc.h. */
#include <internal/libc.h>

#include <string.h>

#define DIGITS "0123456789"

const char *mk_find_last(const char *p, char c, size_t n)
{
    while (n > 0) {
        if (p[--n] == c)
            return p + n;
    }
    return NULL;
}

const char *mk_file_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

/* A number that begins with 0 counts as a fraction: 000, 00, 01, 010, 09, 0, 1, 9, 10. */
int mk_compare_versions(const char *a, const char *b)
{
    size_t at = 0, number = 0, in_a, in_b;

    for (; a[at] == b[at] && a[at] != '\0'; at++) {
        if (a[at] < '0' || a[at] > '9')
            number = at + 1;
    }
    in_a = strspn(a + number, DIGITS);
    in_b = strspn(b + number, DIGITS);
    if (in_a != in_b && in_a > 0 && in_b > 0) {
        const size_t shared = at - number;

        if (a[number] != '0' && b[number] != '0')
            return in_a < in_b ? -1 : 1;
        if (strspn(a + number, "0") >= shared && (in_a == shared || in_b == shared))
            return in_a < in_b ? 1 : -1;
    }
    return (unsigned char)a[at] - (unsigned char)b[at];
}

static long libc_two_digits(const char *p)
{
    return 10L * (p[0] - '0') + (p[1] - '0');
}

const char *mk_parse_zone(long *ret_s, const char *text)
{
    const char *sign = text + strspn(text, " \t"), *end, *minutes;
    long offset;

    if (*sign == 'Z') {
        *ret_s = 0;
        return sign + 1;
    }
    if ((*sign != '+' && *sign != '-') || strspn(sign + 1, DIGITS) < 2)
        return NULL;
    offset = 3600 * libc_two_digits(sign + 1);
    end = sign + 3;
    minutes = end + (*end == ':');
    if (strspn(minutes, DIGITS) > 0) {
        if (strspn(minutes, DIGITS) < 2 || libc_two_digits(minutes) >= 60)
            return NULL;
        offset += 60 * libc_two_digits(minutes);
        end = minutes + 2;
    }
    *ret_s = *sign == '-' ? -offset : offset;
    return end;
}
