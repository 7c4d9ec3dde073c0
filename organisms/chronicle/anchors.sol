// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

/// Append-only lists of anchors, one for each Chronicle log. The owner chooses who may append.
/// Nobody, the owner included, can change or remove an anchor.
contract ChronicleAnchors {
    struct Anchor {
        uint64 seq;
        bytes32 digest;
        bytes32 root;
    }

    address public immutable owner = msg.sender;
    mapping(address => bool) public writers;
    mapping(bytes32 => Anchor[]) private logs;

    event Anchored(bytes32 indexed log, address indexed writer, uint256 count);

    constructor(address[] memory first) {
        for (uint256 i = 0; i < first.length; i++) writers[first[i]] = true;
    }

    function setWriter(address writer, bool allowed) external {
        require(msg.sender == owner, "not the owner");
        writers[writer] = allowed;
    }

    /// `index` is the position of the first new anchor, so a retry cannot repeat or skip one.
    function append(bytes32 log, uint256 index, Anchor[] calldata anchors) external {
        require(writers[msg.sender], "not a writer");
        Anchor[] storage list = logs[log];
        require(index == list.length, "not the next anchor");
        for (uint256 i = 0; i < anchors.length; i++) list.push(anchors[i]);
        emit Anchored(log, msg.sender, list.length);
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
}
