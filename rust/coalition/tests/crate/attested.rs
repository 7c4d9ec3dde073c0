//! Verifying and showing quotes of the TDX emulator.

use coalition::oracle::{PRICE_TICK_SCHEMA_V1, PriceTick};
use coalition::streams::StreamId;
use coalition::tickets::AdmitsMeasurements;
use coalition::{AclClause, AclComposition, ErrorKind, Measurements, Mrtd};
use coalition::{Network, NetworkBuilder, Start, UniqueId};

use crate::support::{Folder, PATIENCE, fails, patiently};

const IMAGE: Mrtd = Mrtd::from_bytes([1; 48]);
const OTHER: Mrtd = Mrtd::from_bytes([2; 48]);
const ORACLE: &str = r#"
schema_version = 1
kind = "organism"
name = "prices"
acl = [{ require = "peer-tdx", mr_td = "IMAGE", rtmr1 = "IMAGE", rtmr2 = "IMAGE" }]

[content]
type = "price-oracle"
cadence = "500ms"
pairs = [{ base = "ETH", quote = "USDC", scale = 2, sources = [
  { command = "echo '{\"price\": 5}'", max_age = "5m" }] }]
"#;

async fn price(builder: NetworkBuilder, images: &[Mrtd]) -> coalition::Result<String> {
    let stream =
        StreamId::derive(UniqueId::of_instance("prices"), "ETH/USDC", &PRICE_TICK_SCHEMA_V1);
    let images: Vec<_> = images
        .iter()
        .map(|&program| Measurements {
            rtmr: [None, Some(IMAGE), Some(program), None],
            ..IMAGE.into()
        })
        .collect();
    let network = builder.open().await?;
    let ticks = network.subscribe::<PriceTick>(stream, AdmitsMeasurements::in_set(&images)).await?;
    Ok(patiently(ticks.recv()).await?.value.price.to_string())
}

#[tokio::test]
async fn an_oracle_is_read_only_while_it_runs_the_pinned_image() {
    let folder = Folder::new("attested");
    let hex = IMAGE.to_string();
    folder.write("prices.toml", &ORACLE.replace("IMAGE", &hex));
    for platform in ["tdx", "elsewhere"] {
        folder.coalition(&format!(
            "emulator {platform} --mr-td {IMAGE} --rtmr1 {IMAGE} --rtmr2 {IMAGE}"
        ));
    }
    let mut up = folder.up(&["prices.toml", "--tdx-emulator", "tdx"]);
    let said = folder.example("oracle", &["run", "tdx/attest.toml", &hex, &hex, &hex]);
    assert_eq!(said, "ETH/USDC 5.00\n");

    let [tdx, elsewhere, missing] =
        ["tdx", "elsewhere", "missing"].map(|name| folder.0.join(name).join("attest.toml"));
    assert_eq!(price(up.builder().attest(&tdx), &[OTHER, IMAGE]).await.unwrap(), "5.00");
    fails(price(up.builder().attest(&tdx), &[OTHER]).await, ErrorKind::Refused, "lacks");
    fails(price(up.builder(), &[IMAGE]).await, ErrorKind::Refused, "NetworkBuilder::attest");
    fails(price(up.builder().attest(elsewhere), &[IMAGE]).await, ErrorKind::Refused, "root");
    fails(up.builder().attest(missing).open().await, ErrorKind::Invalid, "missing/attest.toml");

    // The same keys and files come back in another image. Only their quotes show it.
    folder.coalition(&format!("emulator tdx --mr-td {IMAGE} --rtmr1 {IMAGE} --rtmr2 {OTHER}"));
    up.kill_members();
    fails(price(up.builder().attest(&tdx), &[IMAGE]).await, ErrorKind::Refused, "rtmr2");
}

#[tokio::test]
async fn a_network_shows_its_own_quote() {
    let folder = Folder::new("quoting");
    let running = async |image: Mrtd| {
        folder.coalition(&format!("emulator tdx --mr-td {image}"));
        let builder = Network::builder().attest(folder.0.join("tdx/attest.toml"));
        builder.listen("127.0.0.1:0").timeout(PATIENCE).open().await.unwrap()
    };
    let (server, clauses) = (running(IMAGE).await, [AclClause::RequireTdx(IMAGE.into())]);
    let _producer = server.produce::<u64>("secrets", AclComposition(&clauses)).await.unwrap();
    let at = format!("{}@127.0.0.1:{}", server.peer_id(), server.port().unwrap());
    let consume = async |who: Network| {
        who.consume::<u64>("secrets", &at, Start::Oldest, AclComposition::OPEN).await
    };
    consume(running(IMAGE).await).await.unwrap();
    fails(consume(running(OTHER).await).await, ErrorKind::Refused, "mr_td");
}
