//! Copies fields to and from the gRPC headers in which 0.2.0 has them.
//!
//! A process of 0.2.0 may run beside this release, and reads and writes only the headers.

use prost::Message as _;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Request, Response};

use crate::internal::v1::{CircuitPrepared, HelloReply, ProgressRequest};

const UNFIT: &str = "aureole-unfit";
const OFFER: &str = "aureole-key-bin";

/// Returns each field that has a binary header, with the header's name.
const fn binary_fields(hello: &mut HelloReply) -> [(&'static str, &mut Option<Vec<u8>>); 5] {
    [
        ("aureole-newest-bin", &mut hello.newest),
        ("aureole-certificate-bin", &mut hello.certificate),
        ("aureole-speed-bin", &mut hello.speed),
        ("aureole-standing-bin", &mut hello.standing),
        ("aureole-condition-bin", &mut hello.condition),
    ]
}

fn bytes_of(headers: &MetadataMap, name: &str) -> Option<Vec<u8>> {
    Some(headers.get_bin(name)?.to_bytes().ok()?.into())
}

impl HelloReply {
    /// Returns the answer with its headers.
    #[must_use]
    pub fn with_headers(mut self) -> Response<Self> {
        let mut headers = MetadataMap::new();
        for (name, field) in binary_fields(&mut self) {
            if let Some(bytes) = field {
                headers.insert_bin(name, MetadataValue::from_bytes(bytes));
            }
        }
        if self.is_unfit {
            headers.insert(UNFIT, 1.into());
        }
        Response::from_parts(headers, self, tonic::Extensions::new())
    }

    /// Returns an answer's message, and fills its absent fields from the headers.
    #[must_use]
    pub fn of(response: Response<Self>) -> Self {
        let (headers, mut hello, _) = response.into_parts();
        for (name, field) in binary_fields(&mut hello) {
            *field = field.take().or_else(|| bytes_of(&headers, name));
        }
        hello.is_unfit |= headers.contains_key(UNFIT);
        hello
    }
}

impl ProgressRequest {
    /// Returns the request with its header.
    #[must_use]
    pub fn with_headers(self) -> Request<Self> {
        let mut headers = MetadataMap::new();
        if let Some(offer) = &self.offer {
            headers.insert_bin(OFFER, MetadataValue::from_bytes(&offer.encode_to_vec()));
        }
        Request::from_parts(headers, tonic::Extensions::new(), self)
    }

    /// Returns a request's message, and fills an absent offer from the header.
    #[must_use]
    pub fn of(request: Request<Self>) -> Self {
        let (headers, _, mut progress) = request.into_parts();
        let in_header = || CircuitPrepared::decode(&*bytes_of(&headers, OFFER)?).ok();
        progress.offer = progress.offer.or_else(in_header);
        progress
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_to_hello_says_the_same_in_its_fields_alone_and_in_its_headers_alone() {
        let hello = HelloReply {
            is_unfit: true,
            newest: Some(vec![1]),
            certificate: Some(vec![2]),
            speed: Some(vec![3]),
            standing: Some(vec![4]),
            condition: Some(vec![5]),
            ..HelloReply::default()
        };
        assert_eq!(HelloReply::of(Response::new(hello.clone())), hello);
        let of_earlier_release = hello.clone().with_headers().map(|_| HelloReply::default());
        assert_eq!(HelloReply::of(of_earlier_release), hello);
    }

    #[test]
    fn an_offer_arrives_in_its_field_alone_and_in_its_header_alone() {
        let progress = ProgressRequest {
            offer: Some(CircuitPrepared {
                k: 9,
                ..CircuitPrepared::default()
            }),
            ..ProgressRequest::default()
        };
        assert_eq!(
            ProgressRequest::of(Request::new(progress.clone())),
            progress
        );
        let of_earlier_release = progress
            .clone()
            .with_headers()
            .map(|_| ProgressRequest::default());
        assert_eq!(ProgressRequest::of(of_earlier_release), progress);
    }
}
