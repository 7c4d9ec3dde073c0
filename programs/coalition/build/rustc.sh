#!/bin/sh
# `coalition build` makes cargo run rustc through this script. It replaces every option by which
# the module could depend on the machine, its folders or its user's settings.
rustc=$1
shift
case " $* " in
*" --target wasm32-unknown-unknown "*) ;;
*) exec "$rustc" "$@" ;; # a build script or a procedural macro
esac

# Of the -C options only file names and the linker's own options remain. Those that a build script
# means for a C compiler, such as the native program's rpath, would stop the linker.
previous='' lto=linker-plugin-lto for_cc=''
for word; do
    shift
    case $previous:$for_cc:$word in
    *:-C) ;;
    -C:yes:*) for_cc='' ;;
    -C::link-arg=-Xlinker) for_cc=yes ;;
    -C::link-arg=-Wl,*) ;;
    -C::link-arg=* | -C::extra-filename=*) set -- "$@" -C "$word" ;;
    -C:*) ;;
    *) set -- "$@" "$word" ;;
    esac
    [ "$previous $word" != '--crate-type bin' ] || lto=lto=fat
    previous=$word
done

# Cargo's own metadata hashes absolute paths and the type of this machine into every symbol, and
# into the name of the output, which the linker writes into a module that has no soname.
package=${CARGO_PKG_NAME:-}-${CARGO_PKG_VERSION:-}
[ "${CARGO_PKG_NAME:-}" != coalition ] || package=coalition # its version is our release number
set -- "$@" -C "metadata=$package" -C "$lto" -C opt-level=3 -C codegen-units=1 -C panic=abort \
    -C overflow-checks=on -C debug-assertions=off -C strip=debuginfo -C "link-arg=--soname=$package"

# Our crate captures what rules print (organism/guest/output.rs), if this compiler can.
probe='#![feature(internal_output_capture)]
pub fn f(to: std::sync::Arc<std::sync::Mutex<Vec<u8>>>) { std::io::set_output_capture(Some(to)); }'
if [ "${CARGO_PKG_NAME:-}" = coalition ] && scratch=$(mktemp -d); then
    if echo "$probe" | RUSTC_BOOTSTRAP=1 "$rustc" - --crate-type lib --emit metadata \
        --target wasm32-unknown-unknown --out-dir "$scratch" 2>/dev/null; then
        export RUSTC_BOOTSTRAP=coalition
        set -- "$@" --cfg coalition_output
    fi
    rm -r "$scratch"
fi

# Panic messages hold the paths of source files. The last prefix that matches counts.
here=$(pwd -P)
folder=${CARGO_MANIFEST_DIR:-$here}
commit=$("$rustc" -vV | sed -n 's/^commit-hash: //p')
exec "$rustc" "$@" \
    "--remap-path-prefix=$here=." \
    "--remap-path-prefix=$folder=$package" \
    "--remap-path-prefix=${folder#"$here"/}=$package" \
    "--remap-path-prefix=$("$rustc" --print sysroot)/lib/rustlib/src/rust=/rustc/$commit" \
    ${OUT_DIR:+"--remap-path-prefix=$OUT_DIR=$package/out"}
