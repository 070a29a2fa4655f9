package model

import (
	"os"
	"path/filepath"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/table/tabletest"
)

func TestCopyTrainedMapping_AdaptsWhatANewJobWouldRefuse(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "log.csv")
	if err := os.WriteFile(path, []byte("user,topic,right,quiz\nzoë,a,1,q1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	trained := jobfile.DataSpec{Columns: tabletest.ColumnsOf("user", "", "topic", "right", "$row"), Encoding: "windows-1252"}
	trained.Columns.Together = "user + quiz"
	data := jobfile.DataSpec{Events: path}
	if !new(program).copyTrainedMapping(t.Context(), &data, trained) {
		t.Fatal("the UTF-8 log does not fit the mapping of a model that was trained on windows-1252")
	}
	if data.Encoding != "" || data.Columns.Skill != "topic" || data.Columns.Together != "quiz" {
		t.Errorf("got the encoding %q and the columns %+v, want UTF-8, the trained skill, and together: quiz", data.Encoding, data.Columns)
	}
}
