package main

import (
	"os/exec"
	"strings"
	"testing"
)

// linkedModules lists the modules that may be linked into cohort, each with its purpose. The purpose "of X" means that
// the module is linked only because X depends on it.
var linkedModules = map[string]string{
	"github.com/JohnCGriffin/overflow":          "of Arrow",
	"github.com/VividCortex/ewma":               "of the progress bars",
	"github.com/acarl005/stripansi":             "of the progress bars",
	"github.com/andybalholm/brotli":             "of Arrow",
	"github.com/antithesishq/antithesis-sdk-go": "of NATS",
	"github.com/apache/arrow/go/arrow":          "of gorgonia",
	"github.com/apache/arrow/go/v17":            "batches between coordinators and workers; Parquet files",
	"github.com/apache/thrift":                  "footers of Parquet files with types that Arrow does not know",
	"github.com/awalterschulze/gographviz":      "of gorgonia",
	"github.com/beorn7/perks":                   "of the metrics",
	"github.com/cespare/xxhash/v2":              "of the metrics",
	"github.com/chewxy/hm":                      "of gorgonia",
	"github.com/chewxy/math32":                  "of gorgonia",
	"github.com/clipperhouse/uax29/v2":          "of the progress bars",
	"github.com/coreos/go-oidc/v3":              "sign-in by OpenID Connect",
	"github.com/cpuguy83/go-md2man/v2":          "of the command line",
	"github.com/fatih/color":                    "of the log of Raft",
	"github.com/go-jose/go-jose/v4":             "of sign-in",
	"github.com/goccy/go-json":                  "a stand-in of 40 lines for Arrow, dataplane/support/gojson",
	"github.com/gogo/protobuf":                  "of gorgonia",
	"github.com/golang/protobuf":                "of gorgonia",
	"github.com/golang/snappy":                  "of Arrow",
	"github.com/google/btree":                   "of memberlist",
	"github.com/google/flatbuffers":             "of Arrow and gorgonia",
	"github.com/hashicorp/errwrap":              "of memberlist",
	"github.com/hashicorp/go-hclog":             "the log of Raft",
	"github.com/hashicorp/go-immutable-radix":   "of go-memdb and Raft",
	"github.com/hashicorp/go-memdb":             "state of the coordinators",
	"github.com/hashicorp/go-metrics":           "of memberlist and Raft",
	"github.com/hashicorp/go-msgpack/v2":        "of memberlist and Raft",
	"github.com/hashicorp/go-multierror":        "of memberlist",
	"github.com/hashicorp/go-sockaddr":          "of memberlist",
	"github.com/hashicorp/golang-lru":           "of go-memdb",
	"github.com/hashicorp/golang-lru/v2":        "caches",
	"github.com/hashicorp/memberlist":           "gossip between nodes",
	"github.com/hashicorp/raft":                 "consensus of the coordinators",
	"github.com/jackc/pgpassfile":               "of the PostgreSQL client",
	"github.com/jackc/pgservicefile":            "of the PostgreSQL client",
	"github.com/jackc/pgx/v5":                   "events from PostgreSQL; its client needs its package of types",
	"github.com/klauspost/compress":             "zstd",
	"github.com/leesper/go_rng":                 "of gorgonia",
	"github.com/mattn/go-colorable":             "of the log of Raft",
	"github.com/mattn/go-isatty":                "of the log of Raft",
	"github.com/mattn/go-runewidth":             "the width of text in a terminal",
	"github.com/miekg/dns":                      "of memberlist",
	"github.com/minio/highwayhash":              "of NATS",
	"github.com/minio/sio":                      "encryption at rest",
	"github.com/munnerz/goautoneg":              "of the metrics",
	"github.com/nats-io/jwt/v2":                 "of NATS",
	"github.com/nats-io/nats-server/v2":         "the stream of events, within each coordinator; the largest package of all",
	"github.com/nats-io/nats.go":                "client of the stream",
	"github.com/nats-io/nkeys":                  "of NATS",
	"github.com/nats-io/nuid":                   "of NATS",
	"github.com/pandatix/go-abnf":               "of the metrics",
	"github.com/pierrec/lz4/v4":                 "Parquet pages that are packed with LZ4",
	"github.com/pkg/errors":                     "of gorgonia",
	"github.com/prometheus/client_golang":       "metrics",
	"github.com/prometheus/client_model":        "of the metrics",
	"github.com/prometheus/common":              "of the metrics",
	"github.com/prometheus/procfs":              "metrics of the machine",
	"github.com/robfig/cron/v3":                 "schedules of jobs",
	"github.com/russross/blackfriday/v2":        "of the command line",
	"github.com/sean-/seed":                     "of memberlist",
	"github.com/twmb/avro":                      "events from Kafka in Avro",
	"github.com/twmb/franz-go":                  "events from Kafka",
	"github.com/twmb/franz-go/pkg/kadm":         "offsets of topics",
	"github.com/twmb/franz-go/pkg/kmsg":         "messages of the Kafka protocol",
	"github.com/twmb/franz-go/pkg/sr":           "schema registry",
	"github.com/ulikunitz/xz":                   "logs that are packed with xz",
	"github.com/urfave/cli/v2":                  "the command line",
	"github.com/vbauerster/cupwriter":           "of the progress bars",
	"github.com/vbauerster/mpb/v8":              "progress bars",
	"github.com/wneessen/go-mail":               "alerts by mail",
	"github.com/xrash/smetrics":                 "of the command line",
	"github.com/xtgo/set":                       "of gorgonia",
	"github.com/zeebo/xxh3":                     "of Arrow",
	"go.etcd.io/bbolt":                          "the log of Raft on disk",
	"go.yaml.in/yaml/v3":                        "job files and node files",
	"go4.org/unsafe/assume-no-moving-gc":        "of gorgonia",
	"golang.org/x/crypto":                       "of encryption at rest and NATS",
	"golang.org/x/exp":                          "of Arrow",
	"golang.org/x/net":                          "of memberlist",
	"golang.org/x/oauth2":                       "sign-in",
	"golang.org/x/sync":                         "groups of goroutines that end together",
	"golang.org/x/sys":                          "system calls",
	"golang.org/x/term":                         "passwords at a terminal",
	"golang.org/x/text":                         "encodings of text files; Unicode normal forms",
	"golang.org/x/time":                         "rate limits",
	"golang.org/x/xerrors":                      "of gorgonia and Arrow",
	"gonum.org/v1/gonum":                        "of gorgonia",
	"google.golang.org/protobuf":                "ONNX files; metrics",
	"gorgonia.org/dawson":                       "of gorgonia",
	"gorgonia.org/gorgonia":                     "models without kernels of their own; the reference for the gradients of the others",
	"gorgonia.org/tensor":                       "tensors of gorgonia",
	"gorgonia.org/vecf32":                       "of gorgonia",
	"gorgonia.org/vecf64":                       "of gorgonia",

	// Authentication for object storage, and for Kafka on AWS.
	"cloud.google.com/go/compute/metadata":                          "of these logins",
	"github.com/Azure/azure-sdk-for-go/sdk/azcore":                  "of these logins",
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity":              "of these logins",
	"github.com/Azure/azure-sdk-for-go/sdk/internal":                "of these logins",
	"github.com/AzureAD/microsoft-authentication-library-for-go":    "of these logins",
	"github.com/aws/aws-sdk-go-v2":                                  "of these logins",
	"github.com/aws/aws-sdk-go-v2/config":                           "of these logins",
	"github.com/aws/aws-sdk-go-v2/credentials":                      "of these logins",
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds":                 "of these logins",
	"github.com/aws/aws-sdk-go-v2/internal/configsources":           "of these logins",
	"github.com/aws/aws-sdk-go-v2/internal/endpoints/v2":            "of these logins",
	"github.com/aws/aws-sdk-go-v2/internal/v4a":                     "of these logins",
	"github.com/aws/aws-sdk-go-v2/service/internal/accept-encoding": "of these logins",
	"github.com/aws/aws-sdk-go-v2/service/internal/presigned-url":   "of these logins",
	"github.com/aws/aws-sdk-go-v2/service/signin":                   "of these logins",
	"github.com/aws/aws-sdk-go-v2/service/sso":                      "of these logins",
	"github.com/aws/aws-sdk-go-v2/service/ssooidc":                  "of these logins",
	"github.com/aws/aws-sdk-go-v2/service/sts":                      "of these logins",
	"github.com/aws/smithy-go":                                      "of these logins",
	"github.com/golang-jwt/jwt/v5":                                  "of these logins",
	"github.com/google/uuid":                                        "of these logins",
	"github.com/kylelemons/godebug":                                 "of these logins",
	"github.com/pkg/browser":                                        "of these logins",
}

// heavyPackages lists packages that must not be linked, even though they belong to modules in linkedModules. Each entry
// gives the reason and the alternative.
var heavyPackages = map[string]string{
	"github.com/apache/arrow/go/v17/arrow/compute": "it takes longer to compile than the rest of Arrow, and comes with parquet/pqarrow: use parquet/file, as dataplane/lake does",
	"github.com/apache/arrow/go/v17/arrow/flight":  "it links gRPC, and comes with parquet/pqarrow: use parquet/file, as dataplane/lake does",
	"github.com/goccy/go-json/internal":            "it takes longer to compile than most of Arrow, which alone imports it: go.mod has to replace the module by dataplane/support/gojson",

	"github.com/apache/arrow/go/v17/parquet/pqarrow": "it compiles gRPC: use parquet/file, or logtest.RecordBytes in a test",
}

// Every module slows the build and enlarges the binary, so adding a module must be a deliberate decision.
func TestBinary_LinksOnlyListedModules(t *testing.T) {
	t.Parallel()
	const format = "{{with .Module}}{{.Path}} {{$.ImportPath}}{{end}}"
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", format, "cohort/cli/cohort")
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH=amd64") // the release configuration
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	linked := map[string]bool{"cohort": true}
	for line := range strings.Lines(string(out)) {
		module, path, _ := strings.Cut(strings.TrimSpace(line), " ")
		if linkedModules[module] == "" && !linked[module] {
			t.Errorf("%s is linked into cohort: do without it, or say in this file what it is for ('go mod why -m %s' has what imports it)", module, module)
		}
		linked[module] = true
		if reason := heavyReason(path); reason != "" {
			t.Errorf("%s is linked into cohort: %s", path, reason)
		}
	}
	for module := range linkedModules {
		if !linked[module] {
			t.Errorf("%s is no longer linked into cohort: delete its line in this file", module)
		}
	}
}

// Tests must not import the heavy packages either, because "make test" would take minutes longer on a new machine.
func TestPackages_DoNotDependOnHeavyPackages(t *testing.T) {
	t.Parallel()
	const tags = "accuracy,deep,floatsums,gpu,interop,journeys,kubernetes,quarter,soak"
	const format = `{{.ImportPath}}:{{join .Imports " "}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-e", "-deps", "-test", "-tags", tags, "-f", format, "cohort/...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	for line := range strings.Lines(string(out)) {
		importer, imports, _ := strings.Cut(line, ":")
		for path := range strings.FieldsSeq(imports) {
			if reason := heavyReason(path); reason != "" && heavyReason(importer) == "" {
				t.Errorf("%s imports %s: %s", importer, path, reason)
			}
		}
	}
}

// heavyReason returns the entry of heavyPackages that covers a package, or "".
func heavyReason(path string) string {
	for heavy, reason := range heavyPackages {
		if within(path, heavy) {
			return reason
		}
	}
	return ""
}
