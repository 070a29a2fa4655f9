package routes

import (
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func TestHideStudents_RemovesFilterValuesFromWarnings(t *testing.T) {
	origin := &wire.DatasetOrigin{Warnings: []string{`no row has "ada", which data.filter lists for column "mail"`}}
	shown, err := hideStudents(state.New().Read(), wire.DatasetLineage{Origin: origin})
	if err != nil {
		t.Fatal(err)
	}
	if want := `no row has \"***\", which`; !strings.Contains(string(shown), want) {
		t.Errorf("response = %s, want the warning %q", shown, want)
	}
}
