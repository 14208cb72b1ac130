pragma circom 2.2.0;
// Each shape that an input can have, and each way in which the witness module can refuse one.

bus Point() {
    signal x;
    signal y;
}

function quotient(a, b) {
    return a \ b;
}

template Bit() {
    signal input in;
    in * (in - 1) === 0;
}

template Shapes() {
    input Point() corners[2];
    signal input isFlipped;
    signal input matrix[2][2];
    signal input tileSize;
    signal input none[0];
    signal input unused;
    signal output area;
    output Point() sums;

    Bit()(isFlipped);
    signal width <== corners[1].x - corners[0].x;
    signal size <== width * (corners[1].y - corners[0].y);
    area <== size * (1 - 2 * isFlipped);
    signal tiles <-- quotient(width, tileSize);
    tiles * tileSize === width;
    sums.x <== matrix[0][0] + 2 * matrix[0][1];
    sums.y <== matrix[1][0] * matrix[1][1];
    log("area", area);
}

// circom orders public inputs by their declaration, not by this list.
component main {public [tileSize, isFlipped]} = Shapes();
