//! Proves a counterexample, so that an author can have `aureole verify` accept a false claim.

use std::path::PathBuf;

use anyhow::{Context as _, bail};
use aureole_audit::Report;
use aureole_store::Secret;
use clap::Args;

use crate::bundle::{Bundle, Chain, Kzg, Manifest, named_public_inputs};
use crate::commands::recorded::Recorded;
use crate::context::Context;
use crate::host::{Host, failure, refused};
use crate::order::InputOrder;
use crate::workbench::Purpose;
use crate::{own_keys, print};

/// What is shown of a counterexample.
#[derive(Debug, Args)]
pub(crate) struct Evidence {
    /// Show the values of the cells, which are private
    #[arg(long)]
    pub(crate) reveal: bool,
    /// Write the first forged proof into this folder, for `aureole verify`
    #[arg(long, value_name = "DIR")]
    forge: Option<PathBuf>,
}

impl Evidence {
    /// Writes a proof if one was asked for. The author's own false examples come first.
    pub(crate) async fn write(
        &self,
        context: &Context,
        host: &Host,
        report: &Report,
    ) -> anyhow::Result<()> {
        let Some(folder) = &self.forge else {
            return Ok(());
        };
        let forged = report
            .findings
            .iter()
            .filter_map(|it| Some((it, it.forgery()?)));
        let Some((finding, forgery)) =
            forged.min_by_key(|(it, _)| (it.rule != "impossible", it.accepted.is_some()))
        else {
            print::remark("no proof was forged, so --forge writes nothing");
            return Ok(());
        };
        // The search's own keys for KZG come from a setup that no verifier trusts.
        let params = finding.params().map(str::parse).transpose()?;
        let recorded =
            Recorded::record(context, host.bytes().to_vec(), params, Purpose::Real).await?;
        let (host, recording) = (&recorded.host, &recorded.recording);
        let prepared = host
            .keys(recording)
            .await
            .map_err(failure)
            .context("could not make the forged proof")?;
        let witness = Secret::new(forgery.witness().encode());
        let proving = host
            .bench
            .provers
            .prove(&recording.digest, &witness, |_| {});
        let Ok(proved) = proving.await.map_err(refused).map_err(failure)? else {
            bail!(
                "the prover refuses a counterexample that passed the check: please report this circuit"
            );
        };
        let circuit = recording.circuit.circuit();
        let public_inputs = named_public_inputs(circuit, &proved.public_inputs);
        let mut manifest = Manifest::new(
            recorded.label(),
            prepared.circuit_digest,
            prepared.key_digest,
            public_inputs,
        );
        manifest.order = InputOrder::of(&circuit.public_inputs);
        let setup = prepared.report.setup.map(|it| it.params_digest);
        let setup = prepared
            .report
            .contract
            .map(|it| it.params_digest)
            .or(setup);
        manifest.kzg = setup.map(|params_digest| Kzg {
            params_digest,
            proof_for: Chain::of(circuit),
        });
        let bundle = Bundle {
            manifest,
            circuit: recording.bytes.clone(),
            proof: proved.proof,
            calldata: None,
            public_signals: None,
            verifying_key: None,
            params: Some(recording.params.clone()),
            file: None,
        };
        bundle.write(folder)?;
        let Manifest {
            plugin, key_digest, ..
        } = &bundle.manifest;
        let shown = match own_keys::note_forgery(plugin, key_digest, &bundle.proof) {
            Ok(()) => folder.display().to_string(),
            Err(_) => format!("{} --key {key_digest}", folder.display()),
        };
        let claim = print::foreign(forgery.claim());
        print::remark(format_args!(
            "wrote a forged proof: `aureole verify {shown}` shows that {claim}"
        ));
        Ok(())
    }
}
