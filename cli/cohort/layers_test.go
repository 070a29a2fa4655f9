package main

import (
	"encoding/json"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// layers is the order of packages, lowest first: a package imports only from
// lower lines, never its own.
var layers = []string{
	"dataplane",
	"coordinator/cron coordinator/mlflow/search coordinator/stagekind coordinator/web bench/proxy bench/history dataplane/settings dataplane/table/value dataplane/format/csv dataplane/storage/durable dataplane/support/envtest dataplane/format/excel dataplane/support/intern dataplane/format/jsonscan dataplane/support/lru dataplane/support/sleep dataplane/format/spreadsheet cli/docs cli/fields cli/package/machine cli/package/systemd",
	"dataplane/storage/objectstore dataplane/support/panics dataplane/format/parquet dataplane/storage/secret kernels dataplane/storage/durable/durabletest coordinator/metrics/machine coordinator/simnet",
	"dataplane/atrest dataplane/mask dataplane/storage/objectstore/objectstoretest",
	"coordinator/jobfile dataplane/atrest/atresttest dataplane/table/logtest",
	"coordinator/wire kernels/vector",
	"coordinator/access coordinator/privacy coordinator/scoring coordinator/scoring/scoringtest coordinator/direct coordinator/memory",
	"kernels/cpu kernels/cuda kernels/rekt dkt/metric dkt/tune dkt/input dkt/sequence dkt/simulate dataplane/format/arrowipc dataplane/format/predictions coordinator/state coordinator/gossip coordinator/client worker/supervise",
	"coordinator/pki worker/device kernels/kerneltest kernels/cuda/rektcuda dkt dkt/baseline dkt/infer dataplane/lake dataplane/stream coordinator/schedule coordinator/alert coordinator/consensus worker/collective worker/verdict",
	"dataplane/storage/archive coordinator/mlflow/artifact coordinator/attempts coordinator/blobs coordinator/needed coordinator/service coordinator/runs dkt/graph dkt/checkpoint dkt/feature dataplane/table dataplane/stream/fetch dataplane/quality coordinator/alert/notify coordinator/metrics coordinator/login coordinator/login/logintest",
	"dkt/onnx coordinator/journal dataplane/source/files dataplane/source/kafka dataplane/source/postgres dataplane/table/tabletest coordinator/alert/watch coordinator/audit coordinator/datasets coordinator/rejoin coordinator/retention coordinator/scrub coordinator/trainingdata",
	"dataplane/source coordinator/erasure coordinator/writeoff coordinator/mlflow/tracking dataplane/source/kafka/kafkatest coordinator/httpapi worker/train worker/train/traintest",
	"worker/stage worker/serve",
	"coordinator/backup coordinator/gateway coordinator/leader coordinator/membership coordinator/mlflow coordinator/questions coordinator/reports coordinator/security coordinator/streams worker/evaluate cli/signin cli/apply",
	"coordinator worker",
	"cli/startup",
	"bench",
	"bench/chaos cli",
	"bench/accuracy bench/idle bench/journeys bench/limits bench/mlflow bench/scale cli/cohort",
}

// services are the features of a coordinator, which know nothing of each other: what one needs of another comes with its
// Config.
const services = "coordinator/alert/watch coordinator/audit coordinator/backup coordinator/erasure coordinator/leader " +
	"coordinator/membership coordinator/mlflow coordinator/questions coordinator/reports coordinator/retention coordinator/scrub coordinator/security coordinator/streams coordinator/writeoff"

// tools are programs of the build, outside the product.
var tools = []string{"kernels/vector/gen"}

// owners are the only packages that may import what lies below a path.
var owners = map[string]string{
	"github.com/hashicorp/raft":       "coordinator/consensus coordinator/simnet",
	"github.com/anishathalye":         "bench/history", // for tests
	"go.etcd.io/bbolt":                "coordinator/consensus coordinator/attempts",
	"github.com/klauspost/compress":   "dataplane coordinator/backup coordinator/journal",
	"github.com/minio/sio":            "dataplane/atrest",
	"github.com/hashicorp/memberlist": "coordinator/gossip coordinator/simnet",
	"github.com/hashicorp/go-memdb":   "coordinator/state",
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
	"github.com/wneessen/go-mail":     "coordinator/alert/notify",
	"github.com/NVIDIA/go-nvml":       "worker/device",
	"github.com/coreos/go-oidc":       "coordinator/login cli/signin",
	"C":                               "kernels/cuda",
	"cohort/coordinator":              "coordinator worker cli bench dkt/checkpoint", // the data plane stands on its own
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
