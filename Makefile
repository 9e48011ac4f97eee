# The usual tasks. `make` lists them, and .ci/run runs all that must pass.

# Executables for containers are static. With one setting for all tasks, each package is
# compiled once.
export CGO_ENABLED = 0
# With fewer garbage collections, the compiler and the linker need about a third less time. Tests and linters gain too.
test test-simulations lint selftest-simulated: export GOGC = 400

# The analyses that go test would run are part of lint.
TEST = test -vet=off
CONTAINER_TEST = TORTURE_DOCKER=1 go $(TEST) -count=1 -timeout 20m
# SKIP_DOCKER_PACKAGES=yes leaves out the packages that containers-docker tests as a whole.
DOCKER_PACKAGES = ./docker ./docker/internal/images
# The long tests of these packages compute for minutes, and a busy machine only delays them.
# SKIP_SIMULATIONS=yes leaves them to test-simulations.
SIMULATIONS = ./internal/blackbox/shipped/all ./internal/run/explore ./targets/all ./nemesis
SKIPPED = $(strip $(if $(filter yes,$(SKIP_DOCKER_PACKAGES)),$(DOCKER_PACKAGES)) $(if $(filter yes,$(SKIP_SIMULATIONS)),$(SIMULATIONS)))
PACKAGES = $(if $(SKIPPED),$(filter-out $(shell go list $(SKIPPED)),$(shell go list ./...)),./...)
# The whole runs in containers that .ci/run performs: a built-in target, each family of faults, and a find.
DAILY_RUNS = TestContainers$$|TestContainerVault$$|TestContainerUpgrade/compatible|TestContainerStranger/^no-sync$$
SELFTEST = selftest $(if $(WORKERS),--workers $(WORKERS))

.PHONY: help build run test test-long test-simulations quick lint lint-python lint-page selftest selftest-simulated selftest-explored containers containers-docker containers-daily containers-nightly platforms compare recall release release-check
.NOTPARALLEL:

help: ## list these tasks
	@awk -F ':.*## ' '/^[a-z]/ && NF == 2 { printf "make %-14s %s\n", $$1, $$2 }' Makefile

build: ## build ./torture
	go build -o torture ./cmd/torture

run: build ## build, and test raft: in containers if a Docker Engine answers, else in the simulator
	./torture run raft

test: ## test all packages, without containers, long searches and most runs in real time
	go $(TEST) $(if $(LONG),-timeout 20m,-short) $(PACKAGES)
	go -C examples $(TEST) $(if $(LONG),,-short) ./...

test-long: LONG = 1
test-long: test ## all tests that need no containers

# At a low priority, one package may last as long as all other tests together.
test-simulations:
	go $(TEST) -timeout 60m $(SIMULATIONS)

quick: ## test the packages that uncommitted changes affect; SINCE=main includes the commits after main
	@for dir in . examples; do \
		packages=$$(cd $$dir && "$(CURDIR)/.ci/affected" $(SINCE)) || exit 1; \
		[ -z "$$packages" ] || go -C $$dir $(TEST) -short $$packages || exit 1; \
	done
	go $(TEST) -short ./docs ./internal/repotest

lint: lint-python lint-page ## gofmt, go vet and staticcheck; flake8 and mypy for Python; tsc and eslint for the page
	@files=$$(gofmt -l .) && [ -z "$$files" ] || { printf 'not formatted (gofmt -w):\n%s\n' "$$files"; exit 1; }
	go vet ./...
	go tool staticcheck ./...
	go -C examples vet ./...
	go -C examples/bbolt vet .
	go -C examples/orders vet .
	go -C examples/aside vet ./front ./client ./postgres

# Each example is a project of its own. That of registers has no annotations.
lint-python:
	flake8 --max-line-length 140 --extend-ignore E401 examples
	@for dir in $$(dirname examples/*/*.py examples/aside/*/*.py | sort -u); do \
		strict=--strict; [ $$dir != examples/python-register ] || strict=--allow-untyped-globals; \
		echo mypy $$strict $$dir; mypy $$strict --ignore-missing-imports --cache-dir /dev/null $$dir || exit 1; \
	done

# The distribution's tsc comes first, since GitHub's runners have npm's latest in PATH.
# Debian's eslint finds its modules by NODE_PATH if node is not Debian's own.
lint-page:
	$(or $(wildcard /usr/bin/tsc),tsc) --project report/ui
	NODE_PATH=/usr/share/nodejs:/usr/lib/nodejs eslint --format unix --config report/ui/.eslintrc.json report/ui internal/report/tracker

selftest: selftest-simulated selftest-explored ## find every planted bug but the rare ones, by simulating and by exploring; WORKERS=1 leaves processors free

selftest-simulated:
	go run ./cmd/torture $(SELFTEST) --within 300
	go -C examples run ./counter $(SELFTEST)

selftest-explored:
	go run ./cmd/torture $(SELFTEST) --explore --for 10m
	go -C examples run ./counter $(SELFTEST) --explore --for 10m

containers: containers-docker containers-daily containers-nightly ## the tests that need a Docker Engine

# These tests mostly wait, and judge no run.
containers-docker:
	$(CONTAINER_TEST) $(DOCKER_PACKAGES)
	$(CONTAINER_TEST) -run Ext4 ./docker/internal/volatile

# These need a nearly idle machine, since a run on a busy one gets no verdict.
containers-daily:
	$(CONTAINER_TEST) -run '$(DAILY_RUNS)' ./cli/internal/containertest

containers-nightly:
	$(CONTAINER_TEST) -run TestTutorialInContainers ./internal/repotest
	TORTURE_DOCKER=1 go -C examples $(TEST) -count=1 -run UnderFaults ./python-register
	go -C examples run ./counter run counter --world docker --seed 1 --nemesis partition --time-limit 15s
	$(CONTAINER_TEST) -run Container ./cli
	$(CONTAINER_TEST) -run Container -skip '$(DAILY_RUNS)' -timeout 40m ./cli/internal/containertest

platforms: build ## test on Debian 13's Docker and Podman, rootful and rootless; ENGINES=podman selects one, KEEP=1 keeps it up
	internal/testaid/platforms/run $(if $(KEEP),-k) -c '$(CASES)' ./torture $(ENGINES)

compare: ## compare the results of the working tree with those of BASE=REV; COMPARE='-seeds 5' does less
	$(if $(BASE),,$(error name a revision or an executable, as in: make compare BASE=main))
	go run ./internal/testaid/baseline $(COMPARE) '$(BASE)'

recall: build ## hunt published bugs of real systems, for hours; RECALL='-only etcd-3.5.0 -for 5m' does less
	go run ./internal/testaid/recall $(RECALL)

release: ## build archives, packages and images of HEAD in dist/; PLATFORMS=linux/amd64 builds fewer
	packaging/build $(PLATFORMS)

release-check: ## install and run the files in dist/ as a user would; CHECKS='package image' selects some
	packaging/check $(CHECKS)
