/* status_driver.c - see status_driver.h. */
#include "status_driver.h"
#include "json_values.h"
#include "names.h"

#include <internal/output.h>

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/** Ids are cut as elsewhere in `status`. Another node wrote the text, so controls do not pass. */
static void driver_print_text(const char *text)
{
    size_t n = strlen(text);

    if (n >= 40 && strspn(text, "0123456789abcdef") == n)
        n = 16;
    for (size_t i = 0; i < n; i++)
        putchar((unsigned char)text[i] < ' ' || text[i] == 0x7f ? '?' : text[i]);
    if (names_of(mk_str_of(text)) != NULL)
        printf(" (%s)", names_of(mk_str_of(text)));
}

static bool driver_is_table(const json_t *value)
{
    return json_is_object(json_array_get(value, 0));
}

static void driver_print_line(json_t *object, bool with_tables)
{
    const char *key, *comma = " ";
    json_t *value;

    json_object_foreach(object, key, value)
    {
        if (!with_tables && driver_is_table(value))
            continue;
        fputs(comma, stdout);
        driver_print_text(key);
        putchar(' ');
        if (json_string_length(value) > 0)
            driver_print_text(json_string_value(value));
        else
            print_value(value);
        comma = ", ";
    }
    putchar('\n');
}

void status_print_driver(json_t *driver)
{
    const char *key;
    json_t *value;

    if (json_object_size(driver) == 0)
        return;
    printf("    driver");
    driver_print_line(driver, false);
    json_object_foreach(driver, key, value)
    {
        for (size_t i = 0; driver_is_table(value) && i < json_array_size(value); i++) {
            printf("      ");
            driver_print_text(key);
            putchar(':');
            driver_print_line(json_array_get(value, i), true);
        }
    }
}
