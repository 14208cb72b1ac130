pragma circom 2.1.5;
// A main component with 256 public signals.

template Wide() {
    signal input start;
    signal output values[256];
    values[0] <== start;
    for (var i = 1; i < 256; i++) values[i] <== values[i - 1] * values[i - 1] + i;
}

component main = Wide();
