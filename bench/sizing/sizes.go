package sizing

import (
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// Size is the hardware of one run.
type Size struct {
	Workers int  `json:"workers,omitempty"`
	GPU     bool `json:"gpu,omitempty"` // the training runs on as many GPUs as there are workers

	trainGPU string // the value of train.gpu
}

func (s Size) String() string {
	unit := "worker"
	if s.GPU {
		unit = "GPU"
	}
	if s.Workers != 1 {
		unit += "s"
	}
	return fmt.Sprintf("%d %s", s.Workers, unit)
}

// WorkersOf returns the workers that may run a job. The workers of a cluster in one process run the jobs of every pool.
func WorkersOf(spec jobfile.Spec, nodes []wire.NodeView) []wire.NodeView {
	return slices.DeleteFunc(slices.Clone(nodes), func(n wire.NodeView) bool { return n.Pool != spec.Pool && n.Group == "" })
}

// ChooseSizes returns the sizes to measure, in ascending order and with CPUs first. Without counts, the sizes double up to the size of the
// cluster. The job runs on the kind of device that it would normally get, or on both kinds if compare is set.
func ChooseSizes(spec jobfile.Spec, nodes []wire.NodeView, counts []int, compare bool) ([]Size, error) {
	workers, gpus := countDevices(nodes)
	share, orCPU := spec.GPUNeed()
	usesGPUs := share > 0 && (gpus > 0 || !orCPU)
	switch {
	case workers == 0 && spec.Pool != "":
		return nil, fmt.Errorf(`no worker of pool %s is ready: see "cohort node list"`, spec.Pool)
	case workers == 0:
		return nil, errors.New(`no worker is ready: see "cohort node list"`)
	case compare && !spec.Model.UsesGPU():
		return nil, errors.New("--gpu: this model cannot train on a GPU")
	case compare && gpus == 0:
		return nil, errors.New(`--gpu: no ready worker has a GPU: see "cohort doctor"`)
	case usesGPUs && gpus == 0:
		return nil, errors.New("train.gpu asks for a GPU, but no ready worker has one: add --set train.gpu=none")
	}

	var sizes []Size
	if compare || !usesGPUs {
		sizes = sizesUpTo(Size{Workers: workers, trainGPU: "none"}, counts)
	}
	if compare || usesGPUs {
		largest := Size{Workers: gpus, GPU: true, trainGPU: "1"}
		if share > 0 && !orCPU {
			largest.trainGPU = spec.Train.GPU
		}
		sizes = append(sizes, sizesUpTo(largest, counts)...)
	}
	largest := slices.MaxFunc(sizes, func(a, b Size) int { return a.Workers - b.Workers })
	if len(counts) > 0 && slices.Max(counts) > largest.Workers {
		return nil, fmt.Errorf("--workers %d: the cluster can run this job on at most %s", slices.Max(counts), largest)
	}
	return sizes, nil
}

func countDevices(nodes []wire.NodeView) (workers, gpus int) {
	for _, n := range nodes {
		if !n.Usable() {
			continue
		}
		workers++
		for _, gpu := range n.GPUs {
			if gpu.Fault == "" {
				gpus++
			}
		}
	}
	return workers, gpus
}

// sizesUpTo returns a size like largest for each count. A count that is too high is replaced with the largest size.
func sizesUpTo(largest Size, counts []int) (sizes []Size) {
	if len(counts) == 0 {
		for count := 1; count < 2*largest.Workers; count *= 2 {
			counts = append(counts, count)
		}
	}
	for _, count := range slices.Sorted(slices.Values(counts)) {
		size := largest
		size.Workers = min(count, largest.Workers)
		sizes = append(sizes, size)
	}
	return slices.Compact(sizes)
}
