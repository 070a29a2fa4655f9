package erasure_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/erasure"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

const (
	uploadOfBen   = "order_id,user_id,problem_id,skill_id,correct,tutor\n1,ben,q,s,1,cem\n"
	uploadWithAda = uploadOfBen + "2,ada,q,s,1,cem\n"
	uploadOfTutor = uploadOfBen + "2,ben,q,s,1,ada\n"
	brokenUpload  = "PK\x03\x04 truncated"
)

// uploadUse makes the state reference an upload.
type uploadUse func(c *cluster, hash string)

// submitReader submits a job that reads an upload, and returns the job's ID.
func (c *cluster) submitReader(job wire.Job, inputs map[string]string, student string, source jobfile.SourceSpec) string {
	c.t.Helper()
	set := wire.ExtractSettings{Source: source}
	set.Columns = settings.DefaultColumns()
	set.Columns.Student = student
	set.FoldStudent = "pupil"
	text, err := json.Marshal(set)
	if err != nil {
		c.t.Fatal(err)
	}
	job.ID = fmt.Sprint("job-", c.index)
	job.Name = "nightly"
	stages := []wire.Stage{{Name: "s", Kind: stagekind.Extract, Tasks: 1, Inputs: inputs, Settings: text}}
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: stages})
	return job.ID
}

// finishReader ends a job with a dataset of the given students.
func (c *cluster) finishReader(id string, students ...string) {
	c.t.Helper()
	c.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: id + "/s/0", Node: "w", Session: "s"}}})
	_, record := c.dataset(students...)
	c.end(id, c.index, map[string]string{"dataset": record.ID}, record)
}

func importedAs(input, student string, inDataset ...string) uploadUse {
	return func(c *cluster, hash string) {
		id := c.submitReader(wire.Job{}, map[string]string{input: hash}, student, jobfile.SourceSpec{})
		c.finishReader(id, inDataset...)
	}
}

func stoppedAs(job wire.Job, student string) uploadUse {
	return func(c *cluster, hash string) {
		id := c.submitReader(job, map[string]string{"events": hash}, student, jobfile.SourceSpec{})
		c.apply(wire.CmdStopJob, wire.StopJob{Job: id})
	}
}

func joinedWithAttempts(c *cluster, hash string) {
	id := c.submitReader(wire.Job{}, map[string]string{"events": hash}, "user_id", jobfile.SourceSpec{Kind: settings.Attempts})
	c.finishReader(id, "ada", "ben")
}

func jobFileReading(hash string) string {
	return "name: nightly\nkind: features\ndata: {events: 'sha256:" + hash + "'}\n"
}

func scheduledWith(extraKeys string) uploadUse {
	return func(c *cluster, hash string) {
		when := jobfile.ScheduleSpec{Cron: "0 3 * * 1", Zone: "UTC"}.Filled()
		schedule := wire.Schedule{Name: "nightly", Spec: jobFileReading(hash) + extraKeys, When: when}
		c.apply(wire.CmdPutSchedule, wire.PutSchedule{Schedule: schedule})
	}
}

func namedInJobFile(c *cluster, hash string) {
	id := c.submitReader(wire.Job{Spec: jobFileReading(hash)}, nil, "", jobfile.SourceSpec{})
	c.finishReader(id, "ben")
}

// fateOfUpload runs passes until they find nothing, and says what they did to an upload.
func (c *cluster) fateOfUpload(hash string) string {
	c.t.Helper()
	fate := "kept"
	for range 5 {
		f := c.find()
		if f.IsEmpty() {
			return fate
		}
		if _, ok := f.Replaced[hash]; ok {
			fate = "unlinked"
		}
		if fate == "unlinked" && slices.Contains(f.Removed, hash) {
			fate = "banned"
		}
		c.apply(wire.CmdErase, f.Erase)
	}
	return "never settled"
}

func TestUploads_AreJudgedByTheirRows(t *testing.T) {
	t.Parallel()
	imported := importedAs("events", "user_id", "ben")
	benchmark := stoppedAs(wire.Job{Role: wire.Benchmark}, "user_id")
	scheduled := scheduledWith("")
	type uses = []uploadUse
	for _, tc := range []struct {
		name, content, want string
		uses                uses
		isLater             bool // the file arrives after the erasure has ended
	}{
		{name: "filtered or corrected rows", content: uploadWithAda, uses: uses{imported}, want: "banned"},
		{name: "other column", content: uploadOfTutor, uses: uses{imported}, want: "kept"},
		{name: "second mapping", content: uploadOfTutor, uses: uses{imported, importedAs("events", "tutor", "cem"), imported}, want: "banned"},
		{name: "malformed row", content: uploadOfBen + "2,ada\n", uses: uses{imported}, want: "unlinked"},
		{name: "student only in attempts", content: uploadOfBen, uses: uses{joinedWithAttempts}, want: "kept"},
		{name: "folds", content: "pupil,fold\nada,1\n", uses: uses{importedAs("folds", "user_id", "ben")}, want: "banned"},
		{name: "folds of others", content: "pupil,fold\nben,1\n", uses: uses{importedAs("folds", "user_id", "ada")}, want: "kept"},
		{name: "stopped benchmark", content: uploadOfBen, uses: uses{benchmark}, want: "kept"},
		{name: "stopped benchmark after import", content: uploadOfTutor, uses: uses{imported, benchmark}, want: "kept"},
		{name: "stopped with the student", content: uploadWithAda, uses: uses{benchmark}, want: "unlinked"},
		{name: "unreadable", content: brokenUpload, uses: uses{benchmark}, want: "unlinked"},
		{name: "wrong column", content: uploadWithAda, uses: uses{stoppedAs(wire.Job{}, "tutor")}, want: "unlinked"},
		{name: "corrected mapping", content: uploadOfTutor, uses: uses{stoppedAs(wire.Job{}, "typo"), imported}, want: "kept"},
		{name: "schedule", content: uploadWithAda, uses: uses{scheduled}, want: "banned"},
		{name: "schedule of others", content: uploadOfTutor, uses: uses{scheduled}, want: "kept"},
		{name: "invalid schedule", content: uploadWithAda, uses: uses{scheduledWith("unknown: 1")}, want: "unlinked"},
		{name: "job file", content: uploadWithAda, uses: uses{namedInJobFile}, want: "banned"},
		{name: "later", content: uploadWithAda, uses: uses{scheduled, imported}, isLater: true, want: "banned"},
		{name: "later and not yet run", content: uploadWithAda, uses: uses{scheduled}, isLater: true, want: "kept"},
		{name: "later and unreadable", content: brokenUpload, uses: uses{benchmark}, isLater: true, want: "kept"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t)
			hash := c.write(tc.content)
			if tc.isLater {
				c.forget("ada")
				c.apply(wire.CmdErase, c.find().Erase)
			}
			for _, use := range tc.uses {
				use(c, hash)
			}
			if !tc.isLater {
				c.forget("ada")
			}
			wantDue := tc.want != "kept"
			if got := erasure.HasErasableUploads(t.Context(), c.state.Read(), c.blobs); got != wantDue {
				t.Errorf("a pass is due: got %t, want %t", got, wantDue)
			}
			if got := c.fateOfUpload(hash); got != tc.want {
				t.Errorf("the upload is %s, want %s", got, tc.want)
			}
		})
	}
}

func TestUploads_DelayErasureWhileJobReadsThem(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.forget("ada")
	hash := c.write(uploadWithAda)
	id := c.submitReader(wire.Job{}, map[string]string{"events": hash}, "user_id", jobfile.SourceSpec{})
	if f := c.find(); !f.IsEmpty() {
		t.Errorf("during the job: got %+v, want nothing", f)
	}
	c.finishReader(id, "ben")
	if got := c.fateOfUpload(hash); got != "banned" {
		t.Errorf("after the job: the upload is %s, want banned", got)
	}
}

// watchedUpload counts the reads of one blob, and makes them fail with err.
type watchedUpload struct {
	lake.Blobs
	hash  string
	reads int
	err   error
}

func (w *watchedUpload) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	if hash == w.hash && w.err != nil {
		return nil, w.err
	}
	if hash == w.hash {
		w.reads++
	}
	return w.Blobs.Get(ctx, hash)
}

func TestUploads_AreReadOncePerBatchAndSurviveOutages(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	blobs := &watchedUpload{Blobs: c.blobs, hash: c.write(uploadOfBen), err: errors.New("a coordinator is down")}
	for range 3 {
		importedAs("events", "user_id", "ben")(c, blobs.hash)
	}
	find := erasure.NewSearch(blobs)
	c.forget("ada")
	if _, err := find(t.Context(), c.state.Read(), time.UnixMilli(1)); !errors.Is(err, blobs.err) {
		t.Fatalf("error = %v, want %v", err, blobs.err)
	}
	blobs.err = nil
	for batch, student := range []string{"di", "eve"} {
		c.forget(student)
		for range 3 {
			if _, err := find(t.Context(), c.state.Read(), time.UnixMilli(1)); err != nil {
				t.Fatal(err)
			}
		}
		if blobs.reads != batch+1 {
			t.Errorf("reads = %d, want %d", blobs.reads, batch+1)
		}
	}
}

func TestPreview_FindsStudentOnlyInUploads(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	importedAs("events", "user_id", "ben")(c, c.write(uploadWithAda+"3,di\n"))
	stoppedAs(wire.Job{}, "user_id")(c, c.write(brokenUpload))
	students := []wire.StudentToForget{{Student: "ada"}, {Student: "ben"}, {Student: "cem"}, {Student: "di"}}
	found := []wire.FoundStudent{{}, {Attempts: 1}, {}, {}}
	if err := erasure.FindOnlyInUploads(t.Context(), c.state.Read(), c.blobs, students, found); err != nil {
		t.Fatal(err)
	}
	for k, want := range []bool{true, false, false, false} {
		if got := found[k].OnlyInUploads; got != want {
			t.Errorf("%s: OnlyInUploads = %t, want %t", students[k].Student, got, want)
		}
	}
}
