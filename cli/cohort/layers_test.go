package main

import (
	"encoding/json"
	"io"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// layers lists the packages by layer, lowest first. A package may import only from lower layers, not from its own.
var layers = []string{
	"bench/accuracy bench/direct bench/history bench/idle bench/journeys bench/limits bench/mlflow bench/overload bench/proxy bench/scale cli/docs cli/fields cli/package/container cli/package/kubernetes cli/package/kubernetes/probe cli/package/machine cli/package/systemd coordinator/api/webui coordinator/auth/keyring coordinator/auth/oidc/oidctest coordinator/cluster/boltsum coordinator/cluster/simnet coordinator/cron coordinator/experiments/mlflow/search coordinator/ops/metrics/machine coordinator/service/admission coordinator/serving/scoring/scoringtest dataplane dataplane/format/csv dataplane/format/excel dataplane/format/jsonscan dataplane/format/spreadsheet dataplane/settings dataplane/storage/durable dataplane/storage/objectstore/objectstoretest dataplane/support/envtest dataplane/support/intern dataplane/support/leaktest dataplane/support/lru dataplane/support/porttest dataplane/support/reword dataplane/support/sleep dataplane/support/zstdframe dataplane/table/literal kernels worker/model/batch worker/supervise",
	"coordinator/cluster/diskwatch coordinator/serving/scoring coordinator/stagekind dataplane/format/arrowipc dataplane/storage/durable/durabletest dataplane/storage/secret dataplane/stream dataplane/support/panics dataplane/table/value dkt/feature dkt/input dkt/metric dkt/simulate dkt/tune kernels/cuda kernels/vector",
	"dataplane/exclusion dataplane/packed dataplane/table/schema",
	"coordinator/jobfile dataplane/atrest dataplane/format/parquet dataplane/mask dataplane/storage/objectstore dkt/sequence kernels/cpu kernels/kerneltest kernels/rekt",
	"coordinator/wire dataplane/atrest/atresttest dataplane/format/jsonrow dataplane/format/predictions dataplane/format/scores dataplane/join dataplane/lake dataplane/table/listing dataplane/table/logtest dataplane/table/timeparse dkt dkt/baseline dkt/graph dkt/infer kernels/cuda/rektcuda",
	"cli/progress coordinator/auth/access coordinator/auth/oidc coordinator/auth/privacy coordinator/cluster/blobs coordinator/cluster/gossip coordinator/cluster/memory coordinator/experiments/mlflow/artifact coordinator/ops/debug coordinator/scheduler/shadow coordinator/service/route coordinator/serving/advice coordinator/serving/itemreport coordinator/serving/mastery dataplane/quality dataplane/storage/archive dataplane/stream/fetch dataplane/table/detect dkt/checkpoint worker/collective worker/device",
	"cli/signin coordinator/auth/pki coordinator/client coordinator/cluster/state coordinator/serving/curriculum coordinator/serving/rating dataplane/table/decode dkt/onnx worker/model worker/train/traintest",
	"bench/chaos cli/apply cli/bundle coordinator/cluster/consensus coordinator/experiments/runs coordinator/ops/alert coordinator/ops/blobrefs coordinator/scheduler/placement coordinator/serving/attempts dataplane/table worker/model/dktmodel worker/model/rektmodel worker/model/startermodel",
	"bench/students coordinator/experiments/datasets coordinator/membership/rejoin coordinator/ops/alert/notify coordinator/ops/metrics coordinator/service coordinator/serving/history dataplane/source/files dataplane/source/kafka dataplane/source/postgres dataplane/table/tabletest worker/model/kinds",
	"coordinator/experiments/journal coordinator/experiments/reports coordinator/membership coordinator/ops/alert/watch coordinator/ops/audit coordinator/ops/backup coordinator/ops/erasure coordinator/ops/joblogs coordinator/ops/keys coordinator/ops/retention coordinator/ops/scrub coordinator/ops/writeoff coordinator/scheduler/leader coordinator/serving/gateway coordinator/serving/monitor dataplane/source dataplane/source/kafka/kafkatest worker/serve",
	"coordinator/api/routes coordinator/experiments/mlflow/tracking worker/task",
	"coordinator/experiments/mlflow coordinator/experiments/mlflow/importer worker/score worker/stage worker/train",
	"coordinator worker/evaluate",
	"worker",
	"cli/node",
	"bench bench/learning",
	"cli",
	"cli/cohort",
}

// services lists the coordinator's feature packages, which must not import each other. A service gets its dependencies
// through its Config.
const services = "coordinator/ops/alert/watch coordinator/ops/audit coordinator/ops/backup coordinator/ops/erasure coordinator/scheduler/leader " +
	"coordinator/membership coordinator/experiments/mlflow coordinator/serving/gateway coordinator/serving/monitor coordinator/experiments/reports coordinator/ops/retention coordinator/ops/scrub coordinator/ops/keys coordinator/ops/joblogs coordinator/ops/writeoff"

// tools lists the build tools, which are not part of the product.
var tools = []string{"kernels/vector/gen", "cli/package/image"}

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
var groups = []string{"auth", "cluster", "service", "scheduler", "serving", "experiments", "ops", "membership", "api"}

// upwardImports lists the permitted exceptions to the order in topLevel, each with its reason.
var upwardImports = map[string]string{
	"dkt/checkpoint → coordinator/wire": "the public field checkpoint.Model.Mastered has the type *wire.MasteryPromise",
	"bench → cli/node": "benchmarks measure nodes that are wired exactly as the commands wire them, and only cli/node " +
		"imports both coordinator and worker",
	"bench/learning → cli/node": "the benchmark trains its models with a real pipeline, on a cluster in its own process",
}

type goPackage struct {
	ImportPath string
	Doc        string
	Imports    []string
}

func listPackages(t *testing.T) []goPackage {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-json=ImportPath,Doc,Imports", "cohort/...")
	out, err := cmd.Output()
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

func TestAPackageImportsOnlyFromLowerLayers(t *testing.T) {
	t.Parallel()
	line := map[string]int{}
	for k, names := range layers {
		for name := range strings.FieldsSeq(names) {
			line[name] = k + 1
		}
	}
	for _, p := range listPackages(t) {
		if slices.Contains(tools, p.ImportPath) {
			continue
		}
		if line[p.ImportPath] == 0 {
			t.Errorf("%s is in no layer: add it to the table in this file", p.ImportPath)
		}
		for _, i := range p.Imports {
			lower, ours := strings.CutPrefix(i, "cohort/")
			if ours && line[lower] >= line[p.ImportPath] {
				t.Errorf("%s (line %d) imports %s (line %d): move the shared part lower, or declare a small interface",
					p.ImportPath, line[p.ImportPath], lower, line[lower])
			}
		}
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
			if delete(unused, edge); upwardImports[edge] == "" {
				t.Errorf("%s runs against the order %v: move the shared part lower", edge, topLevel)
			}
		}
	}
	for edge := range unused {
		t.Errorf("%s no longer exists: remove it from upwardImports", edge)
	}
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

func TestServicesDoNotKnowEachOther(t *testing.T) {
	t.Parallel()
	all := strings.Fields(services)
	known := 0
	for _, p := range listPackages(t) {
		if !slices.Contains(all, p.ImportPath) {
			continue
		}
		known++
		for _, i := range p.Imports {
			if slices.Contains(all, strings.TrimPrefix(i, "cohort/")) {
				t.Errorf("%s imports %s: hand over what it needs in coordinator/services.go", p.ImportPath, i)
			}
		}
	}
	if known != len(all) {
		t.Errorf("%d of %d services are there", known, len(all))
	}
}

func TestEachOutsideLibraryStaysWithItsOwner(t *testing.T) {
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

func TestEachPackageSaysWhatItIs(t *testing.T) {
	t.Parallel()
	for _, p := range listPackages(t) {
		if p.Doc == "" {
			t.Errorf("%s has no package comment", p.ImportPath)
		}
	}
}
