//! An organism's rules on one replica.

use std::collections::{BTreeMap, HashSet};
use std::num::NonZeroU64;
use std::panic::{AssertUnwindSafe, catch_unwind, panic_any};
use std::time::Duration;

use coalition::organism::{Context, Map, Organism, Refusal, Stream, Test};
use coalition::{PeerId, UniqueId};
use serde::{Deserialize, Serialize};

const STOCK: Map<String, u64> = Map::new("stock");
const LOG: Stream<String> = Stream::new("log");

#[derive(Serialize, Deserialize)]
enum Then {
    Accept,
    Refuse(String),
    Overflow,
    PanicTwice,
    ReadAsText,
    Expire { after_ms: u64 },
    Keep,
}

#[derive(Serialize, Deserialize)]
struct Put {
    name: String,
    then: Then,
}

struct PanicsWhenDropped;

impl Drop for PanicsWhenDropped {
    fn drop(&mut self) {
        panic!("again");
    }
}

fn put(cx: &mut Context, Put { name, then }: Put) -> Result<u64, Refusal> {
    cx.insert(STOCK, &name, &(cx.appended(LOG) + 1));
    cx.append(LOG, &name);
    match then {
        Then::Accept => {}
        Then::Refuse(text) => return Err(text.into()),
        Then::Overflow => return Ok(u64::MAX + cx.len(STOCK)),
        Then::PanicTwice => panic_any(PanicsWhenDropped),
        Then::ReadAsText => drop(cx.get(Map::<String, String>::new("stock"), &name)),
        Then::Expire { after_ms } => cx.set_timer(&name, cx.time_ms() + after_ms),
        Then::Keep => cx.cancel_timer(&name),
    }
    Ok(cx.len(STOCK))
}

fn shop() -> Organism {
    Organism::new("shop", "Keeps stock.").map(STOCK).stream(LOG).command(put)
}

fn send(test: &mut Test, name: &str, then: Then) -> Result<u64, Refusal> {
    test.execute("buyer", put, Put { name: name.into(), then })
}

fn log(cx: &mut Context, line: &str) -> Result<(), Refusal> {
    cx.append(LOG, &line.into());
    Ok(())
}

#[track_caller]
fn panics<T>(words: &str, body: impl FnOnce() -> T) {
    let payload = catch_unwind(AssertUnwindSafe(body)).err().expect("it panics");
    let said = payload.downcast::<String>().unwrap();
    assert!(said.contains(words), "no `{words}` in: {said}");
}

#[test]
fn a_refusal_or_a_panic_changes_nothing_and_the_replica_continues() {
    #[derive(Serialize, Deserialize)]
    struct All;
    let all = |cx: &Context, All| Ok(BTreeMap::from_iter(cx.iter(STOCK)));
    let mut test = Test::new(shop().query(all), "");
    assert_eq!(send(&mut test, "tea", Then::Accept), Ok(1));
    assert_eq!(send(&mut test, "rum", Then::Refuse("no: %s\0é".into())), Err("no: %s?é".into()));
    let long = send(&mut test, "rum", Then::Refuse("é".repeat(999))).unwrap_err().to_string();
    assert!(!long.contains(char::REPLACEMENT_CHARACTER), "{long}");
    panics("with overflow (tests/crate/rules.rs:", || send(&mut test, "rum", Then::Overflow));
    panics("no message", || send(&mut test, "rum", Then::PanicTwice));
    panics("does not declare `stock`", || send(&mut test, "rum", Then::ReadAsText));
    assert_eq!(send(&mut test, "", Then::Accept), Ok(2));
    assert_eq!(test.query(all, All), Ok([("tea".into(), 1), ("".into(), 2)].into()));
    assert_eq!(test.items(LOG), ["tea", ""]);
}

#[test]
fn a_timer_runs_when_it_is_due_unless_it_is_cancelled() {
    let mut test = Test::new(
        shop().on_timer(|cx, name| {
            cx.remove(STOCK, name);
            Ok(())
        }),
        "",
    );
    for name in ["tea", "rum"] {
        send(&mut test, name, Then::Expire { after_ms: 5000 }).unwrap();
    }
    send(&mut test, "rum", Then::Keep).unwrap();
    test.advance(Duration::from_millis(4999));
    assert_eq!(test.state().len(STOCK), 2);
    test.advance(Duration::from_millis(1));
    assert_eq!(Vec::from_iter(test.state().iter(STOCK)), [("rum".into(), 3)]);
}

#[test]
fn a_revision_adds_a_command_and_a_map() {
    const ROLES: Map<PeerId, Vec<bool>> = Map::new("roles");
    #[derive(Serialize, Deserialize)]
    struct Join;
    fn join(cx: &mut Context, _: Join) -> Result<(), Refusal> {
        cx.insert(ROLES, &cx.sender(), &vec![cx.is_from_member(), cx.is_from_operator()]);
        Ok(())
    }
    let shop = shop()
        .on_start(|cx| log(cx, "start"))
        .revision(1)
        .map(ROLES)
        .command(join)
        .on_upgrade(|cx| log(cx, &format!("revision {}", cx.revision())));
    let mut test = Test::at_revision(shop, "", 0);
    test.execute("buyer", join, Join).unwrap_err();
    test.upgrade();
    assert_eq!(test.items(LOG), ["start", "revision 1"]);
    for sender in ["buyer", "member", "operator"] {
        test.execute(sender, join, Join).unwrap();
        let (peer, roles) = (test.peer(sender), vec![sender == "member", sender == "operator"]);
        assert_eq!(test.state().get(ROLES, &peer), Some(roles));
    }
}

#[test]
fn a_query_knows_its_caller() {
    #[derive(Serialize, Deserialize)]
    struct Who;
    fn who(cx: &Context, _: Who) -> Result<Vec<PeerId>, Refusal> {
        Ok(vec![cx.caller(), cx.sender()])
    }
    let mut test = Test::new(shop().query(who), "");
    assert_eq!(test.query_as("buyer", who, Who).unwrap(), [test.peer("buyer"), PeerId::ZERO]);
    assert_eq!(test.query(who, Who).unwrap()[0], test.peer("client"));
}

#[test]
fn a_composite_gets_each_source_with_its_member() {
    let shop = shop()
        .observe("supplier", LOG, |cx, member, line| log(cx, &format!("{member:.4} {line}")))
        .observe_map("rival", STOCK, |cx, member, k, v| log(cx, &format!("{member:.4} {k}={v}")));
    let mut test = Test::new(shop, "enrol = 'curated'");
    test.observe("supplier", LOG, UniqueId::from([1; 32]), "sent".into()).unwrap();
    test.observe_map("rival", STOCK, UniqueId::from([2; 32]), "tea".into(), 7).unwrap();
    assert_eq!(test.items(LOG), ["0101 sent", "0202 tea=7"]);
}

#[test]
fn a_source_waits_for_its_revision_only_if_it_says_so() {
    let shop = shop()
        .revision(1)
        .observe("supplier", LOG, |cx, _, line| log(cx, &line))
        .observe("council", LOG, |cx, _, line| log(cx, &line))
        .source_since(1);
    let (mut test, member) = (Test::at_revision(shop, "", 0), UniqueId::from([1; 32]));
    test.observe("supplier", LOG, member, "sent".into()).unwrap();
    test.observe("council", LOG, member, "early".into()).unwrap_err();
    test.upgrade();
    test.observe("council", LOG, member, "approved".into()).unwrap();
    assert_eq!(test.items(LOG), ["sent", "approved"]);
}

#[test]
fn a_gap_names_its_source() {
    let shop = shop()
        .observe("supplier", LOG, |_, _, _| Ok(()))
        .observe_map("rival", STOCK, |_, _, _, _| Ok(()))
        .on_gap(|cx, gap| log(cx, &format!("{gap:?}")));
    let mut test = Test::new(shop, "enrol = 'curated'");
    let member = UniqueId::from([2; 32]);
    let gap =
        coalition::organism::Gap { role: "rival", surface: "stock", member, first: 2, last: 476 };
    test.gap(gap).unwrap();
    assert_eq!(test.items(LOG), [format!("{gap:?}")]);
}

#[test]
fn content_has_defaults_and_a_type_may_accept_less_than_its_layout() {
    #[derive(Serialize, Deserialize)]
    struct Content {
        budget: u64,
        bonus: u64,
    }
    #[derive(Serialize, Deserialize)]
    struct Share {
        #[serde(deserialize_with = "non_zero")]
        among: u64,
    }
    fn non_zero<'de, D: serde::Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
        NonZeroU64::deserialize(from).map(u64::from)
    }
    fn share(cx: &Context<Content>, Share { among }: Share) -> Result<u64, Refusal> {
        Ok(cx.content().budget / among + cx.content().bonus)
    }
    let fund = || {
        Organism::new("fund", "Shares.")
            .defaults(r#"{"bonus": 1}"#)
            .added_fields(1)
            .map(STOCK)
            .query(share)
    };
    let mut test = Test::new(fund(), "budget = 10");
    assert_eq!(test.query(share, Share { among: 2 }), Ok(6));
    assert!(test.query(share, Share { among: 0 }).unwrap_err().to_string().starts_with("input:"));
    panics("budget", || Test::new(fund(), ""));
}

#[test]
fn mistakes_in_a_definition_are_named() {
    for (words, organism) in [
        ("use BTreeMap", shop().stream(Stream::<HashSet<u8>>::new("sets"))),
        ("`set` cannot hold ()", shop().map(Map::<u8, ()>::new("set"))),
        ("takes a struct", shop().command(|_, _: u64| Ok(()))),
        ("Put", shop().command(put)),
        ("stock", shop().map(STOCK)),
        ("on_timer is given twice", shop().on_timer(log).on_timer(log)),
        ("cannot follow", shop().revision(2).revision(1)),
    ] {
        panics(words, || Test::new(organism, ""));
    }
}
