// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

interface Settlement {
    function threshold() external view returns (uint256);
    function isSigner(address who) external view returns (bool);
    function settled(uint64 slot) external view returns (bytes32);
}

/// Holds the refunds of routed legs, which a lattice's settlement pays in. It releases those of a slot once, when the
/// signers of tally and of the ledger say the same. It has no owner, and its signers never change.
contract LatticeEscrow {
    struct Credit {
        bytes32 intent;
        address origin; // a member id, which has 20 bytes too
        uint64 originSlot;
        address to;
        uint256 amount;
    }

    string private constant CREDIT = "Credit(bytes32 intent,address origin,uint64 originSlot,address to,uint256 amount)";
    string private constant RELEASE = "Release(uint64 slot,bytes32 refund,Credit[] credits)";
    string private constant DOMAIN = "EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)";
    /// As in the settlement.
    uint256 private constant PAYEE_GAS = 30_000;
    uint256 private constant TRANSFER_GAS = 40_000;

    Settlement public immutable settlement;
    /// The ledger's signers.
    uint256 public immutable threshold;
    mapping(address => bool) public isSigner;
    /// The digest by which a slot was released.
    mapping(uint64 => bytes32) public released;
    /// Payments that their payee could not take.
    mapping(address => uint256) public owed;
    /// What was released and has not left yet.
    uint256 public reserved;

    event Credited(bytes32 indexed intent, address indexed origin, address indexed to, uint64 slot, uint256 amount);
    event Deferred(address indexed payee, uint256 amount);

    /// The signers must ascend.
    constructor(Settlement source, address[] memory signers, uint256 needed) {
        require(needed != 0 && needed <= signers.length, "threshold");
        settlement = source;
        threshold = needed;
        for (uint256 i; i < signers.length; ++i) {
            require(signers[i] > (i == 0 ? address(0) : signers[i - 1]), "signer");
            isSigner[signers[i]] = true;
        }
    }

    receive() external payable {}

    /// Anybody may call it, after the settlement has paid the slot. Each list is in the order of its signers' addresses.
    function release(uint64 slot, Credit[] calldata credits, bytes[] calldata tally, bytes[] calldata ledger) external {
        require(released[slot] == bytes32(0), "released");
        bytes32 refund = settlement.settled(slot);
        require(refund != bytes32(0), "not settled");
        bytes32 digest = digestOf(slot, refund, credits);
        require(isSigned(digest, tally, settlement), "tally");
        require(isSigned(digest, ledger, Settlement(address(this))), "ledger");
        released[slot] = digest;
        payOut(slot, credits);
    }

    /// Sends what the caller is owed to an address of its choice, with all gas.
    function claim(address to) external {
        uint256 debt = owed[msg.sender];
        delete owed[msg.sender];
        require(transfer(to, debt, gasleft()), "refused");
    }

    function digestOf(uint64 slot, bytes32 refund, Credit[] calldata credits) public view returns (bytes32) {
        bytes32[] memory items = new bytes32[](credits.length);
        for (uint256 i; i < items.length; ++i) {
            items[i] = keccak256(abi.encode(keccak256(bytes(CREDIT)), credits[i]));
        }
        bytes memory message = abi.encode(keccak256(abi.encodePacked(RELEASE, CREDIT)), slot, refund, keccak256(abi.encodePacked(items)));
        bytes memory domain = abi.encode(keccak256(bytes(DOMAIN)), keccak256("Escrow"), keccak256("1"), block.chainid, this);
        return keccak256(bytes.concat(hex"1901", keccak256(domain), keccak256(message)));
    }

    /// Both contracts name their signers by `threshold` and `isSigner`. Signers must be distinct, so a malleated copy of a
    /// signature gains nothing.
    function isSigned(bytes32 digest, bytes[] calldata signatures, Settlement by) private view returns (bool) {
        address previous;
        for (uint256 i; i < signatures.length; ++i) {
            if (signatures[i].length != 65) return false;
            (bytes32 r, bytes32 s) = abi.decode(signatures[i], (bytes32, bytes32));
            address signer = ecrecover(digest, uint8(signatures[i][64]), r, s);
            if (signer <= previous || !by.isSigner(signer)) return false;
            previous = signer;
        }
        return signatures.length >= by.threshold();
    }

    /// The whole sum is reserved before any of it leaves, so a payee that calls back cannot spend it again.
    function payOut(uint64 slot, Credit[] calldata credits) private {
        for (uint256 i; i < credits.length; ++i) {
            reserved += credits[i].amount;
        }
        require(reserved <= address(this).balance, "more than there is");
        for (uint256 i; i < credits.length; ++i) {
            Credit calldata credit = credits[i];
            emit Credited(credit.intent, credit.origin, credit.to, slot, credit.amount);
            if (credit.amount == 0) continue;
            require(gasleft() > PAYEE_GAS + TRANSFER_GAS, "gas"); // or the caller could make a payee fail
            if (!transfer(credit.to, credit.amount, PAYEE_GAS)) {
                owed[credit.to] += credit.amount;
                emit Deferred(credit.to, credit.amount);
            }
        }
    }

    /// Solidity's own call would copy whatever the payee returns, at our expense.
    function transfer(address to, uint256 amount, uint256 allowance) private returns (bool taken) {
        reserved -= amount;
        assembly ("memory-safe") {
            taken := call(allowance, to, amount, 0, 0, 0, 0)
        }
        if (!taken) reserved += amount;
    }
}
