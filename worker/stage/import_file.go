package stage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// readEvents reads all events of the client's file. Implausible times can be identified only after all times have been
// seen, so if there are any, it reads the file again without those events. The caller closes the events.
func (i *importer) readEvents(ctx context.Context) (*lake.Events, *table.Reader, error) {
	events, read, err := i.collectEvents(ctx, nil)
	if err != nil || !i.times.HasWrong() {
		return events, read, err
	}
	events.Close()
	return i.collectEvents(ctx, func(e *dataplane.Event, at func() string) bool {
		reason := i.times.Wrong(e.Time)
		if reason != "" {
			i.countImplausibleTime(reason, at)
		}
		return reason == ""
	})
}

// countImplausibleTime counts an event that is dropped for an implausible time. The callback returns the event's
// location in the file.
func (i *importer) countImplausibleTime(reason string, at func() string) {
	for k := range i.implausibleTimes {
		if i.implausibleTimes[k].Reason == reason {
			i.implausibleTimes[k].Count++
			return
		}
	}
	i.implausibleTimes = append(i.implausibleTimes, wire.LeftOut{Count: 1, What: leftEvent, Reason: reason, At: at()})
}

// collectEvents reads the events of the client's file for which keep returns true. If keep is nil, it reads all events,
// and adds their times to i.times. If there is a fold table, a student without a fold is an error.
func (i *importer) collectEvents(ctx context.Context, keep func(e *dataplane.Event, at func() string) bool) (_ *lake.Events, _ *table.Reader, err error) {
	events := lake.NewEvents()
	events.SpillTo(i.env.TempDir)
	defer func() {
		if err != nil {
			events.Close()
		}
	}()
	events.Once = true
	events.Unplaced = i.ignoresFileOrder
	events.Uncorrected = i.isUncorrected()
	events.UnorderedSubmissions = i.rules.Before(featurelevel.OrderedSubmissions)
	events.Groups = i.s.Columns.Groups
	i.from, i.to = math.MaxInt64, math.MinInt64
	missing := map[string]bool{}
	note := func(students []string, times []int64) {
		if n := events.Len(); (reportRows-n%reportRows)%reportRows < len(times) { // the index of one of the events is a multiple of reportRows
			i.env.Progress(wire.Progress{Message: "reading " + i.s.File, Done: int64(n)})
		}
		i.noteTimes(times, keep == nil && !i.rules.Before(schema.TimeRules))
		for k := 0; i.folds != nil && k < len(students); k++ {
			if _, ok := i.folds.Fold(students[k]); !ok {
				missing[students[k]] = true
			}
		}
	}
	read := &table.Reader{BeginFile: events.BeginFile, Placed: func(e *dataplane.Event, at func() string) error {
		if keep != nil && !keep(e, at) {
			return nil
		}
		note([]string{e.Student}, []int64{e.Time})
		return events.AddFrom(e)
	}}
	if keep == nil {
		read.EmitColumns = func(c *lake.EventColumns) error {
			note(c.Student, c.Time)
			return events.AddColumns(c)
		}
	}
	switch err := i.scanFile(ctx, read); {
	case err != nil:
		return nil, nil, err
	case events.Len() == 0 && len(i.implausibleTimes) > 0:
		left := i.implausibleTimes[0]
		return nil, nil, &dataplane.InputError{File: left.At, Column: i.s.Columns.Time, Text: "all events were dropped: " + left.Reason}
	case events.Len() == 0:
		return nil, nil, &dataplane.InputError{File: i.s.File, Text: explainNoEvents(read)}
	case len(missing) > 0:
		return nil, nil, i.unknownStudents(ctx, missing)
	}
	return events, read, nil
}

// noteTimes extends the range of the events' times. If check is true, it also adds the times to i.times.
func (i *importer) noteTimes(times []int64, check bool) {
	for _, at := range times {
		i.from, i.to = min(i.from, at), max(i.to, at)
		if check {
			i.times.Add(at)
		}
	}
}

// formatTimestamp formats a time in Unix microseconds as RFC 3339. It returns "" if the time is not a real date.
func formatTimestamp(at int64) string {
	if !value.IsPlausibleDate(at) {
		return ""
	}
	return time.UnixMicro(at).UTC().Format(time.RFC3339)
}

// scanFile configures a reader with the job's mapping and formats, and passes it the rows of the client's file.
func (i *importer) scanFile(ctx context.Context, to *table.Reader) error {
	to.Mapper = table.NewMapper(i.s.Columns, i.mask, table.Bounds{})
	if err := i.configureReader(ctx, to); err != nil {
		return err
	}
	return i.readEventsFile(ctx, to)
}

// readEventsFile passes the rows of the client's file to a reader.
func (i *importer) readEventsFile(ctx context.Context, to *table.Reader) error {
	return to.Resolve(func(r *table.Reader) error { return table.ScanFile(ctx, i.file(i.s.File, i.in["events"]), r) })
}

// file returns a decode.File that reads an uploaded blob.
func (i *importer) file(name, hash string) decode.File {
	f := decode.File{Name: name, Encoding: i.s.Encoding, Rules: i.rules}
	f.Open = func(ctx context.Context) (io.ReadCloser, error) {
		rc, err := lake.GetAhead(ctx, i.env.Blobs, hash)
		if err != nil {
			return nil, fmt.Errorf("open %s: %w", name, err)
		}
		return rc, nil
	}
	return f
}

// isUncorrected reports whether contradictory records of an answer are resolved in favour of the first record instead
// of the newest.
func (i *importer) isUncorrected() bool {
	return i.rules.Before(schema.TimeRules) || i.s.Columns.Updated == settings.FirstRecord
}

// configureReader configures a reader's rules, encoding, layout, filters and lookup table.
func (i *importer) configureReader(ctx context.Context, to *table.Reader) (err error) {
	to.Rules = i.rules
	to.Encoding = i.s.Encoding
	to.Sequences = i.s.Layout == jobfile.Sequences
	to.OptionalDetails = i.optionalDetails
	to.FirstSkillNames = i.firstSkillNames
	i.resolveFilterColumns(ctx)
	to.SetFilters(i.s.Filter)
	if hash := i.in["lookup"]; hash != "" {
		i.env.Progress(wire.Progress{Message: "reading " + i.s.Lookup.FileName})
		to.Lookup, err = table.ReadLookup(ctx, i.file(i.s.Lookup.FileName, hash), i.s.Lookup, i.s.Columns)
	}
	return err
}

// errFound stops a scan once the wanted row is found.
var errFound = errors.New("the row was found")

// locate rereads the file, and returns the location of the first event that satisfies the predicate, or "" if there is
// none.
func (i *importer) locate(ctx context.Context, is func(dataplane.Event) bool) (place string, err error) {
	err = i.scanFile(ctx, &table.Reader{Placed: func(e *dataplane.Event, at func() string) error {
		if !is(*e) {
			return nil
		}
		place = at()
		return errFound
	}})
	if errors.Is(err, errFound) {
		err = nil
	}
	return place, err
}

// unknownStudents returns an error that names the first row whose student has no fold. It rereads the file to find the
// row, so that valid files pay nothing for tracking locations.
func (i *importer) unknownStudents(ctx context.Context, missing map[string]bool) error {
	place, err := i.locate(ctx, func(e dataplane.Event) bool { return missing[e.Student] })
	if err != nil {
		return err
	}
	return &dataplane.InputError{
		File: place, Column: i.s.Columns.Student,
		Text: fmt.Sprintf("%d students have no fold in %s; this row has the first of them", len(missing), i.s.FoldFile),
	}
}
