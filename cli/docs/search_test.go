package docs_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/cli/docs"
)

func samplePages() []docs.Page {
	return []docs.Page{
		{Name: "keys", Title: "Keys", Text: "<!-- generated -->\n# Keys\n\n| key | meaning |\n|---|---|\n| `lr` | Learning rate. |\n" +
			"| `patience` | Stops [early](guide.md). |\n\n## Policies\nA retry encrypts the configuration, or is rolled back.\n"},
		{Name: "guide", Title: "Guide", Text: "# Guide\n\n## Early stopping\nSet it.\n\n```\n# no heading\n```\n\n### `min_delta` (AUC)\nA gain.\n\n" +
			"## Early stopping\nAgain.\n"},
	}
}

func TestSearch_RanksAndStems(t *testing.T) {
	for query, want := range map[string][]string{
		"How do I STOP early?":   {"guide#early-stopping-1", "guide#early-stopping", "keys"},
		"policy":                 {"keys#policies"},
		"rollbacks":              {"keys#policies"},
		"retries":                {"keys#policies"},
		"encryption configuring": {"keys#policies"},
		"min_delta":              {"guide#min_delta-auc"},
		"generated":              nil,
		"rate zebra quagga":      nil,
		"the ?":                  nil,
	} {
		var got []string
		for _, m := range docs.Search(samplePages(), query) {
			got = append(got, m.Topic)
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", query, d)
		}
	}
}

func TestSearch_ExcerptIsTheMatchingRow(t *testing.T) {
	if got, want := docs.Search(samplePages(), "patience")[0].Excerpt, "patience | Stops early."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSection_IncludesSubsections(t *testing.T) {
	got, _ := samplePages()[1].Section("Early stopping")
	if want := "## Early stopping\nSet it.\n\n```\n# no heading\n```\n\n### `min_delta` (AUC)\nA gain.\n"; got.Text != want {
		t.Errorf("got %q, want %q", got.Text, want)
	}
	if _, ok := samplePages()[1].Section("no-heading"); ok {
		t.Error("a comment in a code block was taken for a heading")
	}
}

// Standard terms lead to the reference page that defines the setting.
func TestSearch_FindsGeneratedPages(t *testing.T) {
	pages := docs.Pages()
	for query, want := range map[string]string{
		"batch size": "jobs#training-hyperparameters-train", "gradient clipping": "jobs#training-hyperparameters-train",
		"common keys": "jobs#common-keys", "weight decay": "jobs#train-for-experts", "train.cycle_mult": "jobs#train-for-experts",
		"worker configuration": "configuration#worker-configuration-file", "disk full": "alerts#disk-full",
	} {
		matches := docs.Search(pages, query)
		if k := slices.IndexFunc(matches, func(m docs.Match) bool { return m.Topic == want }); k < 0 || k >= 8 {
			t.Errorf("%s: %s has the index %d, want it among the 8 matches that the command lists", query, want, k)
		}
	}
}

func TestSearch_ListsTheRightGuideFirst(t *testing.T) {
	pages := docs.Pages()
	for query, want := range map[string]string{
		"Airflow": "migrating", "Optuna": "migrating", "SLA": "migrating", "MLflow": "mlflow", "feature store": "features",
		"pandas": "exports", "staging": "deployment", "too old": "compatibility",
	} {
		matches := docs.Search(pages, query)
		if len(matches) == 0 {
			t.Errorf("%s: got no match, want the page %s", query, want)
			continue
		}
		if page, _, _ := strings.Cut(matches[0].Topic, "#"); page != want {
			t.Errorf("%s: got %s first, want the page %s", query, matches[0].Topic, want)
		}
	}
}
