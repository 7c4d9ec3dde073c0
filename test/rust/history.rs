//! The client of test_history.py. It runs in the hosts' directory, after one transfer of 5.
//! Its argument is a journal's folder.

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};

use coalition::{ErrorKind, File, History, HistoryOptions, HistoryRecord, Key, Network, Result};

/// The variant's number, and then the fields of Transfer.
type Transfer = (u8, String, String, i64, String);

fn transfer(amount: i64) -> Transfer {
    (0, "ann".into(), "bob".into(), amount, "from Rust".into())
}

fn amounts(records: &[HistoryRecord]) -> Vec<i64> {
    records.iter().map(|r| r.command.as_ref().unwrap().decode::<Transfer>().unwrap().3).collect()
}

async fn all(mut history: History) -> Result<Vec<HistoryRecord>> {
    let mut records = Vec::new();
    while let Some(record) = history.next().await? {
        records.push(record);
    }
    Ok(records)
}

async fn run() -> Result<()> {
    let (file, options) = (File::open("site")?, HistoryOptions::new);
    let network = Network::builder().file(&file).key(Key::read("operator.key")?).open().await?;
    let books = network.bind("books").await?;

    let paid = books.execute_with_receipt::<_, i64>(&transfer(2)).await?;
    let proven = file.check_receipt::<_, i64>(&paid.proof, &transfer(2))?;
    assert_eq!((paid.value, proven.answer), (7, Ok(7)));
    assert!(file.check_receipt::<_, i64>(&paid.proof, &transfer(3)).is_err());
    let refusal = books.execute_with_receipt::<_, i64>(&transfer(13)).await.unwrap_err();
    let declined = file.check_receipt::<_, i64>(refusal.proof().unwrap(), &transfer(13))?;
    assert_eq!(declined.answer.unwrap_err().cause(), "rule");

    let records = all(books.history(options().complete())).await?;
    assert_eq!(amounts(&records), [5, 2, 13]);
    let command = records[1].command.as_ref().unwrap();
    assert!(command.certified && command.answer::<i64>()? == 7);
    assert_eq!((command.sender, command.number), (proven.sender, proven.number));
    assert_eq!(records[2].command.as_ref().unwrap().refusal().unwrap().cause(), "rule");
    let of_bob = all(books.history(options().key("balances", &String::from("bob")))).await?;
    let values: Result<Vec<_>> = of_bob.iter().map(|r| r.changes[0].value::<i64>()).collect();
    assert_eq!(values?, [Some(5), Some(7)]);
    let unknown = all(books.history(options().surface("none"))).await.unwrap_err();
    assert_eq!(unknown.kind(), ErrorKind::NotFound);

    // A dropped future loses nothing.
    let mut followed = books.history(options().after(&records[2].cursor).follow());
    let _ = pin!(followed.next()).poll(&mut Context::from_waker(Waker::noop()));
    books.execute::<_, i64>(&transfer(4)).await?;
    assert_eq!(amounts(&[followed.next().await?.unwrap()]), [4]);

    let copy =
        file.read_journal("books", std::env::args().nth(1).unwrap(), options().surface("memos"))?;
    let first = copy.take(1).collect::<Result<Vec<_>>>()?;
    assert_eq!(first[0].changes[0].value::<String>()?.as_deref(), Some("first"));
    Ok(())
}

struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

fn main() -> Result<()> {
    let (mut future, waker) = (pin!(run()), Waker::from(Arc::new(Unpark(thread::current()))));
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(result) => return result,
            Poll::Pending => thread::park(),
        }
    }
}
