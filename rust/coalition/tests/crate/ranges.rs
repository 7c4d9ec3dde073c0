//! Ranges of an ordered map, on a committee of three.

use coalition::{ErrorKind, Range};
use serde::{Deserialize, Serialize};

use crate::support::{Folder, fails};

const SHOP: &str = r#"schema_version = 1
kind = "organism"
name = "shop"
trust = "all"

[[surface]]
kind = "ordered"
name = "orders"
layout = "Order{owner:str,n:u32}>u64"

[[surface]]
kind = "map"
name = "stock"
layout = "str>u64"
"#;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Order {
    owner: String,
    n: u32,
}

#[tokio::test]
async fn a_range_is_read_in_pages_and_proven_offline() {
    let folder = Folder::new("ranges");
    folder.write("shop.toml", SHOP);
    let up = folder.up(&["shop.toml"]);
    let (file, bond) = (up.file(), up.network().await.bind("shop").await.unwrap());
    assert!(bond.component().ordered_maps().eq([("orders", "Order{owner:str,n:u32}>u64")]));
    let orders = bond.map::<Order, u64>("orders").unwrap();
    let all = [("al", 9), ("alice", 2), ("alice", 7), ("alice", 300), ("bob", 1)]
        .map(|(owner, n)| (Order { owner: owner.into(), n }, u64::from(n)));
    for (key, value) in &all {
        orders.insert(key, value).await.unwrap();
    }

    let alice = Range::all().prefix(&("alice".to_string(),));
    let newest = orders.range(&alice.clone().reverse().limit(2)).await.unwrap();
    assert_eq!((newest.entries, newest.version), (vec![all[3].clone(), all[2].clone()], 5));
    let rest = orders.range(&newest.next.unwrap()).await.unwrap();
    assert!(rest.entries == all[1..2] && rest.next.is_none());
    let between = Range::all().above(&all[0].0).below(&all[3].0);
    assert_eq!(orders.range(&between).await.unwrap().entries, all[1..3]);
    assert_eq!(orders.range(&Range::all().from(&all[3].0)).await.unwrap().entries, all[3..]);
    let stock = bond.map::<String, u64>("stock").unwrap();
    fails(stock.range(&Range::all()).await, ErrorKind::Invalid, "only an ordered map");

    let whole = orders.prove_range(&alice).await.unwrap();
    let short = orders.prove_range(&alice.clone().limit(1)).await.unwrap();
    drop(up);
    let proven = file.check_range::<Order, u64>(&whole, &alice).unwrap();
    assert_eq!((proven.surface, &proven.page.entries[..]), (orders.id(), &all[1..4]));
    fails(file.check_range::<Order, u64>(&short, &alice), ErrorKind::Refused, "leaves out");
    fails(file.check_range::<Order, u64>(&whole, &between), ErrorKind::Refused, "another range");
}
