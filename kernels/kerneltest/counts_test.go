package kerneltest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/kernels/cuda/rektcuda"
	"cohort/kernels/rekt"
)

// counts holds the cost of some launches. ptxsim/counts.h defines the first four fields.
type counts struct {
	instructions, loadedBytes, atomics, contention int
	launches                                       int
	blocks                                         int // the maximum of a launch
}

func (c counts) plus(d counts) counts {
	c.instructions += d.instructions
	c.loadedBytes += d.loadedBytes
	c.atomics += d.atomics
	c.contention = max(c.contention, d.contention)
	c.launches += d.launches
	c.blocks = max(c.blocks, d.blocks)
	return c
}

// countingGPU is an interpreted GPU that adds up the counts of each kernel.
type countingGPU struct {
	cuda.Device
	interpreter *interpreter
	byKernel    map[string]counts
}

func startCountingGPU(t testing.TB, profile string) countingGPU {
	t.Helper()
	device := Interpreted{Profile: profile}.start(t)
	return countingGPU{keepOpen(device), device, map[string]counts{}}
}

func (d countingGPU) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	if err := d.Device.Launch(kernel, blocks, threads, shared, args); err != nil {
		return err
	}
	c := counts{launches: 1, blocks: blocks}
	err := d.interpreter.query("counts", &c.instructions, &c.loadedBytes, &c.atomics, &c.contention)
	d.byKernel[kernel] = d.byKernel[kernel].plus(c)
	return err
}

func (d countingGPU) total() (all counts) {
	for _, c := range d.byKernel {
		all = all.plus(c)
	}
	return all
}

// table formats the counts for each answer, with the most expensive kernel first.
func (d countingGPU) table(answers int) string {
	var text strings.Builder
	columns := tabwriter.NewWriter(&text, 0, 0, 2, ' ', tabwriter.AlignRight)
	_, _ = fmt.Fprintln(columns, "kernel\tlaunches\tblocks\tinstructions/answer\tKB loaded/answer\tatomics/answer\tatomics on one address\t")
	addRow := func(name string, c counts) {
		n := float64(answers)
		_, _ = fmt.Fprintf(columns, "%s\t%d\t%d\t%.0f\t%.1f\t%.1f\t%d\t\n", name, c.launches, c.blocks,
			float64(c.instructions)/n, float64(c.loadedBytes)/n/1000, float64(c.atomics)/n, c.contention)
	}
	byCost := func(a, b string) int { return cmp.Compare(d.byKernel[b].instructions, d.byKernel[a].instructions) }
	for _, name := range slices.SortedFunc(maps.Keys(d.byKernel), byCost) {
		addRow(name, d.byKernel[name])
	}
	addRow("total", d.total())
	_ = columns.Flush() // a strings.Builder never fails
	return text.String()
}

// A rektWorkload describes the batch of a counted rekt step.
type rektWorkload struct {
	sequences, answers int // answers is the length of each sequence
	// itemsOfSequence is the number of different items from which a sequence draws. The fewer they are, the more steps
	// the skill and item streams have.
	itemsOfSequence int
}

const (
	countedSkills = 120
	countedItems  = 9000
)

// batch returns random sequences. Each covers eight skills, in a random order and with pauses of every length.
func (l rektWorkload) batch() []kernels.Sequence {
	const itemsOfSkill = countedItems / countedSkills
	r := rand.New(rand.NewPCG(1, 10))
	seqs := make([]kernels.Sequence, l.sequences)
	for k := range seqs {
		q := kernels.Sequence{ID: uint32(k), First: true}
		firstSkill := r.IntN(countedSkills - 8)
		now := int64(1e12)
		for t := range l.answers {
			choice := r.IntN(l.itemsOfSequence)
			skill := firstSkill + choice%8
			right := r.IntN(2)
			if t > 0 {
				q.Ask = append(q.Ask, int32(skill))
				q.Right = append(q.Right, uint8(right))
			}
			if t < l.answers-1 {
				q.In = append(q.In, int32(skill+countedSkills*right))
			}
			now += 1000 * []int64{2, 5, 20, 20, 60, 60, 300, 2000, 86400, 7 * 86400}[r.IntN(10)]
			q.Items = append(q.Items, int32(1+skill*itemsOfSkill+choice/8))
			q.Asked = append(q.Asked, now)
			q.Answered = append(q.Answered, now+1000)
		}
		seqs[k] = q
	}
	return seqs
}

// countedShape returns the shape of a rekt model with the default size and all optional parts.
func countedShape() kernels.Shape {
	s := rekt.NewShape(countedSkills, countedItems, 32)
	s.Clocks = rekt.TwoClocks
	s.Floor = true
	return s
}

// runStep runs one training step.
func (l rektWorkload) runStep(t testing.TB, device cuda.Device) {
	t.Helper()
	s := countedShape()
	e, err := rektcuda.New(s, device)
	if err != nil {
		t.Fatal(err)
	}
	seqs := l.batch()
	alone := &twins{members: 1}
	p := kernels.InitParams(s, 1)
	m, v := make([]float32, len(p.Data)), make([]float32, len(p.Data))
	err = errors.Join(e.Begin(p, m, v, seqs), e.Gradients(seqs, kernels.Dropout{Rate: 0.3}, alone), e.Reduce(alone))
	_, normErr := e.Norm()
	adam := kernels.AdamStep{Beta1: 0.9, Beta2: 0.999, Rate: 0.01, Root: 1, Epsilon: 1e-8}
	if err := errors.Join(err, normErr, e.Update(p, m, v, adam, false), e.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestReKTStep_StaysWithinItsBudgetOnAGPU(t *testing.T) {
	t.Parallel()
	skipOnARealGPU(t)
	const answers = 64 * 60
	device := startCountingGPU(t, "H100")
	rektWorkload{64, 60, 600}.runStep(t, device)
	t.Log("\n" + device.table(answers))
	total := device.total()
	for _, cost := range []struct {
		name              string
		got, floor, limit int // the floors are what any implementation needs, so that a count cannot pass by being lost
	}{
		{"warp instructions", total.instructions, 1500, 6000},
		{"loaded bytes", total.loadedBytes, 4 * 4 * 32, 60_000},
		{"atomics", total.atomics, 1, 150},
	} {
		if got := cost.got / answers; got < cost.floor || got > cost.limit {
			t.Errorf("an answer costs %d %s, want %d to %d", got, cost.name, cost.floor, cost.limit)
		}
	}
	if tiles := answers / 16; total.contention != tiles {
		t.Errorf("the busiest address gets %d atomics in a launch, want one from each of %d tiles", total.contention, tiles)
	}
}

// blockRecorder is a device that records the blocks of each kernel's latest launch, and runs none.
type blockRecorder struct {
	cuda.Device
	blocks map[string]int
}

func (d blockRecorder) Launch(kernel string, blocks, _, _ int, _ []byte) error {
	d.blocks[kernel] = blocks
	return nil
}

func TestReKTStep_FillsLargeGPUsAtALargeBatch(t *testing.T) {
	t.Parallel()
	skipOnARealGPU(t)
	for _, answers := range []int{5, 60} {
		device := blockRecorder{Interpreted{Profile: "T4"}.Start(t), map[string]int{}}
		e, err := rektcuda.New(countedShape(), device)
		if err != nil {
			t.Fatal(err)
		}
		seqs := rektWorkload{1280, answers, 600}.batch()
		p := kernels.InitParams(countedShape(), 1)
		if err := errors.Join(e.Begin(p, nil, nil, seqs), e.Gradients(seqs, kernels.Dropout{}, &twins{members: 2}), e.Close()); err != nil {
			t.Fatal(err)
		}
		for _, kernel := range []string{"rekt_start_steps", "rekt_heads", "rekt_embed_back", "rekt_add_matrices"} {
			t.Logf("%d answers a sequence: %s has %d blocks", answers, kernel, device.blocks[kernel])
			if device.blocks[kernel] < 2*132 {
				t.Errorf("%s has %d blocks, want two for each of an H100's 132 multiprocessors", kernel, device.blocks[kernel])
			}
		}
	}
}

// BenchmarkCounts prints the counts of each kernel in a training step of both models. It takes two minutes.
func BenchmarkCounts(b *testing.B) {
	for _, step := range []struct {
		name    string
		answers int
		run     func(testing.TB, cuda.Device)
	}{
		{"rekt", 64 * 60, rektWorkload{64, 60, 600}.runStep},
		{"rekt-repeated-items", 64 * 60, rektWorkload{64, 60, 16}.runStep},
		{"rekt-batch-32", 32 * 200, rektWorkload{32, 200, 600}.runStep},
		{"rekt-batch-640", 640 * 60, rektWorkload{640, 60, 600}.runStep},
		{"dkt", 64 * 200, runDefaultStep},
	} {
		b.Run(step.name, func(b *testing.B) {
			device := startCountingGPU(b, "A100")
			for b.Loop() {
				step.run(b, device)
			}
			path, err := device.interpreter.criticalPath()
			if err != nil {
				b.Fatal(err)
			}
			_, _ = fmt.Fprint(b.Output(), "\n", device.table(step.answers*b.N))
			b.ReportMetric(float64(path)/float64(b.N), "critical-path/op")
			b.ReportMetric(0, "ns/op")
		})
	}
}
