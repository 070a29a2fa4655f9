package detect

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// CMU's DataShop writes one column per skill of an answer, all with the same name. Its transaction export has one row
// per attempt at a step, and only the first attempt counts.

// RepeatedColumns returns the indexes of a skill column such as KC (Default) if it occurs several times, and nil
// otherwise. Only KC columns may be repeated.
func RepeatedColumns(name string, header []string) []int {
	first := MatchColumn(name, header)
	if first < 0 {
		return nil
	}
	name = value.Name(header[first])
	if !strings.HasPrefix(name, "KC") || CountColumns(header[first], header) < 2 {
		return nil
	}
	var columns []int
	for k := range header {
		if value.Name(header[k]) == name {
			columns = append(columns, k)
		}
	}
	return columns
}

// skillModelColumn matches KC (Default), the KDD Cup's KC(Default), and KC..Default. as R writes it.
var skillModelColumn = regexp.MustCompile(`^KC( ?\(|\.\.)`)

// SkillModels returns the skill columns of a DataShop export, the most useful first. DataShop generates the skill
// models Unique-step and Single-KC for every dataset, so they come last.
func SkillModels(header []string) (models []string) {
	for _, name := range header {
		if skillModelColumn.MatchString(value.Name(name)) && !slices.Contains(models, name) {
			models = append(models, name)
		}
	}
	rank := map[string]int{"kcdefault": -1, "kcuniquestep": 1, "kcsinglekc": 2} // lower ranks come first; any other model has rank 0
	slices.SortStableFunc(models, func(a, b string) int { return rank[LooseName(a)] - rank[LooseName(b)] })
	return models
}

// transactionColumns returns the columns of DataShop's transaction export. ok is false for any other header.
func transactionColumns(header []string) (c settings.Columns, ok bool) {
	c = settings.TransactionColumns()
	models := SkillModels(header)
	if len(models) == 0 || MatchColumn("Attempt At Step", header) < 0 {
		return c, false
	}
	if MatchColumn(c.Skill, header) < 0 {
		c.Skill = models[0]
	}
	return c, HasNames(header, schema.NamesOf(c))
}

// stepColumns returns the columns of DataShop's student-step export. ok is false for any other header.
func stepColumns(header []string) (c settings.Columns, ok bool) {
	correct := firstColumn(header, []string{"First Attempt", "Correct First Attempt"})
	models := SkillModels(header)
	if correct == "" || len(models) == 0 {
		return c, false
	}
	c = settings.StepColumns(correct, models[0])
	c.Time = cmp.Or(firstColumn(header, []string{c.Time, "Step Start Time", "Step End Time"}), schema.ColumnRow)
	c.ID = firstColumn(header, []string{c.ID})
	return c, HasNames(header, schema.NamesOf(c))
}
