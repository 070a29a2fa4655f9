package reports

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/format/predictions"
	"cohort/dkt/metric"
)

const (
	maxSkills        = 1000 // maximum number of skills in a report
	minAnswersForAUC = 10   // a skill's AUC is reported only with at least this many correct and this many incorrect answers
	// maxAnswers limits the memory used by summarizePredictions, which is about 40 bytes per answer.
	maxAnswers = 10_000_000
)

var errTooManyAnswers = errors.New("the test set has more than 10 million answers")

// summary is the cached summary of a test's predictions. It contains no student IDs.
type summary struct {
	fault         error             // why the influence field could not be computed, or nil; cached, because a retry would fail the same way
	answers       [sha256.Size]byte // fingerprint that is equal for tests on the same students and answers
	influence     metric.Influence  // each student's influence on the AUC, for confidence intervals; ordered by student ID
	skills        []wire.TestedSkill
	skillsLeftOut int
}

// size estimates the memory used by a summary, in bytes.
func (s *summary) size() int64 { return int64(200 + 8*len(s.influence.Students) + 100*len(s.skills)) }

// aucInterval returns the confidence interval of the test AUC. The error explains why there is none.
func (s *summary) aucInterval() (*wire.TestInterval, error) {
	if s.fault != nil {
		return nil, s.fault
	}
	low, high, err := s.influence.Interval()
	if err != nil {
		return nil, err
	}
	return &wire.TestInterval{Low: low, High: high, Students: len(s.influence.Students)}, nil
}

// predictionColumns holds a test's predictions in columnar form.
type predictionColumns struct {
	logit    []float32
	right    []uint8
	student  []int32
	students map[string]int32
	bySkill  map[string]*skillAnswers
}

type skillAnswers struct {
	logit     []float32
	right     []uint8
	predicted float64 // sum of P(correct)
}

// summarizePredictions reads a file of predictions.
func summarizePredictions(r io.Reader) (*summary, error) {
	t := predictionColumns{students: map[string]int32{}, bySkill: map[string]*skillAnswers{}}
	err := predictions.Read(r, t.add)
	if errors.Is(err, errTooManyAnswers) {
		return &summary{fault: errTooManyAnswers}, nil
	}
	if err != nil {
		return nil, err
	}
	s := &summary{answers: t.numberStudents(), skills: t.measureSkills()}
	s.skillsLeftOut = max(0, len(s.skills)-maxSkills)
	s.skills = slices.Clone(s.skills[:len(s.skills)-s.skillsLeftOut])
	s.influence, s.fault = metric.NewInfluence(t.logit, t.right, t.student)
	return s, nil
}

func (t *predictionColumns) add(answers []predictions.Answer) error {
	if len(t.logit)+len(answers) > maxAnswers {
		return errTooManyAnswers
	}
	for _, a := range answers {
		student, known := t.students[a.Student]
		if !known {
			student = int32(len(t.students))
			t.students[a.Student] = student
		}
		skill := t.bySkill[a.Skill]
		if skill == nil {
			skill = &skillAnswers{}
			t.bySkill[a.Skill] = skill
		}
		right := uint8(0)
		if a.Right {
			right = 1
		}
		t.logit = append(t.logit, a.Logit)
		t.right = append(t.right, right)
		t.student = append(t.student, student)
		skill.logit = append(skill.logit, a.Logit)
		skill.right = append(skill.right, right)
		skill.predicted += a.P()
	}
	return nil
}

// numberStudents renumbers the students in the order of their IDs. It returns a hash of the IDs and of each student's
// counts of wrong and right answers. Both the numbering and the hash are independent of the order of the predictions.
func (t *predictionColumns) numberStudents() (sum [sha256.Size]byte) {
	ids := slices.Sorted(maps.Keys(t.students))
	numbers := make([]int32, len(ids))
	counts := make([][2]uint32, len(ids))
	for number, id := range ids {
		numbers[t.students[id]] = int32(number)
	}
	for k, student := range t.student {
		t.student[k] = numbers[student]
		counts[numbers[student]][t.right[k]]++
	}
	h := sha256.New()
	for number, id := range ids {
		line := append([]byte(id), 0)
		for _, n := range counts[number] {
			line = binary.BigEndian.AppendUint32(line, n)
		}
		h.Write(line)
	}
	h.Sum(sum[:0])
	return sum
}

// measureSkills returns the metrics of each skill, sorted by descending number of answers.
func (t *predictionColumns) measureSkills() (all []wire.TestedSkill) {
	for name, s := range t.bySkill {
		n := len(s.right)
		rights := bytes.Count(s.right, []byte{1})
		m := wire.TestedSkill{Skill: name, Answers: int64(n), Right: float64(rights) / float64(n), Predicted: s.predicted / float64(n)}
		if auc, err := metric.AUC(s.logit, s.right); err == nil && min(rights, n-rights) >= minAnswersForAUC {
			m.AUC = &auc
		}
		all = append(all, m)
	}
	slices.SortFunc(all, func(a, b wire.TestedSkill) int {
		return cmp.Or(cmp.Compare(b.Answers, a.Answers), cmp.Compare(a.Skill, b.Skill))
	})
	return all
}
