//! W3C trace context: a header that names a trace and a span in it, the same in REST and gRPC.
//!
//! `traceparent: 00-TRACE(32 hex)-SPAN(16 hex)-FLAGS(2 hex)`. `tracestate` is not passed on: it is
//! other systems' text, and would go through every queue of ours.

use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::SystemTime;

use opentelemetry::propagation::TextMapPropagator as _;
use opentelemetry::trace::{Span as _, TraceContextExt as _, Tracer as _};
use opentelemetry::{Context, KeyValue, global};
use opentelemetry_sdk::propagation::TraceContextPropagator;
use tracing::Span;
use tracing_opentelemetry::OpenTelemetrySpanExt as _;

/// The header, and gRPC's metadata.
pub const TRACEPARENT: &str = "traceparent";

/// A traceparent of version 00 has 55 bytes, and a later one may have more. The propagator would accept shortened ids.
const HEADER_BYTES: RangeInclusive<usize> = 55..=256;

/// The name under which spans that are told afterwards come.
const SCOPE: &str = "aureole";

/// Whether this process has a place for spans: a subscriber was installed that gives them ids.
static ON: AtomicBool = AtomicBool::new(false);

/// Notes that spans have ids from now on.
pub(crate) fn turn_on() {
    ON.store(true, Ordering::Relaxed);
}

/// Returns whether spans have ids. Without ids, callers should not create spans only for traces,
/// because these would cost time without any use.
#[must_use]
pub fn is_on() -> bool {
    ON.load(Ordering::Relaxed)
}

/// Makes a span a part of the trace that a traceparent names, if it is one, and else the root of a
/// trace of its own; writes the trace's id into the span's field `trace_id`, for log lines.
///
/// The span must be fresh: one that has children already keeps its place.
pub fn adopt(span: &Span, traceparent: Option<&str>) {
    if !is_on() {
        return;
    }
    if let Some(parent) = traceparent.and_then(parse) {
        // This fails only without a collector, or too late. Then the span has no parent.
        let _ = span.set_parent(parent);
    }
    let context = span.context();
    let span_context = context.span().span_context().clone();
    if span_context.is_valid() {
        span.record("trace_id", tracing::field::display(span_context.trace_id()));
    }
}

/// The traceparent of a span, for passing it to other processes; `None` without a collector.
#[must_use]
pub fn traceparent(span: &Span) -> Option<String> {
    if !is_on() {
        return None;
    }
    write(&span.context())
}

/// Records a span that is already over, such as the time in a queue.
pub fn past(
    traceparent: &str,
    name: &'static str,
    (start, end): (SystemTime, SystemTime),
    attributes: &[(&'static str, String)],
) {
    let Some(parent) = parse(traceparent) else {
        return;
    };
    let tracer = global::tracer(SCOPE);
    let attributes = attributes.iter();
    let attributes = attributes.map(|(key, value)| KeyValue::new(*key, value.clone()));
    let builder = tracer
        .span_builder(name)
        .with_start_time(start)
        .with_attributes(attributes);
    tracer
        .build_with_context(builder, &parent)
        .end_with_timestamp(end);
}

fn write(context: &Context) -> Option<String> {
    let mut headers = HashMap::new();
    TraceContextPropagator::new().inject_context(context, &mut headers);
    headers.remove(TRACEPARENT)
}

fn parse(text: &str) -> Option<Context> {
    if !HEADER_BYTES.contains(&text.len()) {
        return None;
    }
    let headers = HashMap::from([(TRACEPARENT.to_owned(), text.to_owned())]);
    let context = TraceContextPropagator::new().extract_with_context(&Context::new(), &headers);
    context.has_active_span().then_some(context)
}

#[cfg(test)]
mod tests {
    //! Tests that a malformed traceparent gives no context.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{adopt, parse, traceparent, write};

    const GOOD: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    #[test]
    fn a_traceparent_is_read_and_written_as_it_is() {
        assert_eq!(write(&parse(GOOD).unwrap()).unwrap(), GOOD);
        let unsampled = GOOD.replace("-01", "-00");
        assert_eq!(write(&parse(&unsampled).unwrap()).unwrap(), unsampled);
    }

    #[test]
    fn a_traceparent_of_a_later_version_is_read_as_far_as_it_is_known() {
        for later in [
            GOOD.replace("00-4b", "01-4b"),
            format!("{}-more", GOOD.replace("00-4b", "cc-4b")),
        ] {
            assert_eq!(write(&parse(&later).unwrap()).unwrap(), GOOD, "{later}");
        }
    }

    #[test]
    fn a_malformed_traceparent_is_refused() {
        for text in [
            "",
            "00",
            "00-4b-f0-01",
            &GOOD.to_uppercase(),
            &GOOD.replace("00-4b", "ff-4b"),
            &GOOD.replace("4bf92f3577b34da6a3ce929d0e0e4736", &"0".repeat(32)),
            &GOOD.replace("00f067aa0ba902b7", &"0".repeat(16)),
            &GOOD.replace('-', "_"),
            &format!("{GOOD}-x"),
            &GOOD.replace("47", "é"),
        ] {
            assert!(parse(text).is_none(), "{text}");
        }
    }

    #[test]
    fn a_span_has_no_traceparent_without_a_subscriber() {
        let span = tracing::info_span!("quiet", trace_id = tracing::field::Empty);
        adopt(&span, Some(GOOD));
        assert_eq!(traceparent(&span), None);
    }
}
