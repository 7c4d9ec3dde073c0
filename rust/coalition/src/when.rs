//! Waiting for a burst of items.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::streams::Subscription;
use crate::{Datum, Result};

/// The condition that so many matching items arrive within a window of time. [`when!`](crate::when)
/// makes one. It takes its items from the subscription.
pub struct When<'a, T, F> {
    subscription: &'a Subscription<T>,
    window: Duration,
    filter: F,
    count: usize,
    recent: VecDeque<Instant>,
}

impl<'a, T: Datum, F: FnMut(&T) -> bool> When<'a, T, F> {
    /// What the macro calls.
    pub fn new(
        subscription: &'a Subscription<T>,
        window: Duration,
        filter: F,
        count: usize,
    ) -> Self {
        Self { subscription, window, filter, count, recent: VecDeque::new() }
    }

    /// Gives the next matching item with which the condition holds. It is safe to cancel.
    pub async fn wait(&mut self) -> Result<T> {
        loop {
            let item = self.subscription.recv().await?;
            if !(self.filter)(&item.value) {
                continue;
            }
            self.recent.push_back(item.received);
            while self.recent.front().is_some_and(|&at| item.received - at > self.window) {
                self.recent.pop_front();
            }
            if self.recent.len() >= self.count {
                self.recent.drain(..self.recent.len() - self.count);
                return Ok(item.value);
            }
        }
    }
}

/// Makes a [`When`]. Times are those of arrival in this process, so a backlog counts as one burst.
///
/// ```no_run
/// # async fn example(prices: coalition::streams::Subscription<u64>) -> coalition::Result<()> {
/// use std::time::Duration;
///
/// let mut spike =
///     coalition::when!(prices.window(Duration::from_secs(30)).filter(|&p| p > 100).count() >= 5);
/// println!("the fifth high price in 30 s is {}", spike.wait().await?);
/// # Ok(()) }
/// ```
#[macro_export]
macro_rules! when {
    ($from:ident.window($window:expr).filter($filter:expr).count() >= $count:expr) => {
        $crate::When::new(&$from, $window, $filter, $count)
    };
    ($from:ident.window($window:expr).count() >= $count:expr) => {
        $crate::When::new(&$from, $window, |_| true, $count)
    };
}
