//! Adds and removes members. The leader refuses a change that is not safe yet, and this side waits and asks again.

use std::time::{Duration, Instant};

use aureole_protocol::internal::v1::{AddMemberRequest, RemoveMemberRequest};
use tonic::{Code, Status};

use super::{CHANGE_TIMEOUT, ClusterReport, Operator, OperatorError, read, reason};

/// How long a change is tried again without any progress. A new pod must start, and DNS caches may give its old
/// address for another minute.
const STANDSTILL_MAX: Duration = Duration::from_secs(120);

/// The pause between two tries.
const PAUSE: Duration = Duration::from_secs(1);

/// A change of the members.
#[derive(Clone, Debug)]
pub enum Change {
    /// Adds the member with this id and address, or updates its address.
    Add(u64, String),
    /// Removes a member, alive or not.
    Remove(u64),
}

impl Operator {
    /// Makes a change once it is safe, or with `accept_loss` once a majority of its voters answers. It waits for as long
    /// as the members copy data, and gives `progress` each new reason for the wait.
    ///
    /// # Errors
    /// [`OperatorError::Refused`].
    pub async fn change(
        &self,
        change: &Change,
        accept_loss: bool,
        mut progress: impl FnMut(&str),
    ) -> Result<ClusterReport, OperatorError> {
        let (mut last, mut since) = (String::new(), Instant::now());
        loop {
            let asked = async { Ok(tonic::Response::new(self.ask(change, accept_loss).await)) };
            let refusal = match self.within(CHANGE_TIMEOUT, asked).await? {
                Ok(report) => return Ok(report),
                Err(refusal) => refusal,
            };
            let (why, lacks_data) = (reason(&refusal), refusal.code() == Code::Aborted);
            // A removal that got no answer may have happened, so only an addition is repeated then.
            let is_starting =
                refusal.code() == Code::Unavailable && matches!(change, Change::Add(..));
            if why != last && (lacks_data || is_starting) {
                progress(&why);
                // Only changing figures of a copy are progress.
                if lacks_data {
                    since = Instant::now();
                }
            }
            if !(lacks_data || is_starting) || since.elapsed() >= STANDSTILL_MAX {
                return Err(OperatorError::Refused {
                    address: self.address.clone(),
                    reason: if lacks_data {
                        given_up(change, &why)
                    } else {
                        why
                    },
                });
            }
            last = why;
            tokio::time::sleep(PAUSE).await;
        }
    }

    async fn ask(&self, change: &Change, accept_loss: bool) -> Result<ClusterReport, Status> {
        let mut members = self.members.clone();
        let answer = match change.clone() {
            Change::Add(id, address) => {
                let request = AddMemberRequest {
                    id,
                    address,
                    accept_loss,
                    ..AddMemberRequest::default()
                };
                members.add(request).await
            }
            Change::Remove(id) => {
                let request = RemoveMemberRequest {
                    id,
                    accept_loss,
                    ..RemoveMemberRequest::default()
                };
                members.remove(request).await
            }
        };
        Ok(read(answer?.into_inner()))
    }
}

fn given_up(change: &Change, lacks: &str) -> String {
    let outcome = match change {
        Change::Add(id, _) => format!("member {id} does not vote yet"),
        Change::Remove(id) => format!("member {id} was not removed"),
    };
    format!(
        "{outcome}, because too few voters would have all data: {lacks}. Start the members that have the data, and \
         repeat the command. If their disks are gone, --accept-loss gives up all that the remaining voters lack"
    )
}
