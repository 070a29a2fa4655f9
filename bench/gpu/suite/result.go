package main

import (
	"fmt"
	"slices"
	"strings"

	"cohort/kernels/cuda"
)

type status string

const (
	passed  status = "passed"
	failed  status = "FAILED"
	skipped status = "skipped" // the check does not apply to this machine
	notRun  status = "not run"
)

// result is the outcome of a check. A failed check keeps the measurements that it has made.
type result struct {
	Name    string  `json:"name"`
	Status  status  `json:"status"`
	Seconds float64 `json:"seconds"`
	Detail  string  `json:"detail,omitempty"`

	// Workload describes a training run. Results with the same Workload must have the same Weights.
	Workload string `json:"workload,omitempty"`
	Weights  string `json:"weights_sha256,omitempty"`

	Machine  *machine        `json:"machine,omitempty"`
	Python   *python         `json:"python,omitempty"`
	Step     *stepReport     `json:"step,omitempty"`
	Races    []race          `json:"races,omitempty"`
	Pipeline *pipelineReport `json:"pipeline,omitempty"`
	Trace    *cuda.Trace     `json:"trace,omitempty"`
}

type results []result

// find returns the result with the given name, or an empty result.
func (all results) find(name string) result {
	if k := slices.IndexFunc(all, func(r result) bool { return r.Name == name }); k >= 0 {
		return all[k]
	}
	return result{}
}

// under returns the results whose names begin with the given segments.
func (all results) under(prefix string) results {
	return slices.DeleteFunc(slices.Clone(all), func(r result) bool { return !strings.HasPrefix(r.Name+"/", prefix+"/") })
}

func (all results) count(s status) (n int) {
	for _, r := range all {
		if r.Status == s {
			n++
		}
	}
	return n
}

// compareWeights returns an error if a check that passed has trained other weights than r on the same workload.
func (all results) compareWeights(r *result) error {
	for _, other := range all {
		if other.Status != passed || other.Workload != r.Workload {
			continue
		}
		if other.Weights != r.Weights {
			return fmt.Errorf("the weights are %.12s, but %s has %.12s", r.Weights, other.Name, other.Weights)
		}
		r.Detail += "; the same weights as " + other.Name
		break
	}
	return nil
}
