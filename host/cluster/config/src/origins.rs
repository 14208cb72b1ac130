//! Checks a list of web origins.

use super::ConfigError;

pub(super) fn validate(key: &'static str, origins: &[String]) -> Result<(), ConfigError> {
    if let Some(origin) = origins.iter().find(|it| !is_origin(it)) {
        return Err(ConfigError::Service {
            key,
            reason: format!(
                "{origin:?} is not an origin as browsers send it; write SCHEME://HOST or SCHEME://HOST:PORT \
                 in lower case, without a path or a default port, or SCHEME://* or *"
            ),
        });
    }
    Ok(())
}

fn is_origin(text: &str) -> bool {
    let Some((scheme, host)) = text.split_once("://") else {
        return text == "*";
    };
    let has_only = |part: &str, marks: &str| {
        let fits = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || marks.contains(c);
        !part.is_empty() && part.chars().all(fits)
    };
    let has_default_port = matches!(
        (scheme, host.rsplit_once(':')),
        ("http", Some((_, "80"))) | ("https", Some((_, "443")))
    );
    has_only(scheme, "+-.") && (host == "*" || has_only(host, "-._:[]")) && !has_default_port
}

#[cfg(test)]
mod tests {
    use super::is_origin;

    #[test]
    fn an_origin_that_no_browser_sends_is_refused() {
        for good in [
            "*",
            "https://app.example",
            "http://[::1]:3000",
            "moz-extension://*",
        ] {
            assert!(is_origin(good), "{good}");
        }
        for bad in [
            "",
            "app.example",
            "https://app.example/",
            "https://App.example",
            "https://app.example:443",
            "https://*.example",
            "https://app.*",
        ] {
            assert!(!is_origin(bad), "{bad}");
        }
    }
}
