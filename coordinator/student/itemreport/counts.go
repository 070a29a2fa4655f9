package itemreport

import (
	"math"
	"slices"
)

// Abilities are counted in a histogram whose bins are centered on 0.
const (
	bins     = 25
	binWidth = 0.25
	// periodSize is the number of students in a period before any merging; see Item.Add.
	periodSize = 20
)

// binOf returns the histogram bin of an ability. The outermost bins also hold all abilities beyond them.
func binOf(ability float32) int32 {
	bin := math.Round(float64(ability)/binWidth) + bins/2
	return int32(min(max(bin, 0), bins-1))
}

// abilityOf returns the ability at the center of a bin.
func abilityOf(bin int) float64 { return float64(bin-bins/2) * binWidth }

// Counts holds the aggregated answers to a version's items. It contains no data about individual students.
type Counts struct {
	Easiness float32          `json:"easiness,omitempty"` // easiness of an average item
	Items    map[string]*Item `json:"items"`              // keyed by value.ID of the item's name
}

// Item holds the aggregated answers to one item.
type Item struct {
	Name     string   `json:"name"`
	Skill    string   `json:"skill"`
	Answers  int64    `json:"answers"` // number of answers, including a student's repeated answers
	Easiness float32  `json:"easiness,omitempty"`
	Periods  []period `json:"periods"` // oldest first
}

// period holds the counts for a run of consecutive first answers to an item. A first answer is a student's first try at
// that item.
type period struct {
	Day   int32      `json:"day,omitempty"` // day of the period's first answer, counted from 1970-01-01; 0 if unknown
	Cells [][3]int32 `json:"cells"`         // each cell is an ability bin, its number of students, and its number of correct answers
}

// The elements of a cell.
const (
	cellBin = iota
	cellStudents
	cellCorrect
)

func (p *period) add(bin, students, correct int32) {
	k := slices.IndexFunc(p.Cells, func(c [3]int32) bool { return c[cellBin] == bin })
	if k < 0 {
		k = len(p.Cells)
		p.Cells = append(p.Cells, [3]int32{cellBin: bin})
	}
	p.Cells[k][cellStudents] += students
	p.Cells[k][cellCorrect] += correct
}

func (p *period) students() (n int32) {
	for _, c := range p.Cells {
		n += c[cellStudents]
	}
	return n
}

// Add counts a student's first answer to the item. Answers must be added in order of time. at is in Unix milliseconds,
// or 0 if unknown; an answer with an unknown time joins the newest period, even if that period is full.
func (i *Item) Add(at int64, ability float32, correct bool) {
	const millisecondsPerDay = 24 * 3600e3
	n := len(i.Periods)
	needsNewPeriod := n == 0 || (at != 0 && i.Periods[n-1].students() >= periodSize)
	if needsNewPeriod {
		i.mergePeriods()
		i.Periods = append(i.Periods, period{Day: int32(at / millisecondsPerDay)})
	}
	newest := &i.Periods[len(i.Periods)-1]
	newest.add(binOf(ability), 1, int32(indicatorOf(correct)))
}

// mergePeriods keeps at most three periods of the same size, by merging the two oldest of them. The number of periods
// then grows logarithmically with the number of answers, and a recent change still falls near a period boundary
// (exponential histograms, Datar et al. 2002).
func (i *Item) mergePeriods() {
	const maxSameSize = 3
	for k := len(i.Periods) - 1 - maxSameSize; k >= 0; k-- {
		// Periods are sorted by size, so if the two ends have the same size, so do the periods between them.
		if i.Periods[k].students() != i.Periods[k+maxSameSize].students() {
			continue
		}
		for _, c := range i.Periods[k+1].Cells {
			i.Periods[k].add(c[cellBin], c[cellStudents], c[cellCorrect])
		}
		i.Periods = slices.Delete(i.Periods, k+1, k+2)
	}
}

// table holds the number of students and of correct answers in each ability bin.
type table [bins]struct{ students, correct float64 }

// tableOf sums the counts of the periods by ability bin. A bin number that is out of range counts as the nearest bin.
func tableOf(periods []period) (t table) {
	for _, p := range periods {
		for _, c := range p.Cells {
			bin := min(max(c[cellBin], 0), bins-1)
			t[bin].students += float64(c[cellStudents])
			t[bin].correct += float64(c[cellCorrect])
		}
	}
	return t
}

func (t *table) total() (students, correct float64) {
	for _, c := range t {
		students += c.students
		correct += c.correct
	}
	return students, correct
}
