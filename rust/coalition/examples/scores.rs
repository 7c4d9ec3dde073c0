//! Ordered maps: accounts by page, one owner's allowances, and a top ten.
//!
//!     cargo run --example scores -- services scores

use coalition::organism::{Context, OrderedMap, Organism, Refusal};
use coalition::{PeerId, Range};
use serde::{Deserialize, Serialize};

const PAGE: u32 = 10;
const BALANCES: OrderedMap<String, u64> = OrderedMap::new("balances");
const ALLOWANCES: OrderedMap<Pair, u64> = OrderedMap::new("allowances");
const RANKING: OrderedMap<Rank, bool> = OrderedMap::new("ranking");
const PINS: OrderedMap<PeerId, u64> = OrderedMap::new("pins");
const LIMITS: OrderedMap<String, u64> = OrderedMap::new("limits");

type Names = Result<Vec<String>, Refusal>;

#[derive(Serialize, Deserialize)]
struct Pair {
    owner: String,
    spender: String,
}

#[derive(Serialize, Deserialize)]
struct Rank {
    balance: u64,
    name: String,
}

#[derive(Serialize, Deserialize)]
struct SetBalance {
    name: String,
    amount: u64,
}

/// Answers with the new top ten.
fn set_balance(cx: &mut Context, SetBalance { name, amount }: SetBalance) -> Names {
    if let Some(balance) = cx.get(BALANCES, &name) {
        cx.remove(RANKING, &Rank { balance, name: name.clone() });
    }
    cx.insert(BALANCES, &name, &amount);
    cx.insert(RANKING, &Rank { balance: amount, name }, &true);
    Ok(cx.range(RANKING, &Range::all().reverse().limit(PAGE)).map(|(rank, _)| rank.name).collect())
}

#[derive(Serialize, Deserialize)]
struct Approve {
    owner: String,
    spender: String,
    amount: u64,
}

fn approve(cx: &mut Context, Approve { owner, spender, amount }: Approve) -> Result<(), Refusal> {
    cx.insert(ALLOWANCES, &Pair { owner, spender }, &amount);
    Ok(())
}

#[derive(Serialize, Deserialize)]
struct Revoke {
    owner: String,
}

fn revoke(cx: &mut Context, Revoke { owner }: Revoke) -> Result<(), Refusal> {
    let given: Vec<_> = cx.range(ALLOWANCES, &Range::all().prefix(&(owner,))).collect();
    for (pair, _) in given {
        cx.remove(ALLOWANCES, &pair);
    }
    Ok(())
}

#[derive(Serialize, Deserialize)]
struct Accounts {
    prefix: String,
    after: Option<String>,
}

fn accounts(cx: &Context, Accounts { prefix, after }: Accounts) -> Names {
    let mut range = Range::all().prefix(&prefix).limit(PAGE);
    if let Some(last) = after {
        range = range.above(&last);
    }
    Ok(cx.range(BALANCES, &range).map(|(name, _)| name).collect())
}

#[derive(Serialize, Deserialize)]
struct Spenders {
    owner: String,
}

fn spenders(cx: &Context, Spenders { owner }: Spenders) -> Names {
    let range = Range::all().prefix(&(owner,)).limit(PAGE);
    Ok(cx.range(ALLOWANCES, &range).map(|(pair, _)| pair.spender).collect())
}

#[derive(Serialize, Deserialize)]
struct Between {
    least: u64,
    below: u64,
}

fn between(cx: &Context, Between { least, below }: Between) -> Names {
    let range = Range::all().from(&(least,)).below(&(below,)).limit(PAGE);
    Ok(cx.range(RANKING, &range).map(|(rank, _)| rank.name).collect())
}

fn main() -> std::process::ExitCode {
    Organism::new("scores", "Keeps balances, allowances and a ranking.")
        .map(BALANCES)
        .map(ALLOWANCES)
        .map(RANKING)
        .map(PINS)
        .own_key("pins")
        .map(LIMITS)
        .closed("limits")
        .command(set_balance)
        .command(approve)
        .command(revoke)
        .query(accounts)
        .query(spenders)
        .query(between)
        .main()
}
