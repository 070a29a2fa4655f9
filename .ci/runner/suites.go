package main

import (
	"slices"
	"time"
)

// A suite is a shell command that runs in the root of the repository.
type suite struct {
	name, about string
	command     string
	// deadline allows for a cold build cache on two slow cores. It must not exceed 30 minutes, so that every suite of a run
	// of 50 minutes may start before timeLimit.
	deadline time.Duration
	soakEnv  string   // the long counts of "make soak", as NAME=VALUE words
	env      []string // set by selectSuites

	long      bool // see rotateLongSuites
	coverage  bool // .ci/gotest writes a coverage profile
	soakOnly  bool
	needsData bool // the real student logs in COHORT_TEST_DATA
	needsRoot bool
	// precondition is a program that fails, and prints the reason, if this machine cannot run the suite.
	precondition string
}

func allSuites() []suite {
	return slices.Concat(staticChecks(), packageSuites(), systemSuites(), soakSuites())
}

func staticChecks() []suite {
	return []suite{
		{
			name: "lint", about: "formatting, linters, a tidy go.mod and known vulnerabilities", deadline: 25 * time.Minute,
			command: "make lint; .ci/vuln",
		},
		{
			name: "compat", about: "the Go API, the HTTP API and the CLI, compared with the pinned release", deadline: 15 * time.Minute,
			command: ".ci/compat/check",
		},
	}
}

// packageSuites run each package's tests once, at full length.
func packageSuites() []suite {
	directory := func(name, command, soakEnv string) suite {
		return suite{
			name: name, about: "the tests of the packages in " + name + "/", deadline: 20 * time.Minute, coverage: true,
			command: command, soakEnv: soakEnv,
		}
	}
	return []suite{
		directory("dkt", ".ci/gotest ./dkt/...", ""),
		directory("kernels", ".ci/gotest $(go list ./kernels/... | grep -v /kerneltest$); .ci/gotest --only floatsums ./kernels/cpu", ""),
		directory("dataplane", ".ci/gotest ./dataplane/...", ""),
		directory("worker", ".ci/gotest ./worker/...", ""),
		directory("coordinator", ".ci/gotest ./coordinator/...", "COHORT_SEEDS=1000"),
		directory("cli", ".ci/gotest ./cli/...", ""),
		directory("bench", ".ci/gotest $(go list ./bench/... | grep -v /chaos$) ./.ci/runner", ""),
	}
}

func systemSuites() []suite {
	return []suite{
		{
			name: "gpu", about: "the CUDA kernels on an emulated GPU, and all CPU paths, bit for bit", deadline: 15 * time.Minute, coverage: true,
			command: ".ci/gpu", soakEnv: "GPU_CHECKS=5000 GPU_WIDE=150",
		},
		{
			name: "journeys", about: "the installed binary as an unprivileged user in an unusual environment", deadline: 10 * time.Minute,
			command: "make run; .ci/gotest -tags journeys ./bench/journeys",
		},
		{
			name: "python", about: "the Python client: types, style, tests, and the manual's examples", deadline: 15 * time.Minute,
			command: "make build; .ci/interop/client/run",
		},
		{
			name: "web", about: "the web UI: types, style, unit tests, and Chromium", deadline: 15 * time.Minute,
			command: `.ci/interop/chromium/install; make build web; git diff --exit-code --stat -- coordinator/api/webui/dist
				npm --prefix coordinator/api/webui run check; npm --prefix coordinator/api/webui run e2e`,
		},
		{
			name: "processes", about: "real processes that are killed, paused, partitioned and upgraded", deadline: 25 * time.Minute,
			long: true, coverage: true, command: ".ci/gotest ./bench/chaos",
		},
		{
			name: "race", about: "the race detector on concurrent packages", deadline: 29 * time.Minute, long: true,
			command: "CGO_ENABLED=1 COHORT_TEST_DATA= COHORT_LIGHT_RACE=${LIGHT-1} .ci/gotest -race -short $(.ci/concurrent-packages)",
			soakEnv: "LIGHT=",
		},
		{
			name: "interop", about: "real PostgreSQL, Kafka, S3, Azure, Prometheus, OIDC, Optuna, ONNX Runtime and MLflow", deadline: 29 * time.Minute,
			long: true, command: ".ci/interop/run ${INTEROP_FLAGS--short}", soakEnv: "INTEROP_FLAGS=",
		},
		{
			name: "accuracy", about: "AUC and log loss of the default settings on real logs", deadline: 15 * time.Minute,
			long: true, needsData: true, command: ".ci/gotest -tags accuracy ./bench/accuracy",
		},
		{
			name: "fuzz", about: "every fuzz target", deadline: 20 * time.Minute, long: true,
			command: ".ci/fuzz ${FUZZTIME:-1s}", soakEnv: "FUZZTIME=1m",
		},
		{
			name: "packages", about: "deb packages on fresh Debians with systemd, and the Compose file", deadline: 20 * time.Minute,
			long: true, needsRoot: true, command: "cli/package/machine/test",
		},
		{
			name: "helm", about: "the Helm chart's objects, and its pods' commands as processes", deadline: 20 * time.Minute,
			long: true, command: "make build; cli/package/helm/test",
		},
		{
			name: "kubernetes", about: "the Helm chart on a real single-node Kubernetes", deadline: 15 * time.Minute,
			precondition: "cli/package/kubernetes/cluster/check",
			command:      "cli/package/kubernetes/test ${KUBERNETES_FLAGS--test.short}", soakEnv: "KUBERNETES_FLAGS=",
		},
		{
			name: "quarter", about: "simulated quarters of weekly retraining", deadline: 15 * time.Minute, long: true,
			command: ".ci/gotest -v --only quarter ./coordinator", soakEnv: "COHORT_QUARTERS=20",
		},
	}
}

// soakSuites are exhaustive sweeps and measurements. Most are groups of the suite processes, alone on the machine.
func soakSuites() []suite {
	group := func(name, about, soakEnv string) suite {
		return suite{name: name, about: about, soakOnly: true, soakEnv: soakEnv, command: ".ci/gotest -v -parallel 1 ./bench/chaos -args -group " + name}
	}
	return []suite{
		group("chaos", "random schedules of faults for workers", "COHORT_SCHEDULES=20"),
		group("chaos-coordinators", "random faults of coordinators, checked for linearizability", "COHORT_SCHEDULES=20"),
		group("chaos-matrix", "1 to 16 workers with each kind of fault", "COHORT_MATRIX=all"),
		group("bootstrap", "the first coordinator loses its disk", "COHORT_FOUNDINGS=20"),
		group("failover", "the time to the next write after the leader is killed", "COHORT_KILLS=50"),
		group("restarts", "the wait of attempts during rolling restarts", "COHORT_RESTARTS=10 COHORT_ENTRIES=15000"),
		group("live", "serving under faults at full rate", "COHORT_LIVE_RATE=1000"),
		group("memory", "each stage's memory, compared with its estimate", ""),
		{name: "deep", about: "the activation functions on all 2^32 inputs", soakOnly: true, command: ".ci/gotest -v --only deep ./kernels/vector"},
	}
}
