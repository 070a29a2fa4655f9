package routes

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/feature"
)

func (a *api) featureRoutes() []route.Route {
	return []route.Route{
		route.OnLeader("GET /v1/features", route.Readers, watchHandler(a, a.listFeatureSets),
			"List the newest feature set of each pipeline", route.Param("all", "", "Set to 1 to list all feature sets.")),
		route.OnLeader("GET /v1/features/diff", route.Readers, readHandler(a, a.diffFeatureSets),
			"Compare two feature sets",
			route.Param("a", "", "The first feature set: its id or the name of a pipeline."),
			route.Param("b", "", "The second feature set: its id or the name of a pipeline.")),
		route.OnLeader("GET /v1/features/{id}", route.Readers, readHandler(a, a.getFeatureSet),
			"Get a feature set. If the id is a pipeline name, the response is that pipeline's newest feature set"),
		route.OnLeader("GET /v1/features/{id}/students/{student}", route.Researchers, readHandler(a, a.getStudentFeatures),
			"Get a student's features; the student id must be masked as in the feature set",
			route.Param("cut", 0, "Use only events before this time, in Unix microseconds."),
			route.Param("events", 0, "Number of the student's most recent events to include.")).With(route.ReadsStudents),
	}
}

// listFeatureSets lists the newest feature set of each pipeline, or all sets.
func (a *api) listFeatureSets(r *http.Request, v *state.View, on *state.Watch) ([]*wire.FeatureSet, error) {
	every := r.URL.Query().Get("all") != ""
	sets := []*wire.FeatureSet{}
	for _, f := range v.FeatureSets(on) {
		if every || len(sets) == 0 || sets[len(sets)-1].Name != f.Name {
			sets = append(sets, f)
		}
	}
	return sets, nil
}

// findFeatureSet returns the feature set that an ID, an ID prefix or a pipeline name refers to.
func (a *api) findFeatureSet(ctx context.Context, id string) (*wire.FeatureSet, *lake.FeatureSet, error) {
	record, candidates := a.State.Read().FindFeatureSet(nil, id)
	if record == nil && candidates == nil {
		return nil, nil, &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("no feature set has the id or pipeline name %q: "+
			"see \"cohort feature list\". An erasure changes the IDs of sets, and may delete a set until the next run", id)}
	}
	if _, err := service.FoundOne(record, "feature set", id, candidates); err != nil {
		return nil, nil, err
	}
	set, err := lake.ReadFeatureSet(ctx, a.Blobs, record.ID)
	return record, set, err
}

func (a *api) getFeatureSet(r *http.Request, _ *state.View) (wire.FeatureSetView, error) {
	record, set, err := a.findFeatureSet(r.Context(), r.PathValue("id"))
	if err != nil {
		return wire.FeatureSetView{}, err
	}
	view := wire.FeatureSetView{
		FeatureSet: *record, Code: set.Code, Mask: set.Mask, Events: set.Events,
		Recent: set.Settings.Recent, GapSeconds: float64(set.Settings.Gap) / 1e6, Clock: set.Settings.Clock,
		AbilitySD: set.Fit.AbilitySD, DifficultyMean: set.Fit.DifficultyMean, DifficultySD: set.Fit.DifficultySD,
		FitStudents: set.Fit.Students, FitIterations: set.Fit.Iterations, FitConverged: set.Fit.Converged,
		Tables: []wire.FeatureTable{},
	}
	for _, t := range set.Tables {
		out := wire.FeatureTable{Name: t.Name, Keys: t.Keys, Rows: t.Rows}
		for _, c := range t.Columns {
			out.Columns = append(out.Columns, wire.FeatureColumn{Name: c.Name, Type: string(c.Type)})
		}
		for _, p := range t.Parts {
			out.Bytes += p.Bytes
		}
		view.Tables = append(view.Tables, out)
	}
	return view, nil
}

// maxEvents is the maximum number of events in a response.
const maxEvents = 10_000

// getStudentFeatures returns a student's stored feature rows. With the cut parameter, it instead computes the rows from
// the events before that time. With events=N, it adds the student's last N events.
func (a *api) getStudentFeatures(r *http.Request, v *state.View) (wire.StudentFeatures, error) {
	record, set, err := a.findFeatureSet(r.Context(), r.PathValue("id"))
	if err != nil {
		return wire.StudentFeatures{}, err
	}
	cut, err := numberParameter(r, "cut", set.Cut, 1<<62)
	if err != nil {
		return wire.StudentFeatures{}, err
	}
	last, err := numberParameter(r, "events", 0, maxEvents)
	if err != nil {
		return wire.StudentFeatures{}, err
	}
	out := wire.StudentFeatures{Set: record.ID, Student: r.PathValue("student"), Cut: cut, Stored: cut == set.Cut}
	if v.ErasureSummary(nil).Set.FindMasked(set.Mask, out.Student) != "" {
		return wire.StudentFeatures{}, notFound("student", out.Student)
	}
	var rows []lake.StudentRows
	var seen []dataplane.Event
	if !out.Stored || last > 0 {
		if seen, err = a.readEvents(r.Context(), set.Dataset, out.Student, cut); err != nil {
			return wire.StudentFeatures{}, err
		}
	}
	if out.Stored {
		rows, err = lake.FeaturesOf(r.Context(), a.Blobs, set, out.Student)
	} else {
		rows, err = computeFeatures(set, out.Student, seen, cut)
	}
	if err != nil {
		return wire.StudentFeatures{}, err
	}
	for _, t := range rows {
		out.Tables = append(out.Tables, wire.NewFeatureRows(t.Name, t.Rows))
	}
	if len(out.Tables) == 0 || len(out.Tables[0].Rows) == 0 {
		return wire.StudentFeatures{}, notFound("student", out.Student)
	}
	for _, e := range seen[max(0, len(seen)-int(last)):] {
		out.Events = append(out.Events, wire.FeatureEvent{Time: e.Time, Item: e.Item, Skill: e.Skill, Correct: e.Correct, ElapsedMS: e.Elapsed})
	}
	return out, nil
}

// readEvents returns a student's events before a time, in Unix microseconds.
func (a *api) readEvents(ctx context.Context, dataset, student string, cut int64) (events []dataplane.Event, err error) {
	m, err := lake.ReadManifest(ctx, a.Blobs, dataset)
	if err != nil {
		return nil, err
	}
	err = m.ReadStudent(ctx, a.Blobs, student, func(e dataplane.Event) error {
		if cut == feature.All || e.Time < cut {
			events = append(events, e)
		}
		return nil
	})
	return events, err
}

// computeFeatures computes a student's rows as the features stage does.
func computeFeatures(set *lake.FeatureSet, student string, events []dataplane.Event, cut int64) ([]lake.StudentRows, error) {
	if set.Code < 1 || set.Code > feature.Version {
		return nil, &wire.Error{Code: wire.CodeConflict, Message: fmt.Sprintf(
			"the feature set was computed by version %d of the feature code, but this binary has version %d: run its pipeline again", set.Code, feature.Version)}
	}
	if len(events) == 0 {
		return nil, nil
	}
	s := feature.NewStudent(student, feature.Settings{Recent: set.Settings.Recent, Gap: set.Settings.Gap, Clock: set.Settings.Clock, Of: set.Code})
	for _, e := range events {
		s.Add(e)
	}
	return []lake.StudentRows{
		{Name: feature.Users, Rows: feature.UserTable([]feature.UserRow{s.Row(cut)})},
		{Name: feature.Skills, Rows: feature.SkillTable(s.Skills())},
	}, nil
}

// numberParameter parses an integer query parameter, which must be between 0 and limit. The argument absent is the
// default for a missing parameter.
func numberParameter(r *http.Request, name string, absent, limit int64) (int64, error) {
	s := r.URL.Query().Get(name)
	if s == "" {
		return absent, nil
	}
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil || n < 0 || n > limit {
		return 0, &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("%s %q is not an integer between 0 and %d", name, s, limit)}
	}
	return n, nil
}

func (a *api) diffFeatureSets(r *http.Request, _ *state.View) (wire.FeatureDiff, error) {
	q := r.URL.Query()
	x, from, err := a.findFeatureSet(r.Context(), q.Get("a"))
	if err != nil {
		return wire.FeatureDiff{}, err
	}
	y, to, err := a.findFeatureSet(r.Context(), q.Get("b"))
	if err != nil {
		return wire.FeatureDiff{}, err
	}
	tables, err := lake.Diff(r.Context(), a.Blobs, from, to)
	if err != nil {
		return wire.FeatureDiff{}, err
	}
	out := wire.FeatureDiff{A: *x, B: *y, Tables: []wire.FeatureTableDiff{}}
	for _, t := range tables {
		d := wire.FeatureTableDiff{Name: t.Name, Added: t.Added, Removed: t.Removed, Changed: t.Changed, Same: t.Same, Columns: []wire.FeatureColumnDiff{}}
		for _, c := range t.Columns {
			d.Columns = append(d.Columns, wire.FeatureColumnDiff(c))
		}
		out.Tables = append(out.Tables, d)
	}
	return out, nil
}
