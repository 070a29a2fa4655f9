package monitor

import (
	"cmp"
	"context"
	"errors"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/student/itemreport"
	"cohort/coordinator/student/rating"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
)

// Limits on the number of items in a response.
const (
	defaultItems = 100 // default if the request has no limit
	maxItems     = 1_000_000
)

// serveItems returns the item report of a version.
func (s *Service) serveItems(r *http.Request) (reply wire.ItemsReply, err error) {
	limit, err := service.PageLimit(r, defaultItems, maxItems)
	if err != nil {
		return reply, err
	}
	v := s.State.Read()
	ref := cmp.Or(r.Header.Get(wire.HeaderModel), r.URL.Query().Get("model"))
	reply.Model, err = reportedVersion(v, ref)
	if err != nil {
		return reply, err
	}

	report, err := s.resolvedReportOf(r.Context(), v, reply.Model, liveCountsOf(v, reply.Model))
	switch {
	case errors.Is(err, errReportPending):
		reply.Note = err.Error()
	case err != nil:
		return reply, err
	case len(report.findings) == 0:
		reply.Note = whyNoReport(v, reply.Model)
	}
	live, err := s.liveItems(r.Context(), v, &reply.Model)
	if err != nil {
		return reply, err
	}
	filter, err := s.itemFilterOf(r)
	if err != nil {
		return reply, err
	}

	items := report.annotate(joinItems(report.findings, live))
	if r.URL.Query().Get("summary") == "true" {
		reply.Summary = summarizeItems(items)
	}
	items = slices.DeleteFunc(items, filter.rejects)
	reply.Total = len(items)
	reply.Items = items[:min(limit, len(items))]
	return reply, nil
}

// whyNoReport explains why a version has no item report, and how to get one.
func whyNoReport(v *state.View, m wire.ServedModel) string {
	if version, ok := v.Version(nil, m.Name, m.Version); ok {
		if version.Starter {
			return "the starter has no training data, so its report uses live answers only; a question appears once its answers are sealed"
		}
		if stage, ok := v.Stage(nil, version.Job, string(stagekind.Items)); ok && stage.Status != wire.Done {
			return "this version has no item report, because job " + version.Job + " ended before that stage was done; " +
				"if it failed at a gate, run it again without register.promote and deploy"
		}
	}
	return "this version has no item report; run its pipeline again on data that has an item column (data.columns.item)"
}

// reportedVersion resolves a reference of the form NAME@VERSION or NAME. A name alone means the version with the most
// traffic, or the newest version if the model has no traffic. An empty name means the default model's version with the
// most traffic.
func reportedVersion(v *state.View, ref string) (wire.ServedModel, error) {
	name, alias, _ := strings.Cut(ref, "@")
	served, err := servedVersion(v, name)
	isDefaultModel := name == ""
	isServedByName := err == nil && alias == ""
	if isDefaultModel || isServedByName {
		return served, err
	}
	version, ok := v.VersionNamed(nil, name, cmp.Or(alias, wire.Latest))
	if !ok {
		message := "no model version " + strconv.Quote(ref) + " is registered"
		return served, &wire.Error{Code: wire.CodeNotFound, Message: message}
	}
	return wire.ServedModel{Name: name, Version: version.Version}, nil
}

// joinItems merges the live statistics into the item reports. Items with a finding come first. The other items follow
// by descending absolute deviation, which counts as 0 if the item has too few live answers.
func joinItems(reports []*itemreport.Finding, live []wire.LiveItem) []wire.LiveItem {
	items := make([]wire.LiveItem, len(reports))
	indexOf := make(map[string]int, len(reports)) // by value.ID of the item
	withFinding := 0                              // the reports with a finding are at the front already
	for k, f := range reports {
		items[k] = wire.LiveItem{Item: f.Item, Report: &f.ItemReport}
		indexOf[value.ID(f.Item)] = k
		if f.Finding != "" {
			withFinding++
		}
	}
	for _, item := range live {
		if k, ok := indexOf[value.ID(item.Item)]; ok {
			item.Report = items[k].Report
			items[k] = item
		} else {
			items = append(items, item)
		}
	}

	deviation := func(i *wire.LiveItem) float64 {
		if i.Answers < itemreport.MinStudents {
			return 0
		}
		return math.Abs(i.Deviation)
	}
	slices.SortStableFunc(items[withFinding:], func(a, b wire.LiveItem) int {
		return cmp.Compare(deviation(&b), deviation(&a))
	})
	return items
}

// liveItems compares the live answers to each item with the model's predictions, and sets m.Learned. Only models that update
// item difficulties have these statistics.
func (s *Service) liveItems(ctx context.Context, v *state.View, m *wire.ServedModel) (items []wire.LiveItem, err error) {
	stored, ok := v.ItemSums(m.Name, m.Version)
	if !ok || stored.Blob == "" {
		return nil, nil
	}
	trained, err := s.trainedOf(ctx, v, m.Name, m.Version)
	if err != nil {
		return nil, err
	}
	live, err := checkpoint.ReadLearned(ctx, s.Blobs, stored.Blob)
	if err != nil {
		return nil, err //nolint:wrapcheck // the error already names the operation
	}
	m.Learned = live.Position
	for _, liveSums := range live.Questions {
		if rating.IsSkillKey(liveSums.Item) {
			continue
		}
		trainedSums, known := trained.find(liveSums.Item)
		item := compareWithTraining(trainedSums, liveSums)
		item.New = !known
		items = append(items, item)
	}
	return items, nil
}

// servedVersion returns the version of a model that has the most traffic. An empty name means the default model.
func servedVersion(v *state.View, model string) (m wire.ServedModel, err error) {
	if model == "" {
		model = v.DefaultModel(nil)
	}
	if model == "" {
		return m, &wire.Error{Code: wire.CodeNotFound, Message: "no model is deployed"}
	}
	d, ok := v.Deployment(nil, model)
	if !ok || len(d.Routes) == 0 {
		return m, &wire.Error{Code: wire.CodeNotFound, Message: "no model " + strconv.Quote(model) + " is deployed"}
	}
	busiest := slices.MaxFunc(d.Routes, func(a, b wire.Route) int { return cmp.Compare(a.Percent, b.Percent) })
	return wire.ServedModel{Name: model, Version: busiest.Version}, nil
}

// compareWithTraining compares an item's live answers with what the model predicts after its per-item correction from
// training. The Deviation of the result allows for the uncertainty of that correction. For an item without training
// answers, the uncertainty is the prior variance.
func compareWithTraining(trained checkpoint.Question, live checkpoint.LearnedQuestion) wire.LiveItem {
	excess := float64(live.Excess) / kernels.FixedOne
	variance := float64(live.Variance) / kernels.FixedOne
	surprise := excess - float64(trained.Correction())*variance // the correct answers beyond the expected number
	combined := checkpoint.Question{Excess: trained.Excess + live.Excess, Variance: trained.Variance + live.Variance}
	item := wire.LiveItem{
		Item:       live.Item,
		Answers:    live.Answers,
		Right:      live.Right,
		Expected:   float64(live.Right) - surprise,
		Correction: float64(combined.Correction()),
	}
	if variance > 0 {
		// Deviation is a z-score. The variance of surprise is that of the answers plus that of the correction's effect.
		item.Deviation = surprise / math.Sqrt(variance+variance*variance*trained.CorrectionVariance())
	}
	return item
}
