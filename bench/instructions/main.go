// Instructions runs the matrix products and a training step of each model, for the QEMU plugin that counts their
// instructions. It prints each workload's name, and the plugin completes the line. "make bench-instructions" runs it.
package main

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"

	"cohort/kernels/vector"
)

// A workload is a computation on the calling goroutine.
type workload struct {
	name string
	run  func() error
}

func main() {
	runtime.LockOSThread() // the plugin counts per thread
	debug.SetGCPercent(-1)
	if err := runWorkloads(os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

// runWorkloads runs each workload once on the fastest path.
func runWorkloads(out io.Writer) error {
	ops, err := vector.OpsOf(vector.Best())
	if err != nil {
		return err
	}
	steps, err := stepWorkloads()
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintln(out, "kernels", vector.Best()); err != nil {
		return err
	}
	for _, w := range append(productWorkloads(ops), steps...) {
		if _, err := fmt.Fprint(out, w.name, " "); err != nil {
			return err
		}
		startCounting()
		err := w.run()
		stopCounting()
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
	}
	return nil
}

// startCounting does nothing. The plugin recognizes it by its name.
//
//go:noinline
func startCounting() {}

// stopCounting does nothing. The plugin recognizes it by its name.
//
//go:noinline
func stopCounting() {}
