package extract

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/worker/loss"
	"cohort/worker/team/teamtest"
)

const weekAnswers = 160

// week returns an answer of each of 20 students to each of 8 items.
func week(number int64) (records []record) {
	for k := range int64(weekAnswers) {
		student, item := k%20, k/20
		since := number*7*86400 + 60*item
		records = append(records, record{
			Student: fmt.Sprint("u", student), ID: fmt.Sprint("a", number, "-", k), Item: fmt.Sprint("p", item),
			Skill: fmt.Sprint("s", item), Correct: (student+item)%3 > 0, Time: termStart + since, Updated: 1000 * since,
		})
	}
	return records
}

func edited(records []record, edit func(*record)) []record {
	records = slices.Clone(records)
	for k := range records {
		edit(&records[k])
	}
	return records
}

func mistagged(records []record) []record { return edited(records, func(r *record) { r.Skill += "x" }) }

func resent(records []record) []record {
	return edited(records, func(r *record) { r.Updated += 86_400_000 })
}

// withSecondSkill follows each record with a row for another skill, which is written the given milliseconds later.
func withSecondSkill(records []record, delay int64) (all []record) {
	for _, first := range records {
		second := first
		second.Skill = "reading"
		second.Updated += delay
		all = append(all, first, second)
	}
	return all
}

func TestAddedSkills_StopRunsUntilUpdatedIsMapped(t *testing.T) {
	t.Parallel()
	for name, runsBeforeResend := range map[string]bool{"stored by a failed run": true, "corrected before the run": false} {
		t.Run(name, func(t *testing.T) {
			p := newRevisedSeries(t, "kafka", "")
			p.send(week(1))
			p.mustSucceed(p.runPipeline())
			p.send(mistagged(week(2)))
			if runsBeforeResend {
				p.expectError(p.runPipeline(), "the skill ID has changed")
			}
			p.send(resent(week(2)))
			p.expectError(p.runPipeline(), "data.columns.updated")
			p.send(week(3))
			p.expectError(p.runPipeline(), "a skill to 160 answers")

			p.broker.Retain(t, "a", 0, 2*weekAnswers)
			p.settings.Columns.Updated = "$timestamp"
			p.mustSucceed(p.runPipeline())
			p.expectEvents(p.accepted, slices.Concat(week(1), week(2), week(3)))
		})
	}
}

func TestAddedSkills_PassOnceAccepted(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	p.send(week(1))
	p.mustSucceed(p.runPipeline())
	p.send(mistagged(week(1)))
	p.expectError(p.runPipeline(), "data.columns.updated")
	p.accepted = wire.TaskResult{} // as --accept-drift does
	p.mustSucceed(p.runPipeline())
	p.send(week(2))
	p.mustSucceed(p.runPipeline())
}

func TestAddedSkills_IgnoreSourcesWithOneRowPerSkill(t *testing.T) {
	t.Parallel()
	for name, isSortedBySkill := range map[string]bool{"adjacent rows": false, "sorted by skill": true} {
		t.Run(name, func(t *testing.T) {
			p := newRevisedSeries(t, "lake", "")
			for number := range int64(3) {
				records := withSecondSkill(week(number), 0)
				if isSortedBySkill {
					slices.SortStableFunc(records, func(a, b record) int { return strings.Compare(a.Skill, b.Skill) })
				}
				p.send(records)
				p.mustSucceed(p.runPipeline())
			}
		})
	}
}

func TestRevisions_RefuseToDropSkillsOfValidatedAnswers(t *testing.T) {
	p, _ := openStoredSeries(t, "second-skills-level-25") // it has validated the records, of which its first file has 100
	records := withSecondSkill(week(1), 1)
	p.expectEvents(p.accepted, records)

	p.mustSucceed(os.Remove(filepath.Join(p.settings.Source.Lake.URL, "part100100.csv")))
	p.expectError(p.runPipeline(), "remove data.columns.updated")
	p.settings.Columns.Updated = ""
	p.mustSucceed(p.runPipeline())
	p.expectEvents(p.accepted, records)
}

func TestRevisions_DropSkillsOnlyWithConsent(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	both := withSecondSkill(week(1), 0)
	p.send(both)
	p.extract()
	p.send(resent(week(1)))
	_, err := p.tryExtract()
	p.expectError(err, "160 answers would lose skills")
	_, err = p.readFile(stagekind.Import, slices.Concat(both, resent(week(1))))
	p.expectError(err, "160 answers would lose skills")
	p.settings.Source.AcceptGap = true
	p.mustSucceed(p.runPipeline())
	p.expectEvents(p.accepted, week(1))
	p.settings.Source.AcceptGap = false
	p.expectEvents(p.reread(), week(1))
}

func TestRevisions_RefuseRowsThatWereWrittenTogether(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "kafka", "$timestamp")
	p.send(withSecondSkill(week(1), 1))
	p.expectError(p.runPipeline(), "remove data.columns.updated")
}

func TestRevisions_KeepExpiredMovesWithoutTheKey(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "kafka", "updated")
	p.settings.Columns.IDUnique = new(true)
	moved := resent(week(1))
	moved[0].Student = "new"
	p.send(slices.Concat(week(1), moved, week(2)))
	p.extract()
	p.broker.Retain(t, "a", 0, 2*weekAnswers)
	p.settings.Columns.Updated = ""
	p.expectEvents(p.extract(), slices.Concat(moved, week(2)))
}

func TestRevisions_WarnOfStudentWhoLostAllAnswers(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	records := append(resent(week(1)), week(1)[0])
	records[weekAnswers].Student = "former"
	for _, kind := range []stagekind.Kind{stagekind.Import, stagekind.Extract} {
		r, err := p.readFile(kind, records)
		p.mustSucceed(err)
		if !strings.Contains(string(r.Result), "the dataset omits 1 of the students") {
			t.Errorf("%s: result = %s, want a warning about the student", kind, r.Result)
		}
	}
}

func TestRevisions_WarnOnlyOfRowsThatFollowAtOnce(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	for want, records := range map[bool][]record{
		true:  withSecondSkill(week(1), 1000),
		false: slices.Concat(mistagged(week(1)), resent(week(1))),
	} {
		r, err := p.readFile(stagekind.Import, records)
		warnings := joinedWarnings(t, r, err)
		if got := strings.Contains(warnings, keepSkillsAdvice); got != want {
			t.Errorf("warnings = %q, want advice on one row per skill: %t", warnings, want)
		}
	}
}

func TestRevisions_CountChangesInAnyTeamAndAreNotDuplicates(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "updated")
	p.settings.Columns.IDUnique = new(true)
	p.send(week(1))
	p.mustSucceed(p.runPipeline())
	snapshot := resent(week(1))
	snapshot[0].Skill = "other"
	snapshot[1].Correct = !snapshot[1].Correct
	snapshot[2].Student = "new"
	p.send(snapshot)

	together, err := teamtest.StartTeam(t, 3, p.env, p.extraction(), allTasks().Run).Finish()
	p.mustSucceed(err)
	alone := p.extract()
	if diff := cmp.Diff(alone, together); diff != "" {
		t.Errorf("result (-alone +together):\n%s", diff)
	}
	var result struct{ Dataset wire.ImportResult }
	p.mustSucceed(json.Unmarshal(alone.Result, &result))
	if got := result.Dataset.Corrected; got != 3 {
		t.Errorf("corrected answers = %d, want 3", got)
	}
	p.mustSucceed(p.runPipeline())
	p.expectEvents(p.accepted, snapshot)
	if p.accepted.Outputs[loss.NoteFile] == "" {
		t.Error("the validation has counted the moved answer as lost")
	}
}

func TestRevisions_SurviveRereadAfterTheirRecordsExpired(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "kafka", "updated")
	p.send(slices.Concat(resent(week(1)), mistagged(week(2)), mistagged(week(3))))
	p.send(mistagged(week(1))) // outdated records
	p.send(week(3))            // further skills
	p.send(edited(resent(week(2)), func(r *record) { r.Time += 86400 }))
	p.extract()
	p.broker.Retain(t, "a", 0, 3*weekAnswers)
	p.expectEvents(p.reread(), slices.Concat(week(1), week(2), week(3), mistagged(week(3))))
}

func TestRevisions_ReplaceLakeFilesThatPredateTheColumn(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	old := recordsAsCSV(withSecondSkill(week(1), 0))
	writeLakeFile(t, p.settings, 0, strings.Replace(old, "updated", "other", 1))
	p.extract()
	p.send(week(1))
	p.settings.Columns.Updated = "misspelled"
	if got := joinedWarnings(t, p.extract(), nil); !strings.Contains(got, "data.columns.updated") {
		t.Errorf("warnings = %q, want a warning about the column", got)
	}
	p.settings.Columns.Updated = "updated"
	p.expectEvents(p.extract(), week(1))
	writeLakeFile(t, p.settings, 1, strings.Replace(recordsAsCSV(week(2)), "updated", "renamed", 1))
	p.expectError(p.runPipeline(), "would be ignored; add the column to these files")
}

// The stored pipelines have read mistagged(week(1)), and then resent(week(1)).
func TestRevisions_AreReproducedByTheOriginalRule(t *testing.T) {
	for name, want := range map[string][]record{
		"retagged-level-25": slices.Concat(mistagged(week(1)), week(1)), // a revision could only add a skill
		"retagged-level-26": week(1),
	} {
		t.Run(name, func(t *testing.T) {
			p, original := openStoredSeries(t, name)
			a := p.assignment(stagekind.Extract, p.settings, map[string]string{"recorded": original["extraction"]})
			r, err := allTasks().Run(t.Context(), p.env, a)
			p.mustSucceed(err)
			p.expectEvents(r, want)
			if got := r.Outputs["dataset"]; got != original["dataset"] {
				t.Errorf("reproduced dataset = %s, want %s", got, original["dataset"])
			}
		})
	}
}
