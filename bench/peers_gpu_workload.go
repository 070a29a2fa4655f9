package bench

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"cohort/kernels"
)

// The events of a GPURace.
const (
	stepEvent  = "step"  // consecutive steps of dkt on sequences of 200 answers, without dropout
	epochEvent = "epoch" // an epoch of dkt with validation and without dropout
	rektEvent  = "rekt"  // consecutive steps of rekt with dropout
)

// Steps are timed in an uninterrupted run. Its first warmupSteps steps are not timed: they upload the weights and raise
// the clock of an idle GPU.
const warmupSteps = 4

// The batches of rekt vary in length, so batches of up to smallReKTBatch sequences get smallBatchFactor times as many steps.
const (
	smallReKTBatch   = 64
	smallBatchFactor = 3
)

// GPUWorkload is one event of a GPURace at one batch size.
type GPUWorkload struct {
	event string
	epoch Epoch
	seqs  []kernels.Sequence // the training sequences, in the epoch's order
}

// DKTWorkloads returns two workloads for each batch size: timedSteps steps, and the given epoch.
func DKTWorkloads(e Epoch, batches []int, timedSteps int) ([]GPUWorkload, error) {
	var steps, epochs []GPUWorkload
	for _, batch := range batches {
		dense, err := NewEpoch(Load{Shape: e.Config.Shape, Batch: batch, Steps: 200}, (warmupSteps+timedSteps)*batch)
		if err != nil {
			return nil, err
		}
		dense.Config.Dropout = 0
		steps = append(steps, newGPUWorkload(stepEvent, dense, batch))
		epochs = append(epochs, newGPUWorkload(epochEvent, e, batch))
	}
	return append(steps, epochs...), nil
}

// ReKTWorkloads returns a workload of at least timedSteps steps on the load's sequences for each batch size.
func ReKTWorkloads(l Load, batches []int, timedSteps int) ([]GPUWorkload, error) {
	if err := l.Shape.Check(); err != nil {
		return nil, err
	}
	var all []GPUWorkload
	for _, batch := range batches {
		steps := timedSteps
		if batch <= smallReKTBatch {
			steps *= smallBatchFactor
		}
		e, err := newReKTEpoch(l, max(warmupSteps+steps, checkedSteps)*batch)
		if err != nil {
			return nil, err
		}
		all = append(all, newGPUWorkload(rektEvent, e, batch))
	}
	return all, nil
}

func newGPUWorkload(event string, e Epoch, batch int) GPUWorkload {
	e.Config.Batch = batch
	return GPUWorkload{event: event, epoch: e, seqs: e.Data.Train.Expand(e.Data.Train.Order(e.Config.Seed, 0))}
}

func (w GPUWorkload) batch() int { return w.epoch.Config.Batch }
func (w GPUWorkload) steps() int { return (len(w.seqs) + w.batch() - 1) / w.batch() }

// warmup returns the number of steps that are not timed.
func (w GPUWorkload) warmup() int {
	if w.event == epochEvent {
		return 0
	}
	return warmupSteps
}

// repeats returns how many of the reported units, steps or epochs, a run times.
func (w GPUWorkload) repeats() int {
	if w.event == epochEvent {
		return 1
	}
	return w.steps() - w.warmup()
}

// answers returns the mean number of training answers in a reported unit.
func (w GPUWorkload) answers() float64 {
	return float64(countAnswers(w.seqs[w.warmup()*w.batch():])) / float64(w.repeats())
}

func (w GPUWorkload) modes() []torchMode {
	if w.event == rektEvent {
		return rektModes()
	}
	return dktModes()
}

// tunedOrder returns the training sequences in the order in which tuned PyTorch batches them for dkt.
func (w GPUWorkload) tunedOrder() []kernels.Sequence {
	if w.event == stepEvent {
		return w.seqs
	}
	return batchByLength(w.seqs, w.batch())
}

// gpuSettings is the content of a workload's meta.json.
type gpuSettings struct {
	epochSettings
	Event       string `json:"event"`
	WarmupSteps int    `json:"warmup_steps"`
}

// write creates a directory with the input of gpu.py. The files have the formats of a Race or of a ReKTRace.
func (w GPUWorkload) write(dir string) error {
	c := w.epoch.Config
	text, err := json.Marshal(gpuSettings{epochSettings: settingsOf(w.epoch), Event: w.event, WarmupSteps: w.warmup()})
	if err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	err = errors.Join(
		os.WriteFile(filepath.Join(dir, "meta.json"), text, 0o600),
		writeBinary(dir, "weights.f32", kernels.InitParams(c.Shape, c.Seed).Data),
	)
	if w.event == rektEvent {
		return errors.Join(err, writeBinary(dir, "answers.i32", answerRows(w.epoch)))
	}
	return errors.Join(
		err,
		writeBinary(dir, "train.i32", flattenSequences(w.seqs)),
		writeBinary(dir, "sorted.i32", flattenSequences(w.tunedOrder())),
		writeBinary(dir, "valid.i32", flattenSequences(w.epoch.Data.Valid.Seqs)),
	)
}

// tensorsOf returns the tensors of a rekt model, or of a dkt model with one layer, in the order of Params.Data.
func tensorsOf(s kernels.Shape) []kernels.Tensor {
	if s.Architecture != "" {
		return s.Tensors()
	}
	return []kernels.Tensor{
		{Name: "E", Size: []int{2 * s.Skills, s.Embed}},
		{Name: "Wx", Size: []int{s.Embed, s.Width()}},
		{Name: "U", Size: []int{s.Hidden, s.Width()}},
		{Name: "B", Size: []int{s.Width()}},
		{Name: "Wout", Size: []int{s.Skills, s.Hidden}},
		{Name: "Bout", Size: []int{s.Skills}},
	}
}
