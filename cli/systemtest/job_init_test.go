package systemtest

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
)

func TestJobInit_WritesAJobForAFile(t *testing.T) {
	t.Parallel()
	log := write(t, "2026.csv", "learner;topic;ok: $1;date\nann;add;1;2020-05-04\n")
	want := jobfile.Columns{Student: "learner", Skill: "topic", Correct: jobfile.Correct{Column: "ok: $1"}, Time: "date", TimeZone: "Europe/Oslo"}
	for _, kind := range []string{"job", "pipeline"} {
		o := cohort(t, "", unreachable, "job", "init", kind, "--from", log, "--correct", "ok: $1", "--set", "data.columns.time_zone=Europe/Oslo")
		s, err := jobfile.ParseSpec("job.yaml", []byte(o.out))
		if d := cmp.Diff(want, s.Data.Columns); err != nil || d != "" || s.Name != "2026" || s.Data.Events != log {
			t.Errorf("%s: got %+v, %v; columns (-want +got):\n%s", kind, o, err, d)
		}
		if got := jobfile.Warnings([]byte(o.out), time.Time{}); len(got) > 0 || strings.Contains(o.out, "\n  freshness:") || s.Split.By == "time" {
			t.Errorf("%s: got the warnings %q, or settings that need recent dates:\n%s", kind, got, o.out)
		}
	}
	cohort(t, "", unreachable, "job", "init", "worker", "--from", log).expect(t, 2, "configuration file")
	cohort(t, "", unreachable, "job", "init", "--skill", "topic").expect(t, 2, "--from FILE")
	cohort(t, "", unreachable, "job", "init", "--from", log, "--set", "train.seed=1").expect(t, 2, "train.seed")
}

func TestJobInit_PipelineTemplateHasCourseGroupsAndMasterySettings(t *testing.T) {
	t.Parallel()
	text := cohort(t, "", nil, "job", "init", "pipeline").out
	groups := regexp.MustCompile(`groups: \[.*\]`).FindString(text)
	text = strings.NewReplacer("# course:", "course:", "# mastered:", "mastered:", "id: id}", "id: id, "+groups+"}").Replace(text)
	s, err := jobfile.ParseSpec("retrain.yaml", []byte(text))
	if err != nil || s.Course == "" || s.Mastered.Right == 0 || len(s.Data.Columns.Groups) == 0 || s.Register.Model == "dkt" {
		t.Errorf("got %+v, %v; want a course, groups, a mastery target and a model that is not named dkt", s, err)
	}
}

func TestJobInit_TemplatesLeaveTheMaskKeyToTheCluster(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"job", "pipeline", "features", "course"} {
		s, err := jobfile.ParseSpec("job.yaml", []byte(cohort(t, "", nil, "job", "init", kind).out))
		if err != nil {
			t.Fatalf("%s: %v", kind, err)
		}
		if s.Mask.Key != "" {
			t.Errorf("%s: mask.key = %q, want none", kind, s.Mask.Key)
		}
	}
}

func TestJobInit_NamesTheJobAndPrintsTheImportsWarnings(t *testing.T) {
	t.Parallel()
	log := write(t, "Übung größe.csv", "student,skill,correct,time\nann,add,1,1\nann,,1,2\nann,add,0,3\n")
	o := cohort(t, "", unreachable, "job", "init", "--from", log, "--set", "data.filter=[{column: skill, drop: [mul]}]")
	if s, err := jobfile.ParseSpec("job.yaml", []byte(o.out)); err != nil || s.Name != "Ubung-grosse" {
		t.Errorf("got the name %q and error %v, want Ubung-grosse", s.Name, err)
	}
	o.expect(t, 0, "left out: 1 row")
	o.expect(t, 0, "warning: no row has")

	unreadable := write(t, "log.csv", "student,skill,correct,time\nann,add,perhaps,1\n")
	cohort(t, "", unreachable, "job", "init", "--from", unreadable).expect(t, 0, "the import would fail")
}

func TestJobInit_PipelinesAreSetUpForUnattendedRuns(t *testing.T) {
	t.Parallel()
	log := write(t, "log.csv", "student,skill,correct,time\nann,add,1,1\n")
	for _, args := range [][]string{{"course"}, {"pipeline"}, {"pipeline", "--from", log}} {
		text := cohort(t, "", unreachable, append([]string{"job", "init"}, args...)...).out
		s, err := jobfile.ParseSpec("job.yaml", []byte(strings.Replace(text, "# schedule:", "schedule:", 1)))
		if err != nil || s.Register.Keep == 0 || s.Schedule.MinNew == 0 || !s.Gates.AcceptNewer || s.Validate.Freshness != "" || s.Split.TestSpan() != 0 {
			t.Errorf("%q: got %+v, %v; want keep, min_new and accept_newer, and no setting that a holiday breaks", args, s, err)
		}
		if hasDates := len(args) == 1; (s.Split.TrainSpan() > 0) != hasDates {
			t.Errorf("%q: got the training window %q, want a window: %t", args, s.Split.TrainWindow, hasDates)
		}
	}
}
