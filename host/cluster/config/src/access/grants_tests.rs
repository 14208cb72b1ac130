//! Which tenant and role each setting gives to a token.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use std::time::Duration;

use aureole_oidc::Bearer;

use super::TokenIssuer;

/// The tenant and role of the subject `ada`, or the reason for the refusal.
fn granted(settings: &str, tenants: &[&str], roles: &[&str]) -> String {
    let text = format!("issuer = 'https://id.example'\naudience = 'aureole'\n{settings}");
    let owned = |texts: &[&str]| texts.iter().map(|&text| text.to_owned()).collect();
    let bearer = Bearer {
        subject: "ada".to_owned(),
        tenants: owned(tenants),
        roles: owned(roles),
        omits_groups: false,
        valid_for: Duration::MAX,
    };
    let grants = toml::from_str::<TokenIssuer>(&text).unwrap().grants();
    match grants.and_then(|grants| grants.caller(&bearer)) {
        Ok(caller) => format!("{} {}", caller.tenant, caller.role),
        Err(reason) => reason,
    }
}

#[test]
fn only_a_named_subject_or_a_mapped_role_of_the_operators_tenant_is_admin() {
    let mapped = "roles = { admin = 'admin' }";
    for (settings, tenant, expected) in [
        ("", "acme", "acme author"),
        ("", "default", "default author"),
        ("admins = ['bob']", "default", "default author"),
        ("admins = ['ada']", "acme", "acme admin"),
        ("admins = ['ada']", "No Tenant", "default admin"),
        (mapped, "acme", "acme author"),
        (mapped, "default", "default admin"),
    ] {
        let found = granted(settings, &[tenant], &["admin"]);
        assert_eq!(found, expected, "{settings} {tenant}");
    }
}

#[test]
fn an_organisation_named_default_is_not_the_operators_tenant() {
    let settings = "tenant_claim = 'org_name'\nroles = { admin = 'admin' }";
    let found = granted(settings, &["default"], &["admin"]);
    assert!(found.contains("access.tokens.tenants"), "{found}");
    let settings = format!("{settings}\ntenants = {{ ours = 'default' }}");
    assert_eq!(granted(&settings, &["ours"], &["admin"]), "default admin");
}

#[test]
fn several_roles_give_the_strongest() {
    let of = |roles| granted("", &["acme"], roles);
    assert_eq!(of(&["submitter", "offline", "author"]), "acme author");
    assert_eq!(of(&["auditor", "submitter"]), "acme submitter");
}

#[test]
fn a_refusal_names_the_claim_or_the_setting() {
    let maps = "tenants = { org_1 = 'acme' }\nroles = { member = 'submitter' }";
    for (settings, tenants, roles, expected) in [
        ("", &[][..], &["author"][..], "no claim aureole_tenant"),
        ("", &["acme"], &[], "no claim aureole_role"),
        ("", &["acme"], &["root"], "access.tokens.roles"),
        ("", &["acme", "other"], &["author"], "several tenants"),
        (maps, &["acme"], &["member"], "access.tokens.tenants"),
        (maps, &["org_1"], &["author"], "access.tokens.roles"),
        ("tenant = 'No Tenant'", &[], &[], "the tenant `No Tenant`"),
        ("tenant = 'a'\ntenants = { b = 'c' }", &[], &[], "either"),
    ] {
        let found = granted(settings, tenants, roles);
        assert!(found.contains(expected), "{found}");
    }
}
