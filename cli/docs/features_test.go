package docs_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dkt/feature"
)

func TestFeatureGuide_DefinesEveryColumn(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("features.md")
	if err != nil {
		t.Fatal(err)
	}
	definition := regexp.MustCompile("(?m)^\\| `(\\w+)` \\| .+ \\|$")
	for name, table := range map[string]*dataplane.Table{
		feature.Users: feature.UserTable(nil), feature.Skills: feature.SkillTable(nil), feature.Items: feature.ItemTable(nil),
	} {
		_, section, _ := strings.Cut(string(guide), "## The table `"+name+"`\n")
		section, _, _ = strings.Cut(section, "\n## ")
		var got, want []string
		for _, row := range definition.FindAllStringSubmatch(section, -1) {
			got = append(got, row[1])
		}
		for _, c := range table.Columns {
			want = append(want, c.Name)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("columns of %s (-table +guide):\n%s", name, diff)
		}
	}
}
