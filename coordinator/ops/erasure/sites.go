package erasure

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
)

// siteSurvey describes the student IDs in the cluster that have several parts, such as "site / name".
type siteSurvey struct {
	known     dataplane.StudentSites
	unknownIn string // names a dataset or a job whose IDs include sites that may not be in known; empty if there is none
	joinedIn  string // names a dataset or a job whose IDs join other columns, or whose mapping is unknown; empty if there is none
}

func (s *siteSurvey) isEmpty() bool {
	return s.known.IsEmpty() && s.unknownIn == "" && s.joinedIn == ""
}

// surveySites collects the sites of all datasets. If a dataset has no recorded sites, or is still being imported, the mapping
// of its job shows whether it may have any.
func surveySites(v *state.View) (s siteSurvey) {
	unrecorded := map[string]*wire.Dataset{}
	for _, d := range v.Datasets(nil) {
		if d.Sites == nil {
			unrecorded[d.ID] = d
			continue
		}
		s.known.Add(*d.Sites)
		if s.known.Incomplete && s.unknownIn == "" {
			s.unknownIn = describeDataset(d)
		}
	}
	for _, j := range v.Jobs(nil, 0) {
		if len(unrecorded) > 0 || isReading(j) { // reading the stages of a finished job is slow
			s.addJob(j, v.Stages(nil, j.ID), unrecorded)
		}
	}
	for _, d := range unrecorded { // their jobs were deleted
		s.joinedIn = max(s.joinedIn, describeDataset(d))
	}
	return s
}

// addJob adds the mapping of a job that is still reading its source, or that has created any of the unrecorded datasets. It
// deletes those datasets from the map.
func (s *siteSurvey) addJob(j *wire.Job, stages []*wire.Stage, unrecorded map[string]*wire.Dataset) {
	k := slices.IndexFunc(stages, func(stage *wire.Stage) bool { return stage.Kind == stagekind.Import || stage.Kind == stagekind.Extract })
	if k < 0 {
		return
	}
	var settings wire.ImportSettings
	if err := json.Unmarshal(stages[k].Settings, &settings); err != nil {
		return // the mapping stays unknown
	}
	if isReading(j) && !stages[k].Status.Final() {
		s.addMapping(settings.Columns.Student, "the unfinished job "+j.ID)
	}
	for _, stage := range stages {
		if d := unrecorded[stage.Outputs["dataset"]]; d != nil {
			s.addMapping(settings.Columns.Student, describeDataset(d))
			delete(unrecorded, d.ID)
		}
	}
}

// addMapping adds a student expression whose values are unknown. owner names its dataset or job.
func (s *siteSurvey) addMapping(expression, owner string) {
	switch {
	case table.IncludesSite(expression):
		s.unknownIn = owner
	case strings.Contains(expression, schema.JoinOperator):
		s.joinedIn = owner
	}
}

func describeDataset(d *wire.Dataset) string { return fmt.Sprintf("dataset %.12s (%s)", d.ID, d.Name) }
