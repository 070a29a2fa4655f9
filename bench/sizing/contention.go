package sizing

import (
	"fmt"
	"math"
	"strings"
)

const (
	// maxTakenFraction is the fraction of a worker's cores that other work must take to disturb a run. Losing a quarter lengthens a
	// computation by a third, which can fake a saving of minSavingPercent. A lower value would count a coordinator on the same machine.
	maxTakenFraction = 0.25
	// minCheckedMS is the duration of the shortest run that the readings can describe. They lag by about 1.7 seconds, so up to a sixth
	// of such a run's readings belong to the previous run. That error stays below maxTakenFraction.
	minCheckedMS = 10_000
	// sameLoadFraction is the fraction of a machine's cores by which the mean readings of its workers can differ. The workers report
	// at different moments, which matters for at most a sixth of a run of minCheckedMS.
	sameLoadFraction = 1.0 / 6
)

// contention is what the CPU readings say about a run. Both fields are empty if the run was quiet.
type contention struct {
	disturbance string
	unchecked   string // see Run.Unchecked
}

// judgeContention reports whether other work took the cores of a run's workers. Other work is a machine's load minus the run's own CPU
// time on that machine. A worker that waits for the network, a member or its CPU quota adds to neither, so waiting is no disturbance.
func judgeContention(run Run, loads []workerLoad) (c contention) {
	if run.MS < minCheckedMS {
		return contention{unchecked: fmt.Sprintf("it took less than %d seconds", minCheckedMS/1000)}
	}
	var worst float64
	var disturbed []string
	for _, w := range loads {
		taken, doubt := judgeWorker(run, w, loads)
		if doubt != "" {
			c.unchecked = doubt
		} else if taken >= maxTakenFraction {
			worst = max(worst, taken)
			disturbed = append(disturbed, w.id)
		}
	}
	if len(disturbed) == 0 {
		return c
	}
	return contention{disturbance: fmt.Sprintf("other work took up to %.0f %% of the cores of %s", 100*worst, strings.Join(disturbed, ", "))}
}

// judgeWorker returns the fraction of a worker's cores that other work took, or the reason why the readings allow either verdict.
func judgeWorker(run Run, w workerLoad, loads []workerLoad) (taken float64, doubt string) {
	if w.allCores == 0 || w.cores == 0 {
		return 0, "the load of the machine of worker " + w.id + " is unknown"
	}
	ifSeparate := takenFraction(w, loads, hasSameHost)
	ifShared := takenFraction(w, loads, mayShareMachine)
	switch {
	case max(ifSeparate, ifShared) < maxTakenFraction:
		return ifSeparate, ""
	case run.Partial:
		return 0, "the CPU time of a task is missing"
	case run.GPU:
		return 0, "the CPU time of the process that drives a GPU is not measured"
	case min(ifSeparate, ifShared) < maxTakenFraction:
		return 0, "worker " + w.id + " may share its machine with another worker"
	}
	return min(ifSeparate, ifShared), ""
}

// takenFraction returns the fraction of the workers' cores that other work took on the machine of w. Other work first fills the cores
// that no worker of the run offers.
func takenFraction(w workerLoad, loads []workerLoad, sharesMachine func(a, b workerLoad) bool) float64 {
	other := w.busy
	offered := 0
	for _, peer := range loads {
		if sharesMachine(w, peer) {
			other -= peer.own
			offered += peer.cores
		}
	}
	usable := float64(min(offered, w.allCores))
	left := float64(w.allCores) - other
	return max(0, 1-left/usable)
}

func hasSameHost(a, b workerLoad) bool { return a.host == b.host }

// mayShareMachine also accepts workers whose machines look alike, because containers on one machine have different addresses.
func mayShareMachine(a, b workerLoad) bool {
	if hasSameHost(a, b) || b.allCores == 0 {
		return true
	}
	hasSameSize := a.allCores == b.allCores && a.allMemory == b.allMemory
	return hasSameSize && math.Abs(a.busy-b.busy) <= sameLoadFraction*float64(a.allCores)
}
