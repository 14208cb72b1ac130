//! Membership changes, made with `aureole cluster` as an operator would: a coordinator is removed,
//! loses its disk, is added again, or becomes the leader.

use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::Context as _;
use serde_json::Value;

use super::{Cluster, output};
use crate::place::binary;
use crate::wait::eventually;

// === impl Cluster ===

impl Cluster {
    /// Kills a coordinator and takes its disk away. The next healing gives it back to the group.
    ///
    /// # Errors
    /// When there is none of that name, or its folder cannot be removed.
    pub fn lose(&mut self, name: &str) -> anyhow::Result<()> {
        let server = self.server_mut(name)?;
        if server.runs() {
            server.kill()?;
        }
        if server.data_dir().exists() {
            server.lose_disk()?;
        }
        self.outside.insert(name.to_owned());
        Ok(())
    }

    /// Removes a coordinator from the group, whether it runs or not. The next healing gives it back.
    ///
    /// # Errors
    /// When the group does not let it go.
    pub async fn remove(&mut self, name: &str) -> anyhow::Result<()> {
        eventually("a coordinator to be removed", || async {
            let removed = self.operate(&["remove", id_of(name)]).await;
            // An earlier try may have done it without an answer.
            let gone = |error: &anyhow::Error| error.to_string().contains("does not belong");
            Ok((removed.is_ok() || removed.is_err_and(|error| gone(&error))).then_some(()))
        })
        .await?;
        self.outside.insert(name.to_owned());
        Ok(())
    }

    /// Gives a coordinator that has lost its disk back to the group: the member that it was is
    /// removed, and it is added as a new one.
    ///
    /// # Errors
    /// When the group does not let it go or in.
    pub async fn replace(&mut self, name: &str) -> anyhow::Result<()> {
        let address = self.server(name)?.rejoins()?;
        self.remove(name).await?;
        self.start_server(name)?;
        eventually("an empty coordinator to be added", || async {
            Ok(self.operate(&["add", id_of(name), &address]).await.ok())
        })
        .await?;
        self.outside.remove(name);
        self.ready().await
    }

    /// Makes a coordinator the leader.
    ///
    /// # Errors
    /// When it does not become it in time.
    pub async fn hand_over(&self, name: &str) -> anyhow::Result<()> {
        eventually("leadership to be handed over", || async {
            Ok(self.operate(&["transfer-leader", id_of(name)]).await.ok())
        })
        .await
        .map(drop)
    }

    /// Who belongs to the group, as its leader says.
    ///
    /// # Errors
    /// When it does not say.
    pub async fn members(&self) -> anyhow::Result<Vec<String>> {
        let told = eventually("the leader to say who belongs to the group", || async {
            Ok(self.operate(&["status", "--output", "json"]).await.ok())
        })
        .await?;
        let told: Value = serde_json::from_str(&told)?;
        let members = told.get("members").and_then(Value::as_array);
        let members = members.with_context(|| format!("no members in {told}"))?;
        let ids = members
            .iter()
            .filter_map(|member| member.get("id")?.as_u64());
        Ok(ids.map(|id| format!("c{id}")).collect())
    }

    /// Waits until every coordinator has every referenced blob. Each must report so, as an operator
    /// would wait for, and hold as many blobs as any held at the previous poll. No client may
    /// submit meanwhile. Workers may go on: each proof adds blobs, so the counts are never equal
    /// everywhere at once.
    ///
    /// # Errors
    /// When one still lacks some after [`crate::PATIENCE`].
    pub async fn repaired(&self) -> anyhow::Result<()> {
        let most = AtomicU64::new(u64::MAX);
        eventually("every coordinator to have all blobs", || async {
            for name in self.coordinators() {
                if !self.says_it_has_all(&name).await? {
                    return Ok(None);
                }
            }
            let Ok(told) = self.operate(&["gc", "--dry-run", "--output", "json"]).await else {
                return Ok(None);
            };
            let told: Value = serde_json::from_str(&told)?;
            let members = told.get("members").and_then(Value::as_array);
            let counts = members.into_iter().flatten();
            // One that did not collect tells of none.
            let counts: Vec<u64> = counts
                .map(|member| member.get("referenced").and_then(Value::as_u64))
                .map(Option::unwrap_or_default)
                .collect();
            let (least, now) = (counts.iter().min(), counts.iter().max());
            let before = most.swap(now.copied().unwrap_or(u64::MAX), Ordering::SeqCst);
            let all = counts.len() == usize::from(self.layout.coordinators);
            let whole = least.is_some_and(|least| *least >= before);
            Ok((all && whole).then_some(()))
        })
        .await
    }

    /// Whether a coordinator's health says that its disk has all blobs.
    async fn says_it_has_all(&self, name: &str) -> anyhow::Result<bool> {
        // One that does not answer says nothing.
        let health = self.client(name)?.ready().await.ok();
        let mut checks = health.into_iter().flat_map(|health| health.checks);
        Ok(checks.any(|check| check.name == "blobs" && check.ok))
    }

    /// Runs `aureole cluster` against the current leader, as an operator.
    ///
    /// # Errors
    /// When the command fails, with what it said.
    pub async fn operate(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let leader = self.leader().await?;
        let mut command = Command::new(binary()?);
        command
            .arg("cluster")
            .args(arguments)
            .arg("--config")
            .arg(self.server(&leader)?.config());
        output(&mut command)
    }
}

/// A coordinator's id in the group.
fn id_of(name: &str) -> &str {
    name.trim_start_matches('c')
}
