//! Codes of authentication, authorisation, rate limits, tenants and API keys.

codes! {
    UNAUTHENTICATED = "access.unauthenticated", 401, "the request has no valid key",
        "The Authorization header is missing or given twice, or its key or token is unknown, expired or revoked.",
        "Send `Authorization: Bearer aur_...`. If the key is refused, ask your administrator for another one.";
    FORBIDDEN = "access.forbidden", 403, "the key's role does not allow this",
        "The key is valid, but the route requires another role.",
        "Use a key with one of the roles that the detail names.";
    ISSUER_AWAY = "access.issuer_away", 503, "tokens cannot be checked at the moment",
        "The gateway cannot fetch the identity provider's signing keys, and its copy of them is too old.",
        "Try again after Retry-After, or use an API key: API keys work without the identity provider.";
    RATE = "access.rate", 429, "too many requests",
        "The tenant or the key has exceeded its limit of requests per second.",
        "Try again after Retry-After. Other tenants are not affected.";
    UNKNOWN_KEYS = "access.unknown_keys", 429, "too many requests with unknown keys",
        "Too many requests with unknown keys came from the client's address within a few seconds. Keys that this gateway knows still work.",
        "Correct the key and try again after Retry-After. If clients come through a proxy, the operator must name it in `http.trusted_proxies`.";
    CONCURRENCY = "access.concurrency", 429, "too many requests at the same time",
        "The tenant has reached its limit of concurrent requests. Requests that wait for a task count too.",
        "Try again after Retry-After. To wait for several tasks, use their events or a webhook.";
    TENANT_UNKNOWN = "tenant.unknown", 404, "no such tenant",
        "No tenant has this name.",
        "List the tenants with `aureole admin tenant list`.";
    TENANT_SUSPENDED = "tenant.suspended", 403, "the tenant is suspended",
        "While a tenant is suspended, its keys are refused, it gets no new tasks, and its webhook events wait until it is active again.",
        "Ask the administrator of the cluster.";
    TENANT_DEFAULT = "tenant.default", 409, "the default tenant cannot be suspended",
        "The administrator's keys belong to the default tenant.",
        "Revoke individual keys instead.";
    TENANT_FIELD = "tenant.field", 422, "a field of the tenant or key is out of range",
        "A weight, an expiry or a label is outside its limits.",
        "Correct the field that the path names.";
    KEY_UNKNOWN = "key.unknown", 404, "no such API key",
        "No API key has this public part.",
        "List the keys with `aureole admin key list`.";
    KEY_EXISTS = "key.exists", 409, "another key has the same public part",
        "The node drew a random public part for the new key, and another key has it already.",
        "Send the request again: the node draws another one.";
}
