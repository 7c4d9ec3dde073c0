//! A bound component, and requests to it.

use std::ffi::c_int;
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{fmt, ptr};

use crate::agent::{Agent, Completion, Handle, Local, milliseconds};
use crate::file::{Declared, ORDERED};
use crate::streams::Stream;
use crate::{Component, Datum, Error, ErrorKind, File, Map, Network, Result};
use crate::{Raw, SurfaceKind, UniqueId, datum, growth, sys};

/// A bond with one component's committee. It fails over between members by itself, and follows
/// new rosters and deployments. Clones share it.
#[derive(Clone)]
pub struct Bond {
    pub(crate) handle: Handle<sys::Bond>,
    pub(crate) file: File,
    pub(crate) timeout: Duration,
    /// Whether a revision can add fields and variants to its values.
    pub(crate) can_grow: bool,
    component: Arc<Component>,
}

/// The lines "kind|name|layout" of mkf_bound_surfaces(); the others are not about surfaces.
fn parse_surfaces(lines: &[u8]) -> Vec<Declared> {
    let parse = |line: &str| {
        let mut words = line.split('|').map(String::from);
        let is_kind =
            |kind: &String| kind == ORDERED || SurfaceKind::try_from(kind.clone()).is_ok();
        let kind = words.next().filter(is_kind)?;
        Some(Declared { kind, name: words.next()?, layout: words.next()? })
    };
    String::from_utf8_lossy(lines).lines().filter_map(parse).collect()
}

impl Bond {
    pub(crate) async fn open(
        network: &Network,
        file: &File,
        component: &Component,
        pin: Option<UniqueId>,
    ) -> Result<Self> {
        let (agent, read) = (network.agent.clone(), file.clone());
        let name = sys::hex(component.stable_id);
        let open = move |on: &Local| {
            let (path, name, expect) = (read.path.as_ptr(), name.as_ptr(), read.expect()?);
            let pin = pin.as_ref().map_or(ptr::null(), ptr::from_ref);
            let (mut lines, mut grown) = (sys::Bytes::NONE, sys::Bytes::NONE);
            // SAFETY: this is the agent's thread. The bond copies its arguments, and the lines are
            // copied before the agent's next call.
            unsafe {
                let bond = sys::make(|ret, err| {
                    sys::mkf_bind_pinned(on.agent, ret, path, name, expect, pin, err)
                })?;
                sys::mkf_bound_surfaces(on.agent, &mut lines);
                sys::mkf_bound_grown(on.agent, &mut grown);
                Ok((Handle::new(agent, bond, sys::mkf_bond_close, ()), lines.to_vec(), grown.n > 0))
            }
        };
        let (handle, lines, can_grow) = network.agent.call(open).await?;
        let component = component.with_surfaces(parse_surfaces(&lines)).into();
        let bond =
            Self { handle, file: file.clone(), timeout: network.timeout, can_grow, component };
        bond.wait().await.map(|()| bond)
    }

    /// mkf_bond_wait() holds up the agent's other jobs, so it gets only the last round trips.
    async fn wait(&self) -> Result<()> {
        let (handle, last) = (self.handle.clone(), self.timeout.min(Duration::from_secs(1)));
        let settled =
            // SAFETY: the handle gives an open bond, on its thread.
            move |on: &Local| unsafe { sys::mkf_bond_settled(handle.get(on)) }.then_some(());
        let deadline = Instant::now() + self.timeout;
        loop {
            self.agent().poll(deadline - last, settled.clone()).await?;
            let ms = milliseconds(last);
            let wait =
                // SAFETY: call() gives an open bond, on its thread.
                move |_: &Local, b| sys::check(|err| unsafe { sys::mkf_bond_wait(b, ms, err) });
            let began = Instant::now();
            let Err(why) = self.call(wait).await else { return Ok(()) };
            // A final answer comes at once.
            let has_timed_out = matches!(why.kind(), ErrorKind::Unreachable | ErrorKind::TimedOut)
                && began.elapsed() >= last / 2;
            if !has_timed_out || Instant::now() >= deadline {
                let in_all = format!("within {} ms", milliseconds(self.timeout));
                let text = why.to_string().replace(&format!("within {ms} ms"), &in_all);
                return Err(Error::new(why.kind(), text).with_cause_of(&why));
            }
        }
    }

    /// What is bound. It has the surfaces of a config that was fetched from the members, too.
    pub fn component(&self) -> &Component {
        &self.component
    }

    /// One of its streams. This sends nothing, and fails if `T` does not fit the layout.
    pub fn stream<T: Datum>(&self, name: &str) -> Result<Stream<T>> {
        self.surface::<Raw, T>(SurfaceKind::Stream, name).map(Stream::new)
    }

    /// One of its maps, ordered or not. This sends nothing, and fails if `K` or `V` does not fit
    /// the layout.
    pub fn map<K: Datum, V: Datum>(&self, name: &str) -> Result<Map<K, V>> {
        self.surface::<K, V>(SurfaceKind::Map, name).map(Map::new)
    }

    /// Sends a command to its machine, and gives the answer once the command is certified.
    /// A command is executed once, however often it is retried within the timeout.
    pub async fn execute<C: Datum, A: Datum>(&self, command: &C) -> Result<A> {
        let send = |command| async { Ok((self.execute_bytes(command).await?, ())) };
        Ok(self.ask(command.to_bytes()?, send).await?.0)
    }

    /// `send` gives the encoded answer, and whatever else is known of it.
    pub(crate) async fn ask<A: Datum, T, F: Future<Output = Result<(Vec<u8>, T)>>>(
        &self,
        call: Vec<u8>,
        send: impl Fn(Vec<u8>) -> F,
    ) -> Result<(A, T)> {
        if let Some(full) = A::has_added_fields().then(|| growth::ask_full_answer(&call)).flatten()
        {
            match send(full).await {
                Err(why) if growth::lacks_full_answer(&why) => {}
                Err(why) => return Err(why),
                Ok((answer, rest)) => return Ok((A::from_newer_bytes(&answer)?, rest)),
            }
        }
        let (answer, rest) = send(call).await?;
        Ok((datum::read(&answer, self.can_grow)?, rest))
    }

    pub(crate) async fn execute_bytes(&self, command: Vec<u8>) -> Result<Vec<u8>> {
        // SAFETY: request() gives an open bond, on its thread; the command is copied.
        self.request(move |b, c| unsafe {
            let (p, n) = (command.as_ptr(), command.len());
            sys::mkf_execute_begin(b, p, n, c.timeout_ms, c.done, c.arg, c.err)
        })
        .await
    }

    pub(crate) fn agent(&self) -> &Arc<Agent> {
        self.handle.agent()
    }

    /// Runs a job with the bond, on its thread.
    pub(crate) async fn call<R: Send + 'static>(
        &self,
        job: impl FnOnce(&Local, *mut sys::Bond) -> Result<R> + Send + 'static,
    ) -> Result<R> {
        let handle = self.handle.clone();
        self.agent().call(move |on| job(on, handle.get(on))).await
    }

    /// [`Agent::request`] with the bond.
    pub(crate) async fn request(
        &self,
        begin: impl Fn(*mut sys::Bond, Completion) -> c_int + Send + Sync + 'static,
    ) -> Result<Vec<u8>> {
        let handle = self.handle.clone();
        self.agent().request(self.timeout, move |on, c| begin(handle.get(on), c)).await
    }

    fn surface<K: Datum, V: Datum>(&self, kind: SurfaceKind, name: &str) -> Result<BoundSurface> {
        let Component { label, declared: surfaces, .. } = &*self.component;
        let fits = |s: &str| s == kind.name() || (s == ORDERED && kind == SurfaceKind::Map);
        let Some(surface) = surfaces.iter().find(|s| fits(&s.kind) && s.name == name) else {
            let known: Vec<_> =
                surfaces.iter().map(|s| format!("the {} `{}`", s.kind, s.name)).collect();
            let known = if known.is_empty() { "none".into() } else { known.join(", ") };
            let text =
                format!("{label} has no {} `{name}`; its file declares {known}", kind.name());
            return Err(Error::new(ErrorKind::NotFound, text));
        };
        surface.check::<K, V>()?;
        let (key, value) = match surface.layout.split_once('>') {
            Some((key, value)) => (Some(sys::text(key)?), sys::text(value)?),
            None => (None, sys::text(&*surface.layout)?),
        };
        let (kind, name) = (sys::text(&*surface.kind)?, sys::text(name)?);
        // SAFETY: the texts are terminated and outlive the call, which copies them.
        let spec = sys::make(|ret, err| unsafe {
            let (kind, name, key) = (kind.as_ptr(), name.as_ptr(), sys::or_null(&key));
            sys::mkf_surface_new(ret, kind, name, key, value.as_ptr(), 0, 0, 0, err)
        })?;
        let id = surface.id(self.component.stable_id);
        Ok(BoundSurface { bond: self.clone(), spec: Arc::new(Spec(spec)), id })
    }
}

impl fmt::Debug for Bond {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_tuple("Bond").field(&self.component.label).finish()
    }
}

/// The library's description of a surface.
#[derive(Debug)]
pub(crate) struct Spec(*mut sys::Surface);

// SAFETY: a surface never changes and belongs to no agent.
unsafe impl Send for Spec {}
// SAFETY: as above.
unsafe impl Sync for Spec {}

impl Spec {
    pub(crate) fn raw(&self) -> *const sys::Surface {
        self.0
    }
}

impl Drop for Spec {
    fn drop(&mut self) {
        // SAFETY: it came from mkf_surface_new(), and whatever borrows it holds the Arc.
        unsafe { sys::mkf_surface_free(self.0) };
    }
}

/// What streams and maps have in common.
#[derive(Clone, Debug)]
pub(crate) struct BoundSurface {
    pub(crate) bond: Bond,
    pub(crate) spec: Arc<Spec>,
    pub(crate) id: UniqueId,
}

impl BoundSurface {
    /// `op` is an encoded `Op` of mosaik/collection.h.
    pub(crate) async fn write(&self, op: Vec<u8>, if_version: Option<u64>) -> Result<Vec<u8>> {
        let spec = self.spec.clone();
        let begin = move |b, c: Completion| {
            let version = if_version.as_ref().map_or(ptr::null(), ptr::from_ref);
            let (s, p, n) = (spec.raw(), op.as_ptr(), op.len());
            // SAFETY: request() gives an open bond, on its thread, and keeps the spec until the end.
            unsafe { sys::mkf_write_begin(b, s, p, n, version, c.timeout_ms, c.done, c.arg, c.err) }
        };
        self.bond.request(begin).await
    }
}
