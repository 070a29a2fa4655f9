# Targets for special cases, and the parts of `make test-all`. "cohort docs how" has a table of them.

.PHONY: race race-training plain processes web web-test screens page-speed python interop interop-short coverage fuzz emulate
.PHONY: installed helm founding failover restarts live sim-chaos quarter chaos chaos-coordinators chaos-cells chaos-matrix
.PHONY: build-gpu kernels sbom scale memory idle snapshots new-questions deep benchcmp bench-peers bench-mlflow lint tidy-check vuln

PARTS   = race plain processes web-test python interop-short
SHARE_1 = cover-coordinator
SHARE_2 = cover-cli cover-worker
SHARE_3 = cover-dataplane
SHARE_4 = cover-dkt cover-kernels cover-bench
SHARE_5 = fuzz installed
SHARE_6 = race-training emulate
SHARE_7 = chaos chaos-coordinators chaos-cells
SHARE_8 = sim-chaos quarter founding restarts
# Without a share: everything in full length, and nothing twice.
WHOLE   = race race-training $(SHARE_1) $(SHARE_2) $(SHARE_3) $(SHARE_4) processes coverage web-test python interop fuzz installed helm emulate \
  chaos chaos-coordinators chaos-matrix founding failover restarts live sim-chaos quarter memory new-questions deep

## Parts of each run: every package once

# These tests compute for long, and most in one goroutine.
SERIAL = Simulated|Assist2009|MoFaCTS|TheSameFile

race: # packages that start goroutines or share something
	CGO_ENABLED=1 $(TEST) -race -short -skip '$(SERIAL)' -timeout 30m $$(.ci/packages race)

plain: # all others
	$(TEST) -short -timeout 30m $$(.ci/packages plain)
	$(TEST) -short -run '$(SERIAL)' -timeout 30m ./coordinator ./dataplane/lake ./dataplane/table

processes: # real processes that are killed, paused and cut from each other, and lose nothing
	@mkdir -p bin/coverage
	$(GO) test -count=1 $(PARALLEL) -timeout 40m -covermode=set -coverprofile=bin/coverage/processes.out ./bench/chaos

WEB = npm --prefix coordinator/web
web: # build the page again, whose files are committed; needs Node.js 20 or newer
	$(WEB) ci --no-audit --no-fund
	$(WEB) run build

web-test: build # the page as committed is that of its sources; its types, style and logic; and itself in Debian's Chromium
	@.ci/interop/chromium/install
	$(MAKE) web
	git diff --exit-code --stat -- coordinator/web/dist
	$(WEB) run check
	$(WEB) run e2e

screens: build # pictures of every screen with a small cluster at work, bin/screens; needs Debian's Chromium
	@.ci/interop/chromium/install
	$(WEB) ci --no-audit --no-fund
	$(WEB) run screens

page-speed: build # first paint, paging and searching in Debian's Chromium with JOBS=100000 jobs
	@.ci/interop/chromium/install
	$(WEB) ci --no-audit --no-fund
	JOBS=$(JOBS) $(WEB) run speed

python: build # the Python client: its types, style and tests, and its page's examples with it installed as a wheel and from git
	@.ci/interop/client/run

interop interop-short: # PostgreSQL, Kafka, S3, Azure, Prometheus, OpenID Connect, Optuna, onnxruntime and MLflow, which it installs: make interop EVENTS=2000000
	@COHORT_INTEROP_EVENTS=$(EVENTS) .ci/interop/run $(if $(filter interop-short,$@),-short)

## Shares: what takes long

installed: # packages have the same bytes twice, and a cluster of fresh Debians works on while the next one is installed; needs root
	@cli/package/machine/test

helm: build # the chart for Kubernetes: its objects with each set of values, and its pods' commands as processes
	@cli/package/helm/test

COVERED = $$($(GO) list ./... | grep -vE '/(gen|cohort)$$' | paste -sd,)
cover-%: # every test of a folder but those of `make processes`, and which statements of all packages they run
	@mkdir -p bin/coverage
	$(TEST) -timeout 40m -covermode=set -coverprofile=bin/coverage/$*.out -coverpkg=$(COVERED) \
	  $$($(GO) list ./$*/... | grep -v /bench/chaos$$) > bin/coverage/$*.log 2>&1 || { cat bin/coverage/$*.log; exit 1; }

coverage: # statements that the tests of all folders run, at least 90 %
	@$(GO) run ./.ci/coverage -min 90 bin/coverage/*.out

FUZZTIME ?= 10s
fuzz: # each decoder's fuzz target for FUZZTIME
	@.ci/fuzz $(FUZZTIME)

race-training: # packages that train, which the race detector makes twenty times as slow
	CGO_ENABLED=1 $(TEST) -race -short -timeout 60m $$(.ci/packages race-training)
	CGO_ENABLED=1 $(TEST) -race -short -run Simulated -timeout 60m ./coordinator

# Random steps of `make emulate`: so many with each order of threads, and of kind rekt a tenth as many.
STEPS ?= 5000
emulate: # the GPU's kernels without a GPU: 10,000 random steps and 300 of full width, as the processor computes them
	$(GO) test -count=1 -timeout 30m ./kernels/kerneltest -run TestTheGPU -skip ReKT -rapid.checks=$(STEPS) -wide $$(($(STEPS) / 33))
	$(GO) test -count=1 -timeout 30m ./kernels/kerneltest -run 'TestTheGPU.*ReKT' -rapid.checks=$$((($(STEPS) + 9) / 10)) -wide $$(($(STEPS) / 150))
	kernels/cuda/libcuda/with emulated $(GO) test -count=1 -tags gpu ./kernels/kerneltest -run TestTheGPU -rapid.checks=100 -wide 4
	COHORT_GPU_ASYNC=0 kernels/cuda/libcuda/with emulated $(GO) test -count=1 -tags gpu ./kernels/kerneltest -run 'TestTheGPU(Gives|At|IsNear)' -rapid.checks=100 -wide 4

CHAOS = $(GO) test -count=1 -v -parallel 1 -timeout 6h ./bench/chaos

# How often `make founding` deletes the folder in each of its ways.
FOUNDINGS ?= 20
founding: # the first coordinator's folder deleted FOUNDINGS times in each of six ways, without and with TLS: nothing is lost
	COHORT_FOUNDINGS=$(FOUNDINGS) $(CHAOS) -run 'LostFirst'

# How many leaders `make failover` kills.
KILLS ?= 50
failover: # the leader of three coordinators killed KILLS times: when the next write is acknowledged; fails above 2 election timeouts in the median, as a machine with other work may
	COHORT_KILLS=$(KILLS) $(CHAOS) -run 'LostLeader'

# How often `make restarts` restarts all coordinators, how long Raft's log is then, and which release's (empty: this one's).
RESTARTS ?= 10
ENTRIES  ?= 15000
RELEASE  ?=
restarts: # three coordinators restarted RESTARTS times, one after the other, while students answer: how long they wait; RELEASE=COMMIT compares
	COHORT_RESTARTS=$(RESTARTS) COHORT_ENTRIES=$(ENTRIES) COHORT_RELEASE=$(RELEASE) $(CHAOS) -run 'RollingRestarts'

# How many seeds `make sim-chaos` simulates; the first is SEED.
SEEDS ?= 1000
sim-chaos: # simulated coordinators whose clocks jump and disks stall, SEEDS times: nothing is lost or done twice; make sim-chaos SEED=7 SEEDS=1 replays one
	GOGC=400 COHORT_SEED=$(SEED) COHORT_SEEDS=$(SEEDS) $(GO) test -count=1 -timeout 6h -run 'SimulatedChaos' ./coordinator

QUARTERS ?= 20
quarter: # QUARTERS simulated quarters of weekly retraining beside keeping the first model; takes a COHORT_SEED
	COHORT_QUARTERS=$(QUARTERS) $(GO) test -count=1 -timeout 120m -run 'TestQuartersOfRetraining' -v ./coordinator

# The first seed of `make chaos`, by the clock where there is none, and how many.
SEED ?=
N    ?= 20
chaos: # real processes under N drawn schedules of kill -9, pauses, cuts, joins and drains: one hash; make chaos SEED=7 N=1 replays one
	COHORT_SEED=$(SEED) COHORT_SCHEDULES=$(N) $(CHAOS) -run 'Drawn'

chaos-coordinators: # three coordinators under N drawn minutes of kill -9, pauses, one-way cuts, full and lost disks: histories are linearizable; takes SEED
	COHORT_SEED=$(SEED) COHORT_SCHEDULES=$(N) $(CHAOS) -run 'WhateverHappensToCoordinators'

chaos-cells: # eleven cells of `make chaos-matrix`, and float sums, which must fail it
	COHORT_MATRIX=some $(CHAOS) -run 'Matrix'

# Each cell with both models (all), or with one of them (each).
MATRIX ?= all
chaos-matrix: # each number of workers with each kind of fault: one hash, and float sums do not keep it
	COHORT_MATRIX=$(MATRIX) $(CHAOS) -run 'Matrix'

# Requests a second of `make live`.
RATE ?= 1000
live: # real processes that serve, at full rate: no request failed, no attempt lost: make live RATE=2000
	COHORT_LIVE_RATE=$(RATE) $(CHAOS) -run 'Serving|Attempts'

## For special cases

build-gpu: # the binary with code for GPUs; it starts without one, too
	kernels/cuda/libcuda/with $(GO) build -ldflags "$(LINK)" -tags gpu -o bin/cohort ./cli/cohort

kernels: # compile the GPU's kernels, or MODULES of them, to the PTX that is committed; needs nvcc
	@kernels/cuda/ptx.sh $(MODULES)

SBOM = bin/cohort.cdx.json
sbom: $(BUILD) # the binary's modules and their licences as CycloneDX, bin/cohort.cdx.json
	$(TOOL) cyclonedx-gomod bin -json -licenses -std -notimestamp -noserial -version $(VERSION) -output $(SBOM) bin/cohort

scale: # a step's time with 1 to 8 real workers on slower networks, and what a model of it says of 64
	$(GO) test -run '^$$' -bench Scale -benchtime 1x -timeout 60m ./bench/scale

memory: # what each kind of stage needs in a worker of its own, beside the estimate
	COHORT_MEMORY=1 $(CHAOS) -run 'EstimatesOfMemory'

# Binaries beside which `make idle` measures this one: commits, or files by their whole path.
RELEASES ?=
idle: # what three coordinators and two workers with nothing to do take of a core and of memory; RELEASES="COMMIT …" compares
	COHORT_RELEASES="$(RELEASES)" $(GO) test -run '^$$' -bench Idle -benchtime 1x -timeout 60m ./bench/idle

snapshots: # save 100,000 jobs, 1,000 versions and a million attempts, save again after 1 % has changed, restore
	$(GO) test -run '^$$' -bench Snapshots -benchtime 1x -timeout 60m ./bench/chaos

new-questions: # how soon a model knows questions that it never saw, from real answers: needs data that are not in this repository
	COHORT_NEW_QUESTIONS=1 $(CHAOS) -run 'NewQuestions'

deep: # exhaustive 2^32 comparison of the elementary functions' paths
	COHORT_DEEP=1 $(GO) test -count=1 -timeout 60m -run 'Exhaustive' -v ./kernels/vector

OLD ?=
NEW ?=
benchcmp: # compare two results: make benchcmp OLD=bench/results/a.txt NEW=bench/results/b.txt
	@$(TOOL) benchstat $(OLD) $(NEW)

# The competitors: the newest PyTorch from PyPI, or TORCH=torch==2.16.0, and Debian's oneDNN.
TORCH ?= torch
PEERS = python3-venv libdnnl-dev g++
VENV  = bin/peers

bench-peers: build # race PyTorch and oneDNN on the same batches; installs them (Debian, root; 6 GB below bin)
	@dpkg -s $(PEERS) > /dev/null 2>&1 || apt-get install -y --no-install-recommends $(PEERS)
	g++ -O3 -march=native -fopenmp -std=c++17 -o bench/peers/onednn bench/peers/onednn.cpp -ldnnl
	@test -x $(VENV)/bin/pip || /usr/bin/python3 -m venv $(VENV)
	$(VENV)/bin/pip install --quiet --upgrade $(TORCH) numpy
	bin/cohort bench peers --python $(VENV)/bin/python --count $(COUNT) $(LOG)

# Flags of bench/mlflow, such as "-runs 1000 -megabytes 100", "-follower" or "-tls".
FLAGS ?=
bench-mlflow: # search_runs, log_metric and uploads beside "mlflow server" on SQLite, which it installs; needs 13 GB of disk
	$(GO) test -run '^$$' -bench SideBySide -benchtime 1x -timeout 60m ./bench/mlflow $(FLAGS)

lint: # golangci-lint, pinned in .ci/tools.mod
	$(TOOL) golangci-lint run

tidy-check: # go.mod and go.sum are as go mod tidy leaves them
	$(GO) mod tidy -diff

vuln: # fail where a known vulnerability is called; where its database can't be reached, say so
	@.ci/vuln
