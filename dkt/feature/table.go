package feature

import (
	"slices"

	"cohort/dataplane"
)

// column describes a column of a table: its name, and the function that returns its value for a
// row. Exactly one of the functions is set.
type column[R any] struct {
	name  string
	text  func(*R) string
	whole func(*R) int64
	real  func(*R) float64
}

func textColumn[R any](name string, f func(*R) string) column[R] {
	return column[R]{name: name, text: f}
}

func wholeColumn[R any](name string, f func(*R) int64) column[R] {
	return column[R]{name: name, whole: f}
}

func realColumn[R any](name string, f func(*R) float64) column[R] {
	return column[R]{name: name, real: f}
}

// tableOf returns the rows as a table.
func tableOf[R any](columns []column[R], rows []R) *dataplane.Table {
	t := &dataplane.Table{Columns: make([]dataplane.Column, len(columns))}
	for k, c := range columns {
		d := &t.Columns[k]
		d.Name = c.name
		switch {
		case c.text != nil:
			d.Kind = dataplane.KindText
		case c.whole != nil:
			d.Kind = dataplane.KindInt
		default:
			d.Kind = dataplane.KindFloat
		}
		for r := range rows {
			switch d.Kind {
			case dataplane.KindText:
				d.Texts = append(d.Texts, c.text(&rows[r]))
			case dataplane.KindInt:
				d.Ints = append(d.Ints, c.whole(&rows[r]))
			case dataplane.KindFloat:
				d.Floats = append(d.Floats, c.real(&rows[r]))
			}
		}
	}
	return t
}

// UserTable builds the "users" table from rows.
func UserTable(rows []UserRow) *dataplane.Table {
	type r = UserRow
	return tableOf([]column[r]{
		textColumn("student", func(r *r) string { return r.Student }),
		wholeColumn("answers", func(r *r) int64 { return r.Answers }),
		wholeColumn("right", func(r *r) int64 { return r.Right }),
		realColumn("accuracy", func(r *r) float64 { return r.Accuracy }),
		wholeColumn("recent_answers", func(r *r) int64 { return r.RecentAnswers }),
		realColumn("recent_accuracy", func(r *r) float64 { return r.RecentAccuracy }),
		wholeColumn("streak", func(r *r) int64 { return r.Streak }),
		wholeColumn("longest_streak", func(r *r) int64 { return r.LongestStreak }),
		wholeColumn("skills", func(r *r) int64 { return r.Skills }),
		wholeColumn("items", func(r *r) int64 { return r.Items }),
		wholeColumn("timed", func(r *r) int64 { return r.Timed }),
		realColumn("elapsed_mean_ms", func(r *r) float64 { return r.ElapsedMean }),
		realColumn("elapsed_median_ms", func(r *r) float64 { return r.ElapsedMedian }),
		wholeColumn("sessions", func(r *r) int64 { return r.Sessions }),
		realColumn("session_answers", func(r *r) float64 { return r.SessionAnswers }),
		realColumn("session_minutes", func(r *r) float64 { return r.SessionMinutes }),
		wholeColumn("days", func(r *r) int64 { return r.Days }),
		realColumn("spacing_answers", func(r *r) float64 { return r.SpacingAnswers }),
		realColumn("spacing_time", func(r *r) float64 { return r.SpacingTime }),
		wholeColumn(firstName, func(r *r) int64 { return r.First }),
		wholeColumn(lastName, func(r *r) int64 { return r.Last }),
		realColumn(sinceFirstName, func(r *r) float64 { return r.SinceFirst }),
		realColumn(sinceLastName, func(r *r) float64 { return r.SinceLast }),
		textColumn(HistoryColumn, func(r *r) string { return r.History }),
	}, rows)
}

// HistoryColumn is the column of the Users table that identifies the events from which a row was computed.
const HistoryColumn = "history"

const (
	firstName      = "first_time"
	lastName       = "last_time"
	sinceFirstName = "since_first_s"
	sinceLastName  = "since_last_s"
)

// Recut updates row k of a Users table for a new cutoff time, which must select the same events of that student. Only
// SinceFirst and SinceLast depend on the cutoff.
func Recut(users *dataplane.Table, k int, s Settings, cut int64) {
	first := users.Column(firstName).Ints[k]
	last := users.Column(lastName).Ints[k]
	a, b := timesSince(s.Clock, first, last, cut)
	users.Column(sinceFirstName).Floats[k] = a
	users.Column(sinceLastName).Floats[k] = b
}

// SkillTable builds the "skills" table from rows.
func SkillTable(rows []SkillRow) *dataplane.Table {
	type r = SkillRow
	return tableOf([]column[r]{
		textColumn("student", func(r *r) string { return r.Student }),
		textColumn("skill", func(r *r) string { return r.Skill }),
		wholeColumn("attempts", func(r *r) int64 { return r.Attempts }),
		wholeColumn("right", func(r *r) int64 { return r.Right }),
		realColumn("accuracy", func(r *r) float64 { return r.Accuracy }),
		wholeColumn("streak", func(r *r) int64 { return r.Streak }),
		wholeColumn(firstName, func(r *r) int64 { return r.First }),
		wholeColumn(lastName, func(r *r) int64 { return r.Last }),
	}, rows)
}

// CopyDifficulties sets Difficulty and Error in rows to the values in an Items table. It returns false if the table lacks an item.
func CopyDifficulties(rows []ItemRow, items *dataplane.Table) bool {
	difficulties := items.Column("difficulty").Floats
	standardErrors := items.Column("difficulty_se").Floats
	for k := range rows {
		at, ok := slices.BinarySearch(items.Columns[0].Texts, rows[k].Item)
		if !ok {
			return false
		}
		rows[k].Difficulty = difficulties[at]
		rows[k].Error = standardErrors[at]
	}
	return true
}

// ItemTable builds the "items" table from rows.
func ItemTable(rows []ItemRow) *dataplane.Table {
	type r = ItemRow
	return tableOf([]column[r]{
		textColumn("item", func(r *r) string { return r.Item }),
		wholeColumn("answers", func(r *r) int64 { return r.Answers }),
		wholeColumn("right", func(r *r) int64 { return r.Right }),
		realColumn("accuracy", func(r *r) float64 { return r.Accuracy }),
		wholeColumn("students", func(r *r) int64 { return r.Students }),
		wholeColumn("first_right", func(r *r) int64 { return r.FirstRight }),
		realColumn("difficulty", func(r *r) float64 { return r.Difficulty }),
		realColumn("difficulty_se", func(r *r) float64 { return r.Error }),
		wholeColumn("extreme", func(r *r) int64 { return r.Extreme }),
		realColumn("discrimination", func(r *r) float64 { return r.Discrimination }),
		wholeColumn("timed", func(r *r) int64 { return r.Timed }),
		realColumn("elapsed_mean_ms", func(r *r) float64 { return r.ElapsedMean }),
		realColumn("elapsed_median_ms", func(r *r) float64 { return r.ElapsedMedian }),
	}, rows)
}
