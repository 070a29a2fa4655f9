package main

import (
	"encoding/json"
	"io"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
)

// services lists the coordinator's feature packages, which must not import each other. A service gets its dependencies
// through its Config.
var services = []string{
	"coordinator/experiments/mlflow",
	"coordinator/experiments/reports",
	"coordinator/membership",
	"coordinator/ops/alert/watch",
	"coordinator/ops/audit",
	"coordinator/ops/backup",
	"coordinator/ops/erasure",
	"coordinator/ops/joblogs",
	"coordinator/ops/keys",
	"coordinator/ops/retention",
	"coordinator/ops/scrub",
	"coordinator/ops/writeoff",
	"coordinator/scheduler/leader",
	"coordinator/serving/gateway",
	"coordinator/serving/monitor",
}

// owners maps an import path prefix to the only directories that may import it.
var owners = map[string]string{
	"github.com/hashicorp/raft":       "coordinator/cluster/consensus coordinator/cluster/simnet",
	"github.com/anishathalye":         "bench/history", // for tests
	"go.etcd.io/bbolt":                "coordinator/cluster/boltsum coordinator/cluster/consensus coordinator/serving/attempts",
	"github.com/klauspost/compress":   "dataplane coordinator/ops/backup",
	"github.com/minio/sio":            "dataplane/atrest",
	"github.com/hashicorp/memberlist": "coordinator/cluster/gossip coordinator/cluster/simnet coordinator/auth/keyring",
	"github.com/hashicorp/go-memdb":   "coordinator/cluster/state",
	"github.com/nats-io":              "dataplane/stream",
	"github.com/apache/arrow":         "dataplane",
	"github.com/jackc/pgx":            "dataplane/source/postgres",
	"github.com/xuri/excelize":        "dataplane/format/excel",                               // only in tests
	"github.com/aws":                  "dataplane/storage/objectstore dataplane/source/kafka", // kafka needs it for authentication
	"github.com/Azure":                "dataplane/storage/objectstore",
	"gorgonia.org/cu":                 "kernels/cuda",
	"gorgonia.org/gorgonia":           "dkt/graph",
	"gorgonia.org/tensor":             "dkt/graph",
	"github.com/urfave/cli":           "cli",
	"github.com/robfig/cron":          "coordinator/cron",
	"net/http":                        "coordinator worker cli bench dataplane/storage/objectstore dataplane/storage/secret dataplane/source/kafka",
	"github.com/prometheus":           "coordinator worker",
	"github.com/hashicorp/golang-lru": "dkt/graph dataplane/support/lru",
	"github.com/twmb/franz-go":        "dataplane/source/kafka",
	"google.golang.org/protobuf":      "dkt/onnx",
	"github.com/wneessen/go-mail":     "coordinator/ops/alert/notify",
	"github.com/NVIDIA/go-nvml":       "worker/device",
	"github.com/coreos/go-oidc":       "coordinator/auth/oidc cli/signin",
	"C":                               "kernels/cuda",
}

// topLevel lists the top-level directories in dependency order, lowest first. A package may import only from its own
// directory and from lower ones.
var topLevel = []string{"kernels", "dataplane", "dkt", "coordinator", "worker", "bench", "cli"}

// groups lists the subdirectories of coordinator/ in dependency order, lowest first. A package may import only from its
// own group and from lower groups.
var groups = []string{"auth", "cluster", "service", "scheduler", "student", "serving", "experiments", "ops", "membership", "api"}

// importLimits lists the only packages of this module that the lowest directories may import.
var importLimits = map[string][]string{
	"coordinator/student":    {"coordinator/student", "coordinator/wire", "dataplane", "dkt", "kernels"},
	"dataplane/featurelevel": {},
	"dataplane/support":      {"dataplane/support"},
}

// upwardImports lists the permitted exceptions to the order in topLevel, each with its reason.
var upwardImports = map[string]string{
	"dkt/checkpoint → coordinator/wire": "the field checkpoint.Model.Mastered has the type *wire.MasteryPromise",
	"bench → cli/node": "benchmarks measure nodes that are wired exactly as the commands wire them, and only cli/node " +
		"imports both coordinator and worker",
	"kernels/kerneltest → dataplane/support/tiertest": "both are test helpers, and make test omits the interpreted GPUs",
	"bench/learning → cli/node":                       "the benchmark trains its models with a real pipeline, on a cluster in its own process",
}

// independentPackages lists the pairs of packages that must not import each other, each with its reason.
var independentPackages = map[[2]string]string{
	{"coordinator/scheduler/placement", "coordinator/scheduler/expand"}: "expansion decides what a job runs and placement decides " +
		"where, so they communicate only through the stages in the state, which an earlier release may have expanded",
}

type goPackage struct {
	ImportPath string
	Doc        string
	Imports    []string
}

var packageList = sync.OnceValues(exec.Command("go", "list", "-json=ImportPath,Doc,Imports", "cohort/...").Output)

func listPackages(t *testing.T) []goPackage {
	t.Helper()
	out, err := packageList()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var all []goPackage
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goPackage
		if err := d.Decode(&p); err == io.EOF {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		p.ImportPath = strings.TrimPrefix(p.ImportPath, "cohort/")
		all = append(all, p)
	}
}

func TestLayers_TopLevelDirectoriesImportOnlyDownwards(t *testing.T) {
	t.Parallel()
	rank := func(path string) int {
		return slices.IndexFunc(topLevel, func(top string) bool { return within(path, top) })
	}
	unused := maps.Clone(upwardImports)
	for _, p := range listPackages(t) {
		for _, i := range p.Imports {
			imported, ours := strings.CutPrefix(i, "cohort/")
			if !ours || rank(imported) <= rank(p.ImportPath) {
				continue
			}
			edge := p.ImportPath + " → " + imported
			delete(unused, edge)
			if upwardImports[edge] == "" {
				t.Errorf("%s violates the order %v: move the shared part lower", edge, topLevel)
			}
		}
	}
	for edge := range unused {
		t.Errorf("%s no longer exists: remove it from upwardImports", edge)
	}
}

func TestLayers_HelpersDoNotImportTheirUsers(t *testing.T) {
	t.Parallel()
	for _, p := range listPackages(t) {
		allowed, isLimited := importLimitOf(p.ImportPath)
		for _, i := range p.Imports {
			imported, ours := strings.CutPrefix(i, "cohort/")
			if ours && isLimited && !slices.ContainsFunc(allowed, func(base string) bool { return within(imported, base) }) {
				t.Errorf("%s imports %s, but may import only %v", p.ImportPath, imported, allowed)
			}
		}
	}
}

func importLimitOf(path string) (allowed []string, isLimited bool) {
	for base, allowed := range importLimits {
		if within(path, base) {
			return allowed, true
		}
	}
	return nil, false
}

func TestLayers_CoordinatorGroupsImportOnlyDownwards(t *testing.T) {
	t.Parallel()
	rank := func(path string) int {
		return slices.IndexFunc(groups, func(g string) bool { return within(path, "coordinator/"+g) })
	}
	for _, p := range listPackages(t) {
		for _, i := range p.Imports {
			if from := rank(p.ImportPath); from >= 0 && rank(strings.TrimPrefix(i, "cohort/")) > from {
				t.Errorf("%s imports %s, against the order %v: move the shared part lower", p.ImportPath, i, groups)
			}
		}
	}
}

func TestLayers_ServicesDoNotImportEachOther(t *testing.T) {
	t.Parallel()
	known := 0
	for _, p := range listPackages(t) {
		if !slices.Contains(services, p.ImportPath) {
			continue
		}
		known++
		for _, i := range p.Imports {
			if slices.Contains(services, strings.TrimPrefix(i, "cohort/")) {
				t.Errorf("%s imports %s: pass the dependency in coordinator/services.go", p.ImportPath, i)
			}
		}
	}
	if known != len(services) {
		t.Errorf("found only %d of the %d services: update the list", known, len(services))
	}
}

func TestLayers_OnlyTheCommandTreeImportsCommandGroups(t *testing.T) {
	t.Parallel()
	seen := 0
	for _, p := range listPackages(t) {
		for _, i := range p.Imports {
			if !within(i, "cohort/cli/command") {
				continue
			}
			seen++
			if p.ImportPath != "cli" {
				t.Errorf("%s imports the command group %s: move the shared part to a package directly under cli", p.ImportPath, i)
			}
		}
	}
	if seen == 0 {
		t.Error("no package imports a command group: update this test")
	}
}

func TestLayers_IndependentPackagesDoNotImportEachOther(t *testing.T) {
	t.Parallel()
	imports := map[string][]string{}
	for _, p := range listPackages(t) {
		imports[p.ImportPath] = p.Imports
	}
	for pair, reason := range independentPackages {
		for k, path := range pair {
			if _, exists := imports[path]; !exists {
				t.Errorf("%s no longer exists: update independentPackages", path)
			}
			if other := pair[1-k]; slices.Contains(imports[path], "cohort/"+other) {
				t.Errorf("%s must not import %s: %s", path, other, reason)
			}
		}
	}
}

func TestLayers_OnlyOwnersImportALibrary(t *testing.T) {
	t.Parallel()
	for _, p := range listPackages(t) {
		for _, i := range p.Imports {
			for library, allowed := range owners {
				if within(i, library) && !slices.ContainsFunc(strings.Fields(allowed), func(o string) bool {
					return within(p.ImportPath, o)
				}) {
					t.Errorf("%s imports %s, which belongs to %s", p.ImportPath, i, allowed)
				}
			}
		}
	}
}

// within reports whether path is base or lies below it.
func within(path, base string) bool { return path == base || strings.HasPrefix(path, base+"/") }

func TestPackages_HaveAComment(t *testing.T) {
	t.Parallel()
	for _, p := range listPackages(t) {
		if p.Doc == "" {
			t.Errorf("%s has no package comment", p.ImportPath)
		}
	}
}
