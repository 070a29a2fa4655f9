package table

import (
	"context"
	"errors"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// ScanFile passes the rows of a file to a Reader, which handles rows that are not valid events. If the file as a whole
// is unreadable, for example because it is truncated, ScanFile returns an *InputError.
func ScanFile(ctx context.Context, f decode.File, to *Reader) error {
	_, err := ScanFiles(ctx, []decode.File{f}, to)
	return err
}

// Check reads the first rows of a file as a job would. It returns an error if a column is missing, or if some rows are
// rejected and none is kept.
func Check(ctx context.Context, f decode.File, m *Mapper, rows int64) error {
	f.Encoding = m.Encoding
	m.configureFile(&f)
	m.beginInput(ctx, []decode.File{f})
	to := &Reader{
		Mapper: m,
		Emit:   func(dataplane.Event) error { return nil },
		Reject: func(lake.Reject) error { return nil },
	}
	_, err := decode.Batches(ctx, []decode.File{f}, to.FileNames(), m.Sequences, func(b *decode.Batch) error {
		if err := to.takeBatch(b); err != nil {
			return err
		}
		if to.Stats.Rows >= rows {
			return decode.ErrEnough
		}
		return nil
	})
	switch {
	case err != nil && !errors.Is(err, decode.ErrEnough):
		return err
	case to.Stats.Kept == 0 && to.firstReject != nil:
		return to.firstReject
	}
	return nil
}

// takeBatch passes the rows of a batch to the mapper.
func (r *Reader) takeBatch(b *decode.Batch) error {
	if b.Undecodable != nil {
		return b.Undecodable
	}
	if b.First == 1 { // the batch begins a file
		r.beginFile(b.File)
		r.beginColumns(b.Again, b.Semicolons)
		if !r.inFile {
			r.survey.header = b.Header()
		}
		r.inFile = true
	}
	r.addForm(b.Form)
	if b.TableFormat != "" {
		r.tableFormat = b.TableFormat
	}

	r.expectDigits(b.Digits)
	defer r.expectDigits(false)
	plain := b.N > r.survey.generalRows() && r.canUseFastPath()
	if plain {
		r.loadPlain(b)
	}

	// Each iteration takes a run of plain rows on the fast path, and then one row on the general path.
	var v schema.Values
	k := 0
	at := func() string { return b.Place(k) }
	for ; k < b.N; k++ {
		if plain {
			n, err := r.takePlain(k)
			k += n
			if err != nil || k == b.N {
				return err
			}
		}
		if err := r.takeRow(b, k, at, &v); err != nil {
			return err
		}
	}
	return nil
}

// takeRow passes row k of a batch to the mapper. at returns the row's location, and v is a buffer.
func (r *Reader) takeRow(b *decode.Batch, k int, at func() string, v *schema.Values) error {
	if fault := b.Faults[k]; fault != nil {
		return r.RejectMalformed(at(), fault)
	}
	if reason := b.Left[k]; reason != "" {
		r.SkipRow(reason, at)
		return nil
	}
	b.Values(k, v)
	if r.Sequences {
		return r.takeSequence(at, b.First+int64(k), v)
	}
	return r.Row(at, v)
}

// ScanFiles is like ScanFile for several files, which it reads in order. It also returns the name of the file that it
// was reading last. The name is empty if the last batch was only a format description.
func ScanFiles(ctx context.Context, files []decode.File, to *Reader) (last string, err error) {
	files = slices.Clone(files)
	for k := range files {
		to.configureFile(&files[k])
	}
	to.beginInput(ctx, files)
	skipped, err := decode.Batches(ctx, files, to.FileNames(), to.Sequences, func(b *decode.Batch) error {
		last = b.File
		return to.takeBatch(b)
	})
	to.Stats.Skipped = addSkipped(to.Stats.Skipped, skipped)
	if err == nil {
		err = to.checkBorrowedOrder()
	}
	if err == nil && len(files) > 0 {
		to.surveyDates(ctx, files[0])
		to.surveyMaximum(ctx, files[0])
	}
	return last, err
}

// configureFile gives a file the settings of data.columns that affect its decoding.
func (m *Mapper) configureFile(f *decode.File) {
	c := m.c.Correct
	f.RawPoints = m.countsPoints()
	f.Missing = m.c.Missing
	f.Outcomes = slices.Concat([]string{c.Right, c.Wrong}, c.AlsoWrong, c.Drop)
}

// countsPoints reports whether data.columns.correct refers to scores as points, instead of fractions of the maximum.
func (m *Mapper) countsPoints() bool {
	c := m.c.Correct
	isPositivePoints := func(text string) bool {
		points, ok := detect.ParsePoints(text)
		return ok && points > 0
	}
	return c.Threshold > 1 || c.Right != "" || slices.ContainsFunc(c.Drop, isPositivePoints)
}
