package history

import (
	"encoding/binary"
	"errors"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/join"
	"cohort/dataplane/lake"
)

// Past holds a student's answers in a dataset. Some of them may also be in the attempt log, because datasets are
// extracted from that log or from a database that the same application writes.
type Past struct {
	export  join.Export       // immutable
	answers []attempts.Answer // one for each row of export; immutable
	digest  string            // identifies the answers, which differ between the datasets that a version reads over time
	bytes   int64             // approximate memory usage

	mu          sync.Mutex // guards the maps
	joins       map[cacheKey]cachedJoin
	comparisons map[cacheKey]*comparison
}

type cacheKey struct {
	scope string // identifies the visible attempts, which may differ between models that share a dataset
	lost  uint64 // the history's Lost count, because writing off a lost segment removes attempts
}

func cacheKeyOf(log *attempts.Recorded) cacheKey {
	return cacheKey{scope: log.Scope().Key(), lost: log.Lost}
}

// cachedJoin is the result of a join, with the Disorder and the End of the attempts.Recorded that it is valid for.
type cachedJoin struct {
	*Joined
	disorder, end uint64
}

// newPast returns a Past with the steps that training sees in one student's events, which must be in canonical order.
func newPast(events []dataplane.Event, multiSkill string, zone *time.Location) *Past {
	p := &Past{
		export:      join.Export{Rows: make([]dataplane.Event, 0, len(events)), Zone: zone},
		answers:     make([]attempts.Answer, 0, len(events)),
		bytes:       bytesPerPast + bytesPerAnswer*int64(len(events)),
		joins:       map[cacheKey]cachedJoin{},
		comparisons: map[cacheKey]*comparison{},
	}
	for e, skills := range lake.MergedAnswers(events) {
		p.addAnswer(e, skills, multiSkill)
	}
	p.digest = digestOfAnswers(p.answers)
	return p
}

// addAnswer adds the steps of an answer, given its first event and its skills.
func (p *Past) addAnswer(e *dataplane.Event, skills []string, multiSkill string) {
	// Clone the strings, because they would otherwise keep a whole batch of events in memory.
	row := dataplane.Event{
		Time:     e.Time,
		Order:    e.Order,
		Correct:  e.Correct,
		Options:  e.Options,
		FirstTry: e.FirstTry,
		Elapsed:  e.Elapsed,
		ID:       strings.Clone(e.ID),
		Item:     strings.Clone(e.Item),
		Together: strings.Clone(e.Together),
	}
	answer := answerOf(&row)
	if len(skills) > 1 {
		answer.Skills = wire.NewSkillList(skills...)
	}
	p.bytes += int64(len(e.Item) + len(e.ID) + len(answer.Skills))

	for k, skill := range lake.StepSkills(skills, multiSkill) {
		row.Skill = strings.Clone(skill)
		answer.Skill = row.Skill
		answer.Again = k > 0
		p.export.Rows = append(p.export.Rows, row)
		p.answers = append(p.answers, answer)
		p.bytes += int64(len(skill))
	}
}

const (
	bytesPerPast   = 512 // approximate size of a Past without answers
	bytesPerAnswer = 280 // size of a row and its answer, without their strings
)

func answerOf(e *dataplane.Event) attempts.Answer {
	return attempts.Answer{
		StepAttempt: wire.StepAttempt{Skill: e.Skill, Item: e.Item, Correct: e.Correct, Elapsed: e.Elapsed},
		Moment:      e.Moment(),
		Options:     e.Options,
		FirstTry:    e.FirstTry,
	}
}

func eventOf(a *attempts.Answer) dataplane.Event {
	return dataplane.Event{Skill: a.Skill, Item: a.Item, Correct: a.Correct, Elapsed: a.Elapsed, Time: a.Time, Together: a.Together}
}

// Join returns the student's history with the dataset's answers. The result does not depend on entries after log.Seq,
// because an erasure must reproduce earlier predictions exactly. It joins by time if log.JoinsByIdentity is false, or
// if the index does not have the attempts' IDs.
func (p *Past) Join(log *attempts.Recorded) (*Joined, error) {
	if len(p.answers) == 0 {
		return &Joined{}, nil
	}
	if !log.JoinsByIdentity {
		return p.joinByTime(log)
	}
	joined, err := p.joinByIdentity(log)
	if errors.Is(err, attempts.ErrNoIDs) {
		return p.joinByTime(log)
	}
	return joined, err
}

// joinByIdentity joins the dataset's answers with the attempts by the rules of join.Export.Join. It reuses the cached
// join if that is still valid, so most requests examine only the attempts since the previous request. The join of an
// older history does not replace the cached join of a newer history.
func (p *Past) joinByIdentity(log *attempts.Recorded) (*Joined, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	key := cacheKeyOf(log)
	cached := p.joins[key]
	isValid, err := p.isJoinValid(cached, log)
	if err != nil {
		return nil, err
	}
	joined := cached.Joined
	if !isValid {
		joined, err = p.joinAll(log)
		if err != nil {
			return nil, err
		}
	}
	isNewer := log.Disorder > cached.disorder || (log.Disorder == cached.disorder && log.End >= cached.end)
	if isNewer {
		p.joins[key] = cachedJoin{Joined: joined, disorder: log.Disorder, end: log.End}
	}
	return joined, nil
}

// isJoinValid reports whether a cached join is valid for log. Two conditions must hold: log must extend the cached
// join's history without reordering it, and all added attempts must come after the dataset's answers.
func (p *Past) isJoinValid(cached cachedJoin, log *attempts.Recorded) (bool, error) {
	if cached.Joined == nil || cached.disorder != log.Disorder || cached.end > log.End {
		return false, nil
	}
	added, err := log.Joinable(cached.end)
	if err != nil {
		return false, err
	}
	for k := range added {
		if !p.export.IsFollowedBy(&added[k]) {
			return false, nil
		}
	}
	return true, nil
}

// joinAll joins the dataset's answers with all attempts.
func (p *Past) joinAll(log *attempts.Recorded) (*Joined, error) {
	joinable, err := log.Joinable(0)
	if err != nil {
		return nil, err
	}
	logged, err := log.Answers(0, log.End)
	if err != nil {
		return nil, err
	}
	var result join.Result
	if log.Scope().ConfirmsProgress() {
		result = p.joinAsSent(joinable, logged)
	} else { // an older version must keep its predictions
		result = p.export.Join(joinable)
	}
	head := p.headSteps(&result, logged)

	joined := &Joined{Key: p.digestOf(head, result.Replaced)}
	if isPrefixOfExport(head) { // share p.answers instead of copying it
		joined.Head = p.answers[:len(head):len(head)]
		return joined, nil
	}
	for _, step := range head {
		answer := p.answerAt(step, &result, logged)
		if step.Attempt == join.None {
			joined.Head = append(joined.Head, answer)
		} else {
			joined.placeAttempt(step.Attempt, answer)
		}
	}
	return joined, nil
}

// headSteps returns the steps of a join that belong in Joined.Head. It drops steps from the end as long as they are the
// last attempts of logged, in the same order and unchanged. Those attempts follow Head, and need no copy.
func (p *Past) headSteps(result *join.Result, logged []attempts.Answer) []join.Step {
	head := result.Steps
	for place, answer := range slices.Backward(logged) {
		lastStep := head[len(head)-1]
		isUnchanged := lastStep.Attempt == place && p.answerAt(lastStep, result, logged) == answer
		if !isUnchanged {
			break
		}
		head = head[:len(head)-1]
	}
	return head
}

// isPrefixOfExport reports whether the steps are the first rows of the export, as they are for most students.
func isPrefixOfExport(steps []join.Step) bool {
	for k, step := range steps {
		if step.Row != k || step.Attempt != join.None {
			return false
		}
	}
	return true
}

// answerAt returns the answer for a step of a join. The answer is a row of the dataset, a logged attempt, or an attempt
// that is merged with the row that it replaces.
func (p *Past) answerAt(step join.Step, result *join.Result, logged []attempts.Answer) attempts.Answer {
	if step.Attempt == join.None {
		return p.answers[step.Row]
	}
	replacedRow := result.Replaced[step.Attempt]
	if replacedRow == join.None {
		return logged[step.Attempt]
	}
	answer := logged[step.Attempt]
	inPlace := step.Row != join.None
	e := join.Replace(&p.export.Rows[replacedRow], eventOf(&answer), inPlace)
	answer.Item = e.Item
	answer.Elapsed = e.Elapsed
	answer.Moment = e.Moment()
	return answer
}

// digestOf returns the value of Joined.Key for the steps of the head. Every coordinator computes the same value, so the
// replicas' caches outlive a leader.
func (p *Past) digestOf(steps []join.Step, replaced []int) string {
	if len(steps) == 0 {
		return ""
	}
	numbers := []byte(p.digest)
	for _, step := range steps {
		numbers = binary.AppendVarint(numbers, int64(step.Row))
		numbers = binary.AppendVarint(numbers, int64(step.Attempt))
		if step.Attempt != join.None {
			numbers = binary.AppendVarint(numbers, int64(replaced[step.Attempt]))
		}
	}
	digest := fnv.New64a()
	digest.Write(numbers)
	return "#" + strconv.FormatUint(digest.Sum64(), 36)
}
