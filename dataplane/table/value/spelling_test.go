package value_test

import (
	"testing"

	"cohort/dataplane/table/value"
)

func TestSpelling_MergesOnlyEquivalentNames(t *testing.T) {
	t.Parallel()
	for want, names := range map[string][]string{
		"area":             {"Area", "AREA", "area.", "Ａｒｅａ", "area ?", "area:"},
		"linear equations": {"Linear_Equations.", "linear-equations", "Linear – equations", "linear, equations"},
		"ohms law":         {"Ohm's law", "Ohm’s Law"},
		"unit 1":           {"Unit-1", "unit_1", "Unit １"},
		"分数":               {"分数。"},
		"ガス":               {"ｶﾞｽ"},
		"ratio/rate(2d)":   {"Ratio / Rate (2D)", "Ratio/Rate(2D)"},
		"c++":              {"C++"},
		"c#":               {"C#"},
		"c":                {"C", "C."},
		"1.1":              {"1.1."},
		"x-1":              {"X−1"},

		"11": nil, "1-1": nil, "1,1": nil, "x+1": nil, "x1": nil, "x 1": nil, "x²": nil, "-1": nil, ".net": nil, "n!": nil, "f'": nil,
		"add -1": nil, "round .5": nil, "left!=right": nil, "a:b": nil, "?": nil, "": nil,
	} {
		for _, name := range append(names, want) {
			if got := value.Spelling(name); got != want {
				t.Errorf("Spelling(%q) = %q, want %q", name, got, want)
			}
		}
	}
}
