//! The vectors of test/vectors/data, and BLAKE3 against its reference crate.

use coalition::political_theory::*;
use coalition::signer::{self, OpaqueMessage, SignatureScheme};
use coalition::*;
use serde_json::Value;

use crate::support::in_repository;

fn vectors() -> Value {
    let text = std::fs::read(in_repository("test/vectors/data/identity.json")).unwrap();
    serde_json::from_slice(&text).unwrap()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}

fn cases(name: &str) -> Vec<Value> {
    let cases = list(&vectors()[name]).to_vec();
    assert!(!cases.is_empty());
    cases
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn id(value: &Value) -> UniqueId {
    text(value).parse().unwrap()
}

fn pin(value: &Value) -> Option<UniqueId> {
    value.as_str().map(UniqueId::from_hex)
}

fn bytes(value: &Value) -> &'static [u8] {
    let digits = text(value);
    let byte = |i| u8::from_str_radix(&digits[i..i + 2], 16).unwrap();
    (0..digits.len()).step_by(2).map(byte).collect::<Vec<_>>().leak()
}

fn clause(value: &Value) -> AclClause<'static> {
    let (name, v) = value.as_object().unwrap().iter().next().unwrap();
    match name.as_str() {
        "RecogniseIssuer" => AclClause::RecogniseIssuer(id(v)),
        "MarketSettlement" => tickets::MarketSettlement::from(id(v)),
        "ReputationFloor" => tickets::ReputationFloor::from(
            id(&v["organism"]),
            v["floor_bps"].as_f64().unwrap() / 1e4,
        ),
        "RequireTdx" => AclClause::RequireTdx(Measurements {
            rtmr: [v["rtmr0"].as_str().map(Mrtd::from_hex), None, None, None],
            ..Measurements::new(Mrtd::from_hex(text(&v["mr_td"])))
        }),
        other => panic!("{other}"),
    }
}

/// By its name among the vectors, or by its encoding.
fn acl(value: &Value) -> AclComposition<'static> {
    if value == "010b" {
        return AclComposition(&[AclClause::RecogniseOwnIssuer]);
    }
    let found = cases("acl").into_iter().find(|c| c["name"] == *value || c["encoded"] == *value);
    AclComposition(list(&found.unwrap()["clauses"]).iter().map(clause).collect::<Vec<_>>().leak())
}

#[test]
fn the_hasher_is_blake3_at_every_border_of_blocks_chunks_and_subtrees() {
    let input: Vec<u8> = (0..33 * 1024 + 1).map(|i| (i % 251) as u8).collect();
    let (mut ours, mut theirs) = (Hasher::new(), blake3::Hasher::new());
    for (len, byte) in input.chunks(1).enumerate() {
        if len < 200 || (len + 1) % 64 < 3 {
            assert_eq!(ours.finalize().bytes(), theirs.finalize().as_bytes(), "{len} bytes");
        }
        ours.update(byte);
        theirs.update(byte);
    }
}

#[test]
fn ids_and_derivations() {
    for c in cases("id") {
        assert_eq!(UniqueId::from_text(text(&c["string"])), id(&c["id"]));
    }
    for c in cases("derive") {
        let derived = list(&c["path"]).iter().fold(id(&c["id"]), |id, step| id.derive(text(step)));
        assert_eq!(derived, id(&c["out"]));
    }
    for c in cases("hash_many") {
        let parts: Vec<_> = list(&c["parts"]).iter().map(bytes).collect();
        assert_eq!(UniqueId::hash_many(&parts), id(&c["out"]));
    }
    for c in cases("stable_id") {
        let stable_id = UniqueId::of_instance(text(&c["name"]));
        assert_eq!(stable_id, id(&c["stable_id"]));
        assert_eq!(stable_id.member_id().bytes(), bytes(&c["member_id"]));
    }
    for bad in ["", "00", &"g".repeat(64), &"é".repeat(32), &"0".repeat(65)] {
        assert!(bad.parse::<UniqueId>().is_err());
    }
}

#[test]
fn acls() {
    for c in cases("acl") {
        assert_eq!(acl(&c["name"]).fingerprint(), id(&c["acl_fp"]));
        assert_eq!(postcard::to_allocvec(&acl(&c["name"])).unwrap(), bytes(&c["encoded"]));
    }
}

#[test]
fn organisms() {
    for c in cases("organism") {
        let lattice = |v: &Value| LatticeConfig {
            instance_name: "",
            stable_id: id(v.get(0).unwrap_or(v)),
            content_hash: pin(&v[1]),
        };
        let organisms = list(&c["organisms"]).iter().map(|v| OrganismRef {
            role: text(&v[0]),
            stable_id: id(&v[1]),
            content_hash: pin(&v[2]),
        });
        let config = OrganismConfig {
            name: text(&c["name"]),
            lattices: &list(&c["lattices"]).iter().map(lattice).collect::<Vec<_>>(),
            organisms: &organisms.collect::<Vec<_>>(),
            content: ContentParams::new(bytes(&c["content"])),
            acl: acl(&c["acl"]),
        };
        assert_eq!(config.stable_id(), id(&c["stable_id"]));
        assert_eq!(config.organism_id(), id(&c["organism_id"]));
        assert_eq!(config.content_hash(), id(&c["content_hash"]));
    }
}

#[test]
fn coalitions_and_their_modules() {
    for c in cases("coalition") {
        let root = id(&c["coalition_id"]);
        macro_rules! slot {
            ($kind:literal, $config:ident) => {
                c["modules"].get($kind).map(|m| {
                    let content = ContentParams::new(bytes(&m["content"]));
                    let module = $config::new(ModuleConfig::new(
                        text(&m["instance"]),
                        content,
                        acl(&m["acl"]),
                    ));
                    assert_eq!(module.reference().stable_id, id(&m["module_fp"]));
                    assert_eq!($config::module_root(root), id(&m["module_root"]));
                    assert_eq!(module.module_id(root), id(&m["module_id"]));
                    module.reference()
                })
            };
        }
        let organisms = list(&c["organisms"]).iter().map(|v| OrganismRef {
            role: text(&v["role"]),
            stable_id: id(&v["stable_id"]),
            content_hash: pin(&v["content_hash"]),
        });
        let issuer = c["ticket_issuer"].as_object();
        let config = CoalitionConfig {
            lattices: &list(&c["lattices"]).iter().map(id).collect::<Vec<_>>(),
            organisms: &organisms.collect::<Vec<_>>(),
            atlas: slot!("atlas", AtlasConfig),
            almanac: slot!("almanac", AlmanacConfig),
            chronicle: slot!("chronicle", ChronicleConfig),
            compute: slot!("compute", ComputeConfig),
            randomness: slot!("randomness", RandomnessConfig),
            ticket_issuer: issuer
                .map(|i| TicketIssuerConfig::new(text(&i["name"]), acl(&i["acl"]))),
            ..CoalitionConfig::new(text(&c["instance_name"]))
        };
        assert_eq!(config.stable_id(), root);
        assert_eq!(config.ticket_issuer_root(), issuer.map(|_| id(&c["tickets_root"])));
    }
}

#[test]
fn surfaces_and_signers() {
    let c = &vectors()["surface"];
    let stream = streams::StreamId::derive(
        id(&c["stable_id"]),
        text(&c["name"]),
        &oracle::PRICE_TICK_SCHEMA_V1,
    );
    assert_eq!(stream.0, id(&c["surface_id"]));

    let c = &cases("signer")[0];
    let config = signer::Config::<OpaqueMessage>::new(
        text(&c["name"]),
        SignatureScheme::BlsAggregateG1,
        5,
        7,
        AttestationLevel::TdxRemote,
        id(&c["committee_pk_digest"]),
    );
    assert_eq!(config.id(), id(&c["signer_id"]));
}

#[test]
fn stances_and_markers_are_encoded_as_the_specification_says() {
    let stance_id = |encoded: &[u8]| UniqueId::hash_many(&[b"stance|\x01|", encoded]);
    assert_eq!(PoliticalStance::DEFAULT.fingerprint(), stance_id(&[0, 1, 1, 0, 0, 0, 0]));
    let to = UniqueId::from_bytes([9; 32]);
    let stance = PoliticalStance {
        consent: ConsentModel::Delegated,
        decision_rule: DecisionRule::Supermajority { threshold_bps: 6667 },
        legitimacy: Legitimacy::composed(Legitimacy::TRADITION_BIT | Legitimacy::CONSENT_BIT),
        franchise: FranchiseScope::Attested { measurements: to },
        composition: CompositionForm::Nested,
        sovereignty: SovereigntyClaim::Absolute,
    };
    let delegation =
        Delegation { to, scope: "x", revocability: Revocability::OnNotice { ticks: 5 } };
    let encoded =
        [&[2, 2, 0x8b, 0x34, 17, 2][..], &[9; 32], &[2, 3, 1], &[9; 32], &[1, b'x', 1, 5]];
    assert_eq!(stance.fingerprint_with(&[delegation]), stance_id(&encoded.concat()));
    assert!(!stance.is_substrate_consistent());

    let successor = ComponentRef::organism(OrganismRef::by_stable_id("x", to));
    let marker = RetirementMarker::rotation(RetirementInstant::AtTimestamp(3), successor);
    let encoded = [&[1, 3, 0, 1, 1, 1, b'x'][..], &[9; 32], &[0; 4]];
    assert_eq!(postcard::to_allocvec(&marker).unwrap(), encoded.concat());
}
