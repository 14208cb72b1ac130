// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {VM} from "../script/Vm.sol";
import {App} from "../src/App.sol";
import {%VERIFIER%} from "../src/Verifier.sol";

contract AppTest {
    /// The modulus of the circuit's field.
    uint256 private constant MODULUS = %MODULUS%;

    App private app;
    uint256[] private publicInputs;
    bytes private proof;

    function setUp() public {
        app = new App(new %VERIFIER%());
        string memory json = VM.readFile("test/proof.json");
        publicInputs = VM.parseJsonUintArray(json, ".publicInputs");
        proof = VM.parseJsonBytes(json, ".proof");
    }

    function test_AProofIsAcceptedOnce() public {
        app.submit(publicInputs, proof);
        require(app.spent(app.nullifierOf(publicInputs)), "the nullifier is not stored");
        VM.expectRevert(App.AlreadySpent.selector);
        app.submit(publicInputs, proof);
    }

    function test_AChangedProofIsRefused() public {
        proof[proof.length / 2] ^= 0x01;
        expectRefusal();
    }

    function test_AnotherPublicInputIsRefused() public {
        publicInputs[0] ^= 1;
        expectRefusal();
    }

    function test_APublicInputHasOneEncoding() public {
        publicInputs[0] += MODULUS;
        expectRefusal();
    }

    function test_APublicInputCannotMoveIntoTheProof() public {
        proof = abi.encodePacked(publicInputs[publicInputs.length - 1], proof);
        publicInputs.pop();
        expectRefusal();
    }

    function expectRefusal() private {
        VM.expectRevert(App.InvalidProof.selector);
        app.submit(publicInputs, proof);
    }
}
