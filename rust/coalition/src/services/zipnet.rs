//! Sending an order to a lattice without showing who sent it, or what it is before its slot.

use std::time::Instant;

use async_channel::{Receiver, Sender};

use crate::agent::{Handle, Local, stopped};
use crate::{Address, Error, ErrorKind, Lattice, Network, Result, Target, sys};

/// The errors of a [`SealClient`].
pub type SealError = Error;

/// `None` until the first use.
type Joined = Option<Handle<sys::Zipnet>>;

/// A client of a lattice's zipnet and unseal.
///
/// From its first use until it is dropped it sends an envelope in every round. Everybody sees when
/// it joins and leaves, so call [`join`](Self::join) early and keep it. Leaving holds up the
/// network's other requests for up to 2 s.
pub struct SealClient {
    network: Network,
    lattice: Lattice,
    refund: Option<Address>,
    /// Holds the client while no order is under way, so that orders take turns.
    idle: (Sender<Joined>, Receiver<Joined>),
}

/// Gives the client back, also when the future is dropped.
struct Turn<'a>(&'a SealClient, Joined);

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        if let Some(client) = &self.1 {
            let same = client.clone();
            // SAFETY: the handle gives an open client, on its thread.
            client.agent().post(move |on| unsafe { sys::mkf_zipnet_cancel(same.get(on)) });
        }
        let _ = self.0.idle.0.try_send(self.1.take());
    }
}

impl SealClient {
    /// It sends nothing yet.
    pub fn new(network: &Network, lattice: impl Into<Lattice>) -> Self {
        let idle = async_channel::bounded(1);
        let _ = idle.0.try_send(None);
        Self { network: network.clone(), lattice: lattice.into(), refund: None, idle }
    }

    /// Where the refunds of its orders go, in place of each transaction's sender.
    pub fn refund_to(self, address: Address) -> Self {
        Self { refund: Some(address), ..self }
    }

    /// Joins the rounds, unless it has already.
    pub async fn join(&self) -> Result<()> {
        self.turn().await.map(drop)
    }

    async fn turn(&self) -> Result<(Turn<'_>, Handle<sys::Zipnet>)> {
        let mut turn = Turn(self, self.idle.1.recv().await.map_err(|_| stopped())?);
        if let Some(client) = turn.1.clone() {
            return Ok((turn, client));
        }
        let bond = self.network.bind(Target::InLattice(self.lattice.0, "zipnet")).await?;
        let name = sys::hex(bond.component().stable_id);
        let kept = bond.clone();
        // SAFETY: call() gives an open bond, on its thread, and the handle keeps that bond.
        let open = move |on: &Local, b| unsafe {
            let (path, name, expect) =
                (kept.file.path.as_ptr(), name.as_ptr(), kept.file.expect()?);
            let client = sys::make(|ret, err| {
                sys::mkf_zipnet_open(on.agent, b, ret, path, name, expect, err)
            })?;
            Ok(Handle::new(kept.agent().clone(), client, sys::mkf_zipnet_close, kept))
        };
        let client = turn.1.insert(bond.call(open).await?).clone();
        Ok((turn, client))
    }

    /// Seals a signed transaction to the lattice's unseal, and sends it until a broadcast has it.
    /// It gives that slot. After [`ErrorKind::TimedOut`] the order may still come out.
    pub async fn submit_sealed(&self, tx: &[u8]) -> Result<u64> {
        let unseal = self.network.find(Target::InLattice(self.lattice.0, "unseal"))?.1.stable_id;
        let (_turn, client) = self.turn().await?;
        let deadline = Instant::now() + self.network.timeout;
        while Instant::now() < deadline {
            let refund =
                self.refund.map(|address| sys::text(format!("0x{address}"))).transpose()?;
            let (posting, asking, tx) = (client.clone(), client.clone(), tx.to_vec());
            let post = move |on: &Local| {
                let (z, unseal, refund) =
                    (posting.get(on), sys::hex(unseal), sys::or_null(&refund));
                // SAFETY: the handle gives an open client, on its thread; the call copies the order.
                sys::check(|err| unsafe {
                    sys::mkf_zipnet_post_order(
                        z,
                        unseal.as_ptr(),
                        tx.as_ptr(),
                        tx.len(),
                        refund,
                        err,
                    )
                })
            };
            let sent = move |on: &Local| {
                let mut slot = 0;
                // SAFETY: the handle gives an open client, on its thread.
                unsafe { sys::mkf_zipnet_sent(asking.get(on), &mut slot) }.then_some(slot)
            };
            client.agent().call(post).await?;
            // Slot 0 is a collision. Each attempt is sealed afresh, so that they cannot be linked.
            if let Some(slot @ 1..) = client.agent().poll(deadline, sent).await? {
                return Ok(slot);
            }
        }
        Err(Error::new(ErrorKind::TimedOut, "no broadcast has the order yet"))
    }
}
