//! Direct streams, from one peer to its subscribers.

use std::fmt;
use std::marker::PhantomData;
use std::time::{Duration, Instant};

use crate::agent::{Handle, Local};
use crate::datum::encode;
use crate::follow::Follower;
use crate::{AclClause, AclComposition, Datum, Error, ErrorKind, Network, Result};
use crate::{Start, Subscription, UniqueId, sys};

/// A stream that this process serves itself. No committee orders, stores or certifies its items.
///
/// It keeps the newest 65,536 items, up to 16 MiB, for subscribers that lag or reconnect. One that
/// falls further behind learns how many it [lost](crate::Item::lost). Clones share the stream.
pub struct Producer<T> {
    handle: Handle<sys::Producer>,
    timeout: Duration,
    item: PhantomData<fn(T)>,
}

impl Network {
    /// Opens a direct stream. The network must [listen](crate::NetworkBuilder::listen).
    ///
    /// `name` is any text, or a surface id in hex. Subscribers must satisfy every clause of `acl`.
    pub async fn produce<T: Datum>(
        &self,
        name: &str,
        acl: AclComposition<'_>,
    ) -> Result<Producer<T>> {
        if self.port().is_none() {
            let text = "nobody could subscribe: open the network with NetworkBuilder::listen";
            return Err(Error::new(ErrorKind::Invalid, text));
        }
        // A direct stream has only readers, so without this clause the others would have no effect.
        let mut clauses = acl.0.to_vec();
        if !clauses.is_empty() && !clauses.contains(&AclClause::GateReaders) {
            clauses.push(AclClause::GateReaders);
        }
        let (agent, id, acl) =
            (self.agent.clone(), sys::hex(UniqueId::from_text(name)), encode(&clauses)?);
        let open = move |on: &Local| {
            let defaults = sys::Limits { numbers: [0; 5], slow: c"drop".as_ptr() };
            let (id, p, n) = (id.as_ptr(), acl.as_ptr(), acl.len());
            // SAFETY: this is the agent's thread, and the producer copies its arguments.
            unsafe {
                let producer = sys::make(|ret, err| {
                    sys::mkf_producer_open(on.agent, ret, id, id, &defaults, p, n, err)
                })?;
                Ok(Handle::new(agent, producer, sys::mkf_producer_close, ()))
            }
        };
        Ok(Producer {
            handle: self.agent.call(open).await?,
            timeout: self.timeout,
            item: PhantomData,
        })
    }

    /// Subscribes to the direct stream of the producer at `PEER@HOST:PORT`, which must satisfy
    /// `acl`. The subscription reconnects and resumes by itself.
    pub async fn consume<T: Datum>(
        &self,
        name: &str,
        producer: &str,
        start: Start,
        acl: AclComposition<'_>,
    ) -> Result<Subscription<T>> {
        let (peer, address) = producer.split_once('@').ok_or_else(|| {
            Error::new(ErrorKind::Invalid, format!("expected PEER@HOST:PORT, not `{producer}`"))
        })?;
        let (peer, address, (newest, after)) =
            (sys::text(peer)?, sys::text(address)?, start.arguments()?);
        let (agent, id, acl) =
            (self.agent.clone(), sys::hex(UniqueId::from_text(name)), encode(&acl)?);
        let open = move |on: &Local| {
            let (a, id, peer, at) = (on.agent, id.as_ptr(), peer.as_ptr(), address.as_ptr());
            let (after, p, n) = (sys::or_null(&after), acl.as_ptr(), acl.len());
            // SAFETY: this is the agent's thread, and the consumer copies its arguments.
            unsafe {
                let consumer = sys::make(|ret, err| {
                    sys::mkf_consumer_open(a, ret, id, id, peer, at, newest, after, p, n, err)
                })?;
                Ok(Follower::of_consumer(agent, consumer))
            }
        };
        let follower = self.agent.call(open).await?;
        match follower.placed(Instant::now() + self.timeout).await {
            Err(why) if why.kind() == ErrorKind::TimedOut => Err(Error::new(
                why.kind(),
                format!("{producer} is unreachable, or has no stream `{name}`"),
            )),
            placed => placed.map(|()| Subscription::new(follower)),
        }
    }
}

impl<T: Datum> Producer<T> {
    /// Sends an item of up to 256 KiB, and gives its index. It waits for no subscriber.
    pub async fn send(&self, item: &T) -> Result<u64> {
        let (handle, item) = (self.handle.clone(), item.to_bytes()?);
        let send = move |on: &Local| {
            let (n, mut index) = (item.len(), 0);
            // SAFETY: the handle gives an open producer, on its thread; the item is copied.
            match unsafe { sys::mkf_producer_send(handle.get(on), item.as_ptr(), n, &mut index) } {
                0 => Ok(index),
                _ => Err(Error::new(
                    ErrorKind::Limit,
                    format!("an item of {n} bytes exceeds 256 KiB"),
                )),
            }
        };
        self.handle.agent().call(send).await
    }

    /// How many are subscribed now.
    pub async fn subscribers(&self) -> Result<u32> {
        let handle = self.handle.clone();
        // SAFETY: the handle gives an open producer, on its thread.
        let count = move |on: &Local| Ok(unsafe { sys::mkf_producer_subscribers(handle.get(on)) });
        self.handle.agent().call(count).await
    }

    /// Waits until no subscriber is more than `items` behind, so that slow ones lose nothing.
    pub async fn wait_within(&self, items: u64) -> Result<()> {
        let handle = self.handle.clone();
        let within = move |on: &Local| {
            // SAFETY: the handle gives an open producer, on its thread. With 0 ms it does not block.
            sys::check(|err| unsafe {
                sys::mkf_producer_wait_within(on.agent, handle.get(on), items, 0, err)
            })
            .ok()
        };
        self.handle.agent().poll(Instant::now() + self.timeout, within).await?.ok_or_else(|| {
            Error::new(
                ErrorKind::TimedOut,
                format!("a subscriber is more than {items} items behind"),
            )
        })
    }
}

impl<T> Clone for Producer<T> {
    fn clone(&self) -> Self {
        Self { handle: self.handle.clone(), ..*self }
    }
}

impl<T> fmt::Debug for Producer<T> {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_struct("Producer").finish_non_exhaustive()
    }
}
