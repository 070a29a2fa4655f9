package mlflow_test

import (
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/experiments/mlflow/importer"
)

func TestImport_ReportsWorkspacesThatWereNotImported(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	m.onSource = func(w http.ResponseWriter, r *http.Request) bool {
		body := "{}" // every workspace except "research" is empty
		switch {
		case path.Base(r.URL.Path) == "server-info":
			body = `{"workspaces_enabled": true}`
		case path.Base(r.URL.Path) == "workspaces":
			body = `{"workspaces": [{"name": "default"}, {"name": "research"}]}`
		case r.Header.Get("X-MLFLOW-WORKSPACE") == "research":
			return false
		}
		_, _ = io.WriteString(w, body)
		return true
	}
	m.expect(`workspace "research"`)

	m.env = map[string]string{"MLFLOW_WORKSPACE": "typo"}
	if _, err := m.try(t.Context()); err == nil || !strings.Contains(err.Error(), "default, research") {
		t.Errorf("got %v, want an error that lists the workspaces", err)
	}

	m.env["MLFLOW_WORKSPACE"] = "research"
	notes := m.expect().Notes
	if !slices.ContainsFunc(notes, func(n importer.Remark) bool { return n.Item == `workspace "default"` }) {
		t.Errorf("got the notes %v, want a note about the default workspace", notes)
	}
	m.expectEqual()
}
