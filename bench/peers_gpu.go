package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// GPURace compares whole training steps on a GPU with PyTorch's, which gpu.py runs in several modes. Both sides start
// from the same weights, with their data in memory. Compilation and graph capture are not timed. An implementation that
// fails loses only its own results in that workload.
type GPURace struct {
	Workloads []GPUWorkload
	// On selects cohort's device. If On.BF16 is set, cohort runs in both fp32 and bf16.
	On   Hardware
	Peer Peer // see GPUPeer
	// OnResult and OnFailure, if they are not nil, get each comparison and failure as soon as it is known.
	OnResult  func(Versus)
	OnFailure func(RaceFailure)
}

// RaceFailure says why an implementation has no result in a workload of a GPURace.
type RaceFailure struct {
	Event  string `json:"event"`
	Batch  int    `json:"batch"`
	Name   string `json:"name"`
	Reason string `json:"error"`
}

// GPUPeer returns the competitor of a GPURace, whose program, gpu.py, is in dir. python is an interpreter with PyTorch.
// If onCPU is set, PyTorch runs the same code on the CPU, without CUDA graphs.
func GPUPeer(dir, python string, onCPU bool) Peer {
	device := "cuda"
	if onCPU {
		device = "cpu"
	}
	return Peer{Name: "torch-gpu", Advice: torchAdvice, Command: []string{python, filepath.Join(dir, "gpu.py"), device}}
}

// torchMode is one of the implementations in gpu.py.
type torchMode struct {
	precision string // fp32, tf32, fp16 or bf16
	variant   string // gpu_dkt.py, gpu_dkt_typical.py and gpu_rekt.py define the variants
}

const typicalVariant = "typical"

// typicalRounds limits the timed rounds of typical PyTorch, which would otherwise take most of a race's time.
const typicalRounds = 2

func dktModes() []torchMode {
	return []torchMode{{"fp32", ""}, {"tf32", ""}, {"fp16", ""}, {"bf16", ""}, {"fp16", "persistent"}, {"tf32", typicalVariant}}
}

func rektModes() []torchMode {
	return []torchMode{{"fp32", ""}, {"fp32", "streams"}, {"tf32", "streams"}}
}

// String returns the mode as gpu.py reads it.
func (m torchMode) String() string {
	if m.variant == "" {
		return m.precision
	}
	return m.precision + "-" + m.variant
}

func (m torchMode) name() string {
	if m.variant == typicalVariant {
		return "torch-typical"
	}
	return "torch-" + m.String()
}

func (m torchMode) label() string {
	switch m.variant {
	case "":
		return "tuned PyTorch, " + m.precision
	case typicalVariant:
		return "typical PyTorch, " + m.precision
	}
	return "tuned PyTorch, " + m.precision + ", " + m.variant
}

// Run runs count rounds of each workload, and writes a line in Go's benchmark format for each timed run. It fails only
// if the competitor cannot start, or if no comparison succeeds.
func (r *GPURace) Run(ctx context.Context, count int, lines io.Writer) (machine Machine, all []Versus, err error) {
	dir, err := os.MkdirTemp("", "cohort-race-")
	if err != nil {
		return machine, nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // temporary
	torch, err := startPeer(ctx, r.Peer, dir, r.On.Threads)
	if err != nil {
		return machine, nil, err
	}
	defer torch.stop()
	machine = Describe()
	if _, err := io.WriteString(lines, machine.header()); err != nil {
		return machine, nil, err
	}
	var engines gpuEngines
	defer engines.close()
	for k, w := range r.Workloads {
		h := heat{race: r, workload: w, torch: torch, dir: filepath.Join(dir, strconv.Itoa(k))}
		some, err := h.run(ctx, &engines, count, lines)
		if err != nil {
			return machine, nil, fmt.Errorf("%s with batch size %d: %w", w.event, w.batch(), err)
		}
		all = append(all, some...)
	}
	if len(all) == 0 {
		return machine, nil, errors.New("no comparison succeeded; the warnings give the reasons")
	}
	return machine, all, nil
}

// heat is the part of a GPURace that runs one workload.
type heat struct {
	race     *GPURace
	workload GPUWorkload
	torch    *peer
	dir      string // holds the workload's files
}

// entrant is an implementation in a heat.
type entrant struct {
	name    string
	rounds  int
	run     func(context.Context) (outcome, error)
	last    outcome
	seconds []float64 // per round, for a step or an epoch
	failed  bool
}

// cohortEntrant is cohort in one precision.
type cohortEntrant struct {
	entrant
	precision string
	reference gpuReference
}

// torchEntrant is PyTorch in one mode.
type torchEntrant struct {
	entrant
	mode torchMode
}

// run warms up and checks each implementation, and then times the rounds.
func (h *heat) run(ctx context.Context, engines *gpuEngines, count int, lines io.Writer) ([]Versus, error) {
	if err := h.workload.write(h.dir); err != nil {
		return nil, err
	}
	own := h.enterCohort(ctx, engines, count)
	if len(own) == 0 {
		return nil, ctx.Err()
	}
	theirs := h.enterTorch(ctx, own[0], count)
	var field []*entrant
	for _, e := range own {
		field = append(field, &e.entrant)
	}
	for _, e := range theirs {
		field = append(field, &e.entrant)
	}
	for round := range count {
		if err := h.timeRound(ctx, field, round, lines); err != nil {
			return nil, err
		}
	}
	var all []Versus
	for _, e := range own {
		all = append(all, h.compare(e, theirs)...)
	}
	return all, ctx.Err()
}

// enterCohort returns the precisions in which cohort can run the workload.
func (h *heat) enterCohort(ctx context.Context, engines *gpuEngines, count int) (entered []*cohortEntrant) {
	devices := []Hardware{{Threads: h.race.On.Threads, GPU: h.race.On.GPU}}
	if h.race.On.BF16 {
		devices = append(devices, h.race.On)
	}
	for _, on := range devices {
		e := &cohortEntrant{precision: string(on.precision())}
		e.name = "cohort-" + e.precision
		e.rounds = count
		network, err := engines.open(h.workload.epoch.Config.Shape, on) //nolint:contextcheck // closing ends the GPU's helper process
		if err == nil {
			e.reference, err = h.workload.computeReference(ctx, network)
		}
		if err != nil {
			h.fail(ctx, &e.entrant, err)
			continue
		}
		e.run = func(ctx context.Context) (outcome, error) { return h.workload.train(ctx, network) }
		entered = append(entered, e)
	}
	return entered
}

// enterTorch returns the modes whose untimed run agrees with cohort.
func (h *heat) enterTorch(ctx context.Context, own *cohortEntrant, count int) (entered []*torchEntrant) {
	for _, mode := range h.workload.modes() {
		e := &torchEntrant{mode: mode}
		e.name = mode.name()
		e.rounds = count
		if mode.variant == typicalVariant {
			e.rounds = min(count, typicalRounds)
		}
		e.run = func(ctx context.Context) (outcome, error) { return h.request(ctx, "train", mode) }
		if err := h.checkTorch(ctx, mode, own.reference); err != nil {
			h.fail(ctx, &e.entrant, err)
			continue
		}
		entered = append(entered, e)
	}
	return entered
}

// checkTorch runs a mode once, which also captures its graphs, and returns an error unless it agrees with cohort.
func (h *heat) checkTorch(ctx context.Context, mode torchMode, want gpuReference) error {
	got, err := h.request(ctx, "train", mode)
	if err != nil {
		return err
	}
	if h.workload.event != rektEvent {
		return compareOutcomes(got, want.outcomeFor(mode), mode)
	}
	if _, err := h.request(ctx, "check", mode); err != nil {
		return err
	}
	c := h.workload.epoch.Config
	trace, err := readReKTTrace(h.dir, c.Shape)
	if err != nil {
		return err
	}
	return compareTraces(c, trace, want.trace, traceSlack(mode))
}

func (h *heat) request(ctx context.Context, command string, mode torchMode) (outcome, error) {
	return h.torch.do(ctx, fmt.Sprintf("%s %s %s", command, filepath.Base(h.dir), mode))
}

// fail removes an entrant from the heat, and reports why.
func (h *heat) fail(ctx context.Context, e *entrant, reason error) {
	e.failed = true
	if h.race.OnFailure != nil && ctx.Err() == nil {
		h.race.OnFailure(RaceFailure{Event: h.workload.event, Batch: h.workload.batch(), Name: e.name, Reason: reason.Error()})
	}
}

// timeRound runs each entrant once. The first run that succeeds is the baseline of the round's lines.
func (h *heat) timeRound(ctx context.Context, field []*entrant, round int, lines io.Writer) error {
	w := h.workload
	var baseline float64
	for _, e := range field {
		if e.failed || round >= e.rounds {
			continue
		}
		var err error
		if e.last, err = e.run(ctx); err != nil {
			h.fail(ctx, e, err)
			continue
		}
		seconds := e.last.Seconds / float64(w.repeats())
		e.seconds = append(e.seconds, seconds)
		if baseline == 0 {
			baseline = seconds
		}
		line := raceLine(fmt.Sprintf("%s/B=%d", w.event, w.batch()), e.name, w.answers(), seconds, baseline)
		if _, err := io.WriteString(lines, line); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// compare returns the comparisons of cohort in one precision with each mode.
func (h *heat) compare(own *cohortEntrant, theirs []*torchEntrant) (all []Versus) {
	for _, e := range theirs {
		if own.failed || e.failed {
			continue
		}
		want := own.reference.outcomeFor(e.mode)
		v := Versus{
			Event: h.workload.event, Peer: e.name, Label: e.mode.label(), Code: h.torch.Version,
			Loss: e.last.Loss, Want: want.Loss, AUC: e.last.AUC,
		}
		v.GPUVersus = &GPUVersus{
			Batch: h.workload.batch(), Precision: e.mode.precision, OwnPrecision: own.precision,
			Time: spreadInMilliseconds(e.seconds), OwnTime: spreadInMilliseconds(own.seconds), OwnAUC: want.AUC,
		}
		v.compare(h.workload.answers(), e.seconds, own.seconds)
		all = append(all, v)
	}
	markFastest(all)
	if h.race.OnResult != nil {
		for _, v := range all {
			h.race.OnResult(v)
		}
	}
	return all
}

// GPUVersus is the part of a Versus that only a GPURace has.
type GPUVersus struct {
	Batch        int     `json:"batch"`
	Precision    string  `json:"precision"`
	OwnPrecision string  `json:"cohort_precision"`
	Time         Spread  `json:"ms"` // per epoch for the event "epoch", and otherwise per step
	OwnTime      Spread  `json:"cohort_ms"`
	OwnAUC       float64 `json:"cohort_auc,omitempty"`
	// Fastest marks the competitor with the lowest median time. For cohort in fp32, only fp32 and tf32 count.
	Fastest bool `json:"fastest,omitempty"`
}

// markFastest sets Fastest in one of the comparisons, which must all have the same workload and OwnPrecision.
func markFastest(all []Versus) {
	var fastest *GPUVersus
	for _, v := range all {
		counts := v.OwnPrecision != "fp32" || slices.Contains([]string{"fp32", "tf32"}, v.Precision)
		if counts && (fastest == nil || v.Time.Median < fastest.Time.Median) {
			fastest = v.GPUVersus
		}
	}
	if fastest != nil {
		fastest.Fastest = true
	}
}

func spreadInMilliseconds(seconds []float64) Spread {
	milliseconds := make([]float64, len(seconds))
	for k, s := range seconds {
		milliseconds[k] = 1e3 * s
	}
	return spreadOf(milliseconds)
}
