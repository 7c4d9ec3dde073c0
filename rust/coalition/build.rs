//! Finds libmosaik_ffi.so: in `COALITION_LIB_DIR`, beside the crate, or through pkg-config.

use std::path::{Path, PathBuf};
use std::process::{Command, exit};
use std::{env, fs};

const LIBRARY: &str =
    if cfg!(target_os = "macos") { "libmosaik_ffi.dylib" } else { "libmosaik_ffi.so" };

/// Where a wheel may have put the Python package, which holds the library.
fn python_packages(lib: &Path) -> impl Iterator<Item = PathBuf> {
    let below = fs::read_dir(lib).into_iter().flatten().flatten().map(|entry| entry.path());
    below.flat_map(|python| {
        ["site-packages", "dist-packages"].map(|name| python.join(name).join("coalition"))
    })
}

/// An installed crate takes the library of its own prefix, which has its version: in `lib64`, `lib` or
/// `lib/ARCH`, or else in the Python package.
fn installed() -> Option<PathBuf> {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let prefix =
        here.ancestors().nth(4).filter(|_| here.ends_with("share/coalition/rust/coalition"))?;
    let arch = env::var("CARGO_CFG_TARGET_ARCH").ok()?;
    let folders = [&format!("lib/{arch}-linux-gnu"), "lib64", "lib"].map(|name| prefix.join(name));
    let of_wheels = folders.iter().flat_map(|lib| python_packages(lib));
    folders.iter().cloned().chain(of_wheels).find(|folder| folder.join(LIBRARY).exists())
}

/// What `make` built, if the crate is in a checkout.
fn built() -> Option<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../build/src/ffi");
    folder.join(LIBRARY).exists().then_some(folder)
}

fn directory() -> Result<PathBuf, String> {
    if let Some(given) = env::var_os("COALITION_LIB_DIR") {
        return Ok(given.into());
    }
    if let Some(folder) = installed().or_else(built) {
        return Ok(folder);
    }
    let program = env::var_os("PKG_CONFIG").unwrap_or_else(|| "pkg-config".into());
    let said = Command::new(program)
        .args(["--variable=libdir", "mosaik_ffi"])
        .output()
        .map_err(|e| format!("pkg-config cannot be run: {e}"))?;
    if !said.status.success() {
        return Err("pkg-config does not know `mosaik_ffi`".into());
    }
    Ok(String::from_utf8_lossy(&said.stdout).trim().into())
}

fn library() -> Result<PathBuf, String> {
    let path = directory()?.join(LIBRARY);
    path.canonicalize().map_err(|e| format!("{}: {e}", path.display()))
}

fn main() {
    // A WebAssembly module imports its functions from its host. Build scripts still expect a folder.
    if env::var("CARGO_CFG_TARGET_FAMILY").is_ok_and(|family| family == "wasm") {
        println!("cargo::metadata=lib_dir=/");
        return println!("cargo::rerun-if-changed=build.rs");
    }
    for name in ["COALITION_LIB_DIR", "PKG_CONFIG", "PKG_CONFIG_PATH", "PKG_CONFIG_LIBDIR"] {
        println!("cargo::rerun-if-env-changed={name}");
    }
    let library = library().unwrap_or_else(|why| {
        eprintln!(
            "The crate `coalition` needs the C library {LIBRARY}, but {why}.\n\
             With the Debian package, use its crate: cargo add coalition --path /usr/share/coalition/rust/coalition\n\
             Otherwise run `make install` in a clone of coalition. With a PREFIX of your own, add the folder\n\
             of mosaik_ffi.pc to PKG_CONFIG_PATH. Or set COALITION_LIB_DIR to the absolute path of\n\
             the library's folder, such as build/src/ffi."
        );
        exit(1);
    });

    // Cargo puts a search path on the loader's path only if it lies in the target directory. With
    // this link, `cargo run` and `cargo test` work wherever the library is installed.
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    let link = out.join(LIBRARY);
    let _ = fs::remove_file(&link);
    std::os::unix::fs::symlink(&library, &link).expect("OUT_DIR is writable");
    println!("cargo::rustc-link-search=native={}", out.display());
    println!("cargo::rustc-link-lib=dylib=mosaik_ffi");
    // A dependent's build script gets this as DEP_MOSAIK_FFI_LIB_DIR, for its programs' rpath.
    let folder = library.parent().expect("a file is in a folder");
    println!("cargo::metadata=lib_dir={}", folder.display());
    // This reaches only the crate's own examples and tests.
    for word in ["-Xlinker", "-rpath", "-Xlinker", &folder.to_string_lossy()] {
        println!("cargo::rustc-link-arg={word}");
    }
}
