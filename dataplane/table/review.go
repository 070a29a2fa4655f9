package table

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// A Review checks columns that were guessed from their names against the first rows of a log with one row per answer.
// Its methods correct Columns. A method that changes a column returns a note for the user, and otherwise "".
type Review struct {
	Columns *settings.Columns

	file   decode.File
	header []string
	spare  []string // the candidates for other fields; rows holds them from firstSpare on
	rows   []schema.Values
}

// NewReview reads the first rows of a log.
func NewReview(ctx context.Context, f decode.File, header []string, c *settings.Columns) *Review {
	r := &Review{Columns: c, file: f, header: header}
	spare := slices.Concat(r.unmapped(answerIDNames()), r.unmapped([]string{bareID}), r.unmapped(setNames()))
	r.spare = spare[:min(len(spare), spareFields)]
	r.read(ctx)
	return r
}

// read fills r.rows with the basic fields and the spare columns of the first rows.
func (r *Review) read(ctx context.Context) {
	mapped := schema.NamesOf(*r.Columns)
	var names [schema.NumFields]string
	copy(names[:firstSpare], mapped[:])
	copy(names[firstSpare:], r.spare)
	r.rows = r.file.Sample(ctx, mapped, names, surveyRows)
}

// unmapped returns the columns that have one of the names and are not in use.
func (r *Review) unmapped(names []string) []string {
	unused := unmappedColumns(r.header, schema.NamesOf(*r.Columns))
	return detect.MatchColumns(unused, names...)
}

// sampled returns the fields of r.rows that hold spare columns with one of the names, in the order of the names.
func (r *Review) sampled(names []string) (fields []schema.Field) {
	for _, column := range detect.MatchColumns(r.spare, names...) {
		fields = append(fields, firstSpare+schema.Field(slices.Index(r.spare, column)))
	}
	return fields
}

// HasAnswerLists reports whether each row holds a list of answers.
func (r *Review) HasAnswerLists() bool {
	return areAnswerLists(columnOf("", r.rows, schema.FieldCorrect).values)
}

// CorrectTime replaces a time column that holds neither dates nor an order, such as response times, with a column of
// dates. If the old column holds times of day and the dates have none, it joins both columns instead. It returns a note
// for the user, or "" if it changes nothing.
func (r *Review) CorrectTime(ctx context.Context) (note string) {
	c := r.Columns
	times := columnOf("time", r.rows, schema.FieldTime)
	if len(times.values) == 0 || c.Time == settings.DefaultColumns().Time || times.hasDates() || times.isMonotonic() {
		return ""
	}

	withoutTime := *c
	withoutTime.Time = ""
	candidates := unmappedColumns(r.header, schema.NamesOf(withoutTime))
	found := findDateColumns(ctx, &r.file, schema.NamesOf(*c), candidates)
	if len(found) == 0 {
		return ""
	}
	dates := found[0]

	oldColumn := c.Time
	c.Time = dates.name
	addsTimeOfDay := strings.Contains(times.values[0], ":") && !strings.Contains(dates.values[0], ":")
	if addsTimeOfDay {
		if strings.Contains(oldColumn, schema.JoinOperator) {
			c.Time = oldColumn // the import explains what is wrong with the time of day
			return ""
		}
		c.Time += schema.JoinOperator + oldColumn
	}
	r.read(ctx)
	return fmt.Sprintf("%q does not hold dates, so the times are read from %q. To use response times, set data.columns.elapsed and elapsed_unit",
		oldColumn, c.Time)
}

// isMonotonic reports whether the values are numbers that increase for every student, or decrease for every student.
func (c *sampledColumn) isMonotonic() bool {
	last := map[string]float64{}
	var rises, falls bool
	for k, text := range c.values {
		number, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return false
		}
		previous, seen := last[c.students[k]]
		rises = rises || (seen && number > previous)
		falls = falls || (seen && number < previous)
		last[c.students[k]] = number
	}
	return rises != falls // exactly one direction occurs
}

// setNames returns the common names of a column that says to which set of questions a row belongs.
func setNames() (names []string) {
	for _, word := range []string{"set", "problem set", "homework", "hw", "assignment", "worksheet", "sheet", "quiz", "test", "exam", "lesson", "chapter", "unit"} {
		names = append(names, word+" id", word, word+" name")
	}
	return names
}

// CorrectItem handles logs in which each set of questions, such as a homework, numbers its questions from 1. It looks
// for a set column, or the skill, that makes the numbers unique, and joins that column with the item. It returns a note
// for the user, or "" if it changes nothing.
func (r *Review) CorrectItem() (note string) {
	c := r.Columns
	if c.Item == "" || c.Item == c.Skill {
		return ""
	}
	isReused := r.reusesNumbers(schema.FieldItem)
	candidates := append(r.sampled(setNames()), schema.FieldSkill)
	for _, field := range candidates {
		makesNumbersUnique := r.restartsIn(field) && !r.reusesNumbers(field)
		if !makesNumbersUnique {
			continue
		}
		// The set is needed if a number stands for several questions, or if answers in different sets would be merged.
		isNeeded := isReused || (field != schema.FieldSkill && r.mergesAcross(field))
		if !isNeeded {
			continue
		}

		set := c.Skill
		if field != schema.FieldSkill {
			set = r.spare[field-firstSpare]
		}
		note = fmt.Sprintf("the question numbers in %q restart for each value of %q, so both columns identify an item; to use only the number, pass --item %[1]q",
			c.Item, set)
		c.Item = set + schema.JoinOperator + c.Item
		for k := range r.rows {
			r.rows[k][schema.FieldItem] = itemInSet(&r.rows[k], field)
		}
		return note
	}
	return ""
}

// itemInSet returns the item of a row after it is joined with the set in a field. For FieldItem, it returns the item alone.
func itemInSet(v *schema.Values, set schema.Field) string {
	if set == schema.FieldItem {
		return v[set]
	}
	setName := strings.ReplaceAll(v[set], schema.NameSeparator, "/") // questionNumber cuts at the first separator
	return setName + schema.NameSeparator + v[schema.FieldItem]
}

// reusesNumbers reports whether equal items still stand for different questions after they are joined with the set. If
// set is FieldItem, it tests the items alone.
func (r *Review) reusesNumbers(set schema.Field) bool {
	var numbers numberSurvey
	for k := 0; k < len(r.rows) && !numbers.unnumbered; k++ {
		v := r.rows[k]
		v[schema.FieldItem] = itemInSet(&v, set)
		v[schema.FieldID] = ""
		numbers.add(&v, []string{v[schema.FieldSkill]})
	}
	return numbers.areReused()
}

// restartsIn reports whether the items are question numbers that begin with 0 or 1 in several sets, and whether students
// usually stay in a set while the number increases.
func (r *Review) restartsIn(set schema.Field) bool {
	type position struct {
		set    string
		number int64
	}
	last := map[string]position{} // by student
	started := map[string]bool{}  // by set
	var stays, leaves int
	for k := range r.rows {
		v := &r.rows[k]
		number, ok := questionNumber(v[schema.FieldItem])
		if !ok {
			return false
		}
		if number <= 1 {
			started[v[set]] = true
		}
		previous, seen := last[v[schema.FieldStudent]]
		switch {
		case !seen || number <= previous.number: // the number does not increase
		case v[set] == previous.set:
			stays++
		default:
			leaves++
		}
		last[v[schema.FieldStudent]] = position{set: v[set], number: number}
	}
	usuallyStays := stays > 4*leaves // in more than 80% of the increases
	return len(started) > 1 && usuallyStays
}

// mergesAcross reports whether two rows have the same student, time and item, but different values in the field set.
// Without the set, they would count as one answer.
func (r *Review) mergesAcross(set schema.Field) bool {
	sets := map[numberedAnswer]string{}
	for k := range r.rows {
		v := &r.rows[k]
		earlier, seen := sets[timedAnswer(v)]
		if seen && earlier != v[set] {
			return true
		}
		sets[timedAnswer(v)] = v[set]
	}
	return false
}

// timedAnswer identifies the answer of a row if no ID column is mapped.
func timedAnswer(v *schema.Values) numberedAnswer {
	return numberedAnswer{student: v[schema.FieldStudent], time: v[schema.FieldTime], item: v[schema.FieldItem]}
}
