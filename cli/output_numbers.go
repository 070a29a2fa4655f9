package cli

import (
	"fmt"
	"math"
	"strconv"
)

// fourDigits formats a metric with four decimals.
func fourDigits(v float64) string { return fmt.Sprintf("%.4f", v) }

// formatNumber formats a number at full precision.
func formatNumber(v float64) string { return strconv.FormatFloat(v, 'g', -1, 64) }

// roundNumber formats a number of any magnitude for a table. It keeps four significant digits, and all digits before the
// decimal point.
func roundNumber(v float64) string {
	if math.Abs(v) >= 1000 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 4, 64)
}
