package excel

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// cellText returns the text of a cell with the value v. kind and style are the cell's t and s attributes.
func (b *workbook) cellText(kind, style, v string) (string, error) {
	switch kind {
	case "s":
		k, err := strconv.Atoi(strings.TrimSpace(v))
		if err != nil || k < 0 || k >= len(b.sharedStrings) {
			return "", corruptf("shared string %s is missing", v)
		}
		return b.sharedStrings[k], nil
	case "str", "inlineStr":
		return unescape(v), nil
	case "b":
		return map[bool]string{false: "FALSE", true: "TRUE"}[v == "1" || v == "true"], nil
	case "e":
		return v, nil
	case "d":
		if t, err := time.Parse("2006-01-02T15:04:05", strings.TrimSuffix(v, "Z")); err == nil {
			return timeText(t), nil
		}
		return v, nil
	}
	return b.numberText(style, v), nil
}

// numberText returns the text of a number, which may be a date.
func (b *workbook) numberText(style, v string) string {
	n, err := strconv.ParseFloat(v, 64)
	if err != nil {
		return v
	}
	if k, err := strconv.Atoi(style); err == nil && k >= 0 && k < len(b.dates) && b.dates[k] && 0 <= n && n < maxDays {
		return b.dateText(n)
	}
	if whole, err := strconv.ParseInt(v, 10, 64); err == nil {
		return strconv.FormatInt(whole, 10) // keep all digits, because other programs write more than Excel's 15
	}
	if math.Abs(n) >= maxExact {
		return strconv.FormatFloat(n, 'E', -1, 64) // use exponent notation as a sign that digits may have been lost
	}
	// Excel calculates with and displays 15 digits. Any further digits are floating-point noise.
	n, _ = strconv.ParseFloat(strconv.FormatFloat(n, 'e', 14, 64), 64) //nolint:errcheck // it is a number
	return strconv.FormatFloat(n+0, 'f', -1, 64)                       // adding 0 turns −0 into 0
}

// maxExact is the magnitude at which Excel starts to lose digits.
const maxExact = 1e15

// maxDays is the serial date of the first day after the year 9999.
const maxDays = 2_958_466

// dateText returns the text of a date and time, which Excel stores as a number of days.
func (b *workbook) dateText(days float64) string {
	epoch := time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	switch {
	case days < 1:
		return epoch.Add(milliseconds(days)).Format("15:04:05.999") // a time without a date
	case b.date1904:
		epoch = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	case days < 60:
		epoch = epoch.AddDate(0, 0, 1) // Excel wrongly treats 1900 as a leap year
	}
	whole, part := math.Modf(days)
	return timeText(epoch.AddDate(0, 0, int(whole)).Add(milliseconds(part)))
}

func milliseconds(days float64) time.Duration {
	return time.Duration(math.Round(days*24*60*60*1000)) * time.Millisecond
}

func timeText(t time.Time) string {
	if t.Equal(t.Truncate(24 * time.Hour)) {
		return t.Format(time.DateOnly)
	}
	return t.Format("2006-01-02 15:04:05.999")
}

// readStyles records which styles format dates and times.
func (b *workbook) readStyles(name string) error {
	var styles struct {
		Formats []struct {
			ID   int    `xml:"numFmtId,attr"`
			Code string `xml:"formatCode,attr"`
		} `xml:"numFmts>numFmt"`
		Styles []struct {
			Format int `xml:"numFmtId,attr"`
		} `xml:"cellXfs>xf"`
	}
	if err := b.decode(name, &styles); err != nil {
		return err
	}
	own := map[int]bool{}
	minDigits := map[int]int{}
	for _, f := range styles.Formats {
		own[f.ID] = isDate(f.Code)
		minDigits[f.ID] = countPaddedDigits(f.Code)
	}
	for _, s := range styles.Styles {
		date, ok := own[s.Format]
		b.dates = append(b.dates, date || (!ok && isBuiltInDate(s.Format)))
		b.minDigits = append(b.minDigits, minDigits[s.Format])
	}
	return nil
}

// literal matches the parts of a number format that are not format codes, such as quoted text and colours.
var literal = regexp.MustCompile(`"[^"]*"|\\.|[_*].|\[[^\]]*\]`)

// isDate reports whether a number format such as dd.mm.yyyy is for dates or times.
func isDate(format string) bool {
	first, _, _ := strings.Cut(literal.ReplaceAllString(format, ""), ";")
	return strings.ContainsAny(strings.ToLower(first), "ymdhs")
}

// isBuiltInDate reports whether a built-in number format is for dates or times. Some of these formats are
// locale-specific (ECMA-376 part 1, 18.8.30).
func isBuiltInDate(id int) bool {
	return (14 <= id && id <= 22) || (27 <= id && id <= 36) || (45 <= id && id <= 47) || (50 <= id && id <= 58)
}
