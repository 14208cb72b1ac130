//! Refuses calls that are meant for another member. Otherwise one disk could count twice towards a majority.

use tonic::service::Interceptor;
use tonic::{Request, Status};

/// The header with the id of the member that a call is meant for.
pub(crate) const HEADER: &str = "aureole-to";

/// Checks each call against the id of the member that serves it.
#[derive(Clone, Copy, Debug)]
pub struct Addressee(pub u64);

impl Interceptor for Addressee {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        // Workers, gateways, operators and members of releases up to 0.1.3 name no addressee.
        let Some(named) = request.metadata().get(HEADER) else {
            return Ok(request);
        };
        let me = self.0;
        match named.to_str().ok().and_then(|id| id.parse::<u64>().ok()) {
            Some(id) if id == me => Ok(request),
            Some(id) => Err(Status::failed_precondition(format!(
                "this is member {me}, not {id}"
            ))),
            None => Err(Status::invalid_argument(format!(
                "the header {HEADER} must be the id of a member"
            ))),
        }
    }
}
