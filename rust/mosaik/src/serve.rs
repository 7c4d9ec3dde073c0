//! Opens both networks, runs every export and import, and ends them on a signal or at the first failure.

use std::collections::hash_map::{Entry, HashMap};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use coalition::{Bond, SurfaceKind, UniqueId};
use futures::FutureExt;
use futures::future::try_join_all;
use mosaik::iroh::{EndpointAddr, RelayMode};
use mosaik::{Network, SecretKey, discovery};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::config::{Config, Mosaik};
use crate::state::State;
use crate::{export_map, export_stream, import, retry};

const RELAY_PATIENCE: Duration = Duration::from_secs(10);
const REDIAL: Duration = Duration::from_secs(5);
const SHUTDOWN: Duration = Duration::from_secs(10);

/// Whether a signal has asked the gateway to end.
#[derive(Clone)]
pub struct Stop(watch::Receiver<bool>);

impl Stop {
    fn on_signal() -> Result<Self> {
        let (mut interrupt, mut terminate) =
            (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
        let (sender, receiver) = watch::channel(false);
        tokio::spawn(async move {
            tokio::select! { _ = interrupt.recv() => {}, _ = terminate.recv() => {} }
            sender.send_replace(true);
        });
        Ok(Self(receiver))
    }

    async fn asked(&self) {
        self.0.clone().wait_for(|stop| *stop).await.ok();
    }

    /// Does the work, unless the signal comes first.
    pub async fn or(&self, work: impl Future<Output = Result<()>>) -> Result<()> {
        tokio::select! { done = work => done, () = self.asked() => Ok(()) }
    }
}

async fn bind_all(config: &Config) -> Result<HashMap<UniqueId, Bond>> {
    let mut builder = coalition::Network::builder().file(&config.file);
    if let Some(path) = &config.key {
        builder = builder.key(coalition::Key::read(path)?);
    }
    let network = builder.open().await?;
    let mut bonds = HashMap::new();
    for surface in config.exports.iter().chain(config.imports.iter().map(|i| &i.into)) {
        if let Entry::Vacant(place) = bonds.entry(surface.component) {
            let bond = retry(&surface.name, || network.bind(surface.component)).await;
            place.insert(bond.with_context(|| surface.name.clone())?);
        }
    }
    Ok(bonds)
}

async fn join(config: &Mosaik, key: SecretKey) -> Result<Network> {
    let discovery = discovery::Config::builder().with_bootstrap(config.peers.clone());
    let network = Network::builder(config.network.as_str())
        .with_secret_key(key)
        .with_addresses(config.listen.into_iter().collect::<std::collections::BTreeSet<_>>())
        .with_relay_mode(
            config.relay.clone().map_or(RelayMode::Default, |url| RelayMode::custom([url])),
        )
        .with_discovery(if config.dht { discovery } else { discovery.no_dht_bootstrap() });
    let mut joining = std::pin::pin!(network.build());
    if let Ok(joined) = timeout(RELAY_PATIENCE, &mut joining).await {
        return joined.context("cannot join mosaik; is `listen` free?");
    }
    say!(
        "mosaik does not start without a relay, and none has answered; check `relay` and the route to it"
    );
    Ok(joining.await?)
}

/// mosaik dials its first peers only once, and one of them may be away just then.
async fn stay_known(network: &Network, peer: &EndpointAddr) -> Result<()> {
    loop {
        if network.discovery().catalog().get(&peer.id).is_none() {
            timeout(REDIAL, network.discovery().sync_with(peer.clone())).await.ok();
        }
        sleep(REDIAL).await;
    }
}

async fn carry(
    config: &Config,
    state: &State,
    bonds: &HashMap<UniqueId, Bond>,
    network: &Network,
    stop: &Stop,
) -> Result<()> {
    let exports = config.exports.iter().map(|surface| {
        let bond = bonds[&surface.component].clone();
        let export = match surface.kind {
            SurfaceKind::Map => export_map::run(network, bond, surface, &config.file).boxed_local(),
            _ => export_stream::run(network, bond, surface, state).boxed_local(),
        };
        stop.or(export).map(|done| done.context(surface.name.clone())).boxed_local()
    });
    let imports = config.imports.iter().map(|i| {
        let import = import::run(network, bonds[&i.into.component].clone(), i, stop.clone());
        import.map(|done| done.context(i.into.name.clone())).boxed_local()
    });
    let dials =
        config.mosaik.peers.iter().map(|peer| stop.or(stay_known(network, peer)).boxed_local());
    tokio::select! {
        done = try_join_all(exports.chain(imports).chain(dials)) => done.map(drop),
        () = stop.asked().then(|()| sleep(SHUTDOWN)) => bail!("the committee did not take the last imported items"),
    }
}

#[tokio::main]
pub async fn run(config: Config) -> Result<()> {
    let filter = std::env::var("RUST_LOG").unwrap_or("off".into());
    tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr).init();
    let stop = Stop::on_signal()?;
    let state = State::open(&config.state)?;
    let _lock = state.lock()?;
    let key = state.key()?;
    let opening = async {
        let bonds = bind_all(&config).await?;
        say!(
            "joining {} as {}, which is announced to iroh's public name service",
            config.mosaik.network,
            key.public()
        );
        anyhow::Ok((bonds, join(&config.mosaik, key).await?))
    };
    let (bonds, network) =
        tokio::select! { opened = opening => opened?, () = stop.asked() => return Ok(()) };
    let done = carry(&config, &state, &bonds, &network, &stop).await;
    timeout(SHUTDOWN, network.local().endpoint().close()).await.ok();
    done
}
