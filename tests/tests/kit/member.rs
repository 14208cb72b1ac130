//! The commands of `docs/member.md` lead from a list to a verified vote, and to a contract that pays once.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use aureole_servers::forge;
use serde_json::{Value, json};

use crate::author::{Author, block, checkout, follow, ran};

const PAGE: &str = "docs/member.md";

fn shell(author: &Author, script: &str) -> anyhow::Result<String> {
    ran(author.program(Path::new("/bin/sh"))?.args(["-euc", script]))?.text()
}

#[test]
fn votes_need_no_node_and_the_tally_names_each_file_that_it_leaves_out() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let output = shell(&author, &block(PAGE, "<!-- worked example -->\n```sh\n")?)?;
    assert!(output.contains("0  Lisbon\n      1  Oslo"), "{output}");
    let output = shell(&author, &block(PAGE, "<!-- without a ballot -->\n```sh\n")?)?;
    assert!(output.contains("counted 1 of 1"), "{output}");
    shell(
        &author,
        "vote() { aureole member vote $1.secret --group $2 --scope $3 --message $4 --file votes/$5.json; }
         head -1 members.txt | aureole member group - -o own
         vote eve group 2027 0x02 2; vote bob group 2027 1 3; vote ada group 2028 1 4; vote ada own 2027 1 5
         head -c 2000 votes/1.json > votes/6.json",
    )?;
    let votes = author.path().join("votes");
    fs::copy(
        checkout()?.join("host/verify/tests/vectors/look-alike-range.json"),
        votes.join("7.json"),
    )?;
    let read = |name: &str| {
        anyhow::Ok(serde_json::from_slice::<Value>(&fs::read(
            votes.join(name),
        )?)?)
    };
    let (mut bob, mut eve) = (read("1.json")?, read("2.json")?);
    // A forgery with Bob's nullifier comes first, and must not use up his vote.
    bob["proof"] = eve["proof"].clone();
    author.write("votes/0.json", &bob.to_string())?;
    eve["public_inputs"] = bob["public_inputs"].clone();
    assert!(
        bob == eve && bob["receipt"].is_null(),
        "a file marks its member"
    );

    let tally = author.json(&[
        "member", "tally", "votes", "--group", "group", "--scope", "2027",
    ])?;
    assert_eq!(tally["votes"], json!({"2": 2}), "{tally}");
    let causes = [
        (0, "proof"),
        (3, "voted in votes/1.json"),
        (4, "scope"),
        (5, "published"),
        (6, "proof"),
        (7, "key"),
    ];
    for (at, (file, cause)) in causes.into_iter().enumerate() {
        let left_out = &tally["left_out"][at];
        assert_eq!(left_out["file"], format!("votes/{file}.json"));
        assert!(left_out["reason"].to_string().contains(cause), "{left_out}");
    }
    Ok(())
}

/// A ballot for Ada, Bob and Eve, with two removed members, and its scope.
fn election() -> anyhow::Result<(Author, Value, String)> {
    let author = Author::new(None)?;
    let made = shell(
        &author,
        "for name in ada bob eve; do aureole member identity $name; echo 0; done | sed 6d > list
         aureole member group list -o group --question 'Tea?' --option Yes --option No --output json",
    )?;
    let made: Value = serde_json::from_str(&made)?;
    let ballot = serde_json::from_slice(&fs::read(author.path().join("group/ballot.json"))?)?;
    Ok((
        author,
        ballot,
        made["scope"].as_str().context("no scope")?.to_owned(),
    ))
}

#[test]
fn a_ballot_keeps_its_scope_in_any_encoding_and_loses_it_with_any_change() -> anyhow::Result<()> {
    let (author, ballot, scope) = election()?;
    let input = |ballot: &Value| {
        let text = format!("\u{feff}{ballot:#}").replace('\n', "\r\n");
        let bytes = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
        fs::write(author.path().join("saved"), bytes)?;
        shell(
            &author,
            "aureole member input eve --ballot saved --option No 2>&1 || true",
        )
    };
    let by_path = format!("aureole member input eve --group group --scope {scope} --message 2");
    assert_eq!(input(&ballot)?, shell(&author, &by_path)?);
    for (place, value, words) in [
        ("/question", json!("Coffee?"), "siblings"),
        ("/options/0", json!("Maybe"), "siblings"),
        ("/nonce", json!("00"), "siblings"),
        ("/options/1", json!("Never"), "\n  Yes\n  Never"),
        ("/options/0", json!(" no"), "option 2 repeats"),
        ("/options/0", json!("\u{202e}oN"), "option 1 needs"),
        ("/question", json!("Tea?\nYes"), "the question needs"),
        ("/tree/0/1", ballot["root"].clone(), "does not match"),
        ("/root", json!("0x01"), "does not match"),
        ("/last_index", json!(5), "does not match"),
        ("/tree", json!([[]]), "1 to 100000 members"),
    ] {
        let mut changed = ballot.clone();
        *changed.pointer_mut(place).context(place)? = value;
        let output = input(&changed)?;
        assert!(
            output.contains(words) && !output.contains(&scope),
            "{place}: {output}"
        );
    }
    // The refused command must leave no folder, or the second would fail.
    let group = "aureole member group list -o again --question 'Tea?' --option Yes";
    let again = shell(&author, &format!("! {group} 2>&1; {group} --option No"))?;
    assert!(
        again.contains("2 to 100 options") && !again.contains(&scope),
        "{again}"
    );
    Ok(())
}

#[test]
fn a_group_refuses_a_commitment_of_the_other_kind_and_a_stranger_has_no_path() -> anyhow::Result<()>
{
    let author = Author::new(None)?;
    let refusals = shell(
        &author,
        "aureole member identity ada > list; aureole member identity eve --for evm >> list
         head -1 list | aureole member group - -o group
         ! aureole member group list -o mixed 2>&1
         ! aureole member group list -o mixed --for evm 2>&1
         ! aureole member input eve --group group --scope 1 --message 1 2>&1",
    )?;
    for words in [
        "line 2",
        "made with `",
        "line 1",
        "made without `",
        "no path for this secret",
    ] {
        assert!(refusals.contains(words), "{refusals}");
    }
    assert!(!author.path().join("mixed").exists());
    Ok(())
}

#[test]
fn the_contract_accepts_a_claim_once_and_only_in_its_group_and_scope() -> anyhow::Result<()> {
    let (_node, author, _) = follow(PAGE, "for Ethereum", true)?;
    let file = shell(
        &author,
        "aureole prove member-evm --example --file it.json >&2; cat it.json",
    )?;
    assert!(!file.contains("\"receipt\""), "the file names its node");

    let app = author.path().join("app");
    let tested = ran(forge(&app)?.arg("test"))?.text()?;
    assert!(
        tested.contains("[PASS] test_AProofIsAcceptedOnce"),
        "{tested}"
    );

    shell(
        &author,
        "head -1 claimants.txt | aureole member group - --for evm -o own",
    )?;
    for (name, group, scope) in [("stranger", "own", 7), ("again", "claimants", 8)] {
        shell(
            &author,
            &format!(
                "aureole member input ada.secret --group {group} --scope {scope} --message 1 |
                     aureole prove member-evm --input - -o {name}-claim
                 aureole circuit contract member-evm --on-node --foundry {name} --proof {name}-claim --nullifier nullifier
                 cp {name}/test/proof.json app/test/proof.json"
            ),
        )?;
        let tested = ran(forge(&app)?.arg("test"))?.stdout;
        assert!(
            tested.contains("[FAIL: OtherFixedInput()]"),
            "{name}: {tested}"
        );
    }
    Ok(())
}

#[test]
fn a_group_and_a_ballot_of_the_earlier_version_still_vote_under_its_key() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    shell(
        &author,
        &format!(
            "cp -r {}/tests/released/839750ae/vote/. .",
            checkout()?.display()
        ),
    )?;
    let output = shell(
        &author,
        "aureole member vote bob.secret --ballot group/ballot.json --option No --file votes/2.json
         aureole member tally votes --ballot group/ballot.json
         aureole member identity bob.secret | grep -f - members.txt",
    )?;
    assert!(output.contains("1  Yes\n      1  No"), "{output}");
    let key = |file: &str| {
        anyhow::Ok(
            serde_json::from_slice::<Value>(&fs::read(author.path().join(file))?)?["key_digest"]
                .take(),
        )
    };
    assert_eq!(key("votes/2.json")?, key("votes/1.json")?);
    Ok(())
}

#[test]
fn the_organiser_is_warned_of_a_commitment_that_lost_a_digit() -> anyhow::Result<()> {
    for flag in ["", "--for evm"] {
        let script = format!(
            "for name in ada bob eve; do aureole member identity $name.secret {flag}; done > members.txt
             sed '2s/.$//' members.txt | aureole member group - {flag} -o group 2>&1"
        );
        let output = shell(&Author::new(None)?, &script)?;
        assert!(output.contains("warning: line 2: fewer than"), "{output}");
    }
    Ok(())
}

mod suite_kit {
    use super::*;

    #[test]
    fn a_ballots_tally_leaves_out_other_ballots_unknown_options_and_conflicting_votes()
    -> anyhow::Result<()> {
        let (author, mut swapped, scope) = election()?;
        swapped["options"] = json!(["No", "Yes"]);
        author.write("swapped.json", &swapped.to_string())?;
        shell(
            &author,
            &format!(
            "vote() {{ aureole member vote $1 --ballot $2.json --option $3 --file votes/$4.json; }}
             vote eve group/ballot no 1; cp votes/1.json votes/2.json
             vote bob group/ballot Yes 3; vote bob group/ballot No 4; vote ada swapped No 5
             aureole member vote ada --group group --scope {scope} --message 3 --file votes/6.json
             aureole verify votes/1.json --published group/ballot.json --expect scope={scope}"
        ),
        )?;
        for (vote, published, code, words) in [
            (1, "group/ballot.json", 0, "has the published values"),
            (1, "group", 0, "has the published values"),
            (1, "swapped.json", 1, "`scope` is"),
            (5, "group/ballot.json", 1, "`scope` is"),
            (5, "group", 1, "`scope` is"),
            (5, "group/published.json", 1, "but no vote"),
            (6, "group/ballot.json", 1, "no option 3"),
        ] {
            let told = author.run(&[
                "verify",
                &format!("votes/{vote}.json"),
                "--published",
                published,
            ])?;
            let said = told.stdout + &told.stderr;
            assert!(
                told.code == Some(code) && said.contains(words),
                "{vote}, {published}: {said}"
            );
        }
        let tally = author.json(&["member", "tally", "votes", "--ballot", "group/ballot.json"])?;
        let options = json!([{"name": "Yes", "votes": 0}, {"name": "No", "votes": 1}]);
        assert_eq!(tally["options"], options, "{tally}");
        let causes = [
            "voted in votes/1.json",
            "another option",
            "another option",
            "scope",
            "no option 3",
        ];
        for (at, cause) in causes.into_iter().enumerate() {
            assert!(tally["left_out"][at].to_string().contains(cause), "{tally}");
        }
        Ok(())
    }
}
