package main

import (
	"path/filepath"
	"slices"
	"time"
)

// The parts of a run, which are the first segments of the results' names.
const (
	partHashes   = "hashes"
	partSpeed    = "speed"
	partPeers    = "peers"
	partProfile  = "profile"
	partJobs     = "jobs"
	partSearch   = "search"
	partRandom   = "random"
	partThorough = "thorough"
)

// The names of single results.
const (
	nameDoctor     = "doctor"
	namePython     = "python"
	nameTorchStage = partJobs + "/pytorch"
	nameTracedJobs = partProfile + "/train" // followed by the kind of model
)

const (
	dkt, rekt  = "dkt", "rekt"
	fp32, bf16 = "fp32", "bf16"
)

// The limits of the checks are a few times their expected durations on 16 cores. The first two kinds of checks may have to
// compile the kernels.
const (
	setupLimit     = 60 * time.Second
	hashLimit      = 60 * time.Second
	stepLimit      = 20 * time.Second
	dktPeersLimit  = 90 * time.Second
	rektPeersLimit = 60 * time.Second
	pipelineLimit  = 60 * time.Second
	searchLimit    = 90 * time.Second
	randomLimit    = 45 * time.Second
	thoroughLimit  = 8 * time.Minute
)

// logSize is the size of a simulated log. A student has about 60 answers.
type logSize struct {
	name     string
	students int
}

func smallLog() logSize { return logSize{"250k", 4200} }
func largeLog() logSize { return logSize{"2.5m", 42_000} }

// plan holds the settings from which the checks are built. Its paths are absolute.
type plan struct {
	dir       string // the unpacked archive
	cohort    string
	cache     string // for compiled kernels
	python    string // a path, or a name to look up
	cores     int
	short     bool     // tiny sizes, whose speeds mean nothing
	logFlags  []string // the flags of "cohort bench peers" that name a real log
	overrides []string // for every pipeline
}

func (p plan) cohortCommand(args ...string) command {
	return command{args: slices.Concat([]string{p.cohort}, args, []string{"-o", "json"})}
}

// environment returns the variables that all commands need. Every command then shares the driver's cache of compiled
// kernels, although some have their own home directory.
func (p plan) environment() []string {
	return []string{"CUDA_CACHE_PATH=" + filepath.Join(p.cache, "driver"), "CUDA_CACHE_MAXSIZE=4294967296"}
}

// checks returns all checks in order of importance, because the deadline cuts off the last.
func (p plan) checks() []check {
	return slices.Concat(
		[]check{
			{name: nameDoctor, limit: setupLimit, group: "setup", run: p.doctor},
			{name: namePython, limit: setupLimit, group: "setup", run: p.findPython},
			p.hashCheck(dkt, dkt, fp32),
			p.hashCheck(rekt, rekt, fp32),
			p.hashCheck(bf16, dkt, bf16).requiring(ampere),
		},
		p.stepChecks(partSpeed, variantSteps, variantBarrier),
		[]check{
			{name: partPeers + "/" + dkt, limit: dktPeersLimit, run: p.dktPeers},
			{name: partPeers + "/" + rekt, limit: rektPeersLimit, run: p.rektPeers},
		},
		p.stepChecks(partProfile, variantSteps),
		p.tracedJobChecks(),
		p.jobChecks(),
		[]check{{name: nameTorchStage, limit: pipelineLimit, run: p.torchStage}},
		p.searchChecks(),
		p.comparisonChecks(partRandom, randomLimit, 50, 8),
		p.comparisonChecks(partThorough, thoroughLimit, 500, 50),
		p.sanitizerChecks(),
	)
}

// stepChecks returns a check for each workload of the goals, and for variants of the fp32 dkt kernels.
func (p plan) stepChecks(part string, variants ...string) (checks []check) {
	dktLoads := func(precision, variant string) []stepLoad {
		return []stepLoad{{dkt, precision, 64, 200, variant}, {dkt, precision, 256, 100, variant}}
	}
	loads := slices.Concat(dktLoads(fp32, ""), dktLoads(bf16, ""), []stepLoad{{rekt, fp32, 32, 1000, ""}, {rekt, fp32, 1280, 60, ""}})
	for _, variant := range variants {
		loads = append(loads, dktLoads(fp32, variant)...)
	}
	for _, l := range loads {
		checks = append(checks, p.stepCheck(part, l))
	}
	return checks
}

func (p plan) tracedJobChecks() (checks []check) {
	for _, kind := range []string{dkt, rekt} {
		w := pipeline{kind: kind, students: largeLog().students, device: onGPU}
		checks = append(checks, p.tracedPipelineCheck(nameTracedJobs+"/"+kind, w))
	}
	return checks
}

func jobGroup(kind string, size logSize) string { return partJobs + "/" + kind + "/" + size.name }

func (p plan) jobChecks() (checks []check) {
	for _, size := range []logSize{largeLog(), smallLog()} {
		for _, kind := range []string{dkt, rekt} {
			for _, d := range []device{byDefault, onGPU, onCPU} {
				checks = append(checks, p.pipelineCheck(jobGroup(kind, size), pipeline{kind: kind, students: size.students, device: d}))
			}
		}
	}
	return checks
}

func (p plan) searchChecks() (checks []check) {
	for _, kind := range []string{dkt, rekt} {
		for _, d := range []device{byDefault, onShare, onCPU} {
			w := pipeline{kind: kind, students: smallLog().students, device: d, overrides: []string{p.searchOverride(kind)}}
			c := p.pipelineCheck(partSearch+"/"+kind, w)
			c.limit = searchLimit
			checks = append(checks, c)
		}
	}
	return checks
}

// searchOverride returns the search of the template "cohort job init pipeline". For dkt, the space surrounds that model's defaults.
func (p plan) searchOverride(kind string) string {
	if p.short {
		return "tune={trials: 2, sampler: random, space: {model.dropout: {values: [0.1, 0.3]}}}"
	}
	space := "train.lr: {low: 0.004, high: 0.03, log: true}, model.hidden: {values: [32, 64]}"
	if kind == dkt {
		space = "train.lr: {low: 0.0005, high: 0.005, log: true}, model.hidden: {values: [100, 200]}"
	}
	return "tune={trials: 12, epochs: 8, rungs: [3], space: {" + space + ", model.dropout: {values: [0.1, 0.3, 0.5]}}}"
}
