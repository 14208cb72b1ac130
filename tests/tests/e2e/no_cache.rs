//! Commands work for a user without a home, or with one that cannot be written, as in many containers.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use aureole_tests::{binary, plugin};

#[test]
fn a_user_without_a_cache_proves_verifies_and_runs_a_node() -> anyhow::Result<()> {
    // Not even root can make a folder below a device.
    for home in [None, Some("/dev/null")] {
        let (folder, temporary, program) = (tempfile::tempdir()?, tempfile::tempdir()?, binary()?);
        fs::write(folder.path().join("cubic.wasm"), plugin("cubic-c")?)?;
        fs::write(folder.path().join("input.json"), r#"{"x": 3}"#)?;
        let command = |line: &str| {
            let mut command = Command::new(&program);
            command.args(line.split(' ')).current_dir(&folder);
            command.env_clear().env("TMPDIR", temporary.path());
            command.envs(home.map(|it| ("HOME", it)));
            command
        };
        let mut key = String::new();
        for line in [
            "plugin prove cubic.wasm --input input.json -o local",
            "plugin inspect cubic.wasm",
        ] {
            let output = command(line).output()?;
            assert!(output.status.success(), "{home:?} {line}: {output:?}");
            // Without a cache the key is not noted, so the command that proves says what `verify` needs.
            let said = String::from_utf8(output.stderr)?;
            key.extend(said.split("--key ").nth(1).and_then(|it| it.get(..64)));
        }
        let verified = command(&format!("verify local --key {key}")).output()?;
        assert!(verified.status.success(), "{home:?}: {verified:?}");
        assert_eq!(
            temporary.path().read_dir()?.count(),
            0,
            "a temporary cache was left behind"
        );

        let mut dev = command("dev --no-plugins --listen 127.0.0.1:0 --output json");
        let mut node = dev.stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        let ready = node
            .stdout
            .as_mut()
            .and_then(|it| BufReader::new(it).lines().next()?.ok());
        let ready: serde_json::Value = ready.and_then(|it| it.parse().ok()).unwrap_or_default();
        let url = ready["url"].as_str().unwrap_or("the node did not start");
        let outputs = [
            "plugin upload cubic.wasm",
            "prove cubic-c --input input.json -o proof",
        ]
        .map(|line| command(line).env("AUREOLE_URL", url).output());
        node.kill()?;
        node.wait()?;
        for output in outputs {
            let output = output?;
            assert!(output.status.success(), "{home:?}: {output:?}");
        }
    }
    Ok(())
}
