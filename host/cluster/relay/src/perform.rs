//! What the relay does for each of a caller's verbs.
//!
//! Most verbs are only forwarded, and share one implementation. Each verb that `verbs!` lists as intercepted has its
//! own here. The compiler refuses a verb with both or with neither.

use async_trait::async_trait;
use aureole_api::{Problem, codes, rest};
use aureole_desk::Desk;
use aureole_desk::questions::Question;
use aureole_verbs::{
    Blob, Caller, EraseTask, GetProof, GetTask, ListPlugins, Perform, Verb, VerifyFile,
    VerifyProof, VerifyProofs,
};

use super::Relay;
use super::first_party::list_unprepared;

/// A verb that the relay only forwards to the leader.
trait Forwarded: Verb {}

aureole_verbs::impl_for_forwarded!(Forwarded);

// === impl Relay ===

impl Relay {
    /// Performs a verb at the leader. On a new node, it waits for the first-party plugin that the verb needs.
    async fn forward<V: Verb>(&self, caller: &Caller, verb: V) -> Result<V::Answer, Problem>
    where
        Desk: Perform<V>,
    {
        if self.first_party.count() > 0 {
            let unknown = [codes::plugin::UNKNOWN, codes::circuit::UNKNOWN];
            match self.at_leader(caller, verb.clone()).await {
                Err(problem) if unknown.into_iter().any(|code| problem.is(code)) => {}
                answer => return answer,
            }
            self.first_party.wait(verb.plugin()).await?;
        }
        self.at_leader(caller, verb).await
    }

    /// Verifies in this process if it can, and otherwise at the leader.
    async fn verify<Q: Question>(&self, caller: &Caller, question: Q) -> Result<Q::Answer, Problem>
    where
        Desk: Perform<Q>,
    {
        if let Some(verifier) = &self.verifier
            && let Some(answer) = verifier.answer(self, caller, &question).await?
        {
            return Ok(answer);
        }
        self.forward(caller, question).await
    }
}

#[async_trait]
impl<V: Forwarded> Perform<V> for Relay
where
    Desk: Perform<V>,
{
    async fn perform(&self, caller: &Caller, verb: V) -> Result<V::Answer, Problem> {
        self.forward(caller, verb).await
    }
}

#[async_trait]
impl Perform<ListPlugins> for Relay {
    async fn perform(
        &self,
        caller: &Caller,
        verb: ListPlugins,
    ) -> Result<rest::PluginList, Problem> {
        // Read first, so that a plugin that gets ready meanwhile is in one of the two lists.
        let unprepared = self.first_party.want_all();
        let mut list = self.at_leader(caller, verb).await?;
        if !unprepared.is_empty() {
            list_unprepared(&mut list, &unprepared);
        }
        Ok(list)
    }
}

#[async_trait]
impl Perform<GetTask> for Relay {
    async fn perform(&self, caller: &Caller, verb: GetTask) -> Result<rest::Task, Problem> {
        if self.may_use_cache(caller)
            && let Some(task) = self.task_cache.task(caller, verb.task).await
        {
            return Ok(task);
        }
        let task = self.forward(caller, verb).await?;
        self.note_accepted(caller);
        self.task_cache.keep(caller, &task);
        Ok(task)
    }
}

#[async_trait]
impl Perform<GetProof> for Relay {
    async fn perform(&self, caller: &Caller, verb: GetProof) -> Result<Blob, Problem> {
        if self.may_use_cache(caller)
            && let Some(proof) = self.task_cache.proof(caller, verb.task).await
        {
            return Ok(proof);
        }
        self.forward(caller, verb).await
    }
}

#[async_trait]
impl Perform<EraseTask> for Relay {
    async fn perform(&self, caller: &Caller, verb: EraseTask) -> Result<rest::Task, Problem> {
        let id = verb.task;
        let task = self.forward(caller, verb).await?;
        self.task_cache.hide(id).await;
        Ok(task)
    }
}

#[async_trait]
impl Perform<VerifyProof> for Relay {
    async fn perform(&self, caller: &Caller, verb: VerifyProof) -> Result<rest::Verdict, Problem> {
        self.verify(caller, verb).await
    }
}

#[async_trait]
impl Perform<VerifyProofs> for Relay {
    async fn perform(
        &self,
        caller: &Caller,
        verb: VerifyProofs,
    ) -> Result<Vec<rest::Verdict>, Problem> {
        self.verify(caller, verb).await
    }
}

#[async_trait]
impl Perform<VerifyFile> for Relay {
    async fn perform(
        &self,
        caller: &Caller,
        verb: VerifyFile,
    ) -> Result<rest::FileVerdict, Problem> {
        self.verify(caller, verb).await
    }
}
