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

    function approve(address spender, uint256 units) external {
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
