package wire

import (
	"net/url"
	"path"
	"strings"

	"cohort/coordinator/jobfile"
)

// ScoreSettings are the settings of a score stage.
type ScoreSettings struct {
	Model string `json:"model"`
	// Versions lists candidate versions, such as "production" or "3". The first version that exists is used.
	Versions []string `json:"versions"`
	At       int64    `json:"at_ms"`
	// Attempts is set if the dataset was read from the attempt log. It specifies the course that was read.
	Attempts *CourseSettings `json:"attempts,omitempty"`
	// Exclude maps item IDs to a time in microseconds. Earlier answers to these items are excluded.
	Exclude map[string]int64 `json:"exclude,omitempty"`
	// Selected is the model version to use. It is chosen when the stage becomes ready, so that all tasks use the same
	// version. It is nil if no version with weights exists.
	Selected *ServeSettings `json:"selected,omitempty"`
}

// ExportSettings are the settings of an export stage.
type ExportSettings struct {
	To     string `json:"to,omitempty"` // a bucket URL; if empty, the scores stay in the cluster
	Format string `json:"format"`
	// FixedAt is true if the scores are for a chosen time rather than for the present.
	FixedAt bool `json:"fixed_at,omitempty"`
}

// Destination returns the directory URL and the file name to which a job writes its scores. The URL keeps the query
// parameters of To.
func (s ExportSettings) Destination(job string) (directory, name string) {
	u, err := url.Parse(s.To)
	name = job + "." + s.Format
	if err != nil {
		return s.To, name // the URL is invalid; the caller gets the error when it opens the bucket
	}
	if jobfile.ScoreFormatOf(u.Path) != "" {
		u.Path, name = path.Split(u.Path)
	}
	return u.String(), name
}

// Location returns the URL of the file that a job writes, without parameters; empty if the job writes no file.
func (s ExportSettings) Location(job string) string {
	if s.To == "" {
		return ""
	}
	directory, name := s.Destination(job)
	directory, _, _ = strings.Cut(directory, "?")
	return strings.TrimRight(directory, "/") + "/" + name
}

// ScoreSummary is the field "scores" of the result of a job that scores students.
type ScoreSummary struct {
	Model    string `json:"model"`
	Version  int    `json:"version"`
	At       int64  `json:"at_ms"`
	Students int64  `json:"students"`
	Rows     int64  `json:"rows"`
	Location string `json:"location,omitempty"` // URL of the file, if it was written to a bucket
}

// Download is the Location of an export that a client downloaded.
const Download = "download"

// Export is a file of scores, predictions, answers or features that has left the cluster, or may have. The cluster cannot
// erase a student from it.
type Export struct {
	Job      string `json:"job"`
	Location string `json:"location"`        // a bucket URL, "download", or "stage NAME" for the input of a command
	Actor    string `json:"actor,omitempty"` // who downloaded the file
	Time     int64  `json:"time_ms"`         // when the export began; for repeated exports, when the first began
	// Content names exported answers or features, or the input of a command. It is empty for other scores and predictions.
	Content string `json:"content,omitempty"`
	// Pipeline is the name of the job, or of the dataset if there is no job.
	Pipeline string `json:"pipeline,omitempty"`
	// Repeated is set if the pipeline made this export several times. The other fields then describe the first export.
	Repeated *RepeatedExport `json:"repeated,omitempty"`
}

// RecordDownload records that the sender of the command is about to download a job's scores or predictions, or a table.
type RecordDownload struct {
	Job     string `json:"job"`
	Dataset string `json:"dataset"` // the dataset from which the file is computed
	// Content is set for a table, whose job may be empty or deleted; see Export. It requires feature level 25.
	Content string `json:"content,omitempty"`
}
