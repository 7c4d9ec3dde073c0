//! Direct streams between networks, and to the program.

use coalition::{AclClause, AclComposition, ErrorKind, Network, Raw, Start};

use crate::support::{Folder, PATIENCE, fails, patiently};

const OPEN: AclComposition = AclComposition::OPEN;

async fn client() -> Network {
    Network::builder().timeout(PATIENCE).open().await.unwrap()
}

async fn server() -> (Network, String) {
    let network = Network::builder().listen("127.0.0.1:0").timeout(PATIENCE).open().await.unwrap();
    let address = format!("{}@127.0.0.1:{}", network.peer_id(), network.port().unwrap());
    (network, address)
}

#[tokio::test]
async fn a_lagging_subscriber_gets_every_item_and_another_resumes_at_its_cursor() {
    let (network, address) = server().await;
    let producer = network.produce::<u64>("numbers", OPEN).await.unwrap();
    producer.send(&1).await.unwrap();
    let from = async |start| {
        client().await.consume::<u64>("numbers", &address, start, OPEN).await.unwrap()
    };
    let (numbers, mut cursor) = (from(Start::Newest).await, String::new());
    assert_eq!(producer.subscribers().await, Ok(1));
    for n in 2..=2000 {
        assert_eq!(producer.send(&n).await, Ok(n));
    }
    for n in 2..=2000 {
        let item = patiently(numbers.recv()).await.unwrap();
        assert_eq!((item.index, item.lost, item.value), (n, 0, n));
        if n == 1500 {
            cursor = item.cursor.to_string();
        }
    }
    producer.wait_within(0).await.unwrap();
    let resumed = from(Start::After(cursor.parse().unwrap())).await;
    assert_eq!(patiently(resumed.next()).await, Some(1501));
    assert_eq!(patiently(from(Start::Oldest).await.next()).await, Some(1));
}

#[tokio::test]
async fn the_program_reads_a_producer_and_a_late_subscriber_learns_what_it_lost() {
    let ((network, address), reader) = (server().await, client().await);
    let producer = network.produce("news", OPEN).await.unwrap();
    producer.send(&Raw(b"hello".into())).await.unwrap();
    let tail = format!("get --producer {address} --stream news --oldest -n 1 --timeout 120");
    assert!(Folder::new("producer").coalition(&tail).contains("hello"));

    let first = async |start| {
        let news = reader.consume::<Raw>("news", &address, start, OPEN).await.unwrap();
        patiently(news.recv()).await.unwrap()
    };
    let cursor = first(Start::Oldest).await.cursor;
    for _ in 0..70 {
        producer.send(&Raw(vec![0; 256 << 10])).await.unwrap();
    }
    let item = first(Start::After(cursor)).await;
    assert!(item.lost > 0 && item.index == 2 + item.lost);
    fails(producer.send(&Raw(vec![0; 257 << 10])).await, ErrorKind::Limit, "256 KiB");
}

#[tokio::test]
async fn each_side_applies_its_acl() {
    let ((network, address), friend, stranger) = (server().await, client().await, client().await);
    let peers = [friend.peer_id()];
    let clauses = [AclClause::PeerList(&peers)];
    let only_friend = AclComposition(&clauses);
    let _producer = network.produce::<u64>("private", only_friend).await.unwrap();
    let consume = async |who: &Network, acl| {
        who.consume::<u64>("private", &address, Start::Oldest, acl).await
    };
    consume(&friend, OPEN).await.unwrap();
    fails(consume(&stranger, OPEN).await, ErrorKind::Refused, "PeerList");
    fails(consume(&friend, only_friend).await, ErrorKind::Refused, "PeerList");
    fails(friend.produce::<u64>("mute", OPEN).await, ErrorKind::Invalid, "listen");
}
