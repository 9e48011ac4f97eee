name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  # What there is to run: whatever targets declare.
  targets:
    runs-on: ubuntu-24.04
    outputs:
      hunts: ${{ steps.list.outputs.hunts }}
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      - run: make build
      - id: list
        run: |
          ./torture targets --json > targets.json
          echo "hunts=$(jq -c '[.[] | {target: .name, flags: .configurations[]}] | to_entries | map(.value + {id: .key})' targets.json)" >> "$GITHUB_OUTPUT"
          echo "names=$(jq -c 'map(.name)' targets.json)" >> "$GITHUB_OUTPUT"
      # The shards of a hunt must have the same executable.
      - uses: actions/upload-artifact@v7
        with: {name: torture, path: torture}
  hunt:
    needs: targets
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        hunt: ${{ fromJSON(needs.targets.outputs.hunts) }}
        shard: [1, 2]
    steps:
      - uses: actions/download-artifact@v7
        with: {name: torture}
      # Each night other seeds: the run's number decides which.
      - run: >-
          chmod +x torture && ./torture hunt ${{ matrix.hunt.target }} ${{ matrix.hunt.flags }} --for 10m --seeds 1000000
          --first ${{ github.run_number }}000000 --shard ${{ matrix.shard }}/2
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: hunt-${{ matrix.hunt.id }}-shard-${{ matrix.shard }}
          path: runs/
          overwrite: true
  merge:
    needs: [targets, hunt]
    if: ${{ !cancelled() && needs.targets.result == 'success' }}
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        hunt: ${{ fromJSON(needs.targets.outputs.hunts) }}
    steps:
      - uses: actions/download-artifact@v7
        with: {name: torture}
      - uses: actions/download-artifact@v7
        with:
          pattern: hunt-${{ matrix.hunt.id }}-shard-*
          path: shards
      - run: chmod +x torture && ./torture merge shards --junit junit.xml --summary "$GITHUB_STEP_SUMMARY"
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: junit-${{ matrix.hunt.target }}-${{ matrix.hunt.id }}
          path: junit.xml
  containers:
    needs: targets
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        target: ${{ fromJSON(needs.targets.outputs.names) }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      - run: make build
      - run: ./torture run ${{ matrix.target }} --world docker --time-limit 10m --junit junit.xml --summary "$GITHUB_STEP_SUMMARY"
      # There, too, a planted bug is found: the one that shows soonest.
      - run: |
          bug=$(./torture targets --json | jq -r '.[] | select(.name == "${{ matrix.target }}") | .bugs | min_by(.within).name')
          for attempt in 1 2 3; do
            code=0
            ./torture run ${{ matrix.target }} --bug "$bug" --world docker --time-limit 60s --store planted || code=$?
            if [ $code = 1 ]; then exit 0; fi
          done
          exit 1
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: containers-${{ matrix.target }}
          path: junit.xml
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failing-containers-${{ matrix.target }}
          path: runs/
  systems:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      TORTURE_DEBIAN_MIRROR: ${{ vars.DEBIAN_MIRROR }}
    steps:
      # The images of these systems are built from Debian's packages, and the runner has Ubuntu's.
      - if: vars.DEBIAN_MIRROR == ''
        run: |
          echo "::error::Set the repository's variable DEBIAN_MIRROR to the URL of a Debian mirror."
          exit 1
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      - run: sudo apt-get update -qq && sudo apt-get install -y debian-archive-keyring docker-registry
      - run: make build
      - run: TORTURE_DOCKER=1 TORTURE_DEBIAN=1 go test ./docker/internal/images
      # Each system at its strongest setting, and each finding with its control.
      - run: |
          failed=0
          for name in $(./torture findings --json | jq -r 'map(.system) | unique[]'); do
            ./torture run "$name" --time-limit 5m || failed=1
          done
          for id in $(./torture findings --json | jq -r '.[].id'); do
            ./torture reproduce "$id" || failed=1
          done
          exit $failed
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failing-systems
          path: runs/
  # The findings and controls of docs/reference/examples.md, and the container tests that are too long for CI.
  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: runs
            command: make containers-nightly
          - name: short
            command: make test
          - name: examples
            command: examples/check ./torture
          - name: manual
            command: TORTURE_NIGHTLY=1 TORTURE_DOCKER=1 go test ./internal/repotest -v -timeout 100m -run Manual
          - name: defects
            command: TORTURE_NIGHTLY=1 TORTURE_DOCKER=1 go test ./cli/internal/containertest -v -timeout 100m -run TestVault -skip CrashPoints
          - name: clocks
            command: TORTURE_NIGHTLY=1 TORTURE_DOCKER=1 go test ./cli/internal/containertest -v -timeout 100m -run TestSkewedClocks
          - name: hunts
            command: TORTURE_NIGHTLY=1 TORTURE_DOCKER=1 go test ./cli/internal/containertest -v -timeout 100m -run TestHunts -skip FindDefects -vault.clusters 1
          - name: hunted-defects
            command: TORTURE_NIGHTLY=1 TORTURE_DOCKER=1 go test ./cli/internal/containertest -v -timeout 100m -run TestHuntsFindDefects -vault.clusters 1
          - name: platforms
            command: make platforms
          - name: kubernetes
            command: sudo -E env "PATH=$PATH" TORTURE_NIGHTLY=1 TORTURE_DOCKER=1 go test ./internal/hunt/kube -v -timeout 100m
    env:
      # Without a mirror, the examples' images are built in containers of Debian's public image.
      TORTURE_DEBIAN_MIRROR: ${{ matrix.name == 'platforms' && vars.DEBIAN_MIRROR || '' }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      - run: sudo apt-get update -qq && sudo apt-get install -y debian-archive-keyring docker-registry
      - run: make build
      # The engines cannot load modules from their containers, and Ubuntu restricts the user namespaces of rootless ones.
      - if: matrix.name == 'platforms'
        run: |
          sudo modprobe -a br_netfilter tun
          sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failing-${{ matrix.name }}
          path: runs/
  race:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      - run: go test -race -timeout 120m ./...
  comparisons:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      # Checkers against their definitions, on 100,000 histories or more.
      - run: go test -timeout 340m ./checker/... -rounds 20
  laws:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      # The shrunk find of every planted bug passes on correct nodes.
      - run: go test ./targets/all -v -timeout 100m -run TestShrunkRuns -bugs -first 0
      - run: go test ./targets/all -run TestLaw -seeds 20
      - run: go test ./internal/blackbox/shipped/all -timeout 60m -rounds 3
  fuzz:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      # Every reader of what others have written, a minute each.
      - run: |
          failed=0
          for file in $(git grep -l '^func Fuzz' -- '*_test.go'); do
            for target in $(sed -n 's/^func \(Fuzz[A-Za-z]*\).*/\1/p' "$file"); do
              go test "./$(dirname "$file")" -run '^$' -fuzz "^$target\$" -fuzztime 60s -fuzzminimizetime 100x || failed=1
            done
          done
          # Every checker and every model, a minute each.
          for subject in $(go test ./checker/all -run FuzzSubjects -v | sed -n 's/.* subject //p'); do
            TORTURE_FUZZ=$subject go test ./checker/all -run '^$' -fuzz FuzzCheckers -fuzztime 60s -fuzzminimizetime 100x || failed=1
          done
          exit $failed
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failing-inputs
          path: "**/testdata/fuzz/"
  selftest:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      - run: make build
      - run: ./torture selftest --junit junit.xml --summary "$GITHUB_STEP_SUMMARY"
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: selftest
          path: junit.xml
  # A snapshot for all platforms, so that a tag brings no surprise.
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      - run: make release release-check
