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
	mostSkills = 1000 // that a report has
	leastOfAUC = 10   // right answers, and wrong ones, below which an AUC says nothing
	// mostAnswers bounds the memory that summarizing takes, which is about 40 bytes an answer.
	mostAnswers = 10_000_000
)

var errTooMany = errors.New("the test set has more than 10 million answers")

// summary is what is kept of the predictions of a test. It has no ids of students.
type summary struct {
	fault         error             // why there is no influence; it is the same whenever the file is read
	answers       [sha256.Size]byte // equal for tests of the same answers of the same students
	influence     metric.Influence  // students are in the order of their ids
	skills        []wire.TestedSkill
	skillsLeftOut int
}

// size returns about how many bytes of memory a summary takes.
func (s *summary) size() int64 { return int64(200 + 8*len(s.influence.Students) + 100*len(s.skills)) }

// tested has the predictions of a test by columns.
type tested struct {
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

// summarize reads a file of predictions.
func summarize(r io.Reader) (*summary, error) {
	t := tested{students: map[string]int32{}, bySkill: map[string]*skillAnswers{}}
	err := predictions.Read(r, t.add)
	if errors.Is(err, errTooMany) {
		return &summary{fault: errTooMany}, nil
	}
	if err != nil {
		return nil, err
	}
	s := &summary{answers: t.numberStudents(), skills: t.measureSkills()}
	s.skillsLeftOut = max(0, len(s.skills)-mostSkills)
	s.skills = slices.Clone(s.skills[:len(s.skills)-s.skillsLeftOut])
	s.influence, s.fault = metric.NewInfluence(t.logit, t.right, t.student)
	return s, nil
}

func (t *tested) add(answers []predictions.Answer) error {
	if len(t.logit)+len(answers) > mostAnswers {
		return errTooMany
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
		t.logit, t.right, t.student = append(t.logit, a.Logit), append(t.right, right), append(t.student, student)
		skill.logit, skill.right, skill.predicted = append(skill.logit, a.Logit), append(skill.right, right), skill.predicted+a.P()
	}
	return nil
}

// numberStudents numbers the students in the order of their ids, and returns a hash of these ids with how many of each one's
// answers are wrong and right. Neither depends on the order in which a model reads the answers.
func (t *tested) numberStudents() (sum [sha256.Size]byte) {
	ids := slices.Sorted(maps.Keys(t.students))
	numbers, counts := make([]int32, len(ids)), make([][2]uint32, len(ids))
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

// measureSkills returns all skills, those with the most answers first.
func (t *tested) measureSkills() (all []wire.TestedSkill) {
	for name, s := range t.bySkill {
		n, rights := len(s.right), bytes.Count(s.right, []byte{1})
		m := wire.TestedSkill{Skill: name, Answers: int64(n), Right: float64(rights) / float64(n), Predicted: s.predicted / float64(n)}
		if auc, err := metric.AUC(s.logit, s.right); err == nil && min(rights, n-rights) >= leastOfAUC {
			m.AUC = &auc
		}
		all = append(all, m)
	}
	slices.SortFunc(all, func(a, b wire.TestedSkill) int {
		return cmp.Or(cmp.Compare(b.Answers, a.Answers), cmp.Compare(a.Skill, b.Skill))
	})
	return all
}
