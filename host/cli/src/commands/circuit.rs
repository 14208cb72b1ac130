//! `aureole circuit`: shows and draws a circuit, checks an input against it, and writes its contract for Ethereum.

#[cfg(feature = "evm")]
mod contract;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use aureole_client::rest::{
    CheckReport, CheckRequest, Circuit as View, CircuitRequest, PublicInputs,
};
use aureole_ir::Circuit as Recording;
use aureole_prover::{Values, explain};

use super::recorded::Recorded;
use super::unsatisfied;
use crate::arguments::Circuit;
use crate::bundle::{as_in_task, named_public_inputs};
use crate::context::Context;
use crate::files;
use crate::order::InputOrder;
use crate::{only_ceremony, print, progress};

/// How long to wait for a circuit's keys.
const PREPARATION_WAIT: Duration = Duration::from_secs(60);

/// Runs the verb; an input that breaks the circuit is an answer with exit code 1.
pub(crate) async fn run(context: &Context, verb: Circuit) -> anyhow::Result<ExitCode> {
    match verb {
        Circuit::Show { circuit, params } => {
            let shown = ready(context, &circuit, params.as_deref()).await?;
            print::result(context.output, &shown, print::circuit)?;
            Ok(ExitCode::SUCCESS)
        }
        Circuit::Keep { circuit, params } => {
            let id = ready(context, &circuit, params.as_deref()).await?.id;
            let kept = context.client()?.keep_circuit(&id).await?;
            print::result(context.output, &kept, |_| {
                print::line(format_args!("{id} is kept"))
            })?;
            Ok(ExitCode::SUCCESS)
        }
        Circuit::Layout {
            circuit,
            params,
            out,
        } => {
            layout(context, &circuit, params.as_deref(), &out).await?;
            Ok(ExitCode::SUCCESS)
        }
        Circuit::Setup {
            circuit,
            params,
            out,
        } => {
            let id = ready(context, &circuit, params.as_deref()).await?.id;
            super::download::setup(context, &id, &out).await?;
            Ok(ExitCode::SUCCESS)
        }
        Circuit::Check {
            circuit,
            input,
            params,
            reveal,
        } => check(context, &circuit, &input, params.as_deref(), reveal).await,
        #[cfg(feature = "evm")]
        Circuit::Contract(options) => {
            contract::run(context, &options).await?;
            Ok(ExitCode::SUCCESS)
        }
    }
}

/// The circuit whose proofs cover this many inputs of `circuit`; without a number, `circuit` itself.
pub(super) async fn together(
    context: &Context,
    circuit: View,
    inputs: Option<u32>,
) -> anyhow::Result<View> {
    let Some(inputs) = inputs.filter(|_| inputs != circuit.inputs) else {
        return Ok(circuit);
    };
    let client = context.client()?;
    let found = client
        .together_circuit(&circuit.id, inputs, PREPARATION_WAIT)
        .await?;
    anyhow::ensure!(
        found.is_settled(),
        "circuit {} is still being prepared: try again later",
        found.id
    );
    Ok(found)
}

/// A circuit by its id, or a plugin's circuit, which is prepared if it is new.
pub(super) async fn ready(
    context: &Context,
    circuit: &str,
    params: Option<&Path>,
) -> anyhow::Result<View> {
    ready_for(context, circuit, params.map(files::json).transpose()?).await
}

/// As [`ready`], with parameters that are read already.
pub(super) async fn ready_for(
    context: &Context,
    circuit: &str,
    params: Option<serde_json::Value>,
) -> anyhow::Result<View> {
    let client = context.client()?;
    let spinner = progress::spinner(context.output, "preparing the circuit");
    let shown = if circuit.starts_with("cir_") {
        anyhow::ensure!(
            params.is_none(),
            "--params goes with a plugin; a circuit has its own"
        );
        client.circuit(circuit, PREPARATION_WAIT).await?
    } else {
        let params = match params {
            None => only_ceremony::before_request(&client, circuit).await,
            given => given,
        };
        let mut request = CircuitRequest {
            plugin: circuit
                .parse()
                .with_context(|| format!("`{}` names no plugin", print::foreign(circuit)))?,
            params,
        };
        let mut put = client.put_circuit(&request, PREPARATION_WAIT).await;
        let problem = match &put {
            Ok((view, _)) => view.problem.as_ref(),
            Err(error) => error.problem(),
        };
        let other =
            only_ceremony::after_refusal(&client, problem, circuit, request.params.as_ref());
        if let Some(params) = other.await {
            request.params = Some(params);
            put = client.put_circuit(&request, PREPARATION_WAIT).await;
        }
        put?.0
    };
    spinner.finish_and_clear();
    Ok(shown)
}

async fn layout(
    context: &Context,
    circuit: &str,
    params: Option<&Path>,
    out: &Path,
) -> anyhow::Result<()> {
    anyhow::ensure!(
        out.extension().is_some_and(|ending| ending == "svg"),
        "{} does not end in .svg",
        out.display()
    );
    let id = ready(context, circuit, params).await?.id;
    let svg = context.client()?.drawing(&id).await?.svg.context(
        "the picture is too large for the node to send: draw the component with `aureole plugin layout`",
    )?;
    std::fs::write(out, &svg).with_context(|| format!("could not write {}", out.display()))?;
    let document = serde_json::json!({"circuit": id, "picture": out, "bytes": svg.len()});
    print::result(context.output, &document, |_| print::line(out.display()))
}

async fn check(
    context: &Context,
    circuit: &str,
    input: &Path,
    params: Option<&Path>,
    reveal: bool,
) -> anyhow::Result<ExitCode> {
    let input = files::json(input)?;
    let file = PathBuf::from(circuit);
    let (report, recording, order) = if file.extension().is_some_and(|ending| ending == "wasm") {
        let component =
            std::fs::read(&file).with_context(|| format!("could not read {}", file.display()))?;
        let recorded = Recorded::open(context, component, params).await?;
        let witness = recorded.witness(&input).await?;
        let values = if reveal {
            Values::Shown
        } else {
            Values::Hidden
        };
        let circuit = &recorded.recording.circuit;
        let result = explain(circuit, &recorded.annotations().await?, &witness, values);
        let report = local_report(result.map(|()| {
            as_in_task(&named_public_inputs(
                circuit.circuit(),
                &witness.public_inputs,
            ))
        }));
        #[cfg(feature = "evm")]
        let report = super::evm::with_accumulator(report, circuit, &witness.public_inputs)?;
        let order = InputOrder::of(&circuit.circuit().public_inputs);
        (report, Some(circuit.circuit().clone()), order)
    } else {
        let ready = ready(context, circuit, params).await?;
        let client = context.client()?;
        let report = client
            .check(&ready.id, &CheckRequest { input, reveal })
            .await?;
        // Formulas are a courtesy: the report stands without them.
        let bytes = match report.satisfied {
            true => None,
            false => client.circuit_ir(&ready.id).await.ok(),
        };
        (
            report,
            bytes.and_then(|bytes| {
                Recording::decode(aureole_worker_engine::together::split(&bytes).1).ok()
            }),
            InputOrder::of_view(&ready),
        )
    };
    print::result(context.output, &report, |report| {
        if report.satisfied {
            print::line("the input satisfies the circuit");
            for (name, elements) in order.sorted(report.public_inputs.iter().flatten()) {
                let shown =
                    print::foreign(format_args!("{name} = {}", elements.texts().join(", ")));
                print::line(format_args!("  public     {shown}"));
            }
        } else {
            let code = report.code.as_deref().unwrap_or_default();
            print::line(format_args!(
                "{code}: the input does not satisfy the circuit"
            ));
            unsatisfied::print(&report.failures, report.more, recording.as_ref());
        }
    })?;
    Ok(if report.satisfied {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

fn local_report(checked: Result<PublicInputs, aureole_prover::Unsatisfied>) -> CheckReport {
    let broken = match checked {
        Ok(public_inputs) => return CheckReport::of_satisfied(public_inputs),
        Err(broken) => aureole_worker_engine::Unsatisfied(broken),
    };
    CheckReport {
        satisfied: false,
        code: Some(broken.code().to_owned()),
        failures: unsatisfied::failures(&broken.0),
        more: broken.0.more,
        public_inputs: None,
    }
}
