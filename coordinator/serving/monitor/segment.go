package monitor

import (
	"context"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/rating"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/panics"
	"cohort/dkt/checkpoint"
)

// studentRequests is the maximum number of concurrent requests to replicas, each for one student.
const studentRequests = 4

// entry is an answer or a correction of an answer.
type entry struct {
	first       uint64 // Seq of the original answer; the entry's own Seq unless it is a correction
	item, skill string
	right       bool
	corrects    bool
	wasRight    bool // correctness of the entry that this entry corrects
	time        int64

	attempts.Prediction // the prediction just before the answer
	circumstances
	// opening stands in for the missing Prediction of an answer in a student's first submission. It is the P(correct)
	// of a student without answers. It is 0 for all other entries.
	opening float32
	rated   *ratedAnswer // nil if the answer is not counted in the item report
}

// group identifies a student's answers in one segment. They are all predicted from the same history.
type group struct {
	student string
	through uint64 // Seq of the segment's last attempt
}

// groupOf returns the group of a student's sealed answer.
func groupOf(v *state.View, student string, seq uint64) group {
	segment, _ := v.SegmentOf(seq)
	return group{student: student, through: segment.Last}
}

// predictSegment returns a segment's answers that are in the version's scope, with the model's prediction for each
// answer. Predictions use the student's history up to the end of the answer's segment, so they include late answers
// that arrived by then. A correction gets the prediction of the answer that it corrects.
func (s *Service) predictSegment(ctx context.Context, v *state.View, l *learner, segment wire.AttemptSegment) (map[group][]entry, error) {
	stored := l.stored
	items := l.items
	if segment.Last <= stored.Counted {
		items = trainedCounts{} // the item report has these answers already
	}
	scope, err := s.ScopeOf(ctx, stored.Model, stored.Version)
	if err != nil {
		return nil, err
	}
	all, err := l.round.readSegment(ctx, s.Blobs, segment)
	if err != nil {
		return nil, err
	}
	return s.predictAttempts(ctx, v, stored, scope, all, items)
}

// predictAttempts is like predictSegment, but takes any list of sealed attempts. A student's entries do not depend on
// the attempts of other students. If items is not zero, it also rates the answers for the item report.
func (s *Service) predictAttempts(
	ctx context.Context, v *state.View, stored *wire.QuestionSums, scope *attempts.Scope, all []wire.Attempt, items trainedCounts,
) (map[group][]entry, error) {
	groups, err := s.groupAttempts(ctx, v, scope, all, stored.Began)
	if err != nil {
		return nil, err
	}
	err = forEachGroup(ctx, groups, func(ctx context.Context, g group, entries []entry) error {
		history, err := s.HistoryThrough(ctx, scope, g.student, g.through)
		if err != nil {
			return err
		}
		return s.predictGroup(ctx, stored, items, history, entries)
	})
	return groups, err
}

// groupAttempts converts the attempts in a scope to entries without predictions, and groups them. It omits the answers
// whose Seq is at most began, and their corrections. A correction belongs to the group of its original answer.
func (s *Service) groupAttempts(
	ctx context.Context, v *state.View, scope *attempts.Scope, all []wire.Attempt, began uint64,
) (map[group][]entry, error) {
	groups := map[group][]entry{}
	var corrections []*wire.Attempt
	for k := range all {
		a := &all[k]
		isErased := a.Student == ""
		if a.Seq <= began || isErased || !scope.Includes(a) {
			continue
		}
		if a.Corrects != 0 {
			corrections = append(corrections, a)
			continue
		}
		g := groupOf(v, a.Student, a.Seq)
		groups[g] = append(groups[g], answerEntry(scope, a))
	}

	for _, a := range corrections {
		e, err := s.correctionEntry(ctx, scope, a)
		if err != nil {
			return nil, err
		}
		if e.first > began {
			g := groupOf(v, a.Student, e.first)
			groups[g] = append(groups[g], e)
		}
	}
	return groups, nil
}

// answerEntry returns the entry for an attempt that counts as an original answer.
func answerEntry(scope *attempts.Scope, a *wire.Attempt) entry {
	return entry{first: a.Seq, item: a.Item, skill: scope.InputSkill(a.Skill, a.Skills), right: a.Correct, time: a.Time}
}

// correctionEntry returns the entry for a correction. It finds the original answer in the student's history.
func (s *Service) correctionEntry(ctx context.Context, scope *attempts.Scope, a *wire.Attempt) (entry, error) {
	history, err := s.HistoryThrough(ctx, scope, a.Student, a.Seq)
	if err != nil {
		return entry{}, err
	}
	correctedSeq, err := history.CorrectedSeq(a.Seq)
	if err != nil {
		return entry{}, err //nolint:wrapcheck // the error already names the missing attempts
	}
	e := answerEntry(scope, a)
	if correctedSeq == 0 { // the original answer was in a lost segment, so the correction counts as the answer
		return e, nil
	}

	e.corrects = true
	e.first, e.wasRight, err = history.Version(correctedSeq)
	if err != nil {
		return entry{}, err //nolint:wrapcheck // the error already names the missing attempts
	}
	return e, nil
}

// addAnswers adds each answer to the sums of its item, if it names one. If the version learns skills, it also adds the
// answer to the sums of its skill.
func addAnswers(sums checkpoint.LearnedSums, groups map[group][]entry, trained *trainedQuestions) {
	for _, entries := range groups {
		for k := range entries {
			e := &entries[k]
			if e.item != "" {
				e.addTo(sums, e.item)
			}
			if trained.learnsSkills {
				e.addTo(sums, rating.SkillKey(e.skill))
			}
		}
	}
}

// addTo adds an answer to the sums with the given key. For a correction, it first removes the corrected answer. It uses
// e.opening as the prediction if that is set, and does nothing if the answer has no prediction.
func (e *entry) addTo(sums checkpoint.LearnedSums, key string) {
	p := e.P
	if e.opening != 0 {
		p = e.opening
	}
	if p < 0 {
		return
	}
	if e.corrects {
		sums.Remove(key, p, e.wasRight)
	}
	sums.Add(key, p, e.right)
}

// forEachGroup calls do for each group, from up to studentRequests goroutines. It stops at the first error.
func forEachGroup(ctx context.Context, groups map[group][]entry, do func(context.Context, group, []entry) error) error {
	workers, ctx := errgroup.WithContext(ctx)
	runPart := func(part []group) error {
		for _, g := range part {
			cancelErr := context.Cause(ctx) // if ctx ended before this call of do, its cause replaces the error of do
			err := do(ctx, g, groups[g])
			if cancelErr != nil {
				return cancelErr
			}
			if err != nil {
				return err
			}
		}
		return nil
	}

	keys := slices.Collect(maps.Keys(groups))
	partSize := 1 + len(groups)/studentRequests // at least 1, and gives at most studentRequests parts
	for part := range slices.Chunk(keys, partSize) {
		workers.Go(func() error {
			return panics.Catch(ctx, func() error { return runPart(part) })
		})
	}
	return workers.Wait() //nolint:wrapcheck // the errors already have their context
}

// predictGroup sets the predictions of the entries of a group, and describes them. items may be zero.
func (s *Service) predictGroup(ctx context.Context, stored *wire.QuestionSums, items trainedCounts, history *attempts.Recorded, entries []entry) error {
	seqs := make([]uint64, len(entries))
	for k, e := range entries {
		seqs[k] = e.first
	}
	p, err := s.PredictedBefore(ctx, stored.Model, stored.Version, history, seqs)
	if err != nil {
		return err
	}
	for k := range entries {
		entries[k].Prediction = p[k]
	}
	timeline, err := s.TimelineOf(ctx, stored.Model, stored.Version, history, seqs)
	if err != nil {
		return err
	}
	if err := s.describeEntries(stored.Version, items, timeline, entries); err != nil {
		return err
	}

	// Below featurelevel.JoinedAnswers, first submissions were not added to the sums. An erasure must recompute the same
	// sums, so such histories get no opening predictions.
	if !history.JoinsByIdentity {
		return nil
	}
	return s.predictOpening(ctx, stored, entries)
}

// predictOpening sets entry.opening for the answers of a student's first submission that name an item and have no
// prediction. It does nothing if the version does not learn.
//
// Tests and live metrics have no predictions for a first submission. The item sums need them, because an opening quiz
// says as much about its items as any later answer.
func (s *Service) predictOpening(ctx context.Context, stored *wire.QuestionSums, entries []entry) error {
	var opening []*entry
	var questions []wire.Question
	for k := range entries {
		e := &entries[k]
		if e.isOpening && e.P < 0 && e.item != "" {
			opening = append(opening, e)
			questions = append(questions, wire.Question{Skill: e.skill, Item: e.item})
		}
	}
	if len(opening) == 0 {
		return nil
	}
	trained, err := s.trainedOf(ctx, s.State.Read(), stored.Model, stored.Version)
	if err != nil || !trained.learns() {
		return err
	}
	p, err := s.PredictedForNewcomer(ctx, stored.Model, stored.Version, questions)
	if err != nil {
		return err
	}
	for k, e := range opening {
		e.opening = float32(p[k])
	}
	return nil
}
