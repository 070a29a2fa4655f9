package mlflow

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/dataplane/support/poll"
)

const (
	connections    = 10 // concurrent log_metric clients
	defaultWorkers = 4  // mlflow server's default number of workers
)

var (
	runsFlag     = flag.Int("runs", 10_000, "runs that are searched")
	callsFlag    = flag.Int("calls", 1000, "calls of log_metric in a round")
	megabytes    = flag.Int("megabytes", 1000, "size of the file that is uploaded in a round")
	searchesFlag = flag.Int("searches", 9, "searches for each size of a page")
	roundsFlag   = flag.Int("rounds", 3, "rounds of log_metric and of uploads")
	followerFlag = flag.Bool("follower", false, "call a coordinator that does not lead")
	secureFlag   = flag.Bool("tls", false, "give cohort TLS and tokens, which mlflow server does not have")
)

// BenchmarkSideBySide sends the same requests alternately to "mlflow server" on SQLite and to three coordinators. It
// reports cohort's speedup as the ratio of the median times.
func BenchmarkSideBySide(b *testing.B) {
	size := sizes{runs: *runsFlag, calls: *callsFlag, bytes: *megabytes * 1e6, searches: *searchesFlag, rounds: *roundsFlag}
	if min(size.runs, size.calls, size.bytes, size.searches, size.rounds) < 1 {
		b.Fatal("-runs, -calls, -megabytes, -searches and -rounds must be at least 1")
	}
	theirs := startReference(b, installPython(b), defaultWorkers)
	ours := startCluster(b, buildBinary(b), *secureFlag)
	theirs.awaitWorkers(b)
	called, follower := ours.awaitVoters(b)
	if *followerFlag {
		called = follower
	}
	for _, f := range measure(b, theirs, ours, called.HTTP, size) {
		b.Log(f)
		b.ReportMetric(median(f.seconds[0])/median(f.seconds[1]), "x-"+f.name)
	}
	b.ReportMetric(0, "ns/op") // suppresses a meaningless metric
}

type sizes struct{ runs, calls, bytes, searches, rounds int }

// figure holds the timings of one operation on both servers.
type figure struct {
	name    string
	unit    string
	amount  float64      // work per round, if unit is a rate; 0 if unit is milliseconds
	seconds [2][]float64 // duration of each round, on MLflow's server and on cohort
}

func (f figure) String() string {
	text := fmt.Sprintf("%-18s", f.name)
	for side, name := range []string{"mlflow server", "cohort"} {
		var values []float64
		for _, s := range f.seconds[side] {
			values = append(values, cmp.Or(f.amount/s, 1000*s))
		}
		text += fmt.Sprintf("  %s %.1f %s (%.1f to %.1f)", name, median(values), f.unit, slices.Min(values), slices.Max(values))
	}
	return text
}

// time runs work and records its duration as a round. side is 0 for MLflow's server and 1 for cohort.
func (f *figure) time(tb testing.TB, side int, work func() error) {
	tb.Helper()
	start := time.Now()
	must(tb, work())
	f.seconds[side] = append(f.seconds[side], time.Since(start).Seconds())
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// servers holds the clients for MLflow's server and for cohort, in this order.
type servers [2]*rest

// measure populates both servers and benchmarks them, calling cohort at addr. It fails the test unless both return
// correct results.
func measure(tb testing.TB, theirs *reference, ours *cluster, addr string, size sizes) []figure {
	tb.Helper()
	url := "http://" + addr
	if ours.token != "" {
		url = "https://" + addr
	}
	both := servers{newREST(tb, "mlflow server", theirs.url, ""), newREST(tb, "cohort", url, ours.token)}
	runs := drawRuns(size.runs)
	searched := [2]string{both[0].createExperiment(tb, "searched"), both[1].createExperiment(tb, "searched")}
	theirs.insertRuns(tb, both[0], searched[0], runs)
	must(tb, both[1].logRuns(searched[1], runs))
	figures := []figure{both.search(tb, searched, 1000, size.searches), both.search(tb, searched, 100, size.searches), both.logMetrics(tb, size)}
	return append(figures, both.upload(tb, ours, size)...)
}

// search measures a search that matches a quarter of the runs. It times each request until the whole first page of
// results has arrived.
func (s servers) search(tb testing.TB, experiments [2]string, page, searches int) figure {
	tb.Helper()
	search := func(side int, bound float64) ([]byte, error) {
		return s[side].post("runs/search", object{
			"experiment_ids": []string{experiments[side]}, "max_results": page, "order_by": []string{"metrics.loss ASC"},
			"filter": fmt.Sprintf("metrics.auc > %.4f AND params.optimizer = 'adam'", bound),
		})
	}
	for side := range s { // concurrent searches warm up all of MLflow's workers
		must(tb, inParallel(2*defaultWorkers, min(2*defaultWorkers, searches), func(_, _ int) error {
			_, err := search(side, 0.49)
			return err
		}))
	}
	f := figure{name: fmt.Sprint("search-page-", page), unit: "ms"}
	for k := range searches {
		var answers [2][]byte
		for side := range s {
			f.time(tb, side, func() (err error) {
				answers[side], err = search(side, 0.5+float64(k)/1e4) // a different threshold each time defeats any result cache
				return err
			})
		}
		want, got := decodeRuns(tb, answers[0]), decodeRuns(tb, answers[1])
		if diff := gocmp.Diff(want, got); diff != "" || len(want) == 0 {
			tb.Fatalf("mlflow server finds %d runs and cohort %d (-mlflow server +cohort):\n%s", len(want), len(got), diff)
		}
	}
	return f
}

// decodeRuns returns the runs in a search response, with their parameters, metrics and tags sorted by key.
func decodeRuns(tb testing.TB, text []byte) (runs []run) {
	tb.Helper()
	var answer struct {
		Runs []struct {
			Info struct {
				Name string `json:"run_name"`
			}
			Data run
		}
	}
	must(tb, json.Unmarshal(text, &answer))
	for _, found := range answer.Runs {
		r := found.Data
		r.Name = found.Info.Name
		slices.SortFunc(r.Metrics, func(a, b point) int { return cmp.Compare(a.Key, b.Key) })
		for _, pairs := range [][]pair{r.Params, r.Tags} {
			slices.SortFunc(pairs, func(a, b pair) int { return cmp.Compare(a.Key, b.Key) })
		}
		runs = append(runs, r)
	}
	return runs
}

// logMetrics measures log_metric calls over ten connections, each with its own run.
func (s servers) logMetrics(tb testing.TB, size sizes) figure {
	tb.Helper()
	var runs [2][connections]runInfo
	for side, server := range s {
		experiment := server.createExperiment(tb, "logged")
		for k := range connections {
			var err error
			runs[side][k], err = server.createRun(experiment, fmt.Sprint("logger-", k), firstTime)
			must(tb, err)
		}
	}
	log := func(side, first, calls int) error {
		return inParallel(connections, calls, func(connection, k int) error {
			step := first + k
			_, err := s[side].post("runs/log-metric", object{
				"run_id": runs[side][connection].ID, "key": "loss", "value": 1 / float64(step+1), "timestamp": firstTime + step, "step": step,
			})
			return err
		})
	}
	warm := size.calls / 5
	for side := range s {
		must(tb, log(side, 0, warm))
	}
	f := figure{name: "log_metric", unit: "calls/s", amount: float64(size.calls)}
	for round := range size.rounds {
		for side := range s {
			f.time(tb, side, func() error { return log(side, warm+round*size.calls, size.calls) })
		}
	}
	for side, server := range s {
		if got, want := server.countPoints(tb, runs[side][:]), warm+size.rounds*size.calls; got != want {
			tb.Fatalf("%s has %d points of %d", server.name, got, want)
		}
	}
	return f
}

func (r *rest) countPoints(tb testing.TB, runs []runInfo) (n int) {
	tb.Helper()
	for _, run := range runs {
		var text bytes.Buffer
		must(tb, r.send(http.MethodGet, "mlflow/metrics/get-history?metric_key=loss&max_results=25000&run_id="+run.ID, "", nil, &text))
		var answer struct{ Metrics []point }
		must(tb, json.Unmarshal(text.Bytes(), &answer))
		n += len(answer.Metrics)
	}
	return n
}

// upload measures one PUT per round, each with new random bytes. It returns the time until the response and the time
// until all data is on disk. They differ because MLflow's server responds before it syncs, and cohort responds before
// the third coordinator has its copy.
func (s servers) upload(tb testing.TB, ours *cluster, size sizes) []figure {
	tb.Helper()
	var runs [2]runInfo
	for side, server := range s {
		var err error
		runs[side], err = server.createRun(server.createExperiment(tb, "uploaded"), "uploader", firstTime)
		must(tb, err)
	}
	answered := figure{name: "upload", unit: "MB/s", amount: float64(size.bytes) / 1e6}
	stored := figure{name: "upload-all-on-disk", unit: answered.unit, amount: answered.amount}
	content, random := make([]byte, size.bytes), rand.NewChaCha8([32]byte{})
	for round := range size.rounds {
		_, _ = random.Read(content) // never fails
		want := sha256.Sum256(content)
		for side, server := range s {
			path := runs[side].artifactPath(fmt.Sprint("file-", round))
			syscall.Sync() // so that neither server pays for flushing the other's writes
			stored.time(tb, side, func() error {
				answered.time(tb, side, func() error {
					return server.send(http.MethodPut, path, "application/octet-stream", content, io.Discard)
				})
				if side == 1 {
					ours.awaitCopies(tb, int64(round+1)*int64(size.bytes))
				}
				syscall.Sync()
				return nil
			})
			hash := sha256.New()
			must(tb, server.send(http.MethodGet, path, "", nil, hash))
			if got := hash.Sum(nil); !bytes.Equal(got, want[:]) {
				tb.Fatalf("the download from %s has the hash %x, the upload %x", server.name, got, want)
			}
		}
	}
	return []figure{answered, stored}
}

// awaitCopies waits until each coordinator stores at least the given number of bytes of blobs.
func (c *cluster) awaitCopies(tb testing.TB, minBytes int64) {
	tb.Helper()
	for _, id := range c.IDs() {
		poll.Until(tb, "the copy on "+id, func() bool {
			var sum int64
			_ = filepath.WalkDir(filepath.Join(c.Dir, id, "blobs"), func(_ string, entry fs.DirEntry, err error) error {
				if err == nil && !entry.IsDir() { // files may disappear during the walk
					if info, err := entry.Info(); err == nil {
						sum += info.Size()
					}
				}
				return nil
			})
			return sum >= minBytes
		})
	}
}
