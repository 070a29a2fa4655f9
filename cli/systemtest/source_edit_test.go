//go:build linux

package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

const lessonColumns = "columns: {student: pupil, item: task, skill: topic, correct: right, time: at}"

// lessonLog returns 200 answers of 40 students on a day of March 2024. Each topic has 50 answers, and so has each room.
func lessonLog(day int) string {
	var log strings.Builder
	log.WriteString("pupil,task,topic,right,at,room\n")
	for k := range 200 {
		topic := (k + k/40) % 4
		fmt.Fprintf(&log, "pupil-%d,q%d,t%d,%t,2024-03-%02dT%02d:%02d:00,r%d\n", k%40, topic+4*(k%3), topic, (k+day)%7 < 5, day, 8+k/60, k%60, k%4)
	}
	return log.String()
}

// lessonLake is a pipeline that reads one file for each day.
type lessonLake struct {
	t                   *testing.T
	url, name, dir, job string
}

// newLessonLake returns a pipeline that has read days 1 and 2.
func newLessonLake(t *testing.T, url string) *lessonLake {
	t.Helper()
	l := &lessonLake{t: t, url: url, name: strings.ToLower(filepath.Base(t.Name())), dir: t.TempDir()}
	l.job = pipelineOf(fmt.Sprintf("source: {kind: lake, lake: {url: %q, pattern: 'day*.csv'}}", l.dir),
		"data: {"+lessonColumns+"}", "validate: {drift: false}", "register: {model: "+l.name+"}")
	l.put(1, lessonLog(1))
	l.put(2, lessonLog(2))
	l.run(extractCounts{400, 400, 0})
	return l
}

func (l *lessonLake) path(day int) string { return filepath.Join(l.dir, fmt.Sprintf("day%d.csv", day)) }

func (l *lessonLake) put(day int, text string) {
	l.t.Helper()
	if err := os.WriteFile(l.path(day), []byte(text), 0o600); err != nil {
		l.t.Fatal(err)
	}
}

func (l *lessonLake) expire(day int) {
	l.t.Helper()
	if err := os.Remove(l.path(day)); err != nil {
		l.t.Fatal(err)
	}
}

// submit starts a regular run. It writes the keys into the job file, because overriding them would make the run an experiment.
func (l *lessonLake) submit(set ...string) wire.JobView {
	l.t.Helper()
	spec, err := jobfile.ParseSpec("job file", []byte(l.job), append([]string{"name=" + l.name, "mask.key=public"}, set...)...)
	if err != nil {
		l.t.Fatal(err)
	}
	text, err := spec.Text()
	if err != nil {
		l.t.Fatal(err)
	}
	return final(l.t, cohort(l.t, text, nil, "job", "run", "-", "-q", "-o", "json", "--addr", l.url))
}

func (l *lessonLake) run(want extractCounts, set ...string) wire.JobView {
	l.t.Helper()
	j := l.submit(set...)
	if got := extractCountsOf(l.t, j); got != want || j.Status != wire.Done {
		l.t.Fatalf("with %q: got %+v and status %s (%s), want %+v", set, got, j.Status, j.Reason, want)
	}
	return j
}

func (l *lessonLake) fail(reason string, set ...string) {
	l.t.Helper()
	if j := l.submit(set...); j.Status != wire.Failed || !strings.Contains(j.Reason, reason) {
		l.t.Fatalf("with %q: got status %s (%s), want a failure with %q", set, j.Status, j.Reason, reason)
	}
}

func TestSourceEdit_KeepsOrCountsStoredAnswers(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	url := startCluster(t, 1).URL()
	const (
		wider    = "source.lake.pattern=d*.csv"
		narrower = "source.lake.pattern=day2*.csv"
		zone     = "data.columns.time_zone=Asia/Tokyo"
		room     = "data.filter=[{column: room, drop: [r0]}]"
		stop     = "would lose 200 earlier answers"
	)
	otherKey := "mask.key=file:" + write(t, "key", "another key for the same students")
	for name, play := range map[string]func(l *lessonLake){
		"WiderPatternAndBack": func(l *lessonLake) {
			l.expire(1)
			l.run(extractCounts{400, 0, 0}, wider)
			l.put(3, lessonLog(3))
			l.run(extractCounts{600, 200, 0}, wider)
			l.expire(3)
			l.run(extractCounts{600, 0, 0})
		},
		"FullReadWithoutLoss": func(l *lessonLake) {
			l.run(extractCounts{400, 400, 0}, zone)
			l.run(extractCounts{400, 400, 0}, otherKey)
			l.run(extractCounts{300, 400, 100}, room)
			l.run(extractCounts{150, 200, 150}, room, narrower)
		},
		"FullReadWithLoss": func(l *lessonLake) {
			l.expire(1)
			l.put(3, lessonLog(3)) // the total does not shrink
			for _, edit := range []string{zone, otherKey, narrower, "data.columns.skill=room"} {
				l.fail(stop, edit)
			}
			l.fail("data.filter cannot be applied to 200 earlier answers", room)
			l.fail("drops at least 200 stored answers", zone)
			l.fail("drops 200 stored answers", narrower)
			l.run(extractCounts{300, 400, 250}, room, "fresh=true")
		},
		"NarrowerSelectionAndBack": func(l *lessonLake) {
			l.expire(1)
			l.run(extractCounts{300, 200, 0}, "data.filter=[{column: topic, drop: [t0]}]")
			l.put(3, lessonLog(3))
			l.run(extractCounts{600, 400, 0})
			l.expire(2)
			l.run(extractCounts{400, 200, 200}, "source.from=2024-03-02")
			l.run(extractCounts{390, 200, 0}, "source.from=2024-03-02", "data.filter=[{column: pupil, drop: [pupil-3]}]")
		},
		"BackToAnEarlierKey": func(l *lessonLake) {
			l.put(3, lessonLog(3))
			l.run(extractCounts{600, 600, 0}, otherKey)
			l.expire(3)
			l.fail(stop)
			l.fail(stop, "source.accept_gap=true")
			l.run(extractCounts{400, 400, 200}, "fresh=true")
		},
		"OtherDirectory": func(l *lessonLake) {
			l.dir = l.t.TempDir()
			l.put(20, lessonLog(2))
			l.put(3, lessonLog(3))
			moved := "source.lake.url=" + l.dir
			l.fail(stop, moved)
			l.run(extractCounts{600, 400, 0}, moved, "source.accept_gap=true")
			l.run(extractCounts{600, 0, 0}, moved)
		},
		"ConstantsAndBack": func(l *lessonLake) {
			constants := []string{"data.columns.first_try=true", "data.columns.options=4"}
			datasetOf := func(read int, set ...string) string {
				return outputOf(l.run(extractCounts{400, read, 0}, set...), "extract", "dataset")
			}
			original := outputOf(l.submit(), "extract", "dataset")
			want := datasetOf(400, append(constants, "name=reference")...)
			l.expire(1)
			if got := datasetOf(200, constants...); got != want || got == original {
				l.t.Errorf("got dataset %s, want that of a full read, %s", got, want)
			}
			if got := datasetOf(200); got != original {
				l.t.Errorf("got dataset %s, want the original, %s", got, original)
			}
			l.expire(2)
			if got := datasetOf(0, constants...); got != want {
				l.t.Errorf("without files: got dataset %s, want %s", got, want)
			}
		},
		"Retry": func(l *lessonLake) {
			l.expire(1)
			retried := final(l.t, cohort(l.t, "", nil, "job", "retry", l.submit().ID, "--from", "extract", "-q", "-o", "json", "--addr", url))
			if got := extractCountsOf(l.t, retried); got.Events != 400 {
				l.t.Errorf("got %+v, want 400 events", got)
			}
		},
		"ShortenedFile": func(l *lessonLake) {
			l.put(2, strings.Join(strings.SplitAfter(lessonLog(2), "\n")[:191], ""))
			l.run(extractCounts{400, 390, 0}) // the missing answers have expired, and stay
		},
	} {
		t.Run(name, func(t *testing.T) { play(newLessonLake(t, url)) })
	}
}

func TestLakeSource_RecoversFromCorrectedFile(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	url := startCluster(t, 1).URL()
	inverted := strings.NewReplacer("true", "false", "false", "true").Replace(lessonLog(3))
	for name, c := range map[string]struct {
		broken     string
		file, lost int
	}{
		"Overwritten":   {inverted, 3, 0},
		"Renamed":       {inverted, 30, 0},
		"OtherStudents": {strings.ReplaceAll(lessonLog(3), "pupil-", "x"), 3, 200},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLessonLake(t, url)
			l.expire(1)
			l.put(3, c.broken)
			l.fail("validate", "validate.freshness=1h")
			l.expire(3)
			l.put(c.file, lessonLog(3))
			got := outputOf(l.run(extractCounts{600, 400, c.lost}), "extract", "dataset")
			if r, _ := reproduce(t, url, l.name+"@2", 0, ""); !r.Stored {
				t.Errorf("got %+v, want a reproduction from the stored dataset", r)
			}

			l.put(1, lessonLog(1))
			if want := outputOf(l.run(extractCounts{600, 600, 0}, "fresh=true"), "extract", "dataset"); got != want {
				t.Errorf("got dataset %s, want that of the correct files, %s", got, want)
			}
		})
	}
}
