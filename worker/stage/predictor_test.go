package stage

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
	"cohort/worker/model"
)

// shellPredictor passes the probes of a model with one skill, and runs each line that is not a list of requests.
const shellPredictor = `while read -r line; do case $line in \[*) echo '{"p": [[0.5]]}';; *) eval "$line";; esac; done`

func (b *stageRunner) startPredictor(file string) model.Predictor {
	b.t.Helper()
	inputs := map[string]string{"shards": b.put(`{"version":1,"skills":["a"]}`), wire.PackedFile + "deep/file": b.put(file)}
	r, err := b.run(stagekind.Pack, wire.PackSettings{Command: []string{"sh", "-c", shellPredictor}}, inputs)
	if err != nil {
		b.t.Fatal(err)
	}
	weights, m, err := checkpoint.LoadWeights(b.t.Context(), b.env.Blobs, r.Outputs["weights"])
	if err != nil {
		b.t.Fatal(err)
	}
	p, err := PredictorStarter(b.env)(b.t.Context(), weights, m.Skills)
	if err != nil {
		b.t.Fatal(err)
	}
	return p
}

func TestPredictor_RunsAmongItsFilesAndSurvivesFailures(t *testing.T) {
	t.Parallel()
	b := newCommandRunner(t)
	file := make([]byte, 100_001) // some of its words are not numbers
	_, _ = rand.NewChaCha8([32]byte{}).Read(file)
	p := b.startPredictor(string(file))
	call := func(ctx context.Context, line string) (string, error) {
		reply, err := p.Call(ctx, []byte(line+"\n"))
		return string(reply), err
	}
	copied := filepath.Join(t.TempDir(), "copy")
	reply, err := call(t.Context(), "cat deep/file >"+copied+`; echo said; echo "{\"p\": $OMP_NUM_THREADS $CUDA_VISIBLE_DEVICES}"`)
	if got, _ := os.ReadFile(copied); err != nil || reply != `{"p": 1 -1}` || !slices.Equal(got, file) {
		t.Errorf("reply %q, error %v; want one thread, no GPU, and the same file", reply, err)
	}

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for line, ctx := range map[string]context.Context{"echo secret; exit 3": t.Context(), "exit": t.Context(), "sleep 600": ended} {
		if _, err := call(ctx, line); err == nil || strings.Contains(err.Error(), "secret") || p.IsRunning() {
			t.Errorf("%s: error = %v, want one that quotes nothing, and an ended process", line, err)
		}
		if _, err := call(t.Context(), "[]"); err != nil {
			t.Errorf("%s: the next call has failed: %v", line, err)
		}
	}

	p.Close()
	if lines := b.commandLines(); !slices.Equal(lines, []string{"out | said", "out | secret"}) {
		t.Errorf("console = %q, want all output but the replies", lines)
	}
	if left, err := os.ReadDir(b.env.Dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestPredictor_RefusesASurplusReply(t *testing.T) {
	r := &process{replies: make(chan []byte, 1)}
	r.readOutput(strings.NewReader(`{"p": [[1]]}`), nil)
	if reply, err := r.call(t.Context(), nil); err == nil {
		t.Errorf("reply = %s, want an error, because it belongs to an earlier line", reply)
	}
}
