// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

/// Collects what a lattice's blocks earn, and pays each slot out once, as tally's signers say.
/// It has no owner, and its signers never change.
contract LatticeSettlement {
    struct Payment {
        address to;
        uint256 amount;
    }

    string private constant PAYMENT = "Payment(address to,uint256 amount)";
    string private constant REFUND = "Refund(uint64 slot,uint64 number,bytes32 blockHash,Payment[] payments)";
    string private constant DOMAIN = "EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)";
    /// EIP-2935 keeps 8,191 block hashes here, where BLOCKHASH reaches 256.
    address private constant BLOCK_HISTORY = 0x0000F90827F1C53a10cb7A02335B175320002935;
    /// Enough for a smart wallet, and too little for a payee to hold up the others.
    uint256 private constant PAYEE_GAS = 30_000;
    /// The most that a transfer costs besides: a cold, new account and a value.
    uint256 private constant TRANSFER_GAS = 40_000;

    uint256 public immutable threshold;
    mapping(address => bool) public isSigner;
    /// The digest by which a slot was paid.
    mapping(uint64 => bytes32) public settled;
    /// Payments that their payee could not take.
    mapping(address => uint256) public owed;
    /// All payments ever granted, and the part of them that has left.
    uint256 public granted;
    uint256 public paid;

    event Settled(uint64 indexed slot, bytes32 digest);
    event Deferred(address indexed payee, uint256 amount);

    /// The signers must ascend.
    constructor(address[] memory signers, uint256 needed) {
        require(needed != 0 && needed <= signers.length, "threshold");
        threshold = needed;
        for (uint256 i; i < signers.length; ++i) {
            require(signers[i] > (i == 0 ? address(0) : signers[i - 1]), "signer");
            isSigner[signers[i]] = true;
        }
    }

    receive() external payable {}

    /// All that ever came in. Payouts do not change it, so its rise in a block is that block's income.
    function earned() public view returns (uint256) {
        return paid + address(this).balance;
    }

    /// Anybody may call it. The signatures are in the order of their signers' addresses.
    function settle(uint64 slot, uint64 number, bytes32 blockHash, Payment[] calldata payments, bytes[] calldata signatures)
        external
    {
        require(settled[slot] == bytes32(0), "settled");
        require(isCanonical(number, blockHash), "not of this chain");
        bytes32 digest = digestOf(slot, number, blockHash, payments);
        checkSignatures(digest, signatures);
        settled[slot] = digest;
        emit Settled(slot, digest);
        payOut(payments);
    }

    /// Sends what the caller is owed to an address of its choice, with all gas.
    function claim(address to) external {
        uint256 debt = owed[msg.sender];
        delete owed[msg.sender];
        require(transfer(to, debt, gasleft()), "refused");
    }

    function digestOf(uint64 slot, uint64 number, bytes32 blockHash, Payment[] calldata payments)
        public view returns (bytes32)
    {
        bytes32[] memory items = new bytes32[](payments.length);
        for (uint256 i; i < items.length; ++i) {
            items[i] = keccak256(abi.encode(keccak256(bytes(PAYMENT)), payments[i]));
        }
        bytes32 refundType = keccak256(abi.encodePacked(REFUND, PAYMENT));
        bytes memory refund = abi.encode(refundType, slot, number, blockHash, keccak256(abi.encodePacked(items)));
        return keccak256(bytes.concat(hex"1901", domain(), keccak256(refund)));
    }

    function domain() public view returns (bytes32) {
        return keccak256(abi.encode(keccak256(bytes(DOMAIN)), keccak256("Lattice"), keccak256("1"), block.chainid, this));
    }

    function isCanonical(uint256 number, bytes32 claimed) private view returns (bool) {
        if (claimed == bytes32(0)) return false;
        if (blockhash(number) == claimed) return true;
        (bool known, bytes memory stored) = BLOCK_HISTORY.staticcall(abi.encode(number));
        return known && bytes32(stored) == claimed;
    }

    /// Signers must be distinct, so a malleated copy of a signature gains nothing.
    function checkSignatures(bytes32 digest, bytes[] calldata signatures) private view {
        require(threshold <= signatures.length, "signatures");
        address previous;
        for (uint256 i; i < signatures.length; ++i) {
            require(signatures[i].length == 65, "signature");
            (bytes32 r, bytes32 s) = abi.decode(signatures[i], (bytes32, bytes32));
            address signer = ecrecover(digest, uint8(signatures[i][64]), r, s);
            require(isSigner[signer] && previous < signer, "signer");
            previous = signer;
        }
    }

    /// The whole sum is granted before any of it leaves, so a payee that calls back cannot spend it again.
    function payOut(Payment[] calldata payments) private {
        for (uint256 i; i < payments.length; ++i) {
            granted += payments[i].amount;
        }
        require(granted <= earned(), "more than there is");
        for (uint256 i; i < payments.length; ++i) {
            Payment calldata payment = payments[i];
            require(gasleft() > PAYEE_GAS + TRANSFER_GAS, "gas"); // or the caller could make a payee fail
            if (!transfer(payment.to, payment.amount, PAYEE_GAS)) {
                owed[payment.to] += payment.amount;
                emit Deferred(payment.to, payment.amount);
            }
        }
    }

    /// Solidity's own call would copy whatever the payee returns, at our expense.
    function transfer(address to, uint256 amount, uint256 allowance) private returns (bool taken) {
        paid += amount;
        assembly ("memory-safe") {
            taken := call(allowance, to, amount, 0, 0, 0, 0)
        }
        if (!taken) paid -= amount;
    }
}
