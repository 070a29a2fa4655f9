package excel

import (
	"bufio"
	"errors"
	"io"
	"regexp"
	"strings"
)

// criterionTag matches the tag of a filter criterion (ECMA-376, 18.3.2), without its "<". Filter buttons have no such tag.
var criterionTag = regexp.MustCompile(`^(?:[\w.-]+:)?(?:filters|customFilters|top10|dynamicFilter|colorFilter|iconFilter)[\s/>]`)

// HasFilter reports whether the workbook stores a filter criterion. A filter need not hide rows in the file, because a saved
// view applies its filter only on the screen. Sheets, tables and views keep criteria in different parts, so it searches all.
func (r *Rows) HasFilter() (bool, error) {
	for name := range r.book.parts {
		if !strings.HasSuffix(name, ".xml") || strings.HasPrefix(name, "customxml/") { // add-ins choose their own tags
			continue
		}
		if found, err := r.book.hasCriterion(name); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// hasCriterion searches a part for a filter criterion. Like readMerges, it only splits the text at "<".
func (b *workbook) hasCriterion(name string) (bool, error) {
	p, err := b.open(name, maxRowBytes)
	if err != nil {
		return false, err
	}
	defer p.Close() //nolint:errcheck // read only
	in := bufio.NewReader(p.input.Reader)
	for {
		tag, err := in.ReadSlice('<')
		switch {
		case criterionTag.Match(tag):
			return true, nil
		case errors.Is(err, io.EOF):
			return false, nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return false, p.explain(err)
		}
	}
}
