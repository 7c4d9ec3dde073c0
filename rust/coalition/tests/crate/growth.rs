//! Clients and observers of the example `bank`, with its first types and with its newest.

use coalition::organism::{Map, Organism, Test};
use coalition::{Datum, ErrorKind, Start, UniqueId};
use serde::{Deserialize, Serialize};

use crate::support::{Folder, fails, in_repository, patiently};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Account<S, P> {
    status: S,
    recent: Vec<P>,
    balance: u64,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum FirstStatus {
    Open,
    Closed,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Status {
    Open,
    Closed,
    #[serde(rename = "Frozen@1")]
    Frozen,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Payment {
    amount: u32,
    #[serde(rename = "memo@1")]
    memo: Option<String>,
}

#[derive(Serialize, Deserialize)]
enum Command {
    Deposit {
        name: String,
        amount: u32,
        #[serde(rename = "memo@1")]
        memo: Option<String>,
    },
    SetStatus {
        name: String,
        status: Status,
    },
}

#[derive(Serialize, Deserialize)]
struct Count {
    #[serde(rename = "status@1")]
    status: Option<Status>,
}

type First = Account<FirstStatus, u32>;
type Newest = Account<Status, Payment>;

fn newest(status: Status) -> Newest {
    Account { status, recent: vec![Payment { amount: 2, memo: Some("rent".into()) }], balance: 2 }
}

#[tokio::test]
async fn clients_with_the_first_and_the_newest_types_both_work() {
    let (folder, ann, bob) = (Folder::new("bank"), String::from("ann"), String::from("bob"));
    let up = folder.up_example("bank", &[&in_repository("lib/organism/test/bank.toml")]);
    let bank = up.network().await.bind("bank").await.unwrap();
    let freeze = Command::SetStatus { name: bob.clone(), status: Status::Frozen };
    patiently(async { while bank.execute::<_, ()>(&freeze).await.is_err() {} }).await;
    let deposit = Command::Deposit { name: ann.clone(), amount: 2, memo: Some("rent".into()) };
    assert_eq!(bank.execute(&deposit).await, Ok(newest(Status::Open)));
    assert_eq!(bank.query(&(1u32, Count { status: Some(Status::Frozen) })).await, Ok(1u64));

    let first = || Some(Account { status: FirstStatus::Open, recent: vec![2], balance: 2 });
    assert_eq!(bank.query(&(0u32, ann.clone())).await, Ok(first()));
    let accounts = bank.map::<String, First>("accounts").unwrap();
    assert_eq!(accounts.get(&ann).await, Ok(first()));
    fails(accounts.get(&bob).await, ErrorKind::Malformed, "fetch the new handshake");
    let proof = accounts.prove(&ann).await.unwrap();
    assert_eq!(up.file().check_entry::<String, First>(&proof).unwrap().value, first());
    let proven = up.file().check_entry::<String, Newest>(&proof).unwrap();
    assert_eq!(proven.value, Some(newest(Status::Open)));
    let payments = bank.stream::<u32>("payments").unwrap().subscribe(Start::Oldest).await.unwrap();
    assert_eq!(patiently(payments.next()).await, Some(2));
    assert_eq!(bank.map::<String, Newest>("accounts").unwrap().entries().await.unwrap().len(), 2);
}

#[test]
fn only_a_well_formed_trailer_is_skipped_and_only_on_request() {
    let bytes = newest(Status::Open).to_bytes().unwrap();
    assert!(First::from_newer_bytes(&bytes).is_ok() && First::from_bytes(&bytes).is_err());
    assert!(First::from_newer_bytes(&bytes[..bytes.len() - 1]).is_err());
    assert!(u8::from_newer_bytes(&[1, 1, 1, 0]).is_err());
}

#[test]
fn an_observer_sees_additions_once_it_has_adopted_them() {
    const ACCOUNTS: Map<String, Newest> = Map::new("accounts");
    const MEMOS: Map<String, Option<String>> = Map::new("memos");
    let copy = Organism::<()>::new("copy", "").map(MEMOS);
    let copy = copy.observe_map("bank", ACCOUNTS, |cx, _, name, account| {
        cx.insert(MEMOS, &name, &account.recent[0].memo);
        Ok(())
    });
    let mut test = Test::at_revision(copy.adopts(1, 1).revision(1), "", 0);
    test.observe_map("bank", ACCOUNTS, UniqueId::ZERO, "a".into(), newest(Status::Open)).unwrap();
    test.upgrade();
    test.observe_map("bank", ACCOUNTS, UniqueId::ZERO, "b".into(), newest(Status::Frozen)).unwrap();
    assert_eq!(test.state().get(MEMOS, "a"), Some(None));
    assert_eq!(test.state().get(MEMOS, "b"), Some(Some("rent".into())));
}

/// It panics on the sample from which a layout is derived.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(from = "String")]
struct Url(String);

impl From<String> for Url {
    fn from(text: String) -> Self {
        assert!(text.contains(':'));
        Self(text)
    }
}

#[test]
fn a_type_without_added_fields_is_plain_postcard() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Linked {
        #[serde(rename = "@type")]
        kind: u8,
    }
    assert_eq!(Linked { kind: 7 }.to_bytes(), Ok(vec![7]));
    assert_eq!(Linked::from_bytes(&[7]), Ok(Linked { kind: 7 }));
    assert!(Linked::check_layout("Linked{kind:u8}").is_ok());
    assert_eq!(Url("a:".into()).to_bytes(), Ok(b"\x02a:".into()));
}

#[test]
fn added_fields_are_not_encoded_without_a_layout() {
    #[derive(Serialize, Deserialize)]
    struct Page {
        url: Url,
        #[serde(rename = "title@1")]
        title: Option<String>,
    }
    let page = Page { url: Url("a:".into()), title: None };
    fails(page.to_bytes(), ErrorKind::Invalid, "Page has added fields, but no layout");
}
