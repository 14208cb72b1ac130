//! The page that verifies proof files.

use crate::wire::server;

#[tokio::test]
async fn the_verifier_is_served_without_a_key() {
    let server = server().await;
    for (path, status, part) in [
        ("/verify", 200, "Verify a proof"),
        ("/verify", 200, "The Aureole authors"),
        ("/verify", 200, "\nhalo2_proofs 0."),
        ("/verify/index.js", 200, "export async function verify"),
        ("/verify/worker.js", 200, "wasi_snapshot_preview1"),
        ("/verify/other.js", 404, "request.route"),
    ] {
        let request = format!("GET {path} HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n");
        let reply = server.raw(request).await;
        assert_eq!(reply.status, status, "{path}");
        assert!(reply.body.contains(part), "{path}");
    }
}
