package jobfile

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strings"
)

// ScoreSpec configures batch scoring: P(correct), mastery and the mastered verdict for each student and practised skill.
// A job of kind `score` reads `data.events` or a `source`. A pipeline scores its validated dataset after the promotion,
// except in a backfill. A pipeline that fails a gate other than `improvement` does not score.
type ScoreSpec struct {
	// Model is `NAME` or `NAME@VERSION`. `NAME` selects the version that is in production when scoring starts. If there is
	// none, a job of kind `score` uses the latest version. Default in a pipeline: `register.model`.
	Model string `yaml:"model,omitempty" json:"model,omitempty"`
	// At is the time of the scores: a date (midnight UTC), an RFC 3339 time, or `run` for the time of the run. Later answers
	// are ignored. Default: `run`.
	At string `yaml:"at,omitempty" json:"at,omitempty"`
	// To is an `s3://`, `gs://` or `azblob://` URL to which a worker writes the scores. A URL that does not end in `.parquet`
	// or `.csv` is a directory, in which the file is named after the job's ID. Without this key, the scores stay in the
	// cluster for download.
	To string `yaml:"to,omitempty" json:"to,omitempty"`
	// Format is `parquet` or `csv`. Default: the extension of `to`, otherwise `parquet`.
	Format string `yaml:"format,omitempty" json:"format,omitempty"`
}

// Names of the stages that score students.
const (
	ScoreStage  = "score"
	ExportStage = "export"
)

// Scores reports whether a parsed job file scores students.
func (s *Spec) Scores() bool { return s.Score != ScoreSpec{} }

// ScoreFormatOf returns the format that the extension of a file's path selects, or "".
func ScoreFormatOf(file string) string {
	if format := strings.ToLower(strings.TrimPrefix(path.Ext(file), ".")); format == "parquet" || format == "csv" {
		return format
	}
	return ""
}

// IsBucketURL reports whether text is a URL of a bucket, without credentials.
func IsBucketURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && slices.Contains([]string{"s3", "gs", "azblob"}, u.Scheme) && u.Host != "" && u.User == nil
}

// checkScoreJob checks a job of kind score.
func (d *decoder) checkScoreJob(s *Spec) {
	if s.Source.Kind == "" && s.readsDataset() && !d.has("source") {
		d.checkData(&s.Data)
	} else {
		d.checkEvents(s)
	}
	if _, moves := ParseWindow(s.Source.From); moves {
		d.errorAt("source.from", "is a time relative to the run, which only pipelines support: use a date, or remove the key")
	}
	if len(s.Stages) > 0 {
		d.errorAt("stages", "apply only to kinds graph and pipeline, but this job is of kind score")
	}
	d.checkMask(s.Mask)
	d.checkCourse(s)
	d.checkScore(s)
}

// checkScore checks the score section and fills in its defaults.
func (d *decoder) checkScore(s *Spec) {
	c := &s.Score
	c.Model = cmp.Or(c.Model, s.Register.Model)
	c.At = cmp.Or(c.At, Run)
	name, version, hasVersion := strings.Cut(c.Model, "@")
	d.checkName("score.model", name)
	if hasVersion && (version == "" || strings.Contains(version, "@")) {
		d.errorAt("score.model", "%q is not a model reference: use NAME or NAME@VERSION", c.Model)
	}
	if why := s.Model.Unserved(); s.Kind == "pipeline" && name == s.Register.Model && !d.bad["model.kind"] && why != "" {
		d.errorAt("score", "is not possible: %s", why)
	}
	if c.At != Run {
		if at, err := ParseBound(c.At); err != nil {
			d.errorAt("score.at", "%v", err)
		} else if at.UnixMilli() <= 0 {
			d.errorAt("score.at", "is %s; it must be after 1970-01-01", c.At)
		}
	}
	if c.To != "" && !IsBucketURL(c.To) { // the message omits the value, which may contain a secret
		d.errorAt("score.to", "must be an s3://, gs:// or azblob:// URL without credentials; for a local file, remove the key and download the scores")
	} else if scheme, _, ok := strings.Cut(c.To, "://"); ok {
		d.checkURLParameters("score.to", scheme, c.To)
	}
	object, _, _ := strings.Cut(c.To, "?")
	byName := ScoreFormatOf(object)
	c.Format = cmp.Or(c.Format, byName, "parquet")
	if byName != "" && c.Format != byName {
		d.errorAt("score.format", "is %s, but score.to ends in .%s", c.Format, byName)
	} else {
		d.oneOf("score.format", c.Format, "parquet", "csv")
	}
}
