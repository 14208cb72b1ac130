//! The example that `docs/clients.md` quotes.

use std::time::Duration;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let input = serde_json::from_slice::<serde_json::Value>(&std::fs::read("input.json")?)?;
    let within = Duration::from_secs(300);
    let node = aureole_client::Client::builder("http://localhost:8080");
    let node = node.key("aur_...").build()?;
    let task = node.submit_to("merkle", &input).await?;
    let show = |task: &aureole_client::rest::Task| eprintln!("{}", task.state);
    let task = node.wait_task(&task.id, within, show).await?;
    let bundle = node.bundle(&task.id).await?; // circuit and proof, digests checked
    std::fs::write("proof.bin", bundle.proof)?;
    std::fs::write("proof.json", node.proof_file(&task.id).await?)?; // one file to hand on
    Ok(())
}
