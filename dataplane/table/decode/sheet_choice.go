package decode

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane/format/excel"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// Table describes the table whose columns Inspect returns.
type Table struct {
	Header []string
	Sheet  string   // the sheet that has the header; empty unless the file is a workbook
	Sheets []string // all sheets of the workbook

	wanted []string // columns that the user has named
	listed []string // columns that DescribeColumns lists; see File.likelyHeader
}

// Inspect is like Header, but also says which sheet of a workbook has the header. If the columns of no sheet are
// recognised, it prefers a sheet with the wanted columns.
func Inspect(ctx context.Context, f File, wanted []string) (t Table, err error) {
	t.wanted = wanted
	f.inspected = &t
	f.listed = &t.listed
	header, err := Header(ctx, f)
	t.Header = header
	if t.listed == nil {
		t.listed = header
	}
	return t, err
}

// DescribeColumns returns sentences that list the table's columns and the other sheets.
func (t *Table) DescribeColumns() string {
	text := "The file has these columns: " + strings.Join(t.listed, ", ")
	if len(t.Sheets) > 1 {
		text = schema.EndSentence(text) + " " + describeSheets(t.Sheet, t.Sheets)
	}
	return text
}

// describeSheets returns sentences for an error that name the chosen sheet and the workbook's other sheets.
func describeSheets(chosen string, all []string) string {
	const maxNames = 20
	var others []string
	for _, name := range all {
		if name != chosen {
			others = append(others, strconv.Quote(name))
		}
	}
	if len(others) > maxNames {
		others = append(others[:maxNames], "…")
	}
	return fmt.Sprintf("These are the columns of the sheet %q. The workbook also has the sheets %s; every sheet with the mapped columns is read",
		chosen, strings.Join(others, ", "))
}

// noteSheet records the current sheet for Inspect, and the names of all sheets.
func (f *File) noteSheet(c *spooled, sheet string) {
	if f.inspected == nil {
		return
	}
	f.inspected.Sheet = sheet
	f.inspected.Sheets = sheetNames(c)
}

// sheetNames returns the names of a workbook's sheets, as far as they can be read.
func sheetNames(c *spooled) (names []string) {
	book, err := excel.Open(c, c.size)
	if err != nil {
		return nil
	}
	defer book.Close() //nolint:errcheck // read only
	for err == nil {
		names = append(names, book.Name())
		err = book.NextSheet()
	}
	return names
}

// sheetRank says how much a sheet resembles a log. Ranks are compared element by element.
type sheetRank [4]int

// rankSheet ranks a sheet whose header has been found. It consumes the rows.
func (f *File) rankSheet(rows *sheetRows, names [schema.NumFields]string) (rank sheetRank) {
	const ( // the elements of a rank, the most important first
		named  = iota // number of wanted columns in the header
		wide          // 1 if the header has question columns
		words         // see detect.CountFieldWords
		length        // number of rows
	)
	const maxRows = 10_000
	header := rows.header()
	wanted := schema.OperandNames(names[:]...)
	if f.inspected != nil {
		wanted = schema.OperandNames(f.inspected.wanted...)
	}
	for _, name := range wanted {
		if detect.MatchColumn(name, header) >= 0 {
			rank[named]++
		}
	}
	if len(detect.FindQuestions(header)) > 0 {
		rank[wide] = 1
		return rank // the first of several wide tables wins
	}
	rank[words] = detect.CountFieldWords(header)
	for rank[length] < maxRows {
		_, err := rows.next()
		if err != nil {
			break
		}
		rank[length]++
	}
	return rank
}

// closestSheet returns the index of the sheet that most resembles a log, and the names of all sheets. For a workbook in
// a directory, it returns index 0 and no names, because the first sheet decides whether the workbook is skipped.
func (f *File) closestSheet(c *spooled, names [schema.NumFields]string) (closest int, sheets []string, err error) {
	if f.member != nil {
		return 0, nil, nil
	}
	book, err := excel.Open(c, c.size)
	if err != nil {
		return 0, nil, err
	}
	defer book.Close() //nolint:errcheck // read only
	var best sheetRank
	for err == nil {
		rows := f.newSheetRows(book)
		if err := rows.findHeader(f.headerScorer(names)); err != nil {
			return 0, nil, err
		}
		rank := f.rankSheet(rows, names)
		if slices.Compare(rank[:], best[:]) > 0 {
			best = rank
			closest = len(sheets)
		}
		sheets = append(sheets, book.Name())
		err = book.NextSheet()
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return closest, sheets, err
}
