//! The Rust client of test/calls/refusal_bed.py.

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake};
use std::thread::{self, Thread};
use std::time::Duration;

use coalition::{File, Network, Raw, Result};

struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

async fn answer_lines() -> Result<()> {
    let file = File::open(std::env::args().nth(1).expect("a handshake"))?;
    let network = Network::builder().file(&file).timeout(Duration::from_secs(60)).open().await?;
    let shop = network.bind("shop").await?;
    for line in std::io::stdin().lines().map_while(|line| line.ok()) {
        let (kind, hex) = line.split_once(' ').expect("a kind and bytes");
        let byte = |i| u8::from_str_radix(&hex[i..i + 2], 16).expect("hex digits");
        let call = Raw((0..hex.len()).step_by(2).map(byte).collect());
        let answer: Result<Raw> =
            if kind == "query" { shop.query(&call).await } else { shop.execute(&call).await };
        let why = answer.expect_err("the rule refuses");
        let words = why.words().unwrap_or_default();
        println!("{:?}\t{}\t{}\t{words}\t{why}", why.kind(), why.cause(), why.applied());
    }
    Ok(())
}

fn main() -> Result<()> {
    let waker = Arc::new(Unpark(thread::current())).into();
    let mut future = pin!(answer_lines());
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(result) => return result,
            Poll::Pending => thread::park(),
        }
    }
}
