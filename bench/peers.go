package bench

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"cohort/dkt"
)

// Race compares cohort with other DKT implementations on the CPU, on the same batches and initial weights. It has two
// workloads, which the code calls events. "dense" is the forward and backward pass of one step. "epoch" is a whole epoch,
// including data loading, optimiser updates and validation. Dropout is off, because the implementations cannot share
// dropout masks.
type Race struct {
	Epoch  Epoch
	reload func(ctx context.Context) (dkt.Data, error) // cohort's data loading, which is timed with the epoch
	On     Hardware
	Peers  []Peer
	// OnSkip, if it is not nil, is told why a competitor could not start. The race continues with the other competitors.
	OnSkip func(error)
}

// Peer is a competitor's program. It takes a data directory and a thread count as arguments, and prints its version.
// Then it runs one workload for each line on its standard input: "dense" or "epoch" in a Race, and "check" or "train"
// in a ReKTRace. gpu.py defines the requests of a GPURace.
type Peer struct {
	Name    string
	Label   string // the name in plain words, for tables
	Advice  string // how to install it
	Command []string
	Sorted  bool // whether it batches sequences of similar lengths together
	Coarse  bool // whether it computes with reduced precision
	Spins   bool // whether its OpenMP threads keep their default of spinning for a few milliseconds before they sleep
}

// Peers returns the competitors whose programs, dkt.py and onednn, are in folder. python is an interpreter with
// PyTorch.
func Peers(dir, python string, on Hardware) []Peer {
	script := filepath.Join(dir, "dkt.py")
	precision := ""
	if on.BF16 {
		precision = ":bf16"
	}
	return []Peer{
		torchPeer("torch-usual", python, script, "usual"+precision),
		torchPeer("torch-mended", python, script, "mended"+precision),
		{Name: "onednn", Label: "oneDNN, fp32", Advice: oneDNNAdvice, Command: []string{filepath.Join(dir, "onednn")}, Sorted: true},
	}
}

// Values of Peer.Advice.
const (
	torchAdvice  = `run "pip install torch numpy", or select a Python that has them with --python; the script must be in --programs`
	oneDNNAdvice = `run "make bench-peers" in cohort's source directory to install oneDNN and compile the program`
)

// torchPeer returns a competitor that runs dkt.py. The script's documentation defines the modes.
func torchPeer(name, python, script, mode string) Peer {
	p := Peer{Name: name, Label: "typical PyTorch", Advice: torchAdvice, Command: []string{python, script, mode}}
	if strings.HasPrefix(mode, "mended") {
		p.Label = "tuned PyTorch"
		p.Sorted = true
	}
	if strings.Contains(mode, "bf16") {
		p.Label += ", bf16 autocast"
		p.Coarse = true
	} else {
		p.Label += ", fp32"
	}
	return p
}

// lossTolerance is the maximum relative difference between two losses that counts as the same computation. A different
// order of float additions changes an epoch's mean loss in the fourth digit.
const lossTolerance = 2e-3

// outcome is the result of running one workload once.
type outcome struct {
	Seconds float64 `json:"seconds"`
	Loss    float64 `json:"loss"` // mean loss in nats per answer
	AUC     float64 `json:"auc"`
	Error   string  `json:"error"` // why the run failed, if the competitor can continue
}

// Versus compares cohort with one competitor on one workload.
type Versus struct {
	Event string  `json:"event"` // "dense" or "epoch"; "rekt/B=32" or similar in a ReKTRace; "step", "epoch" or "rekt" in a GPURace
	Peer  string  `json:"peer"`
	Label string  `json:"-"` // see Peer.Label
	Code  string  `json:"version"`
	Rates Spread  `json:"answers_per_second"`
	Own   Spread  `json:"cohort_answers_per_second"`
	Ratio Spread  `json:"ratio"`      // the competitor's time divided by cohort's, per round
	Best  float64 `json:"best_ratio"` // the competitor's best time divided by cohort's best time
	Loss  float64 `json:"loss"`
	Want  float64 `json:"cohort_loss"` // cohort's loss on the same batches
	AUC   float64 `json:"auc,omitempty"`

	*GPUVersus // nil, except in a GPURace
}

// NewRace prepares a race on an event log. The embedding size equals hidden, as in the other benchmarks.
func NewRace(ctx context.Context, l Log, hidden int, on Hardware, peers []Peer) (*Race, error) {
	e, reload, err := openLog(ctx, l, hidden, makeConsecutive)
	if err != nil {
		return nil, err
	}
	e.Config.Dropout = 0
	return &Race{Epoch: e, reload: reload, On: on, Peers: peers}, nil
}

// Run runs count rounds of each workload. In a round, cohort and each competitor run once. It writes a line in Go's
// benchmark format for each of these runs.
func (r *Race) Run(ctx context.Context, count int, lines io.Writer) (machine Machine, all []Versus, err error) {
	dir, err := os.MkdirTemp("", "cohort-race-")
	if err != nil {
		return machine, nil, err
	}
	defer os.RemoveAll(dir)  //nolint:errcheck // temporary
	own, err := newRunner(r) //nolint:contextcheck // the GPU's helper process exits when its engine is closed
	if err != nil {
		return machine, nil, err
	}
	defer own.close()
	if err := own.write(dir); err != nil {
		return machine, nil, err
	}
	field, err := r.startPeers(ctx, dir)
	defer func() {
		for _, p := range field {
			p.stop()
		}
	}()
	if err != nil {
		return machine, nil, err
	}
	machine = Describe()
	if _, err := io.WriteString(lines, machine.header()); err != nil {
		return machine, nil, err
	}
	for _, event := range []string{"dense", "epoch"} {
		some, err := own.race(ctx, event, field, count, lines)
		if err != nil {
			return machine, nil, fmt.Errorf("%s: %w", event, err)
		}
		all = append(all, some...)
	}
	return machine, all, nil
}

// race runs one workload. An untimed round compares the losses, and count timed rounds follow.
func (o *runner) race(ctx context.Context, event string, field []*peer, count int, lines io.Writer) ([]Versus, error) {
	all := make([]Versus, len(field))
	times := make([][]float64, len(field)+1)
	for k, p := range field {
		var err error
		if all[k], err = o.qualify(ctx, event, p); err != nil {
			return nil, err
		}
	}
	n := float64(o.answers(event))
	for range count {
		var own float64
		for k := -1; k < len(field); k++ { // k == -1 stands for cohort itself
			name := "cohort"
			do := o.do
			if k >= 0 {
				name = field[k].Name
				do = field[k].do
			}
			got, err := do(ctx, event)
			if err != nil {
				return nil, err
			}
			if k < 0 {
				own = got.Seconds
			}
			times[k+1] = append(times[k+1], got.Seconds)
			if _, err := io.WriteString(lines, raceLine(event, name, n, got.Seconds, own)); err != nil {
				return nil, err
			}
		}
	}
	for k := range field {
		all[k].compare(n, times[k+1], times[0])
	}
	return all, nil
}

// raceLine formats one run of a workload in Go's benchmark format. ownSeconds is cohort's time in the same round.
func raceLine(event, name string, answers, seconds, ownSeconds float64) string {
	metrics := []Metric{{"ns/op", 1e9 * seconds}, {"answers/s", answers / seconds}, {"x-cohort", seconds / ownSeconds}}
	return benchmarkLine("Race/"+event+"/"+name, metrics)
}

// qualify runs a competitor once and checks that its loss matches cohort's.
func (o *runner) qualify(ctx context.Context, event string, p *peer) (v Versus, err error) {
	got, err := p.do(ctx, event)
	if err != nil {
		return v, err
	}
	want, err := o.expectedLoss(ctx, event, p.Sorted)
	if err != nil {
		return v, err
	}
	allowed := lossTolerance * want
	if p.Coarse || o.of.On.BF16 {
		allowed *= 10
	}
	if !(math.Abs(got.Loss-want) <= allowed) {
		return v, fmt.Errorf("%s has loss %.6f but cohort has %.6f on the same batches, so they do not compute the same model", p.Name, got.Loss, want)
	}
	return Versus{Event: event, Peer: p.Name, Label: p.Label, Code: p.Version, Loss: got.Loss, Want: want, AUC: got.AUC}, nil
}

// compare sets the rates and ratios from the times of n answers. The competitor may have run fewer rounds than cohort.
func (v *Versus) compare(n float64, theirs, own []float64) {
	var rates, ours, ratios []float64
	for k := range theirs {
		rates = append(rates, n/theirs[k])
		ratios = append(ratios, theirs[k]/own[k])
	}
	for _, seconds := range own {
		ours = append(ours, n/seconds)
	}
	v.Rates = spreadOf(rates)
	v.Own = spreadOf(ours)
	v.Ratio = spreadOf(ratios)
	v.Best = slices.Min(theirs) / slices.Min(own)
}

// peer is a competitor's process.
type peer struct {
	Peer
	Version string
	cmd     *exec.Cmd
	in      io.WriteCloser
	out     *bufio.Scanner
}

// startPeers starts the competitors, and skips those that cannot start. It fails if none can start. After an error, it also
// returns the competitors that it has already started.
func (r *Race) startPeers(ctx context.Context, dir string) (field []*peer, err error) {
	var failures []error
	for _, c := range r.Peers {
		p, err := startPeer(ctx, c, dir, r.On.Threads)
		if err != nil {
			failures = append(failures, err)
			continue
		}
		field = append(field, p)
	}
	if ctx.Err() != nil {
		return field, ctx.Err()
	}
	if len(field) == 0 && len(failures) > 0 {
		return nil, combineFailures(failures)
	}
	if r.OnSkip != nil {
		for _, failure := range failures {
			r.OnSkip(failure)
		}
	}
	return field, nil
}

// combineFailures returns an error with the text of all failures. It wraps only the first, which determines the exit code.
func combineFailures(failures []error) error {
	var others strings.Builder
	for _, failure := range failures[1:] {
		others.WriteString(". Also, " + failure.Error())
	}
	return fmt.Errorf("no peer could start: %w%s", failures[0], others.String())
}

func startPeer(ctx context.Context, c Peer, dir string, threads int) (*peer, error) {
	p := &peer{Peer: c}
	args := append(slices.Clone(c.Command[1:]), dir, strconv.Itoa(threads))
	p.cmd = exec.CommandContext(ctx, c.Command[0], args...) //nolint:gosec // the user's own competitors
	p.cmd.Env = append(os.Environ(), "OMP_NUM_THREADS="+strconv.Itoa(threads))
	if !c.Spins { // a competitor that has finished would otherwise slow down the start of the next run
		p.cmd.Env = append(p.cmd.Env, "OMP_WAIT_POLICY=passive")
	}
	p.cmd.Stderr = os.Stderr
	var err error
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.out = bufio.NewScanner(out)
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w; %s", p.Name, err, p.Advice)
	}
	if !p.out.Scan() {
		p.stop()
		return nil, fmt.Errorf("%s exited during startup; %s", p.Name, p.Advice)
	}
	p.Version = p.out.Text()
	return p, nil
}

func (p *peer) do(ctx context.Context, event string) (o outcome, err error) {
	if err := ctx.Err(); err != nil {
		return o, err
	}
	if _, err := io.WriteString(p.in, event+"\n"); err != nil {
		return o, fmt.Errorf("%s: %w", p.Name, err)
	}
	if !p.out.Scan() {
		return o, fmt.Errorf("%s exited during %s", p.Name, event)
	}
	if err := json.Unmarshal(p.out.Bytes(), &o); err != nil {
		return o, fmt.Errorf("%s sent the invalid response %q: %w", p.Name, p.out.Text(), err)
	}
	if o.Error != "" {
		return o, errors.New(o.Error)
	}
	return o, nil
}

func (p *peer) stop() {
	_ = p.in.Close()
	_ = p.cmd.Wait() // the process exits when its input is closed
}
