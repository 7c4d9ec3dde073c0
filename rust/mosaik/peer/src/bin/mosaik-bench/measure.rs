//! Clocks and percentiles, as bench/measure.c has them.

use std::time::Duration;

/// When to measure, and whose CPU time.
pub struct Window {
    pub warm: Duration,
    pub length: Duration,
    pub pids: Vec<i32>,
}

fn read(clock: libc::clockid_t) -> Duration {
    let mut t = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the pointer is to a live timespec.
    unsafe { libc::clock_gettime(clock, &mut t) };
    Duration::new(t.tv_sec as u64, t.tv_nsec as u32)
}

/// The monotonic clock, which all processes of a machine share.
pub fn now() -> Duration {
    read(libc::CLOCK_MONOTONIC)
}

impl Window {
    /// The CPU time that its processes have used, in microseconds.
    pub fn cpu_us(&self) -> f64 {
        let of = |pid: &i32| {
            let mut clock = 0;
            // SAFETY: the pointer is to a live clockid_t.
            (unsafe { libc::clock_getcpuclockid(*pid, &mut clock) } == 0).then(|| read(clock))
        };
        self.pids.iter().filter_map(of).sum::<Duration>().as_secs_f64() * 1e6
    }
}

/// `p50_us=… p99_us=…`
pub fn percentiles(mut latencies: Vec<Duration>) -> String {
    latencies.sort_unstable();
    let at = |percent: usize| {
        latencies.get(latencies.len() * percent / 100).map_or(0.0, |d| d.as_secs_f64() * 1e6)
    };
    format!("p50_us={:.2} p99_us={:.2}", at(50), at(99))
}
