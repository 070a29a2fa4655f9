package importer

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

const (
	workspacesAPI    = "/api/3.0/mlflow/"
	workspaceHeader  = "X-MLFLOW-WORKSPACE"
	defaultWorkspace = "default" // the workspace of requests without workspaceHeader
)

// checkWorkspaces reports the workspaces that this import does not copy. They are failures unless the user has chosen a
// workspace. It returns an error if the workspace to copy does not exist.
func (im *Importer) checkWorkspaces(ctx context.Context) error {
	var info struct {
		Enabled bool `json:"workspaces_enabled"`
	}
	err := im.read(ctx, http.MethodGet, workspacesAPI+"server-info", nil, &info)
	if err != nil && !isUnsupported(err) && ctx.Err() == nil { // not a failure, because a proxy may forward only /api/2.0
		im.notef("workspaces", "cannot check whether the MLflow server has other workspaces, which would not be copied: %v", err)
	}
	if !info.Enabled {
		return nil
	}
	names, err := im.listWorkspaces(ctx)
	chosen := im.Source.workspace
	current := cmp.Or(chosen, defaultWorkspace)
	switch {
	case err != nil && chosen == "":
		im.fail(ctx, "other workspaces", fmt.Errorf("cannot list the workspaces: %w; set MLFLOW_WORKSPACE to import one workspace at a time", err))
	case err != nil:
		im.notef("other workspaces", "they are not part of this import, and cannot be listed: %v", err)
	case len(names) > 0 && !slices.Contains(names, current):
		return fmt.Errorf("the MLflow server does not list the workspace %q: set MLFLOW_WORKSPACE to one of %s", current, strings.Join(names, ", "))
	}
	for _, name := range names {
		item := fmt.Sprintf("workspace %q", name)
		advice := fmt.Errorf("this import copies only the workspace %q: run the command again with MLFLOW_WORKSPACE=%s", current, name)
		switch {
		case name == current:
		case chosen == "":
			im.fail(ctx, item, advice)
		default:
			im.notef(item, "%v, unless you already have", advice)
		}
	}
	return nil
}

// listWorkspaces returns the names of the workspaces that the source's credentials may read.
func (im *Importer) listWorkspaces(ctx context.Context) (names []string, err error) {
	all, err := readAll[struct{ Name string }](ctx, im, http.MethodGet, workspacesAPI+"workspaces", "workspaces", fields{})
	for _, w := range all {
		names = append(names, w.Name)
	}
	return names, err
}
