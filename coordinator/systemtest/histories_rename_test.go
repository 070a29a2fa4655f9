package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
)

// keepOnly replaces the files of a lake with one file that has each student's answers [from, to).
func (c fedCourse) keepOnly(dir string, from, to int) {
	book := classWith(to)
	for student, answers := range book {
		book[student] = answers[from:]
	}
	c.must(os.RemoveAll(dir))
	c.must(os.Mkdir(dir, 0o700))
	c.must(os.WriteFile(filepath.Join(dir, editionName(to)), book.csv(), 0o600))
}

func (c fedCourse) rename(from, to string, keys ...string) {
	c.t.Helper()
	c.done(c.api.DeleteSchedule(c.t.Context(), from, wire.CheckRequest{}))
	c.run(fedPipeline(to, append(keys, monthly)...))
	if got := c.histories().Pipeline; got != to {
		c.t.Fatalf("pipeline %s feeds the model, want %s", got, to)
	}
}

func TestHistories_KeepExpiredAnswersAcrossRenames(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		dir := t.TempDir()
		source := c.lakeWith(dir, classWith(20))
		c.run(fedPipeline("a", monthly, alwaysPromoted, source))
		c.keepOnly(dir, 20, 22)
		c.rename("a", "b", alwaysPromoted, source)
		c.expect(2, 22, "")
		c.done(c.api.RollBackDeployment(t.Context(), "latin", wire.TrafficRequest{}))
		c.expect(1, 22, "")

		c.keepOnly(dir, 22, 24)
		c.rename("b", "a", failingGate, source)
		c.expect(1, 24, "")

		c.keepOnly(dir, 24, 26)
		edited := strings.Replace(source, "kind: lake", "kind: lake, from: 1999-01-01", 1)
		c.rename("a", "c", failingGate, edited)
		c.expect(1, 26, "")
	})
}

func TestHistories_OutliveTheJobsOfAFormerName(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		dir := t.TempDir()
		source := c.lakeWith(dir, classWith(20))
		first := c.run(fedPipeline("a", monthly, alwaysPromoted, source))
		c.rename("a", "b", alwaysPromoted, source) // the source has nothing new
		c.expect(2, 20, "")
		c.keepOnly(dir, 20, 21)
		c.done(c.api.TriggerSchedule(t.Context(), "b")) // version 1 is then no longer the target of a rollback
		c.expect(3, 21, "")
		c.done(c.api.ForgetStudents(t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: "learner002"}}}))
		c.shutDownFor(2 * time.Hour)
		c.done(c.api.DeleteVersion(t.Context(), wire.DeleteVersion{Model: "latin", Version: 1}))
		c.done(c.api.DeleteJob(t.Context(), first, wire.DeleteRequest{}))
		c.shutDownFor(26 * time.Hour)
		c.must(c.collectGarbage(nil, 0))

		c.keepOnly(dir, 21, 22)
		c.rename("b", "c", failingGate, source)
		dataset, _ := c.view().Dataset(nil, c.histories().Dataset)
		if want := int64(22 * (firstClassSize - 1)); dataset.Events != want {
			t.Errorf("got %d answers, want %d", dataset.Events, want)
		}
	})
}
