//! A node in place of Midnight's proof server: downloads, readiness, stops, and the fallback server.

use std::io::Write as _;
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Output};
use std::{fs, thread};

use aureole_tests::midnight::{Midnight, PROVE_TAG, StandIn, hashes, post, ready, request, run};
use aureole_tests::{KEY, Node, Options, PATIENCE, binary, eventually, http, once_compiled};
use serde_json::Value;

const PARAMS: &str = "bls_midnight_2p14";

/// Starts a node that has none of Midnight's files.
fn empty_node(mirror: &StandIn, settings: &str) -> anyhow::Result<Node> {
    let section = "[midnight]\nlisten = \"127.0.0.1:0\"\ndrain_ms = 600000";
    Node::start_with(Options {
        config: format!("{section}\nmirror = {:?}\n{settings}", mirror.url),
        log: "info,openraft=warn",
        own_params: true,
        ..Options::default()
    })
}

fn text(node: &Node, route: &str) -> anyhow::Result<String> {
    let answer = http::get(node.url(), &format!("/midnight/{route}"))?;
    Ok(String::from_utf8(answer.body)?)
}

async fn ready_says(node: &Node, words: &str) -> anyhow::Result<()> {
    once_compiled(words, || async {
        Ok(text(node, "ready")?.contains(words).then_some(()))
    })
    .await
}

async fn proofs(node: &Node, state: &str, count: usize) -> anyhow::Result<()> {
    eventually(state, || async {
        let page = http::get(node.url(), &format!("/api/v1/tasks?state={state}"))?.json()?;
        let tasks = page["tasks"].as_array().into_iter().flatten();
        Ok((tasks.filter(|it| it["kind"] == "prove").count() == count).then_some(()))
    })
    .await
}

/// Runs `aureole midnight install` with the mirror in Midnight's variable.
fn install(mirror: &StandIn, home: &Path, flags: &[&str]) -> anyhow::Result<Output> {
    let mut command = Command::new(binary()?);
    command
        .args(["midnight", "install"])
        .args(flags)
        .env_clear();
    Ok(command
        .env("HOME", home)
        .env("MIDNIGHT_PARAM_SOURCE", &mirror.url)
        .output()?)
}

#[test]
fn a_fallback_that_is_no_url_or_the_node_itself_is_refused_at_the_start() -> anyhow::Result<()> {
    let mirror = StandIn::start()?;
    let own = mirror.url.trim_start_matches("http://");
    for (fallback, cause) in [
        (own, "write the server's URL"),
        (&mirror.url, "own address"),
        ("http://prover.invalid:6300", "without TLS"),
    ] {
        let config = format!(
            "[midnight]\nlisten = {own:?}\nmirror = {:?}\nfallback = {fallback:?}",
            mirror.url
        );
        let refused = Node::start_with(Options {
            config,
            ..Options::default()
        });
        let error = format!("{:#}", refused.expect_err("the setting is wrong"));
        assert!(error.contains(cause), "{error}");
    }
    Ok(())
}

#[test]
fn the_old_circuit_for_fees_is_not_installed_as_that_of_ledger_9() -> anyhow::Result<()> {
    let (folder, home) = (tempfile::tempdir()?, tempfile::tempdir()?);
    let mirror = Midnight::files(folder.path())?.mirror;
    fs::rename(mirror.file("dust/9"), mirror.file("dust/10"))?;
    let refused = install(&mirror, home.path(), &[])?;
    let error = String::from_utf8(refused.stderr)?;
    assert!(
        !refused.status.success() && error.contains("dust/10/spend.bzkir is not the file"),
        "{error}"
    );
    assert!(aureole_tests::damage::files(home.path())?.is_empty());
    Ok(())
}

mod suite_node {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn an_empty_node_serves_their_client_keeps_its_keys_after_a_hang_up_and_finishes_before_it_stops()
    -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let midnight = Midnight::open(folder.path())?;
        let (mirror, params) = (&midnight.mirror, fs::read(midnight.mirror.file(PARAMS))?);
        let mut damaged = params.clone();
        damaged[1_000] ^= 1;
        fs::write(mirror.file(PARAMS), damaged)?;
        let mut node = empty_node(mirror, "")?;
        let url = node.url().to_owned();
        ready_says(&node, "parameters are missing").await?;
        assert_eq!(http::get(&url, "/midnight/ready")?.status, 503);
        assert!(node.log()?.contains("not the published bls_midnight_2p14"));
        fs::write(mirror.file(PARAMS), params)?;
        ready(&url).await?;

        let log = node.log()?;
        let listener = log
            .split_whitespace()
            .find_map(|word| word.strip_prefix("midnight="));
        let listener = listener.expect("the log names the listener");
        run(&mut midnight.client(&format!("http://{listener}"))?)?;
        let answer = fs::read(folder.path().join("answer"))?;
        midnight.judge(&folder.path().join("request"), &answer)?;

        // The mirror has neither ledger 9's circuit for fees nor larger parameters.
        let refused =
            post(&url, "prove", &fs::read(request("dust-spend"))?).expect_err("it is missing");
        assert!(
            refused.to_string().contains("lacks dust-spend"),
            "{refused}"
        );
        assert_eq!(text(&node, "fetch-params/14")?, "success");
        for (k, downloads) in [(18, 1), (22, 0)] {
            mirror.take_requests();
            assert!(text(&node, &format!("fetch-params/{k}"))?.contains("ceremony.missing"));
            assert_eq!(mirror.take_requests().len(), downloads);
        }
        assert_eq!(post(&url, "k", &hashes(64).0)?, b"18");

        let body = fs::read(request("zswap-sign"))?;
        post(&url, "prove", &body)?;
        let provers = || {
            let children = node
                .children()?
                .into_iter()
                .filter(|it| it.command.contains("child prover"));
            anyhow::Ok(Vec::from_iter(children.map(|it| it.id)))
        };
        let before = provers()?;
        let mut leaver = TcpStream::connect(listener)?;
        write!(
            leaver,
            "POST /prove HTTP/1.1\r\nhost: a\r\ncontent-length: {}\r\n\r\n",
            body.len()
        )?;
        leaver.write_all(&body)?;
        proofs(&node, "running", 1).await?;
        drop(leaver);
        proofs(&node, "done", 3).await?;
        let after = provers()?;
        assert!(!before.is_empty() && before.iter().all(|id| after.contains(id)));

        // The node has one slot, so one request still waits when the stop begins.
        let callers = [(); 2].map(|()| {
            let (url, body) = (url.clone(), body.clone());
            thread::spawn(move || post(&url, "prove", &body))
        });
        proofs(&node, "running", 1).await?;
        proofs(&node, "queued", 1).await?;
        node.terminate()?;
        ready_says(&node, "stopping").await?;
        let late = post(&url, "prove", &body).expect_err("the node is stopping");
        assert!(late.to_string().starts_with("503: node.stopping"), "{late}");
        for caller in callers {
            midnight.judge(&request("zswap-sign"), &caller.join().expect("no panic")?)?;
        }
        assert!(node.ended(PATIENCE)?.success());
        Ok(())
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn only_a_request_that_the_node_cannot_answer_goes_to_the_fallback_server_unchanged()
    -> anyhow::Result<()> {
        let (mirror, theirs) = (StandIn::start()?, StandIn::start()?);
        for route in ["prove", "check", "k", "prove-tx", "proof-versions"] {
            fs::write(theirs.file(route), route)?;
        }
        let node = empty_node(
            &mirror,
            &format!("fetch = false\nfallback = {:?}", theirs.url),
        )?;
        ready_says(&node, "parameters are missing").await?;
        let string =
            |bytes: &[u8]| [&((bytes.len() as u32) << 2 | 2).to_le_bytes(), bytes].concat();
        // One input, which is zero.
        let preimage = b"\x04\0\0\0\0\x1c\0\x04x";
        let key = Vec::from_iter((0..1_000_000_u32).flat_map(u32::to_le_bytes));
        let prove = |zkir: &[u8]| {
            let data = [&key[..], b"verifying key", zkir].map(string).concat();
            [PROVE_TAG, preimage, &[1], &data, &[0]].concat()
        };
        let check = |zkir: &[u8]| {
            let tag = b"midnight:(proof-preimage-versioned,option(wrapped-ir)):\x01";
            [&tag[..], preimage, &[1], &string(zkir)].concat()
        };
        let zkir_3 = b"midnight:ir-source[v3-generic]:\0\0\0\0\0";
        // It asserts its input.
        let zkir_2 = |minor| {
            [
                &b"midnight:ir-source[v2-generic]:"[..],
                &[minor, 4, 0, 4, 0, 0],
            ]
            .concat()
        };
        for (route, body) in [
            ("prove", prove(zkir_3)),
            ("prove", prove(&zkir_2(1))),
            ("prove", prove(&key)),
            ("prove", fs::read(request("dust-spend"))?),
            ("prove", b"midnight:a-later-request:".to_vec()),
            ("check", check(zkir_3)),
            ("k", zkir_2(1)),
            ("prove-tx", key.clone()),
        ] {
            assert_eq!(post(node.url(), route, &body)?, route.as_bytes());
            let [(_, headers, passed)] = &theirs.take_requests()[..] else {
                anyhow::bail!("/{route} was not passed once");
            };
            assert!(*passed == body, "/{route} was changed");
            assert!(!format!("{headers:?}").contains(KEY));
        }

        assert_eq!(post(node.url(), "k", &hashes(1).0)?, b"13");
        let refusal = |body: &[u8]| {
            post(node.url(), "check", body)
                .expect_err("it is refused")
                .to_string()
        };
        assert!(refusal(&check(&zkir_2(0))).contains("an assertion is false"));
        assert!(theirs.take_requests().is_empty() && mirror.take_requests().is_empty());

        assert_eq!(text(&node, "proof-versions")?, "proof-versions");
        fs::remove_file(theirs.file("check"))?;
        assert!(refusal(&check(zkir_3)).starts_with("404"));
        fs::write(theirs.file("check"), key.repeat(3))?;
        assert!(refusal(&check(zkir_3)).starts_with("503"));
        Ok(())
    }

    #[test]
    fn an_installation_compares_each_key_and_the_version_follows_it() -> anyhow::Result<()> {
        let (folder, home) = (tempfile::tempdir()?, tempfile::tempdir()?);
        let mirror = Midnight::files(folder.path())?.mirror;
        let to = format!("{}/circuits", home.path().display());
        let node = empty_node(&mirror, &format!("fetch = false\ncircuits_dir = {to:?}"))?;
        assert_eq!(text(&node, "version")?, "9.0.2");
        let installed = install(
            &mirror,
            home.path(),
            &["--release=9", "--output=json", "--to", &to],
        )?;
        let keys = serde_json::from_slice::<Value>(&installed.stdout)?["keys"].take();
        // The mirror lacks the parameters of the first circuit.
        assert_eq!(
            [0, 1, 2, 3].map(|index| keys[index]["compared"] == true),
            [false, true, true, true],
            "{keys}"
        );
        assert_eq!(text(&node, "version")?, "8.1.3");

        // A release without known digests, in which one key is damaged.
        for family in ["zswap", "dust"] {
            fs::rename(
                mirror.file(family).join("9"),
                mirror.file(family).join("11"),
            )?;
        }
        let good = fs::read(mirror.file("zswap/11/output.verifier"))?;
        let mut damaged = good.clone();
        damaged[1_000] ^= 1;
        fs::write(mirror.file("zswap/11/output.verifier"), damaged)?;
        let error = String::from_utf8(
            install(&mirror, home.path(), &["--release=11", "--to", &to])?.stderr,
        )?;
        assert!(
            error.contains("cannot make the published key of zswap-output"),
            "{error}"
        );
        assert_eq!(fs::read(format!("{to}/zswap-output.verifier"))?, good);
        Ok(())
    }
}
