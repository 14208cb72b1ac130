// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

/// The cheatcodes of Foundry that this project uses, so that it runs without forge-std.
interface Vm {
    function expectRevert(bytes4 selector) external;
    function parseJsonBytes(string calldata json, string calldata key) external pure returns (bytes memory);
    function parseJsonUintArray(string calldata json, string calldata key) external pure returns (uint256[] memory);
    function readFile(string calldata path) external view returns (string memory);
    function startBroadcast() external;
    function stopBroadcast() external;
}

Vm constant VM = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));
