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

// layers is the order of packages, lowest first: a package imports only from
// lower lines, never its own.
var layers = []string{
	"dataplane",
	"coordinator/cron coordinator/experiments/mlflow/search coordinator/stagekind coordinator/api/webui coordinator/api/admission coordinator/cluster/boltsum bench/proxy bench/history dataplane/settings dataplane/table/value dataplane/table/listing dataplane/format/csv dataplane/storage/durable dataplane/support/envtest dataplane/support/leaktest dataplane/support/porttest dataplane/support/reword dataplane/format/excel dataplane/support/intern dataplane/format/jsonscan dataplane/support/lru dataplane/support/sleep dataplane/support/zstdframe dataplane/format/spreadsheet cli/docs cli/fields cli/package/container cli/package/kubernetes cli/package/kubernetes/probe cli/package/machine cli/package/systemd",
	"dataplane/storage/objectstore dataplane/support/panics dataplane/format/parquet dataplane/storage/secret kernels dataplane/storage/durable/durabletest coordinator/ops/metrics/machine coordinator/cluster/simnet coordinator/cluster/diskwatch",
	"dataplane/atrest dataplane/mask dataplane/storage/objectstore/objectstoretest",
	"coordinator/jobfile dataplane/atrest/atresttest dataplane/table/logtest",
	"coordinator/wire kernels/vector",
	"cli/progress coordinator/ops/debug coordinator/auth/access coordinator/ops/privacy coordinator/serving/scoring coordinator/serving/scoring/scoringtest bench/direct coordinator/scheduler/memory",
	"kernels/cpu kernels/cuda kernels/rekt dkt/metric dkt/tune dkt/input dkt/sequence dkt/simulate dataplane/format/arrowipc dataplane/format/predictions dataplane/format/scores coordinator/cluster/state coordinator/cluster/gossip coordinator/client worker/supervise",
	"coordinator/auth/pki kernels/kerneltest kernels/cuda/rektcuda dkt dkt/baseline dkt/infer dataplane/lake dataplane/stream coordinator/scheduler/placement coordinator/ops/alert coordinator/cluster/consensus worker/collective worker/verdict",
	"worker/device dataplane/storage/archive coordinator/experiments/mlflow/artifact coordinator/serving/attempts coordinator/cluster/blobs coordinator/ops/blobrefs coordinator/api/service coordinator/experiments/runs dkt/graph dkt/checkpoint dkt/feature dataplane/table dataplane/stream/fetch dataplane/quality coordinator/ops/alert/notify coordinator/ops/metrics coordinator/auth/oidc coordinator/auth/oidc/oidctest",
	"dkt/onnx coordinator/cluster/journal dataplane/source/files dataplane/source/kafka dataplane/source/postgres dataplane/table/tabletest coordinator/ops/alert/watch coordinator/ops/audit coordinator/experiments/datasets coordinator/cluster/rejoin coordinator/ops/retention coordinator/ops/scrub coordinator/serving/history",
	"dataplane/source coordinator/ops/erasure coordinator/ops/writeoff coordinator/experiments/mlflow/tracking dataplane/source/kafka/kafkatest coordinator/api/routes worker/train worker/train/traintest",
	"worker/stage worker/serve coordinator/experiments/mlflow/importer",
	"coordinator/ops/backup coordinator/serving/gateway coordinator/scheduler/leader coordinator/cluster/membership coordinator/experiments/mlflow coordinator/serving/monitor coordinator/experiments/reports coordinator/auth/keys coordinator/cluster/joblogs worker/evaluate worker/score cli/signin cli/apply cli/bundle",
	"coordinator worker",
	"cli/node",
	"bench",
	"bench/chaos cli",
	"bench/accuracy bench/idle bench/journeys bench/limits bench/mlflow bench/overload bench/scale bench/students cli/cohort",
}

// services are the features of a coordinator, which know nothing of each other: what one needs of another comes with its
// Config.
const services = "coordinator/ops/alert/watch coordinator/ops/audit coordinator/ops/backup coordinator/ops/erasure coordinator/scheduler/leader " +
	"coordinator/cluster/membership coordinator/experiments/mlflow coordinator/serving/gateway coordinator/serving/monitor coordinator/experiments/reports coordinator/ops/retention coordinator/ops/scrub coordinator/auth/keys coordinator/cluster/joblogs coordinator/ops/writeoff"

// tools are programs of the build, outside the product.
var tools = []string{"kernels/vector/gen", "cli/package/image"}

// owners are the only packages that may import what lies below a path.
var owners = map[string]string{
	"github.com/hashicorp/raft":       "coordinator/cluster/consensus coordinator/cluster/simnet",
	"github.com/anishathalye":         "bench/history", // for tests
	"go.etcd.io/bbolt":                "coordinator/cluster/boltsum coordinator/cluster/consensus coordinator/serving/attempts",
	"github.com/klauspost/compress":   "dataplane coordinator/ops/backup",
	"github.com/minio/sio":            "dataplane/atrest",
	"github.com/hashicorp/memberlist": "coordinator/cluster/gossip coordinator/cluster/simnet",
	"github.com/hashicorp/go-memdb":   "coordinator/cluster/state",
	"github.com/nats-io":              "dataplane/stream",
	"github.com/apache/arrow":         "dataplane",
	"github.com/jackc/pgx":            "dataplane/source/postgres",
	"github.com/xuri/excelize":        "dataplane/format/excel",                               // its tests
	"github.com/aws":                  "dataplane/storage/objectstore dataplane/source/kafka", // the latter, for the login of Kafka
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

// topLevel is the order of the top-level directories, lowest first. A package imports only from its own directory and
// from lower ones.
var topLevel = []string{"kernels", "dataplane", "dkt", "coordinator", "worker", "bench", "cli"}

// upwardImports are the only imports against topLevel, each with the reason why it stays.
var upwardImports = map[string]string{
	"dkt/checkpoint → coordinator/wire": "the public field checkpoint.Model.Mastered has the type *wire.MasteryPromise",
	"bench → cli/node": "benchmarks measure nodes that are wired exactly as the commands wire them, and only cli/node " +
		"imports both coordinator and worker",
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
