package jobfile

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
)

// The Eedi archive has one set of files for tasks 1 and 2, and another for tasks 3 and 4. Both number their questions
// from 0, so the metadata of the wrong tasks joins without an error. Only the names of the files tell the sets apart.

const eediMetadata = "question_metadata_task_"

var eediTask = regexp.MustCompile(`(?i)task[_ -]?([1-4])(\D|$)`)

// eediTasks returns "1_2" or "3_4" for a file of the Eedi archive, and "" if the name does not state a task.
func eediTasks(path string) string {
	parts := eediTask.FindStringSubmatch(filepath.Base(path))
	switch {
	case parts == nil:
		return ""
	case parts[1] <= "2":
		return "1_2"
	}
	return "3_4"
}

// FitPresetLookup replaces a preset's lookup file with the file that belongs to the events. It returns false if the
// dataset has several lookup files, and the name of the events file does not select one.
func (s *DataSpec) FitPresetLookup() bool {
	directory, _, isEedi := strings.Cut(s.Lookup.File, eediMetadata)
	if !isEedi {
		return true
	}
	tasks := eediTasks(s.Events)
	if tasks == "" {
		return false
	}
	s.Lookup.File = directory + eediMetadata + tasks + ".csv"
	return true
}

// LookupWarning returns a warning if the names of an events file and a lookup file show that they do not belong
// together, and otherwise "".
func LookupWarning(events, lookup string) string {
	tasks := eediTasks(events)
	if !strings.Contains(lookup, eediMetadata) || tasks == "" || tasks == eediTasks(lookup) {
		return ""
	}
	return fmt.Sprintf("the lookup file describes the questions of other Eedi tasks, so the answers have the wrong skills: set data.lookup.file to %s%s.csv",
		eediMetadata, tasks)
}
