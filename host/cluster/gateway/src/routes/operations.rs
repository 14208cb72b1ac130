//! The table of operations, with one file for each family. A row has an operation's method, path,
//! roles, handler, gRPC method and description. The router and the OpenAPI document are made from
//! these rows.

mod circuits;
mod node;
mod operation;
mod parameters;
mod plugins;
mod proofs;
mod receipts;
mod refusals;
mod rollout;
mod route;
mod tasks;
mod tenants;
mod webhooks;

pub(crate) use operation::{Body, Operation, Parameter, Reply, Rpc, Shape};
use route::Route;

/// Every operation of the REST API.
pub(crate) fn all() -> Vec<Operation> {
    [
        plugins::operations(),
        circuits::operations(),
        rollout::operations(),
        tasks::operations(),
        proofs::operations(),
        receipts::operations(),
        webhooks::operations(),
        tenants::operations(),
        node::operations(),
    ]
    .concat()
}
