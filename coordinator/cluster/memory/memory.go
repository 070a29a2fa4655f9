// Package memory estimates the memory requirements of the tasks of built-in stages. The scheduler
// uses the estimates to avoid placing two large tasks on one machine and to report a job that fits
// on no machine. Estimates are computed from the replicated state's records of a stage and its
// data. The constants come from the measurements of the "memory" test suite.
package memory

import (
	"cmp"
	"encoding/json"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// Data describes the size of a stage's input. A zero field means that the value is unknown.
type Data struct {
	Events int64
	Skills int64
	HasIDs bool // whether the answers have IDs
	// ChecksGPU means that a task may train on a GPU in fp32, and would then repeat a step on the CPU.
	ChecksGPU bool
	// Trained holds the settings that the model was trained with. It is set for a stage that serves the model or scores with it.
	Trained json.RawMessage
}

const million = 1_000_000

// negligible is the number of bytes that every worker is assumed to have free. A task that needs fewer bytes never
// waits for memory.
const negligible = 64 << 20

// Estimate returns how many MB a task of the stage adds to its worker's memory use, or 0 if the amount is negligible or
// unknown. level is the cluster's feature level. Estimate calls data only if the stage's memory use depends on the input.
func Estimate(s *wire.Stage, level int, data func() Data) int64 {
	n := stagekind.Of(s.Kind).Memory
	countsParallelTasks := level >= featurelevel.ParallelTaskMemory
	if n == (stagekind.Memory{}) || (s.Kind == stagekind.Score && !countsParallelTasks) {
		return 0
	}
	d := data()
	if n.Packed > 0 && level >= featurelevel.PackedHistories {
		n.Event = n.Packed
		if d.HasIDs {
			n.Event += n.Detailed
		}
	}
	if d.Trained == nil {
		d.Trained = s.Settings
	}
	first := min(d.Events, million)
	bytes := n.First*first + n.Event*(d.Events-first) + n.Skill*d.Skills
	if d.HasIDs && level >= featurelevel.DividedStages {
		bytes += n.Part*d.Events + garbageBytes(n, d)
	}
	usesTrainedModel := s.Kind == stagekind.Serve || s.Kind == stagekind.Score // d then describes the model's training stage
	if n.Model > 0 && d.Skills > 0 {
		bytes += modelBytes(n, d, !usesTrainedModel)
	}
	if d.ChecksGPU && !usesTrainedModel && level >= featurelevel.CheckedGPUs {
		bytes += gpuCheckBytes(n, d)
	}
	if n.IsNumerous && countsParallelTasks {
		bytes = max(bytes, negligible)
	}
	return toMegabytes(bytes + cacheBytes(s))
}

// gpuCheckBytes returns the memory of the step that a training task computes on the CPU, while its GPU engine is open.
func gpuCheckBytes(n stagekind.Memory, d Data) int64 {
	// The fixed part covers the step's sequences, and the item weights of a rekt model with up to 100,000 items.
	const fixed = 48 << 20
	n.Model = 16 // copies of a weight and of its two moments, and the engine's packed copy
	return fixed + modelBytes(n, d, true)
}

// garbageBytes returns the garbage that a task holds just before a collection. A worker's heap doubles, but by at most 128 MiB
// until it is so large that the other coefficients cover its growth.
func garbageBytes(n stagekind.Memory, d Data) int64 {
	const perEvent, limit = 32, 128 << 20
	if !n.HasGarbage {
		return 0
	}
	return min(perEvent*d.Events, limit)
}

// cacheBytes returns the size of a replica's cache of knowledge states, or 0 if the stage does not specify a size.
// The default cache is not counted, because it uses only memory that no task has reserved.
func cacheBytes(s *wire.Stage) int64 {
	var set wire.ServeSettings
	if s.Kind != stagekind.Serve || json.Unmarshal(s.Settings, &set) != nil {
		return 0
	}
	return set.CacheMB << 20
}

// toMegabytes converts bytes to MB. It returns 0 for a negligible amount.
func toMegabytes(bytes int64) int64 {
	if bytes < negligible {
		return 0
	}
	return bytes >> 20
}

// Importing a small plain-text file needs a fixed amount of memory, plus importBytesPerFileByte times the file's size. Once the
// import's buffers and compressors reach importBuffers bytes, events spill to disk, and only names and dictionaries
// keep growing with the file.
const importBytesPerFileByte, importBuffers = 8, 80 << 20

// Beyond largeImport bytes, an import's memory grows by less than half of the file's size.
const largeImport = 1 << 30

// EstimateImport returns how many MB importing a file of size bytes adds to a worker's memory use,
// or 0 if the amount is negligible. A compressed file needs more, by an unknown amount.
func EstimateImport(size int64) int64 {
	if size*importBytesPerFileByte < negligible {
		return 0
	}
	bytes := min(size*importBytesPerFileByte, importBuffers+size*3/2, largeImport+size/2)
	return (bytes + negligible) >> 20
}

// modelBytes returns the part of a task's memory use that depends on the model, in bytes. If trains is true, it counts
// only those rows of the model's input table that one training step can use.
func modelBytes(n stagekind.Memory, d Data, trains bool) int64 {
	var set struct {
		Window int64             `json:"window"`
		Model  jobfile.ModelSpec `json:"model"`
		Train  jobfile.TrainSpec `json:"train"`
	}
	if json.Unmarshal(d.Trained, &set) != nil {
		return 0
	}
	rows := 2 * d.Skills
	if trains {
		batch := cmp.Or(set.Train.Batch, jobfile.LargeLogBatch) // the maximum that dkt chooses
		rows = min(rows, int64(batch)*int64(max(set.Train.Accumulate, 1))*set.Window)
	}
	size := set.Model.Size(d.Skills)
	return n.Model*size.Parameters + n.Table*rows*size.Row + n.Unit*size.Units*set.Window
}
