//! The crate's records against the layouts that the library declares, also those whose items need
//! a chain to exist.

use coalition::*;

use crate::support::{Folder, in_repository};

/// Encodes a value of the type at the start of `layout`, and gives the rest of the text. Options
/// are present and numbers are wide, so that a missing or narrow field shows.
fn sample<'a>(layout: &'a str, variant: usize, out: &mut Vec<u8>) -> &'a str {
    if let Some(item) = layout.strip_prefix(['?', '*']) {
        out.push(1);
        return sample(item, variant, out);
    }
    if let Some((n, rest)) = layout.strip_prefix('[').and_then(|rest| rest.split_once("]u8")) {
        out.extend(vec![0xff; n.parse().unwrap()]);
        return rest;
    }
    let (word, mut rest) =
        layout.split_at(layout.find(|c: char| !c.is_alphanumeric()).unwrap_or(layout.len()));
    if rest.starts_with('{') {
        while !rest.starts_with('}') {
            rest = sample(rest.split_once(':').unwrap().1, variant, out);
        }
        return &rest[1..];
    }
    if rest.starts_with('(') {
        let mut variants = Vec::new();
        while !rest.starts_with(')') {
            let mut encoded = vec![variants.len() as u8];
            rest = rest.split_once('=').unwrap().1.trim_start_matches(|c: char| c.is_ascii_digit());
            if rest.starts_with('{') {
                rest = sample(rest, variant, &mut encoded);
            }
            variants.push(encoded);
        }
        out.extend(&variants[variant % variants.len()]);
        return &rest[1..];
    }
    out.extend(match word {
        "u8" | "bool" => vec![1],
        "id" | "peer" => vec![0xff; 32],
        "str" | "bytes" => b"\x03abc".to_vec(),
        "u16" => postcard::to_allocvec(&u16::MAX).unwrap(),
        "u32" => postcard::to_allocvec(&u32::MAX).unwrap(),
        "u64" => postcard::to_allocvec(&u64::MAX).unwrap(),
        "u128" | "i128" => postcard::to_allocvec(&u128::MAX).unwrap(),
        other => panic!("{other}"),
    });
    rest
}

/// A key and a value for each variant of the surface's enums.
fn samples<T: Datum>(file: &File, service: &str, surface: &str) -> Vec<(Vec<u8>, Vec<u8>)> {
    let component = file.components().iter().find(|c| c.service == service).unwrap();
    let layout = &component.surfaces.iter().find(|s| s.name == surface).unwrap().layout;
    let (key_type, value_type) = layout.split_once('>').unwrap_or(("u8", layout));
    assert_eq!(T::check_layout(value_type), Ok(()));
    let entry = |variant| {
        let (mut key, mut value) = (Vec::new(), Vec::new());
        assert_eq!(
            (sample(key_type, variant, &mut key), sample(value_type, variant, &mut value)),
            ("", "")
        );
        (key, value)
    };
    (0..5).map(entry).collect()
}

fn round_trip<T: Datum>(file: &File, service: &str, surface: &str) {
    for (_, value) in samples::<T>(file, service, surface) {
        assert_eq!(T::from_bytes(&value).and_then(|record| record.to_bytes()), Ok(value));
    }
}

#[test]
fn records_have_their_surfaces_layouts() {
    let superchain = File::open(in_repository("examples/superchain.toml")).unwrap();
    round_trip::<atlas::MemberCard>(&superchain, "atlas", "cards");
    round_trip::<almanac::AlmanacTick>(&superchain, "almanac", "ticks");
    round_trip::<randomness::BeaconTick>(&superchain, "randomness", "beacon");
    round_trip::<compute::ComputeGrant>(&superchain, "compute", "grants");
    round_trip::<compute::ComputeLog>(&superchain, "compute", "logs");
    round_trip::<compute::ProviderCard>(&superchain, "compute", "providers");
    round_trip::<oracle::PriceTick>(&superchain, "price-feed", "EUR/USD");
    let (key, value) = &samples::<Raw>(&superchain, "ledger", "shared")[0];
    let refund = &ledger::Refund::from_entry(key, value).unwrap()[0];
    assert_eq!((refund.slot, refund.share), (u64::MAX, u128::MAX));

    let signer = File::open(in_repository("organisms/signer/example.toml")).unwrap();
    round_trip::<signer::Provider>(&signer, "signer", "providers");
    let outcomes = samples::<signer::SignatureOutcome<()>>(&signer, "signer", "outcomes");
    let outcomes = outcomes.into_iter().take(3).map(|(_, value)| {
        let outcome = signer::SignatureOutcome::<()>::from_bytes(&value).unwrap();
        [AttestationLevel::TdxLocal, AttestationLevel::TdxRemote].map(|l| outcome.admissible(l))
    });
    assert_eq!(outcomes.collect::<Vec<_>>(), [[true, false], [false; 2], [false; 2]]);

    let folder = Folder::new("layouts");
    let _no_chain = crate::examples::new_lattice(&folder);
    let lattice = File::open(folder.0.join("lattice/lattice.toml")).unwrap();
    round_trip::<offer::AuctionOutcome>(&lattice, "offer", "outcomes");
    round_trip::<tally::Attribution>(&lattice, "tally", "refunds");
}

#[test]
fn a_type_is_compared_with_a_layout() {
    fn verdict<T: Datum>() -> String {
        let layout = "Parcel{net_grams:u32,to:?Place{city:str,zip:[2]u8},seals:*id}";
        T::check_layout(layout).map_or_else(|why| why.to_string(), |()| "fits".into())
    }
    type Place = Option<(String, [u8; 2])>;
    for (said, expected) in [
        (verdict::<(u32, Place, Vec<UniqueId>)>(), "fits"),
        (verdict::<(u64, Option<(Vec<u8>, u8, u8)>, Vec<[u8; 32]>)>(), "fits"),
        (verdict::<Raw>(), "fits"),
        (verdict::<(i32, Place, Vec<UniqueId>)>(), "an i32 for `net_grams`"),
        (verdict::<(u32, String)>(), "a string for `to`"),
        (verdict::<(u32, Option<(String, u16)>)>(), "a u16 for `zip`"),
        (verdict::<(u32, Place)>(), "before `seals`"),
        (verdict::<(u32, Place, Vec<UniqueId>, bool)>(), "a bool after the layout's end"),
    ] {
        assert!(said.ends_with(expected), "{said}");
    }
}

#[test]
fn decimals_print_exactly() {
    for (mantissa, scale, text) in [(108420, 5, "1.08420"), (-5, 3, "-0.005"), (7, 0, "7")] {
        assert_eq!(oracle::Decimal { mantissa, scale }.to_string(), text);
    }
}

#[test]
fn a_card_shows_what_its_quote_claims() {
    let path = in_repository("test/fuzz/corpus/quote/e77175aa98cb8ab2b4cefceab5bd557567107a5a");
    let quote = std::fs::read(path).unwrap();
    let claimed = compute::CardQuote(Some(quote.clone())).measurements().unwrap();
    assert_eq!(claimed.mr_td.bytes(), &quote[184..232]); // its place in a quote of version 4
    assert_eq!(compute::CardQuote(Some(quote[..200].into())).measurements(), None);
}
