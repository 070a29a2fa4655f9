package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"

	"cohort/dataplane/phrase"
	"cohort/dataplane/support/host"
)

// machine describes what the run has measured.
type machine struct {
	GPU        string  `json:"gpu"`
	Capability float64 `json:"compute_capability"`
	CPU        string  `json:"cpu"`
	Version    string  `json:"version"` // of cohort
}

// finding is an entry in the output of "cohort doctor".
type finding struct{ Check, Status, Detail string }

// doctor runs "cohort doctor", which also fills the driver's cache of compiled kernels.
func (p plan) doctor(ctx context.Context, s shell, _ results, r *result) error {
	var version struct{ Version string }
	if err := s.decode(ctx, p.cohortCommand("version"), &version); err != nil {
		return err
	}
	r.Machine = &machine{CPU: fmt.Sprintf("%s, %d cores", host.CPUModel(), p.cores), Version: version.Version}

	// The command also checks a cluster, which must not be the user's. That check fails, so the exit status says nothing.
	noCluster := httptest.NewServer(http.NotFoundHandler())
	defer noCluster.Close()
	c := p.cohortCommand("doctor", "--addr", noCluster.URL)
	c.env = []string{"HOME=" + s.dir}
	out, err := s.output(ctx, c)
	var findings []finding
	if decodeErr := json.Unmarshal(out, &findings); decodeErr != nil {
		return cmp.Or(err, decodeErr)
	}
	return judgeFirstGPU(findings, r)
}

// judgeFirstGPU describes GPU 0 in r.Machine, and returns an error unless it has passed its check.
func judgeFirstGPU(findings []finding, r *result) error {
	for _, f := range findings {
		if f.Check == "gpu" {
			return fmt.Errorf("%w: %s", errNoGPU, f.Detail)
		}
		if f.Check != "gpu 0" {
			continue
		}
		r.Machine.GPU, r.Detail, _ = strings.Cut(f.Detail, ": ")
		_, capability, _ := strings.Cut(r.Machine.GPU, phrase.Capability)
		r.Machine.Capability, _ = strconv.ParseFloat(capability, 64) // 0 means unknown
		if f.Status != "ok" {
			return errors.New(r.Detail)
		}
		return nil
	}
	return errNoGPU
}

// Compute capabilities that some checks need.
const (
	ampere = 8.0 // bf16
	hopper = 9.0 // thread block clusters and asynchronous stores
)

// requiring returns a check that is skipped on a GPU with a lower compute capability.
func (c check) requiring(capability float64) check {
	run := c.run
	c.run = func(ctx context.Context, s shell, earlier results, r *result) error {
		if m := earlier.find(nameDoctor).Machine; m != nil && m.Capability > 0 && m.Capability < capability {
			return skipError(fmt.Sprintf("needs compute capability %.1f", capability))
		}
		return run(ctx, s, earlier, r)
	}
	return c
}

// python describes an installation of PyTorch.
type python struct {
	Executable string `json:"executable"`
	Packages   string `json:"packages"` // the directory that contains PyTorch
	Version    string `json:"version"`  // of PyTorch
	HasGPU     bool   `json:"has_gpu"`
}

const describePython = `import json, os, sys, torch
print(json.dumps({"executable": sys.executable, "packages": os.path.dirname(torch.__path__[0]),
    "version": torch.__version__, "has_gpu": torch.cuda.is_available()}))`

// findPython looks for PyTorch, and thereby loads its libraries into the page cache. A rehearsal accepts a PyTorch without a GPU.
func (p plan) findPython(ctx context.Context, s shell, _ results, r *result) error {
	var found python
	err := s.decode(ctx, command{args: []string{p.python, "-c", describePython}}, &found)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		return skipError(fmt.Sprintf("%s cannot import PyTorch: %v", p.python, err))
	case !found.HasGPU && !p.short:
		return skipError(fmt.Sprintf("PyTorch %s cannot use the GPU", found.Version))
	}
	r.Python = &found
	r.Detail = "PyTorch " + found.Version
	return nil
}

const errNoPython skipError = "needs PyTorch"
