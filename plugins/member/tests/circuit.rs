//! The circuit under halo2's mock prover, over both fields.
//!
//! The dishonest witnesses are made by hand, past the checks of the plugin.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use aureole_audit::audit_examples;
use aureole_member::{Group, Member, MemberCircuit, Opening, Poseidon, commitment, nullifier};
use aureole_sdk::{Fp, Over, bn254::Fr};
use halo2_proofs::dev::MockProver;

const K: u32 = 9;

/// A witness with the public inputs that the prover states.
#[derive(Clone)]
struct Attempt<F> {
    opening: Opening<F>,
    /// Root, last index, nullifier, scope and message.
    public: [F; 5],
}

impl<F: Poseidon> Attempt<F> {
    /// Message 1 in scope 7, for the group of these commitments.
    fn new(group: &[F], secret: u64, index: u32, siblings: &[F]) -> Self {
        let group = Group::new(group.to_vec()).unwrap();
        let [secret, scope, message] = [secret, 7, 1].map(F::from);
        let (last, siblings) = (group.last_index(), siblings.to_vec());
        Self {
            public: [
                group.root(),
                F::from(u64::from(last)),
                nullifier(scope, secret),
                scope,
                message,
            ],
            opening: Opening {
                secret,
                scope,
                message,
                index,
                last,
                siblings,
            },
        }
    }

    fn circuit(&self) -> MemberCircuit<F> {
        MemberCircuit::new(self.opening.siblings.len() as u32).with_opening(&self.opening)
    }

    fn passes(&self) -> bool {
        let prover = MockProver::run(K, &self.circuit(), vec![self.public.to_vec()]);
        prover.unwrap().verify().is_ok()
    }
}

fn commitments<F: Poseidon, const N: usize>(secrets: [u64; N]) -> [F; N] {
    secrets.map(|secret| commitment(F::from(secret)))
}

#[test]
fn only_a_members_secret_passes() {
    fn over<F: Poseidon>() {
        let group @ [a, b, c] = commitments::<F, 3>([11, 22, 33]);
        assert!(Attempt::new(&group, 22, 1, &[a, c]).passes());
        assert!(Attempt::new(&group, 33, 2, &[F::ZERO, F::poseidon([a, b])]).passes());
        assert!(!Attempt::new(&group, 44, 1, &[a, c]).passes());
        assert!(!Attempt::new(&group, 22, 0, &[a, c]).passes());
    }
    over::<Fp>();
    over::<Fr>();
}

#[test]
fn a_member_gets_no_second_nullifier_in_a_scope() {
    fn over<F: Poseidon>() {
        let group @ [a, _] = commitments::<F, 2>([11, 22]);
        let honest = Attempt::new(&group, 22, 1, &[a]);

        let mut of_another_secret = honest.clone();
        of_another_secret.public[2] = nullifier(honest.opening.scope, F::from(23));
        assert!(!of_another_secret.passes());

        let mut of_another_scope = honest.clone();
        of_another_scope.opening.scope = F::from(8);
        of_another_scope.public[2] = nullifier(F::from(8), honest.opening.secret);
        assert!(!of_another_scope.passes());
        of_another_scope.public[3] = F::from(8);
        assert!(of_another_scope.passes());
    }
    over::<Fp>();
    over::<Fr>();
}

#[test]
fn a_member_who_joins_with_the_root_of_two_commitments_cannot_use_them() {
    fn over<F: Poseidon>() {
        let [a, b, c, d] = commitments::<F, 4>([11, 22, 33, 44]);
        let group = [a, b, F::poseidon([c, d])];
        let siblings = [c, F::poseidon([a, b])];
        let mut attempt = Attempt::new(&group, 44, 3, &siblings);
        assert!(!attempt.passes());
        attempt.opening.last = 3;
        assert!(!attempt.passes());
        attempt.public[1] = F::from(3);
        assert!(!attempt.passes());
        attempt.public[0] += F::ONE;
        assert!(attempt.passes(), "the path is that of a group of four");
    }
    over::<Fp>();
    over::<Fr>();
}

#[test]
fn an_outsider_cannot_open_the_node_above_a_removed_member() {
    fn over<F: Poseidon>() {
        let [a, b, c] = commitments::<F, 3>([11, 22, 33]);
        let mut attempt = Attempt::new(&[a, F::ZERO, b, c], 0, 0, &[F::poseidon([b, c])]);
        (attempt.opening.secret, attempt.opening.last) = (a, 1);
        attempt.public[1] = F::ONE;
        attempt.public[2] = nullifier(attempt.opening.scope, a);
        assert!(!attempt.passes());
        attempt.public[0] -= F::from(2);
        assert!(attempt.passes(), "the path is that of a group of two");
    }
    over::<Fp>();
    over::<Fr>();
}

#[test]
fn the_search_finds_no_missing_constraint() {
    audit_examples::<Member>().unwrap();
    audit_examples::<Over<Member, Fr>>().unwrap();
}
