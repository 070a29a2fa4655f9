package bench

import (
	"slices"
	"time"
)

// Names of a pipeline's metrics. A pipeline also has JobTotal, JobCPU and JobMemory, and two metrics for each stage.
const (
	// PipelineOutside takes the place of a stage's name in StageWall and StageCPU. It stands for the time when no stage
	// ran, such as the upload and the prediction. Its CPU time includes the client.
	PipelineOutside = "outside"
	// PipelineBusy is JobCPU as a percentage of the CPU time that the cores could have supplied during JobTotal.
	PipelineBusy = "busy-percent"
)

// StageWall returns the name of the metric for the time from a stage's start to its end.
func StageWall(stage string) string { return stage + "-s" }

// StageCPU returns the name of the metric for a stage's share of the CPU time.
func StageCPU(stage string) string { return stage + "-cpu-s" }

// pipelineRun holds the raw measurements of one run of a pipeline.
type pipelineRun struct {
	job        finishedJob
	cores      int
	total      time.Duration
	clientCPU  time.Duration
	clusterCPU time.Duration // includes the cluster's startup, so it is used only if cpu has no samples
	cpu        []cpuSample   // of the cluster
	peaks      []memorySample
}

// stages returns the stages that ran.
func (r pipelineRun) stages() []finishedStage {
	return slices.DeleteFunc(slices.Clone(r.job.Stages), func(s finishedStage) bool { return s.Started == 0 || s.Ended == 0 })
}

func (r pipelineRun) outcome() JobOutcome {
	result := r.job.result()
	o := JobOutcome{
		Answers: result.Data.Answers, Dataset: r.job.stage("validate").Outputs["dataset"], Shards: r.job.stage("shard").Outputs["shards"],
		Weights: result.Weights, TestAUC: result.Test.AUC, CalibrationError: result.Test.Calibration,
		Epochs: result.Epochs, BestEpoch: result.BestEpoch, TrainWorkers: r.job.stage("train").workers(),
		TrainStarted: r.job.stage("train").Started,
	}
	for _, s := range r.stages() {
		o.Stages = append(o.Stages, s.Name)
		if s.usedGPU() {
			o.GPUStages = append(o.GPUStages, s.Name)
		}
	}
	return o
}

// metrics returns the totals, and the wall and CPU time of each stage. Without samples, it omits the peak memory and the
// CPU time of the stages.
func (r pipelineRun) metrics() []Metric {
	stages := r.stages()
	total := r.total.Seconds()
	metrics := []Metric{{"ns/op", float64(r.total.Nanoseconds())}}
	for _, s := range stages {
		metrics = append(metrics, Metric{StageWall(s.Name), float64(s.Ended-s.Started) / 1000})
	}
	metrics = append(metrics, Metric{StageWall(PipelineOutside), max(total-coveredSeconds(stages), 0)})

	cpu := (r.clusterCPU + r.clientCPU).Seconds()
	if len(r.cpu) > 1 {
		cpu = r.cpu[len(r.cpu)-1].seconds - r.cpu[0].seconds + r.clientCPU.Seconds()
		shares := divideCPUTime(r.cpu, stages)
		for _, s := range stages {
			metrics = append(metrics, Metric{StageCPU(s.Name), shares[s.Name]})
		}
		metrics = append(metrics, Metric{StageCPU(PipelineOutside), shares[PipelineOutside] + r.clientCPU.Seconds()})
	}
	busy := 100 * cpu / (total * float64(r.cores))
	metrics = append(metrics, Metric{JobTotal, total}, Metric{JobCPU, cpu}, Metric{PipelineBusy, busy})
	if len(r.peaks) > 0 {
		metrics = append(metrics, Metric{JobMemory, r.peaks[len(r.peaks)-1].megabytes})
	}
	return metrics
}

// coveredSeconds returns the time during which at least one stage ran.
func coveredSeconds(stages []finishedStage) float64 {
	byStart := slices.SortedFunc(slices.Values(stages), func(a, b finishedStage) int { return int(a.Started - b.Started) })
	var covered, end int64
	for _, s := range byStart {
		covered += max(s.Ended-max(s.Started, end), 0)
		end = max(end, s.Ended)
	}
	return float64(covered) / 1000
}

// divideCPUTime returns each stage's share of a process's CPU time, in seconds by name. The CPU time between two
// samples is spread evenly over the milliseconds between them. The stages that ran during a millisecond get equal parts
// of it. A share is therefore an estimate for stages that overlap. The shares add up to the process's CPU time.
func divideCPUTime(samples []cpuSample, stages []finishedStage) map[string]float64 {
	shares := map[string]float64{}
	for k, to := range samples[1:] {
		from := samples[k]
		milliseconds := max(to.at-from.at, 1)
		perMillisecond := (to.seconds - from.seconds) / float64(milliseconds)
		for elapsed := range milliseconds {
			running := runningAt(stages, from.at+elapsed)
			for _, name := range running {
				shares[name] += perMillisecond / float64(len(running))
			}
		}
	}
	return shares
}

// runningAt returns the names of the stages that ran at a time in Unix milliseconds, or PipelineOutside if no stage ran.
func runningAt(stages []finishedStage, at int64) (names []string) {
	for _, s := range stages {
		if s.Started <= at && at < s.Ended {
			names = append(names, s.Name)
		}
	}
	if len(names) == 0 {
		return []string{PipelineOutside}
	}
	return names
}
