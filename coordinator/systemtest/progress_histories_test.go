package systemtest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane"
)

// randomStudent draws a student's attempts, and remembers those that were sent.
type randomStudent struct {
	id       string
	chance   *rand.Rand
	skills   [][]string // the spellings of each skill
	ability  []float64  // P(correct) by skill
	clock    time.Time
	drawn    int            // number of attempts
	page     []int          // the items of the last submission
	sent     []wire.Attempt // in order of arrival, with the corrections applied
	exported int            // number of the first attempts that were exported instead of being sent
}

// randomItems returns the skills of each item, as indexes. Skill 3 has a single item, and skill 4 has no item of its own.
func randomItems() [][]int {
	return [][]int{{0}, {0}, {0}, {1}, {1}, {2}, {2}, {3}, {0, 1}, {1, 2}, {4, 2, 0}}
}

func randomItemName(item int) string { return fmt.Sprint("q", item) }

func drawFrom[V any](chance *rand.Rand, values ...V) V { return values[chance.IntN(len(values))] }

func newRandomStudent(n int, chance *rand.Rand, skills [][]string) *randomStudent {
	const yearAgo = -365 * 24 * time.Hour
	s := &randomStudent{id: physicsStudent(n), chance: chance, skills: skills, clock: time.Now().Add(yearAgo).Truncate(time.Hour)}
	for k := range skills {
		s.ability = append(s.ability, []float64{0.97, 0.9, 0.7, 0.1}[(n+k/2)%4])
	}
	return s
}

// drawAnswer returns an answer to an item at the time of the student's clock.
func (s *randomStudent) drawAnswer(item int) wire.Attempt {
	s.drawn++
	skills := randomItems()[item]
	a := wire.Attempt{
		ID:       fmt.Sprint(s.id, ":", 9999-s.drawn), // IDs must not decide the order
		Item:     randomItemName(item),
		Correct:  s.chance.Float64() < s.ability[skills[0]],
		Time:     s.clock.UnixMicro(),
		Options:  drawFrom[uint8](s.chance, 0, 0, 2, 2, 3, 20),
		FirstTry: s.chance.IntN(8) == 0,
	}
	if s.chance.IntN(20) == 0 {
		a.Item = ""
	}
	var names []string
	for _, k := range s.chance.Perm(len(skills)) {
		names = append(names, drawFrom(s.chance, s.skills[skills[k]]...))
	}
	a.Skill = dataplane.CombineSkills(names)
	if len(names) > 1 {
		a.Skills = wire.NewSkillList(names...)
	}
	return a
}

// drawSubmission returns one answer or a quiz page, after a pause. It often repeats items of the previous submission.
func (s *randomStudent) drawSubmission() (page []wire.Attempt) {
	pause := drawFrom(s.chance, time.Second, time.Second, time.Minute, time.Minute, 10*time.Minute, 601*time.Second, 97*time.Hour)
	s.clock = s.clock.Add(pause)
	together := drawFrom(s.chance, "", fmt.Sprint("page ", s.drawn))
	previous := s.page
	s.page = nil
	for k := range drawFrom(s.chance, 1, 1, 1, 3, 6) {
		item := s.chance.IntN(len(randomItems()))
		if len(previous) > 0 && s.chance.IntN(3) == 0 {
			item = drawFrom(s.chance, previous...)
		}
		if together != "" && k > 0 {
			s.clock = s.clock.Add(time.Second)
		}
		a := s.drawAnswer(item)
		a.Together = together
		page = append(page, a)
		s.page = append(s.page, item)
	}
	return page
}

// drawPastTime returns the time of an earlier answer, or a time shortly before it.
func (s *randomStudent) drawPastTime() int64 {
	return drawFrom(s.chance, s.sent[s.exported:]...).Time - drawFrom[int64](s.chance, 0, 500_000)
}

// correctAnswer changes an attempt that was sent, and returns it.
func (s *randomStudent) correctAnswer() wire.Attempt {
	a := &s.sent[s.exported+s.chance.IntN(len(s.sent)-s.exported)]
	a.Correct = !a.Correct
	switch s.chance.IntN(4) {
	case 0:
		a.Time = s.drawPastTime()
	case 1:
		a.Together = "corrected page"
	case 2:
		a.Options = 2
		a.FirstTry = true
	}
	return *a
}

// counted returns the attempts that count, oldest first. wrongKeys has the time until which each item's key was wrong.
func (s *randomStudent) counted(wrongKeys map[string]int64) []wire.Attempt {
	kept := slices.DeleteFunc(slices.Clone(s.sent), func(a wire.Attempt) bool { return a.Time < wrongKeys[a.Item] })
	slices.SortStableFunc(kept, func(a, b wire.Attempt) int { return cmp.Compare(a.Time, b.Time) })
	return kept
}

func progressAnswers(attempts []wire.Attempt) (answers []progress.Answer) {
	for _, a := range attempts {
		answers = append(answers, progress.Answer{
			Question: wire.Question{Skill: a.Skill, Skills: a.Skills, Item: a.Item},
			Moment:   dataplane.Moment{Time: a.Time, Together: a.Together},
			Correct:  a.Correct,
			Options:  a.Options,
			FirstTry: a.FirstTry,
		})
	}
	return answers
}
