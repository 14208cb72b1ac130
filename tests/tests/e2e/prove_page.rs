//! `/prove` in a real browser, below a proxy's path. `tests/console/prove.mjs` has the stories, and leaves their
//! pictures in `target/console`.

use std::path::Path;
use std::process::Command;

use anyhow::ensure;
use aureole_servers::Need;
use aureole_tests::{KEY, Node, Options, binary, http, params_dir};

use crate::below_path::proxied;

async fn told(story: &str, node: &Node) -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let mut command = Command::new(Need::Node.require()?);
    command
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("console/prove.mjs"))
        .arg(binary()?)
        .args(story.split(' '))
        .current_dir(folder.path())
        .env("AUREOLE_URL", proxied(node).await?)
        .env("AUREOLE_KEY", KEY)
        .env_remove("AUREOLE_KEY_FILE")
        .env("AUREOLE_PARAMS_DIR", params_dir()?)
        .env("AUREOLE_BROWSER", Need::Browser.require()?)
        .env("AUREOLE_BROWSER_TOOLS", Need::Browser.folder());
    let output = tokio::task::spawn_blocking(move || command.output()).await??;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(())
}

#[test]
fn the_page_links_to_the_licences_of_its_code() -> anyhow::Result<()> {
    let node = Node::start()?;
    let page = String::from_utf8(http::get(node.url(), "/prove")?.body)?;
    assert!(page.contains(r#"href="prove/licences.txt""#));
    let file = http::get(node.url(), "/prove/licences.txt")?;
    assert_eq!(
        file.header("content-type"),
        Some("text/plain; charset=utf-8")
    );
    let text = String::from_utf8(file.body)?;
    for words in ["Apache License", "\nhalo2_proofs ", "\nhalo2_gadgets "] {
        assert!(text.contains(words), "{words}");
    }
    Ok(())
}

#[tokio::test]
async fn members_vote_without_a_program_or_a_key_and_the_tally_counts_them() -> anyhow::Result<()> {
    told("vote", &Node::start()?).await
}

#[tokio::test]
async fn no_value_of_an_example_stays_beside_a_visitors_and_the_page_draws_the_blinding()
-> anyhow::Result<()> {
    told("examples", &Node::start()?).await
}

#[tokio::test]
async fn only_a_page_of_a_listed_origin_fetches_a_component_and_its_parameters()
-> anyhow::Result<()> {
    let site = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let origin = format!("http://{}", site.local_addr()?);
    let page = axum::Router::new().fallback(async || "an application");
    tokio::spawn(axum::serve(site, page).into_future());
    let node = Node::start_with(Options {
        config: format!("[http]\norigins = [{origin:?}]\n"),
        ..Options::default()
    })?;
    told(
        &format!("origins {origin}"),
        &node.having(&["preimage"]).await?,
    )
    .await
}

mod suite_browser {
    use super::*;

    #[tokio::test]
    async fn a_link_with_a_scope_votes_with_the_groups_folder() -> anyhow::Result<()> {
        told("numbers", &Node::start()?).await
    }

    #[tokio::test]
    async fn the_page_proves_with_a_first_party_plugin_a_file_and_a_nodes_circuit()
    -> anyhow::Result<()> {
        told("plugins", &Node::with_plugins(&["range"]).await?).await
    }
}
