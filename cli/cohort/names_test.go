package main

import (
	"go/ast"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
)

// At most 5 % of the functions may have a name of one lowercase word, because one word rarely says what a function
// does. Methods are exempt.
func TestLint_FewFunctionsHaveOneWordNames(t *testing.T) {
	t.Parallel()
	const maxFraction = 0.05
	var all int
	var short []string
	sources(t, func(path string, _ *token.FileSet, f *ast.File) {
		for _, d := range f.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Recv != nil || f.Name.Name == "main" || f.Name.Name == "init" {
				continue
			}
			if all++; strings.IndexFunc(f.Name.Name, unicode.IsUpper) < 0 {
				short = append(short, path+" "+f.Name.Name)
			}
		}
	})
	if all == 0 || float64(len(short)) > maxFraction*float64(all) {
		t.Errorf("%d of %d functions have a name of one lowercase word:\n%s", len(short), all, strings.Join(short, "\n"))
	}
}

// notOurs lists banned words. They must not stand in for standard terms, such as "request", "leader", "pool" or "send".
var notOurs = []string{"muster", "mustering", "hearsay", "reign", "courier", "crew", "convene", "office", "parcel", "tally", "door"}

// route matches API paths. They may contain banned words, because renaming them would break clients.
var route = regexp.MustCompile(`/v1/\S+`)

func TestLint_SourceUsesNoBannedWords(t *testing.T) {
	t.Parallel()
	except := []string{"deprecated.go", "names_test.go"} // deprecated names, and the list itself
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && isBuildOutput(d) {
			return filepath.SkipDir
		}
		if err != nil || d.IsDir() || filepath.Ext(path) != ".go" || slices.Contains(except, d.Name()) {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		set := token.NewFileSet()
		file := set.AddFile(path, -1, len(text))
		var s scanner.Scanner
		s.Init(file, text, nil, scanner.ScanComments)
		for at, kind, words := s.Scan(); kind != token.EOF; at, kind, words = s.Scan() {
			if kind != token.IDENT && kind != token.COMMENT {
				continue
			}
			for _, word := range wordsOf(route.ReplaceAllString(words, "")) {
				if slices.Contains(notOurs, strings.TrimSuffix(word, "s")) {
					t.Errorf("%s: %q is a word of a private vocabulary", set.Position(at), word)
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// wordsOf splits text and names such as formRounds into lowercase words.
func wordsOf(text string) (words []string) {
	var word []rune
	end := func() {
		if len(word) > 0 {
			words = append(words, strings.ToLower(string(word)))
			word = nil
		}
	}
	for _, r := range text {
		if !unicode.IsLetter(r) {
			end()
			continue
		}
		if unicode.IsUpper(r) && len(word) > 0 && unicode.IsLower(word[len(word)-1]) {
			end()
		}
		word = append(word, r)
	}
	end()
	return words
}
