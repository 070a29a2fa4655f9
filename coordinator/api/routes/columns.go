package routes

import (
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/table"
)

// recognizeColumns answers which columns of a log are which, by their names.
func (a *api) recognizeColumns(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.ColumnsRequest](r)
	if err != nil {
		return err
	}
	if wide, ok := table.GuessWide(q.Header); ok {
		return writeAnswer(w, 0, wire.ColumnsReply{Layout: jobfile.Wide, Columns: wide})
	}
	return writeAnswer(w, 0, wire.ColumnsReply{Columns: table.GuessColumns(q.Header)})
}
