package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"cohort/dataplane/support/sleep"
)

// measureIdle prints the CPU load and the peak memory of each node of a cluster that receives no requests.
func measureIdle(ctx context.Context, o options, out io.Writer) error {
	c, err := startCluster(ctx, o.binary, o.idle)
	if err != nil {
		return err
	}
	defer c.close()
	sleep.For(ctx, o.idleTime)

	before := map[string]time.Duration{}
	for _, id := range c.IDs() {
		before[id] = c.CPU(id)
	}
	if !sleep.For(ctx, o.idleTime) {
		return ctx.Err()
	}
	var report strings.Builder
	for _, id := range c.IDs() {
		percent := 100 * float64(c.CPU(id)-before[id]) / float64(o.idleTime)
		peak, err := c.PeakMemory(id)
		if err != nil {
			return err
		}
		fmt.Fprintf(&report, "  %s: %.1f %% of a core, peak memory %d MiB; the setup took %.0f CPU seconds\n", id, percent, peak>>20, before[id].Seconds())
	}
	_, err = fmt.Fprintf(out, "Idle cluster with %d courses\n%s", o.idle, &report)
	return err
}
