package history

import (
	"slices"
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
	export  join.Export  // immutable
	details []rowDetails // one for each row of export; immutable
	bytes   int64        // approximate memory usage

	mu          sync.Mutex // guards comparisons
	comparisons map[cacheKey]*comparison
}

type cacheKey struct {
	scope string // identifies the visible attempts, which may differ between models that share a dataset
	lost  uint64 // the history's Lost count, because writing off a lost segment removes attempts

	matchesRegrades bool // differs between a read and a replay of entries from before an upgrade
}

func cacheKeyOf(log *attempts.Recorded) cacheKey {
	return cacheKey{scope: log.Scope().Key(), lost: log.Lost, matchesRegrades: log.MatchesRegrades}
}

// rowDetails has the fields of an attempts.Answer that its row lacks.
type rowDetails struct {
	skills wire.SkillList
	again  bool
}

// newPast returns a Past with the steps that training sees in one student's events, which must be in canonical order. It takes
// ownership of the events.
func newPast(events []dataplane.Event, multiSkill string, zone *time.Location) *Past {
	rows := events[:0]
	if multiSkill != lake.First && multiSkill != lake.Combine { // the further steps of an answer could overwrite the next answer
		rows = make([]dataplane.Event, 0, len(events))
	}
	p := &Past{
		export:      join.Export{Rows: rows, Zone: zone},
		details:     make([]rowDetails, 0, len(events)),
		bytes:       bytesPerPast + bytesPerAnswer*int64(cap(rows)),
		comparisons: map[cacheKey]*comparison{},
	}
	for e, skills := range lake.MergedAnswers(events) {
		p.addAnswer(*e, skills, multiSkill)
	}
	return p
}

// addAnswer adds the steps of an answer, given its first event and its skills.
func (p *Past) addAnswer(row dataplane.Event, skills []string, multiSkill string) {
	var list wire.SkillList
	if len(skills) > 1 {
		list = wire.NewSkillList(skills...)
	}
	p.bytes += int64(len(skills)*(len(row.Item)+len(row.ID)+len(row.Skill)+len(row.Together)) + len(list))
	for k, skill := range lake.StepSkills(skills, multiSkill) {
		row.Skill = skill
		p.export.Rows = append(p.export.Rows, row)
		p.details = append(p.details, rowDetails{skills: list, again: k > 0})
	}
}

const (
	bytesPerPast   = 512 // approximate size of a Past without answers
	bytesPerAnswer = 170 // size of a row and its details, without their strings
)

// answer returns the answer in a row.
func (p *Past) answer(row int) attempts.Answer {
	e := &p.export.Rows[row]
	return attempts.Answer{
		StepAttempt: wire.StepAttempt{Skill: e.Skill, Item: e.Item, Correct: e.Correct, Elapsed: e.Elapsed},
		Moment:      e.Moment(),
		Skills:      p.details[row].skills,
		Options:     e.Options,
		FirstTry:    e.FirstTry,
		Again:       p.details[row].again,
	}
}

func eventOf(a *attempts.Answer) dataplane.Event {
	return dataplane.Event{Skill: a.Skill, Item: a.Item, Correct: a.Correct, Elapsed: a.Elapsed, Time: a.Time, Together: a.Together}
}

// join joins the dataset's answers with all attempts. It joins by time if log.JoinsByIdentity is false.
func (p *Past) join(log *attempts.Recorded) (result cachedJoin, err error) {
	if len(p.export.Rows) == 0 {
		return cachedJoin{Joined: &Joined{}, disorder: log.Disorder, maxEnd: log.End, bytes: bytesPerPast}, nil
	}
	if log.JoinsByIdentity {
		return p.joinByIdentity(log)
	}
	result.Joined, err = p.joinByTime(log)
	return result, err
}

// joinByIdentity joins by the rules of join.Export.Join.
func (p *Past) joinByIdentity(log *attempts.Recorded) (cachedJoin, error) {
	joinable, err := log.Joinable(0)
	if err != nil {
		return cachedJoin{}, err
	}
	logged, err := log.Answers(0, log.End)
	if err != nil {
		return cachedJoin{}, err
	}
	export := p.export
	export.MatchesRegrades = log.MatchesRegrades
	var result join.Result
	if log.Scope().ConfirmsProgress() {
		result = p.joinAsSent(export, joinable, logged)
	} else { // an older version must keep its predictions
		result = export.Join(joinable)
	}
	placeSuperseded(&result)

	joined := p.joinedOf(&result, logged)
	exported := p.export.End()
	return cachedJoin{
		Joined:   joined,
		exported: exported,
		disorder: log.Disorder,
		minEnd:   log.End - uint64(countFollowing(exported, joinable)),
		maxEnd:   log.End,
		bytes:    int64(bytesPerPast + joined.bytes() + exported.Bytes()),
	}, nil
}

// placeSuperseded adds each superseded attempt to the step of its regraded answer, because every attempt needs a position.
func placeSuperseded(result *join.Result) {
	attemptOf := map[int]int{} // by row
	for attempt, row := range result.Superseded {
		if row != join.None {
			attemptOf[row] = attempt
		}
	}
	for k, step := range result.Steps {
		if attempt, ok := attemptOf[step.Row]; ok {
			result.Steps[k].Attempt = attempt
		}
	}
}

// joinedOf converts the result of a join.
func (p *Past) joinedOf(result *join.Result, logged []attempts.Answer) *Joined {
	steps := p.headSteps(result, logged)
	joined := &Joined{head: make([]attempts.Answer, 0, len(steps)), places: make([]int32, 0, len(steps))}
	for _, step := range steps {
		joined.add(p.answerAt(step, result, logged), step.Attempt)
	}
	joined.copyTexts()
	joined.Key = joined.digestOfHead()
	return joined
}

// headSteps returns the steps of a join that belong in Joined.head. It drops steps from the end as long as they are the
// last attempts of logged, in the same order and unchanged. Those attempts follow the head, and need no copy.
func (p *Past) headSteps(result *join.Result, logged []attempts.Answer) []join.Step {
	head := result.Steps
	for place := range slices.Backward(logged) {
		lastStep := head[len(head)-1]
		isUnchanged := lastStep.Attempt == place && p.answerAt(lastStep, result, logged) == logged[place]
		if !isUnchanged {
			break
		}
		head = head[:len(head)-1]
	}
	return head
}

// answerAt returns the answer for a step of a join. The answer is a row of the dataset, a logged attempt, or an attempt
// that is merged with the row that it replaces.
func (p *Past) answerAt(step join.Step, result *join.Result, logged []attempts.Answer) attempts.Answer {
	if step.Attempt == join.None {
		return p.answer(step.Row)
	}
	if result.Superseded[step.Attempt] != join.None {
		regraded := p.answer(step.Row)
		regraded.ID = logged[step.Attempt].ID
		return regraded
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
