// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {IVerifier} from "./Verifier.sol";

/// Accepts each nullifier once. A prover can make many proofs of one statement, so never store a proof's hash.
///
/// Each public input that has a constant below must have that value, which is from the proof in `test/proof.json`.
///
/// Before you use it: compare the other public inputs with your state, such as an amount. Anybody can copy a
/// pending proof, so make the beneficiary a public input and do not rely on `msg.sender`.
contract App {
    /// The statements in one proof, and the public inputs of each.
    uint256 private constant STATEMENTS = %STATEMENTS%;
    uint256 private constant INPUTS = %INPUTS%;
    /// The nullifier is the hash of the public input `%NULLIFIER%`.
    uint256 private constant NULLIFIER_START = %START%;
    uint256 private constant NULLIFIER_END = %END%;%CONSTANTS%

    IVerifier public immutable VERIFIER;
    mapping(bytes32 nullifier => bool) public spent;

    event Spent(bytes32 indexed nullifier);

    error InvalidProof();
    error OtherFixedInput();
    error AlreadySpent();

    constructor(IVerifier verifier) {
        VERIFIER = verifier;
    }

    function submit(uint256[] calldata publicInputs, bytes calldata proof) external {
        if (!VERIFIER.verify(publicInputs, proof)) revert InvalidProof();
        for (uint256 i = 0; i < STATEMENTS; i++) {
            uint256[] calldata values = publicInputs[i * INPUTS:];%COMPARISONS%
            bytes32 nullifier = nullifierOf(values);
            if (spent[nullifier]) revert AlreadySpent();
            spent[nullifier] = true;
            emit Spent(nullifier);
        }
    }

    function nullifierOf(uint256[] calldata publicInputs) public pure returns (bytes32) {
        return keccak256(abi.encodePacked(publicInputs[NULLIFIER_START:NULLIFIER_END]));
    }
}
