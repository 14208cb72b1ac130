//! The commands of `docs/liabilities.md` lead from a list to files that a customer verifies without the node.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::ensure;
use aureole_servers::Need;
use aureole_tests::{Node, http};

use crate::author::{Author, checkout, follow};

const PAGE: &str = "docs/liabilities.md";
const ADA: &str = "december/customers/ada@example.org.json";

fn run(command: &mut Command) -> anyhow::Result<()> {
    ensure!(command.status()?.success(), "{command:?} failed");
    Ok(())
}

fn aureole(author: &Author, line: &str) -> anyhow::Result<aureole_tests::cli::CommandOutput> {
    author.run(&Vec::from_iter(line.split(' ')))
}

#[test]
fn one_file_binds_each_of_a_customers_balances_to_its_name_asset_and_date() -> anyhow::Result<()> {
    let (_node, custodian, output) = follow(PAGE, "several assets", false)?;
    let claim = r#""ada" in "BTC" on "2027-03-31" is 1.50000000, and it is counted in the total 1.75000001."#;
    assert!(output.contains(claim), "{output}");
    let code = |line: &str| anyhow::Ok(aureole(&custodian, line)?.code);
    assert_eq!(
        code("verify march/customers/eve.json --published march")?,
        Some(0)
    );
    let file = fs::read_to_string(custodian.path().join("march/customers/ada.json"))?;
    for (from, to) in [("ada", "bob"), ("ETH", "SOL"), ("2027-03-31", "2028-03-31")] {
        custodian.write(
            "changed.json",
            &file.replace(&format!("{from:?}"), &format!("{to:?}")),
        )?;
        assert_eq!(
            code("verify changed.json --published march")?,
            Some(1),
            "{to}"
        );
    }

    let [own, other] = ["1", "2"].map(|last| format!("{last:c>64}"));
    custodian.write("ids.csv", &format!("account,balance\n{own},1\na,5\nb,9"))?;
    let checked = custodian.json(&["liabilities", "check", "ids.csv"])?;
    aureole(&custodian, "liabilities prove ids.csv -o ids")?.text()?;
    let file = format!("ids/customers/{own}.json");
    for (id, expected) in [(own, 0), (other, 1)] {
        assert_eq!(
            code(&format!(
                "verify {file} --published ids --expect account={id}"
            ))?,
            Some(expected)
        );
    }
    let bytes = 3 * fs::metadata(custodian.path().join(file))?.len();
    let estimate = checked["estimate"]["bytes"].as_u64().unwrap_or_default();
    assert!(
        estimate.abs_diff(bytes) < bytes / 4,
        "{estimate} for {bytes}"
    );
    Ok(())
}

#[test]
fn a_second_run_proves_only_what_is_missing_and_refuses_a_changed_list() -> anyhow::Result<()> {
    let (_node, custodian, output) = follow(PAGE, "worked example", false)?;
    let claim =
        r#"The balance of "ada@example.org" is 1250.50, and it is counted in the total 11050.57."#;
    assert!(output.contains(claim), "{output}");

    let again = "liabilities prove accounts.csv -o december --output json";
    let (ada, bob) = (custodian.path().join(ADA), ADA.replace("ada", "bob"));
    let before = fs::read(&ada)?;
    fs::remove_file(custodian.path().join(&bob))?;
    let result = aureole(&custodian, again)?.json()?;
    assert_eq!(result["proved_now"], 1);
    assert_eq!(fs::read(&ada)?, before);
    let root = result["root"].as_str().unwrap_or_default();
    let compared = format!("verify {bob} --expect root={root} --expect total=11050.57");
    aureole(&custodian, &compared)?.text()?;
    for alone in ["", " --expect account=bob@example.org", " --on-node"] {
        let ran = aureole(&custodian, &format!("verify {bob}{alone}"))?;
        assert!(ran.stdout.starts_with("NOT verified"), "{ran:?}");
    }
    let other = aureole(
        &custodian,
        &format!("verify {bob} --published december --expect account=ada@example.org"),
    )?;
    assert_eq!(other.code, Some(1), "{other:?}");

    custodian.edit("accounts.csv", "9800", "9700")?;
    let refusal = aureole(&custodian, again)?;
    assert!(
        format!("{refusal:?}").contains("another list"),
        "{refusal:?}"
    );
    Ok(())
}

/// Saves the verifier's page.
fn save_page(node: &Node, folder: &Path) -> anyhow::Result<()> {
    let page = http::get(node.url(), "/verify")?;
    assert_eq!(page.status, 200);
    Ok(fs::write(folder.join("verify.html"), page.body)?)
}

fn install_package(folder: &Path) -> anyhow::Result<()> {
    let npm = |arguments: &str, package: &Path| {
        let mut npm = Command::new("npm");
        npm.args(arguments.split(' ')).arg(package);
        run(npm.args(["--offline", "--silent"]).current_dir(folder))
    };
    fs::write(folder.join("package.json"), "{}")?;
    npm("pack", &aureole_tests::modules("host/verify/page/web"))?;
    let tarball = folder.join(format!("aureole-verify-{}.tgz", aureole_tests::version()?));
    // It has the module as a file and as a script. A page loads one, and `sites.mjs` limits that to 1.25 MB.
    assert!(fs::metadata(&tarball)?.len() <= 2_500_000);
    npm("install --no-audit", &tarball)
}

mod suite_modules {
    use super::*;

    #[test]
    fn page_and_package_verify_a_customers_file_and_one_for_ethereum_while_the_node_is_stopped()
    -> anyhow::Result<()> {
        let (mut node, custodian, _) = follow(PAGE, "worked example", false)?;
        let (folder, scripts) = (
            custodian.path(),
            checkout()?.join("host/verify/verifier/tests"),
        );
        for vector in fs::read_dir(checkout()?.join("host/verify/tests/vectors"))? {
            let vector = vector?;
            fs::copy(vector.path(), folder.join(vector.file_name()))?;
        }
        fs::copy(folder.join(ADA), folder.join("customer.json"))?;
        aureole(
            &custodian,
            "prove preimage-evm --example --file ethereum.json",
        )?
        .text()?;
        aureole(&custodian, "prove range --example --file carried.html")?.text()?;
        let identity = aureole(&custodian, "member identity ada.secret")?.text()?;
        fs::write(folder.join("members.txt"), identity)?;
        for name in ["ballot", "ballot-again"] {
            let group = format!(
                "member group members.txt -o {name} --question Tea? --option Yes --option No"
            );
            aureole(&custodian, &group)?.text()?;
            fs::copy(
                folder.join(name).join("ballot.json"),
                folder.join(format!("{name}.json")),
            )?;
        }
        aureole(
            &custodian,
            "member vote ada.secret --ballot ballot.json --option No --file vote.json",
        )?
        .text()?;
        save_page(&node, folder)?;
        node.stop(Duration::from_secs(60))?;

        let (program, browser) = (Need::Node.require()?, Need::Browser.require()?);
        let mut page = Command::new(&program);
        page.args([
            scripts.join("page.mjs"),
            browser.clone(),
            Need::Browser.folder(),
        ]);
        run(page
            .arg(folder)
            .arg(checkout()?.join("target/pictures/verify")))?;

        install_package(folder)?;
        let sites = [scripts.join("sites.mjs"), browser, Need::Browser.folder()];
        run(Command::new(&program).args(sites).arg(folder))?;
        for name in ["package.mjs", "workers.mjs"] {
            let script = folder.join(name);
            fs::copy(scripts.join(name), &script)?;
            run(Command::new(&program).arg(script).arg(folder))?;
        }
        Ok(())
    }
}
