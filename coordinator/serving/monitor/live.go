package monitor

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dkt/metric"
)

// Limits on the number of days in a response.
const (
	defaultDays = 28 // default if the request has no "days" parameter
	maxDays     = 3660
)

// serveLive reports how well a model has predicted live answers.
func (s *Service) serveLive(r *http.Request) (wire.LiveReport, error) {
	days, err := intParameter(r, "days", defaultDays, maxDays)
	if err != nil {
		return wire.LiveReport{}, err
	}
	v := s.State.Read()
	name := r.PathValue("model")
	m := wire.ServedModel{Name: name}
	if r.URL.Query().Get("version") != "" {
		const maxVersion = 1 << 30
		m.Version, err = intParameter(r, "version", 0, maxVersion)
	} else {
		m, err = servedVersion(v, name)
	}
	if err != nil {
		return wire.LiveReport{}, err
	}
	firstDay := s.Now().UTC().AddDate(0, 0, 1-days) // today counts as one of the days
	return s.reportLive(r.Context(), v, m, firstDay.Format(time.DateOnly))
}

// intParameter parses a query parameter as an integer from 1 to limit. absent is the default value for a missing
// parameter.
func intParameter(r *http.Request, name string, absent, limit int) (int, error) {
	text := r.URL.Query().Get(name)
	if text == "" {
		return absent, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > limit {
		return 0, service.Invalid("%s must be an integer between 1 and %d", name, limit)
	}
	return n, nil
}

// reportLive reports a version's prediction quality on live answers. from is the first day to include, in the form
// 2006-01-02. The list of days also covers the model's other versions. reply.Mastered is nil if the version promises no
// accuracy on mastered skills.
func (s *Service) reportLive(ctx context.Context, v *state.View, m wire.ServedModel, from string) (reply wire.LiveReport, err error) {
	version, ok := v.Version(nil, m.Name, m.Version)
	if !ok {
		message := fmt.Sprintf("no version %d of model %q is registered", m.Version, m.Name)
		return reply, &wire.Error{Code: wire.CodeNotFound, Message: message}
	}
	if version.External != nil {
		return reply, version.RefuseExternal()
	}

	reply = wire.LiveReport{
		Model:       m,
		ReportedAUC: version.AUC,
		Groups:      &wire.AnswerGroups{},
		Mastered:    &wire.LivePromise{},
		Days:        []wire.LiveDay{},
	}
	for _, stored := range v.ModelItemSums(m.Name) {
		counts, err := readCounts(ctx, s.Blobs, stored.Counts)
		if err != nil {
			return reply, err
		}
		sums := liveSums{}
		for day, splits := range counts.Days {
			if day < from {
				continue
			}
			dayTotal := sums.add(splits)
			reply.Days = append(reply.Days, wire.LiveDay{Day: day, Version: stored.Version, LiveMeasures: dayTotal.Measure()})
		}
		if stored.Version == m.Version {
			sums.describe(&reply)
		}
	}
	slices.SortFunc(reply.Days, func(a, b wire.LiveDay) int {
		return cmp.Or(cmp.Compare(a.Day, b.Day), cmp.Compare(a.Version, b.Version))
	})

	promised, err := s.promisedAccuracy(ctx, version)
	reply.Mastered.Promised = promised
	if promised == 0 {
		reply.Mastered = nil
	}
	return reply, err
}

// promisedAccuracy returns the fraction of correct answers that a version promises on mastered skills, or 0 if it makes no
// promise.
func (s *Service) promisedAccuracy(ctx context.Context, v *wire.ModelVersion) (right float64, err error) {
	m, err := s.manifestOf(ctx, v)
	if err != nil || m.Mastered == nil {
		return 0, err
	}
	return m.Mastered.Right, nil
}

// liveSums holds the answer counts of several days, by split and group.
type liveSums map[splitGroup]*wire.AnswerCounts

// add adds one day's counts, and returns the total for that day.
func (l liveSums) add(splits map[string]map[string]binCounts) *wire.AnswerCounts {
	all := &wire.AnswerCounts{}
	for split, groups := range splits {
		for group, bins := range groups {
			key := splitGroup{split: split, group: group}
			if l[key] == nil {
				l[key] = &wire.AnswerCounts{}
			}
			bins.addTo(l[key])
			if split == byEarlier { // every answer is in exactly one group of this split
				bins.addTo(all)
			}
		}
	}
	return all
}

// describe fills in the reply's overall, per-group and mastery measures.
func (l liveSums) describe(reply *wire.LiveReport) {
	reply.Groups = &wire.AnswerGroups{
		EarlierAnswers: l.measureGroups(byEarlier, metric.EarlierGroups()),
		Pause:          l.measureGroups(byPause, metric.PauseGroups()),
		Question:       l.measureGroups(byQuestion, metric.QuestionGroups()),
	}

	total := &wire.AnswerCounts{}
	for _, name := range metric.EarlierGroups() { // every answer is in exactly one of these groups
		if counts := l[splitGroup{split: byEarlier, group: name}]; counts != nil {
			total.Add(counts)
		}
	}
	reply.LiveMeasures = total.Measure()

	if counts := l[splitGroup{split: byMastery, group: wire.Mastered}]; counts != nil {
		m := counts.Measure()
		reply.Mastered.Answers = m.Answers
		reply.Mastered.Right = m.Right
	}
}

// measureGroups returns the measures of the named groups of a split. It omits groups that have no counts.
func (l liveSums) measureGroups(split string, names []string) (groups []wire.GroupMeasures) {
	for _, name := range names {
		counts := l[splitGroup{split: split, group: name}]
		if counts == nil {
			continue
		}
		m := counts.Measure()
		groups = append(groups, wire.GroupMeasures{Name: name, Answers: m.Answers, Candidate: m.PartMeasures})
	}
	return groups
}
