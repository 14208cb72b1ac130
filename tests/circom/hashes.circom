pragma circom 2.1.5;
// Poseidon in seven widths, for which circom writes more code than a plugin may have. Also each kind of division.
include "circomlib/circuits/poseidon.circom";

template Hash(width) {
    signal input first;
    signal output out;
    signal values[width];
    for (var i = 0; i < width; i++) values[i] <== first + i;
    out <== Poseidon(width)(values);
}

template Hashes() {
    var widths[7] = [1, 2, 3, 4, 5, 12, 16];
    signal input first;
    signal output hashes[7];
    for (var i = 0; i < 7; i++) hashes[i] <== Hash(widths[i])(first);

    // These have no constraints, and only show that the witness is that of circom.
    signal output quotient <-- hashes[0] \ 77777777777777777777777;
    signal output remainder <-- hashes[1] % 1000003;
    signal output inverse <-- 1 / hashes[2];
    signal output inverseOfZero <-- 1 / (first - 5);
}

component main = Hashes();
