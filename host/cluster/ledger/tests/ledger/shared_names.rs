//! A name means another owner's plugin only after the tenant has chosen that owner, and then stays with it.

use aureole_ledger::commands::{
    ConfigurePlugin, PutTenant, RaiseLevel, RegisterPlugin, RetirePlugin, SharePlugin,
};
use aureole_ledger::{
    Command, LEVEL, NAME_OWNERS_LEVEL, Naming, Outcome, State, TenantId, Visibility,
};

use crate::kit::{Ledger, digest, inspected, task_id};

/// Three tenants, and plugins of one name. Each component is named after its version.
struct Market(Ledger, u8);

fn tenant(name: &str) -> TenantId {
    name.parse().unwrap()
}

impl Market {
    fn at(level: u32) -> Self {
        let mut market = Self(Ledger::new(), 0);
        market.accept(RaiseLevel { level });
        for name in ["customer", "stranger", "vendor"] {
            market.accept(PutTenant {
                tenant: tenant(name),
                weight: None,
                quotas: None,
                suspended: None,
                actor: "operator".into(),
                now: 0,
            });
        }
        market
    }

    /// Applies a command, and continues from a snapshot.
    #[track_caller]
    fn accept(&mut self, command: impl Into<Command>) {
        let outcome = self.0.apply(&command.into());
        assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
        self.0.state = State::decode(&self.0.state.encode().unwrap()).unwrap();
    }

    fn upload(&mut self, by: &str, version: &str) {
        self.1 += 1;
        let is_new = self.0.state.plugin(&digest(version)).is_none();
        self.accept(RegisterPlugin {
            component: digest(version),
            bytes: 1000,
            task: task_id(self.1),
            now: 0,
            tenant: tenant(by),
        });
        if is_new {
            let attempt = self.0.lease(self.1, "w");
            self.0.complete(attempt, "w", inspected("plugin", version));
        }
    }

    fn show(&mut self, by: &str, version: &str, visibility: Visibility) {
        self.accept(SharePlugin {
            component: digest(version),
            tenant: tenant(by),
            visibility,
            actor: "author".into(),
            now: 0,
        });
    }

    /// Uploads a version and shares it with the customer.
    fn offer(&mut self, by: &str, version: &str) {
        self.upload(by, version);
        self.show(by, version, Visibility::Shared([tenant("customer")].into()));
    }

    fn retire(&mut self, by: &str, version: &str) {
        self.accept(RetirePlugin {
            component: digest(version),
            now: 0,
            tenant: Some(tenant(by)),
            actor: "author".into(),
        });
    }

    fn pin(&mut self, by: &str, version: &str) {
        self.accept(ConfigurePlugin {
            component: digest(version),
            tenant: tenant(by),
            naming: Some(Naming::Pinned),
            declared: false,
            use_only: None,
            actor: "author".into(),
            now: 0,
        });
    }

    /// The version that the bare name means for the customer.
    fn meaning(&self) -> Option<&str> {
        let plugin = self.0.state.latest_plugin(&tenant("customer"), "plugin")?;
        Some(&plugin.facts.as_ref()?.version)
    }

    fn knows(&self, version: &str) -> bool {
        let state = &self.0.state;
        (state.plugin_version(&tenant("customer"), "plugin", version)).is_some()
    }
}

#[test]
fn a_stranger_gets_no_name_that_the_customer_knows_however_its_owner_withdraws() {
    let withdrawals: [fn(&mut Market, &str); 2] = [
        |market, owner| market.retire(owner, "1.0.0"),
        |market, owner| market.show(owner, "1.0.0", Visibility::Private),
    ];
    for withdraw in withdrawals {
        for owner in ["vendor", "default", "customer"] {
            let mut market = Market::at(LEVEL);
            market.offer(owner, "1.0.0");
            if owner == "vendor" {
                market.pin("customer", "1.0.0");
            }
            if owner == "default" {
                market.show(owner, "1.0.0", Visibility::Public);
            }
            market.offer("stranger", "9.9.9");
            assert_eq!(market.meaning(), Some("1.0.0"), "{owner}");
            assert!(market.knows("1.0.0") && !market.knows("9.9.9"), "{owner}");
            withdraw(&mut market, owner);
            assert_ne!(market.meaning(), Some("9.9.9"), "{owner}");
            assert!(!market.knows("9.9.9"), "{owner}");
        }
    }
}

#[test]
fn a_name_that_was_public_is_not_free_for_a_stranger() {
    let mut market = Market::at(LEVEL);
    market.upload("default", "1.0.0");
    market.show("default", "1.0.0", Visibility::Public);
    market.retire("default", "1.0.0");
    market.offer("stranger", "9.9.9");
    assert_eq!((market.meaning(), market.knows("9.9.9")), (None, false));
    market.offer("default", "2.0.0");
    assert_eq!(market.meaning(), Some("2.0.0"));
}

#[test]
fn a_stranger_with_the_vendors_bytes_neither_rolls_the_name_back_nor_keeps_it_alive() {
    let mut market = Market::at(LEVEL);
    market.offer("vendor", "1.0.0");
    market.pin("customer", "1.0.0");
    market.offer("vendor", "2.0.0");
    market.offer("stranger", "1.0.0");
    market.pin("stranger", "1.0.0");
    assert_eq!(market.meaning(), Some("2.0.0"));
    // The customer's choice of a version that already has the name gives the stranger no say.
    market.pin("customer", "1.0.0");
    assert_eq!(market.meaning(), Some("2.0.0"));
    market.retire("vendor", "1.0.0");
    market.retire("vendor", "2.0.0");
    assert_eq!((market.meaning(), market.knows("1.0.0")), (None, false));
}

#[test]
fn the_customer_moves_a_name_to_another_owner_and_then_follows_that_owner() {
    let mut market = Market::at(LEVEL);
    market.offer("stranger", "9.9.9");
    assert_eq!((market.meaning(), market.knows("9.9.9")), (None, false));
    market.pin("customer", "9.9.9");
    market.offer("vendor", "1.0.0");
    market.pin("customer", "1.0.0");
    assert_eq!(market.meaning(), Some("1.0.0"));
    market.offer("vendor", "2.0.0");
    assert_eq!(
        (market.meaning(), market.knows("9.9.9")),
        (Some("2.0.0"), false)
    );
}

#[test]
fn an_upgrade_binds_the_names_that_were_shared_before() {
    type Past = fn(&mut Market);
    let pasts: [(Past, Option<&str>); 4] = [
        (|_| (), Some("1.0.0")),
        (|market| market.retire("vendor", "1.0.0"), None),
        (|market| market.offer("stranger", "1.0.0"), Some("1.0.0")),
        (|market| market.offer("stranger", "8.0.0"), None),
    ];
    for (past, meaning) in pasts {
        let mut market = Market::at(NAME_OWNERS_LEVEL - 1);
        market.offer("vendor", "1.0.0");
        past(&mut market);
        assert_eq!(market.meaning(), meaning);
        market.accept(RaiseLevel { level: LEVEL });
        market.offer("stranger", "9.9.9");
        assert_eq!((market.meaning(), market.knows("9.9.9")), (meaning, false));
    }
}
