// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {App} from "../src/App.sol";
import {%VERIFIER%} from "../src/Verifier.sol";
import {VM} from "./Vm.sol";

contract Deploy {
    /// Tells `forge build --sizes` that this contract is never deployed.
    bool public constant IS_SCRIPT = true;

    function run() external returns (%VERIFIER% verifier, App app) {
        VM.startBroadcast();
        verifier = new %VERIFIER%();
        app = new App(verifier);
        VM.stopBroadcast();
    }
}
