package main

import (
	"strconv"
	"strings"
)

type newCode struct {
	files []string                // the new files
	lines map[string]map[int]bool // the numbers of the new lines of each file
}

// parseDiff finds the new code in the output of diffWorkingTree. Each removed line accounts for one added line with the
// same text, so a moved line is old and a copied line is new.
func parseDiff(diff string) newCode {
	code := newCode{lines: map[string]map[int]bool{}}
	removed := countRemovedLines(diff)
	var file, previous string
	var number int
	for line := range strings.Lines(diff) {
		switch {
		case strings.HasPrefix(line, "+++ "):
			file = strings.TrimSpace(line[len("+++ "):])
			if previous == "--- /dev/null\n" {
				code.files = append(code.files, file)
			}
		case strings.HasPrefix(line, "@@ "):
			number = firstAddedLine(line)
		case strings.HasPrefix(line, ">"):
			text := withoutSpace(line[1:])
			if removed[text] > 0 {
				removed[text]--
			} else {
				code.addLine(file, number)
			}
			number++
		}
		previous = line
	}
	return code
}

func (c newCode) addLine(file string, number int) {
	if c.lines[file] == nil {
		c.lines[file] = map[int]bool{}
	}
	c.lines[file][number] = true
}

func countRemovedLines(diff string) map[string]int {
	counts := map[string]int{}
	for line := range strings.Lines(diff) {
		if text, ok := strings.CutPrefix(line, "<"); ok {
			counts[withoutSpace(text)]++
		}
	}
	return counts
}

// firstAddedLine returns 7 for the hunk header "@@ -3,2 +7,4 @@".
func firstAddedLine(header string) int {
	start, _, _ := strings.Cut(strings.Fields(header)[2], ",")
	number, _ := strconv.Atoi(start)
	return number
}

// withoutSpace removes all white space, because gofmt also realigns the inside of a moved line.
func withoutSpace(text string) string {
	return strings.Join(strings.Fields(text), "")
}
