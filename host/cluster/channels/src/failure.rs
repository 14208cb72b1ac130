//! Tells a failed connection from a failed call. Only the first says anything about the member that was called.

use std::error::Error;

use tonic::TimeoutExpired;

/// Whether a call's error shows that its connection could not be made, broke, or missed a ping.
///
/// A request can cause the other errors: it runs out of time, or one side resets it, or the peer closes a connection
/// on which too many calls were cancelled.
#[must_use]
pub fn is_connection_failure(error: &(dyn Error + 'static)) -> bool {
    let is_of_call = |cause: &(dyn Error + 'static)| {
        let http2 = cause.downcast_ref::<h2::Error>();
        cause.is::<TimeoutExpired>() || http2.is_some_and(|error| error.reason().is_some())
    };
    !std::iter::successors(Some(error), |&cause| cause.source()).any(is_of_call)
}
