version: 2
updates:
  # This covers every workspace, because they share the root's lock file.
  - package-ecosystem: npm
    directory: /
    schedule: { interval: monthly }
    # A hijacked version is usually withdrawn within days.
    cooldown: { default-days: 14 }
    # The manifests pin exact versions.
    versioning-strategy: increase
    groups:
      tools: { dependency-type: development, update-types: [minor, patch] }
      shipped: { dependency-type: production, update-types: [minor, patch] }
    # These are upgraded by hand, as docs/internals/engineering.md explains.
    ignore:
      - dependency-name: '@aptos-labs/ts-sdk'
      - dependency-name: '@duckdb/*'
      - dependency-name: '@initia/*'
      - { dependency-name: 'node-*-x64', update-types: ['version-update:semver-major'] }
      - { dependency-name: 'node-*-arm64', update-types: ['version-update:semver-major'] }
      - { dependency-name: '@types/node', update-types: ['version-update:semver-major'] }

  - package-ecosystem: pip
    directories: [/packages/python, /test/sql/serve/clients]
    schedule: { interval: monthly }
    cooldown: { default-days: 14 }
    groups:
      python: { patterns: ['*'] }

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/make]
    schedule: { interval: monthly }
    groups:
      actions: { patterns: ['*'] }
