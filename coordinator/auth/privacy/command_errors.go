package privacy

import "regexp"

// LogHint follows the exit status in the error of a command.
const LogHint = `; "cohort job logs" shows the command's output`

const (
	logHintInJSON = `; \"cohort job logs\" shows the command's output`
	jsonCharacter = `(?:[^"\\]|\\.)`
	// exitStatus matches the ways in which workers of any release describe the end of a command.
	exitStatus = `(?:exit code -?\d+|ended by signal \d+ \([^)"]*\)|\d+ of its processes can(?:no|')t be killed|` +
		`out of memory: [\w ]+ exec\.memory_mb allows)`
)

var (
	outputInText = regexp.MustCompile(`(?s)(exec: .*?: ` + exitStatus + `): .*`)
	outputInJSON = regexp.MustCompile(`(exec: ` + jsonCharacter + `*?: ` + exitStatus + `): ` + jsonCharacter + `*`)
)

// CutConsoleOutput replaces the console output in a command's error with LogHint. An error that was stored below feature level 26
// ends with the last lines of standard error. The text is such an error, or a failure reason or an alert that quotes it.
func CutConsoleOutput(text string) string { return outputInText.ReplaceAllString(text, "${1}"+LogHint) }

// cutConsoleOutputInJSON applies CutConsoleOutput to every string of a JSON document.
func cutConsoleOutputInJSON(document []byte) []byte {
	return outputInJSON.ReplaceAll(document, []byte("${1}"+logHintInJSON))
}
