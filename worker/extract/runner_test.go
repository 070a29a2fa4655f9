package extract

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/worker/stage"
	"cohort/worker/task"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m)
}

// allTasks adds the stages that read a dataset.
func allTasks() task.Table {
	all := Tasks()
	maps.Copy(all, stage.Tasks())
	return all
}

// stageRunner runs stages on a blob store in memory.
type stageRunner struct {
	t    *testing.T
	env  task.Env
	log  bytes.Buffer
	seen []wire.Progress
	at   int64 // time of the run, Unix milliseconds
}

func newStageRunner(t *testing.T) *stageRunner {
	b := &stageRunner{t: t}
	b.env = task.Env{
		Blobs:    lake.NewMemory(),
		Progress: func(p wire.Progress) { b.seen = append(b.seen, p) },
		Logger:   slog.New(slog.NewTextHandler(&b.log, nil)),
	}
	return b
}

func (b *stageRunner) put(text string) string {
	hash, _, err := b.env.Blobs.Put(b.t.Context(), strings.NewReader(text))
	if err != nil {
		b.t.Fatal(err)
	}
	return hash
}

// stageTimeout is how long a stage may take on a busy machine.
const stageTimeout = 5 * time.Minute

func (b *stageRunner) run(kind stagekind.Kind, settings any, inputs map[string]string) (wire.TaskResult, error) {
	return b.runAs(currentVersion(kind), kind, settings, inputs)
}

// currentVersion returns the version of a stage at the newest feature level.
func currentVersion(kind stagekind.Kind) int { return stagekind.VersionAt(kind, featurelevel.Newest) }

// storedWith returns the value of wire.Assignment.Stored for an extraction with these settings, or nil if hash is empty.
func storedWith(hash string, settings json.RawMessage) *wire.StoredExtraction {
	if hash == "" {
		return nil
	}
	return &wire.StoredExtraction{Hash: hash, Settings: settings}
}

// runAs runs the given version of a stage.
func (b *stageRunner) runAs(code int, kind stagekind.Kind, settings any, inputs map[string]string) (wire.TaskResult, error) {
	text, err := json.Marshal(settings)
	if err != nil {
		b.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(b.t.Context(), stageTimeout)
	defer cancel()
	return allTasks().Run(ctx, b.env, wire.Assignment{
		Task: wire.Task{ID: "job/stage/0", Attempt: 1}, At: b.at, Level: featurelevel.Newest,
		Stage: wire.Stage{Job: "job", Name: "stage", Kind: kind, Settings: text, Inputs: inputs, Code: code},
	})
}

const events = "user,problem,skill,correct,time\n" +
	"ann,p1,s1,1,1\nann,p2,s2,0,2\nbob,p1,s1,1,1\nbob,p3,s2,1,3\ncy,p1,s1,0,1\ncy,p2,s2,0,2\n"

func importSettings() wire.ImportSettings {
	return wire.ImportSettings{
		Name: "school", File: "events.csv",
		Columns:  jobfile.Columns{Student: "user", Item: "problem", Skill: "skill", Correct: jobfile.Correct{Column: "correct"}, Time: "time"},
		FoldFile: "folds.csv", FoldStudent: "user", FoldColumn: "fold",
	}
}
