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
	limit  = parameter{"limit", 0, "Maximum number of entries in the response."}
	model  = parameter{"model", "", "Name of the model. Optional if only one model is deployed. The Cohort-Model header has the same effect."}
	ports  = parameter{"ports", true, "If false, skip the connectivity check to the other coordinators."}
	index  = parameter{"index", 0, "Blocking query: wait until the state's index is higher than this value. Pass the Cohort-Index header of the previous response."}
	wait   = parameter{"wait", "", "Maximum time that a blocking query waits, such as 30s."}
	change = []parameter{index, wait}

	skill       = parameter{"skill", []string{}, "Return only this skill, and choose `next` among the given skills. Repeat the parameter for up to 1,000 skills. The default is all skills."}
	stateFields = parameter{"fields", "", "Comma-separated optional fields to return: `p`, `next`, `mastery`. The default is all."}
)

func withChange(more ...parameter) []parameter { return append(more, change...) }
