# Actions are pinned by commit, and crates by Cargo.lock: this proposes the newer ones.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
    # A release that turns out to be somebody else's is found in its first days.
    cooldown: {default-days: 7}
    groups:
      actions: {patterns: ["*"]}
  - package-ecosystem: cargo
    # The program contains the plugin zkir, which has a lock file of its own.
    directories: [/, /plugins/zkir]
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    groups:
      crates: {update-types: [minor, patch]}
