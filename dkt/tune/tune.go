// Package tune implements hyperparameter search. It decides which trials a study starts, which
// trials continue, and which trial is best. The objective is maximized.
//
// A study is a pure function of its fields and its trials' results. It keeps no state, never reads
// the clock and uses counter-based random numbers. Its decisions therefore do not depend on the
// machine, the order in which results arrive, or the number of concurrent trials.
package tune

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// The samplers.
const (
	// TPE is the tree-structured Parzen estimator of Bergstra et al. 2011, with the defaults of
	// Optuna 4's TPESampler.
	TPE    = "tpe"
	Random = "random" // uniform, or log-uniform if Param.Log is set
	Grid   = "grid"   // every combination once, in an order drawn from the seed
)

// Param is a hyperparameter to search: either one of Values, or a number from Low to High.
type Param struct {
	Name      string
	Values    []json.RawMessage
	Low, High float64
	Step      float64 // spacing of the values; 0 means continuous, or a spacing of 1 if Int is set
	Log       bool    // search on a logarithmic scale; Step must then be 0 (or 1, if Int is set)
	Int       bool    // integers only
	// Multiple restricts a range of integers to the multiples of this number, on either scale. Low must be a multiple.
	// 0 allows every integer.
	Multiple int
}

// Study is a hyperparameter search. Its trials depend only on these fields and on the results. All methods other than
// Check require a valid study.
type Study struct {
	Space   []Param // sorted by Name
	Sampler string
	Startup int // number of random trials before TPE begins
	Lag     int // trial n uses only the results of trials up to n − Lag, so Lag trials can run at once
	Seed    uint32
	Trials  int // number of trials; Grid runs fewer if it has fewer points
	// Rungs lists the epoch counts at which trials are compared for successive halving. They must be ascending and
	// below Epochs. Consecutive trials form groups, called brackets, of size Reduction^len(Rungs). When all of a
	// bracket's remaining trials have reached a rung, the best 1/Reduction of them continue.
	Rungs     []int
	Reduction int
	Epochs    int // epochs of a trial that is not stopped early
	// Baseline holds the settings that the search must beat, by name. If they lie in the space, trial 0 has them and is
	// never pruned. Otherwise the study ignores them.
	Baseline map[string]Setting
}

// Result is the outcome of one rung of a trial. A failed result, or one whose Value is NaN, is worse than any other.
type Result struct {
	Number, Rung int
	Value        float64
	Failed       bool
}

// Action tells the caller to train the trial with the given Number until it has completed Epochs epochs in total. Rung
// is the rung to report the result for. Params has a value for each hyperparameter, by name, except for the automatic
// settings of the baseline trial.
type Action struct {
	Number, Rung, Epochs int
	Params               map[string]json.RawMessage
}

// Check returns an error that lists everything invalid about the study.
func (s Study) Check() error {
	var faults []error
	need := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	need(slices.Contains([]string{TPE, Random, Grid}, s.Sampler), "sampler is %q, want tpe, random or grid", s.Sampler)
	need(s.Trials >= 1, "trials is %d, want at least 1", s.Trials)
	need(s.Startup >= 0, "startup is %d, want at least 0", s.Startup)
	need(s.Lag >= 1, "lag is %d, want at least 1", s.Lag)
	need(len(s.Rungs) == 0 || s.Reduction >= 2, "reduction is %d, want at least 2", s.Reduction)
	need(len(s.Space) > 0, "the space is empty: there is nothing to search")
	before := 0
	for _, to := range append(slices.Clone(s.Rungs), s.Epochs) {
		need(to > before, "rungs: %d epochs after %d; rungs must be positive, increasing and less than epochs", to, before)
		before = to
	}
	return errors.Join(append(faults, s.checkSpace())...)
}

func (s Study) checkSpace() error {
	var faults []error
	before := ""
	for _, p := range s.Space {
		if p.Name <= before {
			faults = append(faults, fmt.Errorf("the search space lists %q after %q, but its names must be sorted", p.Name, before))
		}
		before = p.Name
		if err := p.Check(); err != nil {
			faults = append(faults, err)
		} else if s.Sampler == Grid && newDomain(p).count() == 0 {
			faults = append(faults, fmt.Errorf("space: %s: a grid search needs a list of values or a step size", p.Name))
		}
	}
	if len(faults) == 0 && s.Sampler == Grid && gridSize(s.domains()) > maxGrid {
		faults = append(faults, fmt.Errorf("space: the grid has more than %d points", maxGrid))
	}
	return errors.Join(faults...)
}
