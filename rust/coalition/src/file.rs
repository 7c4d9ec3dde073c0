//! A coalition's file: whom to trust, and where to begin.

use std::ffi::CString;
use std::fmt;
use std::path::Path;
use std::ptr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::datum::{decode, encode, read};
use crate::{AclClause, CoalitionConfig, Datum, Error, ErrorKind, Hasher, Result, UniqueId, sys};

/// The shape of a surface. The crate has handles for streams and maps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
#[allow(missing_docs)]
pub enum SurfaceKind {
    Stream,
    Map,
    Vec,
    Set,
    Cell,
    Once,
    Queue,
}

impl SurfaceKind {
    /// As files spell it.
    pub const fn name(self) -> &'static str {
        ["stream", "map", "vec", "set", "cell", "once", "queue"][self as usize]
    }

    /// The id of a surface of this kind. `schema` is the hash of its layout.
    pub const fn id(self, stable_id: UniqueId, name: &str, schema: &UniqueId) -> UniqueId {
        surface_id(self.name(), stable_id, name, schema)
    }
}

const fn surface_id(kind: &str, stable_id: UniqueId, name: &str, schema: &UniqueId) -> UniqueId {
    let mut h = Hasher::new();
    h.part_tag("surface").part_id(stable_id).part(kind.as_bytes());
    h.part(name.as_bytes()).part_id(*schema).finalize()
}

impl TryFrom<String> for SurfaceKind {
    type Error = Error;

    fn try_from(name: String) -> Result<Self> {
        [Self::Stream, Self::Map, Self::Vec, Self::Set, Self::Cell, Self::Once, Self::Queue]
            .into_iter()
            .find(|kind| kind.name() == name)
            .ok_or_else(|| Error::new(ErrorKind::Malformed, format!("no surface is a {name}")))
    }
}

impl From<SurfaceKind> for String {
    fn from(kind: SurfaceKind) -> Self {
        kind.name().into()
    }
}

/// Something that a component publishes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Surface {
    /// Its shape.
    pub kind: SurfaceKind,
    /// Its name within the component.
    pub name: String,
    /// Its types, such as `Note{text:str}` or, with a key, `str>u64`.
    pub layout: String,
}

/// A surface of any kind. [`SurfaceKind`] cannot gain ordered maps, since programs match on it.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Declared {
    pub(crate) kind: String,
    pub(crate) name: String,
    pub(crate) layout: String,
}

pub(crate) const ORDERED: &str = "ordered";

impl Declared {
    /// Compares the types with the layout; `K` only if that has a key.
    pub(crate) fn check<K: Datum, V: Datum>(&self) -> Result<()> {
        match self.layout.split_once('>') {
            Some((key, value)) => K::check_layout(key).and_then(|()| V::check_layout(value)),
            None => V::check_layout(&self.layout),
        }
    }

    pub(crate) fn id(&self, stable_id: UniqueId) -> UniqueId {
        surface_id(&self.kind, stable_id, &self.name, &UniqueId::hash(self.layout.as_bytes()))
    }
}

impl Surface {
    /// Its id under the component with that stable id.
    pub fn id(&self, stable_id: UniqueId) -> UniqueId {
        self.kind.id(stable_id, &self.name, &UniqueId::hash(self.layout.as_bytes()))
    }
}

/// What a file says of a module or an organism. Most of it needs the organism's own file, which a
/// coalition file names as `config`.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct Component {
    /// Its role, a module's kind, or the name of a lattice's organism.
    pub label: String,
    /// Its stable id.
    pub stable_id: UniqueId,
    /// Of a module: what its slot in a [`CoalitionConfig`] holds.
    pub module_fp: Option<UniqueId>,
    /// Its `organism_id` or `module_id`.
    pub deployment: Option<UniqueId>,
    /// The hash of its content and ACL.
    pub content_hash: Option<UniqueId>,
    /// The stable id of the lattice that it belongs to.
    pub lattice: Option<UniqueId>,
    /// The type of its content, such as `signer`; it may be empty.
    pub service: String,
    pub(crate) clauses: Vec<Vec<u8>>,
    pub(crate) declared: Vec<Declared>,
    /// What it publishes, besides its [`ordered_maps`](Self::ordered_maps).
    #[serde(skip)]
    pub surfaces: Vec<Surface>,
}

impl Component {
    /// The name and the layout of each ordered map that it publishes.
    pub fn ordered_maps(&self) -> impl Iterator<Item = (&str, &str)> {
        self.declared.iter().filter(|s| s.kind == ORDERED).map(|s| (&*s.name, &*s.layout))
    }

    /// Whether its ACL has the clause `readers`, so that its data is not public.
    pub fn restricts_readers(&self) -> bool {
        encode(&AclClause::GateReaders).is_ok_and(|clause| self.clauses.contains(&clause))
    }

    pub(crate) fn with_surfaces(&self, declared: Vec<Declared>) -> Self {
        let surface = |Declared { kind, name, layout }| {
            Some(Surface { kind: kind.try_into().ok()?, name, layout })
        };
        let surfaces = declared.iter().cloned().filter_map(surface).collect();
        Self { declared, surfaces, ..self.clone() }
    }

    pub(crate) fn has_id(&self, id: UniqueId) -> bool {
        self.stable_id == id || self.module_fp == Some(id) || self.deployment == Some(id)
    }
}

/// What a valid proof says of one key. Compare `surface` and `key` with what you asked for.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ProvenEntry<K, V> {
    /// The component.
    pub stable_id: UniqueId,
    /// The id of the map.
    pub surface: UniqueId,
    /// The deployment that signed.
    pub deployment: UniqueId,
    /// The map's version at which it held. Later writes are invisible to a proof.
    pub version: u64,
    /// The committee's time at that version, in unix milliseconds.
    pub time_ms: u64,
    /// The key.
    pub key: K,
    /// `None`: the key was absent.
    pub value: Option<V>,
}

struct Parsed(*mut sys::File);

// SAFETY: a parsed file never changes and belongs to no agent (ffi.h).
unsafe impl Send for Parsed {}
// SAFETY: as above.
unsafe impl Sync for Parsed {}

impl Drop for Parsed {
    fn drop(&mut self) {
        // SAFETY: it came from mkf_file_new_pinned(), and this is its only owner.
        unsafe { sys::mkf_file_free(self.0) };
    }
}

/// A coalition, organism or lattice file, a handshake, or a directory of `coalition up`.
///
/// A fingerprint does not cover the keys of operators and committees, so pin the file, or get it
/// from a source that you trust.
/// Binding reads it again, and refuses it if its fingerprint has changed.
///
/// ```
/// # std::env::set_current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../..")).unwrap();
/// let file = coalition::File::open("examples/superchain.toml")?;
/// assert_eq!(file.component("oracle")?.surfaces[0].name, "EUR/USD");
/// # Ok::<(), coalition::Error>(())
/// ```
#[derive(Clone)]
pub struct File {
    parsed: Arc<Parsed>,
    pub(crate) path: CString,
    /// What it must still have when a bond reads it again, in hex.
    pin: Option<CString>,
    fingerprint: UniqueId,
    components: Arc<[Component]>,
}

impl File {
    /// Reads and validates it, with the files that it names. It needs no network.
    pub fn open(path: impl AsRef<Path>) -> Result<Self> {
        Self::read(path.as_ref(), None)
    }

    /// The same, but it fails with [`ErrorKind::Identity`] unless the handshake has this pin, which
    /// covers its keys and calls. Get that from the operator by another route.
    ///
    /// The [`fingerprint`](Self::fingerprint) covers no keys, and is refused.
    pub fn open_pinned(path: impl AsRef<Path>, pin: UniqueId) -> Result<Self> {
        Self::read(path.as_ref(), Some(pin))
    }

    fn read(path: &Path, pin: Option<UniqueId>) -> Result<Self> {
        sys::mkf_skip_cleanup_at_exit(); // before anything can use OpenSSL
        let path = std::path::absolute(path).unwrap_or_else(|_| path.into());
        if let Err(why) = std::fs::File::open(&path) {
            return Err(Error::new(ErrorKind::NotFound, format!("{}: {why}", path.display())));
        }
        let path = sys::text(path.as_os_str().as_encoded_bytes())?;
        let digits = pin.map(sys::hex);
        let expect = digits.as_ref().map_or(ptr::null(), |digits| digits.as_ptr());
        // SAFETY: both texts are terminated, and outlive the call.
        let parsed = Parsed(sys::make(|ret, err| unsafe {
            sys::mkf_file_new_pinned(ret, path.as_ptr(), expect, err)
        })?);
        let mut described = sys::Bytes::NONE;
        // SAFETY: the file is open, and the description is given to us.
        let described = unsafe {
            sys::mkf_file_describe(parsed.0, &mut described);
            described.take()
        };
        let (fingerprint, components): (_, Vec<Component>) = decode(&described)?;
        let components = components.iter().map(|c| c.with_surfaces(c.declared.clone())).collect();
        Ok(Self { parsed: Arc::new(parsed), path, pin: digits, fingerprint, components })
    }

    /// The argument `expect` of a function that reads the file again; lent from `self`.
    /// Without a pin it is null, and the file must still have its fingerprint.
    pub(crate) fn expect(&self) -> Result<sys::Text> {
        if let Some(pin) = &self.pin {
            return Ok(pin.as_ptr());
        }
        let mut digits = [0u8; 65];
        // SAFETY: the path is terminated, and the digits have room for an id and its NUL.
        sys::check(|err| unsafe {
            sys::mkf_file_id(self.path.as_ptr(), digits.as_mut_ptr().cast(), err)
        })?;
        if digits == sys::hex(self.fingerprint).as_bytes_with_nul() {
            return Ok(ptr::null());
        }
        let path = self.path.to_string_lossy();
        let text = format!("{path} has become the file of another coalition; open it again");
        Err(Error::new(ErrorKind::Identity, text))
    }

    /// The same, but it fails with [`ErrorKind::Identity`] unless the file is of this coalition.
    /// That catches a wrong file. Only [`open_pinned`](Self::open_pinned) catches a forged one.
    pub fn open_checked(config: &CoalitionConfig, path: impl AsRef<Path>) -> Result<Self> {
        let (file, expected) = (Self::open(&path)?, config.stable_id());
        if file.fingerprint == expected {
            return Ok(file);
        }
        let text = format!(
            "{} has the fingerprint {}, but the program was built for {} ({expected})",
            path.as_ref().display(),
            file.fingerprint,
            config.instance_name
        );
        Err(Error::new(ErrorKind::Identity, text))
    }

    /// A coalition's fingerprint, or the id of the organism in an organism file.
    pub fn fingerprint(&self) -> UniqueId {
        self.fingerprint
    }

    /// Its modules, its organisms, and the organisms of lattices whose files it names.
    pub fn components(&self) -> &[Component] {
        &self.components
    }

    /// Finds one by role, module kind, name, or stable id in hex.
    pub fn component(&self, name: &str) -> Result<&Component> {
        let (name, mut id) = (sys::text(name)?, UniqueId::ZERO);
        // SAFETY: the file is open, the name terminated, and an id is 32 bytes.
        sys::check(|err| unsafe { sys::mkf_file_find(self.raw(), name.as_ptr(), &mut id, err) })?;
        Ok(self.components.iter().find(|c| c.stable_id == id).expect("it lists what it finds"))
    }

    /// Verifies a proof of [`Map::prove`](crate::Map::prove) by this file's keys. It needs no network.
    /// It refuses a proof that contradicts the roster changes which this user has stored.
    pub fn check_entry<K: Datum, V: Datum>(&self, proof: &[u8]) -> Result<ProvenEntry<K, V>> {
        let mut proven = sys::Bytes::NONE;
        // SAFETY: the file is open, and the proof outlives the call.
        sys::check(|err| unsafe {
            sys::mkf_file_check_entry(self.raw(), proof.as_ptr(), proof.len(), &mut proven, err)
        })?;
        // SAFETY: on success the result is given to us.
        let p: ProvenEntry<Vec<u8>, Vec<u8>> = decode(&unsafe { proven.take() })?;
        self.check_types::<K, V>(p.stable_id, p.surface)?;
        let can_grow = self.can_grow(p.stable_id);
        Ok(ProvenEntry {
            stable_id: p.stable_id,
            surface: p.surface,
            deployment: p.deployment,
            version: p.version,
            time_ms: p.time_ms,
            key: read(&p.key, can_grow)?,
            value: p.value.map(|value| read(&value, can_grow)).transpose()?,
        })
    }

    /// Compares the types with the surface's layout, if the file declares it.
    pub(crate) fn check_types<K: Datum, V: Datum>(
        &self,
        stable_id: UniqueId,
        surface: UniqueId,
    ) -> Result<()> {
        let component = self.components.iter().filter(|c| c.stable_id == stable_id);
        let mut surfaces = component.flat_map(|c| &c.declared);
        surfaces.find(|s| s.id(stable_id) == surface).map_or(Ok(()), Declared::check::<K, V>)
    }

    pub(crate) fn can_grow(&self, stable_id: UniqueId) -> bool {
        let mut lines = sys::Bytes::NONE;
        // SAFETY: the file is open, the id outlives the call, and the result is given to us.
        unsafe {
            sys::mkf_file_grown(self.raw(), sys::hex(stable_id).as_ptr(), &mut lines);
            !lines.take().is_empty()
        }
    }

    /// Valid on any thread while `self` lives.
    pub(crate) fn raw(&self) -> *const sys::File {
        self.parsed.0
    }
}

impl fmt::Debug for File {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_tuple("File").field(&self.path).field(&self.fingerprint).finish()
    }
}
