//! An organism whose revision 1 added a field, a variant and two arguments. Each is marked with `@1`.
//!
//!     cargo run --example bank -- services bank

use coalition::organism::{Context, Map, Organism, Refusal, Stream};
use serde::{Deserialize, Serialize};

const ACCOUNTS: Map<String, Account> = Map::new("accounts");
const LAST_SET: Map<Status, String> = Map::new("last_set");
const PAYMENTS: Stream<Payment> = Stream::new("payments");

#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
enum Status {
    #[default]
    Open,
    Closed,
    #[serde(rename = "Frozen@1")]
    Frozen,
}

#[derive(Serialize, Deserialize)]
struct Payment {
    amount: u32,
    #[serde(rename = "memo@1")]
    memo: Option<String>,
}

#[derive(Default, Serialize, Deserialize)]
struct Account {
    status: Status,
    recent: Vec<Payment>,
    balance: u64,
}

#[derive(Serialize, Deserialize)]
struct Deposit {
    name: String,
    amount: u32,
    #[serde(rename = "memo@1")]
    memo: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct SetStatus {
    name: String,
    status: Status,
}

#[derive(Serialize, Deserialize)]
struct Show {
    name: String,
}

/// It was a unit struct at first.
#[derive(Serialize, Deserialize)]
struct Count {
    #[serde(rename = "status@1")]
    status: Option<Status>,
}

fn deposit(cx: &mut Context, Deposit { name, amount, memo }: Deposit) -> Result<Account, Refusal> {
    let (mut account, payment) =
        (cx.get(ACCOUNTS, &name).unwrap_or_default(), Payment { amount, memo });
    cx.append(PAYMENTS, &payment);
    account.recent = account.recent.pop().into_iter().chain([payment]).collect();
    account.balance += u64::from(amount);
    cx.insert(ACCOUNTS, &name, &account);
    Ok(account)
}

fn set_status(cx: &mut Context, SetStatus { name, status }: SetStatus) -> Result<(), Refusal> {
    let account = cx.get(ACCOUNTS, &name).unwrap_or_default();
    cx.insert(ACCOUNTS, &name, &Account { status, ..account });
    cx.insert(LAST_SET, &status, &name);
    Ok(())
}

fn show(cx: &Context, Show { name }: Show) -> Result<Option<Account>, Refusal> {
    Ok(cx.get(ACCOUNTS, &name))
}

fn count(cx: &Context, Count { status }: Count) -> Result<u64, Refusal> {
    Ok(cx.iter(ACCOUNTS).filter(|(_, a)| status.is_none_or(|s| s == a.status)).count() as u64)
}

fn main() -> std::process::ExitCode {
    let bank =
        Organism::new("bank", "Keeps accounts.").map(ACCOUNTS).map(LAST_SET).stream(PAYMENTS);
    bank.command(deposit).command(set_status).query(show).query(count).revision(1).main()
}
