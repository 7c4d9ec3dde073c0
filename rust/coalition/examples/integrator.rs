//! Binds a coalition that is compiled in, and reads its directory, clock, beacon and prices.
//!
//!     coalition up examples/superchain.toml --dir run \
//!         --with examples/price-feed.toml --source price-feed.eur=exec:$PWD/examples/prices
//!     coalition handshake run -o site
//!     cargo run --example integrator -- PATH/TO/site PIN
//!
//! The compiled config names the services, and covers no keys. The pin, which
//! `handshake` prints, does. Get it from the operator by another route than the folder.

use std::time::Duration;

use anyhow::Context;
use coalition::almanac::{Almanac, AlmanacTick};
use coalition::atlas::{Atlas, MemberCard};
use coalition::oracle::{Feed, PriceTick, TokenPair};
use coalition::randomness::{BeaconTick, Randomness};
use coalition::{
    AclComposition, CoalitionConfig, File, Network, OrganismRef, TicketIssuerConfig, UniqueId, when,
};

const fn reference(role: &'static str, id: &str) -> OrganismRef<'static> {
    OrganismRef::by_stable_id(role, UniqueId::from_hex(id))
}

/// The ids are from `coalition freeze examples/superchain.toml`: `stable_id` and `module_fp`.
#[rustfmt::skip]
const SUPERCHAIN: CoalitionConfig = CoalitionConfig {
    lattices: &[
        UniqueId::of_instance("ethereum.mainnet"),
        UniqueId::of_instance("unichain.mainnet"),
        UniqueId::of_instance("base.mainnet"),
    ],
    organisms: &[
        reference("oracle", "3fec36213c5196c06109ad480c9d6cc989aa2e45913c919d51b1e85ed7caf8c7"),
        reference("intents", "16c168ea5129640c2c1468b698590f71a1b4c79e3889b3e8faaa12cff7841e29"),
        reference("ledger", "ae68904176e5239a3657e8c5454bf40d955a708ab1a1ce3fa943d6cab1879c2c"),
    ],
    atlas: Some(reference("atlas", "7943d9779d013e643e484c68395e8bab088048df4c2c6e460dc42ece21ab358b")),
    almanac: Some(reference("almanac", "93070513625036477aca761b1cfd415dafefe76391b53a3e9ddfee09917c1faa")),
    chronicle: Some(reference("chronicle", "24285376b50db7d4fa03c03d1984a5981f97192c516657c7126e6dbc4cd31eda")),
    compute: Some(reference("compute", "a773a006dd4d3c5082b673d68fec6a6c2cac1c8bfa7a7a3538070d3b9c60296e")),
    randomness: Some(reference("randomness", "af88ee4b2e647739444a971e0f0a113812090f8777fe045603b7a3770c969999")),
    ticket_issuer: Some(TicketIssuerConfig::new("superchain.tickets", AclComposition::OPEN)),
    ..CoalitionConfig::new("ethereum.superchain")
};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let [_, handshake, pin] = &Vec::from_iter(std::env::args())[..] else {
        anyhow::bail!("usage: integrator HANDSHAKE PIN");
    };
    let file = File::open_pinned(handshake, pin.parse()?)?;
    anyhow::ensure!(file.fingerprint() == SUPERCHAIN.stable_id(), "it is another coalition");
    let network = Network::builder().file(&file).open().await?;

    let atlas =
        Atlas::<MemberCard>::read(&network, SUPERCHAIN.atlas().context("no Atlas")?).await?;
    for (_, card) in atlas.entries().await? {
        println!("card {} {}", card.role, card.stable_id);
    }

    let ticks =
        Almanac::<AlmanacTick>::read(&network, SUPERCHAIN.almanac().context("no Almanac")?).await?;
    let beacon =
        Randomness::<BeaconTick>::read(&network, SUPERCHAIN.randomness().context("no beacon")?)
            .await?;
    let (mut ticked, mut drawn) = (false, false);
    while !(ticked && drawn) {
        tokio::select! {
            tick = ticks.recv() => {
                println!("tick {}", tick?.value.seq);
                ticked = true;
            }
            round = beacon.recv() => {
                println!("round {}", round?.value.round);
                drawn = true;
            }
        }
    }

    let oracle = Feed::<PriceTick>::read(&network, &SUPERCHAIN.organisms[0]).await?;
    let prices = oracle.subscribe(&TokenPair::new("EUR", "USD")).await?;
    println!("EUR/USD {}", prices.recv().await?.value.price);
    let mut burst =
        when!(prices.window(Duration::from_secs(60)).filter(|t| t.price.mantissa > 0).count() >= 3);
    println!("a burst ends at {}", burst.wait().await?.price);
    Ok(())
}
