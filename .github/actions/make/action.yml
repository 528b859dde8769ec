name: make
description: Runs a make target, and keeps its downloads for the next run.

inputs:
  target:
    description: The target. Each has a cache of its own.
    required: true
  variables:
    description: Variables for make, such as SHARD=3.
    default: ''
  root:
    description: Whether to run as root, which containers need.
    default: 'false'

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v5
      with:
        node-version: 26
    - uses: actions/setup-python@v6
      with:
        python-version-file: .python-version
    - uses: actions/cache@v4
      with:
        path: |
          ~/.npm
          ~/.cache/symphony-scs/tools
          ~/.cache/symphony-scs/data
          ~/.cache/symphony-scs/duckdb
        key: ${{ runner.os }}-${{ runner.arch }}-${{ inputs.target }}-${{ hashFiles('package-lock.json', '.python-version', 'tools/**/*.lock', 'packages/python/requirements-dev.txt') }}
    - shell: bash
      env:
        WORDS: ${{ inputs.target }} ${{ inputs.variables }}
        AS_ROOT: ${{ inputs.root }}
      run: |
        read -ra words <<<"$WORDS"
        if [ "$AS_ROOT" != true ]; then exec make "${words[@]}"; fi
        # git trusts only its own user's clones, and the runner's user saves the cache.
        folders=(. ~/.npm ~/.cache/symphony-scs)
        mkdir -p "${folders[@]}"
        trap 'sudo chown -R "$USER" "${folders[@]}"' EXIT
        sudo chown -R root "${folders[@]}"
        sudo --set-home env "PATH=$PATH" CI=true "XDG_CACHE_HOME=$HOME/.cache" "npm_config_cache=$HOME/.npm" make "${words[@]}"
