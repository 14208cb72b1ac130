//! Which claims a cluster takes for its own.

use aureole_ledger::commands::SharedService::{Archive, Store};
use aureole_ledger::commands::{BranchLog, LogBranch, RaiseLevel, RecordClaim};
use aureole_ledger::limits::CLAIMS_KEPT;
use aureole_ledger::{LEVEL, State};

#[test]
fn a_standing_claim_outlives_any_number_of_failed_writes_but_no_restore() {
    let mut state = State::new();
    let _ = state.apply(&RaiseLevel { level: LEVEL }.into());
    for claim in 0..1000 {
        let record = RecordClaim {
            service: Store,
            claim,
            standing: vec![0, 5000],
        };
        let _ = state.apply(&record.into());
    }
    let known = state.claims(Store);
    assert_eq!(
        (known.len(), known[0], known.last()),
        (CLAIMS_KEPT, 0, Some(&999))
    );
    assert!(!known.contains(&5000) && state.claims(Archive).is_empty());
    assert_eq!(State::decode(&state.encode().unwrap()).unwrap(), state);

    let branch = LogBranch {
        id: 1,
        predecessor: 2,
        size: 0,
    };
    let _ = state.apply(&BranchLog { branch, now: 1 }.into());
    assert!(state.claims(Store).is_empty());
}
