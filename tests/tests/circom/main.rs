//! A user of circom, from the files that circom writes to proofs. circom and snarkjs are the real programs.

mod bls12_381;
mod corpus;
mod inputs;
mod names;
mod refusals;
mod search;
mod sound;
mod team;
mod user;
mod verdicts;
mod way;
