package systemtest

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
	"cohort/dkt/simulate"
	"cohort/worker"
	"cohort/worker/collective"
)

// trainer is a cluster of one coordinator and one real worker.
type trainer struct {
	t    *testing.T
	node *coordinator.Node
	api  *client.Client
}

func newTrainer(t *testing.T) *trainer {
	t.Helper()
	n := startSingle(t, t.TempDir(), longLease)
	api := client.New([]string{n.Addr()}, client.Options{Actor: "w1", Patience: time.Minute})
	w, err := worker.Start(context.WithoutCancel(t.Context()), worker.Config{
		ID: "w1", DataDir: t.TempDir(), API: api, Blobs: api.Blobs(lake.ErrNotFound, lake.ErrCorrupt), Listener: listen(t),
		Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		},
		Resources: wire.Resources{Cores: 2, MemoryMB: 4000}, Timings: collective.DefaultTimings(), Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := w.Close(); err != nil {
			t.Error(err)
		}
		api.Close()
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	return &trainer{t, n, api}
}

// run uploads events and runs a pipeline on them that promotes the model "dkt" to production.
func (h *trainer) run(events string) wire.JobView {
	h.t.Helper()
	hash, err := lake.Write(h.t.Context(), h.api.Blobs(), []byte(events))
	if err != nil {
		h.t.Fatal(err)
	}
	made, err := h.api.Submit(h.t.Context(), fmt.Sprintf(`name: weekly
kind: pipeline
data: {events: "sha256:%s", events_name: events.csv}
split: {test: 0.3, valid: 0.3, seed: 1}
model: {embed: 8, hidden: 8, dropout: 0.1}
train: {workers: 1, batch: 8, epochs: 2}
register: {model: dkt, promote: true}
gates: {auc: 0.1, accuracy: 0.1, improvement: 0}
`, hash))
	if err != nil {
		h.t.Fatal(err)
	}
	return h.await(made.ID)
}

// await waits until a job has succeeded.
func (h *trainer) await(id string) wire.JobView {
	h.t.Helper()
	j := waitJob(h.t, h.api, id, func(j wire.JobView) bool { return j.Status.Final() })
	if j.Status != wire.Done {
		h.t.Fatalf("job %s %s: %s", id, j.Status, j.Reason)
	}
	return j
}

// without removes a student's rows from a CSV text. The second column holds the student's ID.
func without(events, student string) string {
	var kept []string
	for row := range strings.Lines(events) {
		if strings.Split(row, ",")[1] != student {
			kept = append(kept, row)
		}
	}
	return strings.Join(kept, "")
}

// When a student is erased, a model that was trained on her data is replaced. The new model has the same weights as a
// model that a fresh cluster trains without her, and an erasure certificate confirms this.
func TestErasure_RetrainsModelWithoutStudent(t *testing.T) {
	if testing.Short() {
		t.Skip("it trains three models, which takes minutes with the race detector")
	}
	t.Parallel()
	const student = "7"
	var csv bytes.Buffer
	if _, err := simulate.WriteCSV(&csv, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3}); err != nil {
		t.Fatal(err)
	}
	h := newTrainer(t)
	h.run(csv.String())
	old, err := h.api.Version(t.Context(), "dkt", "1")
	if err != nil || old.Stage != wire.Production {
		t.Fatalf("%+v, %v", old, err)
	}
	if _, err := h.api.ForgetStudents(t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: student}}}); err != nil {
		t.Fatal(err)
	}
	if _, err := h.api.Erasure(t.Context(), student); code(err) != wire.CodeConflict || !strings.Contains(err.Error(), "not available yet") {
		t.Errorf("before anything is erased: %v", err)
	}
	fresh := newTrainer(t)
	fresh.run(without(csv.String(), student))
	want, err := fresh.api.Version(t.Context(), "dkt", "1")
	if err != nil {
		t.Fatal(err)
	}
	h.checkCertificate(student, old.WeightsHash, want.WeightsHash)

	next, err := h.api.Version(t.Context(), "dkt", string(wire.Production))
	if err != nil || next.Version != 2 || next.WeightsHash != want.WeightsHash || next.WeightsHash == old.WeightsHash {
		t.Errorf("in production is %+v, want the weights %s of a fresh cluster, %v", next.ModelVersion, want.WeightsHash, err)
	}
	for version, want := range map[int]string{1: "dkt@1 cannot be reproduced: it was trained on erased students", 2: "the uploaded file was deleted"} {
		if _, err := h.api.Reproduce(t.Context(), "dkt", version); code(err) != wire.CodeConflict || !strings.Contains(err.Error(), want) {
			t.Errorf("version %d is reproduced: %v", version, err)
		}
	}
	if _, err := h.api.Promote(t.Context(), wire.Promote{Model: "dkt", Version: 1, Rollback: true}); code(err) != wire.CodeConflict {
		t.Errorf("a rollback to the old version: %v", err)
	}
}

// checkCertificate waits for a student's erasure certificate, and checks the weight hashes in it.
func (h *trainer) checkCertificate(student, old, current string) {
	h.t.Helper()
	var signed wire.SignedErasure
	poll.UntilNoError(h.t, "the certificate", func() (err error) {
		signed, err = h.api.Erasure(h.t.Context(), student)
		if err != nil && code(err) != wire.CodeConflict {
			h.t.Fatal(err)
		}
		return err
	})
	keys, err := h.api.Keys(h.t.Context())
	if err != nil {
		h.t.Fatal(err)
	}
	c, err := signed.Open(keys[0].Public)
	if err != nil || !c.IsOf(student) || c.IsOf("8") || len(c.Models) != 1 || len(c.Models[0].Forgotten) != 1 || c.Models[0].Forgotten[0].WeightsHash != old ||
		c.Models[0].Current == nil || c.Models[0].Current.WeightsHash != current || c.Models[0].Current.Students != 59 {
		h.t.Fatalf("%+v, %v", c, err)
	}
	if got, want := c.Models[0].Current.ReadingLevel, featurelevel.MissingMarkers; got != want {
		h.t.Errorf("reading level = %d, want %d", got, want)
	}
	for k := range signed.Certificate {
		altered := signed
		altered.Certificate = bytes.Clone(signed.Certificate)
		altered.Certificate[k] ^= 1
		if _, err := altered.Open(keys[0].Public); err == nil {
			h.t.Fatalf("byte %d was changed, and the certificate still verifies", k)
		}
	}
	if _, err := h.api.Erasure(h.t.Context(), "8"); code(err) != wire.CodeNotFound {
		h.t.Errorf("of somebody who is not forgotten: %v", err)
	}
}
