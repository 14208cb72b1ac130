//! The files with which a caller proves on its own device.

use aureole_api::Problem;
use aureole_verbs::{DescribeSetup, DownloadComponent, DownloadSetup};
use axum::{
    body::Body,
    extract::State,
    http::{HeaderMap, StatusCode, header},
};
use futures::stream;

use crate::{
    Caller,
    answer::{self, Answer},
    extract::{NoParameters, Segment, StrictQuery},
    gzip,
    shared::Shared,
};

/// Sends a plugin's component.
pub(super) async fn component(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    headers: HeaderMap,
) -> Answer {
    let plugin = segment.plugin()?;
    let component = shared.perform(&caller, DownloadComponent { plugin });
    let component = component.await?;
    let compressed = gzip::compress_if_idle(component.bytes.clone());
    Ok(gzip::negotiate(&headers, answer::blob(component, &headers), compressed).await)
}

/// Sends a circuit's public parameters. It asks the leader for each part when the client is ready for it.
pub(super) async fn setup(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    headers: HeaderMap,
) -> Answer {
    let circuit = segment.circuit()?;
    let (digest, length) = shared.perform(&caller, DescribeSetup { circuit }).await?;
    let parts = stream::try_unfold(
        (shared, caller, 0),
        move |(shared, caller, offset)| async move {
            if offset >= length {
                return Ok::<_, Problem>(None);
            }
            let part = shared.perform(&caller, DownloadSetup { circuit, offset });
            let part = part.await?.bytes;
            let next = offset + part.len();
            Ok((next > offset).then_some((part, (shared, caller, next))))
        },
    );
    let mut response = answer::binary(&digest, Body::from_stream(parts), &headers);
    if response.status() == StatusCode::OK {
        response
            .headers_mut()
            .insert(header::CONTENT_LENGTH, length.into());
    }
    Ok(response)
}
