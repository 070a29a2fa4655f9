package feature

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"cohort/dataplane"
)

// ItemRow holds an item's statistics and estimated difficulty.
type ItemRow struct {
	Item       string
	Answers    int64
	Right      int64
	Accuracy   float64
	Students   int64   // number of students who answered it, which is the number of first attempts
	FirstRight int64   // number of correct first attempts
	Difficulty float64 // Rasch difficulty in logits, from first attempts; higher is harder
	Error      float64 // standard error of Difficulty
	// Extreme is 1 if all first attempts are correct and −1 if all are wrong. In both cases, only the prior bounds
	// Difficulty.
	Extreme int64
	// Discrimination is the correlation, across students, between the outcome of the first attempt at this item and the
	// accuracy of first attempts at other items. It is NaN if there is too little data.
	Discrimination float64
	Timed          int64   // number of answers with a response time
	ElapsedMean    float64 // milliseconds
	ElapsedMedian  float64
}

// Collector collects answers, from which Fit estimates item difficulties. Students may be added in any order: Fit sorts
// them, so the order does not affect the result.
type Collector struct {
	Of int // feature version to compute; see Settings.Of

	numbers       map[string]uint32 // index in items, by name
	items         []item
	students      []respondent
	firstAttempts []uint32 // grouped by student; each entry is 2·item, plus 1 if correct
	times         []timing
	current       answer // answer that Add is processing
}

type item struct {
	name           string
	answers, right int64
	elapsed, timed int64
	students       int64
	firstRight     int64
	seen           int32 // 1-based index of the last student who answered it
}

// respondent is a student whose first attempts are Collector.firstAttempts[from:to].
type respondent struct {
	id       string
	from, to int
}

// timing is the response time of an answer to an item, in milliseconds.
type timing struct{ item, elapsed uint32 }

// NewCollector returns an empty Collector.
func NewCollector() *Collector { return &Collector{numbers: map[string]uint32{}} }

// Add adds all events of a student, in canonical order. Answers without an item are ignored.
func (c *Collector) Add(student string, events []dataplane.Event) {
	c.current = answer{skills: c.current.skills[:0]}
	s := respondent{id: strings.Clone(student), from: len(c.firstAttempts)}
	for k := range events {
		e := &events[k]
		switch c.current.relationTo(e, c.Of) {
		case repeats:
			continue
		case further:
			c.current.skills = append(c.current.skills, e.Skill)
			continue
		case another:
		}
		c.current.start(e)
		if e.Item != "" {
			c.addAnswer(e)
		}
	}
	s.to = len(c.firstAttempts)
	if s.to > s.from {
		c.students = append(c.students, s)
	}
}

// addAnswer counts an answer and, if it is the student's first attempt at the item, keeps it for the fit.
func (c *Collector) addAnswer(e *dataplane.Event) {
	n, ok := c.numbers[e.Item]
	if !ok {
		n = uint32(len(c.items))
		name := strings.Clone(e.Item)
		c.numbers[name] = n
		c.items = append(c.items, item{name: name})
	}
	i := &c.items[n]
	right := uint32(0)
	if e.Correct {
		right = 1
	}
	i.answers++
	i.right += int64(right)
	if e.Elapsed > 0 {
		i.timed++
		i.elapsed += e.Elapsed
		c.times = append(c.times, timing{n, uint32(e.Elapsed)})
	}
	if student := int32(len(c.students) + 1); i.seen != student {
		i.seen = student
		i.students++
		i.firstRight += int64(right)
		c.firstAttempts = append(c.firstAttempts, n<<1|right)
	}
}

// Fit estimates the item difficulties and returns one row per item, sorted by item. It calls report after each
// iteration, on the same goroutine. It fails only if ctx is done.
func (c *Collector) Fit(ctx context.Context, report func(iteration int)) ([]ItemRow, Fit, error) {
	c.sort()
	r := newRasch(c)
	fit, err := r.solve(ctx, report)
	if err != nil {
		return nil, fit, err
	}
	rows := c.countedRows()
	for k := range rows {
		rows[k].Difficulty = r.b[k]
		rows[k].Error = math.Sqrt(r.variance(k))
	}
	return rows, fit, nil
}

// Count returns the rows of Fit without Difficulty and Error, which take most of its time.
func (c *Collector) Count() []ItemRow {
	c.sort()
	return c.countedRows()
}

func (c *Collector) countedRows() []ItemRow {
	medians := c.medians()
	discrimination := c.discriminations()
	rows := make([]ItemRow, len(c.items))
	for k := range rows {
		i := &c.items[k]
		rows[k] = ItemRow{
			Item: i.name, Answers: i.answers, Right: i.right, Accuracy: ratioOf(i.right, i.answers),
			Students: i.students, FirstRight: i.firstRight, Discrimination: discrimination[k],
			Timed: i.timed, ElapsedMean: ratioOf(i.elapsed, i.timed), ElapsedMedian: medians[k],
		}
		switch i.firstRight {
		case i.students:
			rows[k].Extreme = 1
		case 0:
			rows[k].Extreme = -1
		}
	}
	return rows
}

// sort sorts students and items by name, so that the order of summation does not depend on the order of Add.
func (c *Collector) sort() {
	slices.SortFunc(c.students, func(a, b respondent) int { return strings.Compare(a.id, b.id) })
	order := make([]uint32, len(c.items))
	for k := range order {
		order[k] = uint32(k)
	}
	slices.SortFunc(order, func(a, b uint32) int { return strings.Compare(c.items[a].name, c.items[b].name) })
	rank := make([]uint32, len(order))
	sorted := make([]item, len(order))
	for k, n := range order {
		sorted[k] = c.items[n]
		rank[n] = uint32(k)
		c.numbers[sorted[k].name] = uint32(k)
	}
	c.items = sorted
	for k, a := range c.firstAttempts {
		c.firstAttempts[k] = rank[a>>1]<<1 | a&1
	}
	for k := range c.times {
		c.times[k].item = rank[c.times[k].item]
	}
}

// medians returns the exact median of each item's response times.
func (c *Collector) medians() []float64 {
	slices.SortFunc(c.times, func(a, b timing) int {
		return cmp.Or(cmp.Compare(a.item, b.item), cmp.Compare(a.elapsed, b.elapsed))
	})
	m := make([]float64, len(c.items))
	at := 0
	for k := range c.items {
		n := int(c.items[k].timed)
		m[k] = notANumber()
		if n > 0 {
			own := c.times[at : at+n]
			m[k] = float64(int64(own[(n-1)/2].elapsed)+int64(own[n/2].elapsed)) / 2
		}
		at += n
	}
	return m
}

// minVariance is the threshold below which a variance may be only rounding error.
const minVariance = 1e-9

// discriminations returns each item's corrected item–rest correlation. See ItemRow.Discrimination.
func (c *Collector) discriminations() []float64 {
	type sums struct{ n, u, x, xx, ux float64 }
	all := make([]sums, len(c.items))
	for _, s := range c.students {
		own := c.firstAttempts[s.from:s.to]
		if len(own) < 2 {
			continue
		}
		total := 0.0
		for _, a := range own {
			total += float64(a & 1)
		}
		for _, a := range own {
			u := float64(a & 1)
			t := &all[a>>1]
			x := (total - u) / float64(len(own)-1)
			t.n++
			t.u += u
			t.x += x
			t.xx += float64(x * x)
			t.ux += float64(u * x)
		}
	}
	r := make([]float64, len(all))
	for k, t := range all {
		n := t.n
		varU := t.u/n - float64(t.u/n*(t.u/n))
		varX := t.xx/n - float64(t.x/n*(t.x/n))
		r[k] = notANumber()
		if n > 2 && varU > minVariance && varX > minVariance {
			r[k] = (t.ux/n - float64(t.u/n*(t.x/n))) / math.Sqrt(float64(varU*varX))
		}
	}
	return r
}
