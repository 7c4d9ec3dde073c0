/* prompt.c - see prompt.h. */
#include "prompt.h"

#include <internal/output.h>
#include <mosaik/text.h>

#include <strings.h>

static bool prompt_is_blank(int c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

/* It reads to the end of the line however long that is, so that no rest answers a later question.
 */
static bool prompt_read_yes(FILE *answers)
{
    char word[sizeof "yes"] = {0};
    bool ended = false, other = false;
    size_t n = 0;

    for (int c = getc(answers); c != '\n' && c != EOF; c = getc(answers)) {
        if (prompt_is_blank(c))
            ended = n > 0;
        else if (ended || c == '\0' || n == sizeof word - 1)
            other = true;
        else
            word[n++] = (char)c;
    }
    return !other && !ferror(answers) &&
           (strcasecmp(word, "y") == 0 || strcasecmp(word, "yes") == 0);
}

bool coa_prompt_ask(FILE *answers, const char *question)
{
    (void)fflush(stdout); /* what the question is about comes first */
    (void)fprintf(stderr, "%s [y/N] ", question);
    (void)fflush(stderr);
    return prompt_read_yes(answers);
}

void coa_prompt_warn(const struct mk_tolerance *now, const struct mk_tolerance *next,
                     void (*print)(void *arg, struct mk_str line), void *arg)
{
    struct mk_buf text = {0};

    mk_tolerance_describe(&text, MK_TOLERANCE_WARNINGS, next, now);
    for (struct mk_str rest = mk_buf_str(&text); rest.n > 0;)
        print(arg, mk_str_cut(&rest, '\n'));
    mk_buf_done(&text);
}
