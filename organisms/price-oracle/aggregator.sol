// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

/// One pair of one oracle deployment, behind the functions of AggregatorV3Interface. It has no
/// owner: anybody may submit a tick that a majority of the signers has signed. It is not audited.
contract TickAggregator {
    struct Round {
        int192 price;
        uint64 timestampMs;
    }

    uint256 private constant MAX_AHEAD_MS = 60_000;
    uint256 private constant SIGNATURE_LENGTH = 65;
    uint256 private constant HALF_ORDER = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0;

    uint256 public constant version = 1;
    bytes32 public immutable surface;
    bytes32 public immutable deployment;
    uint8 public immutable decimals;
    uint256 public immutable threshold;
    string public description;
    /// The seq of the newest tick; 0 before the first.
    uint64 public latestRound;
    mapping(address => bool) public isSigner;
    address[] private roster;
    mapping(uint80 => Round) private rounds;

    event AnswerUpdated(int256 indexed current, uint256 indexed roundId, uint256 updatedAt);

    constructor(bytes32 surface_, bytes32 deployment_, uint8 scale, string memory pair, address[] memory members) {
        require(members.length > 0, "no signers");
        for (uint256 i = 0; i < members.length; i++) {
            require(members[i] != address(0) && !isSigner[members[i]], "signers must differ");
            isSigner[members[i]] = true;
        }
        surface = surface_;
        deployment = deployment_;
        decimals = scale;
        description = pair;
        roster = members;
        threshold = members.length / 2 + 1;
    }

    /// `signatures` holds r, s and v of each signer, in ascending order of their addresses.
    function submit(uint64 seq, uint64 timestampMs, int256 price, bytes calldata signatures) external {
        require(seq > latestRound, "seq must rise");
        require(timestampMs > rounds[latestRound].timestampMs, "time must rise");
        require(timestampMs <= block.timestamp * 1000 + MAX_AHEAD_MS, "ahead of the block");
        require(price > 0 && price <= type(int192).max, "price out of range");
        verify(
            keccak256(abi.encodePacked("mosaik.tick.evm.v1", surface, deployment, seq, timestampMs, price, decimals)),
            signatures
        );
        rounds[seq] = Round(int192(price), timestampMs);
        latestRound = seq;
        emit AnswerUpdated(price, seq, timestampMs / 1000);
    }

    function signers() external view returns (address[] memory) {
        return roster;
    }

    /// Both times are the tick's, never the block's, so a late submission does not look fresh.
    function getRoundData(uint80 seq)
        public
        view
        returns (uint80 roundId, int256 answer, uint256 startedAt, uint256 updatedAt, uint80 answeredInRound)
    {
        Round memory round = rounds[seq];
        require(round.timestampMs != 0, "No data present");
        return (seq, round.price, round.timestampMs / 1000, round.timestampMs / 1000, seq);
    }

    function latestRoundData() external view returns (uint80, int256, uint256, uint256, uint80) {
        return getRoundData(latestRound);
    }

    function verify(bytes32 digest, bytes calldata signatures) private view {
        require(signatures.length % SIGNATURE_LENGTH == 0, "malformed signature");
        require(signatures.length >= threshold * SIGNATURE_LENGTH, "too few signatures");
        address previous;
        for (; signatures.length > 0; signatures = signatures[SIGNATURE_LENGTH:]) {
            bytes32 s = bytes32(signatures[32:64]);
            require(uint256(s) <= HALF_ORDER, "malformed signature");
            address signer = ecrecover(digest, uint8(signatures[64]), bytes32(signatures[:32]), s);
            require(isSigner[signer], "not a signer");
            require(signer > previous, "signers must ascend");
            previous = signer;
        }
    }
}
