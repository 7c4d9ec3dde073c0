//! What the programs of the test bed share: a mosaik network that cannot leave this machine.

use std::net::{Ipv4Addr, SocketAddr};
use std::str::FromStr;

use anyhow::{Context, Result, ensure};
use mosaik::iroh::{EndpointAddr, RelayMode, RelayUrl};
use mosaik::{Digest, Network, SecretKey, discovery};

/// Fails unless loopback is the only interface: every mosaik endpoint announces itself to a public name service.
pub fn ensure_isolated() -> Result<()> {
    let devices = std::fs::read_to_string("/proc/self/net/dev")?;
    let mut names = devices.lines().filter_map(|line| line.split_once(':'));
    ensure!(
        names.all(|(name, _)| name.trim() == "lo"),
        "mosaik calls out, so this runs only in a network namespace with nothing but loopback (harness/apart.py)"
    );
    Ok(())
}

/// The relay of the test bed, from the variable `MOSAIK_RELAY`.
fn relay() -> Result<RelayUrl> {
    let url = std::env::var("MOSAIK_RELAY")
        .context("MOSAIK_RELAY must hold the URL that mosaik-relay printed")?;
    Ok(url.parse()?)
}

/// A peer's key follows from its port, so that processes need no files in common.
fn key(port: u16) -> SecretKey {
    Digest::from_u16(port).hashed().into()
}

/// The address of the peer that was opened on this port.
pub fn address(port: u16) -> Result<EndpointAddr> {
    Ok(EndpointAddr::new(key(port).public())
        .with_ip_addr((Ipv4Addr::LOCALHOST, port).into())
        .with_relay_url(relay()?))
}

/// Opens a peer on a port of loopback, which learns of others through `bootstrap`.
pub async fn open(network: &str, port: u16, bootstrap: Vec<EndpointAddr>) -> Result<Network> {
    ensure_isolated()?;
    let discovery = discovery::Config::builder().no_dht_bootstrap().with_bootstrap(bootstrap);
    Ok(Network::builder(network)
        .with_secret_key(key(port))
        .with_addresses([SocketAddr::from((Ipv4Addr::LOCALHOST, port))])
        .with_relay_mode(RelayMode::custom([relay()?]))
        .with_discovery(discovery)
        .build()
        .await?)
}

/// Waits for a condition. mosaik's own can miss the moment at which a subscription connects.
pub async fn until(condition: impl Fn() -> bool) {
    while !condition() {
        tokio::time::sleep(std::time::Duration::from_millis(1)).await;
    }
}

/// Sends mosaik's log to standard error, as far as `RUST_LOG` asks for it.
pub fn log() {
    let filter = std::env::var("RUST_LOG").unwrap_or("off".into());
    tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr).init();
}

/// The words of a command, taken one by one.
pub struct Words<'a>(pub std::str::SplitWhitespace<'a>);

impl Words<'_> {
    /// The next word as a value.
    pub fn parse<T: FromStr>(&mut self) -> Result<T> {
        let word = self.0.next().context("an argument is missing")?;
        word.parse().ok().with_context(|| format!("{word}: not understood"))
    }
}
