//! The examples as their comments say to run them. The program `coalition` confirms what they did.

use std::net::TcpListener;
use std::time::{SystemTime, UNIX_EPOCH};

use coalition::compute::{ComputeHandle, ComputeRequest, Workload};
use coalition::intents::{Intent, Output, Router};
use coalition::offer::Cause;
use coalition::signer::{self, OpaqueMessage, SignatureScheme, Signer};
use coalition::zipnet::SealClient;
use coalition::{
    Address, AttestationLevel, ErrorKind, EvidencePointer, Start, UniqueId, ledger, tally,
};

use crate::support::{Folder, in_repository, patiently};

fn has(text: &str, words: &str) {
    assert!(text.contains(words), "no `{words}` in:\n{text}");
}

/// The word after the first `before`.
fn after<'a>(text: &'a str, before: &str) -> &'a str {
    has(text, before);
    text.split_once(before).unwrap().1.split_whitespace().next().unwrap()
}

/// Writes a lattice. The listener stands where its chain and its relay would be, and never answers.
pub fn new_lattice(folder: &Folder) -> TcpListener {
    let nobody = TcpListener::bind("127.0.0.1:0").unwrap();
    let (url, account) = (format!("http://{}", nobody.local_addr().unwrap()), "11".repeat(20));
    folder.coalition(&format!(
        "lattice new demo -o lattice --chain 31337 --rpc {url} --endpoint {url} \
         --settlement 0x{account} --proposer 0x{account}"
    ));
    nobody
}

#[test]
fn identity() {
    let folder = Folder::new("identity");
    let said = folder.example("identity", &[]);
    folder.write("mine.toml", said.split_once("\n\n").unwrap().1);
    has(&folder.coalition("freeze mine.toml"), after(&said, "fingerprint "));
}

#[tokio::test]
async fn superchain() {
    let folder = Folder::new("superchain");
    let [file, feed, prices] = ["superchain.toml", "price-feed.toml", "prices"]
        .map(|f| in_repository(&format!("examples/{f}")));
    let up =
        folder.up(&[&file, "--with", &feed, "--source", &format!("price-feed.eur=exec:{prices}")]);

    folder.coalition("handshake run -o site");
    let facts = std::fs::read_to_string(folder.0.join("site/ethereum.superchain.json")).unwrap();
    let pin = facts.split_once("\"pin\"").unwrap().1.split('"').nth(1).unwrap();
    let said = folder.example("integrator", &["site", pin]);
    for words in ["card oracle", "tick ", "round ", "EUR/USD 1.", "a burst"] {
        has(&said, words);
    }

    let seq = after(&folder.example("heartbeat", &[]), "entry ").to_owned();
    let log = folder.coalition(&format!(
        "chronicle tail run/local.toml --oldest --timeout 120 --json -n {seq}"
    ));
    has(&log, "agent-heartbeat");
    has(&log, &UniqueId::of_instance("example.agent").member_id().to_string());

    let network = up.network().await;
    let mut compute = ComputeHandle::open(&network, "compute").await.unwrap();
    let huge = Workload {
        image: UniqueId::hash(b"huge"),
        min_cpu_millicores: 1 << 20,
        min_ram_mib: 1,
        tdx: false,
        mrtd: None,
        region: None,
    };
    let workload = compute.add_workload("huge", &huge).unwrap();
    let expired = patiently(async {
        loop {
            let (requester, deadline) = (compute.requester(), compute.now().await.unwrap() + 2000);
            let settlement = UniqueId::ZERO;
            let request = ComputeRequest {
                requester,
                workload,
                pin: None,
                duration_sec: 1,
                settlement,
                deadline,
            };
            // On a slow machine the deadline passes before the request arrives.
            match compute.submit_and_await(request).await.unwrap_err() {
                why if why.to_string().starts_with("deadline") => continue,
                why => break why,
            }
        }
    });
    assert_eq!(expired.await.kind(), ErrorKind::NotFound);
    folder.coalition("key new provider.key");
    folder.coalition("compute register run/local.toml --key provider.key --cpu 4000 --ram 4096 --region eu --timeout 120");
    let said = folder.example("rent", &[]);
    has(&said, "4000 millicores in [\"eu\"]");
    let request = after(&said, "grant ");
    has(&folder.coalition("compute list run/local.toml grants --json --timeout 120"), request);

    let later =
        SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as u64 + 3_600_000;
    let user = UniqueId::hash(b"user");
    let intent = Intent {
        user,
        nonce: 1,
        open_deadline: later,
        fill_deadline: later,
        max_spent: vec![],
        min_received: vec![Output { token: user, amount: 5, recipient: user, chain_id: 1 }],
        targets: vec![UniqueId::of_instance("ethereum.mainnet").member_id()],
    };
    let router = Router::publish(&network, "intents").await.unwrap();
    let id = router.send(&intent).await.unwrap();
    assert_eq!(router.send(&intent).await, Ok(id));
    assert_ne!(router.send(&Intent { nonce: 2, ..intent }).await.unwrap(), id);
    ledger::Shared::read(&network, "ledger").await.unwrap();
}

#[tokio::test]
async fn searcher() {
    let folder = Folder::new("searcher");
    let _no_chain = new_lattice(&folder);
    let stable_id = UniqueId::of_instance("demo");
    let lattice =
        format!("name = \"demo\"\nstable_id = \"{stable_id}\"\nconfig = \"lattice/lattice.toml\"");
    folder.write(
        "c.toml",
        &format!("schema_version = 1\ninstance_name = \"c\"\n[[lattice]]\n{lattice}\n"),
    );
    let up = folder.up(&["c.toml"]);

    let said = folder.example("searcher", &["demo", "c0ffee"]);
    has(&said, "won for 1000 wei");
    let network = up.network().await;
    let unseal = network.bind(coalition::Target::InLattice(stable_id, "unseal")).await.unwrap();
    type Pool = (u64, Cause, Option<EvidencePointer>, u16, Vec<(Vec<u8>, Option<Address>)>);
    let pools = unseal.stream::<Pool>("pool").unwrap().subscribe(Start::Oldest).await.unwrap();
    let mut slot: u64 = after(&said, "order in slot ").parse().unwrap();
    let order = (b"\xc0\xff\xee".to_vec(), None);
    // A busy unseal may end a slot late, without its orders. Then the order is sent again.
    loop {
        let (at, cause, _, _, orders) = patiently(pools.recv()).await.unwrap().value;
        if at == slot && cause == Cause::Done {
            break assert_eq!(orders, [order]);
        } else if at >= slot {
            slot = SealClient::new(&network, &stable_id).submit_sealed(&order.0).await.unwrap();
        }
    }
    tally::Tally::<tally::Attribution>::read(&network, &stable_id).await.unwrap();
}

#[tokio::test]
async fn sign() {
    let folder = Folder::new("sign");
    let up = folder.up(&[&in_repository("organisms/signer/example.toml")]);
    let file = "run/signer.example.toml";
    folder.coalition(&format!("signer create {file} --key run/operator.key --timeout 120"));

    let said = folder.example("sign", &[file, "hello"]);
    let signature = after(&said, "signature ");
    folder.coalition(&format!("signer verify {file} --text hello --signature {signature}"));
    has(&said, "its outcome is certified");

    let file = coalition::File::open(folder.0.join(file)).unwrap();
    let network = coalition::Network::builder().file(&file).open().await.unwrap();
    let digest =
        Signer::<OpaqueMessage>::request(&network, "signer.example").await.unwrap().key_digest();
    let (scheme, level) = (SignatureScheme::FrostSchnorrEd25519, AttestationLevel::Software);
    let config =
        signer::Config::<OpaqueMessage>::new("signer.example", scheme, 2, 3, level, digest);
    assert_eq!(config.id(), file.fingerprint());
    let signer = Signer::<OpaqueMessage>::request(&network, &config).await.unwrap();
    assert_eq!(signer.verify(b"hello", &[0; 64]).await, Ok(false));
    drop(up);
}
