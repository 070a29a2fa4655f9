package erasure

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/format/scores"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dkt/feature"
)

// storedRuns is a leader whose jobs store datasets, features and scores.
type storedRuns struct {
	*leader
	masker *mask.Masker
}

type namedHashes = map[string]string

// erasingBlobs is a store that no longer has the files that an erasure has removed.
type erasingBlobs struct {
	lake.Blobs
	isErased func(hash string) bool
}

func (b erasingBlobs) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	if b.isErased(hash) {
		return nil, lake.ErrNotFound
	}
	return b.Blobs.Get(ctx, hash)
}

func newStoredRuns(t *testing.T, level int) *storedRuns {
	t.Helper()
	r := &storedRuns{leader: newLeader(t, level), masker: mask.New([]byte(mask.DefaultKey))}
	r.Blobs = erasingBlobs{Blobs: r.Blobs, isErased: func(hash string) bool { return r.State.Read().IsErased(hash) }}
	r.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w", Session: "s", Resources: wire.Resources{Cores: 9}}})
	return r
}

func (r *storedRuns) expect(what string, got, want any) {
	r.t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		r.t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// runJob runs a job whose first stage has the given result, and returns the job's ID. Further stages stay pending.
func (r *storedRuns) runJob(result wire.TaskResult, stages ...wire.Stage) string {
	r.t.Helper()
	id := fmt.Sprint("job-", r.State.Read().Index())
	for k := range stages {
		stages[k].Name = string(stages[k].Kind)
		stages[k].Tasks = 1
	}
	result.Task = id + "/" + stages[0].Name + "/0"
	r.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: id}, Stages: stages})
	r.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: result.Task, Node: "w", Session: "s"}}})
	result.Token = r.State.Read().Index()
	r.apply(wire.CmdTaskResult, result)
	return id
}

func (r *storedRuns) outputsOf(job string) namedHashes {
	return r.State.Read().Stages(nil, job)[0].Outputs
}

func (r *storedRuns) eraseStudent(student string) {
	r.t.Helper()
	r.apply(wire.CmdForgetStudents, r.command(student))
	r.finish()
}

// writeDataset stores answers of the form "student/item". Their times are 1, 2, and so on.
func (r *storedRuns) writeDataset(answers string) *wire.Dataset {
	events := lake.NewEvents()
	events.Groups = []string{"school"}
	for k, answer := range strings.Fields(answers) {
		student, item, _ := strings.Cut(answer, "/")
		r.check(events.Add(dataplane.Event{
			Student: r.masker.Mask(student), Time: int64(k + 1), Item: item, Skill: "k", Correct: k%2 == 0,
			Groups: dataplane.JoinGroups([]string{"school of " + student}),
		}))
	}
	m, id, err := lake.WriteDataset(r.t.Context(), r.Blobs, events, r.masker.Fingerprint())
	r.check(err)
	return &wire.Dataset{ID: id, Name: "daily", Mask: m.Mask, Sites: &dataplane.StudentSites{}}
}

func (r *storedRuns) importAnswers(answers string) string {
	d := r.writeDataset(answers)
	r.runJob(wire.TaskResult{Outputs: namedHashes{"dataset": d.ID}, Dataset: d}, wire.Stage{Kind: stagekind.Import})
	return d.ID
}

// computeFeatures runs a job that makes the pipeline's current set, and returns the job's ID.
func (r *storedRuns) computeFeatures(answers string, cut int64, pending ...wire.Stage) string {
	ctx := r.t.Context()
	set := &lake.FeatureSet{Dataset: r.importAnswers(answers), Mask: r.masker.Fingerprint(), Cut: cut}
	m, err := lake.ReadManifest(ctx, r.Blobs, set.Dataset)
	r.check(err)
	users := set.NewTable(feature.Users, []string{"student"}, feature.UserTable(nil))
	items := feature.NewCollector()
	for k, part := range m.Parts {
		var rows []feature.UserRow
		r.check(m.ReadPartStudents(ctx, r.Blobs, k, func(events []dataplane.Event) error {
			events = slices.DeleteFunc(events, func(e dataplane.Event) bool { return cut != 0 && e.Time >= cut })
			if len(events) > 0 {
				rows = append(rows, feature.UserRow{Student: strings.Clone(events[0].Student), Answers: int64(len(events))})
				items.Add(events[0].Student, events)
				set.Events += int64(len(events))
				set.Students++
			}
			return nil
		}))
		r.check(users.Write(ctx, r.Blobs, feature.UserTable(rows)))
		set.Sources = append(set.Sources, part.Hash)
	}
	rows, fit, err := items.Fit(ctx, func(int) {})
	r.check(err)
	set.Fit = lake.ItemFit(fit)
	table := feature.ItemTable(rows)
	r.check(set.NewTable(feature.Items, []string{"item"}, table).Write(ctx, r.Blobs, table))
	id, err := lake.WriteFeatures(ctx, r.Blobs, set)
	r.check(err)
	stage := wire.Stage{Kind: stagekind.Features, Line: state.FeatureSeries("daily"), Inputs: namedHashes{"dataset": set.Dataset}}
	result := wire.TaskResult{Outputs: namedHashes{"features": id}, Features: &wire.FeatureSet{ID: id, Name: "daily", Dataset: set.Dataset}}
	return r.runJob(result, append([]wire.Stage{stage}, pending...)...)
}

func (r *storedRuns) featuresOf(job string) *lake.FeatureSet {
	r.t.Helper()
	set, err := lake.ReadFeatureSet(r.t.Context(), r.Blobs, r.outputsOf(job)["features"])
	r.check(err)
	return set
}

func (r *storedRuns) itemsOf(job string) *dataplane.Table {
	r.t.Helper()
	items, err := r.featuresOf(job).Table(feature.Items).Read(r.t.Context(), r.Blobs, 0)
	r.check(err)
	return items
}

func (r *storedRuns) writeScores(students ...string) string {
	var part bytes.Buffer
	w, err := scores.NewWriter(&part, scores.Header{Model: "tutor", Mask: r.masker.Fingerprint()})
	r.check(err)
	for _, student := range students {
		r.check(w.Write(r.masker.Mask(student), []scores.Skill{{Name: "skill of " + student, P: 0.5, Mastery: scores.None}}))
	}
	r.check(w.Flush())
	hash, err := lake.Write(r.t.Context(), r.Blobs, part.Bytes())
	r.check(err)
	return hash
}
