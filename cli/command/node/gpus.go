package node

import (
	"fmt"

	"cohort/cli/humanize"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/bytesize"
)

// printGPUs prints a table of the workers' GPUs after an empty line. It prints nothing if no worker has a GPU.
func (p *program) printGPUs(nodes []wire.NodeView) error {
	var rows [][]string
	for _, n := range nodes {
		for ordinal := range n.GPUs {
			rows = append(rows, gpuRow(n, ordinal))
		}
	}
	if len(rows) == 0 {
		return nil
	}
	p.Printf("\n")
	return p.PrintTable("WORKER | GPU | NAME | UTILIZATION | MEMORY IN USE | TEMPERATURE", rows)
}

// gpuRow formats a GPU's readings, with a dash for each absent reading.
func gpuRow(n wire.NodeView, ordinal int) []string {
	gpu := n.GPUs[ordinal]
	var use wire.GPUUse
	if ordinal < len(n.GPUUse) {
		use = n.GPUUse[ordinal]
	}
	var utilization, memory, temperature string
	if use.UtilizationPercent != nil {
		utilization = fmt.Sprintf("%d %%", *use.UtilizationPercent)
	}
	if use.MemoryBytes != nil {
		memory = bytesize.Format(*use.MemoryBytes) + " of " + bytesize.Format(gpu.MemoryMB<<20)
	}
	if use.TemperatureCelsius != nil {
		temperature = fmt.Sprintf("%d °C", *use.TemperatureCelsius)
	}
	return []string{
		n.ID, fmt.Sprint(ordinal), gpu.Name, humanize.ValueOrDash(utilization),
		humanize.ValueOrDash(memory), humanize.ValueOrDash(temperature),
	}
}
