// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

/// Escrow for the grants of Compute modules. It has no owner. All amounts are micro-dollars.
///
///     lock --> award --> claim --> refund, of the rest
///
/// The EVM has neither ed25519 nor BLAKE3, so it cannot afford a committee's certificate. The payer,
/// whom alone a false grant would rob, verifies the certificate and repeats the grant in `award`.
contract ComputeRail {
    struct Payment {
        address payer;
        uint64 held; // what is still here
        uint64 deadline; // unix seconds: claims until then, a refund afterwards
        bytes32 grant; // zero until the award
        address payee;
        uint64 price;
        bool claimed;
    }

    address public immutable token; // an ERC-20; zero: the chain's own coin
    uint256 public immutable units; // of that money, for one micro-dollar
    mapping(bytes32 => Payment) public payments;
    mapping(address => uint256) public count; // of a payer's payments
    mapping(address => uint256) public earned; // by a payee, ever
    bool private locking;

    event Locked(bytes32 indexed id, address indexed payer, uint64 amount);
    event Awarded(bytes32 indexed id, bytes32 indexed grant, address indexed payee, uint64 price);
    event Claimed(bytes32 indexed id, address indexed payee, uint64 amount);
    event Refunded(bytes32 indexed id, uint64 amount);

    constructor(address token_, uint64 units_) {
        require(units_ > 0, "a micro-dollar is at least one unit");
        require(token_ == address(0) || token_.code.length > 0, "the token is no contract");
        token = token_;
        units = units_;
    }

    /// `number` is the payer's count, so a retry cannot lock twice.
    function lock(uint256 number, uint64 amount, uint32 lifetime) external payable {
        require(number == count[msg.sender]++, "another payment of this account came first");
        require(amount > 0, "no amount");
        require(msg.value == (token == address(0) ? amount * units : 0), "the value is not the amount");
        if (token != address(0)) take(amount * units);
        bytes32 id = keccak256(abi.encode(block.chainid, address(this), msg.sender, number));
        payments[id] = Payment(msg.sender, amount, uint64(block.timestamp) + lifetime, 0, address(0), 0, false);
        emit Locked(id, msg.sender, amount);
    }

    /// Ties the payment to one grant for good. The deadline can only become later.
    function award(bytes32 id, bytes32 grant, address payee, uint64 price, uint64 deadline) public {
        Payment storage p = payments[id];
        require(msg.sender == p.payer, "not the payer");
        require(p.grant == 0, "it already serves a request");
        require(grant != 0 && payee != address(0), "no grant or no payee");
        require(p.held > 0 && price <= p.held, "it does not cover the price");
        (p.grant, p.payee, p.price) = (grant, payee, price);
        if (deadline > p.deadline) p.deadline = deadline;
        emit Awarded(id, grant, payee, price);
    }

    /// A signed transaction can be mined at any later time, but a provider does not wait that long.
    function awardBefore(bytes32 id, bytes32 grant, address payee, uint64 price, uint64 deadline, uint64 expiry) external {
        require(block.timestamp < expiry, "the award has expired");
        award(id, grant, payee, price, deadline);
    }

    /// It pays nothing to the payer, who could otherwise make it fail.
    function claim(bytes32 id, bytes32 grant, uint64 amount) external {
        Payment storage p = payments[id];
        require(msg.sender == p.payee && grant == p.grant, "not the winner of this grant");
        require(!p.claimed, "already claimed");
        require(block.timestamp <= p.deadline, "the deadline has passed");
        require(amount <= p.price, "more than the cleared price");
        p.claimed = true;
        p.held -= amount;
        earned[msg.sender] += amount;
        emit Claimed(id, msg.sender, amount);
        give(amount * units);
    }

    function refund(bytes32 id) external {
        Payment storage p = payments[id];
        uint64 amount = p.held;
        require(msg.sender == p.payer, "not the payer");
        require(p.claimed || block.timestamp > p.deadline, "the deadline has not passed");
        require(amount > 0, "nothing is left");
        p.held = 0;
        emit Refunded(id, amount);
        give(amount * units);
    }

    /// A token that keeps a fee, or calls back, would pay this payment out of the others.
    function take(uint256 value) private {
        require(!locking, "reentered");
        locking = true;
        uint256 before = balance();
        callToken(abi.encodeWithSignature("transferFrom(address,address,uint256)", msg.sender, address(this), value));
        require(balance() == before + value, "the token delivered another amount");
        locking = false;
    }

    function give(uint256 value) private {
        if (value == 0) return;
        if (token != address(0)) return callToken(abi.encodeWithSignature("transfer(address,uint256)", msg.sender, value));
        (bool ok,) = msg.sender.call{value: value}("");
        require(ok, "the transfer failed");
    }

    function balance() private view returns (uint256) {
        (, bytes memory answer) = token.staticcall(abi.encodeWithSignature("balanceOf(address)", address(this)));
        return abi.decode(answer, (uint256));
    }

    /// Some tokens return nothing.
    function callToken(bytes memory data) private {
        (bool ok, bytes memory answer) = token.call(data);
        require(ok && (answer.length == 0 || abi.decode(answer, (bool))), "the token refused; check the balance");
    }
}
