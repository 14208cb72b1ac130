//! Tests a worker's GPUs when it starts. A child does that, so the worker never loads the driver.

use aureole_prover::TestedGpu;
use aureole_store::SharedBlobs;

use super::{Provers, ProversConfig};
use crate::error::Error;
use crate::limits::GPU_TEST_TIMEOUT;
use crate::message::{Reply, Request};

impl Provers {
    /// As [`Provers::new`], but only with the GPUs that prove a known circuit. The log says why any other is not used.
    pub async fn with_tested_gpus(mut config: ProversConfig, depot: SharedBlobs) -> Self {
        if config.gpus.is_some() {
            // Its process ends here, and takes its memory off the cards.
            let tested = Self::new(config.clone(), depot.clone()).test_gpus().await;
            let (passed, problems) = tested
                .unwrap_or_else(|error| (Vec::new(), vec![format!("no GPU is used: {error}")]));
            for problem in problems {
                tracing::warn!(problem, "a prover has trouble with a GPU");
            }
            for gpu in &passed {
                tracing::info!(
                    number = gpu.number,
                    name = gpu.name,
                    memory_bytes = gpu.memory_bytes,
                    "a GPU has passed its test"
                );
            }
            config.gpus = config.gpus.and_then(|settings| settings.only(passed));
        }
        Self::new(config, depot)
    }

    /// The GPUs that have passed their test, unless the driver has crashed a prover since.
    #[must_use]
    pub fn gpus(&self) -> &[TestedGpu] {
        let settings = self.inner.config.gpus.as_ref();
        settings
            .filter(|_| crate::gpus::are_trusted())
            .map_or(&[], |it| &it.tested)
    }

    async fn test_gpus(&self) -> Result<(Vec<TestedGpu>, Vec<String>), Error> {
        let during = "testing the GPUs";
        let mut lease = self.pool.take(None).await?;
        match lease
            .call(&Request::TestGpus, &[], during, GPU_TEST_TIMEOUT, &mut drop)
            .await?
        {
            (Reply::Gpus { passed, problems }, _) => Ok((passed, problems)),
            _ => Err(lease.unexpected(during)),
        }
    }
}
