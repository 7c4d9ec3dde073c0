//! Tells `coalition build` the definition, which becomes the module's manifest.

use super::imports::*;
use crate::organism::definition::Declarations;
use crate::sys::Bytes;

/// `WASM_CLOSED_SHIFT`
const CLOSED_SHIFT: u32 = 16;

fn text(text: &str) -> Bytes {
    Bytes::of(text.as_bytes())
}

fn optional(given: &Option<String>) -> Bytes {
    text(given.as_deref().unwrap_or_default())
}

pub fn declare(d: &Declarations) {
    let [name, about] = [d.name, &d.about].map(text);
    define_organism(name.p, name.n, about.p, about.n, d.revision.into());
    if d.has_driver {
        return define_driver();
    }
    if d.content.is_some() {
        let [layout, defaults] = [&d.content, &d.defaults].map(optional);
        define_content(layout.p, layout.n, defaults.p, defaults.n, d.added_fields);
    }
    for s in &d.surfaces {
        let [name, layout] = [s.name, &s.layout].map(text);
        let since = u32::from(s.since) | (s.closure << CLOSED_SHIFT);
        let flags = u32::from(s.ordered) | (u32::from(s.closed_since) << CLOSED_SHIFT);
        define_surface(name.p, name.n, layout.p, layout.n, since, flags);
    }
    for s in &d.sources {
        let [role, name, layout] = [s.role, s.name, &s.layout].map(text);
        let (since, flags) = (s.since.into(), s.ordered.into());
        define_source(role.p, role.n, name.p, name.n, layout.p, layout.n, since, flags);
        for &(source_revision, since) in &s.adopts {
            define_adoption(source_revision.into(), since.into());
        }
    }
    if d.gaps {
        define_gaps();
    }
    for (calls, define) in d.calls.iter().zip([define_command, define_query]) {
        for c in calls {
            let (name, input, answer) = (text(c.name), optional(&c.input), optional(&c.answer));
            define(name.p, name.n, input.p, input.n, answer.p, answer.n, c.since.into());
        }
    }
}
