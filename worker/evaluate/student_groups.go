package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/team"
)

// groupResamples is the number of bootstrap samples for the intervals of each student group.
const groupResamples = 500

// studentAnswers has the predicted answers of one student.
type studentAnswers struct {
	logits []float32
	right  []uint8
}

// measureStudentGroups measures a model on each group of the test students. logits has one value for each predicted
// answer of test. It returns nil if the dataset has no group columns.
func measureStudentGroups(
	ctx context.Context, b lake.Blobs, dataset string, test *sequence.Set, logits []float32, seed uint32,
) ([]wire.StudentGroup, error) {
	if dataset == "" {
		return nil, nil
	}
	if manifest, err := lake.ReadManifest(ctx, b, dataset); err == nil && len(manifest.Groups) == 0 {
		return nil, nil
	}
	m := groupMeter{answers: answersByStudent(test, logits), seed: seed}
	groups, err := lake.ReadStudentGroups(ctx, b, dataset, func(student string) bool { return m.answers[student] != nil })
	if err != nil {
		return nil, fmt.Errorf("cannot read the students' groups: %w", err)
	}
	return m.measureColumns(groups)
}

// answersByStudent returns the predicted answers by masked student ID. It omits students without a predicted answer.
// The slices share the memory of logits, because a student's sequences are adjacent in a set.
func answersByStudent(test *sequence.Set, logits []float32) map[string]*studentAnswers {
	all := map[string]*studentAnswers{}
	right := test.Right()
	start, end := 0, 0
	for k, q := range test.All() {
		for _, label := range q.Right {
			if label != kernels.Unasked {
				end++
			}
		}
		if isLast := k+1 == test.Len() || test.Student(k+1) != test.Student(k); isLast && end > start {
			all[test.Student(k)] = &studentAnswers{logits[start:end], right[start:end]}
			start = end
		}
	}
	return all
}

// groupMeter measures one model on groups of students.
type groupMeter struct {
	answers map[string]*studentAnswers
	seed    uint32
}

func (m groupMeter) measureColumns(groups *lake.StudentGroups) (all []wire.StudentGroup, err error) {
	for k, column := range groups.Columns {
		members := map[string][]string{}
		for student, values := range groups.Values {
			members[values[k]] = append(members[values[k]], student)
		}
		measured, err := m.measureColumn(column, members)
		if err != nil {
			return nil, fmt.Errorf("compute metrics grouped by %s: %w", column, err)
		}
		all = append(all, measured...)
	}
	return all, nil
}

// measureColumn measures the student groups of one column. members maps each value of the column to its students. The
// result is sorted by value. Small groups, and any groups beyond wire.MaxGroupValues, are pooled into one group at the
// end.
func (m groupMeter) measureColumn(column string, members map[string][]string) (groups []wire.StudentGroup, err error) {
	for _, value := range slices.SortedFunc(maps.Keys(members), dataplane.Shortlex) {
		if len(members[value]) < wire.MinGroupStudents {
			continue
		}
		g := wire.StudentGroup{Column: column, Value: value}
		if err := m.measure(&g, members[value]); err != nil {
			return nil, err
		}
		groups = append(groups, g)
	}
	groups = limitGroups(groups)
	var pooled []string
	for value, students := range members {
		if !slices.ContainsFunc(groups, func(g wire.StudentGroup) bool { return g.Value == value }) {
			pooled = append(pooled, students...)
		}
	}
	if len(pooled) == 0 {
		return groups, nil
	}
	pool := wire.StudentGroup{Column: column, Pooled: true}
	err = m.measure(&pool, pooled)
	return append(groups, pool), err
}

// limitGroups returns at most wire.MaxGroupValues groups, sorted by value. It keeps the worst-calibrated group, which
// the promotion gate checks, and the largest of the other groups.
func limitGroups(groups []wire.StudentGroup) []wire.StudentGroup {
	if len(groups) <= wire.MaxGroupValues {
		return groups
	}
	byValue := func(a, b wire.StudentGroup) int { return dataplane.Shortlex(a.Value, b.Value) }
	worst := wire.WorstCalibrated(groups)
	groups[0], groups[worst] = groups[worst], groups[0]
	slices.SortFunc(groups[1:], func(a, b wire.StudentGroup) int { return cmp.Or(b.Students-a.Students, byValue(a, b)) })
	groups = groups[:wire.MaxGroupValues]
	slices.SortFunc(groups, byValue)
	return groups
}

// measure sets the counts and metrics of a group. A group of too few students gets no metrics, because they would
// describe individuals.
func (m groupMeter) measure(g *wire.StudentGroup, students []string) error {
	var s metric.Sample
	for number, student := range slices.Sorted(slices.Values(students)) {
		a := m.answers[student]
		s.Logits = append(s.Logits, a.logits...)
		s.Right = append(s.Right, a.right...)
		for range a.right {
			s.Student = append(s.Student, int32(number))
		}
	}
	g.Students = len(students)
	g.Answers = int64(len(s.Right))
	if g.Students < wire.MinGroupStudents {
		return nil
	}
	auc, calibration, err := s.Intervals(m.seed, groupResamples)
	if err != nil {
		return err
	}
	g.Calibration = &calibration.Value
	g.CalibrationLow = &calibration.Low
	g.CalibrationHigh = &calibration.High
	if enoughForAUC(s.Right) {
		g.AUC = &auc.Value
		g.AUCLow = &auc.Low
		g.AUCHigh = &auc.High
	}
	return nil
}

// addStudentGroups adds a part that measures the candidate's logits z on each group of test students. It does nothing in a
// cross-validation fold.
func (out *testResult) addStudentGroups(ctx context.Context, p *team.Plan, c *comparison, z []float32) {
	if c.s.Split.Folds > 0 {
		return
	}
	team.AddPart(p, costOfGroups, &out.StudentGroups, func() ([]wire.StudentGroup, error) {
		return measureStudentGroups(ctx, c.env.Blobs, c.data.Set.Dataset, c.test, z, c.s.Train.Seed)
	})
}
