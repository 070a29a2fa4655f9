package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"cohort/kernels/cuda"
)

// stepReport has the fields of bench.StepReport that the tables need.
type stepReport struct {
	Answers       float64 `json:"answers_per_step"`
	MeanSeconds   float64 `json:"mean_seconds"`
	MedianSeconds float64 `json:"median_seconds"`
	Weights       string  `json:"weights_sha256"`
}

// stepLoad is a workload of "cohort bench step".
type stepLoad struct {
	kind, precision string
	batch           int
	steps           int    // enough for a few tenths of a second on a fast GPU
	variant         string // empty for the kernels that a job would use
}

// Values of stepLoad.variant. Both differ from the default only from Hopper on.
const (
	variantSteps   = "steps"   // one launch per time step
	variantBarrier = "barrier" // a cluster barrier instead of asynchronous stores
)

func (l stepLoad) name() string {
	name := fmt.Sprintf("%s/%s/%d", l.kind, l.precision, l.batch)
	if l.variant != "" {
		name += "/" + l.variant
	}
	return name
}

// capability returns the compute capability that the load needs.
func (l stepLoad) capability() float64 {
	switch {
	case l.variant != "":
		return hopper
	case l.precision == bf16:
		return ampere
	}
	return 0
}

func (p plan) stepCommand(l stepLoad) command {
	batch, steps := l.batch, l.steps
	var sizes []string
	if p.short {
		batch, steps = 2, 2
		sizes = []string{"--length", "4"}
		if l.kind == dkt {
			sizes = append(sizes, "--hidden", "130") // wide enough for clusters of several blocks
		}
	}
	c := p.cohortCommand("bench", "step", "--gpu", "--kind", l.kind, "--batch", strconv.Itoa(batch), "--steps", strconv.Itoa(steps))
	c.args = append(c.args, sizes...)
	if l.precision == bf16 {
		c.args = append(c.args, "--bf16")
	}
	switch l.variant {
	case variantSteps:
		c.env = []string{"COHORT_GPU_FORM=steps"}
	case variantBarrier:
		c.env = []string{"COHORT_GPU_ASYNC=0"}
	}
	return c
}

// stepCheck times steps. In the part "profile", it also traces them. All variants must train the same fp32 weights.
func (p plan) stepCheck(part string, l stepLoad) check {
	run := func(ctx context.Context, s shell, earlier results, r *result) (err error) {
		c := p.stepCommand(l)
		if part == partProfile {
			c.env = append(c.env, traceVariable(s))
		}
		if err := s.decode(ctx, c, &r.Step); err != nil {
			return err
		}
		if part == partProfile {
			if r.Trace, err = readTrace(s, 0); err != nil {
				return err
			}
		}
		r.Detail = formatMilliseconds(r.Step.MeanSeconds) + " per step"
		r.Weights = r.Step.Weights
		workload := l
		if l.precision == fp32 {
			workload.variant = ""
		}
		r.Workload = "steps of " + workload.name()
		return earlier.compareWeights(r)
	}
	return check{name: part + "/" + l.name(), limit: stepLimit, run: run}.requiring(l.capability())
}

func tracePath(s shell) string     { return filepath.Join(s.dir, "trace.jsonl") }
func traceVariable(s shell) string { return cuda.TraceVariable + "=" + tracePath(s) }

// readTrace returns the first trace of a device that was opened at or after a time, in Unix milliseconds, and has trained.
func readTrace(s shell, since int64) (*cuda.Trace, error) {
	f, err := os.Open(tracePath(s))
	if err != nil {
		return nil, fmt.Errorf("read the trace: %w", err)
	}
	defer f.Close() //nolint:errcheck // read only
	decoder := json.NewDecoder(io.TeeReader(f, s.log))
	for decoder.More() {
		var trace cuda.Trace
		if err := decoder.Decode(&trace); err != nil {
			return nil, fmt.Errorf("read the trace: %w", err)
		}
		if trace.Started >= since && trace.Steps > 0 {
			return &trace, nil
		}
	}
	return nil, errors.New("the trace has no training steps")
}
