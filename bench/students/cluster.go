package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/bench/chaos"
	"cohort/coordinator/client"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// worker is the ID of the only worker. It trains the model and runs the model's replica.
const worker = "w1"

// cluster is a cluster of real processes with one workload.
type cluster struct {
	*chaos.Cluster
	workload
	coordinators []string
	samples      int // number of uncached student reads to measure; see samplesFor
	log          *slog.Logger
	sealed       []wire.AttemptSegment // the attempt log's segments, as uploaded by restore
	idle         map[string]float64    // idle load of each node, in CPU seconds per second
	idleSum      float64
}

// newCluster writes the nodes' configuration files and starts nothing.
func newCluster(o options, name string, w workload, encrypted bool, log *slog.Logger) (*cluster, error) {
	dir := filepath.Join(o.dir, name)
	if err := errors.Join(os.MkdirAll(o.dir, 0o700), os.Mkdir(dir, 0o700)); err != nil {
		return nil, err
	}
	nodes, err := chaos.Layout{Coordinators: o.coordinators, Workers: 1, Cores: 2}.Configure(o.binary, dir)
	if err != nil {
		return nil, err
	}
	nodes.Env = []string{"HOME=" + dir, "MASK_KEY=" + newKey(), "DISK_KEY=" + newKey()}
	nodes.API = client.New(nodes.Addrs, client.Options{Actor: "bench", Patience: time.Minute})
	c := &cluster{Cluster: nodes, workload: w, samples: samplesFor(o), log: log.With("cluster", name)}
	c.coordinators = slices.DeleteFunc(c.IDs(), func(id string) bool { return id == worker })
	settings := "mask: {key: \"env:MASK_KEY\"}\n"
	if encrypted {
		settings += "at_rest: {key: \"env:DISK_KEY\"}\n"
	}
	for _, id := range c.coordinators {
		if err := c.addSettings(id, settings); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// addSettings appends lines to a node's configuration file.
func (c *cluster) addSettings(id, settings string) error {
	path := filepath.Join(c.Dir, id+".yaml")
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(text, settings...), 0o600)
}

func newKey() string {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	return base64.StdEncoding.EncodeToString(key)
}

// attemptLog is a generated log.
type attemptLog interface {
	attempts() int
	segments() iter.Seq[[]wire.Attempt]
}

// restore starts the coordinators and gives them an attempt log. It uploads the log's segments, and
// restores a snapshot that lists them.
func (c *cluster) restore(ctx context.Context, log attemptLog) error {
	level, err := c.bootstrap(ctx)
	if err != nil {
		return err
	}
	if err := c.uploadSegments(ctx, log); err != nil {
		return err
	}
	text, err := stateText(level, c.sealed)
	if err != nil {
		return err
	}
	_, err = c.API.Restore(ctx, 1, lake.Hash(text), int64(len(text)), func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil })
	return err
}

// bootstrap starts the coordinators and returns the feature level of their binary.
func (c *cluster) bootstrap(ctx context.Context) (level int, err error) {
	if err := c.Start(c.coordinators...); err != nil {
		return 0, err
	}
	err = c.PollUntil(ctx, "the coordinators", func() (bool, error) {
		members, _ := c.API.Coordinators(ctx) // an error means that there is no leader yet
		if len(members) < len(c.coordinators) || slices.ContainsFunc(members, func(m wire.Coordinator) bool { return !m.Voter }) {
			return false, nil
		}
		level = members[0].Level
		return true, nil
	})
	return level, err
}

func (c *cluster) uploadSegments(ctx context.Context, log attemptLog) error {
	uploads, ctx := errgroup.WithContext(ctx)
	uploads.SetLimit(2 * runtime.NumCPU())
	c.sealed = make([]wire.AttemptSegment, (log.attempts()+segmentLength-1)/segmentLength)
	for all := range log.segments() {
		if ctx.Err() != nil {
			break
		}
		uploads.Go(func() (err error) {
			c.sealed[all[0].Seq/segmentLength], err = attempts.WriteSegment(ctx, c.API.Blobs(), all)
			return err
		})
	}
	return uploads.Wait()
}

// stateText returns the snapshot of a replicated state that has only a sealed attempt log.
func stateText(level int, segments []wire.AttemptSegment) ([]byte, error) {
	type object = map[string]any
	last := segments[len(segments)-1].Last
	lines := []object{{"version": level}, {"table": "meta", "record": object{"level": level}}}
	for _, s := range segments {
		lines = append(lines, object{"table": "attempt_segments", "record": s})
	}
	lines = append(lines, object{"table": "attempt_log", "record": wire.AttemptLog{Last: last, Sealed: last}})
	lines = append(lines, object{"end": true, "count": len(lines) - 1})
	var text bytes.Buffer
	for _, line := range lines {
		if err := json.NewEncoder(&text).Encode(line); err != nil {
			return nil, fmt.Errorf("encode the state: %w", err)
		}
	}
	return text.Bytes(), nil
}

// errUnavailable is the error for status 503.
var errUnavailable = errors.New("the service is unavailable")

// get decodes the JSON response to a GET request.
func (c *cluster) get(ctx context.Context, path string, into any) error {
	text, err := fetch(ctx, c.HTTP, path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// fetch returns the response to a GET request. Unlike the client package, it neither retries nor times out.
func fetch(ctx context.Context, addr, path string) ([]byte, error) {
	status, text, err := sendRequest(ctx, http.DefaultClient, http.MethodGet, "http://"+addr+path, nil)
	switch {
	case err != nil:
		return nil, fmt.Errorf("GET %s: %w", path, err)
	case status == http.StatusServiceUnavailable:
		return nil, fmt.Errorf("GET %s: %w: %s", path, errUnavailable, text)
	case status != http.StatusOK:
		return nil, fmt.Errorf("GET %s: status %d: %s", path, status, text)
	}
	return text, nil
}

// sendRequest sends one request, and returns the response's status and body.
func sendRequest(ctx context.Context, web *http.Client, method, url string, body []byte) (status int, text []byte, err error) {
	request, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := web.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close() //nolint:errcheck // read only
	text, err = io.ReadAll(response.Body)
	return response.StatusCode, text, err
}
