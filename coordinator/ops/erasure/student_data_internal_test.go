package erasure

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
)

func (r *storedRuns) exportStudent(student string) (wire.StudentData, error) {
	return r.serveStudentData(httptest.NewRequest(http.MethodPost, "/", nil), wire.StudentToForget{Student: student, Exact: true})
}

func TestStudentData_HasEachAnswerOnce(t *testing.T) {
	t.Parallel()
	r := newStoredRuns(t, wire.FeatureLevel)
	r.computeFeatures("ben/q1", 0)
	r.computeFeatures("ben/q1 ada/q1", 0)
	r.computeFeatures("ben/q1 ada/q1 ada/q2", 0)
	part := stagekind.ScorePart(dataplane.StudentShard(r.masker.Mask("ada"), dataplane.Parts))
	job := r.runJob(wire.TaskResult{Outputs: namedHashes{part: r.writeScores("ben", "ada")}}, wire.Stage{Kind: stagekind.Score})

	data, err := r.exportStudent("ada")
	r.check(err)
	r.expect("answers", data.Answers, []wire.StoredAnswer{
		{Time: 2, Item: "q1", Skill: "k", Datasets: []string{"daily"}},
		{Time: 3, Item: "q2", Skill: "k", Correct: true, Datasets: []string{"daily"}},
	})
	r.expect("groups", data.Groups, []wire.StoredGroup{{Dataset: "daily", Column: "school", Value: "school of ada"}})
	r.expect("feature sets", len(data.Features), 2)
	score := wire.StoredScore{Skill: "skill of ada", P: new(float32(0.5)), Done: new(false), Known: new(0.0), Stuck: new(false)}
	r.expect("scores", data.Scores, []wire.StoredScores{{Job: job, Model: "tutor", Skills: []wire.StoredScore{score}}})
}

func TestStudentData_HasAttemptsOfEverySpelling(t *testing.T) {
	t.Parallel()
	r := newStoredRuns(t, wire.FeatureLevel)
	r.seal("12", "13", "12.0")
	r.answer("13")
	r.answer("12")
	for name, lookupErr := range map[string]error{"with the index": nil, "without the index": errors.ErrUnsupported} {
		r.Attempts = testLog{Log: r.log, lookupErr: lookupErr}
		data, err := r.exportStudent("12")
		r.check(err)
		var seqs []uint64
		for _, a := range data.Attempts {
			seqs = append(seqs, a.Seq)
		}
		r.expect("attempts "+name, seqs, []uint64{1, 3, 5})
	}
}

func TestStudentData_RefusesUnknownAndErasedStudents(t *testing.T) {
	t.Parallel()
	r := newStoredRuns(t, wire.FeatureLevel)
	r.importAnswers(allAnswers)
	r.apply(wire.CmdForgetStudents, r.command("ada"))
	for student, want := range map[string]wire.Code{"ada": wire.CodeConflict, "nobody": wire.CodeNotFound} {
		_, err := r.exportStudent(student)
		refusal, ok := errors.AsType[*wire.Error](err)
		if !ok {
			t.Fatalf("%s: error = %v, want code %v", student, err, want)
		}
		r.expect(student, refusal.Code, want)
	}
}

// uncountedLog is an attempt log that counts no attempts.
type uncountedLog struct{ AttemptLog }

func (uncountedLog) Count(context.Context, string) (uint64, error) { return 0, nil }

func TestFind_SearchesRevisions(t *testing.T) {
	t.Parallel()
	r := newStoredRuns(t, wire.FeatureLevel)
	r.Attempts = uncountedLog{r.Attempts}
	x := &lake.Extraction{Dataset: r.importAnswers("ben/q1"), Written: r.writeDataset("ben/q1 ada/q1").ID, Moved: 1}
	hash, err := lake.WriteExtraction(t.Context(), r.Blobs, x)
	r.check(err)
	r.runJob(wire.TaskResult{Outputs: namedHashes{"extraction": hash}}, wire.Stage{Kind: stagekind.Extract})

	found, err := r.find(t.Context(), []wire.StudentToForget{{Student: "ada"}})
	r.check(err)
	r.expect("datasets", found[0].Datasets, []string{x.Written})
	data, err := r.exportStudent("ada")
	r.check(err)
	r.expect("answers", data.Answers, []wire.StoredAnswer{{Time: 2, Item: "q1", Skill: "k", Datasets: []string{"stored answers of daily"}}})
}

func TestStudentData_HasHiddenAnswersButNoMarkers(t *testing.T) {
	t.Parallel()
	r := newStoredRuns(t, wire.FeatureLevel)
	hidden := dataplane.Event{Student: r.masker.Mask("ada"), ID: "1", Time: 1, Item: "q1", Skill: "k", State: decision.Hidden}
	excluded := dataplane.Event{Student: hidden.Student, ID: "2", Time: 2, Item: "q2", State: decision.Excluded}
	records := lake.NewEvents()
	defer records.Close()
	r.check(records.Add(hidden))
	r.check(records.Add(excluded))
	_, written, err := lake.WriteDataset(t.Context(), r.Blobs, records, r.masker.Fingerprint())
	r.check(err)
	x := &lake.Extraction{Dataset: r.importAnswers("ben/q1"), Written: written, Omitted: decision.Omitted{Hidden: 1, Markers: 1}}
	hash, err := lake.WriteExtraction(t.Context(), r.Blobs, x)
	r.check(err)
	r.runJob(wire.TaskResult{Outputs: namedHashes{"extraction": hash}}, wire.Stage{Kind: stagekind.Extract})

	data, err := r.exportStudent("ada")
	r.check(err)

	want := wire.StoredAnswer{ID: "1", Time: 1, Item: "q1", Skill: "k", Datasets: []string{"stored answers of daily"}}
	r.expect("answers", data.Answers, []wire.StoredAnswer{want})
}
