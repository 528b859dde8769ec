# Symphony Core System. `make help` lists the targets. The machine needs Linux, Node 20 or later with npm, Python 3 with pip, and
# root for the cluster; everything else is installed where it is missing, and said so.
SHELL := /bin/bash
.DEFAULT_GOAL := help
export PATH := $(CURDIR)/node_modules/.bin:$(PATH)
# Programs that run from source start in about half the time.
export NODE_COMPILE_CACHE ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/symphony-scs/compiled
# A kubeconfig context, to use that cluster instead of the embedded one: make demo CONTEXT=kind-x
CONTEXT ?=

.PHONY: help
help: ## This list
	@awk 'BEGIN { FS = ":.*## " } /^[a-z-]+:.*## / { printf "  make %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

node_modules: package.json package-lock.json
	@echo "==> npm packages, into node_modules (about a minute the first time)" >&2
	@# Not `npm ci`: it wants a lock entry for every platform's binaries, which registries that mirror some platforms don't give.
	@(while sleep 10; do echo "    ... $$SECONDS s" >&2; done) & trap "kill $$!" EXIT; npm install --no-save --no-audit --no-fund --loglevel=error
	@touch node_modules

.PHONY: demo tour
demo: node_modules ## The main job: a report over three Vaults on a real cluster, beside the truth
	@node test/demo/main.ts $(if $(CONTEXT),--context $(CONTEXT))
tour: node_modules ## The scenes after the demo: settlement, joins across Vaults, a new member, refusals
	@node test/demo/main.ts --tour $(if $(CONTEXT),--context $(CONTEXT))

.PHONY: quick
quick: node_modules ## The checks, and the unit tests nearest to what is not pushed yet (or changed SINCE=commit)
	@SCS_TEST_SINCE="$(SINCE)" node scripts/test.ts quick

.PHONY: test
test: node_modules ## Everything CI runs: checks, unit, contracts, integration, e2e
	@node scripts/test.ts

.PHONY: test-long
test-long: node_modules ## The same, with soak tests at full length, runbooks and third-party clients
	@SCS_TEST_LONG=1 node scripts/test.ts

.PHONY: verify
verify: node_modules ## The checks alone: format, types, lint, imports, Python, generated files, rule map
	@node scripts/test.ts checks

.PHONY: unit contracts integration e2e
unit contracts integration e2e: node_modules ## One kind of test
	@node scripts/test.ts $@

SEEDS ?= 1000
START ?= 1
.PHONY: simulate
simulate: node_modules ## The masters' log under SEEDS seeds of faults and lies, from START, every state of its model, and the contracts beside theirs
	@node test/simulation/main.ts --seeds $(SEEDS) --start $(START)
	@SCS_DIFFERENTIAL_OPERATIONS=100000 vitest run --project contracts contracts/differential.test.ts

.PHONY: bench
bench: node_modules ## Figures beside their baselines, into docs/reference/benchmarks.md
	@node test/bench/main.ts

.PHONY: plugin
plugin: $(wildcard node_modules) ## The kubectl plugin as one file, and the TypeScript library, in cli/build
	@node release/light-build.mjs

DIST ?= dist
.PHONY: release images release-test
release: node_modules ## Plugin, wheels, charts, images, bill of materials and provenance, into dist (docs/operate/releases.md)
	@node release/main.ts all --out "$(DIST)" $(if $(URL),--url "$(URL)") $(if $(KEY),--key "$(KEY)")
images: node_modules ## The images alone, or those in IMAGES, into dist/images
	@node release/main.ts images --out "$(DIST)" $(IMAGES)
release-test: release ## test-long; then build the last commit twice and compare, install it on two fresh clusters, and upgrade to it
	@$(MAKE) --no-print-directory test-long
	@node test/release/main.ts "$(DIST)"

.PHONY: devnet
devnet: node_modules ## The embedded Aptos-compatible devnet alone, on 127.0.0.1:8080
	@node contracts/devnet/main.ts --indexer

.PHONY: format
format: node_modules ## Format the sources, and wrap the manual's long lines
	@npm run --silent format
	@npm run --silent python -- --write

.PHONY: generate
generate: node_modules ## Regenerate protobuf code, CRDs, the page of rules, references, chart docs, vectors
	@npm run --silent generate

.PHONY: cluster-up cluster-down
cluster-up: node_modules ## The embedded cluster alone
	@node test/cluster/cluster.ts up
cluster-down: node_modules ## Stop it; it keeps its caches
	@node test/cluster/cluster.ts down

.PHONY: clean-cluster
clean-cluster: node_modules ## Remove the cluster and the demo's keys (the tool cache stays: rm -r ~/.cache/symphony-scs)
	@node test/cluster/cluster.ts down --purge --all
	@node test/demo/clean.ts
