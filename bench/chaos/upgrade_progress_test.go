package chaos

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

const algebraMask = "mask: {key: 'env:MASK_KEY'}\n"

const algebraMaskKey = "the-mask-key-of-the-upgrade-benchmark"

const algebraJob = algebraMask + `name: algebra
kind: pipeline
data:
  events: %s
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: time, order: row}
model: {kind: rekt}
register: {model: algebra, promote: true}
deploy: {replicas: 1}
`

// releaseOfLevel24 is the last release before the current rules for progress.
const releaseOfLevel24 = "cd5358db4c5f0aa9dd062daff3992ea3401a2abc"

// BenchmarkUpgradeProgress measures how an upgrade from feature level 24 changes the prerequisites that the students
// of Algebra 2005 meet. It reports the changes at the restart, at the first promotion, and in total. It fails if the
// restart changes a prediction of the stored version.
//
//	go test -v -run '^$' -bench UpgradeProgress -benchtime 1x -timeout 30m ./bench/chaos
func BenchmarkUpgradeProgress(b *testing.B) {
	rows := readRealLog(b, "algebra2005_events.csv.gz")
	shiftToYesterday(b, rows)
	job := writeAlgebraJob(b, rows)
	previous, err := BuildRelease(b.Context(), releaseOfLevel24)
	if err != nil {
		b.Fatal(err)
	}
	current := binary(b)
	tomorrow := time.Now().UTC().AddDate(0, 0, 1).Format(time.RFC3339)
	for b.Loop() {
		c := startAlgebraCourse(b, previous, rows)
		c.do("job", "run", job)
		before := c.metPrerequisites(1)
		want := c.predictions(tomorrow)

		c.restart(current)
		restarted := c.metPrerequisites(1)
		if diff := cmp.Diff(want, c.predictions(tomorrow)); diff != "" {
			b.Errorf("predictions of the stored version (-previous release +this release):\n%s", diff)
		}
		reportPrerequisites(b, "restart", before, restarted)

		c.do("operator", "upgrade", "finish")
		c.do("job", "run", job)
		promoted := c.metPrerequisites(2)
		reportPrerequisites(b, "promotion", restarted, promoted)
		reportPrerequisites(b, "upgrade", before, promoted)
		c.Close()
	}
}

// shiftToYesterday moves all answers so that the log ends a day ago. With the original dates, the students would have
// forgotten every skill.
func shiftToYesterday(b *testing.B, rows [][]string) {
	b.Helper()
	column := slices.Index(rows[0], "time")
	var times []time.Time
	for _, row := range rows[1:] {
		at, err := time.Parse(time.DateTime, row[column])
		if err != nil {
			b.Fatal(err)
		}
		times = append(times, at)
	}
	shift := time.Since(slices.MaxFunc(times, time.Time.Compare)) - 24*time.Hour
	for k, row := range rows[1:] {
		row[column] = times[k].Add(shift).Format(time.DateTime)
	}
}

// writeAlgebraJob writes the log and its job file, and returns the job file's path.
func writeAlgebraJob(b testing.TB, rows [][]string) string {
	b.Helper()
	var text bytes.Buffer
	if err := csv.NewWriter(&text).WriteAll(rows); err != nil {
		b.Fatal(err)
	}
	dir := b.TempDir()
	events := filepath.Join(dir, "events.csv")
	if err := os.WriteFile(events, text.Bytes(), 0o600); err != nil {
		b.Fatal(err)
	}
	job := filepath.Join(dir, "job.yaml")
	if err := os.WriteFile(job, fmt.Appendf(nil, algebraJob, events), 0o600); err != nil {
		b.Fatal(err)
	}
	return job
}

// algebraCourse is a cluster that serves the students of Algebra 2005.
type algebraCourse struct {
	*Cluster
	b         testing.TB
	practised map[string][]string // each student's skills
}

type studentSkill struct{ student, skill string }

func startAlgebraCourse(b testing.TB, path string, rows [][]string) *algebraCourse {
	b.Helper()
	cluster, err := Layout{Coordinators: 1, Workers: 2}.Configure(path, b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(cluster.Close)
	c := &algebraCourse{Cluster: cluster, b: b, practised: practisedSkills(rows)}
	c.configureMaskKey()
	c.check(c.Start(c.IDs()...))
	c.check(c.PollUntil(b.Context(), "a leader", func() (bool, error) {
		_, err := c.API.Jobs(b.Context())
		return err == nil, nil
	}))
	return c
}

func practisedSkills(rows [][]string) map[string][]string {
	studentColumn := slices.Index(rows[0], "user_id")
	skillColumn := slices.Index(rows[0], "skill_id")
	skills := map[string][]string{}
	for _, row := range rows[1:] {
		student := row[studentColumn]
		if !slices.Contains(skills[student], row[skillColumn]) {
			skills[student] = append(skills[student], row[skillColumn])
		}
	}
	return skills
}

// configureMaskKey gives the coordinator the job's mask key, so that students start with their exported answers.
func (c *algebraCourse) configureMaskKey() {
	c.b.Helper()
	c.Env = append(os.Environ(), "MASK_KEY="+algebraMaskKey)
	path := filepath.Join(c.Dir, "c1.yaml")
	text, err := os.ReadFile(path)
	c.check(err)
	c.check(os.WriteFile(path, append(text, algebraMask...), 0o600))
}

func (c *algebraCourse) check(err error) {
	c.b.Helper()
	if err != nil {
		c.b.Fatal(err)
	}
}

func (c *algebraCourse) do(args ...string) {
	c.b.Helper()
	out, err := c.Command(c.b.Context(), args...)
	c.b.Log(out)
	c.check(err)
}

// restart stops all nodes, the workers first, and starts them with the binary at path.
func (c *algebraCourse) restart(path string) {
	c.b.Helper()
	for _, id := range slices.Backward(c.IDs()) {
		c.check(c.Terminate(id))
	}
	c.Binary = path
	c.check(c.Start(c.IDs()...))
}

// awaitVersion waits until the version serves a student with the history from the training data.
func (c *algebraCourse) awaitVersion(version int) {
	c.b.Helper()
	ctx, cancel := context.WithTimeout(c.b.Context(), 2*time.Minute)
	defer cancel()
	student := slices.Min(slices.Collect(maps.Keys(c.practised)))
	c.check(c.PollUntil(ctx, fmt.Sprintf("version %d", version), func() (bool, error) {
		view, err := c.API.Student(ctx, "algebra", student)
		return err == nil && view.Model != nil && view.Model.Version == version && view.Answers > 0, nil
	}))
}

// metPrerequisites reports for each practised skill whether it meets a prerequisite while the version is serving.
func (c *algebraCourse) metPrerequisites(version int) map[studentSkill]bool {
	c.b.Helper()
	c.awaitVersion(version)
	isMet := map[studentSkill]bool{}
	for student, skills := range c.practised {
		request := wire.NextRequest{Skills: []string{"exam"}, After: map[string][]string{"exam": skills}}
		reply, err := c.API.NextQuestion(c.b.Context(), "algebra", student, request)
		c.check(err)
		if reply.Model.Version != version {
			c.b.Fatalf("version %d served student %s, want version %d", reply.Model.Version, student, version)
		}
		for _, skill := range skills {
			isMet[studentSkill{student, skill}] = true
		}
		for _, blocked := range reply.Blocked {
			for _, need := range blocked.Needs {
				isMet[studentSkill{student, need.Skill}] = false
			}
		}
	}
	return isMet
}

// predictions returns P(correct) at the given time, by student and skill.
func (c *algebraCourse) predictions(at string) map[string]map[string]float64 {
	c.b.Helper()
	p := map[string]map[string]float64{}
	for student := range c.practised {
		reply, err := c.API.StandingsAt(c.b.Context(), "algebra", wire.StandingsRequest{Students: []string{student}, At: at})
		c.check(err)
		standing := reply.Students[0]
		if standing.Answers == 0 || len(standing.P) == 0 {
			c.b.Fatalf("got %+v, want answers and predictions", standing)
		}
		p[student] = standing.P
	}
	return p
}

// reportPrerequisites reports the percentage of met prerequisites that close, and of unmet prerequisites that open.
func reportPrerequisites(b *testing.B, step string, before, after map[studentSkill]bool) {
	b.Helper()
	var met, closed, opened int
	for key, wasMet := range before {
		if wasMet {
			met++
		}
		switch {
		case wasMet && !after[key]:
			closed++
		case !wasMet && after[key]:
			opened++
		}
	}
	unmet := len(before) - met
	if met == 0 || unmet == 0 {
		b.Fatalf("before the %s, %d prerequisites are met and %d are unmet, want some of each", step, met, unmet)
	}
	b.Logf("%s: %d of %d met prerequisites close, and %d of %d unmet prerequisites open", step, closed, met, opened, unmet)
	b.ReportMetric(100*float64(closed)/float64(met), "%closed/"+step)
	b.ReportMetric(100*float64(opened)/float64(unmet), "%opened/"+step)
}
