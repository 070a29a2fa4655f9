package docs_test

import (
	"strings"
	"testing"

	"cohort/cli/docs"
)

func TestSearch_FindsTheGuideOfATaskFirst(t *testing.T) {
	pages := docs.Pages()
	for query, want := range map[string]string{
		"retrain from PostgreSQL":    "schedules#retrain-from-postgresql-on-a-schedule",
		"undo a bad export":          "bad-export",
		"bad rows":                   "bad-export",
		"staging":                    "deployment",
		"release through staging":    "deployment#release-through-staging",
		"change the mask key":        "operations#change-the-mask-key",
		"rotate mask key":            "operations#change-the-mask-key",
		"replace a coordinator":      "high-availability#replace-a-coordinator",
		"replace failed coordinator": "high-availability#replace-a-failed-coordinator",
		"correct a week of answers":  "corrections#correct-a-week-of-answers",
		"undo a filter":              "corrections#undo-a-filter",
		"erase a class":              "erasure#erase-a-class",
		"worker behind a firewall":   "distributed-training#workers-that-cannot-reach-each-other",
		"share a cluster":            "sharing",
		"worker pool":                "sharing#worker-pools",
		"delete a course":            "retention#retire-a-course-and-delete-its-data",
	} {
		matches := docs.Search(pages, query)
		if len(matches) == 0 || !strings.HasPrefix(matches[0].Topic, want) {
			t.Errorf("%s: got %v, want %s first", query, matches[:min(len(matches), 3)], want)
		}
	}
}
