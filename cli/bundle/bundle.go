// Package bundle writes the archive of "cohort operator debug". The coordinators redact their own data; see
// coordinator/ops/debug.
package bundle

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/storage/durable"
)

// requestTimeout is the timeout of each request. For a CPU profile, the profile's duration is added to it.
const requestTimeout = 30 * time.Second

// Manifest describes a bundle. It is stored as manifest.json.
type Manifest struct {
	Created      time.Time          `json:"created"`
	Coordinators []wire.Coordinator `json:"coordinators"`
	Missing      []Missing          `json:"missing"`
}

// Missing describes a file that could not be collected, or a coordinator's directory that is incomplete.
type Missing struct {
	Path string `json:"path"`
	// Reason is the API's error code, or "unreachable".
	Reason string `json:"reason"`
	// Err is not stored, because its text may quote an address with credentials.
	Err error `json:"-"`
}

type file struct {
	path string
	data []byte
}

// collection holds the files that were collected from one coordinator, or from the list of workers.
type collection struct {
	files   []file
	missing []Missing
}

// Save collects a bundle and writes it to path as a gzipped tar archive. If cpuSeconds is 0, it records no CPU
// profiles. Files that cannot be collected are listed in the manifest, but Save fails if no coordinator provides any
// data. After an error or cancellation, no file is left behind.
func Save(ctx context.Context, api *client.Client, path string, cpuSeconds int) (Manifest, error) {
	m := Manifest{Created: time.Now().UTC(), Missing: []Missing{}}
	err := durable.ReplaceShared(filepath.Dir(path), path, 0o600, func(w io.Writer) error {
		files, err := collect(ctx, api, &m, cpuSeconds)
		if err != nil {
			return err
		}
		return cmp.Or(writeArchive(w, files, m.Created), ctx.Err())
	})
	return m, err
}

// collect queries all coordinators concurrently, so that their CPU profiles cover the same period.
func collect(ctx context.Context, api *client.Client, m *Manifest, cpuSeconds int) (files []file, err error) {
	listing, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if m.Coordinators, err = api.Coordinators(listing); err != nil {
		return nil, err
	}
	results := make([]collection, len(m.Coordinators))
	var workers collection
	var wg sync.WaitGroup
	for k, c := range m.Coordinators {
		wg.Go(func() { results[k] = collectCoordinator(ctx, api, c.ID, cpuSeconds) })
	}
	wg.Go(func() { workers = collectWorkers(listing, api) })
	wg.Wait()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if len(results) > 0 && !slices.ContainsFunc(results, func(c collection) bool { return len(c.files) > 0 }) {
		return nil, results[0].missing[0].Err
	}
	for _, c := range append(results, workers) {
		files = append(files, c.files...)
		m.Missing = append(m.Missing, c.missing...)
	}
	manifest, err := json.MarshalIndent(m, "", "  ")
	return append(files, file{"manifest.json", manifest}), err
}

func collectCoordinator(ctx context.Context, api *client.Client, id string, cpuSeconds int) (c collection) {
	parts := [][2]string{
		{"config.json", "config"},
		{"metrics.txt", "metrics"},
		{"logs.jsonl", "logs"},
		{"goroutines.txt", "pprof/goroutine?debug=1"}, // debug=2 would print the arguments of calls
		{"heap.pprof", "pprof/heap"},
	}
	if cpuSeconds > 0 {
		parts = append(parts, [2]string{"cpu.pprof", fmt.Sprint("pprof/profile?seconds=", cpuSeconds)})
	}
	dir := "coordinators/" + url.PathEscape(id) + "/"
	for _, part := range parts {
		request, cancel := context.WithTimeout(ctx, requestTimeout+time.Duration(cpuSeconds)*time.Second)
		data, err := api.ForCoordinator(id).Debug(request, part[1])
		cancel()
		switch {
		case err == nil:
			c.files = append(c.files, file{dir + part[0], data})
		case reasonOf(err) == unreachable:
			c.missing = append(c.missing, Missing{dir, unreachable, err})
			return c
		default:
			c.missing = append(c.missing, Missing{dir + part[0], reasonOf(err), err})
		}
	}
	return c
}

// collectWorkers lists the workers. It omits free-text fields, such as the reason for a drain.
func collectWorkers(ctx context.Context, api *client.Client) collection {
	const path = "workers.json"
	nodes, err := api.Nodes(ctx)
	workers := make([]map[string]any, len(nodes))
	for k, n := range nodes {
		workers[k] = map[string]any{
			"id": n.ID, "addr": n.Addr, "status": n.Status, "version": n.Version, "kernels": n.Kernels, "resources": n.Resources, "gpus": n.GPUs,
		}
	}
	data, encodeErr := json.MarshalIndent(workers, "", "  ")
	if err = cmp.Or(err, encodeErr); err != nil {
		return collection{missing: []Missing{{path, reasonOf(err), err}}}
	}
	return collection{files: []file{{path, data}}}
}

const unreachable = "unreachable"

func reasonOf(err error) string {
	if reply, ok := errors.AsType[*wire.Error](err); ok && reply.Code != wire.CodeNoLeader {
		return string(reply.Code)
	}
	return unreachable
}

func writeArchive(w io.Writer, files []file, created time.Time) error {
	compressed := gzip.NewWriter(w)
	archive := tar.NewWriter(compressed)
	for _, f := range files {
		header := tar.Header{Name: "cohort-debug/" + f.path, Mode: 0o600, Size: int64(len(f.data)), ModTime: created.Truncate(time.Second)}
		if err := archive.WriteHeader(&header); err != nil {
			return err
		}
		if _, err := archive.Write(f.data); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), compressed.Close())
}
