package systemtest

import (
	"encoding/csv"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// reportedState holds the fields that several responses about a student share.
type reportedState struct {
	model    *wire.ServedModel
	progress *wire.StudentProgress
	stuck    []string
	mastery  map[string]wire.Mastery
}

func (c *randomClass) atQuery() string { return "at=" + c.at.UTC().Format(time.RFC3339) }

func (c *randomClass) checkAttemptsReply(route string, s *randomStudent, r wire.AttemptsReply) {
	c.checkState(route, s, reportedState{r.Model, r.Progress, r.Stuck, r.Mastery}, c.assess(s).LastDate())
}

// checkRoutes checks every read-only route for every student.
func (c *randomClass) checkRoutes() {
	var request wire.StandingsRequest
	for _, s := range c.members {
		request.Students = append(request.Students, s.id)
	}
	var class wire.StandingsReply
	c.callWithProgress(http.MethodPost, "standing", c.atQuery(), request, &class)
	for k, s := range c.members {
		r := class.Students[k]
		c.checkState("standing", s, reportedState{r.Model, r.Progress, r.Stuck, r.Mastery}, c.at.UnixMilli())
		v := c.view(s.id, c.atQuery())
		c.checkState("view", s, reportedState{v.Model, v.Progress, v.Stuck, v.Mastery}, c.at.UnixMilli())
		c.checkHistory(s)
		for _, spellings := range c.skills {
			c.checkNext(s, drawFrom(c.chance, spellings...))
		}
	}
}

// checkState compares a response with the student's progress at a time in Unix milliseconds.
func (c *randomClass) checkState(route string, s *randomStudent, r reportedState, at int64) {
	version := 0
	if r.model != nil {
		version = r.model.Version
	}
	c.wantEqual(route+": version", s, c.version, version)

	record := c.assess(s)
	want := map[string]wire.SkillProgress{}
	var wantStuck []string
	for _, skill := range record.Skills() {
		if skill.IsCombination {
			continue
		}
		want[skill.Key] = skill.Summary(at)
		if skill.IsStuck() {
			wantStuck = append(wantStuck, skill.Key)
		}
	}
	got := map[string]wire.SkillProgress{}
	for name, skill := range r.progress.Skills {
		c.seen[skill.Status]++
		if skill.Done && skill.Status != wire.StatusStuck { // only then may a model change the status
			c.seen["done"]++
			skill.Status = wire.StatusLearning
		}
		got[progress.Key(name)] = skill
	}
	c.wantEqual(route+": progress", s, want, got)
	for k, name := range r.stuck {
		r.stuck[k] = progress.Key(name)
	}
	c.wantEqual(route+": stuck", s, wantStuck, r.stuck)
	for name, m := range r.mastery {
		if skill := record.Find(name); skill != nil && !skill.IsDone() {
			c.wantEqual(route+": mastery of the open skill "+name, s, wire.StatusLearning, m.Status)
		}
	}
}

// checkHistory reads the history in pages of random sizes.
func (c *randomClass) checkHistory(s *randomStudent) {
	var want []wire.StudentAnswer
	var record progress.Record
	counted := s.counted(c.wrongKeys)
	for k, a := range progressAnswers(counted) {
		entry := wire.StudentAnswer{Item: a.Item, Correct: a.Correct, Time: a.Time, Retry: record.Add(&a, nil)}
		if entry.Retry {
			c.seen["retry"]++
		}
		steps := 1
		if slices.Contains(s.sent[:s.exported], counted[k]) {
			steps = max(len(a.Skills.Names()), 1)
		} else {
			entry.ID = counted[k].ID
		}
		for range steps {
			want = append(want, entry)
		}
	}

	var got []wire.StudentAnswer
	for before := uint64(len(want) + 1); before > 0; {
		page := c.view(s.id, fmt.Sprintf("before=%d&limit=%d", before, 1+c.chance.IntN(40)))
		for _, a := range page.History {
			got = append(got, wire.StudentAnswer{ID: a.ID, Item: a.Item, Correct: a.Correct, Time: a.Time, Retry: a.Retry})
		}
		before = page.Older
	}
	slices.Reverse(got)
	c.wantEqual("history", s, want, got)
}

// checkNext offers a skill alone, and then as a prerequisite.
func (c *randomClass) checkNext(s *randomStudent, skill string) {
	record := c.assess(s)
	highest := record.Known(skill, time.Now().Truncate(time.Second).UnixMilli())
	alone, err := c.api.NextQuestion(c.t.Context(), "physics", s.id, wire.NextRequest{Skills: []string{skill}})
	c.must(err)
	later, err := c.api.NextQuestion(c.t.Context(), "physics", s.id, wire.NextRequest{Skills: []string{"99"}, After: map[string][]string{"99": {skill}}})
	c.must(err)
	lowest := record.Known(skill, time.Now().UnixMilli())

	isExtra := alone.Purpose == wire.PurposeExtra && c.version > 1
	c.wantEqual("next: finished "+skill, s, record.IsDone(skill), alone.Finished || isExtra)
	c.wantEqual("next: prerequisite "+skill, s, record.IsDone(skill), len(later.Blocked) == 0)
	practised := record.Find(skill)
	c.wantEqual("next: stuck on "+skill, s, practised != nil && practised.IsStuck(), len(alone.Stuck) > 0)
	known := []float64{*alone.Known}
	for _, blocked := range later.Blocked {
		known = append(known, *blocked.Needs[0].Known)
	}
	if slices.Min(known) < lowest || slices.Max(known) > highest {
		c.t.Fatalf("next: %s knows skill %s with %v, want %v to %v", s.id, skill, known, lowest, highest)
	}
}

// score runs a batch, and returns each student's rows as maps by column.
func (c *randomClass) score() map[string][]map[string]string {
	job, err := c.api.Submit(c.t.Context(), fmt.Sprintf(
		"{name: scores, kind: score, course: physics, source: {kind: attempts}, data: %s, score: {model: physics, at: %q}}",
		c.data, c.at.Format(time.RFC3339)))
	c.must(err)
	c.awaitRun(job.ID, wire.Done)
	file, err := c.api.Scores(c.t.Context(), job.ID, "csv")
	c.must(err)
	defer file.Close() //nolint:errcheck // read only
	lines, err := csv.NewReader(file).ReadAll()
	c.must(err)
	rows := map[string][]map[string]string{}
	for _, line := range lines[1:] {
		row := map[string]string{}
		for k, column := range lines[0] {
			row[column] = line[k]
		}
		student, _, _ := strings.Cut(row["last_id"], ":") // the column student is masked
		rows[student] = append(rows[student], row)
	}
	return rows
}

// checkScores compares the columns of a batch with the students' views.
func (c *randomClass) checkScores() {
	rows := c.score()
	for _, s := range c.members {
		view := c.view(s.id, c.atQuery())
		wantColumn := func(skill, column string, want any) {
			k := slices.IndexFunc(rows[s.id], func(row map[string]string) bool { return row["skill"] == skill })
			if k < 0 {
				k = slices.IndexFunc(rows[s.id], func(row map[string]string) bool { return progress.Key(row["skill"]) == progress.Key(skill) })
			}
			if k < 0 {
				c.t.Fatalf("the scores of %s lack skill %s: %v", s.id, skill, rows[s.id])
			}
			c.wantEqual(fmt.Sprintf("score: %s of skill %s", column, skill), s, fmt.Sprint(want), rows[s.id][k][column])
		}
		for skill, p := range view.Progress.Skills {
			wantColumn(skill, "done", p.Done)
			wantColumn(skill, "known", p.Known)
			wantColumn(skill, "stuck", p.Status == wire.StatusStuck)
			wantColumn(skill, "answers", p.Answers)
			wantColumn(skill, "version", c.version)
		}
		if !c.scoresSameSteps() {
			continue
		}
		for _, row := range rows[s.id] {
			if p, isPredicted := view.P[row["skill"]]; isPredicted {
				wantColumn(row["skill"], "p", p)
			}
		}
		for skill, m := range view.Mastery {
			wantColumn(skill, "p", view.P[skill])
			wantColumn(skill, "mastery", m.P)
			wantColumn(skill, "status", m.Status)
			wantColumn(skill, "mastered", m.Mastered)
		}
	}
}

// scoresSameSteps reports whether the network reads the same steps in a batch as in the API. See worker/score/DESIGN.md.
func (c *randomClass) scoresSameSteps() bool {
	isRespeltForStarter := c.version == 1 && value.WholeNumbers(slices.Concat(c.skills...))
	return !c.repeatsSkills && !isRespeltForStarter
}

// checkColdState compares a student's cached state with that of a new student, who sends the answers that count in one request.
func (c *randomClass) checkColdState(s *randomStudent) {
	twin := &randomStudent{id: fmt.Sprint("twin ", c.seen["twin"])}
	c.seen["twin"]++
	attempts := s.counted(c.wrongKeys)
	for k := range attempts {
		attempts[k].ID = fmt.Sprint(twin.id, ":", k)
	}
	c.send(twin, attempts...)
	var cached, cold wire.StudentView
	c.await("two views with the same live statistics", time.Minute, func() bool {
		cached = c.view(s.id, c.atQuery())
		cold = c.view(twin.id, c.atQuery())
		return *cached.Model == *cold.Model
	})
	c.wantEqual("cached p", s, cold.P, cached.P)
	c.wantEqual("cached mastery", s, cold.Mastery, cached.Mastery)
	c.wantEqual("cached next", s, cold.Next, cached.Next)
}
