/* payments.c - a program with payers, and books that observe one and check the order of its items.
 */
#include <coalition/main.h>
#include <coalition/organism.h>

#include <stdlib.h>
#include <time.h>

#define KEPT_MEMO_BYTES 100000u /* the books store memos of this size */

#define PAY(F, S)   \
    F(S, mk_u32, n) \
    F(S, mk_u32, size) /* of each one's memo */
COA_STRUCT(pay, "Pay", PAY)
#define PAYMENT(F, S)    \
    F(S, mk_u64, number) \
    F(S, mk_blob, memo)
COA_STRUCT(payment, "Payment", PAYMENT)
#define SEEN(F, S)                                       \
    F(S, mk_u64, count)                                  \
    F(S, mk_u64, last)                                   \
    F(S, mk_u64, missed)   /* as the rule `gap` heard */ \
    F(S, mk_u64, disorder) /* items and gaps that did not follow `last` */
COA_STRUCT(seen, "Seen", SEEN)
#define BOOKS(F, S)      \
    F(S, seen, payments) \
    F(S, seen, newest)
COA_STRUCT(books, "Books", BOOKS)

enum { PAYMENTS, NEWEST };
#define SURFACES(commits, bytes)                                                 \
    {                                                                            \
        {MK_SURFACE_STREAM, "payments", NULL, &payment_type, commits, bytes},    \
        {                                                                        \
            MK_SURFACE_MAP, "newest", &mk_u32_type, &mk_u64_type, commits, bytes \
        }                                                                        \
    }
static const struct mk_surface_spec usual[] = SURFACES(0, 0), brief[] = SURFACES(1500, 0),
                                    roomy[] = SURFACES(131072, 128u << 20);
static const struct mk_surface_spec books_surfaces[] = {
    {MK_SURFACE_MAP, "seen", &mk_u32_type, &seen_type},
    {MK_SURFACE_MAP, "memos", &mk_u64_type, &mk_blob_type}};

static int payments_pay(struct coa_context *c, const void *input)
{
    static const uint8_t memo[MK_VALUE_MAX];
    const struct pay *pay = input;
    struct payment p = {coa_count(c, PAYMENTS), {memo, mk_min(pay->size, sizeof memo)}};

    for (uint32_t i = 0; i < pay->n; i++) {
        p.number++;
        coa_append(c, PAYMENTS, &p);
        coa_set(c, NEWEST, &(uint32_t){p.number % 50000}, &p.number);
    }
    return coa_answer(c, &p.number);
}

static int payments_note(struct coa_context *c, uint32_t source, uint64_t first, uint64_t last,
                         bool missed)
{
    struct seen s = {0};

    if (getenv("SLOW_BOOKS") != NULL) /* so that a test can interrupt a short backlog */
        nanosleep(&(struct timespec){0, 200000}, NULL); /* tidy: ok, it is the slow rule */
    coa_get(c, 0, &source, &s);
    s.disorder += first != s.last + 1;
    s.last = last;
    *(missed ? &s.missed : &s.count) += last - first + 1;
    coa_set(c, 0, &source, &s);
    return 0;
}

static int payments_paid(struct coa_context *c, const void *input)
{
    const struct payment *p = input;

    if (p->memo.n == KEPT_MEMO_BYTES)
        coa_set(c, 1, &p->number, &p->memo);
    return payments_note(c, PAYMENTS, p->number, p->number, /* missed= */ false);
}

static int payments_changed(struct coa_context *c, const void *input)
{
    const uint64_t *number = input;

    return payments_note(c, NEWEST, *number, *number, /* missed= */ false);
}

static int payments_gap(struct coa_context *c, const void *input)
{
    const struct coa_gap *gap = input;

    return payments_note(c, gap->source, gap->first, gap->last, /* missed= */ true);
}

static int payments_books(struct coa_context *c, const void *input)
{
    struct books b = {{0}};

    (void)input;
    coa_get(c, 0, &(uint32_t){PAYMENTS}, &b.payments);
    coa_get(c, 0, &(uint32_t){NEWEST}, &b.newest);
    return coa_answer(c, &b);
}

static int payments_forget(struct coa_context *c, const void *input)
{
    struct seen s = {0};

    (void)input;
    coa_get(c, 0, &(uint32_t){PAYMENTS}, &s);
    for (uint64_t number = 1; number <= s.last; number++)
        coa_delete(c, 1, &number);
    return 0;
}

static const struct coa_handler books_commands[] = {{"Forget", .rule = payments_forget}};
static const struct coa_handler commands[] = {{"Pay", &pay_type, &mk_u64_type, payments_pay}};
static const struct coa_handler queries[] = {{"Books", NULL, &books_type, payments_books}};
static const struct coa_observed sources[] = {
    {"payer", {MK_SURFACE_STREAM, "payments", NULL, &payment_type}, payments_paid},
    {"payer", {MK_SURFACE_MAP, "newest", &mk_u32_type, &mk_u64_type}, payments_changed}};

static const struct coa_organism organisms[] = {
    {.type = "payer", COA_SURFACES(usual), COA_COMMANDS(commands)},
    {.type = "brief-payer", COA_SURFACES(brief), COA_COMMANDS(commands)},
    {.type = "roomy-payer", COA_SURFACES(roomy), COA_COMMANDS(commands)},
    {.type = "books",
     COA_SURFACES(books_surfaces),
     COA_COMMANDS(books_commands),
     COA_QUERIES(queries),
     COA_SOURCES(sources),
     .gap = payments_gap}};

int main(int argc, char **argv)
{
    static const struct coa_service *services[MK_COUNT(organisms) + 1];

    for (size_t i = 0; i < MK_COUNT(organisms); i++)
        if (coa_organism_define(&services[i], &organisms[i], NULL) != 0)
            return 2;
    return coa_main(argc, argv, services, NULL);
}
