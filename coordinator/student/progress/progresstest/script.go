// Package progresstest writes students' histories for tests.
package progresstest

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/duration"
)

// word matches the answers on one question; see History.Play.
var word = regexp.MustCompile(`^(&?)([a-zA-Z+,]+)([01]*)(?::(\w+))?(?:/(\d+))?(!?)$`)

// History holds answers that are half a minute apart.
type History struct {
	Answers []progress.Answer
	Now     time.Time
}

// New returns a history without answers.
func New() *History { return &History{Now: time.Date(2026, time.March, 2, 9, 0, 0, 0, time.UTC)} }

// Play adds the answers of a script, which has words such as these:
//
//	a110     two correct answers and a wrong answer on skill a, without an item
//	a,b1     an answer with two skills
//	a01:q    answers to item q
//	a1/2     an answer to a question with two options
//	a1:q!    an answer that says that it is a first try
//	&a1      an answer that was submitted together with the previous answer
//	+960h    a pause
func (h *History) Play(script string) *History {
	for text := range strings.FieldsSeq(script) {
		if pause, err := duration.Parse(text); err == nil {
			h.Now = h.Now.Add(pause)
			continue
		}
		parts := word.FindStringSubmatch(text)
		options, _ := strconv.Atoi(parts[5]) // 0 if absent
		for _, outcome := range parts[3] {
			a := progress.Answer{Question: Question(text), Correct: outcome == '1', Options: uint8(options), FirstTry: parts[6] != ""}
			h.Add(a, parts[1] != "")
		}
	}
	return h
}

// Add adds an answer, and sets its time.
func (h *History) Add(a progress.Answer, together bool) {
	if !together {
		h.Now = h.Now.Add(30 * time.Second)
	}
	a.Time = h.Now.UnixMicro()
	h.Answers = append(h.Answers, a)
}

// Question returns the question of a script's word, which needs no outcomes.
func Question(text string) wire.Question {
	parts := word.FindStringSubmatch(text)
	if skills := strings.Split(parts[2], ","); len(skills) > 1 {
		return wire.Question{Skills: wire.NewSkillList(skills...), Item: parts[4]}
	}
	return wire.Question{Skill: parts[2], Item: parts[4]}
}
