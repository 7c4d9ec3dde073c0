//! An organism that uses all of `coalition::organism` but a driver. Whatever a rule sees reaches a
//! map, a stream or an answer, so a WebAssembly module can be compared with the native program.

use std::collections::BTreeMap;
use std::hint::black_box;
use std::num::NonZeroU8;
use std::sync::atomic::{AtomicU64, Ordering};

use coalition::organism::{Context, Map, OrderedMap, Organism, Refusal, Stream};
use coalition::{PeerId, Range, UniqueId, crypto};
use serde::{Deserialize, Serialize};

const NOTES: Map<String, Note> = Map::new("notes");
const RANKS: OrderedMap<Rank, i64> = OrderedMap::new("ranks");
const LOG: Stream<String> = Stream::new("log");
const LATER: Stream<Note> = Stream::new("later");

#[derive(Serialize, Deserialize)]
struct Content {
    title: String,
    limit: u64,
    bonus: u64,
}

type State = Context<Content>;

#[derive(Debug, Serialize, Deserialize)]
struct Note {
    text: String,
    tags: BTreeMap<u8, bool>,
    #[serde(rename = "memo@1")]
    memo: Option<String>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Rank {
    group: u8,
    name: String,
}

fn log(cx: &mut State, line: String) -> Result<(), Refusal> {
    let hashes = [crypto::blake3, crypto::sha256, crypto::keccak256].map(|f| f(line.as_bytes())[0]);
    let (time, revision, n) = (cx.time_ms(), cx.revision(), cx.appended(LOG));
    cx.append(LOG, &format!("{line:.900} {hashes:?} {time} {revision} {n}"));
    Ok(())
}

#[derive(Serialize, Deserialize)]
struct Put {
    name: String,
    note: Note,
    score: i64,
}

fn put(cx: &mut State, Put { name, note, score }: Put) -> Result<Option<Note>, Refusal> {
    let Content { title, limit, bonus } = cx.content();
    if cx.len(NOTES) >= limit + bonus {
        return Err(format!("limit: {title} is full; %s é\0{name:.20}").into());
    }
    let old = cx.get(NOTES, &name);
    cx.insert(NOTES, &name, &note);
    cx.insert(RANKS, &Rank { group: (score & 3) as u8, name: name.clone() }, &score);
    cx.set_timer(&format!("{name:.8}."), cx.time_ms() + 5000);
    let who = (cx.sender(), cx.caller(), cx.is_from_member(), cx.is_from_operator());
    log(cx, format!("{who:?} {:?}", crypto::digest(&note)))?;
    Ok(old)
}

#[derive(Serialize, Deserialize)]
struct Keep {
    first: u8,
}

fn keep(cx: &mut State, Keep { first }: Keep) -> Result<Vec<String>, Refusal> {
    let names = Vec::from_iter(cx.iter(NOTES).take(first.into()).map(|(name, _)| name).take(2));
    for name in &names {
        cx.cancel_timer(&format!("{name:.8}."));
    }
    Ok(names)
}

fn expire(cx: &mut State, timer: &str) -> Result<(), Refusal> {
    cx.remove(NOTES, timer.trim_end_matches('.'));
    log(cx, format!("timer {timer}"))
}

#[derive(Serialize, Deserialize)]
struct Top {
    group: u8,
    count: NonZeroU8,
}

#[derive(Serialize, Deserialize)]
struct Ranking {
    caller: PeerId,
    lines: Vec<String>,
}

fn top(cx: &State, Top { group, count }: Top) -> Result<Ranking, Refusal> {
    let range = Range::all().prefix(&(group & 3,)).reverse().limit(count.get().into());
    let entries = cx.range(RANKS, &range).chain(cx.iter(RANKS).take(3)).take(20);
    Ok(Ranking {
        caller: cx.caller(),
        lines: entries.map(|e| format!("{:.200}", format!("{e:?}"))).collect(),
    })
}

/// Only the names below have an effect, so generated inputs do not fail.
#[derive(Serialize, Deserialize)]
struct Misbehave {
    how: String,
}

fn recurse(depth: u64) -> u64 {
    let frame = black_box([depth; 512]);
    if black_box(true) { recurse(depth + 1) + black_box(&frame)[1] } else { 0 }
}

fn misbehave(cx: &mut State, Misbehave { how }: Misbehave) -> Result<u64, Refusal> {
    static CALLS: AtomicU64 = AtomicU64::new(0);
    log(cx, "misbehave".into())?;
    Ok(match &*how {
        "add too much" => black_box(u64::MAX) + cx.appended(LOG),
        "panic in two lines" => panic!("first\nsecond {}", cx.content().title),
        "recurse for ever" => recurse(0),
        "allocate too much" => black_box(vec![1u8; 1 << 30]).len() as u64,
        "print" => {
            println!("printed {:.2}", black_box(2f64).ln());
            0
        }
        "print and panic" => {
            eprint!("before");
            panic!("after")
        }
        "count in a static" => CALLS.fetch_add(1, Ordering::Relaxed),
        _ => 0,
    })
}

#[derive(Serialize, Deserialize)]
struct Copy {
    name: String,
}

fn copy(cx: &mut State, Copy { name }: Copy) -> Result<(), Refusal> {
    let note = cx.get(NOTES, &name).or_else(|| cx.iter(NOTES).next().map(|(_, note)| note));
    cx.append(LATER, &note.ok_or("name: there is no note")?);
    Ok(())
}

fn ranked(cx: &mut State, member: UniqueId, rank: Rank, score: i64) -> Result<(), Refusal> {
    log(cx, format!("{member} {rank:?} {score}"))
}

fn main() -> std::process::ExitCode {
    Organism::new("everything", "Uses every feature.")
        .defaults(r#"{"limit": 6, "bonus": 1}"#)
        .added_fields(1)
        .map(NOTES)
        .about("Notes by name.")
        .map(RANKS)
        .stream(LOG)
        .command(put)
        .about("Stores a note.")
        .command(keep)
        .command(misbehave)
        .query(top)
        .observe("writer", LATER, |cx, member, note| log(cx, format!("{member} {note:?}")))
        .adopts(1, 1)
        .observe_map("ranker", RANKS, ranked)
        .source_since(1)
        .on_gap(|cx, gap| log(cx, format!("{gap:?}")))
        .on_start(|cx| log(cx, "start".into()))
        .on_timer(expire)
        .revision(1)
        .stream(LATER)
        .command(copy)
        .on_upgrade(|cx| log(cx, "upgrade".into()))
        .main()
}
