# Everyday targets. .ci/targets.mk has those for generated files, special builds and benchmarks.
SHELL := /bin/bash
GO    ?= go
TOOL  := $(GO) tool -modfile=.ci/tools.mod

# The data folder, events, split and fold of `make run`; empty: simulated learners.
DATA    ?=
EVENTS  ?=
SPLIT   ?=
FOLD    ?= 1
WORKERS ?= 2

# All targets compile alike, and so share what is compiled. `make lint` vets, not each test.
export CGO_ENABLED ?= 0
override GOFLAGS := -trimpath -vet=off $(filter-out -trimpath -vet=off,$(or $(GOFLAGS),$(shell $(GO) env GOFLAGS)))
export GOFLAGS

# Where `make install` puts the binary, and which target makes it: BUILD=build-gpu, or BUILD= for
# the one that is there. By default it keeps the GPU support of the binary that was built or installed.
PREFIX ?= /usr/local
TARGET  = $(DESTDIR)$(patsubst ~%,$(HOME)%,$(PREFIX))
ifneq ($(filter install,$(MAKECMDGOALS)),)
BUILD  ?= $(if $(filter build-gpu,$(MAKECMDGOALS))$(shell $(GO) version -m bin/cohort "$(TARGET)/bin/cohort" 2> /dev/null | grep -e -tags=gpu),build-gpu,build)
endif
BUILD  ?= build

# What "cohort version" says.
REVISION := $(shell git rev-parse HEAD 2> /dev/null)
VERSION  := $(or $(shell git describe --tags --always --dirty 2> /dev/null),unversioned)
LINK     := -s -w -X cohort/cli.linkedVersion=$(VERSION) -X cohort/cli.linkedRevision=$(REVISION)

# Many tests wait for processes and timers, so more run at once than there are cores. What they keep is small: the
# collector may wait for four times as much.
CORES    := $(shell getconf _NPROCESSORS_ONLN)
PARALLEL := -parallel $(shell echo $$((2 * $(CORES))))
TEST     := GOGC=400 $(GO) test -p $(shell echo $$(($(CORES) + ($(CORES) + 1) / 2))) $(PARALLEL)

.DEFAULT_GOAL := help
.PHONY: help run test test-all soak kubernetes suites lint build build-gpu image install dist packages check fmt bench clean

help: ## list these targets
	@grep -hE '^[a-z-]+:.*##' Makefile | sed -E 's/:[^#]*## /\t/' | expand -t 12

run: build ## the whole pipeline in one process: an event log becomes a deployed model that answers
	@exec bin/cohort demo --workers $(WORKERS) --fold $(FOLD) \
	  $(if $(DATA),--data-dir $(DATA)) $(if $(EVENTS),--events $(EVENTS)) $(if $(SPLIT),--split $(SPLIT))

test: ## every package once, in minutes; Go's cache answers for those that a change does not touch
	$(TEST) -short -timeout 20m ./... ./.ci/runner

# The suites to run, such as SUITES="web python"; empty: all.
SUITES ?=
test-all: bin/runner ## lint, type checks and every suite in its short form, as in CI; 30 to 45 minutes
	@exec bin/runner $(SUITES)

soak: bin/runner ## the same suites with long counts, plus exhaustive sweeps and measurements; hours
	@exec bin/runner -soak $(SUITES)

# A regular expression that selects scenarios, such as RUN=Quorum; empty: all.
RUN ?=
kubernetes: ## the Helm chart on a real single-node Kubernetes; needs root; about 15 minutes
	@exec cli/package/kubernetes/test -test.run='$(RUN)'

suites: bin/runner ## list the suites
	@bin/runner -list

bin/runner: $(wildcard .ci/runner/*.go)
	@$(GO) build -o $@ ./.ci/runner

build: bin/rootfs.tar ## the one static binary, bin/cohort
	CGO_ENABLED=0 $(GO) build -ldflags "$(LINK)" -o bin/cohort ./cli/cohort

build-gpu: ## the same with GPU support; it needs a C compiler, and also runs without a GPU
	kernels/cuda/libcuda/with $(GO) build -ldflags "$(LINK)" -tags gpu -o bin/cohort ./cli/cohort

# The image builder runs on this machine, even when the binary is cross-compiled.
IMAGE_BUILDER = GOOS= GOARCH= $(GO) run ./cli/package/image
IMAGE ?= cohort:latest
image: build ## the container image as bin/cohort-image.tar, for `docker load`; needs no Docker
	$(IMAGE_BUILDER) -binary bin/cohort -tag $(IMAGE) -o bin/cohort-image.tar

# The Dockerfile adds this archive.
bin/rootfs.tar: go.mod $(wildcard cli/package/container/*.go cli/package/image/*.go)
	@$(IMAGE_BUILDER) -rootfs -o $@

install: $(BUILD) ## the binary and its shell completion, below PREFIX: make install PREFIX=~/.local
	install -D bin/cohort "$(TARGET)/bin/cohort"
	install -D -m 644 cli/completion.bash "$(TARGET)/share/bash-completion/completions/cohort"
	install -D -m 644 cli/completion.fish "$(TARGET)/share/fish/vendor_completions.d/cohort.fish"

DIST = cohort-$(VERSION)-linux-$(shell $(GO) env GOARCH)
dist: sbom ## the same with the manual as bin/cohort-VERSION-linux-ARCH.tar.gz, for machines without Go
	rm -rf bin/$(DIST) && mkdir -p bin/$(DIST)/docs
	cp bin/cohort $(SBOM) cli/completion.bash bin/$(DIST) && cp cli/docs/*.md cli/docs/*.png bin/$(DIST)/docs
	sed 's|cli/docs/|docs/|g' README.md > bin/$(DIST)/README.md
	tar -C bin --sort=name --owner=0 --group=0 --numeric-owner --mtime=@$$(git log -1 --format=%ct 2> /dev/null || echo 0) -czf bin/$(DIST).tar.gz $(DIST)
	rm -r bin/$(DIST)

packages: $(BUILD) ## the same with units for systemd, as bin/cohort.deb and bin/cohort.rpm
	rm -rf bin/package
	umask 022 && $(MAKE) install BUILD= DESTDIR=bin/package PREFIX=/usr
	cli/package/build

check: lint test ## what to run before a commit

lint: ## golangci-lint, and a tidy go.mod
	$(TOOL) golangci-lint run ./... ./.ci/runner
	$(GO) mod tidy -diff

fmt: ## gofumpt and goimports
	$(TOOL) golangci-lint fmt

# Where `make bench` keeps its lines.
RESULT ?= bin/bench-$(shell date +%F-%H%M%S).txt
HIDDEN ?= 100,200,256
COUNT  ?= 5
LOG    = $(if $(EVENTS),--events $(EVENTS)) $(if $(SPLIT),--split $(SPLIT) --fold $(FOLD))

bench: build ## kernels, training and data plane beside the machine's own limits; saved in bin/
	@set -o pipefail; export COHORT_OUTPUT=lines; { bin/cohort bench kernels --hidden $(HIDDEN) --count $(COUNT) && \
	  bin/cohort bench train --hidden $(HIDDEN) --count $(COUNT) $(LOG) && bin/cohort bench data --count $(COUNT); } | tee $(RESULT)

clean: ## remove what was built
	rm -rf bin

include .ci/targets.mk
