package serve

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/serving/scoring"
	"cohort/dataplane"
	"cohort/dataplane/support/reword"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
	"cohort/worker/model"
)

// history is one sequence of a request to /invocations.
type history struct {
	answers []model.Answer
	cells   []timeCells // cells[k] belongs to answers[k]; the slice is shorter if the last answers have none
}

// timeCells are the unparsed time, response time, order number and submission of an answer. They are parsed after the
// whole request has been read, because their meaning depends on the zone and on the rest of the column.
type timeCells struct {
	time, elapsed, order string
	together             string
	timed                bool // the row has a time column, although the cell may be empty
}

// timeColumns lists the optional columns that timeCells are read from. If a frame has several aliases of a column, the
// first alias in this list is used.
func timeColumns() []string {
	return []string{"time", "time_us", "timestamp", "elapsed", "elapsed_ms", "order", "together"}
}

// newTimeCells returns a row's timeCells. cell returns the text of timeColumns()[c], and whether the row has that column.
func newTimeCells(cell func(c int) (string, bool)) (t timeCells) {
	first := func(from, to int) (string, bool) {
		for c := from; c < to; c++ {
			if text, ok := cell(c); ok {
				return text, true
			}
		}
		return "", false
	}
	t.time, t.timed = first(0, 3)
	t.elapsed, _ = first(3, 5)
	t.order, _ = first(5, 6)
	t.together, _ = first(6, 7)
	return t
}

// jsonTimeCells returns a row's timeCells, given the JSON value of each of the timeColumns. An absent column is nil.
func jsonTimeCells(row [][]byte) timeCells {
	return newTimeCells(func(c int) (string, bool) { return textOrEmpty(row[c]), row[c] != nil })
}

// add appends an answer and its time cells. h.cells stays nil as long as all cells are empty.
func (h *history) add(a model.Answer, t timeCells) {
	if t != (timeCells{}) {
		h.cells = append(append(h.cells, make([]timeCells, len(h.answers)-len(h.cells))...), t)
	}
	h.answers = append(h.answers, a)
}

// readDate sets q.at, the time to predict for, from the URL's query or the request's params. It returns the time zone.
func (q *query) readDate(values url.Values, now time.Time) (*time.Location, error) {
	text, err := scoring.FromQueryOrBody("at", values.Get("at"), q.date)
	if err != nil {
		return nil, badRequest("%v", err)
	}
	zone, err := scoring.FromQueryOrBody("zone", values.Get("zone"), q.zone)
	if err != nil {
		return nil, badRequest("%v", err)
	}
	at, location, err := scoring.ParseDate(text, zone, now)
	if err != nil {
		return nil, badRequest("%v", err)
	}
	if text != "" {
		q.at = max(at.UnixMilli(), 1)
	}
	return location, nil
}

// orderedSequences returns the answers of each history with their times, in the order in which training reads them. It
// adds a warning to q for each kind of input that it cannot use.
func (m *servedModel) orderedSequences(q *query, zone *time.Location) [][]model.Answer {
	sequences := make([][]model.Answer, len(q.rows))
	r := timeReader{histories: q.rows, zone: zone, warnings: &q.warnings}
	for k, h := range q.rows {
		var timed bool
		sequences[k], timed = r.read(k, h)
		switch last := sequences[k][len(h.answers)-1].Answered; {
		case !m.readsPauses:
		case last == 0 && timed:
			q.warnings.add(k, "the times are numbers that are not Unix times, so they only order the answers, and pauses and at are ignored")
		case last == 0 && q.at != 0:
			q.warnings.add(k, "at is ignored, because the answers have no times: add the column time")
		case q.at != 0 && q.at/1000 < last/1000:
			q.warnings.add(k, "at is before the last answer, so the time of that answer is used: leave out the answers after at")
		}
	}
	return sequences
}

// timeReader parses the timeCells of one request.
type timeReader struct {
	histories []history
	zone      *time.Location
	warnings  *warnings
	parser    *table.TimeParser // nil until a history has cells
}

// times yields the time cell of every answer in the request, except cells that are too long.
func (r *timeReader) times(yield func(string) bool) {
	for _, h := range r.histories {
		for _, c := range h.cells {
			if c.timed && len(c.time) <= maxTimeCell && !yield(c.time) {
				return
			}
		}
	}
}

// maxTimeCell is the maximum length in bytes of a cell that is parsed.
const maxTimeCell = 256

// read returns the answers of history number k, sorted by time, then by order number, then by row. If the history has no
// times, or one of them is unreadable, timed is false and the answers stay in the order of the rows.
func (r *timeReader) read(k int, h history) (answers []model.Answer, timed bool) {
	if h.cells == nil {
		return h.answers, false
	}
	if r.parser == nil {
		parser := table.NewTimeParser(r.times, r.zone)
		r.parser = &parser
	}
	parse := func(with func(string) (int64, *schema.Fault), text, ignored, advice string) (int64, bool) {
		if len(text) > maxTimeCell {
			r.warnings.add(k, ignored+", because a value is too long: "+advice)
			return 0, false
		}
		v, fault := with(text)
		if fault != nil {
			reason, _, _ := strings.Cut(reword.Stored(fault.Text), ": ") // drop the advice after the colon, which applies only to job files
			r.warnings.add(k, ignored+" ("+reason+"): "+advice)
		}
		return v, fault == nil
	}
	type row struct {
		time, order int64
		index       int
	}
	cells := append(h.cells, make([]timeCells, len(h.answers)-len(h.cells))...)
	rows := make([]row, len(cells))
	timed = slices.ContainsFunc(cells, func(c timeCells) bool { return c.timed })
	for n, c := range cells {
		elapsed, _ := parse(r.parser.Elapsed, c.elapsed, "a response time in the column elapsed is ignored", "write milliseconds")
		h.answers[n].Elapsed = int32(elapsed)
		rows[n].index = n
		if timed {
			rows[n].order, _ = parse(r.parser.Order, c.order, "a value in the column order is ignored", "write whole numbers")
			rows[n].time, timed = parse(r.parser.Time, c.time, "the column time is ignored and the rows are read in the given order",
				"give every answer a time such as 2026-01-31T14:05:00Z")
		}
	}
	if !timed {
		for n := 1; n < len(cells); n++ {
			h.answers[n].Simultaneous = cells[n].together != "" && value.ID(cells[n].together) == value.ID(cells[n-1].together)
		}
		return h.answers, false
	}
	slices.SortFunc(rows, func(a, b row) int {
		return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.order, b.order), cmp.Compare(a.index, b.index))
	})
	answers = make([]model.Answer, len(rows))
	var previous dataplane.Moment
	for n, row := range rows {
		a := h.answers[row.index]
		moment := dataplane.Moment{Time: row.time, Together: value.ID(cells[row.index].together)}
		a.Simultaneous = n > 0 && moment.Is(previous)
		previous = moment
		if value.IsPlausibleDate(row.time) {
			a.Answered = row.time / 1000
			a.Asked = a.Answered - int64(a.Elapsed)
		}
		answers[n] = a
	}
	return answers, true
}

// warning says which input was not used for some sequences of a request. It never quotes a cell, which may be a student's ID.
type warning struct {
	text               string
	first, last, count int // the first and last affected sequence, and the number of affected sequences
}

// warnings is a list of a request's distinct warnings.
type warnings []warning

// add records a warning for a sequence. Sequences come in ascending order.
func (all *warnings) add(sequence int, text string) {
	k := slices.IndexFunc(*all, func(w warning) bool { return w.text == text })
	if k < 0 {
		*all = append(*all, warning{text, sequence, sequence, 1})
	} else if w := &(*all)[k]; w.last != sequence {
		w.last = sequence
		w.count++
	}
}

// messages formats the warnings for the response. total is the number of sequences.
func (all warnings) messages(total int) (texts []string) {
	for _, w := range all {
		texts = append(texts, fmt.Sprintf("%d of %d predictions, starting with predictions[%d]: %s", w.count, total, w.first, w.text))
	}
	return texts
}
