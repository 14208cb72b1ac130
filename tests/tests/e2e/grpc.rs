//! Creates a tenant, its key and a proof using only gRPC.

use anyhow::{Context as _, ensure};
use aureole_grpc::v1::{
    self, cluster_client::ClusterClient, plugins_client::PluginsClient,
    submit_task_request::Target, tasks_client::TasksClient, tenants_client::TenantsClient,
};
use aureole_tests::{KEY, Node, preimage_input};
use tonic::{Code, Request, transport::Channel};

/// A call that shows a key.
pub(crate) fn by<T>(key: &str, message: T) -> anyhow::Result<Request<T>> {
    let mut request = Request::new(message);
    let bearer = format!("Bearer {key}").parse()?;
    request.metadata_mut().insert("authorization", bearer);
    Ok(request)
}

#[tokio::test]
async fn a_tenant_and_a_key_are_made_over_grpc_and_prove_with_it() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["preimage"]).await?;
    let channel = Channel::from_shared(node.url().to_owned())?;
    let channel = channel.connect().await?;
    let mut tenants = TenantsClient::new(channel.clone());
    let acme = || "acme".to_owned();
    let quotas = v1::Quotas {
        live_tasks: Some(1),
        ..v1::Quotas::default()
    };
    let put = v1::PutTenantRequest {
        tenant: acme(),
        quotas: Some(quotas),
        ..v1::PutTenantRequest::default()
    };
    let tenant = tenants.put_tenant(by(KEY, put)?).await?.into_inner();
    ensure!(tenant.quotas == Some(quotas), "{tenant:?}");
    let make = v1::CreateApiKeyRequest {
        tenant: acme(),
        role: v1::Role::Submitter.into(),
        ..v1::CreateApiKeyRequest::default()
    };
    let made = tenants.create_api_key(by(KEY, make)?).await?.into_inner();
    let id = made.key.context("no key")?.id;
    let share = v1::SharePluginRequest {
        plugin: "preimage".to_owned(),
        sharing: Some(v1::Sharing {
            visibility: v1::Visibility::Shared.into(),
            tenants: vec![acme()],
        }),
    };
    let mut plugins = PluginsClient::new(channel.clone());
    plugins.share_plugin(by(KEY, share)?).await?;

    let mut tasks = TasksClient::new(channel.clone());
    let submit = v1::SubmitTaskRequest {
        target: Some(Target::Plugin("preimage".to_owned())),
        input: preimage_input(1).to_string(),
        wait: Some("60s".to_owned()),
        ..v1::SubmitTaskRequest::default()
    };
    let task = tasks
        .submit_task(by(&made.secret, submit)?)
        .await?
        .into_inner();
    ensure!(
        task.state() == v1::TaskState::Done && task.tenant == "acme",
        "{task:?}"
    );

    let me = tenants
        .get_me(by(&made.secret, v1::GetMeRequest {})?)
        .await?
        .into_inner();
    ensure!(
        (me.role(), &me.credential) == (v1::Role::Submitter, &id),
        "{me:?}"
    );
    let usage = tenants
        .get_usage(by(KEY, v1::GetUsageRequest { tenant: acme() })?)
        .await?;
    let usage = usage.into_inner();
    ensure!(
        (usage.tasks, usage.proofs, usage.quotas) == (1, 1, Some(quotas)),
        "{usage:?}"
    );
    ensure!(me.usage.as_ref() == Some(&usage), "{me:?}");
    let mut cluster = ClusterClient::new(channel);
    let seen = cluster
        .get_overview(by(KEY, v1::GetOverviewRequest {})?)
        .await?
        .into_inner();
    ensure!(seen.workers.iter().any(|worker| worker.joined), "{seen:?}");

    let revoke = v1::RevokeApiKeyRequest { key: id.clone() };
    let revoked = tenants.revoke_api_key(by(KEY, revoke)?).await?.into_inner();
    ensure!(revoked.revoked_at.is_some(), "{revoked:?}");
    let show = v1::GetApiKeyRequest { key: id.clone() };
    ensure!(tenants.get_api_key(by(KEY, show)?).await?.into_inner() == revoked);
    let refused = tenants
        .get_me(by(&made.secret, v1::GetMeRequest {})?)
        .await
        .err()
        .context("it still opens")?;
    ensure!(refused.code() == Code::Unauthenticated, "{refused:?}");
    let acts = tenants
        .list_acts(by(KEY, v1::ListActsRequest::default())?)
        .await?
        .into_inner()
        .acts;
    let of_key = acts.iter().filter(|act| act.subject.as_ref() == Some(&id));
    let of_key: Vec<&str> = of_key.map(|act| &*act.act).collect();
    ensure!(of_key == ["key_revoked", "key_created"], "{acts:?}");
    Ok(())
}
