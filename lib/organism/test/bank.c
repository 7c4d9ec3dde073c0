/* bank.c - bank.py in C: revision 1 has added a field, a variant and two arguments. */
#include <coalition/main.h>
#include <coalition/organism.h>

#define STATUS(F, S)                 \
    F(S, Open, 0, mk_unit, open)     \
    F(S, Closed, 1, mk_unit, closed) \
    F(S, Frozen, 2, mk_unit, frozen, .since = 1)
MK_ENUM_DECLARE(status, STATUS)
MK_ENUM_DEFINE(status, "Status", STATUS)
MK_OPTION_DECLARE(opt_status, status)
MK_OPTION_DEFINE(opt_status, status)
MK_OPTION_DECLARE(opt_text, mk_text)
MK_OPTION_DEFINE(opt_text, mk_text)

#define PAYMENT(F, S)    \
    F(S, mk_u32, amount) \
    F(S, opt_text, memo, .since = 1)
COA_STRUCT(payment, "Payment", PAYMENT)
MK_SEQ_DECLARE(payments, payment)
MK_SEQ_DEFINE(payments, payment, 2, 0)
#define ACCOUNT(F, S)      \
    F(S, status, status)   \
    F(S, payments, recent) \
    F(S, mk_u64, balance)
COA_STRUCT(account, "Account", ACCOUNT)
MK_OPTION_DECLARE(opt_account, account)
MK_OPTION_DEFINE(opt_account, account)

#define DEPOSIT(F, S)    \
    F(S, mk_text, name)  \
    F(S, mk_u32, amount) \
    F(S, opt_text, memo, .since = 1)
COA_STRUCT(deposit, "Deposit", DEPOSIT)
#define SET_STATUS(F, S) \
    F(S, mk_text, name)  \
    F(S, status, status)
COA_STRUCT(set_status, "SetStatus", SET_STATUS)
#define SHOW(F, S) F(S, mk_text, name)
COA_STRUCT(show, "Show", SHOW)
#define COUNT(F, S) F(S, opt_status, status, .since = 1)
COA_STRUCT(count, "Count", COUNT)

enum { ACCOUNTS, LAST_SET, PAYMENTS };
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_MAP, "accounts", &mk_text_type, &account_type},
    {MK_SURFACE_MAP, "last_set", &status_type, &mk_text_type},
    {MK_SURFACE_STREAM, "payments", NULL, &payment_type}};

static int bank_deposit(struct coa_context *c, const void *input)
{
    const struct deposit *d = input;
    struct account account = {0};
    struct payment recent[2];
    size_t n = 0;

    coa_get(c, ACCOUNTS, &d->name, &account);
    if (account.recent.n > 0)
        recent[n++] = account.recent.v[account.recent.n - 1];
    recent[n++] = (struct payment){d->amount, d->memo};
    account.recent = (struct payments){recent, n};
    account.balance += d->amount;
    coa_set(c, ACCOUNTS, &d->name, &account);
    coa_append(c, PAYMENTS, &recent[n - 1]);
    return coa_answer(c, &account);
}

static int bank_set_status(struct coa_context *c, const void *input)
{
    const struct set_status *s = input;
    struct account account = {0};

    coa_get(c, ACCOUNTS, &s->name, &account);
    account.status = s->status;
    coa_set(c, ACCOUNTS, &s->name, &account);
    coa_set(c, LAST_SET, &s->status, &s->name);
    return 0;
}

static int bank_show(struct coa_context *c, const void *input)
{
    const struct show *s = input;
    struct opt_account found = {0};

    found.some = coa_get(c, ACCOUNTS, &s->name, &found.v);
    return coa_answer(c, &found);
}

static int bank_count(struct coa_context *c, const void *input)
{
    const struct opt_status *wanted = &((const struct count *)input)->status;
    struct mk_id cursor = {{0}};
    struct account account;
    uint64_t n = 0;

    while (coa_next(c, ACCOUNTS, &cursor, NULL, &account))
        n += !wanted->some || wanted->v.tag == account.status.tag;
    return coa_answer(c, &n);
}

static const struct coa_handler commands[] = {
    {"Deposit", &deposit_type, &account_type, bank_deposit},
    {"SetStatus", &set_status_type, NULL, bank_set_status}};
static const struct coa_handler queries[] = {{"Show", &show_type, &opt_account_type, bank_show},
                                             {"Count", &count_type, &mk_u64_type, bank_count}};
static const struct coa_organism bank = {.type = "bank",
                                         .revision = 1,
                                         COA_SURFACES(surfaces),
                                         COA_COMMANDS(commands),
                                         COA_QUERIES(queries)};

int main(int argc, char **argv)
{
    static const struct coa_service *services[2];

    if (coa_organism_define(&services[0], &bank, NULL) != 0)
        return 2;
    return coa_main(argc, argv, services, NULL);
}
