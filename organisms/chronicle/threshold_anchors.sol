// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

/// The lists of anchors.sol, for writers that distrust each other. An anchor is appended, and the
/// writers are replaced, only when `threshold` writers have sent the same. There is no owner.
contract ChronicleThresholdAnchors {
    struct Anchor {
        uint64 seq;
        bytes32 digest;
        bytes32 root;
    }

    uint256 public immutable threshold;
    mapping(address => bool) public writers;
    /// The position after the last anchor that a writer has sent for a log.
    mapping(bytes32 => mapping(address => uint256)) public sent;

    address[] private roster;
    uint256 private epoch;
    mapping(bytes32 => Anchor[]) private logs;
    /// For each question, the hash of each writer's answer.
    mapping(bytes32 => mapping(address => bytes32)) private votes;

    event Anchored(bytes32 indexed log, address indexed writer, uint256 count);

    constructor(address[] memory first, uint256 needed) {
        require(needed > 0, "no threshold");
        threshold = needed;
        install(first, needed);
    }

    function allWriters() external view returns (address[] memory) {
        return roster;
    }

    /// Votes for these writers, in this order, in place of the present ones.
    function setWriters(address[] calldata next) external {
        require(writers[msg.sender], "not a writer");
        if (vote(keccak256(abi.encode(epoch)), keccak256(abi.encode(next)))) install(next, threshold);
    }

    /// Votes for the anchors from position `index` on. Those that the list has already are skipped.
    function append(bytes32 log, uint256 index, Anchor[] calldata anchors) external {
        require(writers[msg.sender], "not a writer");
        // A vote that is mined after another one stores the anchors, so every estimate must allow for that.
        require(gasleft() >= 50000 + (anchors.length + 1) * (100000 + 4000 * roster.length), "too little gas");
        Anchor[] storage list = logs[log];
        uint256 before = list.length;
        uint256 end = index + anchors.length;
        require(index <= before, "not the next anchor");
        for (uint256 position = before; position < end; position++) {
            Anchor calldata anchor = anchors[position - index];
            bool agreed = vote(keccak256(abi.encode(log, position)), keccak256(abi.encode(anchor)));
            if (agreed && position == list.length) list.push(anchor);
        }
        // A repetition fails in the estimate, and so costs nothing.
        require(end <= before || list.length > before || end != sent[log][msg.sender], "too few writers have sent these anchors");
        sent[log][msg.sender] = end;
        if (list.length > before) emit Anchored(log, msg.sender, list.length);
    }

    function count(bytes32 log) external view returns (uint256) {
        return logs[log].length;
    }

    /// Up to `limit` anchors from position `index` on.
    function read(bytes32 log, uint256 index, uint256 limit) external view returns (Anchor[] memory page) {
        Anchor[] storage list = logs[log];
        uint256 left = index < list.length ? list.length - index : 0;
        page = new Anchor[](left < limit ? left : limit);
        for (uint256 i = 0; i < page.length; i++) page[i] = list[index + i];
    }

    /// Returns whether enough of the present writers give that answer.
    function vote(bytes32 question, bytes32 answer) private returns (bool) {
        mapping(address => bytes32) storage answers = votes[question];
        uint256 same = 0;
        answers[msg.sender] = answer;
        for (uint256 i = 0; i < roster.length; i++) if (answers[roster[i]] == answer) same++;
        return same >= threshold;
    }

    function install(address[] memory next, uint256 needed) private {
        require(next.length >= needed, "fewer writers than the threshold");
        for (uint256 i = 0; i < roster.length; i++) writers[roster[i]] = false;
        for (uint256 i = 0; i < next.length; i++) {
            require(!writers[next[i]], "a writer is listed twice");
            writers[next[i]] = true;
        }
        roster = next;
        epoch++;
    }
}
