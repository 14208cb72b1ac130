//! A worker with a GPU. The GPU is the emulated one, which runs the same kernels.

#[cfg(target_os = "linux")]
use std::fs;

use aureole_client::rest::{Task, TaskRequest};
#[cfg(target_os = "linux")]
use aureole_tests::Process;
use aureole_tests::{Node, Options, cli, eventually, fixture, http, params_dir, plugin};
use serde_json::{Value, json};

fn node(worker: &str) -> anyhow::Result<Node> {
    Node::start_with(Options {
        config: format!("[metrics]\nlisten = \"127.0.0.1:0\"\n[worker]\n{worker}\n"),
        log: "info",
        unsafe_setup: true,
        through: ["env", "CUDA_VISIBLE_DEVICES=3", "PGPASSWORD=secret"]
            .map(String::from)
            .into(),
        ..Options::default()
    })
}

async fn submit(node: &Node, request: Value) -> anyhow::Result<Task> {
    let request: TaskRequest = serde_json::from_value(request)?;
    Ok(node.client()?.submit(&request).await?)
}

async fn prove(node: &Node, request: Value) -> anyhow::Result<Task> {
    node.done(&submit(node, request).await?.id).await
}

fn preimage() -> Value {
    json!({"plugin": "preimage-evm", "input": {"message": ["1", "2"]}})
}

/// The proofs that the worker has made on a GPU and on the processor.
fn proofs(node: &Node) -> anyhow::Result<[u64; 2]> {
    let base = node.metrics_url()?.trim_end_matches("/metrics");
    let page = String::from_utf8(http::get(base, "/metrics")?.body)?;
    Ok(["gpu", "cpu"].map(|device| {
        let name = format!("aureole_worker_proofs_total{{device=\"{device}\"}} ");
        let count = page
            .lines()
            .find_map(|line| line.strip_prefix(&name)?.parse().ok());
        count.unwrap_or(0)
    }))
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_gpu_proves_over_bn254_and_only_its_provers_get_the_drivers_variables()
-> anyhow::Result<()> {
    let node = node("gpus = \"emulated\"\ngpu_k_min = 1")?;
    let node = node.having(&["preimage", "preimage-evm"]).await?;
    let over_pasta = json!({"plugin": "preimage", "input": aureole_tests::preimage_input(1)});
    for (request, device) in [(preimage(), "gpu"), (over_pasta, "cpu")] {
        assert_eq!(prove(&node, request).await?.device.as_deref(), Some(device));
    }
    assert_eq!(proofs(&node)?, [1, 1]);
    let get = |path: &str| http::get(node.url(), &format!("/api/v1/{path}"))?.json();
    assert_eq!(
        get("workers")?["workers"][0]["gpus"][0]["memory_bytes"],
        1 << 30
    );
    for line in get("admin/bill")?["lines"].as_array().into_iter().flatten() {
        let is_over_bn254 = line["plugin"].to_string().contains("evm");
        assert_eq!(line["gpu_proofs"], u64::from(is_over_bn254), "{line}");
        assert_eq!(line["gpu_ms"] != 0, is_over_bn254, "{line}");
    }

    let mut with_driver = 0;
    for child in node.children()? {
        let read = |file| fs::read_to_string(format!("/proc/{}/{file}", child.id));
        let (Ok(variables), Ok(limits)) = (read("environ"), read("limits")) else {
            continue;
        };
        assert!(!variables.contains("secret"));
        if variables.contains("CUDA_VISIBLE_DEVICES=3\0") {
            assert!(child.is_prover() && variables.contains("CUDA_CACHE_PATH="));
            let data = limits
                .lines()
                .find(|line| line.starts_with("Max data size"));
            assert!(
                data.is_some_and(|line| !line.contains("unlimited")),
                "{limits}"
            );
            with_driver += 1;
        }
    }
    assert!(with_driver > 0);
    Ok(())
}

#[tokio::test]
async fn a_small_circuit_stays_on_the_processor() -> anyhow::Result<()> {
    let node = node("gpus = \"emulated\"")?;
    node.upload(plugin("preimage-evm")?).await?;
    prove(&node, preimage()).await?;
    assert_eq!(proofs(&node)?, [0, 1]);
    Ok(())
}

#[tokio::test]
async fn a_card_that_is_missing_costs_no_attempt_and_the_log_says_why() -> anyhow::Result<()> {
    let node = node("gpus = [99]\ngpu_k_min = 1")?;
    node.upload(plugin("preimage-evm")?).await?;
    assert_eq!(prove(&node, preimage()).await?.attempts.len(), 1);
    assert_eq!(proofs(&node)?, [0, 1]);
    assert!(http::get(node.url(), "/api/v1/workers")?.json()?["workers"][0]["gpus"].is_null());
    let is_logged = async || Ok(node.log()?.contains("GPU 99 is not used").then_some(()));
    eventually("the warning", is_logged).await
}

#[test]
fn a_local_proof_uses_the_chosen_gpu() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    for (gpus, device) in [("emulated", "gpu"), ("none", "cpu")] {
        let run = |line: &str| {
            let mut command = cli::command(&params_dir()?, None, folder.path())?;
            command.envs([("AUREOLE_GPUS", gpus), ("AUREOLE_GPU_K_MIN", "1")]);
            cli::run(command.args(line.split(' ')))
        };
        let proved = run("prove --local preimage-evm --example --file proof.json --output json")?;
        assert_eq!(proved.json()?["device"], device);
        run("verify proof.json")?.text()?;
    }
    Ok(())
}

/// Ends the only prover while it has a task. Returns where the proofs before and after that were made.
#[cfg(target_os = "linux")]
async fn proofs_around(end: fn(&Process) -> anyhow::Result<()>) -> anyhow::Result<[u64; 2]> {
    let node = node("gpus = \"emulated\"\ngpu_k_min = 1\nslots = 1")?;
    node.upload(plugin("preimage-evm")?).await?;
    prove(&node, preimage()).await?;
    let mut provers = node.children()?;
    provers.retain(|child| {
        let variables = fs::read_to_string(format!("/proc/{}/environ", child.id));
        variables.is_ok_and(|it| it.contains("CUDA_CACHE_PATH="))
    });
    provers.iter().try_for_each(Process::pause)?;
    let (task, client) = (submit(&node, preimage()).await?.id, node.client()?);
    let has_stage = async || Ok(client.task(&task, std::time::Duration::ZERO).await?.stage);
    eventually("the attempt", has_stage).await?;
    for prover in &provers {
        end(prover)?;
        prover.resume()?;
    }
    node.done(&task).await?;
    proofs(&node)
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn after_a_crash_of_native_code_the_processor_proves() -> anyhow::Result<()> {
    assert_eq!(proofs_around(Process::crash).await?, [1, 1]);
    Ok(())
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_prover_that_is_killed_is_replaced_by_one_with_a_gpu() -> anyhow::Result<()> {
    assert_eq!(proofs_around(Process::kill).await?, [2, 0]);
    Ok(())
}

mod suite_gpu {
    use super::*;

    #[tokio::test]
    async fn it_proves_beside_the_check_and_a_wrong_witness_gets_its_report_and_no_proof()
    -> anyhow::Result<()> {
        let node = node("gpus = \"emulated\"\ngpu_k_min = 1")?;
        node.upload(fixture("power")?).await?;
        let power = |secret: u32| json!({"plugin": "power", "input": {"secret": secret}});
        prove(&node, power(3)).await?;
        let wrong = submit(&node, power(99)).await?;
        let wrong = node
            .client()?
            .task(&wrong.id, std::time::Duration::from_secs(60))
            .await?;
        let code = wrong.error.as_ref().map(|it| it.code());
        assert_eq!((code, wrong.attempts.len()), (Some("witness.lookup"), 1));
        prove(&node, power(4)).await?;
        assert_eq!(proofs(&node)?, [2, 0]);
        Ok(())
    }

    #[tokio::test]
    async fn it_proves_halo2_eccs_signature_and_a_circuit_of_two_phases() -> anyhow::Result<()> {
        let node = node("gpus = \"emulated\"\ngpu_k_min = 1")?;
        node.upload(fixture("shuffle")?).await?;
        let input = json!({"hidden": [4, 2, 1, 3], "shown": [1, 2, 3, 4]});
        prove(&node, json!({"plugin": "shuffle", "input": input})).await?;
        node.upload(fixture("base")?).await?;
        prove(
            &node,
            json!({"plugin": "base", "params": {"work": "ecdsa"}, "input": {"secret": 3}}),
        )
        .await?;
        assert_eq!(proofs(&node)?, [2, 0]);
        Ok(())
    }
}
