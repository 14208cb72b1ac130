//! Codes of a tenant's quotas. Each detail names the unit, the limit and the use.

codes! {
    LIVE_TASKS = "quota.live_tasks", 429, "the tenant has too many unfinished tasks",
        "Unfinished proofs, inspections and preparations all count.",
        "Wait until some have ended, or ask the administrator for a larger quota.";
    QUEUED_BYTES = "quota.queued_bytes", 429, "the inputs of the tenant's unfinished tasks are too large",
        "The quota limits the total size of these inputs.",
        "Wait until some tasks have ended, or ask the administrator for a larger quota.";
    CORE_SECONDS = "quota.core_seconds", 429, "the tenant has used up its processor time for this hour",
        "The quota limits the core-seconds that the tenant's tasks use in each hour. A running task counts with its expected time.",
        "Try again after Retry-After, or ask the administrator for a larger quota.";
    STORED_BYTES = "quota.stored_bytes", 429, "the tenant's plugins take too much space",
        "The components of all the tenant's plugins count, except retired ones.",
        "Retire plugins that you no longer need, or ask the administrator for a larger quota.";
    PLUGINS = "quota.plugins", 429, "the tenant has too many plugins",
        "One tenant may have a tenth of the plugins that a cluster can hold. A retired plugin counts too while the archive has one of its tasks, or if its key is published or revoked.",
        "Retire unused versions, and ask the operator to let their tasks expire with `archive.keep`. Rejected plugins, and retired ones that no longer count, are removed when space is needed.";
    CIRCUITS = "quota.circuits", 429, "the tenant has too many circuits",
        "One tenant may have a tenth of the circuits that a cluster can hold. Circuits with a stored proof or a published key are kept. The others also have a limit in bytes. They are forgotten at a limited rate to make room, once their tasks have ended.",
        "Try again after Retry-After. If all circuits have stored proofs, retire old plugins and let their tasks expire, or divide the work among several tenants.";
    VERIFYING_KEYS = "quota.verifying_keys", 429, "the tenant has published too many names of verifying keys",
        "One tenant may have a tenth of the names that a cluster can hold. Names are kept because proofs are verified with them.",
        "Publish the key under an existing name: the earlier keys of that name still verify their proofs.";
}
