package evaluate

import (
	"sync"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/team"
)

// addGroups adds the parts that measure both models on groups of the predicted answers.
func (c *comparison) addGroups(p *team.Plan) *wire.AnswerGroups {
	g := &wire.AnswerGroups{}
	byHistory := sync.OnceValues(c.groupByHistory)
	team.AddPart(p, costOfGroups, &g.EarlierAnswers, func() ([]wire.GroupMeasures, error) {
		earlier, _ := byHistory()
		return c.measureEach(metric.EarlierGroups(), earlier), nil
	})
	if c.data.Clocks != kernels.NoClock {
		team.AddPart(p, costOfGroups, &g.Pause, func() ([]wire.GroupMeasures, error) {
			_, pauses := byHistory()
			return c.measureEach(metric.PauseGroups(), pauses), nil
		})
	}
	if c.questions != nil {
		team.AddPart(p, costOfGroups, &g.Question, func() (list []wire.GroupMeasures, _ error) {
			if questions := c.questions(); questions != nil {
				list = c.measureEach(metric.QuestionGroups(), questions)
			}
			return list, nil
		})
	}
	return g
}

// measureEach measures both models on the answers of each group. groups has the group of each predicted answer.
func (c *comparison) measureEach(names []string, groups []int8) (list []wire.GroupMeasures) {
	for group, name := range names {
		right := selectWhere(c.paired.Right, groups, int8(group))
		if name == metric.UnknownGroup && len(right) == 0 {
			continue
		}
		m := wire.GroupMeasures{Name: name, Answers: int64(len(right))}
		m.Candidate = measurePart(selectWhere(c.paired.Candidate, groups, int8(group)), right)
		m.Baseline = measurePart(selectWhere(c.paired.Baseline, groups, int8(group)), right)
		list = append(list, m)
	}
	return list
}

// measurePart computes the calibration error and the AUC. Each is left nil if there are too few answers for it.
func measurePart(z []float32, right []uint8) (m wire.PartMeasures) {
	if len(right) >= 2*minPerClass {
		m.Calibration = new(metric.CalibrationError(z, right))
	}
	if enoughForAUC(right) {
		auc, _ := metric.AUC(z, right) // cannot fail, because both classes are present
		m.AUC = new(auc)
	}
	return m
}

// eachPredicted calls visit for each predicted answer, in order, with the student's history and the answer's row in it.
func (c *comparison) eachPredicted(visit func(h *dataplane.History, row int)) {
	for _, h := range c.data.Tested.All() {
		for row, right := range c.data.Asked(*h, c.s.Window, c.simultaneous) {
			if right != kernels.Unasked {
				visit(h, row)
			}
		}
	}
}

// groupByHistory groups the predicted answers in two ways: by the student's number of earlier answers, and by the pause
// since the previous answer on the same skill. Answers that were given together do not count as earlier than each
// other.
func (c *comparison) groupByHistory() (earlier, pauses []int8) {
	earlier = make([]int8, 0, len(c.paired.Right))
	pauses = make([]int8, 0, len(c.paired.Right))
	var student string
	var moments []int32
	var before, answers int // numbers of rows and of answers that precede the current group of answers given together
	var last map[int32]int  // for each skill, its last row before the current group
	c.eachPredicted(func(h *dataplane.History, row int) {
		if moments == nil || h.Student != student {
			student = h.Student
			moments = sequence.MomentsOf(*h)
			before = 0
			answers = 0
			last = map[int32]int{}
		}
		for ; before < int(moments[row]); before++ {
			last[h.Skill[before]] = before
			if h.Again == nil || h.Again[before] == 0 {
				answers++
			}
		}
		previous, ok := last[h.Skill[row]]
		if !ok {
			previous = -1
		}
		earlier = append(earlier, metric.EarlierGroup(answers))
		pauses = append(pauses, groupOfPause(h, previous, row))
	})
	return earlier, pauses
}

// groupOfPause returns the index in metric.PauseGroups for the pause between an earlier answer and a question. Both are
// given as row indices of h. previous is −1 if there is no earlier answer on the skill.
func groupOfPause(h *dataplane.History, previous, row int) int8 {
	if previous < 0 {
		return metric.FirstOnSkill
	}
	answered, _ := sequence.TimesOf(*h, previous, previous+1)
	_, asked := sequence.TimesOf(*h, row, row+1)
	return metric.PauseGroup(answered[0], asked[0])
}

// groupByQuestion groups the predicted answers by whether the student has seen the question before and, if not, by the
// question's number of training answers. first is the result of ofFirstAnswers. groupByQuestion returns nil if no
// answer has an item.
func (c *comparison) groupByQuestion(answers *lake.PackedAnswers, first []bool) (groups []int8) {
	trained := c.countByItem(answers)
	named := false
	var source dataplane.Answered
	c.eachPredicted(func(h *dataplane.History, row int) {
		if source.Student != h.Student && !answers.Students.ReadStudent(h.Student, &source) {
			source = dataplane.Answered{}
		}
		of := source.Item
		switch k := len(groups); {
		case row >= len(of) || answers.Items[of[row]] == "":
			groups = append(groups, metric.UnknownQuestion)
			return
		case !first[k]:
			groups = append(groups, metric.SeenBefore)
		default:
			groups = append(groups, metric.QuestionGroup(trained[of[row]]))
		}
		named = true
	})
	if !named {
		return nil
	}
	return groups
}

// countByItem returns each item's number of training answers.
func (c *comparison) countByItem(answers *lake.PackedAnswers) []int {
	train := c.data.Parts[sequence.Train]
	counts := make([]int, len(answers.Items))
	var h dataplane.Answered
	for k := range train.Len() {
		if train.Student(k) == h.Student || !answers.Students.ReadStudent(train.Student(k), &h) {
			continue
		}
		for row, item := range h.Item {
			if !c.data.IsAfterCut(h.Student, row) && (h.Again == nil || h.Again[row] == 0) {
				counts[item]++
			}
		}
	}
	return counts
}
