// Package simulate generates synthetic student answers, so that demos and tests need no dataset.
// Each simulated student has a general ability and an ability for each group of related skills
// (item response theory, Lord 1980). Practice improves a skill with diminishing returns, and part
// of the gain decays while the skill is not practiced (Ebbinghaus). Random numbers are
// counter-based, so the same Config produces the same answers on any machine.
package simulate

import (
	"errors"
	"fmt"

	"cohort/kernels"
)

// Config sets the size and seed of a simulation. The zero value is invalid, so start from DefaultConfig.
type Config struct {
	Students int
	Skills   int
	Answers  int // mean number of answers per student; the distribution is log-normal, as in real logs
	Seed     uint32
}

// DefaultConfig returns the demo's settings, which give about 240,000 answers.
func DefaultConfig() Config {
	return Config{Students: 4000, Skills: 30, Answers: 60, Seed: 1}
}

// Validate returns an error that names every invalid field.
func (c Config) Validate() error {
	var faults []error
	for _, f := range []struct {
		name  string
		value int
		low   int
		high  int
	}{
		{"students", c.Students, 1, 1 << 28},
		{"skills", c.Skills, 1, 1 << 20},
		{"answers", c.Answers, 2, 1 << 20},
	} {
		if f.value < f.low || f.value > f.high {
			faults = append(faults, fmt.Errorf("%s is %d; it must be from %d to %d", f.name, f.value, f.low, f.high))
		}
	}
	return errors.Join(faults...)
}

// Answer is one simulated answer. Order increases over the whole log. Student, Problem and Skill
// are numbers from 0.
type Answer struct {
	Order   int64
	Student int
	Problem int
	Skill   int
	Correct bool
	P       float64 // the true P(correct) with which Correct was drawn
	At      int64   // milliseconds since the start of the week; 0 in the answers of Learners
}

// Stats counts what was generated.
type Stats struct {
	Students int   `json:"students"`
	Skills   int   `json:"skills"`
	Answers  int64 `json:"answers"`
	Right    int64 `json:"right"`
}

// count counts the next answer, and sets its Order.
func (s *Stats) count(a *Answer) {
	s.Answers++
	a.Order = s.Answers
	if a.Correct {
		s.Right++
	}
}

// Parameters of the learners. They are chosen so that answers on one skill are informative about the other skills of
// its group, as in real curricula.
const (
	group      = 5     // skills in a group
	problems   = 40    // problems for each skill
	spread     = 0.3   // standard deviation of general ability, logits
	grouped    = 2.2   // standard deviation of the ability for a group of skills
	hardness   = 0.8   // standard deviation of skills' difficulties
	itemSpread = 0.3   // standard deviation of problems' difficulties within a skill
	gain       = 0.45  // logits gained by the first practice of a skill
	ceiling    = 2.0   // largest gain by practice, logits
	fade       = 0.985 // factor by which a gain decays with each answer on another skill; 40% of the gain never decays
	stay       = 0.6   // chance that the next answer is on the same skill
	near       = 0.5   // chance that a change of skill stays within the group
	guess      = 0.08  // chance to guess correctly
)

// Learners generates all answers, one learner at a time, and passes each to yield. It stops at the first error from
// yield.
func Learners(c Config, yield func(Answer) error) (Stats, error) {
	if err := c.Validate(); err != nil {
		return Stats{}, fmt.Errorf("simulate: %w", err)
	}
	return newWorld(c).learners(0, yield)
}

// learners generates the answers of Config.Students learners, whose ids start at the given number.
func (w *world) learners(first int, yield func(Answer) error) (Stats, error) {
	c := w.c
	stats := Stats{Students: c.Students, Skills: c.Skills}
	for s := range c.Students {
		l := newLearner(w, first+s)
		for range l.length(c.Answers) {
			a := l.answer()
			stats.count(&a)
			if err := yield(a); err != nil {
				return stats, err
			}
		}
	}
	return stats, nil
}

// world holds the difficulties and learning gains that all learners share.
type world struct {
	c     Config
	skill []float64 // difficulty of each skill, logits
	item  []float64 // difficulty of each problem relative to its skill, [skill][problems]
	gain  []float64 // logits gained by the first practice of each skill
}

func newWorld(c Config) *world {
	w := &world{
		c: c, skill: make([]float64, c.Skills), item: make([]float64, c.Skills*problems),
		gain: make([]float64, c.Skills),
	}
	r := newStream(c.Seed, streamWorld, 0)
	for k := range w.skill {
		w.skill[k] = hardness * r.normal()
		w.gain[k] = gain
	}
	for k := range w.item {
		w.item[k] = itemSpread * r.normal()
	}
	return w
}

// learner is the state of one simulated student.
type learner struct {
	w       *world
	student int
	random  *stream
	ability float64
	groups  []float64 // ability of each group of skills
	gained  []float64 // logits gained on each skill by practice
	last    []int     // for each skill, the value of learner.now when it was last practised
	now     int       // number of answers so far
	skill   int       // current skill
}

func newLearner(w *world, student int) *learner {
	l := &learner{
		w: w, student: student,
		random: newStream(w.c.Seed, streamLearner, uint32(student)),
		groups: make([]float64, (w.c.Skills+group-1)/group),
		gained: make([]float64, w.c.Skills),
		last:   make([]int, w.c.Skills),
	}
	l.ability = spread * l.random.normal()
	for k := range l.groups {
		l.groups[k] = grouped * l.random.normal()
	}
	l.skill = l.random.below(w.c.Skills)
	return l
}

// length draws the student's number of answers, which is at least 2 and at most 8 times the mean.
func (l *learner) length(mean int) int {
	const deviation = 0.8 // standard deviation of the log; subtracting deviation²/2 below preserves the mean
	n := int(float64(mean) * kernels.Exp(float64(deviation*l.random.normal())-deviation*deviation/2))
	return min(max(n, 2), 8*mean)
}

// answer draws the next skill and problem, and whether the answer is right.
func (l *learner) answer() Answer {
	l.now++
	if l.now > 1 && l.random.uniform() >= stay {
		l.skill = l.nextSkill()
	}
	k := l.skill
	problem := l.random.below(problems)
	logit := l.ability + l.groups[k/group] + l.retainedGain(k) - l.w.skill[k] - l.w.item[k*problems+problem]
	p := guess + (1-guess)/(1+kernels.Exp(-logit))
	right := l.random.uniform() < p
	l.practise(k)
	return Answer{Student: l.student, Problem: k*problems + problem, Skill: k, Correct: right, P: p}
}

// nextSkill draws a skill, often one of the same group.
func (l *learner) nextSkill() int {
	if l.random.uniform() < near {
		first := l.skill / group * group
		return first + l.random.below(min(group, l.w.c.Skills-first))
	}
	return l.random.below(l.w.c.Skills)
}

// retainedGain returns the learner's current gain on skill k, after forgetting.
func (l *learner) retainedGain(k int) float64 {
	away := l.now - l.last[k] - 1
	if l.gained[k] == 0 || away <= 0 {
		return l.gained[k]
	}
	return float64(l.gained[k] * (0.4 + float64(0.6*powerOf(fade, away))))
}

// practise adds the gain of one answer on skill k.
func (l *learner) practise(k int) {
	g := l.retainedGain(k)
	l.gained[k] = g + float64(l.w.gain[k]*(1-float64(g/ceiling)))
	l.last[k] = l.now
}

// powerOf returns x^n, computed by squaring.
func powerOf(x float64, n int) float64 {
	y := 1.0
	for ; n > 0; n >>= 1 {
		if n&1 == 1 {
			y *= x
		}
		x *= x
	}
	return y
}
