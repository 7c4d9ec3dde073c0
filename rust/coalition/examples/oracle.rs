//! Reads a price from an oracle, if its members prove that they run the expected TDX image.
//!
//!     cargo run --example oracle -- FILE ATTEST_FILE MR_TD RTMR1 RTMR2
//!
//! FILE has a price oracle named `prices` with a `peer-tdx` clause. Without TDX, start it with
//! `coalition up --tdx-emulator DIR`, and pass `DIR/attest.toml`.

use coalition::oracle::{PRICE_TICK_SCHEMA_V1, PriceTick, TokenPair};
use coalition::streams::StreamId;
use coalition::tickets::AdmitsMeasurements;
use coalition::{File, Measurements, Network, UniqueId};

const ORACLE: UniqueId = UniqueId::of_instance("prices");

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let [_, file, attest, mr_td, rtmr1, rtmr2] = &Vec::from_iter(std::env::args())[..] else {
        anyhow::bail!("usage: oracle FILE ATTEST_FILE MR_TD RTMR1 RTMR2");
    };
    let network = Network::builder().file(&File::open(file)?).attest(attest).open().await?;

    let pair = TokenPair::new("USDC", "ETH").preimage();
    let stream = StreamId::derive(ORACLE, &pair, &PRICE_TICK_SCHEMA_V1);
    // MR_TD covers only the firmware; these two cover the kernel and the program.
    let rtmr = [None, Some(rtmr1.parse()?), Some(rtmr2.parse()?), None];
    let validator =
        AdmitsMeasurements::equal(Measurements { rtmr, ..Measurements::new(mr_td.parse()?) });
    let ticks = network.subscribe::<PriceTick>(stream, validator).await?;
    println!("{pair} {}", ticks.recv().await?.value.price);
    Ok(())
}
