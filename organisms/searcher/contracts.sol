// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

interface Token {
    function balanceOf(address holder) external view returns (uint256);
    function transfer(address recipient, uint256 units) external;
    function transferFrom(address payer, address recipient, uint256 units) external;
    function withdraw(uint256 units) external; // only the wrapped coin has it
}

interface Pool {
    function swap(uint256 units0, uint256 units1, address recipient, bytes calldata note) external;
}

/// Holds tokens for the account that deployed it.
abstract contract Purse {
    address public immutable owner = msg.sender;

    modifier onlyOwner() {
        require(msg.sender == owner, "owner");
        _;
    }

    function take(address token, uint256 units) external onlyOwner {
        push(token, owner, units);
    }

    function push(address token, address recipient, uint256 units) internal {
        move(token, abi.encodeCall(Token.transfer, (recipient, units)));
    }

    /// A transfer has worked if it returns true or, as USDT's does, nothing.
    function move(address token, bytes memory transfer) internal {
        bool moved;
        assembly ("memory-safe") {
            if call(gas(), token, 0, add(transfer, 32), mload(transfer), 0, 32) {
                switch returndatasize()
                case 0 { moved := gt(extcodesize(token), 0) }
                default { moved := and(gt(returndatasize(), 31), eq(mload(0), 1)) }
            }
        }
        require(moved, "token");
    }
}

/// Trades between two pools with a flash swap, so it needs no capital. Gains stay here as wrapped coins.
contract Arbitrage is Purse {
    struct Trade {
        address buy;
        address sell;
        address token;
        bool coinFirst; // the wrapped coin is token0 of both pools
        uint256 tokens;
        uint256 cost;
        uint256 proceeds;
    }

    /// Tells the bot which pool to set aside.
    error Refused(address pool);

    address public immutable wrapped;
    address private transient expectedCaller;
    bytes32 private transient expectedNote; // the note passes through the pool, which could change it

    constructor(address wrappedCoin) {
        wrapped = wrappedCoin;
    }

    receive() external payable {
        require(msg.sender == wrapped, "token"); // nothing could take other coins out again
    }

    /// The first seven arguments are a Trade.
    function run(address buy, address, address, bool coinFirst, uint256 tokens, uint256 cost, uint256 proceeds,
                 uint256 pay, address settlement) external onlyOwner {
        require(cost + pay <= proceeds, "loss");
        borrow(buy, !coinFirst, tokens);
        Token(wrapped).withdraw(pay);
        (bool paid,) = settlement.call{value: pay}("");
        require(paid, "pay");
    }

    function uniswapV2Call(address, uint256, uint256, bytes calldata note) external {
        require(expectedCaller != address(0) && msg.sender == expectedCaller, "lender");
        require(keccak256(note) == expectedNote, Refused(msg.sender));
        delete expectedCaller;
        Trade memory trade = abi.decode(note, (Trade));
        uint256 held = Token(wrapped).balanceOf(address(this));
        push(trade.token, trade.sell, trade.tokens);
        draw(trade.sell, trade.coinFirst, trade.proceeds, note[:0]);
        require(Token(wrapped).balanceOf(address(this)) >= held + trade.proceeds, Refused(trade.sell));
        push(wrapped, trade.buy, trade.cost);
    }

    function borrow(address pool, bool token0, uint256 units) private {
        bytes calldata note = msg.data[4:4 + 7 * 32];
        expectedCaller = pool;
        expectedNote = keccak256(note);
        draw(pool, token0, units, note);
        // A pool that skipped the callback would have the bid paid from earlier gains.
        require(expectedCaller == address(0), Refused(pool));
    }

    function draw(address pool, bool token0, uint256 units, bytes calldata note) private {
        try Pool(pool).swap(token0 ? units : 0, token0 ? 0 : units, address(this), note) {
        } catch (bytes memory reason) {
            bool fromCallback = bytes4(reason) == Refused.selector
                || keccak256(reason) == keccak256(abi.encodeWithSignature("Error(string)", "token"));
            require(fromCallback, Refused(pool));
            assembly ("memory-safe") { revert(add(reason, 32), mload(reason)) }
        }
    }
}

/// A market maker's inventory. Anybody may fill a quote that the owner has signed (EIP-712), whole or in parts.
contract Desk is Purse {
    struct Quote {
        address gives;
        address takes;
        uint256 most;
        uint256 price;
        uint64 until;
        uint64 nonce;
    }

    event Filled(uint64 indexed nonce, address indexed by, uint256 gave, uint256 took);

    /// Quotes with one nonce share this count, so a renewed quote offers nothing twice.
    mapping(uint64 nonce => uint256 units) public given;
    /// The lowest nonce that has not been cancelled.
    uint64 public least;

    function domain() public view returns (bytes32) {
        bytes32 kind = keccak256("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)");
        return keccak256(abi.encode(kind, keccak256("Desk"), keccak256("1"), block.chainid, this));
    }

    function digest(Quote calldata quote) public view returns (bytes32) {
        bytes32 kind = keccak256("Quote(address gives,address takes,uint256 most,uint256 price,uint64 until,uint64 nonce)");
        return keccak256(bytes.concat(hex"1901", domain(), keccak256(abi.encode(kind, quote))));
    }

    /// Fills are counted by nonce, so the second form of a signature gains nothing.
    function fill(Quote calldata quote, uint256 units, uint8 v, bytes32 r, bytes32 s) external {
        require(ecrecover(digest(quote), v, r, s) == owner, "signature");
        require(least <= quote.nonce && block.timestamp <= quote.until, "over");
        uint256 total = given[quote.nonce] += units;
        require(units != 0 && total <= quote.most, "filled");
        uint256 cost = (units * quote.price - 1) / quote.most + 1;
        emit Filled(quote.nonce, msg.sender, units, cost);
        move(quote.takes, abi.encodeCall(Token.transferFrom, (msg.sender, address(this), cost)));
        push(quote.gives, msg.sender, units);
    }

    function cancel(uint64 below) external onlyOwner {
        if (below > least) least = below;
    }
}
