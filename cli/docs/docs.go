// Package docs holds the manual, which is part of the binary.
package docs

import (
	"embed"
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

// Pages returns the whole manual, in the order in which a newcomer reads it.
func Pages() []Page {
	names := []string{
		"start", "page", "jobs", "data", "datasets", "models", "rekt", "serving", "python", "onnx", "mlflow", "schedules", "cluster", "alerts", "gpu", "security", "forgetting", "benchmarks", "commands", "how",
	}
	pages := make([]Page, len(names))
	for k, name := range names {
		text, err := files.ReadFile(name + ".md")
		if err != nil {
			panic(err) // a page that is named above is embedded
		}
		title, _, _ := strings.Cut(strings.TrimPrefix(string(text), "# "), "\n")
		pages[k] = Page{Name: name, Title: title, Text: string(text)}
	}
	return pages
}
