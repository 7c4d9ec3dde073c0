// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

/// A token that anybody can mint, or wrap coins into. It may take a fee on transfers, or answer them with nothing.
contract Token {
    uint8 public immutable decimals;
    uint256 immutable feeBps;
    bool immutable silent;
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;

    constructor(uint8 decimals_, uint256 feeBps_, bool silent_) payable {
        (decimals, feeBps, silent) = (decimals_, feeBps_, silent_);
    }

    function set(address holder, uint256 units) public {
        balanceOf[holder] = units;
    }

    function withdraw(uint256 units) external {
        balanceOf[msg.sender] -= units;
        (bool sent,) = msg.sender.call{value: units, gas: 0}(""); // with the stipend alone, as WETH9 does
        require(sent);
    }

    function approve(address spender, uint256 units) public virtual {
        allowance[msg.sender][spender] = units;
    }

    function transfer(address to, uint256 units) external returns (bool) {
        return move(msg.sender, to, units);
    }

    function transferFrom(address from, address to, uint256 units) external returns (bool) {
        allowance[from][msg.sender] -= units;
        return move(from, to, units);
    }

    function move(address from, address to, uint256 units) private returns (bool) {
        balanceOf[from] -= units;
        balanceOf[to] += units - units * feeBps / 10000;
        if (silent) assembly { stop() }
        return true;
    }
}

/// As USDT on Ethereum, it changes an allowance only from or to 0.
contract StrictToken is Token(6, 0, true) {
    function approve(address spender, uint256 units) public override {
        require(units == 0 || allowance[msg.sender][spender] == 0);
        super.approve(spender, units);
    }
}

interface Pair {
    function swap(uint256, uint256, address, bytes calldata) external;
    function sync() external;
}

contract Router {
    /// Sells the coins that come with the call.
    function sell(Pair pair, Token coin, Token token) external payable {
        uint256 held = coin.balanceOf(address(pair));
        uint256 units = token.balanceOf(address(pair)) * msg.value * 997 / (held * 1000 + msg.value * 997);
        coin.set(address(pair), held + msg.value);
        bool coinFirst = address(coin) < address(token);
        pair.swap(coinFirst ? 0 : units, coinFirst ? units : 0, msg.sender, "");
    }

    function stock(Pair pair, Token coin, Token token, uint256 coins, uint256 units) external {
        coin.set(address(pair), coins);
        token.set(address(pair), units);
        pair.sync();
    }
}

interface Borrower {
    function uniswapV2Call(address, uint256, uint256, bytes calldata) external;
}

/// A constant-product pool with a fee of 0.3 %, and as much of Uniswap V2's interface as a searcher uses.
contract Pool {
    Token public immutable token0;
    Token public immutable token1;
    uint256 reserve0;
    uint256 reserve1;
    bool transient busy;

    constructor(Token a, Token b) {
        (token0, token1) = address(a) < address(b) ? (a, b) : (b, a);
    }

    function getReserves() external view returns (uint256, uint256, uint256) {
        return (reserve0, reserve1, 0);
    }

    function sync() public {
        require(!busy, "busy");
        (reserve0, reserve1) = (token0.balanceOf(address(this)), token1.balanceOf(address(this)));
    }

    function swap(uint256 out0, uint256 out1, address to, bytes calldata note) external {
        require(!busy, "busy");
        busy = true;
        (uint256 left0, uint256 left1, uint256 product) = (reserve0 - out0, reserve1 - out1, reserve0 * reserve1);
        if (out0 > 0) token0.transfer(to, out0);
        if (out1 > 0) token1.transfer(to, out1);
        if (note.length > 0) Borrower(to).uniswapV2Call(msg.sender, out0, out1, note);
        busy = false;
        sync();
        require(afterFee(left0, reserve0) * afterFee(left1, reserve1) >= product * 1000 ** 2, "price");
    }

    /// A reserve in thousandths, without the fee on what came in.
    function afterFee(uint256 left, uint256 held) private pure returns (uint256) {
        return left * 1000 + (held - left) * 997;
    }
}
