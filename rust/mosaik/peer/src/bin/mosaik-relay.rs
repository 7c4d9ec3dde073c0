//! iroh's relay on loopback, since mosaik does not start without one.
//!
//! It prints its URL, answers each line of input with the bytes that it has forwarded, and ends with its input.

use std::net::Ipv4Addr;

use anyhow::{Context, Result};
use iroh_relay::server::{RelayConfig, Server, ServerConfig};
use tokio::io::{AsyncBufReadExt, BufReader};

#[tokio::main]
async fn main() -> Result<()> {
    mosaik_peer::ensure_isolated()?;
    let mut config = ServerConfig::default();
    config.relay = Some(RelayConfig::new((Ipv4Addr::LOCALHOST, 0)));
    let server = Server::spawn(config).await?;
    println!("http://{}", server.http_addr().context("the relay does not listen")?);
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    while lines.next_line().await?.is_some() {
        println!("bytes={}", server.metrics().server.bytes_recv.get());
    }
    Ok(())
}
