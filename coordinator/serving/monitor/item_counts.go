package monitor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/student/itemreport"
	"cohort/coordinator/student/rating"
	"cohort/coordinator/wire"
)

// errReportPending means that the job that trained a version has not finished its item report stage.
var errReportPending = errors.New("the item report is not ready yet")

// itemReportStage returns the stage that counts the items of a version. If the version's own job ended before that stage,
// a later job that evaluated the same version may have run it.
func itemReportStage(v *state.View, m *wire.ModelVersion) (*wire.Stage, bool) {
	stage, ok := v.Stage(nil, m.Job, string(stagekind.Items))
	if !ok || stage.Status != wire.Stopped {
		return stage, ok
	}
	evaluatingJob, _, _ := strings.Cut(m.Evaluation, "/")
	return v.Stage(nil, evaluatingJob, stage.Name)
}

// itemCountsOf returns the hash of the item counts of a version's training data, or "" if it has none. It returns
// errReportPending while the job may still produce the counts.
func itemCountsOf(v *state.View, model string, version int) (hash string, err error) {
	m, ok := v.Version(nil, model, version)
	if !ok || m.Starter { // the starter's job may have counted the items of a trained version
		return "", nil
	}
	stage, ok := itemReportStage(v, m)
	if !ok || stage.Kind != stagekind.Items {
		return "", nil
	}
	job, ok := v.Job(nil, stage.Job)
	isPending := ok && !job.Status.Final() && !stage.Status.Final()
	if isPending {
		return "", errReportPending
	}
	hash = stage.Outputs[stagekind.ItemCounts]
	if v.IsWrittenOff(hash) {
		return "", nil
	}
	return hash, nil
}

func isStarter(v *state.View, model string, version int) bool {
	m, ok := v.Version(nil, model, version)
	return ok && m.Starter
}

// trainedCounts holds the item counts of a version's training data. It is zero if the version has none.
type trainedCounts struct {
	*itemreport.Counts
	hash string // identifies Counts
}

// trainedItems returns the item counts of a version's training data. The caller must not change them.
// The starter's counts are empty, so its report has live answers only.
func (s *Service) trainedItems(ctx context.Context, v *state.View, model string, version int) (trainedCounts, error) {
	if isStarter(v, model, version) {
		return trainedCounts{&itemreport.Counts{Easiness: rating.DefaultSettings().Start}, "starter"}, nil
	}
	hash, err := itemCountsOf(v, model, version)
	if err != nil || hash == "" {
		return trainedCounts{}, err
	}
	if c := s.reports.trained.Get(hash); c != nil {
		return trainedCounts{c, hash}, nil
	}
	c, err := itemreport.Read(ctx, s.Blobs, hash)
	if err != nil {
		return trainedCounts{}, err
	}
	s.reports.trained.Put(hash, c)
	return trainedCounts{c, hash}, nil
}

// ratedAnswer is a live answer with the ability of its student.
type ratedAnswer struct {
	itemreport.Answer
	seq     uint64
	at      int64 // Unix milliseconds
	first   bool  // the student had not answered the item before; only then is ability set
	ability float32
}

// countItems adds the answers of a segment to the version's item report. It ignores corrections, which reach the report
// with the next training run. It does nothing if the version has no report, or if the segment is already counted.
func (l *learner) countItems(segment wire.AttemptSegment, groups map[group][]entry) {
	if l.items.Counts == nil || segment.Last <= l.stored.Counted {
		return
	}
	var all []*ratedAnswer
	for _, entries := range groups {
		for _, e := range entries {
			if e.rated != nil {
				all = append(all, e.rated)
			}
		}
	}
	slices.SortFunc(all, func(a, b *ratedAnswer) int { return cmp.Compare(a.seq, b.seq) })
	if l.live.Items == nil {
		l.live.Items = &itemreport.Counts{Items: map[string]*itemreport.Item{}}
	}
	for _, a := range all {
		l.live.Items.AddLive(l.items.Counts, a.Answer, a.at, a.first, a.ability)
	}
}
