# Symphony Core System. `make help` lists the targets. Each one first checks what it needs of the machine, and then
# installs what else is missing, and says so. This file must work with macOS's make 3.81 and bash 3.2.
SHELL := /bin/bash
.DEFAULT_GOAL := help
export PATH := $(CURDIR)/node_modules/.bin:$(PATH)
# Programs that run from source start in about half the time.
export NODE_COMPILE_CACHE ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/symphony-scs/compiled
# The demo on your own cluster: make demo CONTEXT=NAME REGISTRY=registry.example/team (docs/start/own-cluster.md)
CONTEXT ?=
REGISTRY ?=
# A shell may export REGISTRY for another use, and a cluster of kind needs none.
ifeq ($(origin REGISTRY),environment)
REGISTRY := $(if $(filter kind-%,$(CONTEXT)),,$(REGISTRY))
endif

.PHONY: help
help: ## This list
	@awk 'BEGIN { FS = ":.*## " } /^[a-z-]+:.*## / { printf "  make %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# Targets share node_modules and the embedded cluster.
.NOTPARALLEL:

# $(call needs,NEED...) stops unless the machine has these. tools/scripts/host/needs.mjs names them.
needs = type node >/dev/null 2>&1 || { echo "There is no node on the PATH. Install Node 26 or later, with npm." >&2; exit 1; }; \
	node tools/scripts/host/needs.mjs $(1)
# $(call prepare,PART,NEED...) then installs npm's packages: all, or those of the demo.
prepare = $(call needs,$(2)) && node tools/scripts/host/packages.mjs $(1)
FOR_TESTS = python git
FOR_DEMO = python linux-x64 $(if $(CONTEXT),$(if $(REGISTRY),,"context=$(CONTEXT)"),pods)
ON_CONTEXT = $(if $(CONTEXT),--context="$(CONTEXT)" $(if $(REGISTRY),--registry="$(REGISTRY)") \
	$(if $(VALUES),--values="$(VALUES)") $(if $(filter 1,$(YES)),--yes) $(if $(filter 1,$(AUTOSCALING)),--autoscaling))

.PHONY: node_modules
node_modules:
	@$(call prepare,all)

.PHONY: demo tour
demo: ## The main job: a report over three Vaults beside the truth. On your own cluster: CONTEXT=name REGISTRY=host/path
	@$(call needs,$(FOR_DEMO))
	@node tools/demo/introduction.mjs demo "$(CONTEXT)"
	@# npm leaves a core idle, so the cluster's programs are fetched meanwhile.
	@$(if $(CONTEXT),,node tools/demo/prefetch.mjs &) node tools/scripts/host/packages.mjs demo; code=$$?; wait; exit $$code
	@# esbuild and Helm take less CPU time if they collect their garbage less often.
	@GOGC=400 node tools/demo/main.ts $(ON_CONTEXT)
tour: ## After the demo: a receipt, a coupon and a model, then the proof, a join, a new member, refusals
	@$(call needs,$(FOR_DEMO))
	@node tools/demo/introduction.mjs tour "$(CONTEXT)"
	@node tools/scripts/host/packages.mjs all
	@node tools/demo/main.ts --tour $(ON_CONTEXT)

.PHONY: quick
quick: ## The checks, and the unit tests nearest to what is not pushed yet (or changed SINCE=commit)
	@$(call prepare,all,$(FOR_TESTS))
	@SCS_TEST_SINCE="$(SINCE)" node tools/scripts/test.ts quick

.PHONY: test
test: ## The checks, the fast tests, the contracts, and one Task on pods
	@$(call prepare,all,$(FOR_TESTS))
	@node tools/scripts/test.ts

.PHONY: test-long
test-long: ## All other tests; or the slow tier (TIER=slow), a shard of 15 minutes (SHARD=3), the long ones that fit (MINUTES=30)
	@$(call prepare,all,$(FOR_TESTS))
	@SCS_TEST_SHARD="$(SHARD)" SCS_TEST_MINUTES="$(MINUTES)" SCS_TEST_SEED="$(SEED)" SCS_TEST_SINCE="$(SINCE)" \
		SCS_TEST_TIER="$(TIER)" SCS_TEST_LONG=$(if $(TIER),,1) node tools/scripts/test.ts

.PHONY: test-aptos
test-aptos: ## Publish the contracts and settle a Task on a fresh `aptos node run-localnet`, which you start
	@$(call prepare,all,$(FOR_TESTS) linux-x64)
	@SCS_TEST_APTOS_LOCALNET=1 SCS_TEST_LONG=1 vitest run --project integration test/integration/network/aptos-localnet

.PHONY: verify
verify: ## The checks alone: format, types, lint, imports, Python, generated files, rule map
	@$(call prepare,all,$(FOR_TESTS))
	@node tools/scripts/test.ts checks

FOR_integration = linux-x64
FOR_e2e = linux-x64 pods
.PHONY: unit contracts integration e2e
unit contracts integration e2e: ## One kind of test, fast and slow, or its files with a word in their path: ONLY=budget
	@$(call prepare,all,$(FOR_TESTS) $(FOR_$@))
	@SCS_TEST_ONLY="$(ONLY)" node tools/scripts/test.ts $@

.PHONY: coverage mutate
coverage: ## Branch coverage of the unit tests by folder, or of a part: ONLY=vault/src/tasks
	@$(call prepare,all,$(FOR_TESTS))
	@node tools/scripts/strength/coverage.ts $(ONLY)
mutate: ## Mutation tests of changed lines, the guards, a part or a sample: SINCE=commit ONLY=budget SAMPLE=200 SEED=2
	@$(call prepare,all,$(FOR_TESTS))
	@node tools/scripts/strength/mutate.ts $(ONLY) $(if $(SAMPLE),--sample $(SAMPLE)) $(if $(SEED),--seed $(SEED)) \
		$(if $(SINCE),--since $(SINCE)) $(if $(LIMIT),--limit $(LIMIT)) $(if $(RESUME),--resume) $(if $(REFUSALS),--refusals)

SEEDS ?= 1000
START ?= 1
.PHONY: simulate
simulate: ## The masters' log under SEEDS seeds of faults and lies, from START, every state of its model, and the contracts beside theirs
	@$(call prepare,all,python)
	@node test/simulation/main.ts --seeds $(SEEDS) --start $(START)
	@SCS_DIFFERENTIAL_OPERATIONS=100000 vitest run --project contracts contracts/differential.test.ts

ACCEPTED ?= 20000
.PHONY: fuzz
fuzz: ## Random SQL beside PostgreSQL, until ACCEPTED statements agree in a row. SEED=n chooses the first
	@$(call prepare,all)
	@node test/sql/fuzz/main.ts --accepted $(ACCEPTED) $(if $(SEED),--seed $(SEED))

.PHONY: bench
bench: ## Figures beside their baselines, into docs/reference/benchmarks.md
	@$(call prepare,all,python linux-x64)
	@node tools/bench/main.ts

.PHONY: plugin
plugin: ## The kubectl plugin as one file, and the TypeScript library, in cli/build
	@$(if $(wildcard node_modules),$(call prepare,demo),$(call needs))
	@node tools/release/light-build.mjs

.PHONY: docs
docs: ## The manual as a site with navigation and search, in build/site
	@$(call prepare,demo,python)
	@node tools/scripts/site/build.ts

DIST ?= dist
.PHONY: release images release-test
release: ## Plugin, wheels, charts, images, bill of materials and provenance, into dist (docs/operate/releases.md)
	@$(call prepare,all,python linux-x64)
	@node tools/release/main.ts all --out "$(DIST)" $(if $(URL),--url "$(URL)") $(if $(KEY),--key "$(KEY)")
images: ## The images alone, or those in IMAGES, into dist/images
	@$(call prepare,all,python linux-x64)
	@node tools/release/main.ts images --out "$(DIST)" $(IMAGES)
release-test: ## test and test-long; then build the last commit twice and compare, install it on two fresh clusters, and upgrade to it
	@$(call needs,$(FOR_TESTS) linux-x64 containers)
	@$(MAKE) --no-print-directory release test test-long
	@node test/release/main.ts "$(DIST)"

.PHONY: devnet
devnet: ## The embedded Aptos-compatible devnet alone, on 127.0.0.1:8080
	@$(call prepare,all)
	@node contracts/devnet/main.ts --indexer

.PHONY: format
format: ## Format the sources
	@$(call prepare,all,python)
	@npm run --silent format
	@npm run --silent python -- --write

.PHONY: generate
generate: ## Regenerate protobuf code, CRDs, the page of rules, references, chart docs, vectors
	@$(call prepare,all)
	@npm run --silent generate

.PHONY: cluster-up cluster-down
cluster-up: ## The embedded cluster alone
	@$(call prepare,demo,python linux-x64 pods)
	@node tools/cluster/cluster.ts up
cluster-down: ## Stop it; it keeps its caches
	@$(call prepare,demo)
	@node tools/cluster/cluster.ts down

.PHONY: clean-demo
clean-demo: ## Remove the demo from your own cluster and registry: CONTEXT=name
	@$(if $(CONTEXT),,echo "Give CONTEXT=NAME. For the embedded cluster, run make clean-cluster." >&2; exit 1)
	@$(call prepare,demo,python linux-x64)
	@node tools/demo/clean-user-cluster.ts "$(CONTEXT)"

.PHONY: clean-cluster
clean-cluster: ## Remove the cluster and the demo's keys (the tool cache stays: rm -r ~/.cache/symphony-scs)
	@$(call prepare,demo)
	@node tools/cluster/cluster.ts down --purge --all
	@node tools/demo/clean.ts
