//! Hands a definition to the C library, and takes its callbacks.

use std::ffi::{CString, c_int};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{env, mem, ptr};

use super::definition::{Code, Declarations};
use super::sys::{self, lossy};
use super::{Context, Io, Organism, Value, panics};
use crate::sys::{Arg, Bytes, Err as Fault, FAULT_MAX, make, or_null, text};
use crate::{Error, ErrorKind, Result};

/// What the callbacks get. It never changes, so the node's thread and the drivers share it.
struct Shared<C> {
    declared: Arc<Declarations>,
    code: Code<C>,
}

/// An organism that the library knows.
pub struct Service<C> {
    pub raw: *mut sys::Organism,
    shared: Arc<Shared<C>>,
}

unsafe extern "C" fn on_rule<C: Value>(arg: Arg, raw: *mut sys::Rule) -> c_int {
    // SAFETY: the service keeps `Shared`. The library lends raw and its input until we return, and
    // the rule only borrows the context.
    unsafe {
        let (shared, call) = (&*arg.cast::<Shared<C>>(), *raw);
        let outcome = panics::catch(|| {
            let rule = shared.code.rule(call.kind, call.index)?;
            Some(rule(&mut Context::new(raw, shared.declared.clone()), call.input.as_slice()))
        });
        match outcome {
            Ok(Some(Ok(answer))) if !answer.is_empty() => {
                sys::mkf_rule_answer(raw, answer.as_ptr(), answer.len())
            }
            Ok(Some(Ok(_)) | None) => {}
            Ok(Some(Err(refusal))) => sys::mkf_rule_refuse(raw, lossy(&refusal.0).as_ptr()),
            Err(panic) => sys::mkf_rule_fail(raw, lossy(&panic).as_ptr()),
        }
    }
    sys::DONE
}

unsafe extern "C" fn on_driver<C>(
    arg: Arg,
    io: *mut sys::Io,
    content: *const u8,
    n_content: usize,
    settings: *const u8,
    n_settings: usize,
    err: Fault,
) -> c_int {
    // SAFETY: the service keeps `Shared`. The library lends the rest until we return, and the
    // driver only borrows it.
    let outcome = panics::catch(|| unsafe {
        let shared = &*arg.cast::<Shared<C>>();
        let content = Bytes { p: content, n: n_content }.as_slice();
        let settings = Bytes { p: settings, n: n_settings }.as_slice();
        let driver = shared.code.driver.as_ref().expect("it was registered");
        driver(&Io::new(io, shared.declared.clone()), content, settings).map_err(|e| e.to_string())
    });
    let (Ok(Err(why)) | Err(why)) = outcome else { return sys::DONE };
    let why = lossy((0..FAULT_MAX).rev().find_map(|end| why.get(..end)).unwrap_or_default());
    // SAFETY: err has room for FAULT_MAX bytes.
    unsafe { err.copy_from(why.as_ptr(), why.count_bytes() + 1) };
    0
}

/// # Safety
///
/// `o` is an organism whose definition has not ended.
unsafe fn declare(o: *mut sys::Organism, d: &Declarations) {
    let optional = |text: &Option<String>| text.as_deref().map(lossy);
    // SAFETY: the caller's promise. Each text lives to the end of its call, which copies it.
    unsafe {
        if let Some(layout) = optional(&d.content) {
            let defaults = optional(&d.defaults);
            sys::mkf_organism_content(o, layout.as_ptr(), or_null(&defaults), d.added_fields);
        }
        if let Some(layout) = optional(&d.settings) {
            sys::mkf_organism_settings(o, layout.as_ptr(), ptr::null());
        }
        for s in &d.surfaces {
            let [name, layout] = [s.name, &s.layout].map(lossy);
            sys::mkf_organism_surface(o, name.as_ptr(), layout.as_ptr(), s.since);
            if s.ordered {
                sys::mkf_organism_ordered(o, false);
            }
            if s.closure != 0 {
                sys::mkf_organism_closed(o, s.closure, s.closed_since);
            }
        }
        for s in &d.sources {
            let [role, name, layout] = [s.role, s.name, &s.layout].map(lossy);
            let (role, name, layout) = (role.as_ptr(), name.as_ptr(), layout.as_ptr());
            sys::mkf_organism_source_since(o, role, name, layout, s.since);
            if s.ordered {
                sys::mkf_organism_ordered(o, true);
            }
            for &(source_revision, since) in &s.adopts {
                sys::mkf_organism_adopt(o, source_revision, since);
            }
        }
        #[cfg(not(target_family = "wasm"))]
        if let Some(reports) = &d.reports {
            sys::mkf_organism_report(o, ptr::null(), 0);
            for &(command, since) in reports {
                sys::mkf_organism_report(o, lossy(command).as_ptr(), since);
            }
        }
        if d.gaps {
            sys::mkf_organism_gaps(o);
        }
        for (calls, add) in d.calls.iter().zip([sys::mkf_organism_command, sys::mkf_organism_query])
        {
            for c in calls {
                let (name, input, answer) =
                    (lossy(c.name), optional(&c.input), optional(&c.answer));
                add(o, name.as_ptr(), or_null(&input), or_null(&answer), c.since);
            }
        }
    }
}

impl<C: Value> Service<C> {
    pub fn new(Organism { declared, code }: Organism<C>) -> Result<Self> {
        if let Some(mistake) = declared.mistakes.first() {
            return Err(Error::new(ErrorKind::Invalid, mistake));
        }
        let shared = Arc::new(Shared { declared: declared.into(), code });
        let (d, arg) = (&shared.declared, Arc::as_ptr(&shared).cast_mut().cast());
        let [name, about] = [d.name, &d.about].map(lossy);
        let driver: sys::OnDriver = shared.code.driver.is_some().then_some(on_driver::<C>);
        // SAFETY: the texts are copied, and `shared` outlives the organism.
        unsafe {
            let (name, about) = (name.as_ptr(), about.as_ptr());
            let raw = sys::mkf_organism_new(name, about, d.revision, on_rule::<C>, driver, arg);
            declare(raw, d);
            Ok(Self { raw, shared })
        }
    }

    pub fn declared(&self) -> &Arc<Declarations> {
        &self.shared.declared
    }

    pub fn run(self) -> Result<ExitCode> {
        static STARTED: AtomicBool = AtomicBool::new(false);
        assert!(!STARTED.swap(true, Ordering::SeqCst), "Organism::main was called twice");
        panics::check_profile().map_err(|why| Error::new(ErrorKind::Invalid, why))?;
        // SAFETY: the organism is open.
        let service = make(|ret, err| unsafe { sys::mkf_organism_service(self.raw, ret, err) })?;
        let words =
            env::args_os().map(|word| text(word.into_encoded_bytes()).map(CString::into_raw));
        let argv = words.chain([Ok(ptr::null_mut())]).collect::<Result<Vec<_>>>()?.leak();
        let (argc, services) = (argv.len() as c_int - 1, vec![service, ptr::null()].leak());
        mem::forget(self);
        set_code();
        // SAFETY: this is the only call. Both lists end with NULL, and nothing is ever freed.
        let status =
            unsafe { sys::mkf_main(argc, argv.as_mut_ptr(), services.as_ptr(), ptr::null()) };
        Ok(ExitCode::from(status as u8))
    }
}

/// The rules are in this executable, so the library's build id does not identify them.
fn set_code() {
    if !env::args_os().any(|word| word == "--unsupervised" || word == "node") {
        return;
    }
    if let Ok(program) = env::current_exe().and_then(std::fs::read) {
        // SAFETY: the text is terminated, and both arguments are copied.
        unsafe { sys::mkf_set_code(c"Rust".as_ptr(), program.as_ptr(), program.len()) };
    }
}

impl<C> Drop for Service<C> {
    fn drop(&mut self) {
        // SAFETY: a test closes its replica first, and run() never drops a service that is in use.
        unsafe { sys::mkf_organism_free(self.raw) };
    }
}
