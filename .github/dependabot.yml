# Actions are pinned by commit, crates by Cargo.lock, and the rest by version: this proposes the newer ones.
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
  - package-ecosystem: npm
    directories: [/host/client/typescript, /host/prove/page/web, /host/verify/page/web]
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
  - package-ecosystem: pip
    directory: /host/client/python
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
  - package-ecosystem: docker
    directories: [/deployments/containers, /deployments/kubernetes/services, /deployments/helm/aureole]
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
  - package-ecosystem: docker-compose
    directory: /deployments/compose
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
  - package-ecosystem: terraform
    directories: [/deployments/terraform/environment, /deployments/terraform/modules/*]
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
