//! Collects an organism's types and rules.

use std::any::{TypeId, type_name};
use std::error;
use std::process::ExitCode;

use super::schema::Schema;
#[cfg(not(target_family = "wasm"))]
use super::service::Service;
use super::{AnyMap, Command, Context, Io, Query, Refusal, Stream, Value, must, sys};
use crate::growth::{decode, encode, prepare};
use crate::{Error, ErrorKind, UniqueId};

type Done = Result<(), Refusal>;
type DriverResult = Result<(), Box<dyn error::Error + Send + Sync>>;
/// From the encoded input to the encoded answer, which is empty if there is none.
type Rule<C> = Box<dyn Fn(&mut Context<C>, &[u8]) -> Result<Vec<u8>, Refusal> + Send + Sync>;
/// It gets the encoded content and settings.
type Driver = Box<dyn Fn(&Io, &[u8], &[u8]) -> DriverResult + Send + Sync>;

/// A map or stream: the organism's own, or that of the members in a role.
pub struct Surface {
    id: TypeId,
    pub role: &'static str,
    pub name: &'static str,
    pub layout: String,
    pub ordered: bool,
    pub since: u16,
    /// An `enum mk_closure`, and the revision from which it holds.
    pub closure: u32,
    pub closed_since: u16,
    /// Of a source: its revision, and the one of this organism from which the rule sees it.
    pub adopts: Vec<(u16, u16)>,
}

/// A command or a query.
pub struct Call {
    id: TypeId,
    pub name: &'static str,
    pub input: Option<String>,
    pub answer: Option<String>,
    pub since: u16,
}

/// Everything but the code. The library names the items of each list by their position.
#[derive(Default)]
pub struct Declarations {
    pub name: &'static str,
    /// The organism's description and then those of its parts, as `mkf_organism_new` takes them.
    pub about: String,
    last: Option<(&'static str, &'static str)>, // the kind and name of the part to describe next
    pub revision: u16,
    pub content: Option<String>,
    pub defaults: Option<String>,
    pub added_fields: u32,
    pub settings: Option<String>,
    pub surfaces: Vec<Surface>,
    pub sources: Vec<Surface>,
    pub gaps: bool,
    pub has_driver: bool,
    #[cfg(not(target_family = "wasm"))]
    pub reports: Option<Vec<(&'static str, u16)>>,
    pub calls: [Vec<Call>; 2], // the commands, then the queries
    pub mistakes: Vec<String>,
}

fn position<S: 'static>(list: &[Surface], role: &str, name: &str) -> u32 {
    let found = list.iter().position(|s| (s.id, s.role, s.name) == (TypeId::of::<S>(), role, name));
    found.unwrap_or_else(|| {
        panic!("the Organism does not declare `{name}` as a {}", type_name::<S>())
    }) as u32
}

impl Declarations {
    pub fn surface<S: 'static>(&self, name: &str) -> u32 {
        position::<S>(&self.surfaces, "", name)
    }

    pub fn source<S: 'static>(&self, role: &str, name: &str) -> u32 {
        position::<S>(&self.sources, role, name)
    }

    pub fn map_number<K, V, M: AnyMap<K, V>>(&self, map: M) -> u32 {
        self.surface::<M>(map.name())
    }

    pub fn source_map_number<K, V, M: AnyMap<K, V>>(&self, role: &str, map: M) -> u32 {
        self.source::<M>(role, map.name())
    }

    pub fn call<I: Value, A: Value>(&self, kind: u32) -> crate::Result<u32> {
        let found = self.calls[kind as usize].iter().position(|c| c.id == TypeId::of::<(I, A)>());
        found.map(|index| index as u32).ok_or_else(|| {
            let text = format!("the Organism does not declare this rule for {}", type_name::<I>());
            Error::new(ErrorKind::NotFound, text)
        })
    }

    fn schema<T: Value>(&mut self) -> Option<Schema> {
        let schema = Schema::of::<T>().map_err(|why| self.mistakes.push(why)).ok()?;
        prepare::<T>();
        Some(schema)
    }

    fn layout<T: Value>(&mut self) -> Option<String> {
        self.schema::<T>()?.layout()
    }

    fn stored_layout<T: Value>(&mut self, surface: &str) -> String {
        self.layout::<T>().unwrap_or_else(|| {
            self.mistakes.push(format!(
                "`{surface}` cannot hold {}, which has no data; use bool",
                type_name::<T>()
            ));
            String::new()
        })
    }

    fn map<K: Value, V: Value, M: AnyMap<K, V>>(&mut self, role: &'static str, map: M) -> Surface {
        let name = map.name();
        let layout = format!("{}>{}", self.stored_layout::<K>(name), self.stored_layout::<V>(name));
        Surface {
            id: TypeId::of::<M>(),
            ordered: map.is_ordered(),
            role,
            name,
            layout,
            since: self.revision,
            closure: 0,
            closed_since: 0,
            adopts: Vec::new(),
        }
    }

    fn stream<T: Value>(&mut self, role: &'static str, name: &'static str) -> Surface {
        let layout = self.stored_layout::<T>(name);
        Surface {
            id: TypeId::of::<Stream<T>>(),
            ordered: false,
            role,
            name,
            layout,
            since: self.revision,
            closure: 0,
            closed_since: 0,
            adopts: Vec::new(),
        }
    }

    fn add_call<I: Value, A: Value>(&mut self, kind: u32) {
        let Some(schema) = self.schema::<I>() else { return };
        let Some(name) = schema.name() else {
            let text = "a command or query takes a struct with named fields, or a unit struct";
            return self.mistakes.push(format!("{text}, not {}", type_name::<I>()));
        };
        let (id, input, answer) = (TypeId::of::<(I, A)>(), schema.layout(), self.layout::<A>());
        self.last = Some((if kind == sys::COMMAND { "command" } else { "query" }, name));
        self.calls[kind as usize].push(Call { id, name, input, answer, since: self.revision });
    }
}

/// Commits that an observed member no longer retained when the committee needed them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gap {
    /// The role of the source.
    pub role: &'static str,
    /// The name of its stream or map.
    pub surface: &'static str,
    /// The member's stable id.
    pub member: UniqueId,
    /// The first missing item of a stream, or change of a map, counting from 1.
    pub first: u64,
    /// The last one.
    pub last: u64,
}

/// The author's code.
pub struct Code<C> {
    /// By `enum mkf_rule_kind`, then by position.
    pub rules: [Vec<Rule<C>>; 7],
    pub driver: Option<Driver>,
}

impl<C> Code<C> {
    /// `None` if the author left it out.
    pub fn rule(&self, kind: u32, index: u32) -> Option<&Rule<C>> {
        let index = if kind == sys::GAP { 0 } else { index }; // one rule for all sources
        self.rules.get(kind as usize)?.get(index as usize)
    }
}

/// The definition of an organism. `C` is the struct of its file's `[content]`, or `()`.
///
/// Maps, streams, commands and queries are numbered in the order of these calls, so once a
/// committee runs, add new ones only at the end, after [`revision`](Self::revision). Mistakes are
/// reported by [`main`](Self::main) and [`Test::new`](super::Test::new).
#[must_use]
pub struct Organism<C = ()> {
    pub(super) declared: Declarations,
    pub(super) code: Code<C>,
}

impl<C: Value> Organism<C> {
    /// `name` is the `type` under `[content]`; `about` is one sentence.
    pub fn new(name: &'static str, about: &'static str) -> Self {
        let mut declared = Declarations { name, about: about.into(), ..Declarations::default() };
        declared.content = declared.layout::<C>();
        Self { declared, code: Code { rules: Default::default(), driver: None } }
    }

    /// A JSON object with the values of the content's fields that a file may leave out.
    pub fn defaults(mut self, json: impl Into<String>) -> Self {
        self.declared.defaults = Some(json.into());
        self
    }

    /// Says that the content's last `count` fields are newer than the first release. Files that
    /// leave them at their [defaults](Self::defaults) keep their ids.
    pub fn added_fields(mut self, count: u32) -> Self {
        self.declared.added_fields = count;
        self
    }

    /// Declares a map, ordered or not.
    pub fn map<K: Value, V: Value>(mut self, map: impl AnyMap<K, V>) -> Self {
        let surface = self.declared.map("", map);
        self.declared.last = Some(("surface", surface.name));
        self.declared.surfaces.push(surface);
        self
    }

    /// Declares a stream.
    pub fn stream<T: Value>(mut self, stream: Stream<T>) -> Self {
        let surface = self.declared.stream::<T>("", stream.0);
        self.declared.last = Some(("surface", surface.name));
        self.declared.surfaces.push(surface);
        self
    }

    /// Closes a declared map or stream from the present revision on: clients then reach it only
    /// through queries. The hosts still read everything.
    pub fn closed(self, name: &str) -> Self {
        self.close(name, sys::CLOSED)
    }

    /// Like [`closed`](Self::closed), but the query `Own` and the map's name gives each client the
    /// entries whose key is, or begins with, its peer id.
    pub fn own_key(self, name: &str) -> Self {
        self.close(name, sys::CLOSED_OWN_KEY)
    }

    fn close(mut self, name: &str, closure: u32) -> Self {
        let revision = self.declared.revision;
        match self.declared.surfaces.iter_mut().find(|s| s.name == name && s.closure == 0) {
            Some(s) => (s.closure, s.closed_since) = (closure, revision),
            None => self
                .declared
                .mistakes
                .push(format!("{name} is not declared yet, or is closed already")),
        }
        self
    }

    /// Declares a command. It has the name of the struct `I`.
    pub fn command<I: Value, A: Value>(mut self, rule: Command<C, I, A>) -> Self {
        self.declared.add_call::<I, A>(sys::COMMAND);
        self.rule(sys::COMMAND, move |cx, bytes| rule(cx, input(bytes)?))
    }

    /// Declares a query. It has the name of the struct `I`.
    pub fn query<I: Value, A: Value>(mut self, rule: Query<C, I, A>) -> Self {
        self.declared.add_call::<I, A>(sys::QUERY);
        self.rule(sys::QUERY, move |cx, bytes| rule(cx, input(bytes)?))
    }

    /// Tells clients what the map, stream, command or query that was declared last is for.
    pub fn about(mut self, text: &str) -> Self {
        let declared = &mut self.declared;
        match declared.last.take() {
            Some((kind, name)) => declared.about += &format!("\x1e{kind}\t{name}\t{text}"),
            None => declared.mistakes.push("about must follow a map, stream or call".into()),
        }
        self
    }

    /// Observes a stream of the members that the file lists in `role`. The rule gets each certified
    /// item once, with its member's stable id. `T` must give exactly that stream's layout.
    pub fn observe<T: Value>(
        mut self,
        role: &'static str,
        stream: Stream<T>,
        rule: fn(&mut Context<C>, UniqueId, T) -> Done,
    ) -> Self {
        let source = self.declared.stream::<T>(role, stream.0);
        self.declared.sources.push(Surface { since: 0, ..source });
        self.rule(sys::SOURCE, move |cx, bytes| rule(cx, cx.rule().sender.into(), input(bytes)?))
    }

    /// The same for the entries that are inserted into a map.
    pub fn observe_map<K: Value, V: Value>(
        mut self,
        role: &'static str,
        map: impl AnyMap<K, V>,
        rule: fn(&mut Context<C>, UniqueId, K, V) -> Done,
    ) -> Self {
        let source = self.declared.map(role, map);
        prepare::<(K, V)>();
        self.declared.sources.push(Surface { since: 0, ..source });
        self.rule(sys::SOURCE, move |cx, bytes| {
            let (key, value) = input(bytes)?;
            rule(cx, cx.rule().sender.into(), key, value)
        })
    }

    /// Says which revision added the source that was declared last. Without it a source belongs to
    /// revision 0, even if it follows [`revision`](Self::revision).
    pub fn source_since(mut self, revision: u16) -> Self {
        match self.declared.sources.last_mut() {
            Some(source) => source.since = revision,
            None => self.declared.mistakes.push("source_since must follow observe".into()),
        }
        self
    }

    /// Says that from this organism's revision `since` on, the source that was declared last is
    /// read with the fields and variants that it added up to its own `source_revision`.
    pub fn adopts(mut self, source_revision: u16, since: u16) -> Self {
        match self.declared.sources.last_mut() {
            Some(source) => source.adopts.push((source_revision, since)),
            None => self.declared.mistakes.push("adopts must follow observe".into()),
        }
        self
    }

    /// The rule for a gap in any source. It runs just before that source's rule gets the next item.
    pub fn on_gap(mut self, rule: fn(&mut Context<C>, Gap) -> Done) -> Self {
        self.declared.gaps = true;
        self.only_rule(sys::GAP, "on_gap", move |cx, bytes| {
            let (first, last) = input(bytes)?;
            let (role, surface) = cx.source_names();
            rule(cx, Gap { role, surface, member: cx.rule().sender.into(), first, last })
        })
    }

    /// The rule that runs once in the organism's life, when the committee's time is first known.
    pub fn on_start(self, rule: fn(&mut Context<C>) -> Done) -> Self {
        self.only_rule(sys::START, "on_start", move |cx, _| rule(cx))
    }

    /// The rule for every [timer](Context::set_timer) that is due. It gets the timer's name.
    pub fn on_timer(self, rule: fn(&mut Context<C>, &str) -> Done) -> Self {
        self.only_rule(sys::TIMER, "on_timer", move |cx, name| {
            rule(cx, &String::from_utf8_lossy(name))
        })
    }

    /// The rule that runs whenever a new [revision](Context::revision) has come into force.
    pub fn on_upgrade(self, rule: fn(&mut Context<C>) -> Done) -> Self {
        self.only_rule(sys::UPGRADE, "on_upgrade", move |cx, _| rule(cx))
    }

    /// Declares a revision, counting from 1. The maps, streams, commands and queries that follow
    /// exist once it is in force. An older rule that changes must test [`Context::revision`].
    pub fn revision(mut self, revision: u16) -> Self {
        let last = std::mem::replace(&mut self.declared.revision, revision);
        if revision <= last {
            self.declared
                .mistakes
                .push(format!("revision {revision} cannot follow revision {last}"));
        }
        self
    }

    /// The code for outside I/O. Each member runs it on a thread of its own, with the content and
    /// that node's settings `S`, a struct or `()`. After an error or a panic it is started again.
    pub fn driver<S: Value>(mut self, driver: fn(&Io, C, S) -> DriverResult) -> Self {
        self.declared.settings = self.declared.layout::<S>();
        if std::mem::replace(&mut self.declared.has_driver, true) {
            self.declared.mistakes.push("driver is given twice".into());
        }
        // A module must link without the driver's I/O, so that `coalition build` can explain.
        if cfg!(not(target_family = "wasm")) {
            self.code.driver = Some(Box::new(move |io, content, settings| {
                driver(io, decode(content)?, decode(settings)?)
            }));
        }
        self
    }

    /// Runs the program `coalition` on this process's arguments, with this organism added to its
    /// types. Call it once, from `main`. It handles signals, and may exit the process.
    #[cfg(not(target_family = "wasm"))]
    pub fn main(self) -> ExitCode {
        let name = self.declared.name;
        Service::new(self).and_then(Service::run).unwrap_or_else(|why| {
            eprintln!("{name}: {why}");
            ExitCode::from(2)
        })
    }

    /// Makes this the organism of the WebAssembly module. Call it once, from `main`.
    #[cfg(target_family = "wasm")]
    pub fn main(self) -> ExitCode {
        super::guest::keep(self);
        ExitCode::SUCCESS
    }

    fn rule<A: Value>(
        mut self,
        kind: u32,
        rule: impl Fn(&mut Context<C>, &[u8]) -> Result<A, Refusal> + Send + Sync + 'static,
    ) -> Self {
        let rules = &mut self.code.rules[kind as usize];
        rules.push(Box::new(move |cx, bytes| Ok(must(encode(&rule(cx, bytes)?)))));
        self
    }

    fn only_rule(
        mut self,
        kind: u32,
        method: &str,
        rule: impl Fn(&mut Context<C>, &[u8]) -> Done + Send + Sync + 'static,
    ) -> Self {
        if !self.code.rules[kind as usize].is_empty() {
            self.declared.mistakes.push(format!("{method} is given twice"));
        }
        self.rule(kind, rule)
    }
}

/// A type may accept less than its layout, as `NonZeroU64` does. A refusal is replicated state, so
/// its text must not depend on the version of the compiler or of serde.
fn input<I: Value>(bytes: &[u8]) -> Result<I, Refusal> {
    decode(bytes).map_err(|_| "input: a value is not valid for its type".into())
}

#[cfg(not(target_family = "wasm"))]
impl<C: Value> Organism<C> {
    /// Names all the commands that the [driver](Self::driver) sends, if any. From the present
    /// revision on, every host may send these, even if the ACL does not list it.
    pub fn reports(mut self, commands: &[&'static str]) -> Self {
        let since = self.declared.revision;
        self.declared.reports.get_or_insert_default().extend(commands.iter().map(|&c| (c, since)));
        self
    }
}
