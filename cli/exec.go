package cli

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/jobfile"
)

// execFiles returns the inputs of exec stages that refer to files on the client's machine.
func execFiles(spec *jobfile.Spec) []clientFile {
	var files []clientFile
	names := spec.StageNames()
	for k := range spec.Stages {
		inputs := spec.Stages[k].Exec.Inputs
		for j := range inputs {
			if _, _, ok := names.Output(inputs[j].From); ok || jobfile.Stored(inputs[j].From) {
				continue
			}
			// The original file name is discarded, because the command finds the file under the input's name in the
			// task's directory.
			files = append(files, clientFile{
				key: fmt.Sprintf("stages[%d].exec.inputs[%d].from", k, j), path: &inputs[j].From, name: new(string),
			})
		}
	}
	return files
}

// execFlag returns the flag that lists the programs that in-process workers may run.
func execFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "exec", Usage: "allow \"exec\" stages to run `PROGRAM`, given as a name or as a pattern that matches absolute paths (repeatable)"}
}
