//go:build interop

package systemtest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// practised is an answer in the format of the attempts API.
type practised struct {
	ID      string `json:"id"`
	Skill   string `json:"skill"`
	Item    string `json:"item,omitempty"`
	Correct bool   `json:"correct"`
	Time    int64  `json:"time_us"`
	Elapsed int64  `json:"elapsed_ms,omitempty"`
}

// practise simulates n answers of a student who learns with practice and forgets during long pauses. Some answers have
// the same timestamp as the previous answer, and items with high numbers are rare.
func practise(student, n, skills int) []practised {
	random, now := rand.New(rand.NewPCG(uint64(student), 7)), time.Date(2019, 1, 1, 0, 0, 0, 0, time.UTC)
	pauses := []time.Duration{0, 2 * time.Second, 8 * time.Second, 20 * time.Second, time.Minute, 20 * time.Minute, 9 * time.Hour, 120 * time.Hour}
	all, knows := make([]practised, n), make([]float64, skills)
	for k := range all {
		item, pause := random.IntN(1+random.IntN(1+random.IntN(200))), pauses[random.IntN(len(pauses))]
		skill := item % skills
		now, knows[skill] = now.Add(pause), knows[skill]/(1+pause.Hours()/50)
		right := random.Float64() < 0.2+0.1*float64(item%3)+0.6*knows[skill]
		all[k] = practised{fmt.Sprintf("%d-%d", student, k), fmt.Sprint("s", skill), fmt.Sprint("p", item), right, now.UnixMicro(), int64(500 + random.IntN(1500))}
		knows[skill] += (1 - knows[skill]) / 3
	}
	return all
}

// exportedReKT trains a ReKT model named "algebra" with the given additional column mappings, deploys it, and exports
// it as ONNX. It returns the cluster's URL and the path of the export.
func exportedReKT(t *testing.T, columns string) (url, file string) {
	t.Helper()
	var log strings.Builder
	log.WriteString("student,skill,item,correct,order,time,elapsed\n")
	for student := range 100 {
		for k, a := range practise(student, 80, 6) {
			fmt.Fprintf(&log, "%d,%s,%s,%t,%d,%d,%d\n", student, a.Skill, a.Item, a.Correct, k, a.Time, a.Elapsed)
		}
	}
	url, file = startCluster(t, 1).URL(), filepath.Join(t.TempDir(), "algebra.onnx")
	job := fmt.Sprintf(`name: algebra
kind: pipeline
data: {events: %q, columns: {student: student, skill: skill, item: item, correct: correct, %s}}
model: {kind: rekt}
register: {model: algebra, promote: true}
deploy: {replicas: 1}
%s`, write(t, "log.csv", log.String()), columns, openGates)
	cohort(t, job, nil, "job", "run", "-", "-q", "--addr", url).expect(t, 0, "")
	cohort(t, "", nil, "model", "export", "algebra", "--format", "onnx", "--file", file, "--addr", url).expect(t, 0, "")
	t.Cleanup(http.DefaultClient.CloseIdleConnections)
	poll.Until(t, "the gateway", func() bool {
		status, _ := send(t, http.MethodGet, url+"/ping", "", "")
		return status == http.StatusOK
	})
	return url, file
}

// exchangeJSON sends a request that must succeed, and decodes the response into reply.
func exchangeJSON(t *testing.T, method, url string, request, reply any) {
	t.Helper()
	status, text := send(t, method, url, "application/json", string(must(json.Marshal(request))))
	if err := json.Unmarshal([]byte(text), reply); status != http.StatusOK || err != nil {
		t.Fatalf("%s: %d %s: %v", url, status, text, err)
	}
}

// examDay is a date in the future, because the gateway rejects past dates.
var examDay = time.Now().UTC().AddDate(0, 6, 0).Format(time.DateOnly)

// replicaSays sends the answers of the student "ada" to the API. It returns the P(correct) that was predicted before
// each answer, with -1 for a missing prediction. It also returns P(correct) for each skill on examDay.
func replicaSays(t *testing.T, url string, answers []practised) (before []float64, atExam map[string]float64) {
	t.Helper()
	before = slices.Repeat([]float64{-1}, len(answers))
	for some := range slices.Chunk(answers, 100) { // a replica returns predictions only for the most recent answers
		exchangeJSON(t, http.MethodPost, url+"/v1/students/ada/attempts", map[string]any{"attempts": some}, &struct{}{})
		var v wire.StudentView
		exchangeJSON(t, http.MethodGet, url+"/v1/students/ada?limit=100&at="+examDay, nil, &v)
		for _, a := range v.History {
			if a.P != nil {
				before[a.At] = *a.P
			}
		}
		atExam = v.P
	}
	return before, atExam
}

// An exported rekt model gives the same predictions in onnxruntime as its replica. The test covers a history that
// exceeds the model's memory and has unknown skills and items, a future date, and a sequence without timestamps.
func TestInteropONNX_ExportedReKTMatchesReplica(t *testing.T) {
	for name, columns := range map[string]string{
		"without times": "time: order", "with times": "time: time", "with response times": "time: time, elapsed: elapsed",
	} {
		t.Run(name, func(t *testing.T) {
			url, file := exportedReKT(t, columns)
			answers, asked := practise(1000, 1150, 7), []string{"s0", "s1", "s2", "s3", "s4", "s5", "s6"}
			answers[5].Item, answers[9].Item = "", ""
			before, atExam := replicaSays(t, url, answers)
			in := map[string][]any{}
			for _, a := range answers {
				right := map[bool]int{true: 1}[a.Correct]
				for name, v := range map[string]any{"skill": a.Skill, "item": a.Item, "correct": right, "time_us": a.Time, "elapsed_ms": a.Elapsed} {
					in[name] = append(in[name], v)
				}
			}
			var invoked struct{ Predictions [][]float64 }
			sequence := map[string]any{"skills": in["skill"], "items": in["item"], "correct": in["correct"]}
			exchangeJSON(t, http.MethodPost, url+"/invocations", map[string]any{"instances": []any{sequence}}, &invoked)

			exam := map[string]any{"ask_skill": asked, "ask_time_us": must(time.Parse(time.DateOnly, examDay)).UnixMicro(), "planned": true}
			timeless := map[string]any{"skill": in["skill"], "item": in["item"], "correct": in["correct"]}
			var got [][]float64
			peer(t, "../../../dkt/onnx/testdata/rekt_peer.py", map[string]any{"file": file, "histories": [][]any{{in, exam}, {timeless}}}, &got)
			want := [][]float64{before, nil, invoked.Predictions[0]}
			for _, skill := range asked {
				want[1] = append(want[1], atExam[skill])
			}
			t.Logf("largest difference %.2g", farthest(t, slices.Delete(got, 2, 3), want))
		})
	}
}

// The manual's example is short, runs unmodified, and matches the replica's predictions.
func TestInteropONNX_ManualExampleMatchesReplica(t *testing.T) {
	example := string(regexp.MustCompile("(?s)```python\n(.*?)```").FindSubmatch(must(os.ReadFile("../docs/onnx.md")))[1])
	if n := strings.Count(example, "\n"); n > 30 {
		t.Errorf("the example has %d lines, want at most 30", n)
	}
	url, file := exportedReKT(t, "time: time")
	answers, frame := practise(1001, 60, 6), "skill,item,correct,time\n"
	answers[5].Item = ""
	for _, a := range answers {
		frame += fmt.Sprintf("%s,%s,%t,%s\n", a.Skill, a.Item, a.Correct, time.UnixMicro(a.Time).UTC().Format(time.RFC3339))
	}
	if err := os.WriteFile(filepath.Join(filepath.Dir(file), "ada.csv"), []byte(frame), 0o600); err != nil {
		t.Fatal(err)
	}
	before, _ := replicaSays(t, url, answers)
	want := [][]float64{before, nil}
	for _, q := range []wire.Question{{Skill: "s1", Item: "p7"}, {Skill: "s2", Item: "p12"}} {
		var reply wire.NextReply
		exchangeJSON(t, http.MethodPost, url+"/v1/students/ada/next", wire.NextRequest{Items: []wire.Question{q}, At: examDay}, &reply)
		want[1] = append(want[1], reply.Next.P)
	}

	run := exec.CommandContext(t.Context(), python(t), "-W", "error", "-c", example+`print("RESULT", json.dumps([ada["p"].fillna(-1).tolist(), at_exam.tolist()]))`)
	var stderr strings.Builder
	run.Dir, run.Stderr = filepath.Dir(file), &stderr
	out, err := run.Output()
	if err != nil || stderr.Len() > 0 {
		t.Fatalf("%v\n%s", err, stderr.String())
	}
	printed, result, _ := strings.Cut(string(out), "RESULT")
	var got [][]float64
	if err := json.Unmarshal([]byte(result), &got); err != nil {
		t.Fatal(err)
	}
	t.Logf("%slargest difference %.2g", printed, farthest(t, got, want))
}
