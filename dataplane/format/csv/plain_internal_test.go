package csv

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func FuzzPeekPlain_AgreesWithScan(f *testing.F) {
	const rows = "a,bcdefghij,,k\r\n\n,\nalone\n\r\n1,2,3,4,5,6,7,8,9\r,\n,\r\nl,m\"n\no,\"p\nq,r\n\"\n\xac,-\x8a\n12345,7\n\"r\",s\nthe,last"
	f.Add([]byte(strings.Repeat(rows+"\n", 5)), byte(','), false)
	f.Add([]byte(strings.Repeat(",", 200)+"\n"+strings.Repeat("\n", 200)+strings.Repeat(",", 99)+"\n"+strings.Repeat(",", 100)+"\na,b\n"), byte(','), false)
	f.Add([]byte(rows), byte(','), true)
	f.Add([]byte("a\tb\n\"c\td\ne\tf\"\ng\t\r\nh\ti\n"), byte('\t'), false)
	f.Add([]byte("a\r\nb\rc\n"), byte('\r'), false) // a first line can name any separator
	f.Fuzz(func(t *testing.T, data []byte, separator byte, oldSpreadsheet bool) {
		const maxRowBytes = 100
		d := Dialect{Separator: separator, LineEnd: '\n'}
		if oldSpreadsheet {
			d.LineEnd = '\r'
		}
		if bytes.IndexByte(data, 0) >= 0 || len(data) >= readBytes || strings.IndexByte(",;|\t\r", separator) < 0 || separator == d.LineEnd {
			return
		}
		var got, want []string
		describe := func(row int64, fields [][]byte, err error) string { return fmt.Sprintf("%d: %q, %v", row, fields, err) }
		general := &Reader{Dialect: d}
		for rest := bytes.Clone(data); len(rest) > 0; {
			size, _, fault := general.scan(rest, true)
			if fault == nil && size > maxRowBytes {
				fault = ErrLong
			}
			if fault != nil {
				want = append(want, describe(int64(len(want)+1), nil, fault))
			} else if len(general.spans) > 0 {
				general.width = len(general.spans)
				want = append(want, describe(int64(len(want)+1), general.cut(rest), nil))
			}
			rest = rest[size:]
		}
		r := NewReader(bytes.NewReader(data), d, maxRowBytes)
		r.fill()
		r.fill() // reach the end of the input, so that a long row is scanned as a whole
		for fields, err := r.Next(); !errors.Is(err, io.EOF); fields, err = r.Next() {
			got = append(got, describe(r.Row(), fields, err))
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%q: %s", data, d)
		}
	})
}
