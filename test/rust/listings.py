"""The Rust listings of the design book, by line, and what each needs to compile (test_listings.py).

The book is not in this repository, and none of its listings is here. A prelude gives only what a
listing leaves to its reader: the values of placeholders, and the reader's own types and functions.
"""
from typing import NamedTuple


class Edit(NamedTuple):
    """A regular expression, what takes its place, and why."""
    old: str
    new: str
    why: str


class Listing(NamedTuple):
    lines: str                      # first-last; or several such ranges, where prose lies between
    prelude: str = ''
    variables: str | None = None    # it is statements, which use these; None: it is items
    returns: str = 'anyhow::Result<()>'
    blanks: tuple[str, ...] = ()    # for its comments that stand in the place of a value, in order
    edits: tuple[Edit, ...] = ()
    module: str = ''                # it declares structs: those of this module must have their fields
    then: str = ''                  # what must hold of its constants


# What the book takes from the crates mosaik, builder and coalition_compute is all in this one.
CRATES = Edit(r'\b(?:mosaik|builder(?=::[A-Z]))::|\bcoalition_(?=compute::)', 'coalition::', 'one crate')
BYTES = Edit(r'\bb(?="instance\|)', '', 'a byte string cannot hold Greek letters')
DEFAULT = Edit(r'\bDefault::default', 'RetirementPolicy::default', "a constant cannot call a trait's method")
LATTICE = Edit(r'(?<=lattices\[\d\])\.\w+', '', '`lattices` holds ids, as the book says elsewhere')
TICKS = Edit(r'AlmanacTick(?=,)', 'u64', 'a time is a number on the clock of the module, not a whole tick')

# The listings leave these imports out.
IMPORTS = '''
mod imports {
    pub use coalition::{almanac::AlmanacTick, atlas::MemberCard, compute::*, intents::Intent, ledger::Refund};
    pub use coalition::{offer::Bundle, oracle::*, signer::{OpaqueMessage, Signer}, tally::Attribution, tickets::*, *};
    pub use std::{sync::Arc, time::Duration};
}
use imports::*;
'''


def ids(*names: str) -> str:
    return ''.join(f'const {name}: UniqueId = UniqueId::from_text("{name}");\n' for name in names)


def mrtds(*names: str) -> str:
    return ''.join(f'const {name}: Mrtd = Mrtd::ZERO;\n' for name in names)


def references(*names: str) -> str:
    return ''.join(f'const {name}: OrganismRef = OrganismRef::by_stable_id("x", UniqueId::ZERO);\n' for name in names)


def lattices(*names: str) -> str:
    return ''.join(f'const {name}: LatticeConfig = LatticeConfig::named("testnet-1a");\n' for name in names)


def coalition(name: str) -> str:
    return f'const {name}: CoalitionConfig = CoalitionConfig::new("x");\n'


def organism(name: str) -> str:
    return (f'const {name}: OrganismConfig = OrganismConfig {{ name: "x", lattices: &[], organisms: &[], '
            'content: ContentParams::new(&[]), acl: AclComposition::OPEN };\n')


def own(type_: str, *methods: str, fields: str = '') -> str:
    """A type of the reader's."""
    return f'struct {type_} {{ {fields} }}\nimpl {type_} {{ {functions(*methods)} }}\n'


def functions(*signatures: str) -> str:
    return ''.join(f'{signature} {{ todo!() }}\n' for signature in signatures)


SOME_COALITION = 'CoalitionConfig::new("x")'
SOME_LATTICE = 'LatticeConfig::named("x")'
# The book's example of somebody else's organism. Its crate would look like this.
ATTEST = '''
#[derive(serde::Serialize, serde::Deserialize)]
struct Quote(Vec<u8>);
mod attest {
    use coalition::*;
    pub struct Aggregator<T>(T);
    impl<T: Datum> Aggregator<T> {
        pub async fn read(network: &Network, organism: &OrganismRef<'_>) -> Result<Subscription<T>> {
            network.bind(organism).await?.stream("quotes")?.subscribe(Start::Newest).await
        }
    }
}
'''
STATE = ('fn settlement_evidence_hash(&self) -> anyhow::Result<UniqueId>', 'fn current_tick(&self) -> u64')
SEARCHER = '''
struct Submission;
struct Searcher<T> { submissions: Submissions, of: T }
impl<T> Searcher<T> { fn current_tick(&self) -> u64 { todo!() } }
'''
READERS = mrtds('TALLY_READER_MEASUREMENTS', 'OFFER_READER_MEASUREMENTS', 'ZIPNET_SEAL_MEASUREMENTS',
                'UNSEAL_COMMITTEE_MEASUREMENTS')
SEARCHER_ALPHA = '83424f960cb9b0f716a78809623a179b51719568d668c5683f64d57f40e36dc1'  # of the identity vectors

LISTINGS = [
    # Identity and configs.
    Listing('1722-1735', variables='', blanks=('0, ' * 29,), edits=(CRATES,)),
    Listing('1750-1773', 'const SEARCHER_STABLE_ID: UniqueId = UniqueId::of_instance("searcher-α.searcher");'
                         'const TESTNET_1A_STABLE_ID: UniqueId = UniqueId::of_instance("testnet-1a");',
            then=f'SEARCHER_ALPHA.stable_id().const_eq(&unique_id!("{SEARCHER_ALPHA}"))'),
    Listing('1786-1800', variables="testnet_1a: LatticeConfig<'_>, searcher_ref: OrganismRef<'_>, policy_preimage: Vec<u8>"),
    Listing('1810-1825', coalition('SEARCHER_ALPHA'), 'atlas_params: Vec<u8>'),
    Listing('1854-1860', ids('TESTNET_1A_STABLE_ID')),
    Listing('5627-5633', ids('SIGNER_STABLE_ID')),
    Listing('6855-6896', edits=(CRATES,),
            blanks=(SOME_LATTICE, SOME_LATTICE, 'UniqueId::ZERO', 'ContentParams::new(&[])', 'AclComposition::OPEN',
                    'AtlasConfig::new(SUPERCHAIN_ATLAS).reference().stable_id')),
    Listing('7426-7448', lattices('ETH_MAINNET', 'UNICHAIN_MAINNET', 'BASE_MAINNET') +
            references('EUR_PRICE_FEED', 'INTENTS_ROUTER', 'SHARED_LEDGER', 'SUPERCHAIN_ATLAS_ORG')),
    Listing('8029-8035', "struct Caller<'a>(CoalitionConfig<'a>);",
            edits=(Edit(r'(?<=impl )CoalitionConfig', 'Caller', 'only its own crate can add methods to a type'),
                   Edit(r'(fn (\w+)[^;]*);', r'\1 { self.0.\2() }', "signatures need bodies; these call the crate's"))),
    Listing('8061-8072', module='coalition',
            then='coalition_ticket_issuer_root(UNIVERSE).const_eq(&coalition::coalition_ticket_issuer_root(UNIVERSE))'),

    # The four coalitions.
    Listing('2040-2067', lattices('TESTNET_1A'), edits=(BYTES, DEFAULT),
            then=f'SEARCHER_ALPHA.stable_id().const_eq(&unique_id!("{SEARCHER_ALPHA}"))'),
    Listing('3342-3379', ids('BRIDGE_IMAGE_MRTD', 'COMPUTE_MODULE_MRTD'), edits=(BYTES, DEFAULT)),
    Listing('4713-4740', organism('ORACLE'), edits=(BYTES, DEFAULT)),
    Listing('5356-5370', references('ORACLE_ORG', 'CHRONICLE_CONFIG'), edits=(DEFAULT,)),
    Listing('5551-5580', edits=(BYTES,)),

    # Retirement and stances.
    Listing('1833-1846', variables="successor_ref: ComponentRef<'_>"),
    Listing('6189-6195', functions('fn now_unix_ms() -> u64'), "successor_provider_ref: coalition::ComponentRef<'_>"),
    Listing('6212-6226', variables="effective_at: u64, successor_organism_ref: ComponentRef<'_>"),
    Listing('1893-1920', ids('COMMITTEE_MRTD'), ''),

    # Admission.
    Listing('694-695', ids('REPUTATION_ORGANISM'), ''),
    Listing('707-708', ids('MARKET_ORGANISM'), ''),
    Listing('2168-2220', READERS),
    Listing('3138-3163', READERS + organism('ACCURACY_REPUTATION')),
    Listing('3557-3591', own('Published', fields='module_image: Mrtd') + coalition('BRIDGE_BETA') +
            'const COMPUTE_MOD: Published = Published { module_image: Mrtd::ZERO };'
            'const compute_cfg: ComputeConfig = '
            'ComputeConfig::new(ModuleConfig::new("x", ContentParams::new(&[]), AclComposition::OPEN));',
            edits=(Edit(r'(?<=compute_cfg\.)stable_id\(\)', 'module_id(BRIDGE_BETA.stable_id())',
                        'these clauses name one deployment of the module'),)),
    Listing('8080-8082', coalition('ETH_SUPERCHAIN'), 'organism_mrtd: Mrtd', 'Option<()>'),

    # Binding and reading.
    Listing('277-281 289-320 326-339', coalition('SUBSTRATE') + own(
        'Policy', 'async fn decide(&self, _: u64) -> anyhow::Result<Option<u64>>',
        'fn update_belief_from_refund(&self, _: &Refund)') + functions(
        'fn observation_from_outcome(_: &offer::AuctionOutcome) -> u64', 'async fn dispatch(_: u64) -> anyhow::Result<()>',
        'async fn shutdown_signal()'), 'policy: Policy', edits=(CRATES, LATTICE)),
    Listing('6337-6372', ATTEST, blanks=(SOME_COALITION,), edits=(CRATES, LATTICE)),
    Listing('6450-6454 6462-6470 6478-6482 6490-6505 6513-6524',
            ATTEST + coalition('ETH_SUPERCHAIN') + functions('fn handle_refund(_: Refund)'), '', edits=(CRATES, LATTICE)),
    Listing('6551-6558', variables='refunds: Updates<Refund>'),
    Listing('7627-7650', 'type Price = PriceTick;', '', blanks=(SOME_COALITION,), edits=(CRATES, LATTICE)),
    Listing('2386-2392', '#[derive(serde::Serialize, serde::Deserialize)] struct Paid { refund_wei: u128 }',
            'refund_stream: Subscription<Paid>, threshold_wei: u128'),
    Listing('4812-4831', references('ORACLE_CONSUMED') +
            functions("fn oracle_consumer_validator() -> TicketValidator<'static>", 'fn handle_tick(_: PriceTick)'),
            'given: Arc<Network>', blanks=('given',),
            edits=(CRATES, Edit(r'tick\.verify.*', '', 'a tick carries no quote; the validator requires the clause'))),

    # Compute and the Chronicle.
    Listing('950-970', 'const SECS_PER_TICK: u32 = 1; const DEADLINE_TICKS: u64 = 1;' + own(
        'AgentState', *STATE, 'fn should_scale(&self, _: u32) -> bool', 'fn agent_id(&self) -> MemberId',
        'fn self_organism_id(&self) -> UniqueId', 'fn pinned_content_hash(&self) -> Option<UniqueId>')),
    Listing('2677-2699', 'const DEADLINE_TICKS: u64 = 1;' + ids('SEARCHER_IMAGE_MRTD') + references('SEARCHER_ORG') +
            own('SearcherState', *STATE, 'fn should_scale(&self) -> bool'),
            edits=(Edit(r'SEARCHER_CFG\.stable_id', 'compute.requester', 'the requester is the key that signs'),)),
    Listing('3684-3715', own('MarketView', 'fn upsert(&self, _: UniqueId, _: CompetitorView)') + own(
        'CompetitorView', fields='tdx_capable: bool, regions: Vec<String>, rates: Vec<Rate>, '
                                 'tdx_measurements: Option<Measurements>, last_seen: u64'),
            "network: Network, compute_cfg: OrganismRef<'_>, self_id: UniqueId, market_view: MarketView",
            edits=(CRATES, Edit(r'network\s+\.subscribe::<(\w+)>\(', r'\1::read(&network, ',
                                'elsewhere in the book `subscribe` takes two arguments'))),
    Listing('7909-7946', module='coalition::compute', edits=(
        Edit(r"<'a>", '', 'records own their fields'), TICKS, Edit('EndpointHint', 'String', 'it is a text'),
        Edit('AlmanacRange', 'std::ops::Range<u64>', "the module's clock need not be an Almanac"))),
    Listing('7966-7977', module='coalition::randomness', edits=(TICKS,)),
    Listing('3197-3225', SEARCHER + ids('ALMANAC_ID') + own('Submissions', 'fn latest_evidence(&self) -> EvidencePointer') +
            own('Content', 'fn scope_digest(&self) -> UniqueId') +
            own('Config', 'fn stable_id(&self) -> UniqueId', fields='content: Content') + functions('fn last_tick() -> u64') +
            'const SEARCHER_CFG: Config = Config { content: Content {} }; const HEARTBEAT_INTERVAL: Duration = Duration::MAX;',
            edits=(Edit(r'(?<=AlmanacRange \{)', ' almanac: ALMANAC_ID,', 'a range names the Almanac that counts it'),)),

    # The shuffle and the signer.
    Listing('2968-3010', SEARCHER +
            'mod testnet_1a { pub mod zipnet { use coalition::*; pub ' + lattices('SEAL_CFG') + '} }' +
            own('Bundle', 'fn serialize_sealed(&self) -> Vec<u8>', 'fn evidence(&self) -> Vec<EvidencePointer>',
                fields='target_block: u64') +
            '#[derive(Clone, Copy)]' + own('BundleDigest', 'fn from(_: [u8; 32]) -> Self') +
            "struct SealedSubmissionIntent<'a> { tick: AlmanacTick, bundle_digest: BundleDigest, target_block: u64, "
            "evidence: &'a [EvidencePointer] }" +
            own('Submissions', "async fn publish(&self, _: SealedSubmissionIntent<'_>) -> Result<()>"),
            edits=(Edit(r'builder::', '', "a lattice's constants come from its operator"),)),
    Listing('5489-5504', then='OpaqueMessage::MAX_BODY_BYTES == <signer::OpaqueMessage as signer::SignableMessage>::MAX_BODY_BYTES'
                              '&& UniqueId::hash(OpaqueMessage::TYPE_TAG)'
                              '.const_eq(&UniqueId::hash(<signer::OpaqueMessage as signer::SignableMessage>::TYPE_TAG))'),
    Listing('5512-5526', edits=(CRATES,),
            then='SIGNER_CFG.id().const_eq(&unique_id!("03f7dfec10952c9d5914ceae503524f98a4648b7cfa27b7f65a652f8e8e21e94"))'),
    Listing('5641-5658', references('SIGNER_CONSUMED'),
            edits=(CRATES, Edit(r', And\b', '', 'it is imported, but neither used nor defined'))),
    Listing('5677-5711', functions("fn signer_consumer_validator(_: AttestationLevel) -> TicketValidator<'static>",
                                   'fn now_unix() -> u64', 'async fn process_signature(_: Option<UniqueId>) -> Result<()>'),
            "given: Arc<Network>, message_body: Vec<u8>, SIGNER_CFG: signer::Config<'_, signer::OpaqueMessage>", blanks=('given',),
            edits=(Edit(r'(?s)request_id: .*?G1,', 'body: &message_body,',
                        'a signer signs no bare digest, and knows the requester and the scheme'),
                   Edit(r'(?m)^(?=signer::Signer)', 'let req = ', "the request's id is derived, and comes with the signature"))),
    Listing('5736-5746', 'use signer::SignatureScheme;', module='coalition::signer', edits=(
        Edit(r'pub provider_id.*', '', "it is the card's key in the map"),
        Edit(r'attestation_digest:\s*UniqueId', 'quote: Option<Vec<u8>>', 'strangers judge the quote itself'),
        Edit('committed_at_unix_secs', 'refreshed_ms', 'times are in milliseconds'))),
]
