package table

import (
	"context"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/timeparse"
)

// A file of a single day, such as 1/5/2025, does not show its order of day and month. It borrows the order from the other files
// of its directory, archive or lake. A file that shows its own order never borrows.

// inputScan rereads the named columns in all files of the input. withEarlier adds the files that earlier extractions have read.
type inputScan func(names [schema.NumFields]string, withEarlier bool, visit func(file, text string)) error

// inputDates finds the order of day and month in all files of the input.
type inputDates struct {
	scan    inputScan // nil if the rows do not come from files, or if the rules do not let a file borrow an order
	isKnown bool      // the files have been scanned
	order   timeparse.DateOrder
}

// beginInput prepares the mapper for the files of one read.
func (m *Mapper) beginInput(ctx context.Context, files []decode.File) {
	m.input = inputDates{}
	if m.Rules.Before(schema.StrictRules) || m.c.TimeFormat != "" {
		return
	}
	m.input.scan = func(names [schema.NumFields]string, withEarlier bool, visit func(file, text string)) error {
		scan := decode.CellScan{Mapped: m.FileNames(), Names: names, Sequences: m.Sequences, WithEarlier: withEarlier}
		return scan.Run(ctx, files, visit)
	}
}

// borrowOrder returns the order for a file whose own dates are all ambiguous, or UnknownOrder. It stores an error in m.scanErr.
func (m *Mapper) borrowOrder() timeparse.DateOrder {
	if m.input.scan != nil && !m.input.isKnown {
		m.input.isKnown = true
		var err error
		m.input.order, err = m.scanInputOrder()
		if err != nil {
			m.scanErr = err
		}
	}
	if m.input.order != timeparse.UnknownOrder {
		m.BorrowedOrder = m.input.order
	}
	return m.input.order
}

// checkBorrowedOrder returns an error if the files of this read contradict the order that earlier files have borrowed. Those files
// may have been the first of a new format.
func (m *Mapper) checkBorrowedOrder() error {
	if m.BorrowedOrder == timeparse.UnknownOrder || m.input.scan == nil || m.input.isKnown {
		return nil
	}
	_, err := m.scanInputOrder()
	return err
}

// scanInputOrder returns the order on which all files agree, or UnknownOrder if no file shows it. It returns an *InputError if they
// disagree. Once an order has been borrowed, it stands for the earlier files, which may no longer exist.
func (m *Mapper) scanInputOrder() (timeparse.DateOrder, error) {
	mapped := m.FileNames()
	var names [schema.NumFields]string
	for _, f := range []schema.Field{schema.FieldTime, schema.FieldUpdated} {
		if !schema.IsBuiltIn(mapped[f]) {
			names[f] = mapped[f]
		}
	}
	votes := orderVotes{order: m.BorrowedOrder}
	add := func(text string) bool {
		m.addFacts(&votes.facts, text)
		return true
	}
	if m.Sequences {
		add = visitElements(add)
	}
	err := m.input.scan(names, m.BorrowedOrder == timeparse.UnknownOrder, func(file, text string) {
		if file != votes.file {
			votes.endFile()
			votes.file = strings.Clone(file)
		}
		add(text)
	})
	if err != nil {
		return timeparse.UnknownOrder, err
	}
	votes.endFile()
	return votes.result()
}

// orderVotes combines the orders that files show.
type orderVotes struct {
	file  string      // the current file
	facts columnFacts // of the current file

	order     timeparse.DateOrder // DayFirst or MonthFirst, once a file has shown it
	dissenter string              // the first file that contradicts order or itself, or begins its dates with the year
	years     columnFacts         // has the ranges of the short dates of all files
}

// endFile counts the vote of the current file.
func (v *orderVotes) endFile() {
	order, isMixed := v.facts.order()
	isOther := order != timeparse.UnknownOrder && v.order != timeparse.UnknownOrder && order != v.order
	switch {
	case v.dissenter != "":
	case isMixed || isOther || order == timeparse.YearFirst:
		v.dissenter = v.file
	case order != timeparse.UnknownOrder:
		v.order = order
	}
	v.years.first.include(v.facts.first)
	v.years.last.include(v.facts.last)
	v.facts = columnFacts{}
}

func (v *orderVotes) result() (timeparse.DateOrder, error) {
	if v.dissenter != "" {
		return timeparse.UnknownOrder, &dataplane.InputError{
			File: v.dissenter,
			Text: "some dates of this file have another order of day, month and year than the rest of the log, so the files that have " +
				"only dates such as 01/02/2024 are ambiguous: write the dates of all files in one form, such as 2006-01-02",
		}
	}
	if v.years.isYearFirst() { // a single day such as 24/03/05 only seems to have the day first
		return timeparse.UnknownOrder, nil
	}
	return v.order, nil
}
