package upload

import (
	"fmt"
	"strings"

	"cohort/coordinator/jobfile"
)

// execFiles returns the inputs of exec stages that refer to files on the client's machine.
func execFiles(spec *jobfile.Spec) []ClientFile {
	var files []ClientFile
	names := spec.StageNames()
	for k := range spec.Stages {
		inputs := spec.Stages[k].Exec.Inputs
		for j := range inputs {
			if _, _, ok := names.Output(inputs[j].From); ok || jobfile.Stored(inputs[j].From) {
				continue
			}
			// The original file name is discarded, because the command finds the file under the input's name in the
			// task's directory.
			file := ClientFile{Key: fmt.Sprintf("stages[%d].exec.inputs[%d].from", k, j), Path: &inputs[j].From, name: new(string)}
			if !strings.HasSuffix(inputs[j].Name, ".zip") {
				file.unpack = &inputs[j].Directory
			}
			files = append(files, file)
		}
	}
	return files
}
