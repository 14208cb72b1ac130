//! The descriptions of the operations.

mod circuits;
mod node;
mod operation;
mod parameters;
mod plugins;
mod proofs;
mod receipts;
mod refusals;
mod rollout;
mod tasks;
mod tenants;
mod webhooks;

pub(crate) use operation::{Body, Operation, Parameter, Reply, Shape};

use crate::routes;

/// Every operation, in document order, with the roles from the route table.
pub(crate) fn all() -> Vec<Operation> {
    let mut operations = [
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
    .concat();
    for (method, path, access) in routes::table() {
        let is_row =
            |operation: &&mut Operation| operation.method == method && operation.path == path;
        if let Some(operation) = operations.iter_mut().find(is_row) {
            operation.access = access;
        }
    }
    operations
}
