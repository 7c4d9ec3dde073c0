/* bank.c - the program with one organism that the stock program lacks. With BANK_UPGRADED in the
 * environment it has a second revision, which adds a command. */
#include <coalition/main.h>
#include <coalition/organism.h>

#include <stdlib.h>

#define CONTENT_TABLE(F, S) F(S, mk_u64, limit)
COA_STRUCT(bank_content, "BankContent", CONTENT_TABLE)
#define ACCOUNT_TABLE(F, S) F(S, mk_text, account)
COA_STRUCT(bank_account, "Account", ACCOUNT_TABLE)
#define DEPOSIT_TABLE(F, S) F(S, mk_text, account) F(S, mk_u64, amount)
COA_STRUCT(bank_deposit, "Deposit", DEPOSIT_TABLE)

static int bank_balance(struct coa_context *c, const void *input)
{
    uint64_t balance = 0;

    coa_get(c, 0, &((const struct bank_account *)input)->account, &balance);
    return coa_answer(c, &balance);
}

/* For live_code_key.py: a native content with a key `code` of its own. */
#define BANK_PIN_FIELDS(F, S) F(S, mk_id, code)
COA_STRUCT(bank_pin, "Pin", BANK_PIN_FIELDS)

static int bank_pay_in(struct coa_context *c, const void *input)
{
    const struct bank_deposit *d = input;
    uint64_t balance = 0;

    if (d->amount > ((const struct bank_content *)c->content)->limit)
        return coa_refuse(c, "limit: too much for %.*s", (int)d->account.n, d->account.p);
    coa_get(c, 0, &d->account, &balance);
    balance += d->amount;
    coa_set(c, 0, &d->account, &balance);
    return coa_answer(c, &balance);
}

static int bank_ping(struct coa_context *c, const void *input)
{
    (void)c;
    (void)input;
    return 0;
}

static int bank_close(struct coa_context *c, const void *input)
{
    coa_delete(c, 0, &((const struct bank_account *)input)->account);
    return 0;
}

int main(int argc, char **argv)
{
    static const struct mk_surface_spec surfaces[] = {
        {.kind = MK_SURFACE_MAP, .name = "balances", .key = &mk_text_type, .value = &mk_u64_type}};
    static const struct coa_handler commands[] = {
        {"PayIn", &bank_deposit_type, &mk_u64_type, bank_pay_in},
        {"Ping", .rule = bank_ping},
        {"Close", &bank_account_type, .rule = bank_close, .since = 1}};
    static const struct coa_handler queries[] = {
        {"Balance", &bank_account_type, &mk_u64_type, bank_balance},
        {"Echo", &bank_account_type, &bank_account_type, coa_answer}};
    static struct coa_organism bank = {.type = "bank",
                                       .about = "Keeps balances.",
                                       .content = {&bank_content_type},
                                       COA_SURFACES(surfaces),
                                       .commands = commands,
                                       COA_QUERIES(queries)};
    static const struct coa_service *services[2];

    bank.revision = getenv("BANK_UPGRADED") != NULL; /* tidy: ok, a test's input */
    if (getenv("BANK_WITH_PIN") != NULL)             /* tidy: ok, a test's input */
        bank.content.type = &bank_pin_type;
    bank.n_commands = 2u + bank.revision;
    return coa_organism_define(services, &bank, NULL) != 0 ? 1
                                                           : coa_main(argc, argv, services, NULL);
}
