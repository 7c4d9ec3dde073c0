//! The gateway's file: what crosses, and how to reach both networks.

use std::collections::HashSet;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use coalition::{File, SurfaceKind};
use mosaik::iroh::{EndpointAddr, RelayUrl};
use mosaik::{PeerId, StreamId};
use serde::Deserialize;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Text {
    file: PathBuf,
    expect: Option<String>,
    state: Option<PathBuf>,
    key: Option<PathBuf>,
    mosaik: MosaikText,
    #[serde(default)]
    export: Vec<ExportText>,
    #[serde(default)]
    import: Vec<ImportText>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct MosaikText {
    network: String,
    listen: Option<SocketAddr>,
    relay: Option<String>,
    #[serde(default)]
    peers: Vec<String>,
    dht: Option<bool>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ExportText {
    component: Option<String>,
    surface: String,
    #[serde(default)]
    public: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ImportText {
    stream: String,
    producers: Vec<String>,
    component: Option<String>,
    surface: String,
    #[serde(default)]
    numbered: bool,
}

/// A surface that the coalition's file declares.
#[derive(Clone)]
pub struct Surface {
    pub component: coalition::UniqueId,
    pub name: String,
    pub kind: SurfaceKind,
    pub id: StreamId,
}

#[derive(Clone)]
pub struct Import {
    pub stream: StreamId,
    /// `None`: anybody.
    pub producers: Option<Vec<PeerId>>,
    pub into: Surface,
    pub numbered: bool,
}

pub struct Mosaik {
    pub network: String,
    pub listen: Option<SocketAddr>,
    pub relay: Option<RelayUrl>,
    pub peers: Vec<EndpointAddr>,
    pub dht: bool,
}

pub struct Config {
    pub file: File,
    pub state: PathBuf,
    pub key: Option<PathBuf>,
    pub mosaik: Mosaik,
    pub exports: Vec<Surface>,
    pub imports: Vec<Import>,
}

impl Surface {
    /// Without a component, the name must be that of one surface in the whole file.
    pub fn find(file: &File, component: Option<&str>, name: &str) -> Result<Self> {
        let components = match component {
            Some(component) => std::slice::from_ref(file.component(component)?),
            None => file.components(),
        };
        let all = || components.iter().flat_map(|c| c.surfaces.iter().map(move |s| (c, s)));
        match all().filter(|(_, s)| s.name == name).collect::<Vec<_>>()[..] {
            [(c, s)] => Ok(Self {
                component: c.stable_id,
                name: name.into(),
                kind: s.kind,
                id: StreamId::from_bytes(*s.id(c.stable_id).bytes()),
            }),
            [] => {
                let names: Vec<_> = all().map(|(_, s)| s.name.as_str()).collect();
                bail!("there is no surface {name:?}; the file declares: {}", names.join(", "))
            }
            _ => bail!("several components have a surface {name:?}; name the component too"),
        }
    }
}

fn peer_id(text: &str) -> Result<PeerId> {
    text.parse()
        .ok()
        .with_context(|| format!("{text:?} is not the id of a mosaik peer (64 hex digits)"))
}

fn peer_address(text: &str) -> Result<EndpointAddr> {
    let Some((id, at)) = text.split_once('@') else {
        return Ok(peer_id(text)?.into());
    };
    let at = at.parse().ok().with_context(|| format!("{at:?} is not IP:PORT"))?;
    Ok(EndpointAddr::new(peer_id(id)?).with_ip_addr(at))
}

impl MosaikText {
    fn resolve(self) -> Result<Mosaik> {
        let relay = self.relay.as_deref().map(str::parse::<RelayUrl>).transpose().ok();
        let relay = relay
            .filter(|url| url.as_ref().is_none_or(|url| matches!(url.scheme(), "http" | "https")));
        Ok(Mosaik {
            network: self.network,
            listen: self.listen,
            relay: relay.context("relay: expected a URL such as https://relay.example")?,
            peers: self
                .peers
                .iter()
                .map(|p| peer_address(p))
                .collect::<Result<_>>()
                .context("peers")?,
            dht: self.dht.unwrap_or(true),
        })
    }
}

impl ExportText {
    fn resolve(&self, file: &File) -> Result<Surface> {
        let surface = Surface::find(file, self.component.as_deref(), &self.surface)?;
        ensure!(
            matches!(surface.kind, SurfaceKind::Stream | SurfaceKind::Map),
            "{:?} is neither a stream nor a map",
            self.surface
        );
        let is_restricted = file
            .components()
            .iter()
            .any(|c| c.stable_id == surface.component && c.restricts_readers());
        ensure!(
            self.public || !is_restricted,
            "the ACL of {:?} restricts its readers, but every mosaik peer can read an export; \
             remove it, or add `public = true` if the owners agree",
            self.surface
        );
        Ok(surface)
    }
}

impl ImportText {
    fn resolve(&self, file: &File) -> Result<Import> {
        let into = Surface::find(file, self.component.as_deref(), &self.surface)?;
        ensure!(into.kind == SurfaceKind::Stream, "{:?} is not a stream", self.surface);
        ensure!(
            !self.producers.is_empty(),
            "producers: list their peer ids, or [\"*\"] to let anybody write"
        );
        let producers =
            (self.producers != ["*"]).then(|| self.producers.iter().map(|p| peer_id(p)).collect());
        Ok(Import {
            stream: self.stream.as_str().into(),
            producers: producers.transpose().context("producers")?,
            into,
            numbered: self.numbered,
        })
    }
}

impl Config {
    pub fn read(path: &Path) -> Result<Self> {
        Self::parse(path).with_context(|| path.display().to_string())
    }

    fn parse(path: &Path) -> Result<Self> {
        let text = String::from_utf8(std::fs::read(path)?)
            .ok()
            .context("it is not UTF-8; save it as that")?;
        let text: Text = toml::from_str(text.trim_start_matches('\u{feff}'))?;
        let beside = |name: PathBuf| path.parent().unwrap_or(Path::new("")).join(name);
        let file = match text.expect {
            Some(pin) => File::open_pinned(beside(text.file), pin.parse().context("expect")?)?,
            None => File::open(beside(text.file))?,
        };
        let config = Self {
            state: text.state.map_or_else(|| path.with_extension("state"), beside),
            key: text.key.map(beside),
            mosaik: text.mosaik.resolve().context("[mosaik]")?,
            exports: text
                .export
                .iter()
                .map(|e| e.resolve(&file))
                .collect::<Result<_>>()
                .context("[[export]]")?,
            imports: text
                .import
                .iter()
                .map(|i| i.resolve(&file))
                .collect::<Result<_>>()
                .context("[[import]]")?,
            file,
        };
        config.check()?;
        Ok(config)
    }

    fn check(&self) -> Result<()> {
        let mut ids = HashSet::new();
        for id in self.exports.iter().map(|e| e.id).chain(self.imports.iter().map(|i| i.stream)) {
            ensure!(ids.insert(id), "the mosaik stream {id} is exported or imported twice");
        }
        ensure!(!ids.is_empty(), "nothing would cross: add an [[export]] or an [[import]]");
        for import in self.imports.iter().filter(|i| i.numbered) {
            let writers =
                self.imports.iter().filter(|other| other.into.id == import.into.id).count();
            ensure!(
                writers == 1,
                "a numbered import needs the stream {:?} for itself",
                import.into.name
            );
        }
        Ok(())
    }
}
