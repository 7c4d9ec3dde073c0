//! Looks at the market for machines, and rents one for a minute.
//!
//!     coalition key new provider.key                              # `run` as for `integrator`
//!     coalition compute register run/local.toml --key provider.key --cpu 4000 --ram 4096
//!     COALITION_FILE=PATH/TO/run cargo run --example rent

use coalition::compute::{ComputeHandle, ComputeRequest, ProviderCardCollection, Workload};
use coalition::{Network, UNIVERSE, UniqueId};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let network = Network::new(UNIVERSE).await?;
    let card = ProviderCardCollection::read(&network, "compute").await?.recv().await?;
    let offered = card.capabilities;
    println!(
        "{} has {} millicores in {:?}",
        card.provider_id, offered.max_cpu_millicores, offered.regions
    );

    let job = Workload {
        image: UniqueId::hash(b"the tar of a root file system"),
        min_cpu_millicores: 500,
        min_ram_mib: 256,
        tdx: false,
        mrtd: None,
        region: None,
    };
    let mut compute = ComputeHandle::open(&network, "compute").await?;
    let request = ComputeRequest {
        requester: compute.requester(),
        workload: compute.add_workload("example.job", &job)?,
        pin: None,
        duration_sec: 60,
        settlement: UniqueId::ZERO,
        deadline: compute.now().await? + 120_000,
    };
    let grant = compute.submit_and_await(request).await?;
    println!("grant {} by {} until {}", grant.request_id, grant.provider, grant.valid_to);
    Ok(())
}
