package chaos

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// The size of the cluster that BenchmarkSnapshots saves, which corresponds to years of use.
const (
	oldJobs     = 100_000
	oldVersions = 1_000
	oldAttempts = 1_000_000
	segment     = 10_000 // attempts per segment
	weightBytes = 1 << 20
)

// BenchmarkSnapshots saves a large cluster, saves it again after 1 % has changed, and restores the second snapshot. It
// uses real processes.
func BenchmarkSnapshots(b *testing.B) {
	dir := b.TempDir()
	path, err := Build(b.Context(), dir)
	if err != nil {
		b.Fatal(err)
	}
	made := filepath.Join(dir, "made") + "/"
	old, err := newOldCluster(b.Context(), filepath.Join(dir, "blobs"))
	if err == nil {
		_, err = backup.SaveTo(b.Context(), old, made, nil, nil)
	}
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		s := &snapshots{B: b, Cluster: empty(b, path)}
		s.measure("s/first-restore", "restore", made)
		place := filepath.Join(b.TempDir(), "saved") + "/"
		s.measure("s/save", "save", place)
		whole := s.report("MB/save", place, 0)
		s.changeOnePercent()
		s.measure("s/save-again", "save", place)
		s.report("MB/save-again", place, whole)
		s.Close()
		s.Cluster = empty(b, path)
		var r wire.RestoreReply
		if err := json.Unmarshal([]byte(s.measure("s/restore", "restore", place)), &r); err != nil {
			b.Fatal(err)
		}
		if m := s.newest(place); r.StateHash != m.State.SHA256 || r.Contents != m.Contents || r.Contents.Jobs < oldJobs {
			b.Errorf("restored %+v, saved %+v", r, m)
		}
		s.Close()
	}
}

type snapshots struct {
	*testing.B
	*Cluster
}

// empty starts a coordinator with an empty data directory.
func empty(b *testing.B, binary string) *Cluster {
	b.Helper()
	c, err := Configure(binary, b.TempDir(), 0)
	if err == nil {
		err = c.Start("c1")
	}
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(c.Close)
	return c
}

// measure runs a snapshot subcommand on a backup location, reports its duration and returns its output.
func (s *snapshots) measure(unit, command, place string) string {
	s.Helper()
	start := time.Now()
	out, err := s.Command(s.Context(), "operator", "snapshot", command, "-o", "json", place)
	if err != nil {
		s.Fatal(err)
	}
	s.ReportMetric(time.Since(start).Seconds(), unit)
	return out
}

// report reports how many MB the backup location has grown. before is its earlier size, and the result is its current
// size, both in bytes.
func (s *snapshots) report(unit, place string, before int64) (all int64) {
	s.Helper()
	from, err := backup.Open(s.Context(), place, nil)
	if err == nil {
		err = from.List(s.Context(), "", func(_ string, size int64) { all += size })
	}
	if err != nil {
		s.Fatal(err)
	}
	s.ReportMetric(float64(all-before)/1e6, unit)
	return all
}

func (s *snapshots) newest(place string) *backup.Manifest {
	s.Helper()
	from, err := backup.Open(s.Context(), place, nil)
	if err != nil {
		s.Fatal(err)
	}
	m, err := backup.Read(s.Context(), from, "")
	if err != nil {
		s.Fatal(err)
	}
	return m
}

// changeOnePercent changes about 1 % of the state: it adds jobs and attempts, and edits scattered model versions.
func (s *snapshots) changeOnePercent() {
	s.Helper()
	do := func(err error) {
		s.Helper()
		if err != nil {
			s.Fatal(err)
		}
	}
	for k := range oldJobs / 100 {
		_, err := s.API.Submit(s.Context(), fmt.Sprintf("name: new-%d\nkind: graph\nstages: [{name: one, kind: noop}]\n", k))
		do(err)
	}
	const batch = 1000
	for k := range oldAttempts / 100 / batch {
		all := make([]wire.Attempt, batch)
		for n := range all {
			all[n] = wire.Attempt{ID: fmt.Sprint("new-", k, "-", n), Skill: "7", Correct: n%3 > 0}
		}
		_, err := s.API.SendAttempts(s.Context(), "", fmt.Sprint("student-", k), all)
		do(err)
	}
	for k := range oldVersions / 100 {
		_, err := s.Command(s.Context(), "model", "note", fmt.Sprintf("%s@%d", served, 100*k+1), "looked at")
		do(err)
	}
}

// oldCluster simulates a cluster that has run for years, with finished jobs, model versions and attempts.
type oldCluster struct {
	state *state.Store
	blobs *lake.DirStore
}

func newOldCluster(ctx context.Context, dir string) (*oldCluster, error) {
	blobs, err := lake.OpenDirStore(dir)
	if err != nil {
		return nil, err
	}
	w := &stateText{}
	w.add("meta", json.RawMessage(`{"level": `+fmt.Sprint(wire.FeatureLevel)+`}`))
	for k := range oldJobs {
		addOldJob(w, k)
	}
	w.add("models", wire.Model{Name: served, Versions: oldVersions})
	random := rand.NewChaCha8([32]byte{1})
	for k := range oldVersions {
		weights, _, err := blobs.Put(ctx, io.LimitReader(random, weightBytes))
		if err != nil {
			return nil, err
		}
		w.add("versions", wire.ModelVersion{
			Model: served, Version: k + 1, Stage: wire.Archived, Manifest: weights, Weights: weights, WeightsHash: weights, Engine: "kernels", AUC: 0.8,
		})
	}
	if err := addOldAttempts(ctx, w, blobs); err != nil {
		return nil, err
	}
	c := &oldCluster{state.New(), blobs}
	return c, c.state.Restore(w.end())
}

func addOldJob(w *stateText, k int) {
	at := 1_600_000_000_000 + int64(k)*3_600_000
	id := fmt.Sprintf("nightly-%06d", k)
	w.add("jobs", wire.Job{
		ID: id, Name: "nightly", Kind: "train", Status: wire.Done, Spec: fmt.Sprintf(jobText, "events.csv", Models()[0].spec), SpecHash: lake.Hash([]byte(id)),
		At: at, Submitted: at, Ended: at + 60_000,
	})
	w.add("stages", wire.Stage{
		Job: id, Name: "train", Kind: stagekind.Train, Run: jobfile.Elastic, Tasks: 2, Status: wire.Done, Started: at, Ended: at + 60_000,
		Settings: json.RawMessage(`{"hidden":96,"epochs":40}`), Result: json.RawMessage(fmt.Sprintf(`{"auc":0.%d,"weights_sha256":"%s"}`, 70000+k%9999, lake.Hash([]byte(id)))),
	})
}

func addOldAttempts(ctx context.Context, w *stateText, blobs lake.Blobs) error {
	r := rand.New(rand.NewPCG(1, 2))
	for first := 1; first < oldAttempts; first += segment {
		all := make([]wire.Attempt, segment)
		for k := range all {
			all[k] = wire.Attempt{
				Seq: uint64(first + k), ID: fmt.Sprintf("%016x", r.Uint64()), Student: fmt.Sprint("student-", r.IntN(10_000)),
				Skill: fmt.Sprint(r.IntN(100)), Correct: r.IntN(3) > 0, Time: 1_600_000_000_000_000 + int64(first+k)*1_000_000,
			}
		}
		s, err := attempts.WriteSegment(ctx, blobs, all)
		if err != nil {
			return err
		}
		w.add("attempt_segments", s)
	}
	w.add("attempt_log", wire.AttemptLog{Last: oldAttempts, Sealed: oldAttempts})
	return nil
}

// stateText builds a cluster state in the snapshot format.
type stateText struct {
	bytes.Buffer
	count int
	err   error
}

func (w *stateText) add(table string, record any) {
	if w.count == 0 {
		fmt.Fprintf(w, "{\"version\":%d}\n", wire.FeatureLevel)
	}
	text, err := json.Marshal(record)
	if err != nil {
		w.err = err
	}
	fmt.Fprintf(w, "{\"table\":%q,\"record\":%s}\n", table, text)
	w.count++
}

func (w *stateText) end() io.Reader {
	if w.err != nil {
		return strings.NewReader(w.err.Error())
	}
	fmt.Fprintf(w, "{\"end\":true,\"count\":%d}\n", w.count)
	return w
}

// Snapshot returns the state and the blob list for backup.SaveTo.
func (c *oldCluster) Snapshot(context.Context) (*client.Snapshot, error) {
	v := c.state.Read()
	hashes, err := c.blobs.List("", oldVersions+oldAttempts/segment+1)
	from, to := io.Pipe()
	go func() {
		_, err := v.WriteTo(to)
		to.CloseWithError(err)
	}()
	return &client.Snapshot{
		SnapshotPoint: wire.SnapshotPoint{Taken: 1, Cluster: "old", Level: v.Level(), Index: 1, Contents: v.Contents()},
		Hashes:        hashes, State: from, Closer: from,
	}, err
}

// GetBlob opens one of the cluster's blobs.
func (c *oldCluster) GetBlob(ctx context.Context, hash string) (io.ReadCloser, error) {
	return c.blobs.Get(ctx, hash)
}
