package state

import "cohort/coordinator/wire"

// No job has the role wire.Benchmark below featurelevel.Benchmarks, so the rules for that role need no check of the level.

// reuseInput completes the first stage of a new benchmark job with the data that the job input has read. The leader cannot put
// the hashes into the command, because an erasure may replace them before the command is applied.
func (t *tx) reuseInput(job, stage, input string) *wire.Error {
	read := t.stage(input, stage)
	if read == nil || read.Status != wire.Done || hasErased(read.Outputs) {
		return refuseWith(wire.CodeConflict, "job %s has no data for a benchmark: start the benchmark again", input)
	}
	t.reuseResult(job, stage, &wire.CachedResult{Job: input, Stage: stage, Outputs: read.Outputs, Result: read.Result})
	t.advanceJob(job)
	return nil
}

// putBenchmarkDataset stores a dataset under a benchmark's name, unless it already exists. Scheduling and erasure need the record.
func (t *tx) putBenchmarkDataset(d wire.Dataset) {
	if t.dataset(d.ID) == nil {
		d.Name += wire.BenchmarkSuffix
		t.putDataset(d)
	}
}
