package feature

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dataplane/storage/secret"
)

func (p *program) featureGetCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "set", Usage: "feature `SET` to read: an ID, an ID prefix or a pipeline name (default: the latest set, if there is only one pipeline)"},
		&cli.StringFlag{
			Name:  "key",
			Usage: "the pipeline's mask `KEY`, given as " + secret.Forms + ", or public (default: env:MASK_KEY if it is set, otherwise public)",
		},
		&cli.StringFlag{Name: "at", Usage: "compute the features from the events before this `TIME`: YYYY-MM-DD, RFC 3339 or Unix microseconds"},
		&cli.IntFlag{Name: "events", Usage: "also show the student's last `N` answers"},
	)
	c := p.Command("get", "STUDENT", "show a student's features", flags, p.featureGet)
	c.Description = `The student ID is masked on this machine. Without --key, an ID of 32 hexadecimal digits is treated as
already masked, and a feature set with the public key is read with that key.`
	return c
}

func (p *program) featureGet(c *cli.Context) error {
	q := client.FeatureQuery{Set: c.String("set"), Events: c.Int("events")}
	if q.Events < 0 {
		return exitcode.Usagef("--events is %d, want 0 or more", q.Events)
	}
	var err error
	if q.Cut, err = parseCutoff(c.String("at")); err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	if q.Set == "" {
		if q.Set, err = defaultFeatureSet(c.Context, api); err != nil {
			return err
		}
	}
	set, err := api.Feature(c.Context, q.Set)
	if err != nil {
		return err
	}
	q.Set = set.ID
	if q.Student, err = p.maskFor(set.Mask, c.Args().First(), c.String("key")); err != nil {
		return err
	}
	f, err := api.FeaturesOf(c.Context, q)
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(f)
	}
	return p.printStudent(f)
}

// parseCutoff parses the --at flag into Unix microseconds. It returns 0 for an empty string.
func parseCutoff(s string) (int64, error) {
	if s == "" {
		return 0, nil
	}
	if n, err := strconv.ParseInt(s, 10, 64); err == nil && n > 0 {
		return n, nil
	}
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if t, err := time.Parse(layout, s); err == nil && t.UnixMicro() > 0 {
			return t.UnixMicro(), nil
		}
	}
	return 0, exitcode.Usagef("--at %q: want YYYY-MM-DD, an RFC 3339 time such as "+
		"2006-01-02T15:04:05Z, or a positive number of Unix microseconds", s)
}

// defaultFeatureSet returns the ID of the latest feature set. It fails unless exactly one pipeline has feature sets.
func defaultFeatureSet(ctx context.Context, api *client.Client) (string, error) {
	sets, err := api.Features(ctx, false)
	if err != nil {
		return "", err
	}
	var names []string
	for _, s := range sets {
		names = append(names, s.Name)
	}
	switch len(sets) {
	case 0:
		return "", &wire.Error{Code: wire.CodeNotFound, Message: "no pipeline has computed features yet"}
	case 1:
		return sets[0].ID, nil
	}
	return "", exitcode.Usagef("--set is required because several pipelines have features; choose one of %s", strings.Join(names, ", "))
}

// maskFor returns the masked form of a student ID. flag is the value of --key. It is an error if the key's fingerprint differs from
// the given fingerprint, which comes from the feature set's dataset.
func (p *program) maskFor(fingerprint, student, flag string) (string, error) {
	if flag == "" && isMasked(student) {
		return student, nil
	}
	if public := mask.New([]byte(mask.DefaultKey)); flag == "" && public.Fingerprint() == fingerprint {
		p.Inform("warning: the feature set's student IDs are masked with the public key. To omit this warning, pass --key public")
		return public.Mask(student), nil
	}
	ref := p.MaskReference(flag)
	if ref == "" {
		return "", exitcode.Usagef("the feature set's student IDs are masked with a custom key: pass it with --key " +
			secret.Forms + ", set MASK_KEY, or give a masked ID")
	}
	key, err := p.MaskKey(ref)
	if err != nil {
		return "", exitcode.Usagef("--key: %v", err)
	}
	m := mask.New(key)
	if m.Fingerprint() != fingerprint {
		return "", exitcode.Usagef("--key %s is not the key that masks the feature set's student IDs (the given key has fingerprint "+
			"%s, but the set's key has fingerprint %s)", ref, m.Fingerprint(), fingerprint)
	}
	return m.Mask(student), nil
}

// isMasked reports whether an ID looks like a masked ID.
func isMasked(id string) bool {
	return len(id) == 32 && strings.Trim(id, "0123456789abcdef") == ""
}

func (p *program) printStudent(f wire.StudentFeatures) error {
	how := "as stored in the set"
	if !f.Stored {
		how = "computed now"
	}
	p.Printf("student %s, %s, %s\n", f.Student, humanize.FormatCutoff(f.Cut), how)
	for _, t := range f.Tables {
		p.Printf("\n")
		if err := p.printFeatureRows(t); err != nil {
			return err
		}
	}
	if len(f.Events) == 0 {
		return nil
	}
	p.Printf("\n")
	rows := make([][]string, len(f.Events))
	for k, e := range f.Events {
		right := "wrong"
		elapsed := "-"
		if e.Correct {
			right = "right"
		}
		if e.ElapsedMS > 0 {
			elapsed = (time.Duration(e.ElapsedMS) * time.Millisecond).String()
		}
		rows[k] = []string{
			humanize.FormatMicroseconds(e.Time), humanize.ValueOrDash(humanize.OneLine(e.Item)),
			humanize.OneLine(e.Skill), right, elapsed,
		}
	}
	return p.PrintTable("TIME | ITEM | SKILL | ANSWER | RESPONSE TIME", rows)
}

// printFeatureRows prints the single row of the users table as a list of features, and other rows as a table. It omits
// the first column, which is the student ID.
func (p *program) printFeatureRows(t wire.FeatureRows) error {
	var rows [][]string
	if t.Name == "users" && len(t.Rows) == 1 {
		for k, name := range t.Columns {
			if k > 0 {
				rows = append(rows, []string{name, formatFeature(name, t.Rows[0][k])})
			}
		}
		return p.PrintTable("FEATURE | VALUE", rows)
	}
	for _, r := range t.Rows {
		var row []string
		for k := 1; k < len(r); k++ {
			row = append(row, formatFeature(t.Columns[k], r[k]))
		}
		rows = append(rows, row)
	}
	return p.PrintTable(strings.ToUpper(strings.Join(t.Columns[min(1, len(t.Columns)):], " | ")), rows)
}
