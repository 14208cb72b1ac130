//! Midnight's proof system: PLONK with KZG over BLS12-381.
