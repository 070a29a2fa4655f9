package table

import (
	"strings"
	"unicode"
)

// foldCase returns the form that all cases of a text share. The detour through upper case covers letters such as the final sigma.
func foldCase(text string) string {
	return strings.Map(func(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }, text)
}

// ignoresCaseOf reports whether the filter matches a value in any letter case. A value with digits may be an ID, whose case matters.
func (f *rowFilter) ignoresCaseOf(text string) bool {
	return f.folds && !strings.ContainsFunc(text, unicode.IsDigit)
}

// watchVariants makes the filter look for other cases of a listed value, unless they match or cannot exist.
func (f *rowFilter) watchVariants(listed string) {
	if f.merged || f.ignoresCaseOf(listed) || !strings.ContainsFunc(listed, unicode.IsLetter) {
		return
	}
	if f.variants == nil {
		f.variants = map[string]string{}
	}
	f.variants[foldCase(f.filterValue(listed))] = ""
}

// noteVariant records an unlisted value if it is the first that differs from a listed value only in letter case.
func (f *rowFilter) noteVariant(unlisted string) {
	folded := foldCase(unlisted)
	if first, isWatched := f.variants[folded]; isWatched && first == "" {
		f.variants[strings.Clone(folded)] = strings.Clone(unlisted)
	}
}

// variantsOf returns the value of UnmatchedFilter.Variants.
func (f *rowFilter) variantsOf(unmatched []string) (variants map[string]string) {
	for _, listed := range unmatched {
		if found := f.variants[foldCase(f.filterValue(listed))]; found != "" {
			if variants == nil {
				variants = map[string]string{}
			}
			variants[listed] = found
		}
	}
	return variants
}
