// Package textfit wraps text and fits tables to the width of a terminal.
package textfit

import (
	"regexp"
	"slices"
	"strings"
)

// Table layout limits, in terminal cells.
const (
	columnGap       = 2  // between two columns
	minWrappedWidth = 24 // minimum width to which a column is wrapped
	hashShown       = 16 // width to which a hash is shortened
)

const (
	wrappedLines = 3      // a column should be wide enough to show its longest text in about this many lines
	belowIndent  = "    " // precedes the values that are printed below their row
)

// FitRows returns the lines of a table for a terminal of the given width. The first row is the header.
//
// No column is dropped, and no word is broken, so that IDs can be copied. Long text is wrapped. If the columns still do
// not fit side by side, hashes are shortened, and the widest columns move below each row:
//
//	ID              NAME     STATUS  EPOCH  VALID AUC  SUBMITTED
//	retrain-a1b2c3  retrain  failed  3/9    0.7500     5m07s ago
//	    NICKNAME: calm-otter  REASON: stage train failed
func FitRows(rows [][]string, width int) (lines []string) {
	rows = normalizeRows(rows)
	layout := chooseLayout(rows, width)
	if len(layout.below) > 0 {
		shortenHashes(rows)
		layout = chooseLayout(rows, width)
	}
	for k, row := range rows {
		lines = append(lines, layout.formatBeside(row)...)
		if k > 0 {
			lines = append(lines, layout.formatBelow(rows[0], row)...)
		}
	}
	return append(lines, layout.nameEmptyColumns(rows)...)
}

// FitsSideBySide reports whether FitRows would print no column below its row. A width of 0 means no limit.
func FitsSideBySide(rows [][]string, width int) bool {
	return width == 0 || len(chooseLayout(normalizeRows(rows), width).below) == 0
}

// DropEmptyColumns removes each column that has one of the given headers and only empty cells or dashes. The first row is the header.
func DropEmptyColumns(rows [][]string, headers []string) {
	for _, header := range headers {
		column := slices.Index(rows[0], header)
		if column < 0 || !isEmptyColumn(rows, column) {
			continue
		}
		for k, row := range rows {
			rows[k] = slices.Delete(row, column, column+1)
		}
	}
}

// normalizeRows returns a copy in which all rows have the same length, and no cell has a tab or a line break.
func normalizeRows(rows [][]string) [][]string {
	columns := len(columnWidths(rows))
	toSpaces := strings.NewReplacer("\t", " ", "\r", " ", "\n", " ")
	normal := make([][]string, len(rows))
	for r, row := range rows {
		normal[r] = make([]string, columns)
		for k, text := range row {
			normal[r][k] = toSpaces.Replace(text)
		}
	}
	return normal
}

var sha256Text = regexp.MustCompile(`^[0-9a-f]{64}$`)

// shortenHashes shortens the cells that hold a SHA-256 hash, because commands accept a prefix of such an ID. A first
// column with another header than ID holds keys from the user's data, such as items, which commands need in full.
func shortenHashes(rows [][]string) {
	for _, row := range rows[1:] {
		for k, text := range row {
			isUserKey := k == 0 && rows[0][0] != "ID"
			if !isUserKey && sha256Text.MatchString(text) {
				row[k] = ShortenText(text, hashShown)
			}
		}
	}
}

// A tableLayout says where each column of a table is printed.
type tableLayout struct {
	width  int   // of the terminal
	beside []int // indexes of the columns that are printed side by side
	below  []int // indexes of the columns that are printed below each row
	widths []int // by column index
}

// chooseLayout places the first column, and beside it as many columns as have room for their minimum widths. The wrapped
// columns share the spare width.
func chooseLayout(rows [][]string, width int) tableLayout {
	l := tableLayout{width: width, beside: []int{0}, widths: minColumnWidths(rows, width)}
	spare := width - l.widths[0]
	for _, k := range rankColumns(rows, l.widths) {
		if needed := columnGap + l.widths[k]; needed <= spare {
			l.beside = append(l.beside, k)
			spare -= needed
		} else {
			l.below = append(l.below, k)
		}
	}
	slices.Sort(l.beside)
	slices.Sort(l.below)
	full := columnWidths(rows)
	for range spare {
		for _, k := range l.beside {
			if spare > 0 && l.widths[k] < full[k] {
				l.widths[k]++
				spare--
			}
		}
	}
	return l
}

// rankColumns returns the indexes of the columns after the first, narrowest first. Empty columns come last, because they
// need no line below the rows.
func rankColumns(rows [][]string, widths []int) []int {
	var filled, empty []int
	for k := 1; k < len(widths); k++ {
		if isEmptyColumn(rows, k) {
			empty = append(empty, k)
		} else {
			filled = append(filled, k)
		}
	}
	slices.SortStableFunc(filled, func(a, b int) int { return widths[a] - widths[b] })
	return append(filled, empty...)
}

// columnWidths returns the width of each column's longest text.
func columnWidths(rows [][]string) (widths []int) {
	for _, row := range rows {
		for k, text := range row {
			if k == len(widths) {
				widths = append(widths, 0)
			}
			widths[k] = max(widths[k], TextWidth(text))
		}
	}
	return widths
}

// minColumnWidths returns the minimum width at which each column is readable on a terminal of the given width.
func minColumnWidths(rows [][]string, width int) []int {
	widths := columnWidths(rows)
	for k, full := range widths {
		word := longestWordWidth(rows, k)
		if k == len(widths)-1 { // formatBeside makes room for a longer word, so that one path or URL does not move the column
			word = min(word, width/2)
		}
		prose := min(full/wrappedLines, width/2)
		widths[k] = min(full, width, max(minWrappedWidth, prose, word))
	}
	return widths
}

func longestWordWidth(rows [][]string, column int) (width int) {
	for _, row := range rows {
		for word := range strings.FieldsSeq(row[column]) {
			width = max(width, TextWidth(word))
		}
	}
	return width
}

// formatBeside returns the lines of a row's cells that are printed side by side.
func (l tableLayout) formatBeside(row []string) (lines []string) {
	cells := make([][]string, len(row))
	height := 0
	for _, k := range l.beside {
		cells[k] = wrapCell(row[k], l.widths[k])
		height = max(height, len(cells[k]))
	}
	for n := range height {
		line := ""
		start := 0
		for _, k := range l.beside {
			if n < len(cells[k]) && cells[k][n] != "" {
				text := cells[k][n]
				indent := max(0, min(start, l.width-TextWidth(text)))
				if indent < start && line != "" { // a word that is too long for the last column gets its own line
					lines = append(lines, line)
					line = ""
				}
				line += strings.Repeat(" ", indent-TextWidth(line)) + text
			}
			start += l.widths[k] + columnGap
		}
		lines = append(lines, line)
	}
	return lines
}

// wrapCell is like WrapWords, but keeps the spaces of a text that fits.
func wrapCell(text string, width int) []string {
	if TextWidth(text) <= width {
		return []string{text}
	}
	return WrapWords(text, width)
}

// formatBelow returns the lines of a row's cells that are printed below it, each after its header. It omits empty cells.
func (l tableLayout) formatBelow(header, row []string) (lines []string) {
	for _, k := range l.below {
		if isEmptyCell(row[k]) {
			continue
		}
		field := strings.TrimSpace(header[k]) + ": " + row[k]
		if last := len(lines) - 1; last >= 0 && TextWidth(lines[last])+columnGap+TextWidth(field) <= l.width {
			lines[last] += strings.Repeat(" ", columnGap) + field
			continue
		}
		for _, line := range wrapCell(field, l.width-len(belowIndent)) {
			lines = append(lines, belowIndent+line)
		}
	}
	return lines
}

// nameEmptyColumns returns a note that names the columns for which formatBelow prints nothing, or nil if there are none.
func (l tableLayout) nameEmptyColumns(rows [][]string) []string {
	var names []string
	for _, k := range l.below {
		if isEmptyColumn(rows, k) {
			names = append(names, strings.TrimSpace(rows[0][k]))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return WrapWords("(empty: "+strings.Join(names, ", ")+")", l.width)
}

func isEmptyColumn(rows [][]string, column int) bool {
	return !slices.ContainsFunc(rows[1:], func(row []string) bool { return !isEmptyCell(row[column]) })
}

func isEmptyCell(text string) bool { return text == "" || text == "-" }
