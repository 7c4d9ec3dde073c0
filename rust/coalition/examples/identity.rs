//! A coalition of your own as constants. It prints the fingerprint, then a file that has it too.
//!
//!     cargo run --example identity

use coalition::political_theory::{CompositionForm, PoliticalStance};
use coalition::tickets::ReputationFloor;
use coalition::*;

const TESTNET: LatticeConfig = LatticeConfig::named("testnet-1a");
const ACCURACY: UniqueId = UniqueId::of_instance("accuracy");

const STANCE: UniqueId =
    PoliticalStance { composition: CompositionForm::MultiOperator, ..PoliticalStance::DEFAULT }
        .fingerprint();

/// An organism that spans the lattice, and admits peers of good repute.
const FORECASTER: OrganismConfig = OrganismConfig {
    name: "forecaster",
    lattices: &[TESTNET],
    organisms: &[],
    content: ContentParams::new(STANCE.bytes()),
    acl: AclComposition(&[ReputationFloor::from(ACCURACY, 0.55)]),
};

const FORECASTER_REF: OrganismRef = OrganismRef::by_stable_id("forecaster", FORECASTER.stable_id())
    .pinned(FORECASTER.content_hash());

/// In postcard: a tick every 100 ms, the first is number 1, and no stance.
const CLOCK: AlmanacConfig = AlmanacConfig::new(ModuleConfig::new(
    "default",
    ContentParams::new(&[100, 1, 0]),
    AclComposition::OPEN,
));

const MINE: CoalitionConfig = CoalitionConfig {
    lattices: &[TESTNET.stable_id()],
    organisms: &[FORECASTER_REF],
    almanac: Some(CLOCK.reference()),
    ..CoalitionConfig::new("mine")
};

const FINGERPRINT: UniqueId = MINE.stable_id();

fn main() {
    let when = RetirementInstant::AtTick { almanac: CLOCK.module_id(FINGERPRINT), tick: 1000 };
    let marker = RetirementMarker::rotation(when, ComponentRef::organism(FORECASTER_REF));
    println!("fingerprint {FINGERPRINT}");
    println!("a predecessor would retire with {marker:?}\n");
    println!("schema_version = 1\ninstance_name = {:?}", MINE.instance_name);
    println!(
        "[[lattice]]\nname = {:?}\nstable_id = \"{}\"",
        TESTNET.instance_name, TESTNET.stable_id
    );
    println!("[[organism]]\nrole = \"forecaster\"\nstable_id = \"{}\"", FORECASTER.stable_id());
    println!("content_hash = \"{}\"", FORECASTER.content_hash());
    println!("[almanac]\ninstance = \"default\"\ncadence_ms = 100\nacl = []");
}
