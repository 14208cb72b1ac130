//! Gateways in processes of their own.

use std::path::PathBuf;
use std::process::Command;

use aureole_servers::free_address;

use super::{Cluster, Server, output, quoted};
use crate::{ACCESS, binary, eventually};

impl Cluster {
    /// Starts a gateway without rate limits and with an empty folder, and returns its URL. `config` continues its
    /// section `[http]`. It runs `program`, or else this build.
    ///
    /// # Errors
    /// When it does not get ready.
    pub async fn add_gateway(
        &mut self,
        name: &str,
        config: &str,
        program: Option<PathBuf>,
    ) -> anyhow::Result<String> {
        let folder = self.folder().join(name);
        let mut certify = Command::new(binary()?);
        certify.args([
            "cluster",
            "certificate",
            "--role",
            "gateway",
            "--name",
            name,
        ]);
        certify.arg("--dir").arg(self.folder().join("cluster"));
        output(certify.arg("--out").arg(folder.join("data/tls")))?;
        let known = Vec::from_iter(self.servers.values().filter_map(|it| it.internal.as_ref()));
        let (rest, metrics) = (free_address()?, free_address()?);
        let config = format!(
            "roles = [\"gateway\"]\ndata_dir = {}\n[cluster]\ncoordinators = {known:?}\n{ACCESS}key_rate = 0\n\
             tenant_rate = 0\n[metrics]\nlisten = \"{metrics}\"\n[http]\nlisten = \"{rest}\"\n{config}\n",
            quoted(&folder.join("data")),
        );
        let mut server = Server::new(name, folder, &config, false)?;
        server.url = Some(format!("http://{rest}"));
        server.metrics = Some(format!("http://{metrics}"));
        server.switch_to(program);
        self.servers.insert(name.to_owned(), server);
        self.start_server(name)?;
        let client = self.client(name)?;
        let ready = || async { Ok(client.ready().await.ok().filter(|it| it.ready)) };
        eventually("the gateway to take requests", ready).await?;
        Ok(self.url(name)?.to_owned())
    }
}
