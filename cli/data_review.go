package cli

import (
	"context"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// reviewColumns checks the detected columns against their values, and reports the choices that the user may want to change.
// It ignores read errors, because the import reports them.
func (p *program) reviewColumns(c *cli.Context, s *jobfile.DataSpec) {
	if info, err := os.Stat(s.Events); err != nil || (!info.IsDir() && !info.Mode().IsRegular()) {
		return // the log is stored in the cluster, or is a pipe that can be read only once
	}
	log, err := localLog(c.Context, s.Events)
	if err != nil {
		return
	}
	log.Encoding = s.Encoding
	header, err := decode.Header(c.Context, log)
	if err != nil {
		return
	}
	p.reviewGuesses(c, log, header, s)
	activity := detect.ActivityColumn(header)
	models := detect.SkillModels(header)
	switch {
	case c.IsSet("skill") || slices.ContainsFunc(c.StringSlice("set"), func(set string) bool { return strings.HasPrefix(set, "data.columns.skill=") }):
	case c.IsSet("preset") && (s.Columns.Skill != "KC (Default)" || detect.MatchColumn(s.Columns.Skill, header) >= 0):
	case len(models) > 0 && len(detect.SkillModels([]string{s.Columns.Skill})) > 0:
		p.chooseSkillModel(c.Context, log, models, &s.Columns)
	case activity != "" && s.Columns.Skill == s.Columns.Item:
		p.inform("note: no skill column was detected, so each item is its own skill; to use another column, pass --skill COLUMN")
	}
	if activity == "" {
		return
	}
	if kinds := activityKinds(c, log, activity, s.Columns.Correct.Column); len(kinds) > 1 {
		p.inform("warning: rows with a result have several values of %s, such as %s; if some of these rows are not answers, such as the result of a whole quiz, drop them with data.filter in a job file",
			activity, quoteAll(kinds))
	}
}

// chooseSkillModel selects the skill column of a DataShop export, which has one column for each skill model. It takes
// the first column with more than one distinct skill, or else the first column.
func (p *program) chooseSkillModel(ctx context.Context, log decode.File, models []string, columns *jobfile.Columns) {
	k := 0
	if len(models) > 1 {
		k = max(0, slices.IndexFunc(models, func(model string) bool { return len(sampleValues(ctx, log, model, "")) > 1 }))
	}
	if detect.LooseName(columns.Skill) != detect.LooseName(models[k]) {
		columns.Skill = models[k]
	}
	if others := slices.Delete(models, k, k+1); len(others) > 0 {
		p.inform("note: the skills are read from %q; to use another skill model, pass --skill with one of %s", columns.Skill, quoteAll(others))
	}
}

// sampleValues returns up to two distinct values of a column, sorted. If the last argument names a second column, rows
// in which that column is empty are ignored.
func sampleValues(ctx context.Context, log decode.File, column, required string) []string {
	seen := map[string]bool{}
	names := [schema.NumFields]string{schema.FieldSkill: column, schema.FieldCorrect: required}
	_ = log.Scan(ctx, names, func(_ int64, v *schema.Values) error { // the import reports any error
		text := strings.Trim(v[schema.FieldSkill], " "+value.ListSeparator)
		if !value.Missing(text) && (required == "" || v[schema.FieldCorrect] != "") {
			seen[text] = true
		}
		if len(seen) > 1 {
			return decode.ErrEnough
		}
		return nil
	})
	return slices.Sorted(maps.Keys(seen))
}

func quoteAll(texts []string) string {
	quoted := make([]string, len(texts))
	for k, text := range texts {
		quoted[k] = strconv.Quote(text)
	}
	return strings.Join(quoted, ", ")
}
