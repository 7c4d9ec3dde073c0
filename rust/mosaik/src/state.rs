//! The folder that outlives the process: the key on mosaik's side, and how far each stream has gone out.

use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use coalition::UniqueId;
use mosaik::SecretKey;

use crate::config::Surface;

#[derive(Clone)]
pub struct State(PathBuf);

/// The next item of a stream.
#[derive(Clone, Copy)]
pub struct Cursor {
    /// `None`: whichever runs now.
    pub deployment: Option<UniqueId>,
    pub next: u64,
}

impl State {
    pub fn open(path: &Path) -> Result<Self> {
        let is_new = !path.exists();
        let made = DirBuilder::new().recursive(true).mode(0o700).create(path);
        made.with_context(|| format!("cannot make the folder {}", path.display()))?;
        if is_new {
            fs::write(path.join(".gitignore"), "*\n")?; // it will hold the key
        }
        Ok(Self(path.into()))
    }

    /// Keeps other gateways out for as long as the result lives.
    pub fn lock(&self) -> Result<fs::File> {
        let folder = fs::File::open(&self.0)?;
        folder
            .try_lock()
            .ok()
            .with_context(|| format!("another gateway uses {}", self.0.display()))?;
        Ok(folder)
    }

    /// The key, which is made on first use.
    pub fn key(&self) -> Result<SecretKey> {
        let path = self.0.join("mosaik.key");
        let read = || -> Result<SecretKey> {
            if !path.exists() {
                make_key(&path)?;
            }
            let seed = fs::read(&path)?.try_into().ok().context("it is not a key of 32 bytes")?;
            Ok(SecretKey::from_bytes(&seed))
        };
        read().with_context(|| path.display().to_string())
    }

    fn cursor_path(&self, surface: &Surface) -> PathBuf {
        self.0.join(format!("{}.cursor", surface.id))
    }

    /// A cursor is not flushed, so a power cut may damage it. That only repeats items.
    pub fn cursor(&self, surface: &Surface) -> Cursor {
        let read = || {
            let text = fs::read_to_string(self.cursor_path(surface)).ok()?;
            let (deployment, next) = text.trim().split_once(' ')?;
            Some(Cursor {
                deployment: Some(deployment.parse().ok()?),
                next: next.parse::<u64>().ok()?.max(1),
            })
        };
        read().unwrap_or(Cursor { deployment: None, next: 1 })
    }

    pub fn save(&self, surface: &Surface, deployment: UniqueId, next: u64) -> Result<()> {
        let path = self.cursor_path(surface);
        let new = path.with_extension("new");
        fs::write(&new, format!("{deployment} {next}\n"))
            .and_then(|()| fs::rename(&new, &path))
            .with_context(|| format!("cannot write {}", path.display()))
    }
}

/// The key appears whole or not at all, and never replaces one.
fn make_key(path: &Path) -> std::io::Result<()> {
    let new = path.with_extension(std::process::id().to_string());
    let mut file =
        OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&new)?;
    file.write_all(&SecretKey::generate().to_bytes())?;
    file.sync_all()?;
    let linked = fs::hard_link(&new, path);
    fs::remove_file(&new)?;
    linked.or_else(|e| if e.kind() == ErrorKind::AlreadyExists { Ok(()) } else { Err(e) })
}
