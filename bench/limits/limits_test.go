package limits

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"cohort/bench/chaos"
	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/serving/scoring/scoringtest"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/host"
	"cohort/dataplane/support/poll"
)

// memoryCap is the memory limit of the measured process, in KiB (512 MB). It is applied as RLIMIT_DATA, which needs no
// privileges. The Go runtime aborts when its heap and stacks reach the limit. The peak resident size may be higher,
// because it also includes the binary.
const memoryCap = 500_000

const jobFile = `name: m
kind: pipeline
data: {events: events.csv}
model: {embed: 8, hidden: 8}
train: {epochs: 1}
gates: {auc: 0, accuracy: 0, improvement: 0}
register: {model: m, promote: true}
deploy: {replicas: 1}
`

// BenchmarkOversized sends every input to the same process. It fails if an input is not rejected, or if the process
// dies. For each input it reports the time until the rejection, the process's CPU time, and its peak resident size so
// far. The CPU time depends less on other load than the elapsed time does.
func BenchmarkOversized(b *testing.B) {
	p := startCapped(b)
	b.Logf("peak resident size before the first input: %.0f MB", p.peakMB(b))
	measure := func(name, path, contentType, body string) {
		b.Run(name, func(b *testing.B) {
			before := p.cpuMS(b)
			for b.Loop() {
				if status, text := p.post(b, path, contentType, body); status != http.StatusBadRequest && status != http.StatusRequestEntityTooLarge {
					b.Fatalf("got status %d, want a rejection: %.200s", status, text)
				}
			}
			b.ReportMetric((p.cpuMS(b)-before)/float64(b.N), "server-CPU-ms/op")
			b.ReportMetric(p.peakMB(b), "peak-RSS-MB")
		})
	}
	for _, q := range scoringtest.Oversized() {
		measure("invocations/"+q.Name, "/invocations", q.ContentType, q.Body(scoring.MaxBody))
	}
	measure("invocations/too-long", "/invocations", "application/json", strings.Repeat(" ", scoring.MaxBody+1))
	for _, q := range [][3]string{{"ann/attempts", "attempts", "{}"}, {"ann/next", "items", "{}"}, {"standing", "students", `""`}} {
		measure("students/"+q[1], "/v1/students/"+q[0], "application/json", `{"`+q[1]+`":[`+strings.Repeat(q[2]+",", 1_390_000)+q[2]+`]}`)
	}
	for _, q := range [][2]string{
		{"tasks", stages(20, "tasks: 10000")},
		{"stages", stages(30_000, "")},
		{"unknown-dependencies", stages(10_000, "after: [unknown]")},
		{"aliases", "- {name: a, kind: noop, after: &a [" + strings.Repeat("a,", 100_000) + "]}\n" + stages(10_000, "after: *a")},
		{"values", "  [" + strings.Repeat("a,", 500_000) + "]\n"},
	} {
		body, _ := json.Marshal(wire.SubmitRequest{Spec: "name: big\nkind: graph\nstages:\n" + q[1]}) // a string can always be encoded
		measure("job/"+q[0], "/v1/jobs", "application/json", string(body))
	}
	if status, text := p.post(b, "/invocations", "application/json", `{"inputs":[[1]]}`); status != http.StatusOK {
		b.Fatalf("a valid request afterwards got status %d, want 200: %s", status, text)
	}
}

func stages(n int, keys string) string {
	var text []byte
	for k := range n {
		text = fmt.Appendf(text, "- {name: s%d, kind: noop, %s}\n", k, keys)
	}
	return string(text)
}

// process is a running "cohort dev".
type process struct {
	pid int
	url string
}

// startCapped starts a process under the memory cap, and returns when it serves a model.
func startCapped(b *testing.B) process {
	b.Helper()
	dir, binary := b.TempDir(), os.Getenv("COHORT_BINARY")
	var err error
	if binary == "" {
		binary, err = chaos.Build(b.Context(), dir)
		check(b, err)
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	check(b, err)
	dev := exec.CommandContext(b.Context(), "sh", "-c", `ulimit -d "$1" && exec "$2" dev --http 127.0.0.1:0 --workers 1 --data-dir data`,
		"sh", strconv.Itoa(memoryCap), binary)
	dev.Dir, dev.Env, dev.Stdout, dev.Stderr = dir, []string{"HOME=" + dir}, log, log
	check(b, dev.Start())
	b.Cleanup(func() {
		_ = dev.Wait() // fails because the context's cancellation killed the process
		if text, _ := os.ReadFile(log.Name()); b.Failed() {
			b.Logf("%.2000s", text)
		}
		check(b, log.Close())
	})
	p := process{pid: dev.Process.Pid}
	poll.Until(b, "the address", func() bool {
		text, _ := os.ReadFile(log.Name()) // after a read error, the next poll tries again
		p.url = string(regexp.MustCompile(`http://127[0-9.]+:[0-9]+`).Find(text))
		return p.url != ""
	})
	check(b, os.WriteFile(filepath.Join(dir, "job.yaml"), []byte(jobFile), 0o600))
	for _, args := range []string{"data simulate --students 60 events.csv", "job run job.yaml"} {
		cmd := exec.CommandContext(b.Context(), binary, strings.Fields(args)...)
		cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "COHORT_ADDR=" + p.url}
		if out, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("cohort %s: %v\n%s", args, err, out)
		}
	}
	poll.Until(b, "a replica", func() bool {
		status, _ := p.post(b, "/invocations", "application/json", `{"inputs":[[1]]}`)
		return status == http.StatusOK
	})
	return p
}

func (p process) post(b *testing.B, path, contentType, body string) (status int, text []byte) {
	b.Helper()
	r, err := http.Post(p.url+path, contentType, strings.NewReader(body))
	check(b, err)
	defer r.Body.Close() //nolint:errcheck // read only
	text, err = io.ReadAll(r.Body)
	check(b, err)
	return r.StatusCode, text
}

// peakMB returns the highest resident size that the process has had.
func (p process) peakMB(b *testing.B) float64 {
	b.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid))
	check(b, err)
	_, line, _ := strings.Cut(string(status), "VmHWM:")
	var kib float64
	_, err = fmt.Sscan(line, &kib)
	check(b, err)
	return kib * 1024 / 1e6
}

// cpuMS returns the CPU time that the process has used.
func (p process) cpuMS(b *testing.B) float64 {
	b.Helper()
	used := host.CPUTimeOf(p.pid)
	if used == 0 {
		b.Fatalf("process %d has exited", p.pid)
	}
	return 1000 * used.Seconds()
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
