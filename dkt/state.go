package dkt

import (
	"slices"
	"sync"

	"cohort/dkt/metric"
	"cohort/kernels"
	"cohort/kernels/vector"
)

// State is the state of a training run between steps. It holds everything that the next step depends on besides Config
// and Data, and the best weights so far. All members have the same State.
type State struct {
	Params           *kernels.Params
	Moment1, Moment2 []float32 // Adam's moments, in the order of Params.Data
	Power1, Power2   float64   // β1^t and β2^t after t steps, for Adam's bias correction
	Epoch            int       // number of completed epochs
	Step             int       // number of completed steps of the current epoch

	Loss    int64 // summed loss of the current epoch, in fixed point
	Answers int64 // number of predicted answers of the current epoch

	Best      *kernels.Params // weights of the best epoch; nil before the first epoch ends
	BestHash  string
	BestEpoch int // counted from 1
	BestValid metric.Binary
	Mark      float64 // validation AUC that a later epoch must exceed by MinDelta to count as a gain
	Since     int     // number of epochs since the last gain

	History []EpochReport
	Done    bool // whether training has finished
}

// NewState returns the initial state of a training run.
func NewState(c Config) *State {
	n := c.Shape.ParamCount()
	// Use huge pages. Adam reads and then writes scattered rows. With small pages, that causes two page faults for each
	// new page, and the second fault interrupts all threads.
	const line = 16 // floats per cache line
	stride := (n + line - 1) / line * line
	block := vector.AllocateHuge[float32](3 * stride)
	part := func(k int) []float32 { return block[k*stride:][:n:n] }
	p := &kernels.Params{Shape: c.Shape, Data: part(0)}
	p.Init(c.Seed)
	return &State{Params: p, Moment1: part(1), Moment2: part(2), Power1: 1, Power2: 1}
}

// Clone returns a copy that further steps do not change.
func (s *State) Clone() *State { return s.CloneInto(nil) }

// CloneInto is like Clone, but reuses the memory of old, which must be nil or a clone that is no longer in use.
func (s *State) CloneInto(old *State) *State {
	if old == nil {
		old = &State{Params: &kernels.Params{}}
	}
	c := *s
	c.Params = &kernels.Params{Shape: s.Params.Shape}
	var parts sync.WaitGroup // copy in parallel, because one core cannot saturate the memory bandwidth
	parts.Go(func() { c.Moment1 = append(old.Moment1[:0], s.Moment1...) })
	parts.Go(func() { c.Moment2 = append(old.Moment2[:0], s.Moment2...) })
	c.Params.Data = append(old.Params.Data[:0], s.Params.Data...)
	parts.Wait()
	c.History = slices.Clone(s.History)
	return &c // Best can be shared, because it is replaced but never modified
}

// Extend lets a finished run continue if c allows more epochs than it has completed. A run that stopped early stays
// finished.
func (s *State) Extend(c Config) { s.Done = s.isOver(c) }

// isOver reports whether training should stop instead of starting another epoch.
func (s *State) isOver(c Config) bool {
	return s.Epoch >= c.Epochs || (c.Patience > 0 && s.Since >= c.Patience) || c.hasStalled(s.History)
}

// StepReport is what an Observer gets after each step.
type StepReport struct {
	Epoch, Epochs int     // current epoch (counted from 1) and planned total (see Config.PlannedEpochs)
	Step, Steps   int     // completed and total steps of the epoch
	Answers       int64   // predicted answers of the step, over all members
	Loss          float64 // mean loss of the epoch so far, in nats per answer
	Norm          float64 // L2 norm of the step's mean gradient before clipping; 0 if it was not computed
}

// EpochReport is what an Observer gets after each epoch. Loss is the mean training loss in nats per answer.
type EpochReport struct {
	Epoch   int           `json:"epoch"` // from 1
	Rate    float64       `json:"rate"`
	Loss    float64       `json:"loss"`
	Answers int64         `json:"answers"`
	Valid   metric.Binary `json:"valid"`
	Best    bool          `json:"best"`
}

// Observer follows a training run. TrainNetwork calls it synchronously, on the caller's goroutine.
type Observer interface {
	// StepDone is called after each successful step. It may call its second argument to get the up-to-date state, for
	// example to write a checkpoint during a long epoch, at the cost of a pass over all weights. The trainer still owns
	// that state, so clone it to use it after StepDone returns.
	StepDone(r StepReport, whole func() (*State, error))
	// EpochDone is called after each epoch. The trainer owns st, so clone it to keep it. Returning an error ends the
	// run.
	EpochDone(r EpochReport, st *State) error
}
