package itemreport

import (
	"cmp"
	"math"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/parallel"
	"cohort/dataplane/table/value"
)

// fitRounds is how often the fit alternates between estimating items and estimating abilities. Most of the change
// happens in the first round.
const fitRounds = 3

// firstAnswers holds each student's first answer to each item of a dataset, grouped by student and then by skill. It takes 8
// bytes per answer.
type firstAnswers struct {
	answers   []firstAnswer
	abilities []float32 // see Response.Ability
	ends      []int     // end index of each student's answers
	students  []int     // number of students of each item
	hasTimes  bool
	threads   func() int // see Count
}

// firstAnswer packs an item's number and two flags.
type firstAnswer uint32

const (
	flagCorrect     = 1
	flagBeginsSkill = 2 // the answer is the student's first answer on its skill
	flagBits        = 2 // the item's number is in the bits above the flags
)

func (a firstAnswer) item() int32       { return int32(a >> flagBits) }
func (a firstAnswer) beginsSkill() bool { return a&flagBeginsSkill != 0 }
func (a firstAnswer) isCorrect() bool   { return a&flagCorrect != 0 }

// Count fits a Rasch model to the first answers of a dataset, and counts them by item and ability. threads returns how many
// threads the next phase may use, which does not affect the result.
func Count(data *lake.PackedAnswers, threads func() int) *Counts {
	items := make([]Item, len(data.Items))
	firsts := collectFirstAnswers(data, items)
	firsts.threads = threads
	counts := &Counts{Items: map[string]*Item{}}
	for range fitRounds {
		counts.Easiness = firsts.fitItems(items)
		firsts.estimateAbilities(items)
	}

	if firsts.hasTimes {
		firsts.addInOrderOfTime(data, items, sortedAtOnce)
	} else {
		for k, a := range firsts.answers {
			items[a.item()].Add(0, firsts.abilities[k], a.isCorrect())
		}
	}

	for item := range items {
		id := value.ID(data.Items[item])
		if counts.Items[id] != nil { // two spellings share an ID, such as 12 and 12.0; keep both under distinct keys
			id += "\x00" + data.Items[item]
		}
		if firsts.students[item] > 0 {
			counts.Items[id] = &items[item]
		}
	}
	return counts
}

// forEachStudent calls visit with each student's history and the rows of its first answers to items, sorted by skill.
// It skips answers without an item. visit must not keep rows, which is reused.
func forEachStudent(data *lake.PackedAnswers, visit func(h *dataplane.History, rows []int)) {
	lastStudent := make([]int, len(data.Items)) // the last student who answered each item, counted from 1
	var rows []int
	var keys []uint64 // a skill and a row, which sort much faster as one integer
	for student, h := range data.Students.All() {
		keys = keys[:0]
		for row, item := range h.Item {
			isFirstAnswer := lastStudent[item] != student+1
			if isFirstAnswer && data.Items[item] != "" {
				lastStudent[item] = student + 1
				keys = append(keys, uint64(h.Skill[row])<<32|uint64(row))
			}
		}
		slices.Sort(keys)
		rows = rows[:0]
		for _, key := range keys {
			rows = append(rows, int(uint32(key)))
		}
		visit(h, rows)
	}
}

// collectFirstAnswers returns the first answers of a dataset. It also sets the name, the skill and the answer count of
// each item.
func collectFirstAnswers(data *lake.PackedAnswers, items []Item) *firstAnswers {
	f := &firstAnswers{
		answers:  make([]firstAnswer, 0, data.Students.TotalRows()),
		students: make([]int, len(items)),
	}
	forEachStudent(data, func(h *dataplane.History, rows []int) {
		for _, item := range h.Item {
			items[item].Answers++
		}
		for n, row := range rows {
			item := h.Item[row]
			items[item].Name = data.Items[item]
			items[item].Skill = data.Skills[h.Skill[row]]
			f.students[item]++

			a := firstAnswer(item)<<flagBits | firstAnswer(h.Correct[row]) // h.Correct is 0 or 1
			beginsSkill := n == 0 || h.Skill[row] != h.Skill[rows[n-1]]
			if beginsSkill {
				a |= flagBeginsSkill
			}
			f.answers = append(f.answers, a)
		}
		f.ends = append(f.ends, len(f.answers))
		f.hasTimes = f.hasTimes || h.Answered != nil
	})
	f.abilities = make([]float32, len(f.answers))
	return f
}

// fitItems re-estimates each item's easiness from the current abilities. It returns the center of the prior, which
// serves as the easiness of an average item.
func (f *firstAnswers) fitItems(items []Item) (average float32) {
	// The prior is centered on the log odds of a correct answer, smoothed with one correct and one wrong answer.
	correct := 1.0
	for _, a := range f.answers {
		correct += indicatorOf(a.isCorrect())
	}
	wrong := float64(len(f.answers)) + 2 - correct
	center := math.Log(correct / wrong)

	const newtonSteps = 2
	gradient := make([]float64, len(items))
	weight := make([]float64, len(items))
	block := make([]float64, min(len(f.answers), predictedAtOnce))
	for range newtonSteps {
		clear(gradient)
		clear(weight)
		easiness := easinessOf(items)
		for first := 0; first < len(f.answers); first += len(block) {
			// Only the predictions run in parallel, because the sums depend on their order.
			for k, p := range f.predict(easiness, first, block) {
				a := f.answers[first+k]
				gradient[a.item()] += indicatorOf(a.isCorrect()) - p
				weight[a.item()] += p * (1 - p)
			}
		}

		// Take one Newton step for each item, with a normal prior around center.
		for k := range items {
			priorGradient := (center - float64(items[k].Easiness)) / easinessVariance
			precision := weight[k] + 1/easinessVariance
			items[k].Easiness += float32((gradient[k] + priorGradient) / precision)
		}
	}
	return float32(center)
}

// Sizes of the work that a thread takes at a time, and of the block of predictions that fitItems holds.
const (
	answersPerRange  = 1 << 13
	studentsPerRange = 64
	predictedAtOnce  = 1 << 18
)

// easinessOf returns the easiness of each item. Unlike the items, the result fits in the CPU's cache.
func easinessOf(items []Item) []float32 {
	easiness := make([]float32, len(items))
	for k := range items {
		easiness[k] = items[k].Easiness
	}
	return easiness
}

// predict returns P(correct) of the answers from the index first on, as far as they fit in block.
func (f *firstAnswers) predict(easiness []float32, first int, block []float64) []float64 {
	block = block[:min(len(block), len(f.answers)-first)]
	parallel.Chunks(f.threads(), len(block), answersPerRange, func(from, to int) {
		for k := from; k < to; k++ {
			block[k] = sigmoid(float64(easiness[f.answers[first+k].item()] + f.abilities[first+k]))
		}
	})
	return block
}

// estimateAbilities re-estimates the abilities from the items' current easiness.
func (f *firstAnswers) estimateAbilities(items []Item) {
	easiness := easinessOf(items)
	odds := make([]float64, len(items))
	for k := range odds {
		odds[k] = oddsOfError(easiness[k])
	}
	parallel.Chunks(f.threads(), len(f.ends), studentsPerRange, func(from, to int) { f.estimateStudents(easiness, odds, from, to) })
}

// estimateStudents implements estimateAbilities for the students [first, last). easiness and odds are indexed by item.
func (f *firstAnswers) estimateStudents(easiness []float32, odds []float64, first, last int) {
	var responses []Response
	var estimator AbilityEstimator
	from := 0
	if first > 0 {
		from = f.ends[first-1]
	}
	for _, end := range f.ends[first:last] {
		responses = responses[:0]
		estimator.odds = estimator.odds[:0]
		skill := int32(0)
		for _, a := range f.answers[from:end] {
			if a.beginsSkill() {
				skill++
			}
			responses = append(responses, Response{Skill: skill, Easiness: easiness[a.item()], Correct: a.isCorrect()})
			estimator.odds = append(estimator.odds, odds[a.item()])
		}
		estimator.estimateFromOdds(responses)
		for k := range responses {
			f.abilities[from+k] = responses[k].Ability
		}
		from = end
	}
}

// sortedAtOnce is the number of answers whose times are held and sorted at a time. Each such group takes a pass over the dataset.
const sortedAtOnce = 1 << 24

// timedAnswer is a first answer with its time.
type timedAnswer struct {
	at      int64
	ability float32
	rank    uint32 // its position among the item's answers, which breaks ties, above flagCorrect
}

// addInOrderOfTime adds the first answers to their items, oldest first. To limit memory, it processes the items in
// groups of about groupSize answers.
func (f *firstAnswers) addInOrderOfTime(data *lake.PackedAnswers, items []Item, groupSize int) {
	first := 0
	for first < len(items) {
		end := f.endOfGroup(first, groupSize)
		byItem := f.collectTimes(data, first, end)
		parallel.Chunks(f.threads(), len(byItem), 1, func(k, _ int) { addToItem(&items[first+k], byItem[k]) })
		first = end
	}
}

// addToItem sorts an item's first answers by time, and adds them to it.
func addToItem(item *Item, answers []timedAnswer) {
	slices.SortFunc(answers, func(a, b timedAnswer) int {
		if a.at != b.at {
			return cmp.Compare(a.at, b.at)
		}
		return cmp.Compare(a.rank, b.rank)
	})
	for _, a := range answers {
		item.Add(a.at, a.ability, a.rank&flagCorrect != 0)
	}
}

// endOfGroup returns the exclusive end of the group of items that starts at first. The group ends as soon as it has
// groupSize first answers, or after the last item.
func (f *firstAnswers) endOfGroup(first, groupSize int) int {
	end := first
	answers := 0
	for end < len(f.students) && answers < groupSize {
		answers += f.students[end]
		end++
	}
	return end
}

// collectTimes returns the first answers to each of the items [first, end), with their times.
func (f *firstAnswers) collectTimes(data *lake.PackedAnswers, first, end int) [][]timedAnswer {
	byItem := make([][]timedAnswer, end-first)
	for k := range byItem {
		byItem[k] = make([]timedAnswer, 0, f.students[first+k])
	}

	index := 0 // in f.answers, which has the order of this pass
	forEachStudent(data, func(h *dataplane.History, rows []int) {
		for _, row := range rows {
			item := int(h.Item[row])
			if first <= item && item < end {
				rank := uint32(len(byItem[item-first]))<<1 | uint32(f.answers[index]&flagCorrect)
				answer := timedAnswer{at: timeOf(h, row), ability: f.abilities[index], rank: rank}
				byItem[item-first] = append(byItem[item-first], answer)
			}
			index++
		}
	})
	return byItem
}

// timeOf returns the time of an answer in Unix milliseconds, or 0 if the history has no times.
func timeOf(h *dataplane.History, row int) int64 {
	if h.Answered == nil {
		return 0
	}
	return h.Answered[row]
}
