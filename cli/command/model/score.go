package model

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/columnflags"
	"cohort/cli/exitcode"
	"cohort/cli/importer"
	"cohort/cli/modelref"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/cli/upload"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	protocol "cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
	"cohort/dataplane/storage/durable"
)

func (p *program) modelScoreCommand() *cli.Command {
	flags := append([]cli.Flag{
		&cli.StringFlag{Name: "events", Usage: "`SOURCE` of the answers: a file, dataset:ID, or \"attempts\" for the cluster's attempt log"},
		&cli.StringFlag{Name: "at", Usage: "`DATE` or time of the scores; later answers are ignored, and today's date means now (default: now)"},
		&cli.StringFlag{Name: "zone", Usage: "time `ZONE` of --at, such as Europe/Berlin (default: UTC)"},
		&cli.StringFlag{Name: "to", Usage: "output `FILE`, or an s3://, gs:// or azblob:// URL to which a worker writes"},
		&cli.StringFlag{Name: "format", Usage: "file `FORMAT`: parquet or csv (default: the extension of --to, otherwise parquet)"},
		&cli.StringFlag{Name: "mask-key", Usage: "secret `KEY` for masking student IDs, given as env:NAME, file:PATH or vault:PATH#FIELD; the reference is resolved on the worker (default: the key of the training job)"},
		submit.SetFlag(),
	}, columnflags.ColumnFlags()...)
	c := p.Command("score", "MODEL", "write every student's knowledge state to a Parquet or CSV file",
		session.ClientFlags(flags...), p.modelScore)
	c.Description = refHelp + `

Runs a job on the workers, and writes one row for each student and practised skill. The columns are
student (masked), skill, p, mastery, mastered, answers, last_id, last_time, at, model, version, status,
done, known and stuck. The values equal those of the students' API for the same answers.
The last three do not depend on the model. A dkt model provides neither mastery nor status,
and mastered is empty unless the training job set mastered.right. A file is read with the column
mapping of the training job, unless that does not fit or you pass column flags.
With --events attempts, answers that are only in the model's dataset are not included.
To score an exported file together with the attempts, pass --events FILE --set source.kind=attempts.

Erased students are never scored. The cluster cannot erase a student from an exported file, so
erasure certificates list the export.`
	return c
}

func (p *program) modelScore(c *cli.Context) error {
	spec, err := scoreSpecOf(c)
	if err != nil {
		return err
	}
	api, version, err := modelref.Version(p.Session, c, currentVersions()...)
	if err != nil {
		return err
	}
	spec.Name = importer.NameOf("score-" + strings.ReplaceAll(version.Model, ".", "-"))
	spec.Score.Model = fmt.Sprintf("%s@%d", version.Model, version.Version)
	if spec.Source.Kind == settings.Attempts {
		spec.Course = version.Course
		spec.KeepHistory = version.KeepHistory
	}
	if err := p.readAsTrained(c, api, &version.ModelVersion, &spec); err != nil {
		return err
	}
	if prefix, ok := strings.CutPrefix(spec.Data.Events, "dataset:"); ok {
		d, err := api.Dataset(c.Context, prefix)
		if err != nil {
			return fmt.Errorf("--events: %w", err)
		}
		spec.Data.Events = "dataset:" + d.ID
	}
	if spec, err = columnflags.WithOverrides(c, spec); err != nil {
		return err
	}
	submit.PrintWarnings(p.Session, spec.Warnings(time.Now()))
	id, err := submit.Submit(c.Context, p.Session, api, spec, "")
	if err != nil {
		return err
	}
	err = submit.FollowToEnd(c.Context, p.Session, api, id)
	if c.Err() != nil {
		p.Inform("job %s continues to run; to stop it, run: cohort job stop%s %[1]s", id, p.AddrFlag(c))
	}
	if err != nil || spec.Score.To != "" {
		return err
	}
	return p.downloadScores(c.Context, api, id, spec.Score.Format, c.String("to"))
}

// scoreSpecOf returns the job that the flags describe, without its name and model.
func scoreSpecOf(c *cli.Context) (spec jobfile.Spec, err error) {
	spec = jobfile.DefaultSpec()
	spec.Kind = "score"
	spec.Mask.Key = c.String("mask-key")
	if spec.Score, err = scoreOutputOf(c.String("to"), c.String("format")); err != nil {
		return spec, err
	}
	if _, err := time.LoadLocation(c.String("zone")); err != nil {
		return spec, exitcode.Usagef("--zone %q is not a time zone such as Europe/Berlin", c.String("zone"))
	}
	now := time.Now()
	at, _, err := protocol.ParseDate(c.String("at"), c.String("zone"), now)
	if err != nil {
		return spec, exitcode.Usagef("--at %q is not a date such as 2027-06-14 or a time such as 2027-06-14T08:00:00+02:00", c.String("at"))
	}
	spec.Score.At = at.Format(time.RFC3339Nano)
	if at.Equal(now.Truncate(time.Second)) {
		spec.Score.At = jobfile.Run // use the cluster's clock, which also timestamps the attempts
	}
	switch events := c.String("events"); events {
	case "":
		err = exitcode.Usagef("--events is missing: name a file, dataset:ID or attempts")
	case settings.Attempts:
		spec.Source.Kind = events
		spec.Data.Columns = settings.AttemptColumns()
	default:
		spec.Data.Events = events
		in, _ := os.Stat(events) // a missing file is reported when it is read
		if out, _ := os.Stat(c.String("to")); os.SameFile(in, out) {
			err = exitcode.Usagef("--to and --events name the same file")
		}
	}
	return spec, err
}

// readAsTrained makes a scoring job read its data as the version's training job did. It copies the mask key, so that
// the scores can be joined to the user's tables. It also copies the column mapping if the log fits it, so that skill
// names stay the same. Flags override both.
func (p *program) readAsTrained(c *cli.Context, api *client.Client, v *wire.ModelVersion, spec *jobfile.Spec) error {
	if strings.HasPrefix(spec.Data.Events, "dataset:") || !v.HasWeights() {
		return nil // a dataset is already masked; for a version without weights, the cluster reports the error
	}
	trained, err := trainingSpecOf(c.Context, api, v)
	if err != nil && !c.IsSet("mask-key") {
		return fmt.Errorf("cannot read the job file of %s to find its mask key, so pass --mask-key: %w", modelref.RefOf(v), err)
	}
	spec.Mask.Key = cmp.Or(spec.Mask.Key, trained.Mask.Key)
	if spec.Source.Kind != "" {
		return nil
	}
	events := spec.Data.Events
	asTrained := trained.Data.WithoutSkillNames()
	namesColumns := slices.ContainsFunc(columnflags.ColumnFlags(), func(f cli.Flag) bool { return c.IsSet(f.Names()[0]) })
	asTrained.Columns.Groups = nil
	encoding, _ := columnflags.GivenEncoding(c) // the submission reports an invalid value
	asTrained.Encoding = cmp.Or(encoding, asTrained.Encoding)
	if err == nil && !namesColumns && p.copyTrainedMapping(c.Context, &spec.Data, asTrained) {
		return nil
	}
	spec.Data, err = columnflags.DataOf(p.Session, c, events)
	spec.Data.Columns = spec.Data.Columns.WithConstantsOf(asTrained.Columns)
	spec.Data.Columns.MergeSpellings = asTrained.Columns.MergeSpellings
	return err
}

// trainingSpecOf returns the job file that trained a version.
func trainingSpecOf(ctx context.Context, api *client.Client, v *wire.ModelVersion) (jobfile.Spec, error) {
	j, _, err := api.Job(ctx, v.Job, 0, 0)
	if err != nil {
		return jobfile.Spec{}, err
	}
	spec, _, err := expand.ParseStored(&j.Job)
	return spec, err
}

// scoreOutputOf checks the flags --to and --format.
func scoreOutputOf(to, format string) (s jobfile.ScoreSpec, err error) {
	file := to
	switch {
	case to == "":
		return s, exitcode.Usagef("--to is missing: name a file or a bucket URL")
	case jobfile.IsBucketURL(to):
		s.To = to
		file, _, _ = strings.Cut(to, "?")
	case strings.Contains(to, "://"):
		return s, exitcode.Usagef("--to must be a file, or an s3://, gs:// or azblob:// URL without credentials")
	case upload.IsDirectory(to):
		return s, exitcode.Usagef("--to %s is a directory: name a file", to)
	default:
		if _, err := os.Stat(filepath.Dir(to)); err != nil {
			return s, fmt.Errorf("--to: %w", err)
		}
	}
	byName := jobfile.ScoreFormatOf(file)
	s.Format = cmp.Or(format, byName, "parquet")
	if s.Format != "parquet" && s.Format != "csv" {
		return s, exitcode.Usagef("--format %q is unknown; known: parquet, csv", format)
	}
	if s.To == "" && format == "" && strings.EqualFold(filepath.Ext(file), ".json") {
		return s, exitcode.Usagef("--to ends in .json, but scores are written as Parquet or CSV")
	}
	if byName != "" && byName != s.Format {
		return s, exitcode.Usagef("--format is %s, but --to ends in .%s", format, byName)
	}
	return s, nil
}

// downloadScores writes a job's scores to a file, which appears only when it is complete.
func (p *program) downloadScores(ctx context.Context, api *client.Client, job, format, path string) error {
	in, err := api.Scores(ctx, job, format)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only
	if err := durable.ReplaceShared(filepath.Dir(path), path, 0o644, func(w io.Writer) error {
		_, err := io.Copy(w, in)
		return err
	}); err != nil {
		return fmt.Errorf("download the scores of job %s: %w", job, err)
	}
	p.Inform("wrote the scores to %s", path)
	return nil
}
