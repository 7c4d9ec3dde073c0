//! A gateway between a coalition and a network of the Rust crate mosaik. docs/how-to/mosaik.md is its manual.

/// A line of the log. A closed standard error does not end the gateway.
macro_rules! say {
    ($($words:tt)*) => {{
        use std::io::Write;
        writeln!(std::io::stderr(), $($words)*).ok();
    }};
}

mod config;
mod export_map;
mod export_stream;
mod import;
mod outlet;
mod serve;
mod state;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::Parser;
use coalition::{ErrorKind, Excerpt, File, SurfaceKind};

use config::{Config, Surface};
use serve::Stop;
use state::State;

const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Carries a coalition's streams and maps into a mosaik network with their proofs, and mosaik's streams back.
#[derive(Parser)]
#[command(version, after_help = "docs/how-to/mosaik.md describes the gateway's file.")]
enum Command {
    /// Run until SIGINT or SIGTERM
    ///
    /// Like every mosaik peer, the gateway announces its id and relay to iroh's public name service.
    Run {
        /// The gateway's file
        config: PathBuf,
    },
    /// Check the gateway's file, and print the ids that mosaik peers need; uses no network
    Show {
        /// The gateway's file
        config: PathBuf,
    },
    /// Verify excerpts of a stream, and print INDEX and hex of each item; uses no network
    ///
    /// Standard input has one excerpt a line, in hex. For an entry of a map, use `coalition check proof`.
    Check {
        /// The stream's name
        surface: String,
        /// The coalition's file, which says whose signatures count
        #[arg(long, value_name = "FILE")]
        trust: PathBuf,
        /// The stream's component, if several have a stream of that name
        #[arg(long, value_name = "NAME")]
        component: Option<String>,
    },
}

/// Repeats a request for as long as the committee is away.
async fn retry<T, F>(name: &str, mut request: impl FnMut() -> F) -> coalition::Result<T>
where
    F: Future<Output = coalition::Result<T>>,
{
    use ErrorKind::{Full, NoMajority, Stale, TimedOut, Unreachable};
    let mut failures = 0u64;
    loop {
        match request().await {
            Err(e) if matches!(e.kind(), TimedOut | Unreachable | NoMajority | Full | Stale) => {
                failures += 1;
                if failures.is_power_of_two() {
                    say!("{name}: {e}; trying again");
                }
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            done => return done,
        }
    }
}

fn show(config: &Config) -> Result<()> {
    let mut out = std::io::stdout();
    writeln!(out, "peer {}", State::open(&config.state)?.key()?.public())?;
    for surface in &config.exports {
        writeln!(out, "export {} {}", surface.id, surface.name)?;
    }
    for import in &config.imports {
        writeln!(out, "import {} {}", import.stream, import.into.name)?;
    }
    Ok(())
}

fn check(trust: &Path, component: Option<&str>, name: &str) -> Result<()> {
    let file = File::open(trust)?;
    let surface = Surface::find(&file, component, name)?;
    ensure!(
        surface.kind == SurfaceKind::Stream,
        "{name:?} is not a stream; use `coalition check proof`"
    );
    let verified = |line: &str| -> Result<Excerpt> {
        let bytes = hex::decode(line).context("expected hex digits")?;
        let excerpt = postcard::from_bytes(&bytes).ok().context("this is not an excerpt")?;
        file.check_excerpt(surface.component, name, &excerpt)?;
        Ok(excerpt)
    };
    let (mut out, mut any) = (std::io::BufWriter::new(std::io::stdout()), false);
    for (number, line) in (1..).zip(std::io::stdin().lines()) {
        let line = line.context("standard input")?;
        let line = line.trim_start_matches('\u{feff}').trim();
        if line.is_empty() {
            continue;
        }
        let excerpt = verified(line).with_context(|| format!("line {number}"))?;
        for (index, item) in (excerpt.first..).zip(&excerpt.items) {
            writeln!(out, "{index} {}", hex::encode(item))?;
        }
        out.flush()?;
        any = true;
    }
    ensure!(any, "standard input has no excerpt");
    Ok(())
}

fn main() -> ExitCode {
    let done = match Command::parse() {
        Command::Run { config } => Config::read(&config).and_then(serve::run),
        Command::Show { config } => Config::read(&config).and_then(|config| show(&config)),
        Command::Check { surface, trust, component } => {
            check(&trust, component.as_deref(), &surface)
        }
    };
    done.inspect_err(|e| say!("coalition-gateway: {e:#}"))
        .map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}
