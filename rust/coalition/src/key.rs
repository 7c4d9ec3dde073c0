//! An agent's secret key.

use std::ffi::c_char;
use std::fmt;
use std::path::Path;

use crate::{Error, ErrorKind, PeerId, Result, sys};

fn wipe(secret: &mut [u8]) {
    for byte in secret {
        // SAFETY: a reference is valid for writes. A plain write before a drop is optimised away.
        unsafe { std::ptr::write_volatile(byte, 0) };
    }
}

/// Reads the hex that a function of the library writes.
pub(crate) fn peer_from(write: impl FnOnce(*mut c_char)) -> PeerId {
    let mut hex = [0u8; 65];
    write(hex.as_mut_ptr().cast());
    PeerId::from_hex(&String::from_utf8_lossy(&hex[..64]))
}

/// An ed25519 key. It is wiped when it is dropped, and `Debug` shows only its peer id.
#[derive(Clone)]
pub struct Key(pub(crate) Box<[u8; 32]>);

impl Key {
    /// From 32 secret bytes.
    pub fn from_seed(seed: &[u8; 32]) -> Self {
        Self(Box::new(*seed))
    }

    /// Reads a file of `coalition key new`.
    pub fn read(path: impl AsRef<Path>) -> Result<Self> {
        let name = path.as_ref().display();
        let mut text = std::fs::read(&path)
            .map_err(|why| Error::new(ErrorKind::Io, format!("{name}: {why}")))?;
        let mut key = Self::from_seed(&[0; 32]);
        // SAFETY: the text outlives the call, and the seed has its 32 bytes.
        let status = unsafe { sys::mkf_key_parse(text.as_ptr(), text.len(), key.0.as_mut_ptr()) };
        wipe(&mut text);
        if status != 0 {
            let text = format!("{name} is no key file; `coalition key new` makes one");
            return Err(Error::new(ErrorKind::Malformed, text));
        }
        Ok(key)
    }

    /// Its public half.
    pub fn peer_id(&self) -> PeerId {
        // SAFETY: the seed has 32 bytes, and hex has room for an id.
        peer_from(|hex| unsafe { sys::mkf_key_peer(self.0.as_ptr(), hex) })
    }
}

impl Drop for Key {
    fn drop(&mut self) {
        wipe(&mut *self.0);
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_tuple("Key").field(&self.peer_id()).finish()
    }
}
