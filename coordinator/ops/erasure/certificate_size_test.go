package erasure_test

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/erasure"
	"cohort/coordinator/service"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestCertificates_StaySmallAfterAYearOfNightlyExports(t *testing.T) {
	t.Parallel()
	const students, nights, limit = 500, 365, 3_000_000
	c := newCluster(t)
	var ids []string
	for k := range students + 12 {
		ids = append(ids, fmt.Sprint("student-", k))
	}
	var d *wire.Dataset
	for night := range nights {
		if night%31 == 0 {
			_, d = c.dataset(ids[:students+1+night/31]...)
		}
		run := time.Date(2026, 1, 1+night, 2, 0, 0, 0, time.UTC).Format("20060102T1504Z")
		c.runExport("algebra", run, d)
		c.apply(wire.CmdRecordDownload, wire.RecordDownload{Job: "algebra-" + run, Dataset: d.ID, Content: wire.DescribeTable("users", d.ID)})
	}
	_, remaining := c.dataset(ids[students:]...)
	c.addModelTrainedOn(d, d, d, remaining)

	for _, id := range ids[:students] {
		c.forget(id)
	}
	before := len(c.snapshotText())
	c.commitAllPasses()
	key := c.signCertificates()
	growth := len(c.snapshotText()) - before
	t.Logf("the state grew by %d bytes", growth)
	if growth > limit {
		t.Errorf("the state grew by %d bytes, want at most %d", growth, limit)
	}

	v := c.state.Read()
	for _, record := range v.ForgottenStudents(nil) {
		signed, ok := v.Erasure(nil, record)
		if !ok {
			t.Fatalf("record %s has no certificate", record.ID)
		}
		certificate, err := signed.Open(key)
		c.failOn(err)
		if certificate.Signed == 0 {
			t.Fatal("signed_ms = 0, want the time of the signature")
		}
		if want := "(listed as exports): 730."; !strings.Contains(certificate.Statement, want) {
			t.Fatalf("statement = %q, want it to contain %q", certificate.Statement, want)
		}
		if got := certificate.Models[0].Current.JobFile; !strings.Contains(got, "rekt") {
			t.Fatalf("job file = %q, want the job file of a rekt model", got)
		}
	}
}

func (c *cluster) failOn(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) snapshotText() string {
	c.t.Helper()
	var text strings.Builder
	_, err := c.state.Read().WriteTo(&text)
	c.failOn(err)
	return text.String()
}

// restoreWithRecord adds a record to a table of the state.
func (c *cluster) restoreWithRecord(table string, record any) {
	c.t.Helper()
	added, err := json.Marshal(map[string]any{"table": table, "record": record})
	c.failOn(err)
	lines := strings.Split(strings.TrimSpace(c.snapshotText()), "\n")
	lines[len(lines)-1] = string(added)
	lines = append(lines, fmt.Sprintf(`{"end":true,"count":%d}`, len(lines)-1), "")
	c.failOn(c.state.Restore(strings.NewReader(strings.Join(lines, "\n"))))
}

// addModelTrainedOn adds a model with one version for each dataset. The last version is in production.
func (c *cluster) addModelTrainedOn(datasets ...*wire.Dataset) {
	c.t.Helper()
	job := wire.Job{ID: "training", Name: "tutor", Spec: "{name: tutor, kind: pipeline, source: {kind: attempts}, model: {kind: rekt}}"}
	spec, err := jobfile.ParseStored("job file", job.Spec)
	c.failOn(err)
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Tasks: 1}}})
	c.apply(wire.CmdStopJob, wire.StopJob{Job: job.ID})
	c.restoreWithRecord("models", wire.Model{Name: "tutor", Versions: len(datasets), Production: len(datasets)})
	for k, d := range datasets {
		manifest, err := json.Marshal(wire.ModelManifest{Model: "tutor", Dataset: d.ID, Spec: spec.Model, Train: spec.Train})
		c.failOn(err)
		version := wire.ModelVersion{Model: "tutor", Version: k + 1, Job: job.ID, Manifest: c.write(string(manifest))}
		version.Weights = c.write(fmt.Sprint("weights ", k))
		version.WeightsHash = version.Weights
		if version.Version == len(datasets) {
			version.Stage = wire.Production
		}
		c.restoreWithRecord("versions", version)
	}
}

// signCertificates issues the due certificates, and returns the public key.
func (c *cluster) signCertificates() ed25519.PublicKey {
	c.t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	c.failOn(err)
	c.apply(wire.CmdPutKey, wire.PutKey{Key: wire.SigningKey{ID: wire.KeyID(public), Public: public, Owner: "c1"}})
	propose := func(_ context.Context, env wire.Envelope) (wire.Outcome, error) {
		c.index++
		return c.state.Apply(c.index, env), nil
	}
	core := service.Core{ID: "c1", State: c.state, Blobs: c.blobs, Sign: private, Now: time.Now, Propose: propose}
	c.failOn(erasure.SignDueCertificates(c.t.Context(), core))
	return public
}
