//! Read transactions, scans and certified queries, on real committees.

use std::time::Duration;

use coalition::{Bond, ErrorKind, Map, QueryOptions, Range, Scan, Vouched};
use serde::{Deserialize, Serialize};

use crate::support::{Folder, Up, fails, in_repository, patiently};

const BANK: &str = r#"schema_version = 1
kind = "organism"
name = "bank"
trust = "majority"
surface = [
    { kind = "ordered", name = "checking", layout = "u32>u64" },
    { kind = "ordered", name = "savings", layout = "u32>u64" },
]
"#;

async fn bank(folder: &Folder) -> (Up, Bond, [Map<u32, u64>; 2]) {
    folder.write("bank.toml", BANK);
    let up = folder.up(&["bank.toml"]);
    let bond = up.network().await.bind("bank").await.unwrap();
    let maps = ["checking", "savings"].map(|name| bond.map::<u32, u64>(name).unwrap());
    for key in 0..5 {
        maps[0].insert(&key, &10).await.unwrap();
    }
    (up, bond, maps)
}

async fn sum(scan: &mut Scan<u32, u64>) -> coalition::Result<u64> {
    let mut total = 0;
    while let Some((_, value)) = scan.next().await? {
        total += value;
    }
    Ok(total)
}

#[tokio::test]
async fn a_transaction_reads_two_maps_at_one_moment_and_proves_it() {
    let folder = Folder::new("moment");
    let (up, bond, [checking, savings]) = bank(&folder).await;
    let others = up.network().await.bind("bank").await.unwrap();
    let written = others.map::<u32, u64>("savings").unwrap().insert(&1, &7).await.unwrap();
    let read = bond.read_with_proof().await.unwrap();
    checking.insert(&4, &0).await.unwrap();
    savings.insert(&2, &10).await.unwrap();

    let pages = Range::all().limit(2);
    assert_eq!(sum(&mut read.scan(&checking, pages.clone())).await, Ok(50));
    assert_eq!(sum(&mut checking.scan(pages.clone())).await, Ok(40));
    assert_eq!(read.range(&savings, &pages).await.unwrap().entries, [(1, 7)]);
    assert_eq!((read.version(&savings), read.get(&savings, &2).await), (Ok(written), Ok(None)));
    let (shared, map) = (read.clone(), checking.clone());
    assert_eq!(
        tokio::spawn(async move { shared.get(&map, &4).await }).await.unwrap(),
        Ok(Some(10))
    );
    assert_eq!(bond.read().await.unwrap().proof(), None);

    let (file, key) = (up.file(), read.prove(&checking, &4).await.unwrap());
    let page = read.prove_range(&savings, &pages).await.unwrap();
    drop(up);
    let moment = file.check_read(read.proof().unwrap()).unwrap();
    let key = file.check_entry::<u32, u64>(&key).unwrap();
    let page = file.check_range::<u32, u64>(&page, &pages).unwrap();
    assert_eq!((moment.entry, key.value), (read.entry(), Some(10)));
    assert_eq!(moment.versions[&key.surface], key.version);
    assert_eq!(moment.versions[&page.surface], page.page.version);
}

#[tokio::test]
async fn an_ended_transaction_fails_and_a_scan_says_that_the_map_changed() {
    let folder = Folder::new("ended");
    let (mut up, bond, [checking, _]) = bank(&folder).await;
    let pages = Range::all().limit(2);

    let mut held = checking.scan(pages.clone());
    assert_eq!(held.next().await, Ok(Some((0, 10))));
    checking.insert(&4, &11).await.unwrap();
    assert_eq!((sum(&mut held).await, held.changed()), (Ok(40), false));

    // Members hold 64, so the first would be ended if the dropped ones were not.
    let read = bond.read().await.unwrap();
    for value in 0..70 {
        checking.insert(&0, &value).await.unwrap();
        drop(bond.read().await.unwrap());
        checking.scan(pages.clone()).next().await.unwrap();
    }
    assert_eq!(read.get(&checking, &0).await, Ok(Some(10)));

    let mut cut = checking.scan(pages);
    cut.next().await.unwrap();
    up.kill_members();
    patiently(async {
        while checking.insert(&4, &12).await.is_err() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;
    let why = read.get(&checking, &4).await.unwrap_err();
    assert_eq!((why.kind(), why.cause()), (ErrorKind::Stale, "transaction_ended"));
    assert_eq!((sum(&mut cut).await, cut.changed()), (Ok(42), true));
}

#[derive(Serialize, Deserialize)]
enum Query {
    Total { name: String },
    Unknown,
}

async fn queries_under(trust: &str, usual: Vouched) {
    let folder = Folder::new(usual.name());
    let counter = std::fs::read_to_string(in_repository("examples/counter.toml")).unwrap();
    folder.write("counter.toml", &format!("{trust}\n{counter}"));
    let up = folder.up_example("counter", &["counter.toml"]);
    let network = up.network().await;
    let bond = network.bind("counter.example").await.unwrap();
    assert_eq!(bond.execute(&(0u32, String::from("tea"), 3u64)).await, Ok(3u64));
    let [tea, rum] = ["tea", "rum"].map(|name| Query::Total { name: name.into() });
    let ask = async |query, options| bond.query_with::<Query, u64>(query, options).await;

    assert_eq!(bond.query(&tea).await, Ok(3u64));
    let options = QueryOptions::new();
    for (options, vouched) in [
        (options, usual),
        (options.certified(), Vouched::Certified),
        (options.one_member(), Vouched::OneMember),
    ] {
        let result = ask(&tea, options).await.unwrap();
        assert_eq!((result.value, result.vouched, result.proof), (3, vouched, None));
        let why = ask(&Query::Unknown, options).await.unwrap_err();
        assert_eq!((why.kind(), why.vouched()), (ErrorKind::Refused, Some(vouched)));
    }
    fails(ask(&tea, options.one_member().certified()).await, ErrorKind::Invalid, "one member");

    let mut proof = ask(&tea, options.proof()).await.unwrap().proof.unwrap();
    let refusal = ask(&Query::Unknown, options.proof()).await.unwrap_err();
    let file = up.file();
    drop(up);
    let proven = file.check_answer::<_, u64>(&proof, &tea).unwrap();
    assert_eq!((proven.answer, proven.caller), (Ok(3), network.peer_id()));
    let refused = file.check_answer::<_, u64>(refusal.proof().unwrap(), &Query::Unknown).unwrap();
    assert!(refusal.certified() && refused.answer.unwrap_err().cause() == refusal.cause());
    fails(file.check_answer::<_, u64>(&proof, &rum), ErrorKind::Refused, "another query");
    fails(file.check_read(&proof), ErrorKind::Refused, "a query's answer");
    *proof.last_mut().unwrap() = 4; // the answer
    assert_eq!(file.check_answer::<_, u64>(&proof, &tea).unwrap_err().kind(), ErrorKind::Signature);
}

#[tokio::test]
async fn a_query_is_certified_under_majority_trust() {
    queries_under("trust = 'majority'", Vouched::Certified).await;
}

#[tokio::test]
async fn a_query_is_certified_on_demand_if_all_are_trusted() {
    queries_under("trust = 'all'", Vouched::Trusted).await;
}
