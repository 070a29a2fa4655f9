package stage

import (
	"reflect"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/settings"
)

// hasSameMapping reports whether two settings convert a row to the same events, provided that their mask keys are equal.
// It ignores first_try, options and a column of revisions, which do not affect which answer a row is.
func hasSameMapping(old, current wire.ExtractSettings, level int) bool {
	usesFirstRecord := old.Columns.Updated == settings.FirstRecord || current.Columns.Updated == settings.FirstRecord
	if level >= featurelevel.Revisions && !usesFirstRecord {
		old.Columns.Updated = current.Columns.Updated
	}
	for _, topic := range old.Source.Kafka.Topics {
		if old.Source.Kafka.Columns[topic] != current.Source.Kafka.Columns[topic] {
			return false
		}
	}
	return reflect.DeepEqual(mappingOf(old.ImportSettings), mappingOf(current.ImportSettings))
}

func mappingOf(s wire.ImportSettings) wire.ImportSettings {
	s.Name = ""
	s.MaskKey = ""
	s.Filter = nil
	s.Columns.FirstTry = settings.FirstTry{}
	s.Columns.Options = settings.Options{}
	s.Lookup.FileName = ""
	return s
}

// hasSameDetails reports whether two mappings agree on first_try, options and updated.
func hasSameDetails(old, current settings.Columns) bool {
	return old.FirstTry == current.FirstTry && old.Options == current.Options && old.Updated == current.Updated
}

// hasDetailColumn reports whether first_try or options is read from a column.
func hasDetailColumn(c settings.Columns) bool {
	return c.FirstTry.Column != "" || c.Options.Column != ""
}

// hasSameSelection reports whether two settings have the same time range and filters.
func hasSameSelection(old, current wire.ExtractSettings) bool {
	return old.Source.From == current.Source.From && old.Source.To == current.Source.To && reflect.DeepEqual(old.Filter, current.Filter)
}

// canFilterStored reports whether the current filters can be decided for answers that were stored with the old settings.
func canFilterStored(old, current wire.ExtractSettings) bool {
	storedColumns := []string{current.Columns.Student, current.Columns.Item, current.Columns.Skill}
	for _, f := range current.Filter {
		isImplied := slices.ContainsFunc(old.Filter, func(passed settings.Filter) bool { return filterImplies(passed, f) })
		if !isImplied && !slices.Contains(storedColumns, f.Column) {
			return false
		}
	}
	return true
}

// filterImplies reports whether every row that passes filter a also passes filter b.
func filterImplies(a, b settings.Filter) bool {
	isComparable := a.Column == b.Column && (len(a.Keep) > 0) == (len(b.Keep) > 0)
	return isComparable && isSubset(a.Keep, b.Keep) && isSubset(b.Drop, a.Drop)
}

func isSubset(part, all []string) bool {
	return !slices.ContainsFunc(part, func(s string) bool { return !slices.Contains(all, s) })
}

// hasSameTimes reports whether two mappings give a row the same time.
func hasSameTimes(a, b settings.Columns) bool {
	return a.Time == b.Time && a.TimeUnit == b.TimeUnit && a.TimeFormat == b.TimeFormat && a.TimeZone == b.TimeZone
}

// hasSameAddress reports whether two settings name the same server or directory.
func hasSameAddress(a, b settings.Source) bool {
	return a.Kind == b.Kind && a.Lake.URL == b.Lake.URL && a.Postgres.URL == b.Postgres.URL && slices.Equal(a.Kafka.Brokers, b.Kafka.Brokers)
}

// withCurrentAccess returns the old settings with the current addresses and secrets, because the old ones may no longer work.
func withCurrentAccess(old, current wire.ExtractSettings) wire.ExtractSettings {
	s := old
	s.MaskKey = current.MaskKey
	s.Source.Lake.URL = current.Source.Lake.URL
	s.Source.Postgres.URL = current.Source.Postgres.URL
	s.Source.Kafka = current.Source.Kafka
	s.Source.Kafka.Topics = old.Source.Kafka.Topics
	s.Source.Kafka.Columns = old.Source.Kafka.Columns
	return s
}
