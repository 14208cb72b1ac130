//! An owner chooses the version that a name means, and whether sharing discloses the code.

use aureole_ledger::commands::{
    ConfigurePlugin, PutTenant, RaiseLevel, RegisterPlugin, RetirePlugin, RevokeVerifyingKey,
    SharePlugin, SignPlugin,
};
use aureole_ledger::limits::{AWAITED_PLUGINS_MAX, LATER_SIGNERS_MAX};
use aureole_ledger::{
    Command, Completion, LEVEL, Naming, Outcome, Signer, State, TenantId, Visibility,
};

use crate::kit::{Ledger, digest, facts, inspected, task_id};

fn tenant(name: &str) -> TenantId {
    name.parse().unwrap()
}

/// Applies a command, and continues from a snapshot.
#[track_caller]
fn accept(ledger: &mut Ledger, command: impl Into<Command>) {
    let outcome = ledger.apply(&command.into());
    assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
    ledger.state = State::decode(&ledger.state.encode().unwrap()).unwrap();
}

/// The default tenant has two public versions. Each component is named after its version.
fn two_versions() -> Ledger {
    let mut ledger = Ledger::new();
    accept(&mut ledger, RaiseLevel { level: LEVEL });
    let acme = PutTenant {
        tenant: tenant("acme"),
        weight: None,
        quotas: None,
        suspended: None,
        actor: "operator".into(),
        now: 0,
    };
    accept(&mut ledger, acme);
    for (version, task) in [("1.0.0", 1), ("2.0.0", 2)] {
        ledger.add_plugin(version, "plugin", version, task);
        accept(&mut ledger, share("default", version, Visibility::Public));
    }
    ledger
}

fn name(by: &str, version: &str, naming: Naming) -> ConfigurePlugin {
    ConfigurePlugin {
        component: digest(version),
        tenant: tenant(by),
        naming: Some(naming),
        declared: false,
        use_only: None,
        actor: "author".into(),
        now: 0,
    }
}

fn share(by: &str, version: &str, visibility: Visibility) -> SharePlugin {
    SharePlugin {
        component: digest(version),
        tenant: tenant(by),
        visibility,
        actor: "author".into(),
        now: 0,
    }
}

fn upload(by: &str, version: &str) -> RegisterPlugin {
    RegisterPlugin {
        component: digest(version),
        bytes: 1000,
        task: task_id(9),
        now: 0,
        tenant: tenant(by),
    }
}

fn retire(version: &str) -> RetirePlugin {
    RetirePlugin {
        component: digest(version),
        now: 0,
        tenant: Some(TenantId::default()),
        actor: "author".into(),
    }
}

fn meant(ledger: &Ledger, by: &str) -> String {
    let plugin = ledger.state.latest_plugin(&tenant(by), "plugin").unwrap();
    plugin.facts.clone().unwrap().version
}

#[test]
fn a_pin_holds_for_all_callers_until_the_next_pin_or_the_retirement() {
    let mut ledger = two_versions();
    accept(&mut ledger, name("default", "2.0.0", Naming::Pinned));
    accept(&mut ledger, name("default", "1.0.0", Naming::Pinned));
    ledger.add_plugin("3.0.0", "plugin", "3.0.0", 3);
    ledger.add_plugin("other", "other", "1.0.0", 4);
    accept(&mut ledger, name("default", "other", Naming::Pinned));
    assert_eq!(
        ["default", "acme"].map(|by| meant(&ledger, by)),
        ["1.0.0"; 2]
    );
    accept(&mut ledger, retire("1.0.0"));
    let again = name("default", "1.0.0", Naming::Pinned).into();
    assert_eq!(ledger.refusal(&again).code().code, "plugin.retired");
    accept(&mut ledger, upload("default", "1.0.0"));
    assert_eq!(
        ["default", "acme"].map(|by| meant(&ledger, by)),
        ["3.0.0", "2.0.0"]
    );
}

#[test]
fn a_tenant_with_the_same_bytes_moves_the_name_only_for_itself() {
    let mut ledger = two_versions();
    let pin = name("other", "1.0.0", Naming::Pinned);
    assert_eq!(
        ledger.refusal(&pin.clone().into()).code().code,
        "plugin.unknown"
    );
    accept(&mut ledger, upload("other", "1.0.0"));
    accept(&mut ledger, pin);
    let victims = Visibility::Shared(["default", "acme"].map(tenant).into());
    accept(&mut ledger, share("other", "1.0.0", victims));
    assert_eq!(
        ["default", "acme", "other"].map(|by| meant(&ledger, by)),
        ["2.0.0", "2.0.0", "1.0.0"]
    );
}

#[test]
fn an_upload_on_standby_takes_no_callers_of_an_own_or_a_public_version() {
    for by in ["default", "acme"] {
        let mut ledger = two_versions();
        accept(&mut ledger, name(by, "3.0.0", Naming::Standby));
        accept(&mut ledger, upload(by, "3.0.0"));
        let attempt = ledger.lease(9, "w");
        ledger.complete(attempt, "w", inspected("plugin", "3.0.0"));
        assert_eq!(meant(&ledger, by), "2.0.0");
        accept(&mut ledger, name(by, "3.0.0", Naming::Automatic));
        assert_eq!(meant(&ledger, by), "3.0.0");
    }
}

#[test]
fn a_name_passes_over_an_untrusted_version_unless_that_is_pinned() {
    let mut ledger = two_versions();
    for (naming, expected) in [(Naming::Automatic, "1.0.0"), (Naming::Pinned, "2.0.0")] {
        accept(&mut ledger, name("default", "2.0.0", naming));
        let found = ledger
            .state
            .default_plugin(&tenant("acme"), "plugin", |it| {
                it.component != digest("2.0.0")
            });
        assert_eq!(found.unwrap().component, digest(expected));
    }
}

#[test]
fn standby_without_an_upload_takes_bounded_room() {
    let mut ledger = two_versions();
    let versions: Vec<_> = (0..2 * AWAITED_PLUGINS_MAX)
        .map(|it| it.to_string())
        .collect();
    accept(&mut ledger, name("default", "2.0.0", Naming::Standby));
    for version in &versions {
        accept(&mut ledger, name("default", version, Naming::Standby));
    }
    let namings = versions.iter().map(|it| {
        ledger
            .state
            .plugin_settings(&tenant("default"), &digest(it))
            .naming
    });
    assert_eq!(
        namings.filter(|it| *it == Naming::Standby).count(),
        AWAITED_PLUGINS_MAX
    );
    assert_eq!(meant(&ledger, "default"), "1.0.0");
}

#[test]
fn no_command_of_an_earlier_release_discloses_the_code_again() {
    let mut ledger = two_versions();
    let downloads = |ledger: &Ledger, by| {
        let plugin = ledger.state.plugin(&digest("1.0.0")).unwrap();
        ledger.state.may_download(&tenant(by), plugin)
    };
    assert!(downloads(&ledger, "acme"));
    let withhold = Command::from(ConfigurePlugin {
        use_only: Some(true),
        ..name("default", "1.0.0", Naming::Automatic)
    });
    assert_eq!(withhold.level(), 10);
    for command in [
        withhold,
        share("default", "1.0.0", Visibility::Private).into(),
        share(
            "default",
            "1.0.0",
            Visibility::Shared([tenant("acme")].into()),
        )
        .into(),
        retire("1.0.0").into(),
        upload("default", "1.0.0").into(),
        share("default", "1.0.0", Visibility::Public).into(),
    ] {
        accept(&mut ledger, command);
        assert!(downloads(&ledger, "default") && !downloads(&ledger, "acme"));
    }
}

#[test]
fn from_level_10_a_plugin_has_its_first_signer_and_the_newest_ones() {
    for (level, later) in [(9, 0), (10, LATER_SIGNERS_MAX)] {
        let mut ledger = Ledger::with_plugin("a");
        accept(&mut ledger, RaiseLevel { level });
        let (component, all) = (digest("a"), (0..20).map(|it| Signer::from_bytes([it; 32])));
        for signer in all.clone().flat_map(|it| [it, it]) {
            accept(&mut ledger, SignPlugin { component, signer });
        }
        let signers = ledger.state.plugin(&component).unwrap().signers();
        assert!(signers.eq(all.clone().take(1).chain(all.skip(20 - later))));
    }
}

#[test]
fn a_retirement_keeps_the_readers_of_earlier_circuits_from_level_11_on() {
    for (level, is_kept) in [(10, false), (LEVEL, true)] {
        let (mut ledger, earlier) = Ledger::with_circuit();
        accept(&mut ledger, RaiseLevel { level });
        accept(
            &mut ledger,
            share("default", "component", Visibility::Public),
        );
        accept(&mut ledger, retire("component"));
        accept(&mut ledger, upload("default", "component"));
        ledger.now += 1;
        let later = ledger.circuit_command("component", "later", 7);
        accept(&mut ledger, later);
        let state = &ledger.state;
        let read = state
            .circuits()
            .filter(|it| state.may_read(&tenant("acme"), it));
        assert_eq!(
            Vec::from_iter(read.map(|it| it.id)),
            Vec::from_iter(is_kept.then_some(earlier))
        );
    }
}

#[test]
fn a_second_retirement_keeps_the_share_but_adds_no_circuit_to_it_from_level_12_on() {
    for (level, is_kept) in [(11, false), (LEVEL, true)] {
        let (mut ledger, earlier) = Ledger::with_circuit();
        accept(&mut ledger, RaiseLevel { level });
        accept(
            &mut ledger,
            share("default", "component", Visibility::Public),
        );
        accept(&mut ledger, retire("component"));
        accept(&mut ledger, upload("default", "component"));
        ledger.now += 1;
        let later = ledger.circuit_command("component", "later", 7);
        accept(&mut ledger, later);
        accept(&mut ledger, retire("component"));
        let read_by = |name| {
            let (state, reader) = (&ledger.state, tenant(name));
            let read = state.circuits().filter(|it| state.may_read(&reader, it));
            Vec::from_iter(read.map(|it| it.id))
        };
        assert_eq!(read_by("acme"), Vec::from_iter(is_kept.then_some(earlier)));
        assert_eq!(read_by("default").len(), 2);
    }
}

/// Uploads a version whose default circuit has this key.
fn add_with_key(ledger: &mut Ledger, version: &str, key: &str, task: u8) {
    let _ = ledger.register_plugin(version, task);
    let attempt = ledger.lease(task, "inspector");
    let inspection = Completion::PluginInspected {
        name: "plugin".to_owned(),
        version: version.to_owned(),
        description: digest("description"),
        default_params: Some(digest("params")),
        default_circuit: Some(facts(key)),
    };
    ledger.complete(attempt, "inspector", inspection);
}

#[test]
fn a_name_does_not_move_to_a_revoked_key() {
    type Change = fn(&mut Ledger);
    let changes: [(Change, &str); 5] = [
        (|_| {}, "3.0.0"),
        (|it| add_with_key(it, "6.0.0", "weak", 6), "3.0.0"),
        (
            |it| {
                add_with_key(it, "6.0.0", "sound", 6);
                accept(it, retire("3.0.0"));
            },
            "6.0.0",
        ),
        (|it| accept(it, retire("3.0.0")), "2.0.0"),
        (
            |it| {
                accept(it, retire("4.0.0"));
                accept(it, name("default", "3.0.0", Naming::Automatic));
                accept(it, upload("default", "4.0.0"));
            },
            "3.0.0",
        ),
    ];
    for (change, expected) in changes {
        let mut ledger = two_versions();
        add_with_key(&mut ledger, "3.0.0", "sound", 3);
        add_with_key(&mut ledger, "4.0.0", "weak", 4);
        let revoke = RevokeVerifyingKey {
            key: facts("weak").key_digest,
            reason: "a constraint is missing".into(),
            actor: "author".into(),
            now: 0,
        };
        accept(&mut ledger, revoke);
        assert_eq!(meant(&ledger, "default"), "4.0.0");
        accept(&mut ledger, name("default", "3.0.0", Naming::Pinned));
        let pin = name("default", "4.0.0", Naming::Pinned).into();
        assert_eq!(ledger.refusal(&pin).code().code, "verifying_key.revoked");
        change(&mut ledger);
        assert_eq!(meant(&ledger, "default"), expected);
        // The newest version has the revoked key.
        if expected == "3.0.0" {
            accept(&mut ledger, name("default", "3.0.0", Naming::Automatic));
            assert_eq!(meant(&ledger, "default"), expected);
        }
    }
}
