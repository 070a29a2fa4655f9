package routes

// parameter is a parameter of the query. its value is of the schema's type.
type parameter struct {
	name  string
	value any
	text  string
}

// media is a body that is no JSON of a Go type.
type media string

const (
	anyJSON media = "application/json"
	octets  media = "application/octet-stream"
	text    media = "text/plain"
)

// either is a body of one of several types.
type either []any

// Parameters of many routes.
//
//nolint:gochecknoglobals // only read
var (
	limit  = parameter{"limit", 0, "the most entries of the answer"}
	model  = parameter{"model", "", "which model is asked; it may be left out where one is deployed. The header Cohort-Model says the same"}
	ports  = parameter{"ports", true, "false: it does not try the way to the others"}
	index  = parameter{"index", 0, "answer as soon as the state has a higher index than this, that of Cohort-Index of the answer before"}
	wait   = parameter{"wait", "", "how long to wait for that at most, such as 30s"}
	change = []parameter{index, wait}
)

func withChange(more ...parameter) []parameter { return append(more, change...) }
