//! A composite with a driver: it observes the example `counter`, and writes each total that reaches
//! a threshold to a file.
//!
//! Its file lists a counter under `members`, as docs/reference/organisms.md describes, and sets
//! `threshold`. Each node's settings name the `file`.

use std::error::Error;
use std::fs::File;
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use coalition::UniqueId;
use coalition::organism::{Context, Io, Map, Organism, Refusal, Stream};
use serde::{Deserialize, Serialize};

/// The counter's map.
const TOTALS: Map<String, u64> = Map::new("totals");
const PENDING: Map<String, Alarm> = Map::new("pending");
const REPORTED: Stream<Alarm> = Stream::new("reported");

#[derive(Serialize, Deserialize)]
struct AlarmContent {
    threshold: u64,
}

type State = Context<AlarmContent>;

#[derive(Serialize, Deserialize)]
struct Settings {
    file: PathBuf,
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Alarm {
    counter: UniqueId,
    name: String,
    total: u64,
}

fn changed(state: &mut State, counter: UniqueId, name: String, total: u64) -> Result<(), Refusal> {
    if total >= state.content().threshold {
        state.insert(PENDING, &name.clone(), &Alarm { counter, name, total });
    }
    Ok(())
}

#[derive(Serialize, Deserialize)]
struct Next;

fn next(state: &State, _: Next) -> Result<Option<Alarm>, Refusal> {
    Ok(state.iter(PENDING).next().map(|(_, alarm)| alarm))
}

#[derive(Serialize, Deserialize)]
struct Confirm {
    alarm: Alarm,
}

fn confirm(state: &mut State, Confirm { alarm }: Confirm) -> Result<(), Refusal> {
    if !state.is_from_member() {
        return Err("member: only the committee confirms an alarm".into());
    }
    if state.get(PENDING, &alarm.name).as_ref() == Some(&alarm) {
        state.remove(PENDING, &alarm.name);
        state.append(REPORTED, &alarm);
    }
    Ok(())
}

/// It writes before it confirms, so a change of leader may repeat a line but never loses one.
fn report(
    io: &Io,
    _: AlarmContent,
    settings: Settings,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let mut file = File::options().create(true).append(true).open(settings.file)?;
    while io.sleep(Duration::from_millis(200)) {
        while io.leads() {
            let Some(alarm) = io.query(next, Next)? else { break };
            file.write_all(format!("{:?} is {}\n", alarm.name, alarm.total).as_bytes())?;
            file.sync_data()?;
            io.execute(confirm, Confirm { alarm })?;
        }
    }
    Ok(())
}

fn main() -> ExitCode {
    Organism::new("alarm", "Reports high totals of a counter.")
        .map(PENDING)
        .stream(REPORTED)
        .observe_map("counter", TOTALS, changed)
        .command(confirm)
        .query(next)
        .driver(report)
        .reports(&["Confirm"])
        .main()
}
