package value

import (
	"strings"
	"time"
)

// TimeUnit describes how to convert a number to a time.
type TimeUnit struct {
	Scale string // s, ms, us, ns or 100ns
	Epoch int64  // the time of the number 0, in Unix microseconds
	Local bool   // the number counts wall-clock time and has no zone
}

// ParseTimeUnit parses a value of data.columns.time_unit: s, ms, us or ns, optionally with an epoch in UTC as in
// "s since 2001-01-01"; ticks (.NET's DateTime.Ticks); or filetime (Windows).
func ParseTimeUnit(text string) (unit TimeUnit, ok bool) {
	const dotNetEpoch, windowsEpoch = -62_135_596_800_000_000, -11_644_473_600_000_000 // the years 1 and 1601
	switch text {
	case "s", "ms", "us", "ns":
		return TimeUnit{Scale: text}, true
	case "ticks":
		return TimeUnit{Scale: "100ns", Epoch: dotNetEpoch, Local: true}, true
	case "filetime":
		return TimeUnit{Scale: "100ns", Epoch: windowsEpoch}, true
	}
	scale, date, found := strings.Cut(text, " since ")
	if !found || (scale != "s" && scale != "ms" && scale != "us" && scale != "ns") {
		return unit, false
	}
	epoch, err := time.Parse(time.DateOnly, date)
	return TimeUnit{Scale: scale, Epoch: epoch.UnixMicro()}, err == nil
}
