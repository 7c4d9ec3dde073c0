//! Price feeds and oracles: one stream for each pair.

use std::fmt;
use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use crate::{Bond, Datum, Network, Result, Start, Subscription, Target, UniqueId};

/// The hash of [`PriceTick`]'s layout, for [`StreamId::derive`](crate::streams::StreamId::derive).
pub const PRICE_TICK_SCHEMA_V1: UniqueId = crate::const_blake3!(
    "PriceTick{timestamp_ms:u64,pair:{base:str,quote:str},price:{mantissa:i128,scale:u8},",
    "confidence:{mantissa:i128,scale:u8},source_set_digest:[32]u8,source_count:u8,stale:bool,seq:u64}",
);

/// What is priced, and in what.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct TokenPair {
    pub base: String,
    pub quote: String,
}

impl TokenPair {
    /// From two symbols.
    pub fn new(base: &str, quote: &str) -> Self {
        Self { base: base.into(), quote: quote.into() }
    }

    /// The name of its stream, which is the same in both directions: the lesser symbol is first.
    /// Each tick says which one is its base.
    pub fn preimage(&self) -> String {
        let (a, b) = (&self.base, &self.quote);
        format!("{}/{}", a.min(b), a.max(b))
    }
}

/// `mantissa` / 10^`scale`, which prints exactly.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct Decimal {
    pub mantissa: i128,
    pub scale: u8,
}

impl fmt::Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let scale = usize::from(self.scale);
        let mut digits = format!("{:01$}", self.mantissa.unsigned_abs(), scale + 1);
        if scale > 0 {
            digits.insert(digits.len() - scale, '.');
        }
        f.pad_integral(self.mantissa >= 0, "", &digits)
    }
}

/// An item of a pair's stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PriceTick {
    /// Unix time.
    pub timestamp_ms: u64,
    /// The direction of the price.
    pub pair: TokenPair,
    /// Of one base, in the quote.
    pub price: Decimal,
    /// How far the sources are apart.
    pub confidence: Decimal,
    /// Names the sources.
    pub source_set_digest: [u8; 32],
    /// How many counted.
    pub source_count: u8,
    /// Too few did.
    pub stale: bool,
    /// Its number.
    pub seq: u64,
}

/// A bound price feed or oracle.
#[derive(Debug)]
pub struct Feed<T = PriceTick>(Bond, PhantomData<fn() -> T>);

impl<T: Datum> Feed<T> {
    /// Binds it.
    pub async fn read(network: &Network, organism: impl Into<Target<'_>>) -> Result<Self> {
        Ok(Self(network.bind(organism).await?, PhantomData))
    }

    /// The ticks of a pair from now on.
    pub async fn subscribe(&self, pair: &TokenPair) -> Result<Subscription<T>> {
        self.0.stream(&pair.preimage())?.subscribe(Start::Newest).await
    }
}
