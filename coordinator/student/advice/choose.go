package advice

import (
	"maps"
	"slices"
	"time"

	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
)

// Predictions is what a model's network says about a student. The zero value means that no model is serving.
type Predictions struct {
	P         []float64               // P(correct) of each of Query.Questions; negative if the model has no prediction
	Unknown   []int                   // indexes of the questions whose skill the model does not know
	Masteries map[string]wire.Mastery // by skill; empty if the model reports no mastery
	// ConfirmsProgress is that of the version's manifest.
	ConfirmsProgress bool
}

// chooser holds the inputs and the intermediate results of one choice.
type chooser struct {
	*Query
	student   *Student
	model     Predictions
	masteries map[string]wire.Mastery // by progress.Key
	now       int64                   // Unix milliseconds
	seed      string
	ages      ages
	options   []option // one for each of Query.skills
	isMet     []bool   // for each of Query.skills, whether it is a prerequisite that the student has met

	skill skillChoice
	item  Choice
}

// Choose returns the student's next question at a time, with the reason. It depends only on its arguments. The student's ID
// breaks ties.
func (q *Query) Choose(id string, s *Student, model Predictions, now time.Time) wire.NextReply {
	c := q.newChooser(s, model, now.UnixMilli())
	c.seed = Seed(id, uint64(s.record.FirstTries()))
	offered := c.options[:q.offered]
	reply := wire.NextReply{
		Student:  id,
		Target:   q.request.Target,
		Unknown:  c.unknownSkills(),
		Blocked:  c.blockedSkills(),
		Stuck:    stuckAmong(offered),
		Finished: !slices.ContainsFunc(offered, func(o option) bool { return s.needsPractice(o, c.now) }),
	}
	slices.Sort(reply.Stuck)
	if len(reply.Blocked) > 0 {
		reply.Cycle = c.findCycle()
	}
	if q.request.At != "" {
		reply.At = now.Format(time.RFC3339)
	}
	if q.byTarget {
		c.chooseByTarget(&reply)
	} else {
		c.chooseByPolicy(&reply)
	}
	reply.Reason = c.explain(&reply)
	return reply
}

func (q *Query) newChooser(s *Student, model Predictions, now int64) *chooser {
	c := &chooser{
		Query:     q,
		student:   s,
		model:     model,
		masteries: byKey(model.Masteries),
		now:       now,
		ages:      s.items.agesOf(q.items),
		options:   make([]option, len(q.skills)),
		isMet:     make([]bool, len(q.skills)),
	}
	for number := range q.skills {
		c.options[number] = s.optionOf(q.skills[number].skillName)
		c.isMet[number] = q.skills[number].isPrerequisite() && c.meetsPrerequisite(number)
	}
	return c
}

// byKey returns a map with the names of skills replaced by their keys. Of two spellings of a skill, the lower wins.
func byKey[V any](byName map[string]V) map[string]V {
	var respelt []string
	for name := range byName {
		if progress.Key(name) != name {
			respelt = append(respelt, name)
		}
	}
	if len(respelt) == 0 {
		return byName
	}
	slices.Sort(respelt)
	result := maps.Clone(byName)
	for _, name := range respelt {
		if _, isTaken := result[progress.Key(name)]; !isTaken {
			result[progress.Key(name)] = byName[name]
		}
	}
	return result
}

// isUnpredicted reports whether a serving model has no prediction for one of Query.Questions.
func (c *chooser) isUnpredicted(k int) bool { return c.model.P != nil && c.model.P[k] < 0 }

// chanceOf returns P(correct) of one of Query.Questions.
func (c *chooser) chanceOf(k int) float64 {
	if c.model.P == nil || c.isUnpredicted(k) {
		return c.student.predict(c.asked[k], c.now)
	}
	return c.model.P[k]
}

// unknownSkills returns the skills of the request that the model does not know. A new combination is not a new skill.
func (c *chooser) unknownSkills() (names []string) {
	seen := map[string]bool{}
	for k := range c.asked {
		q := &c.asked[k]
		_, isReported := slices.BinarySearch(c.model.Unknown, k)
		if (isReported || c.isUnpredicted(k)) && q.Skills == "" && !seen[q.Skill] {
			seen[q.Skill] = true
			names = append(names, q.Skill)
		}
	}
	return names
}

// chooseByPolicy chooses a skill, and then the skill's item whose P(correct) is nearest to Target. It avoids the items that the
// student was asked recently, unless the skill has no others.
func (c *chooser) chooseByPolicy(r *wire.NextReply) {
	isAllowed := c.allowedCandidates()
	isEligible := make([]bool, len(isAllowed))
	var skills []option
	for number, skill := range c.options[:c.offered] {
		if c.isBlocked(number) {
			continue
		}
		items := c.eligibleItems(number, isAllowed)
		for _, k := range items {
			isEligible[k] = true
		}
		if len(items) > 0 {
			skill.needsPause = len(without(items, c.ages.wasJustAsked)) == 0 || c.awaitsRelearning(number)
			skill.canWait = !c.skills[number].isPrerequisite() && c.student.canWait(skill)
			skills = append(skills, skill)
		}
	}
	r.Considered = countTrue(isEligible)
	r.Recent = countTrue(isAllowed) - r.Considered
	if len(skills) == 0 {
		return
	}

	if ordered := c.request.Ordered; ordered == nil || !*ordered {
		c.student.course.sort(skills)
	}
	c.skill = c.student.chooseSkill(skills, c.request.After, c.request.MaxConsecutive, c.now)
	r.Purpose = c.skill.purpose
	r.Known = new(c.student.record.Known(c.skill.name, c.now))
	r.Next = c.chooseItem(c.eligibleItems(c.numbers[c.skill.name], isAllowed))
}

// eligibleItems returns a skill's allowed candidates, if possible without those that were asked recently.
func (c *chooser) eligibleItems(skill int, isAllowed []bool) []int {
	return c.ages.withoutRecent(without(c.skills[skill].candidates, func(k int) bool { return !isAllowed[k] }))
}

func (c *chooser) chooseItem(items []int) *wire.AskedQuestion {
	if rested := without(items, c.ages.wasJustAsked); len(rested) > 0 {
		items = rested
	}
	c.item = c.candidatesOf(items).nearest(Target, c.seed, anyQuestion)
	return c.askedQuestion(items[c.item.Index], c.skill.name)
}

// candidatesOf returns the candidates with the given indexes.
func (c *chooser) candidatesOf(indexes []int) Candidates {
	return Candidates{
		Len:      len(indexes),
		P:        func(k int) float64 { return c.chanceOf(indexes[k]) },
		Question: func(k int) wire.Question { return c.asked[indexes[k]] },
	}
}

// askedQuestion returns a candidate that was chosen for one of its skills.
func (c *chooser) askedQuestion(k int, skill string) *wire.AskedQuestion {
	q := &wire.AskedQuestion{Question: c.asked[k], P: c.chanceOf(k)}
	q.Skill = skill
	return q
}

func countTrue(flags []bool) (count int) {
	for _, isSet := range flags {
		if isSet {
			count++
		}
	}
	return count
}
