package privacy

import (
	"strings"

	"cohort/coordinator/wire"
)

// SplitLog separates the job log lines that name a skipped file from all other lines. Releases below feature level 15
// logged an example file name in the validation report, in a paragraph that may span several lines.
func SplitLog(lines []wire.LogLine) (others, naming []wire.LogLine) {
	others = []wire.LogLine{}
	inParagraph := true // a page of lines may begin in the middle of the paragraph
	for _, l := range lines {
		if !strings.Contains(l.Task, "/validate/") {
			others = append(others, l)
			continue
		}
		continues := strings.HasPrefix(l.Text, "    ") && !strings.HasPrefix(l.Text, "     ")
		inParagraph = strings.HasPrefix(l.Text, "  left out: ") || (inParagraph && continues)
		if inParagraph {
			naming = append(naming, l)
		} else {
			others = append(others, l)
		}
	}
	return others, naming
}
