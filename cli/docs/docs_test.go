package docs_test

import (
	"path/filepath"
	"slices"
	"testing"

	"cohort/cli/docs"
)

func TestPages_IncludesEveryFile(t *testing.T) {
	want, err := filepath.Glob("[a-z]*.md")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, page := range docs.Pages() {
		got = append(got, page.Name+".md")
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFind_AcceptsFormerNames(t *testing.T) {
	for former := range docs.Aliases() {
		if _, ok := docs.Find(former); !ok {
			t.Errorf("topic %s was not found", former)
		}
	}
}

// A topic's name is part of the command line, so a page that is merged or renamed must keep it.
func TestFind_AcceptsTheTopicsOfMergedPages(t *testing.T) {
	for topic, want := range map[string]string{
		"gpu-monitoring":  "gpu",
		"upgrade-from-25": "upgrade-actions",
		"older-upgrades":  "upgrade-actions",
		"early-upgrades":  "upgrade-actions",
	} {
		page, _ := docs.Find(topic)
		if page.Name != want {
			t.Errorf("Find(%q) = %q, want %q", topic, page.Name, want)
		}
	}
}
