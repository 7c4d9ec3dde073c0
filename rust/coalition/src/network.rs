//! An agent's handle on the universe.

use std::path::{self, Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{env, fmt, ptr};

use crate::agent::Agent;
use crate::key::peer_from;
use crate::streams::{Start, StreamId, Subscription};
use crate::tickets::TicketValidator;
use crate::{Bond, CoalitionConfig, Component, Datum, Error, ErrorKind, File, Key};
use crate::{LatticeConfig, OrganismRef, PeerId, Result, UNIVERSE, UniqueId, sys};

/// Names a component in the files of a [`Network`]. Names, ids and references convert into it.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Target<'a> {
    /// A role, a module's kind, or an organism's name.
    Name(&'a str),
    /// A stable id, a deployment id or a `module_fp`; and perhaps the content hash that it must have.
    Id(UniqueId, Option<UniqueId>),
    /// The organism of that type, such as `offer`, in the lattice with this stable id.
    InLattice(UniqueId, &'a str),
}

impl<'a> From<&'a str> for Target<'a> {
    fn from(name: &'a str) -> Self {
        Self::Name(name)
    }
}

impl From<UniqueId> for Target<'_> {
    fn from(id: UniqueId) -> Self {
        Self::Id(id, None)
    }
}

impl From<&OrganismRef<'_>> for Target<'_> {
    fn from(reference: &OrganismRef) -> Self {
        Self::Id(reference.stable_id, reference.content_hash)
    }
}

/// Names a lattice by its stable id. The network's files must name the lattice's own file.
#[derive(Clone, Copy, Debug)]
pub struct Lattice(pub UniqueId);

impl From<&UniqueId> for Lattice {
    fn from(stable_id: &UniqueId) -> Self {
        Self(*stable_id)
    }
}

impl From<&LatticeConfig<'_>> for Lattice {
    fn from(config: &LatticeConfig) -> Self {
        Self(config.stable_id)
    }
}

/// The options of a [`Network`].
#[derive(Debug)]
pub struct NetworkBuilder {
    files: Vec<File>,
    key: Option<Key>,
    tickets: Vec<Vec<u8>>,
    attest: Option<PathBuf>,
    listen: Option<String>,
    timeout: Duration,
}

impl NetworkBuilder {
    /// Adds a file whose components can be bound.
    pub fn file(mut self, file: &File) -> Self {
        self.files.push(file.clone());
        self
    }

    /// The key that ACLs check and that signs commands. The default is a fresh one.
    pub fn key(mut self, key: Key) -> Self {
        self.key = Some(key);
        self
    }

    /// Adds a ticket to show, as the bytes of a file of `coalition tickets request`.
    pub fn ticket(mut self, ticket: impl Into<Vec<u8>>) -> Self {
        self.tickets.push(ticket.into());
        self
    }

    /// Verifies and shows TDX quotes as this file says; it is the file of the option `--attest`.
    /// A component whose ACL has a `peer-tdx` clause cannot be read without it.
    pub fn attest(mut self, file: impl Into<PathBuf>) -> Self {
        self.attest = Some(file.into());
        self
    }

    /// Accepts connections at `HOST:PORT`, for [`Network::produce`]. Port 0 picks a free one.
    pub fn listen(mut self, address: impl Into<String>) -> Self {
        self.listen = Some(address.into());
        self
    }

    /// How long binding, a write or a look-up may take. The default is 30 s, the most a day.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout.min(Duration::from_secs(86_400));
        self
    }

    /// Starts the network's thread. Nobody is dialled until something is bound.
    pub async fn open(self) -> Result<Network> {
        let Self { files, key, tickets, attest, listen, timeout } = self;
        let listen = listen.map(sys::text).transpose()?;
        // The file is read again later, perhaps from another working directory.
        let attest = attest.map(|file| path::absolute(&file).unwrap_or(file).into_os_string());
        let attest = attest.map(|file| sys::text(file.into_encoded_bytes())).transpose()?;
        let agent = Agent::start(move || {
            let seed = key.as_ref().map_or(ptr::null(), |key| key.0.as_ptr());
            let shown: Vec<_> = tickets.iter().map(|ticket| sys::Bytes::of(ticket)).collect();
            let (listen, attest) = (sys::or_null(&listen), sys::or_null(&attest));
            // SAFETY: the arguments outlive the call, which copies them.
            sys::make(|ret, err| unsafe {
                sys::mkf_client_open(ret, seed, listen, shown.as_ptr(), shown.len(), attest, err)
            })
        })
        .await?;
        let peer =
            // SAFETY: this is the agent's thread, and hex has room for an id.
            agent.call(|on| Ok(peer_from(|hex| unsafe { sys::mkf_agent_peer(on.agent, hex) })));
        // SAFETY: this is the agent's thread.
        let port = agent.call(|on| Ok(unsafe { sys::mkf_agent_port(on.agent) })).await?;
        Ok(Network { peer: peer.await?, port, agent, files: files.into(), timeout })
    }
}

/// One agent: a key, its links, and the files by which it binds. A process needs only one.
///
/// Clones share it. Its thread ends when the last clone and the last handle are dropped. Opening
/// one makes the process ignore `SIGPIPE`, as Rust programs do anyway.
#[derive(Clone)]
pub struct Network {
    pub(crate) agent: Arc<Agent>,
    pub(crate) timeout: Duration,
    files: Arc<[File]>,
    peer: PeerId,
    port: u16,
}

impl Network {
    /// For a key, tickets, a timeout or several files.
    pub fn builder() -> NetworkBuilder {
        let timeout = Duration::from_secs(30);
        NetworkBuilder {
            files: Vec::new(),
            key: None,
            tickets: Vec::new(),
            attest: None,
            listen: None,
            timeout,
        }
    }

    /// Opens it on the file of this coalition, and refuses the file of any other. That covers no
    /// keys, so for a handshake that you download, use [`File::open_pinned`].
    pub async fn open(config: &CoalitionConfig<'_>, file: impl AsRef<Path>) -> Result<Self> {
        Self::builder().file(&File::open_checked(config, file)?).open().await
    }

    /// Opens it on the files that the variable `COALITION_FILE` names, with `:` between them.
    ///
    /// `universe` must be [`UNIVERSE`]. The files are compared with no fingerprint, and modules
    /// with equal parameters look alike in all coalitions; [`Network::open`] tells them apart.
    pub async fn new(universe: UniqueId) -> Result<Self> {
        if universe != UNIVERSE {
            return Err(Error::new(ErrorKind::Invalid, "the crate binds only on UNIVERSE"));
        }
        let paths = env::var_os("COALITION_FILE").filter(|paths| !paths.is_empty());
        let paths = paths.ok_or_else(|| {
            Error::new(
                ErrorKind::NotFound,
                "set COALITION_FILE to the path of the coalition's file",
            )
        })?;
        let files = env::split_paths(&paths).map(File::open).collect::<Result<_>>()?;
        NetworkBuilder { files, ..Self::builder() }.open().await
    }

    /// The public half of its key.
    pub fn peer_id(&self) -> PeerId {
        self.peer
    }

    /// The port on which it [listens](NetworkBuilder::listen).
    pub fn port(&self) -> Option<u16> {
        (self.port != 0).then_some(self.port)
    }

    /// The files by which it binds.
    pub fn files(&self) -> &[File] {
        &self.files
    }

    /// Replaces all its tickets, without a gap in admission.
    pub async fn renew(&self, tickets: Vec<Vec<u8>>) -> Result<()> {
        self.agent
            .call(move |on| {
                let v: Vec<_> = tickets.iter().map(|ticket| sys::Bytes::of(ticket)).collect();
                // SAFETY: this is the agent's thread, and the call copies the tickets.
                sys::check(|err| unsafe {
                    sys::mkf_agent_renew(on.agent, v.as_ptr(), v.len(), err)
                })
            })
            .await
    }

    /// Binds a component, and waits until one of its members is linked.
    pub async fn bind(&self, target: impl Into<Target<'_>>) -> Result<Bond> {
        let target = target.into();
        let (file, component) = self.find(target)?;
        Bond::open(self, file, component, target.pin()).await
    }

    /// Follows the stream with that id from now on, if its component satisfies the validator.
    pub async fn subscribe<T: Datum>(
        &self,
        stream: StreamId,
        validator: TicketValidator<'_>,
    ) -> Result<Subscription<T>> {
        let found = self.components().find_map(|(file, component)| {
            let surface = component.surfaces.iter().find(|s| s.id(component.stable_id) == stream.0);
            Some((file, component, surface?))
        });
        let (file, component, surface) = found.ok_or_else(|| self.missing(stream))?;
        let bond = Bond::open(self, file, component, validator.check(component)?).await?;
        let subscription = bond.stream(&surface.name)?.subscribe(Start::Newest).await?;
        Ok(subscription.filtered(validator.filter()))
    }

    fn components(&self) -> impl Iterator<Item = (&File, &Component)> {
        self.files.iter().flat_map(|file| file.components().iter().map(move |c| (file, c)))
    }

    fn missing(&self, what: impl fmt::Display) -> Error {
        let known: Vec<_> = self.components().map(|(_, c)| c.label.as_str()).collect();
        let known = if known.is_empty() { "nothing".into() } else { known.join(", ") };
        Error::new(ErrorKind::NotFound, format!("no file has {what}; the files have {known}"))
    }

    pub(crate) fn find(&self, target: Target) -> Result<(&File, &Component)> {
        let found: Vec<_> = match target {
            Target::Name(name) => {
                self.files.iter().filter_map(|f| Some((f, f.component(name).ok()?))).collect()
            }
            Target::Id(id, _) => self.components().filter(|(_, c)| c.has_id(id)).collect(),
            Target::InLattice(id, service) => self
                .components()
                .filter(|(_, c)| c.lattice == Some(id) && c.service == service)
                .collect(),
        };
        let &(file, first) = found.first().ok_or_else(|| self.missing(target))?;
        if found.iter().any(|(_, other)| other.stable_id != first.stable_id) {
            let text = format!("{target} fits several components; give the stable id of one");
            return Err(Error::new(ErrorKind::Invalid, text));
        }
        Ok((file, first))
    }
}

impl Target<'_> {
    pub(crate) fn pin(self) -> Option<UniqueId> {
        match self {
            Self::Id(_, pin) => pin,
            _ => None,
        }
    }
}

impl fmt::Display for Target<'_> {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Self::Name(name) => write!(f, "`{name}`"),
            Self::Id(id, _) => write!(f, "the id {id}"),
            Self::InLattice(id, service) => write!(f, "the {service} of the lattice {id}"),
        }
    }
}

impl fmt::Debug for Network {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_tuple("Network").field(&self.peer).field(&self.files).finish()
    }
}
