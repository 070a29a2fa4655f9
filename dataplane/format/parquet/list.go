package parquet

import (
	"fmt"
	"strings"

	"cohort/dataplane/table/value"
)

// A list column stores the elements of all rows in sequence. An element's repetition level is 0 if it begins a row, and
// 1 if it continues the list. An empty list is stored as a null element.

// FindList returns the index of the column that holds the elements of the named list, or −1. The column's path depends
// on the writer: skills.list.element, skills.bag.array, skills.array or skills.
func (f *File) FindList(name string) int {
	all := f.meta.MetaData().Schema
	found := -1
	for k := range all.NumColumns() {
		if !strings.HasPrefix(value.Name(all.Column(k).Path()), name+".") {
			continue
		}
		if found >= 0 || all.Column(k).MaxRepetitionLevel() != 1 {
			return -1 // a struct, a map, or a list of them
		}
		found = k
	}
	return found
}

// Names is like Columns, except that a list of scalars appears under its own name, such as skills instead of
// skills.list.element.
func (f *File) Names() []string {
	names := f.Columns()
	for k := range names {
		if f.ListDepth(k) != 1 {
			continue
		}
		if name := value.Name(f.meta.MetaData().Schema.Column(k).ColumnPath()[0]); f.FindList(name) == k {
			names[k] = name
		}
	}
	return names
}

// listReader reads a list column. It joins the elements of each list with value.ListSeparator, omitting nulls and empty
// strings.
type listReader struct {
	*columnReader
	total  int64    // number of elements that are left in the column chunk
	texts  []string // elements that were read ahead
	levels []uint32 // the repetition level of each element of texts
	buf    []byte   // the current list
}

func (l *listReader) read(texts []string) (err error) {
	for k := range texts {
		if texts[k], err = l.next(); err != nil {
			return err
		}
	}
	return nil
}

// next returns the next list.
func (l *listReader) next() (string, error) {
	l.buf = l.buf[:0]
	for n := 0; ; n++ {
		if len(l.texts) == 0 {
			if n > 0 && l.total <= 0 {
				break
			}
			if err := l.readAhead(); err != nil {
				return "", err
			}
		}
		begins := l.levels[0] == 0
		if n > 0 && begins {
			break
		}
		if n == 0 && !begins {
			return "", fmt.Errorf("%w: a list column has an element that belongs to no row", errCorrupt)
		}
		if text := l.texts[0]; text != "" {
			if len(l.buf)+len(text) > maxPageBytes {
				return "", fmt.Errorf("%w: a list is too long", errCorrupt)
			}
			if len(l.buf) > 0 {
				l.buf = append(l.buf, value.ListSeparator...)
			}
			l.buf = append(l.buf, text...)
		}
		l.texts = l.texts[1:]
		l.levels = l.levels[1:]
	}
	return string(l.buf), nil
}

// elementsAhead is the number of list elements that are read at a time.
const elementsAhead = 8 << 10

// readAhead buffers elements from the current page, or from the next page if the current one is exhausted.
func (l *listReader) readAhead() error {
	for l.left == 0 {
		if err := l.nextPage(); err != nil {
			return err
		}
	}
	n := min(l.left, elementsAhead)
	l.texts = make([]string, n)
	l.levels = make([]uint32, n)
	if err := l.repetitions.Read(l.levels); err != nil {
		return err
	}
	l.left -= n
	l.total -= int64(n)
	return l.readRows(l.texts)
}
