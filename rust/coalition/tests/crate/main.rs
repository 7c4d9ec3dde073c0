//! The crate against the identity vectors, and against real members under `coalition up`.
//! The program is `$COALITION`, or `coalition` on the path. One binary, because linking is slow.

mod attested;
mod collections;
mod examples;
mod growth;
mod identity;
mod layouts;
mod organisms;
mod producers;
mod ranges;
mod reads;
mod rotations;
mod rules;
mod support;
