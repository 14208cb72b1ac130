//! Which markers a cluster takes for its own.

use aureole_ledger::commands::SharedService::{Archive, Store};
use aureole_ledger::commands::{BranchLog, LogBranch, RaiseLevel, RecordMarker};
use aureole_ledger::limits::CLAIMS_KEPT;
use aureole_ledger::{LEVEL, State};

#[test]
fn a_standing_marker_outlives_any_number_of_failed_writes_but_no_restore() {
    let mut state = State::new();
    let _ = state.apply(&RaiseLevel { level: LEVEL }.into());
    for marker in 0..1000 {
        let record = RecordMarker {
            service: Store,
            marker,
            standing: vec![0, 5000],
        };
        let _ = state.apply(&record.into());
    }
    let known = state.ownership_markers(Store);
    assert_eq!(
        (known.len(), known[0], known.last()),
        (CLAIMS_KEPT, 0, Some(&999))
    );
    assert!(!known.contains(&5000) && state.ownership_markers(Archive).is_empty());
    assert_eq!(State::decode(&state.encode().unwrap()).unwrap(), state);

    let branch = LogBranch {
        id: 1,
        predecessor: 2,
        size: 0,
    };
    let _ = state.apply(&BranchLog { branch, now: 1 }.into());
    assert!(state.ownership_markers(Store).is_empty());
}
