package table

import (
	"slices"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/value"
)

// CMU's DataShop writes a column for each skill of an answer, all with the same name. Its export by transaction has a row
// for each attempt at a step, of which the first counts.

// repeatedColumns returns where the columns of a skill are, such as KC (Default), if there are several. Other names may
// stand in a header once.
func repeatedColumns(name string, header []string) []int {
	first := matchColumn(name, header)
	if first < 0 || !strings.HasPrefix(value.Name(header[first]), "KC") || countColumns(header[first], header) < 2 {
		return nil
	}
	var all []int
	for k := range header {
		if value.Name(header[k]) == value.Name(header[first]) {
			all = append(all, k)
		}
	}
	return all
}

// transactionColumns returns the columns of DataShop's export by transaction. ok is false for any other header.
func transactionColumns(header []string) (c settings.Columns, ok bool) {
	c = settings.TransactionColumns()
	skill := slices.IndexFunc(header, func(name string) bool { return strings.HasPrefix(name, "KC (") })
	if skill < 0 || matchColumn("Attempt At Step", header) < 0 {
		return c, false
	}
	if matchColumn(c.Skill, header) < 0 {
		c.Skill = header[skill]
	}
	return c, hasNames(header, NewMapper(c, nil, Bounds{}).names)
}
