//! Sends a sealed order through a lattice's shuffle, and bids until it wins an auction.
//!
//!     coalition up lattice/lattice.toml --dir run       # from `coalition lattice new NAME`
//!     COALITION_FILE=PATH/TO/run cargo run --example searcher -- NAME SIGNED_TRANSACTION_IN_HEX

use anyhow::{Context, bail};
use coalition::offer::{Bundle, Offer};
use coalition::zipnet::SealClient;
use coalition::{Address, ErrorKind, LatticeConfig, Network, UNIVERSE};

fn unhex(text: &str) -> Option<Vec<u8>> {
    let digits = text.trim_start_matches("0x");
    (0..digits.len())
        .step_by(2)
        .map(|i| u8::from_str_radix(digits.get(i..i + 2)?, 16).ok())
        .collect()
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let args: Vec<_> = std::env::args().collect();
    let [_, name, tx] = &args[..] else { bail!("usage: searcher LATTICE TRANSACTION") };
    let (lattice, tx) =
        (LatticeConfig::named(name), unhex(tx).context("the transaction is not hex")?);
    let network = Network::new(UNIVERSE).await?;

    let shuffle = SealClient::new(&network, &lattice);
    let order = async {
        loop {
            match shuffle.submit_sealed(&tx).await {
                Err(why) if why.kind() == ErrorKind::TimedOut => eprintln!("{why}"),
                slot => return anyhow::Ok(slot?),
            }
        }
    };

    let auction = Offer::bid(&network, &lattice).await?;
    let outcomes = Offer::outcomes(&network, &lattice).await?;
    let bundle = Bundle { payee: Address::ZERO, txs: vec![tx.clone()], depends_on: vec![] };
    let win = async {
        loop {
            let bid = match auction.send(1000, &bundle).await {
                Err(why) if why.kind() == ErrorKind::Stale => continue,
                bid => bid?,
            };
            let mut outcome = outcomes.recv().await?.value;
            while outcome.slot < bid.slot {
                outcome = outcomes.recv().await?.value;
            }
            if let Some(winner) = outcome.winner.filter(|winner| winner.bid == bid.id) {
                return anyhow::Ok((bid.slot, winner.price));
            }
        }
    };

    let (sent, (won, price)) = tokio::try_join!(order, win)?;
    println!("order in slot {sent}\nslot {won} won for {price} wei");
    Ok(())
}
