// Package docs embeds the user manual in the binary.
package docs

import (
	"embed"
	"slices"
	"strings"
)

//go:embed *.md
var files embed.FS

// A Page is one topic of the manual, in Markdown.
type Page struct {
	Name  string `json:"name"` // of the topic, and of its file without ending
	Title string `json:"title"`
	Text  string `json:"text,omitempty"`
}

// Pages returns a page for each Markdown file, in the order in which a newcomer reads them.
func Pages() []Page {
	entries, err := files.ReadDir(".")
	if err != nil {
		panic(err) // the directory is embedded
	}
	pages := make([]Page, len(entries))
	for k, entry := range entries {
		text, err := files.ReadFile(entry.Name())
		if err != nil {
			panic(err) // the file is embedded
		}
		title, _, _ := strings.Cut(strings.TrimPrefix(string(text), "# "), "\n")
		pages[k] = Page{Name: strings.TrimSuffix(entry.Name(), ".md"), Title: title, Text: string(text)}
	}
	slices.SortStableFunc(pages, func(a, b Page) int { return position(a.Name) - position(b.Name) })
	return pages
}

// position returns a page's place in the reading order. Pages that are not named here come last.
func position(name string) int {
	order := []string{
		"start", "web-ui", "jobs", "data", "datasets", "deployment", "rekt", "serving", "students", "python", "onnx", "mlflow", "schedules", "gitops",
		"cluster", "alerts", "gpu", "security", "erasure", "benchmarks", "commands", "how",
	}
	if k := slices.Index(order, name); k >= 0 {
		return k
	}
	return len(order)
}
