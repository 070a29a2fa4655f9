package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// spread has the field of bench.Spread that the tables need.
type spread struct {
	Median float64 `json:"median"`
}

// pipelineReport has the fields of bench.JobResult that the tables need.
type pipelineReport struct {
	Metrics      map[string]spread `json:"metrics"`
	Answers      int64             `json:"answers"`
	Weights      string            `json:"weights_sha256"`
	TestAUC      float64           `json:"test_auc"`
	Epochs       int               `json:"epochs"`
	Stages       []string          `json:"stages"`
	GPUStages    []string          `json:"gpu_stages"`
	TrainStarted int64             `json:"train_started_unix_ms"`
}

// seconds returns the wall time of a stage, of "outside" or of "total". It returns 0 if there is no such stage.
func (r *pipelineReport) seconds(stage string) float64 { return r.Metrics[stage+"-s"].Median }

// trainedOnGPU reports whether the final training run or a trial had a GPU.
func (r *pipelineReport) trainedOnGPU() bool {
	return slices.Contains(r.GPUStages, "train") || slices.Contains(r.GPUStages, "tune")
}

// device is the last segment of a pipeline's name. It selects the value of train.gpu.
type device string

const (
	byDefault device = "default"
	onGPU     device = "gpu"
	onShare   device = "shared"
	onCPU     device = "cpu"
)

// pipeline is a run of "cohort bench pipeline".
type pipeline struct {
	kind      string
	students  int
	device    device
	overrides []string
	flags     []string
	env       []string
}

// workload describes everything that affects the weights.
func (w pipeline) workload() string {
	return strings.TrimSpace(fmt.Sprintf("%s pipeline of %d students %s", w.kind, w.students, strings.Join(w.overrides, " ")))
}

// pipelineCommand uses one worker, so that the cluster has all cores in one place, and offers its GPU once.
func (p plan) pipelineCommand(w pipeline) command {
	students := w.students
	overrides := w.overrides
	if p.short {
		students = 50
		overrides = slices.Concat(overrides, []string{"train.epochs=1", "model.hidden=32", "data.window=8"})
	}
	c := p.cohortCommand("bench", "pipeline", "--kind", w.kind, "--students", strconv.Itoa(students), "--workers", "1",
		"--kernel-cache", filepath.Join(p.cache, "kernels"))
	c.args = append(c.args, w.flags...)
	c.env = slices.Clone(w.env)
	switch w.device {
	case byDefault:
	case onGPU:
		c.args = append(c.args, "--override", "train.gpu=1")
	case onShare:
		c.args = append(c.args, "--override", "train.gpu=0.125")
	case onCPU:
		c.args = append(c.args, "--override", "train.gpu=none")
		c.env = append(c.env, "CUDA_VISIBLE_DEVICES=", "EMULATED_GPUS=0") // saves the worker's check, and survives a broken GPU
	}
	for _, override := range slices.Concat(overrides, p.overrides) {
		c.args = append(c.args, "--override", override)
	}
	return c
}

func (p plan) runPipeline(ctx context.Context, s shell, w pipeline) (*pipelineReport, error) {
	var report struct{ Cohort pipelineReport }
	if err := s.decode(ctx, p.pipelineCommand(w), &report); err != nil {
		return nil, err
	}
	needsGPU := w.device == onGPU || w.device == onShare
	if needsGPU && !report.Cohort.trainedOnGPU() {
		return nil, errors.New("no training task had a GPU")
	}
	if report.Cohort.Weights == "" {
		return nil, errors.New("the pipeline reported no weights")
	}
	return &report.Cohort, nil
}

// hashCheck runs a short pipeline twice, side by side, and compares the weights. The second run uses the CPU, except in
// bf16, where no CPU computes the same bits.
func (p plan) hashCheck(name, kind, precision string) check {
	run := func(ctx context.Context, s shell, _ results, r *result) error {
		first := pipeline{
			kind: kind, students: 2000, device: onGPU, overrides: []string{"train.epochs=2", "train.precision=" + precision},
			flags: []string{"--threads", strconv.Itoa(max(p.cores/4, 2))},
		}
		if p.short {
			first.overrides = append(first.overrides, "train.batch=8") // enough steps to meet the fault
		}
		second := first
		if precision == fp32 {
			second.device = onCPU
		}
		// An emulated GPU faults once after 300 launches. The worker's own check needs fewer, so the fault hits the task.
		fault := filepath.Join(s.dir, "fault")
		if err := os.WriteFile(fault, []byte("300"), 0o600); err != nil {
			return err
		}
		first.env = []string{"EMULATED_FAULT=" + fault}

		var other sync.WaitGroup
		var want *pipelineReport
		var otherErr error
		other.Go(func() { want, otherErr = p.runPipeline(ctx, s, second) })
		got, err := p.runPipeline(ctx, s, first)
		other.Wait()
		if err := cmp.Or(err, otherErr); err != nil {
			return err
		}
		r.Weights = got.Weights
		where := map[device]string{onCPU: "on the CPU", onGPU: "in a second run"}[second.device]
		if got.Weights != want.Weights {
			return fmt.Errorf("the weights are %.12s on the GPU, but %.12s %s", got.Weights, want.Weights, where)
		}
		r.Detail = fmt.Sprintf("the weights are %.12s on the GPU and %s", got.Weights, where)
		if _, err := os.Stat(fault); err != nil {
			r.Detail += ", despite an injected fault"
		}
		return nil
	}
	return check{name: partHashes + "/" + name, limit: hashLimit, group: partHashes, run: run}
}

// pipelineCheck times a pipeline. If the default settings have already used the same device, it reuses their result.
func (p plan) pipelineCheck(group string, w pipeline) check {
	run := func(ctx context.Context, s shell, earlier results, r *result) (err error) {
		r.Workload = w.workload()
		if usual := earlier.find(group + "/" + string(byDefault)); usual.Status == passed && isSameRun(usual.Pipeline, w.device) {
			r.Pipeline = usual.Pipeline
			r.Weights = usual.Weights
			r.Detail = "the same run as " + usual.Name
			return nil
		}
		if r.Pipeline, err = p.runPipeline(ctx, s, w); err != nil {
			return err
		}
		r.Weights = r.Pipeline.Weights
		r.Detail = formatSeconds(r.Pipeline.seconds("total")) + " " + describeDevice(r.Pipeline)
		return earlier.compareWeights(r)
	}
	return check{name: group + "/" + string(w.device), limit: pipelineLimit, run: run}
}

// isSameRun reports whether a run with default settings is also a run on the device. In a search, the default lets
// some trials use the CPU.
func isSameRun(usual *pipelineReport, d device) bool {
	if usual.trainedOnGPU() {
		return d == onGPU && !slices.Contains(usual.Stages, "tune")
	}
	return d == onCPU
}

func describeDevice(r *pipelineReport) string {
	if r.trainedOnGPU() {
		return "on the GPU"
	}
	return "on the CPU"
}

// tracedPipelineCheck traces the train stage of a pipeline.
func (p plan) tracedPipelineCheck(name string, w pipeline) check {
	run := func(ctx context.Context, s shell, earlier results, r *result) (err error) {
		traced := w
		traced.env = []string{traceVariable(s)}
		if r.Pipeline, err = p.runPipeline(ctx, s, traced); err != nil {
			return err
		}
		// The earlier traces are those of the worker's check.
		if r.Trace, err = readTrace(s, r.Pipeline.TrainStarted); err != nil {
			return err
		}
		r.Workload = w.workload()
		r.Weights = r.Pipeline.Weights
		r.Detail = fmt.Sprintf("the GPU computes for %s of the train stage; first step after %s",
			formatPercent(r.computingFraction()), formatSeconds(r.firstStepSeconds()))
		return earlier.compareWeights(r)
	}
	return check{name: name, limit: pipelineLimit, run: run}
}

// computingFraction returns the fraction of a traced train stage in which kernels ran, without copies and fills.
func (r result) computingFraction() float64 {
	return computingSeconds(r.Trace) / r.Pipeline.seconds("train")
}

// firstStepSeconds returns the time from the start of a traced train stage to its first update of the parameters.
func (r result) firstStepSeconds() float64 {
	return float64(r.Trace.FirstStep-r.Pipeline.TrainStarted) / 1000
}

// torchScript is like the example in the manual's page on scripts. Its argument is the device.
const torchScript = `import os, sys, torch
assert os.environ["CUDA_VISIBLE_DEVICES"] not in ("", "-1"), "the stage has no GPU"
x = torch.randn(1000, 8, device=sys.argv[1])
y = x.sum(dim=1, keepdim=True)
model = torch.nn.Linear(8, 1).to(x.device)
optimizer = torch.optim.SGD(model.parameters(), lr=0.1)
for step in range(100):
    optimizer.zero_grad()
    loss = torch.nn.functional.mse_loss(model(x), y)
    loss.backward()
    optimizer.step()
assert loss.item() < 0.01, "the model has not learned"
torch.save(model.cpu().state_dict(), "model.pt")
`

// torchStage times an exec stage that trains with PyTorch on a reserved GPU. The pipeline around it is tiny, and waits for it.
func (p plan) torchStage(ctx context.Context, s shell, earlier results, r *result) error {
	found := earlier.find(namePython).Python
	if found == nil {
		return errNoPython
	}
	torchDevice := "cuda"
	if !found.HasGPU {
		torchDevice = "cpu"
	}
	stages, err := json.Marshal([]map[string]any{{
		"name": "fit", "kind": "exec", "before": []string{"extract"},
		"exec": map[string]any{
			"command": []string{found.Executable, "-c", torchScript, torchDevice}, "gpu": 1,
			"env": []string{"PYTHONPATH=" + found.Packages}, "outputs": []string{"model.pt"},
		},
	}})
	if err != nil {
		return err
	}
	r.Pipeline, err = p.runPipeline(ctx, s, pipeline{
		kind: rekt, students: 500, device: byDefault, flags: []string{"--exec", found.Executable},
		overrides: []string{"train.gpu=none", "train.epochs=1", "stages=" + string(stages)},
	})
	if err != nil {
		return err
	}
	if !slices.Contains(r.Pipeline.GPUStages, "fit") {
		return errors.New("the PyTorch stage had no GPU")
	}
	took := formatSeconds(r.Pipeline.seconds("fit"))
	r.Detail = fmt.Sprintf("%s for Python's startup and 100 small steps on the device %q", took, torchDevice)
	return nil
}
