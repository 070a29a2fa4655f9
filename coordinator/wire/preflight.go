package wire

// Preflight asks the coordinator to prepare a job file as the CLI does. The response then has the file's warnings.
type Preflight struct {
	// Events is "file" or "directory" if the client has just uploaded data.events. The job then reads no items if the log lacks
	// the default item column, and a file that is named after a student is renamed.
	Events string `json:"events,omitempty"`
}

// EventsFile is the value of Preflight.Events for a single file.
const EventsFile = "file"
