//! Streams, maps and their failures, on a committee of three.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::Duration;

use coalition::tickets::{MarketSettlement, OutcomePredicate, TicketValidator};
use coalition::{
    AclComposition, Appended, Change, CoalitionConfig, ErrorKind, File, Key, Network, OrganismRef,
    TicketIssuerConfig,
};
use coalition::{Raw, Start, UniqueId, when};
use serde::{Deserialize, Serialize};

use crate::support::{Folder, PATIENCE, Up, fails, patiently};

const SHOP: &str = r#"
[[surface]]
kind = "map"
name = "stock"
layout = "str>u64"

[[surface]]
kind = "stream"
name = "sales"
layout = "Sale{n:u64,what:str}"
"#;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Sale {
    n: u64,
    what: String,
}

fn sales(numbers: impl Iterator<Item = u64>) -> Vec<Sale> {
    numbers.map(|n| Sale { n, what: format!("tea № {n}") }).collect()
}

fn write_shop(folder: &Folder, acl: &str) {
    let head = "schema_version = 1\nkind = \"organism\"\nname = \"shop\"\ntrust = \"all\"";
    folder.write("shop.toml", &format!("{head}\nacl = [{acl}]\n{SHOP}"));
}

fn shop(folder: &Folder) -> Up {
    write_shop(folder, "");
    folder.up(&["shop.toml"])
}

#[tokio::test]
async fn a_watch_says_when_no_member_serves_it() {
    let folder = Folder::new("current");
    let up = shop(&folder);
    let stock = up.network().await.bind("shop").await.unwrap().map::<String, u64>("stock").unwrap();
    let watch = stock.watch().await.unwrap();
    assert_eq!(watch.current(PATIENCE).await, Ok(()));
    up.signal_all("STOP");
    let outage = tokio::time::timeout(PATIENCE, async {
        while watch.current(Duration::ZERO).await.is_ok() {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        watch.current(Duration::ZERO).await
    })
    .await;
    up.signal_all("CONT");
    fails(outage.unwrap(), ErrorKind::Stale, "no member has confirmed");
    assert_eq!(watch.current(PATIENCE).await, Ok(()));
}

#[tokio::test]
async fn threads_share_a_map_and_call_after_a_pause() {
    const TIMEOUT: Duration = Duration::from_secs(5);
    let folder = Folder::new("threads");
    let up = shop(&folder);
    let network = up.builder().timeout(TIMEOUT).open().await.unwrap();
    let stock = network.bind("shop").await.unwrap().map::<String, u64>("stock").unwrap();
    let work = |n: u64| {
        let (stock, key) = (&stock, n.to_string());
        async move {
            for value in [n, n + 100] {
                stock.insert(&key, &value).await.unwrap();
                assert_eq!(stock.get(&key).await, Ok(Some(value)));
                stock.sync().await.unwrap();
                assert!(stock.entries().await.unwrap().contains(&(key.clone(), value)));
                if value == n {
                    thread::sleep(TIMEOUT + Duration::from_secs(1));
                }
            }
        }
    };
    thread::scope(|scope| {
        for n in 0..8 {
            let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
            scope.spawn(move || runtime.block_on(work(n)));
        }
    });
}

#[tokio::test]
async fn a_map_is_written_read_and_proven_offline() {
    let folder = Folder::new("map");
    let up = shop(&folder);
    let (file, tea, rum) = (up.file(), String::from("tea"), String::from("rum"));
    let stock = up.network().await.bind("shop").await.unwrap().map::<_, u64>("stock").unwrap();
    let watch = stock.watch().await.unwrap();
    assert_eq!(patiently(watch.recv()).await, Ok(Change::Snapshot { version: 0, entries: vec![] }));

    assert_eq!(stock.insert(&tea, &7).await, Ok(1));
    assert_eq!(stock.get(&tea).await, Ok(Some(7)));
    assert_eq!(folder.coalition("get run/local.toml tea --timeout 120").trim(), "7");
    stock.insert(&rum, &1).await.unwrap();
    assert_eq!(stock.remove(&rum).await, Ok(3));
    assert_eq!(stock.entries().await, Ok(vec![(tea.clone(), 7)]));
    for expected in [
        Change::Insert { version: 1, key: tea.clone(), value: 7 },
        Change::Insert { version: 2, key: rum.clone(), value: 1 },
        Change::Remove { version: 3, key: rum.clone() },
    ] {
        assert_eq!(patiently(watch.recv()).await, Ok(expected));
    }

    let (mut present, absent) =
        (stock.prove(&tea).await.unwrap(), stock.prove(&rum).await.unwrap());
    drop(up);
    let proven = file.check_entry::<String, u64>(&present).unwrap();
    assert_eq!((proven.surface, proven.version), (stock.id(), 3));
    assert_eq!((proven.key, proven.value), (tea, Some(7)));
    assert_eq!(file.check_entry::<String, u64>(&absent).unwrap().value, None);
    let value = present.windows(7).rposition(|w| w == b"\x04\x03tea\x01\x01").unwrap() + 7;
    present[value] = 8;
    assert_eq!(file.check_entry::<Raw, Raw>(&present).unwrap_err().kind(), ErrorKind::Signature);
}

#[tokio::test]
async fn a_lagging_reader_gets_every_item_in_order_across_a_crash_of_all_members() {
    let folder = Folder::new("stream");
    let mut up = shop(&folder);
    let stream = up.network().await.bind("shop").await.unwrap().stream("sales").unwrap();
    let subscription = stream.subscribe(Start::Newest).await.unwrap();
    assert_eq!(stream.append_all(&sales(1..=3000)).await, Ok(3000));
    up.kill_members();
    // Appending is repeated until it is known to be done, which a version makes safe.
    let rest = sales(3001..=3100);
    patiently(async { while stream.append_after(3000, &rest).await.is_err() {} }).await;

    let mut cursor = String::new();
    for sale in sales(1..=3100) {
        let item = patiently(subscription.recv()).await.unwrap();
        assert_eq!((item.index, item.lost, &item.value), (sale.n, 0, &sale));
        if sale.n == 2000 {
            cursor = format!("{}\r\n", item.cursor);
        }
    }
    let again = stream.append_after(3000, &rest).await;
    assert_eq!(again, Ok(Appended { succeeded: false, version: 3100 }));
    assert_eq!(stream.version().await, Ok(3100));

    let other = up.network().await.bind("shop").await.unwrap().stream::<Sale>("sales").unwrap();
    let resumed = other.subscribe(Start::After(cursor.parse().unwrap())).await.unwrap();
    assert_eq!(patiently(resumed.next()).await.unwrap().n, 2001);

    let large = vec![Sale { n: 0, what: "x".repeat(60_000) }; 5];
    assert_eq!(stream.append_all(&large).await, Ok(3105));
}

#[tokio::test(flavor = "multi_thread")]
async fn many_tasks_write_at_once_and_a_lagging_watch_catches_up_by_a_snapshot() {
    let folder = Folder::new("tasks");
    let up = shop(&folder);
    let stock = up.network().await.bind("shop").await.unwrap().map::<String, u64>("stock").unwrap();
    let watch = stock.watch().await.unwrap();
    patiently(watch.recv()).await.unwrap();
    let (mut copy, mut snapshots, mut written) = (BTreeMap::new(), 0, 0);
    // One round is enough, unless the member that serves the watch lags too.
    while snapshots == 0 {
        assert!(written < 20_000, "the watch keeps all that is unread");
        let mut tasks = tokio::task::JoinSet::new();
        for n in written..written + 2000 {
            let stock = stock.clone();
            tasks.spawn(async move { stock.insert(&n.to_string(), &n).await.unwrap() });
        }
        let mut versions = tasks.join_all().await;
        versions.sort();
        assert_eq!(versions, Vec::from_iter(written + 1..=written + 2000));
        written += 2000;

        while copy.len() < written as usize {
            match patiently(watch.recv()).await.unwrap() {
                Change::Snapshot { entries, .. } => {
                    copy = entries.into_iter().collect();
                    snapshots += 1;
                }
                Change::Insert { key, value, .. } => _ = copy.insert(key, value),
                removal => panic!("{removal:?}"),
            }
        }
    }
    assert!(copy.iter().all(|(key, value)| *key == value.to_string()));
}

#[tokio::test]
async fn a_read_after_sync_includes_the_writes_of_others_and_needs_a_quorum() {
    for (name, trust) in [("sync", "trust = 'all'"), ("barrier", "trust = 'majority'")] {
        let (folder, tea) = (Folder::new(name), String::from("tea"));
        folder.write(
            "shop.toml",
            &format!("schema_version = 1\nkind = 'organism'\nname = 'shop'\n{trust}\n{SHOP}"),
        );
        let up = folder.up(&["shop.toml"]);
        let stock = async |network: &Network| network.bind("shop").await?.map::<_, u64>("stock");
        let writer = stock(&up.network().await).await.unwrap();
        let reader = stock(&up.network().await).await.unwrap();
        for n in 0..30 {
            writer.insert(&tea, &n).await.unwrap();
            reader.sync().await.unwrap();
            assert_eq!(reader.get(&tea).await, Ok(Some(n)));
        }

        let hasty = up.builder().timeout(Duration::from_secs(1)).open().await.unwrap();
        let hasty = patiently(async {
            loop {
                if let Ok(map) = stock(&hasty).await {
                    break map;
                }
            }
        })
        .await;
        up.signal_others("STOP");
        // A leader may answer until its lease ends.
        let failed =
            tokio::time::timeout(PATIENCE, async { while hasty.sync().await.is_ok() {} }).await;
        up.signal_others("CONT");
        failed.expect("one member alone confirms no version");
    }
}

struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

#[test]
fn it_needs_no_runtime_and_survives_dropped_futures() {
    let folder = Folder::new("plain");
    let up = shop(&folder);
    let mut future = pin!(async {
        let network = up.network().await;
        let stock = network.bind("shop").await.unwrap().map::<String, u64>("stock").unwrap();
        for _ in 0..100 {
            let (cx, key) = (&mut Context::from_waker(Waker::noop()), String::from("tea"));
            let doomed = network.bind("shop").await.unwrap().map::<String, u64>("stock").unwrap();
            let _ = pin!(doomed.get(&key)).poll(cx);
            let _ = pin!(doomed.watch()).poll(cx);
            let _ = pin!(network.bind("shop")).poll(cx);
        }
        drop(network);
        for n in 0..50 {
            stock.insert(&"tea".into(), &n).await.unwrap();
            assert_eq!(stock.get(&"tea".into()).await, Ok(Some(n)));
        }
    });
    let waker = Arc::new(Unpark(thread::current())).into();
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(()) => break,
            Poll::Pending => thread::park(),
        }
    }
}

#[tokio::test]
async fn mistakes_get_errors_that_name_them() {
    let folder = Folder::new("mistakes");
    let up = shop(&folder);
    let network = up.network().await;
    fails(File::open(folder.0.join("none.toml")), ErrorKind::NotFound, "none.toml: No such");
    fails(Key::read(folder.0.join("shop.toml")), ErrorKind::Malformed, "no key file");
    let other = CoalitionConfig::new("other");
    fails(Network::open(&other, up.dir()).await, ErrorKind::Identity, "built for other");
    let name = File::open(up.dir()).unwrap().fingerprint();
    fails(File::open_pinned(up.dir(), name), ErrorKind::Identity, "ask the operator for the pin");
    fails(network.bind("shoe").await, ErrorKind::NotFound, "the files have shop");
    let shop = OrganismRef::by_stable_id("shop", UniqueId::of_instance("shop"));
    fails(network.bind(&shop.pinned(UniqueId::hash(b"?"))).await, ErrorKind::Refused, "pin");

    let content = up.file().component("shop").unwrap().content_hash.unwrap();
    let bond = network.bind(&shop.pinned(content)).await.unwrap();
    fails(bond.stream::<Sale>("stock"), ErrorKind::NotFound, "the map `stock`");
    fails(bond.stream::<u64>("sales"), ErrorKind::Malformed, "ends before `what`");
    fails(bond.map::<String, i64>("stock"), ErrorKind::Malformed, "i64 does not fit");
    fails(bond.map::<u64, u64>("stock"), ErrorKind::Malformed, "the layout `str`");
    let proof = bond.map::<String, u64>("stock").unwrap().prove(&"a".into()).await.unwrap();
    fails(up.file().check_entry::<String, i64>(&proof), ErrorKind::Malformed, "does not fit");

    // An enum is not compared beforehand, so its mismatch shows with the first item.
    type Other = Result<u64, u64>;
    let (right, wrong) = (bond.stream("sales").unwrap(), bond.stream::<Other>("sales").unwrap());
    fails(wrong.append(&Ok(1)).await, ErrorKind::Malformed, "layout");
    right.append_all(&sales(1..=2)).await.unwrap();
    let subscription = wrong.subscribe(Start::Oldest).await.unwrap();
    assert_eq!(patiently(subscription.next()).await, None);
    fails::<()>(Err(subscription.error().unwrap()), ErrorKind::Malformed, "left over");
    fails(
        right.subscribe(Start::After("feed:1".parse().unwrap())).await,
        ErrorKind::Malformed,
        "cursor",
    );

    let hasty = up.builder().timeout(Duration::from_millis(1500)).open().await.unwrap();
    drop(up);
    fails(hasty.bind("shop").await, ErrorKind::Unreachable, "within 1500 ms");
}

#[tokio::test]
async fn an_acl_judges_tickets_and_a_validator_judges_the_acl() {
    const MALL: CoalitionConfig = CoalitionConfig {
        organisms: &[OrganismRef::by_stable_id("shop", UniqueId::of_instance("shop"))],
        ticket_issuer: Some(TicketIssuerConfig::new("door", AclComposition::OPEN)),
        ..CoalitionConfig::new("mall")
    };
    let (folder, root) = (Folder::new("acl"), MALL.ticket_issuer_root().unwrap());
    write_shop(&folder, &format!("{{ require = \"issuer\", root = \"{root}\" }}"));
    let mall = format!(
        "schema_version = 1\ninstance_name = 'mall'\nticket_issuer = {{ name = 'door', acl = [] }}\n\
         organism = [{{ role = 'shop', stable_id = '{}', config = 'shop.toml' }}]",
        MALL.organisms[0].stable_id
    );
    folder.write("mall.toml", &mall);
    let up = folder.up(&["mall.toml"]);
    folder.coalition("key new clerk.key");
    folder.coalition(
        "tickets request run/local.toml --key clerk.key --aud shop -o clerk.ticket --timeout 120",
    );
    let clerk = Key::read(folder.0.join("clerk.key")).unwrap();
    let ticket = std::fs::read(folder.0.join("clerk.ticket")).unwrap();
    let admitted = up.builder().key(clerk.clone()).ticket(ticket.clone()).open().await.unwrap();
    assert_eq!(admitted.peer_id(), clerk.peer_id());
    let stream = admitted.bind("shop").await.unwrap().stream("sales").unwrap();
    let stranger = up.network().await;
    let refused = stranger.bind("shop").await.unwrap().stream("sales").unwrap();
    let why = refused.append_all(&sales(1..=1)).await.unwrap_err();
    assert!(why.kind() == ErrorKind::Refused && why.to_string().contains("clause"), "{why:?}");
    assert_eq!(stranger.renew(vec![ticket.clone()]).await.unwrap_err().kind(), ErrorKind::Refused);
    admitted.renew(vec![ticket]).await.unwrap();

    let lacking = TicketValidator::new().require_ticket(MarketSettlement::from(UniqueId::ZERO));
    let elsewhere = OrganismRef::by_stable_id("other", UniqueId::ZERO).any_committee_member();
    for validator in [lacking, elsewhere] {
        let why = stranger.subscribe::<Sale>(stream.id(), validator).await.unwrap_err();
        assert_eq!(why.kind(), ErrorKind::Refused);
    }
    let validator = TicketValidator::compose(
        TicketValidator::new().recognise_issuer(root),
        OutcomePredicate::new(|sale: &Sale| sale.n.is_multiple_of(2)),
    );
    let even = stranger.subscribe::<Sale>(stream.id(), validator).await.unwrap();
    stream.append_all(&sales(1..=20)).await.unwrap();
    let mut burst = when!(even.window(Duration::from_secs(3600)).filter(|s| s.n > 10).count() >= 3);
    assert_eq!(patiently(burst.wait()).await.unwrap().n, 16);

    // 18 and 20 are left. They are not three, and the third comes later than a window of no length.
    stream.append_all(&sales(22..=22)).await.unwrap();
    let mut never = when!(even.window(Duration::ZERO).count() >= 3);
    assert!(tokio::time::timeout(Duration::from_millis(200), never.wait()).await.is_err());
}
