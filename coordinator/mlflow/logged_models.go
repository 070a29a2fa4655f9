package mlflow

import "context"

// findLoggedModel returns where the files of a logged model are, and the run that has logged it.
func (s *server) findLoggedModel(_ context.Context, id string) (location, runID string, err error) {
	return "", "", notFound("no logged model has the id %q", id)
}
